//! Runs the real storage code on a simulated disk, with failed syncs, crashes and power failures.

use base::rng::Rng;
use bytes::Bytes;
use node::storage::{
    BlockStore, CopiedFile, IndexFile, LogStore, MemoryBackend, MemoryDisk, MemoryName, StorageError,
};
use node::wire::session::Kind;
use node::{BlockError, BlockName, PersistOp};
use redb::{BackendError, StorageBackend};
use simulation::disk::{self, Disk, Log};

/// Few processes live longer.
const SYNCS_MAX: u64 = 100;

/// A rule that can be broken on purpose.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Rule {
    /// The index is replaced after a failure, and at each start.
    IndexReplaced,
    /// The name of a new index is durable before anything is written to it.
    NameSynced,
    /// The bytes of a block are durable before the index names them.
    BytesFirst,
    /// Data is rewritten after a failed sync, even though the page cache still shows it.
    WrittenAgain,
}

/// Decides which runs use real stores. The others use a faster model of their contract.
pub struct Disks {
    /// A separate generator, so that other runs are unaffected.
    rng: Option<Rng>,
    broken: Option<Rule>,
}

impl Disks {
    /// Excludes runs with bit rot, and the pinned run, because `redb` writes different bytes on different processors.
    pub fn of_seed(seed: u64, rots: bool, broken: Option<Rule>) -> Disks {
        let has_stores = !rots && (broken.is_some() || seed % 4 == 1);
        Disks { rng: has_stores.then(|| Rng::from_u64(seed.rotate_left(16))), broken }
    }

    pub fn disk_of(&mut self, kind: Kind) -> Disk {
        match &mut self.rng {
            Some(rng) => Disk::with(Stores::new(kind, rng.fork(), self.broken)),
            None => Disk::default(),
        }
    }
}

/// A member's files, and what its process does with them.
pub struct Stores {
    rng: Rng,
    broken: Option<Rule>,
    log_file: MemoryDisk,
    data: MemoryDisk,
    index: IndexFiles,
    open: Option<Open>,
}

struct Open {
    log: LogStore,
    blocks: BlockStore,
}

enum IndexFiles {
    OfServer(MemoryName),
    OfTab { file: MemoryDisk, second: MemoryDisk },
}

impl disk::Stores for Stores {
    fn apply(&mut self, operations: &[&PersistOp]) -> Result<(), StorageError> {
        self.open().log.apply(operations.iter().copied())
    }

    fn put(&mut self, name: BlockName, bytes: &[u8]) -> Result<(), BlockError> {
        self.open().blocks.put(name, bytes)
    }

    fn get(&mut self, name: BlockName) -> Result<Bytes, BlockError> {
        self.open().blocks.get(name, 0, u32::MAX).map(|(bytes, _)| bytes)
    }

    fn delete(&mut self, name: BlockName) {
        // It is found again at the next start.
        let _still_there = self.open().blocks.delete([name]);
    }

    fn calm(&mut self) {
        self.data.fail_one_sync_after(u64::MAX, self.rng.fork());
    }

    fn restart(
        &mut self,
        operations: &[&PersistOp],
        blocks: &[(BlockName, &[u8])],
    ) -> Result<(Log, Vec<BlockName>), StorageError> {
        let syncs = self.rng.below(4);
        self.data.fail_syncs_after(syncs);
        let Open { mut log, blocks: store } = self.open.take().expect("a disk is left with its stores open");
        let _unanswered = (log.apply(operations.iter().copied()), store.put_all(blocks.iter().copied()));
        drop((log, store));
        self.end();
        if self.rng.below(4) == 0 {
            // Crash again during recovery.
            self.data.fail_syncs_after(self.rng.below(12));
            drop(self.start());
            self.open = None;
            self.end();
        }
        self.data.fail_one_sync_after(self.rng.below(SYNCS_MAX), self.rng.fork());
        match self.start() {
            Err(StorageError::Failed(_)) => {
                self.end();
                self.start()
            }
            found => found,
        }
    }
}

impl Stores {
    pub fn new(kind: Kind, rng: Rng, broken: Option<Rule>) -> Stores {
        let data = MemoryDisk::new();
        let index = match kind {
            Kind::Server => IndexFiles::OfServer(MemoryName::of(data.another())),
            Kind::Tab => IndexFiles::OfTab { file: data.another(), second: data.another() },
        };
        let mut stores = Stores { rng, broken, log_file: data.another(), data, index, open: None };
        stores.start().expect("an empty disk");
        stores
    }

    fn open(&mut self) -> &mut Open {
        self.open.as_mut().expect("a disk is left with its stores open")
    }

    /// Either a power failure, or a process crash, after which unsynced writes are still readable.
    fn end(&mut self) {
        let is_power_failure = self.rng.below(2) == 0;
        let mut files = vec![&self.log_file, &self.data];
        match &self.index {
            IndexFiles::OfServer(name) if is_power_failure => name.crash(&mut self.rng),
            IndexFiles::OfServer(name) => name.file().end_process(),
            IndexFiles::OfTab { file, second } => files.extend([file, second]),
        }
        for file in files {
            if is_power_failure { file.crash(&mut self.rng) } else { file.end_process() }
        }
    }

    fn start(&mut self) -> Result<(Log, Vec<BlockName>), StorageError> {
        let broken = self.broken;
        let file = |file: &MemoryDisk| File {
            file: file.backend(),
            broken: broken.filter(|rule| *rule == Rule::WrittenAgain),
        };
        let (log, cluster, raft) = LogStore::open(file(&self.log_file))?;
        let index: Box<dyn IndexFile> = match &self.index {
            IndexFiles::OfServer(name) if broken == Some(Rule::NameSynced) => {
                Box::new(UnsyncedName(name.clone()))
            }
            IndexFiles::OfServer(name) => Box::new(name.clone()),
            IndexFiles::OfTab { file: first, second } => Box::new(CopiedFile::new(file(first), file(second))),
        };
        let data = File { file: self.data.backend(), broken };
        let (blocks, inventory) = BlockStore::open(Index { file: index, broken }, data)?;
        self.open = Some(Open { log, blocks });
        Ok((Log { cluster, raft }, inventory.into_keys().collect()))
    }
}

/// A file of a process, which may break a rule.
#[derive(Clone, Debug)]
struct File {
    file: MemoryBackend,
    broken: Option<Rule>,
}

impl StorageBackend for File {
    fn len(&self) -> Result<u64, BackendError> {
        self.file.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.file.read(offset, out)
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        self.file.set_len(length)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        if self.broken == Some(Rule::BytesFirst) { Ok(()) } else { self.file.sync_data() }
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        if self.broken == Some(Rule::WrittenAgain) {
            let mut there = vec![0; data.len()];
            if self.file.read(offset, &mut there).is_ok() && there == data {
                return Ok(());
            }
        }
        self.file.write(offset, data)
    }
}

/// A new index that a power failure may take back.
#[derive(Debug)]
struct UnsyncedName(MemoryName);

impl IndexFile for UnsyncedName {
    fn open(&self) -> Result<Box<dyn StorageBackend>, StorageError> {
        self.0.open()
    }

    fn replace(&self, content: &[u8]) -> Result<(), StorageError> {
        self.0.rename_new(content)
    }
}

/// An index that may be kept where it has to be replaced.
#[derive(Debug)]
struct Index {
    file: Box<dyn IndexFile>,
    broken: Option<Rule>,
}

impl IndexFile for Index {
    fn open(&self) -> Result<Box<dyn StorageBackend>, StorageError> {
        self.file.open()
    }

    fn replace(&self, content: &[u8]) -> Result<(), StorageError> {
        let is_kept = self.broken == Some(Rule::IndexReplaced) && self.file.open()?.len()? > 0;
        if is_kept { Ok(()) } else { self.file.replace(content) }
    }
}
