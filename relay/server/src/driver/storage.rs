//! The log store and the block store on files. Each has a writer thread that batches writes (group commit).

use super::data_directory::{DataDirectory, DataError};
use super::disk::DiskMeter;
use super::readers::Readers;
use super::runner::Completion;
use base::ids::ClusterId;
use bytes::Bytes;
use node::storage::{BlockStore, CopyOnWrite, IndexFile, LogStore, StorageError};
use node::wire::identity::Identity;
use node::{Allowance, BlockError, BlockName, BlockOp, BlockOutcome, Input, Persist, Stored};
use redb::StorageBackend;
use redb::backends::{FileBackend, InMemoryBackend};
use relay::os::{folder_of, free_bytes, open_file, random_bytes, replace_file, sync_folder};
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};
use tokio::sync::mpsc::UnboundedSender;

const LOG: &str = "relay::driver::storage";

/// Persists that share one sync.
const LOG_GROUP_MAX: usize = 256;

/// Bytes of blocks that share one sync.
const BLOCK_GROUP_BYTES_MAX: usize = 8 << 20;

/// Between two steps of an erasure, which may be waiting for a reader of the block.
const ERASURE_PAUSE: Duration = Duration::from_millis(1);

/// How long a node that stops continues to erase. The rest follows after its next start.
const FINAL_ERASURE_MAX: Duration = Duration::from_secs(20);

/// A node's stores. Dropping it finishes the pending writes, and then unlocks the directory: the order of the fields ensures that.
pub(super) struct Storage {
    log: Sender<Persist>,
    pub blocks: BlockAccess,
    /// A queued read that the runtime never starts keeps the block writer's channel open, until this is dropped.
    readers: Readers,
    pub meter: Arc<DiskMeter>,
    pub completions: UnboundedSender<Completion>,
    _writers: Writers,
    _directory: DataDirectory,
}

/// The threads end when their channels close. Dropping this waits for them.
struct Writers(Vec<JoinHandle<()>>);

/// Blocking access to a node's block store.
#[derive(Clone, Debug)]
pub(super) struct BlockAccess {
    pub file: Arc<BlockFile>,
    writes: Sender<BlockWrite>,
}

#[derive(Debug)]
pub(super) struct BlockFile {
    path: PathBuf,
    store: BlockStore,
}

/// The path of a store's index.
#[derive(Debug)]
struct IndexPath(PathBuf);

impl IndexFile for IndexPath {
    fn open(&self) -> Result<Box<dyn StorageBackend>, StorageError> {
        Ok(Box::new(file_backend(&self.0)?))
    }

    fn replace(&self, content: &[u8]) -> Result<(), StorageError> {
        let name = self.0.file_name().unwrap_or_default().to_string_lossy();
        Ok(replace_file(folder_of(&self.0), &name, content)?)
    }
}

type Answer = Box<dyn FnOnce(Result<(), BlockError>) + Send>;

enum BlockWrite {
    Put(Put),
    Delete { names: Vec<BlockName> },
}

struct Put {
    name: BlockName,
    bytes: Bytes,
    allowance: Allowance,
    answer: Answer,
}

/// Opens a node's identity and stores, and starts the writer threads. With `in_memory`, the node starts empty under a
/// new identity, and so works even on a full disk.
pub(super) fn open(
    directory: DataDirectory,
    in_memory: bool,
    completions: UnboundedSender<Completion>,
) -> Result<(Identity, Stored, Storage), DataError> {
    // The blocks come first: a folder of another format has to be refused before its key is replaced for lack of a log.
    let path = directory.blocks_path();
    let (store, inventory) = if in_memory {
        BlockStore::open(CopyOnWrite::default(), InMemoryBackend::new())
            .map_err(|source| DataError::Storage { path: path.clone(), source })?
    } else {
        open_blocks(&path)?
    };
    let (identity, (mut log, cluster, raft)) = if in_memory {
        let log = LogStore::open(InMemoryBackend::new());
        let log = log.map_err(|source| DataError::Storage { path: directory.log_path(), source })?;
        (Identity::from_seed(random_bytes()), log)
    } else {
        (directory.identity()?, open_log(&directory)?)
    };
    let meter = Arc::new(DiskMeter::new(path.clone()));
    let file = Arc::new(BlockFile { path, store });

    let (log_sender, log_queue) = channel();
    let (log_meter, log_completions) = (meter.clone(), completions.clone());
    let log_writer = move || {
        if let Err(error) = write_log(&mut log, &log_queue, &log_meter, &log_completions) {
            let _ = log_completions.send(Completion::StorageFailed(error));
        }
    };
    let (writes, block_queue) = channel();
    let blocks = BlockAccess { file: file.clone(), writes };
    let named = |name: &str| thread::Builder::new().name(name.to_owned());
    let unstarted = |source| DataError::Unwritable { path: directory.path().to_owned(), source };
    let _writers = Writers(vec![
        named("log").spawn(log_writer).map_err(unstarted)?,
        named("blocks").spawn(move || write_blocks(&file, &block_queue)).map_err(unstarted)?,
    ]);
    let (readers, _directory) = (Readers::default(), directory);
    let storage = Storage { log: log_sender, blocks, readers, meter, completions, _writers, _directory };
    Ok((identity, Stored { cluster, raft, blocks: inventory }, storage))
}

fn file_backend(path: &Path) -> Result<FileBackend, StorageError> {
    let file = open_file(path)?;
    // A power failure loses a new file, however often it was synced, unless its folder was synced too.
    sync_folder(folder_of(path))?;
    Ok(FileBackend::new(file))
}

pub(super) fn open_log(
    directory: &DataDirectory,
) -> Result<(LogStore, Option<ClusterId>, raft::Stored), DataError> {
    let path = directory.log_path();
    file_backend(&path)
        .and_then(LogStore::open)
        .map_err(|error| data_error(path, error, |path, source| DataError::DamagedLog { path, source }))
}

/// `path` is the index. The blocks themselves are next to it, in `blocks.data`.
pub(super) fn open_blocks(path: &Path) -> Result<(BlockStore, BTreeMap<BlockName, u64>), DataError> {
    let open = || BlockStore::open(IndexPath(path.to_owned()), file_backend(&path.with_extension("data"))?);
    open().map_err(|error| {
        data_error(path.to_owned(), error, |path, source| DataError::DamagedBlocks { path, source })
    })
}

/// `damaged` builds the error for corruption, whose remedy depends on the store.
fn data_error(
    path: PathBuf,
    source: StorageError,
    damaged: impl FnOnce(PathBuf, StorageError) -> DataError,
) -> DataError {
    match source {
        StorageError::Damaged(_) => damaged(path, source),
        StorageError::Locked => DataError::InUse { path },
        _ => DataError::Storage { path, source },
    }
}

impl Storage {
    /// Answered with [`Completion::Persisted`] or [`Completion::StorageFailed`].
    pub fn persist(&self, persist: Persist) {
        // The thread exits only after reporting a failure.
        let _ = self.log.send(persist);
    }

    /// Answered with [`Input::Block`], except for deletions.
    pub fn block(&self, operation: BlockOp) {
        let reporter = |ticket| {
            let completions = self.completions.clone();
            move |result| drop(completions.send(Completion::Input(Input::Block { ticket, result })))
        };
        match operation {
            BlockOp::Put { ticket, name, bytes, allowance } => {
                let report = reporter(ticket);
                let answer =
                    Box::new(move |result: Result<(), _>| report(result.map(|()| BlockOutcome::Stored)));
                self.blocks.queue(Put { name, bytes, allowance, answer });
            }
            BlockOp::Get { ticket, name, offset, bytes_max } => {
                let (blocks, report) = (self.blocks.clone(), reporter(ticket));
                self.readers.run(move || {
                    // Captures the writer's channel too, so that the directory stays locked until this read has ended.
                    let blocks = &blocks;
                    let get = || blocks.file.with(|store| store.get(name, offset, bytes_max));
                    let result = catch_unwind(AssertUnwindSafe(get))
                        .unwrap_or_else(|_| Err(BlockError::Failed("the read panicked".to_owned())));
                    report(result.map(|(bytes, total)| BlockOutcome::Data { bytes, total }));
                });
            }
            BlockOp::Delete { names } => self.blocks.delete(names),
        }
    }
}

impl Drop for Writers {
    fn drop(&mut self) {
        for thread in self.0.drain(..) {
            if thread.join().is_err() {
                tracing::error!(target: LOG, "a storage thread panicked");
            }
        }
    }
}

impl BlockAccess {
    /// `answer` is called when the block is durable, on the thread that wrote it.
    pub fn put(
        &self,
        name: BlockName,
        bytes: Bytes,
        answer: impl FnOnce(Result<(), BlockError>) + Send + 'static,
    ) {
        self.queue(Put { name, bytes, allowance: Allowance::Normal, answer: Box::new(answer) });
    }

    fn queue(&self, put: Put) {
        if let Err(unsent) = self.writes.send(BlockWrite::Put(put))
            && let BlockWrite::Put(Put { answer, .. }) = unsent.0
        {
            answer(Err(BlockError::Failed("the node is stopping".to_owned())));
        }
    }

    /// Takes effect after the puts that are queued.
    pub fn delete(&self, names: Vec<BlockName>) {
        let _is_stopping = self.writes.send(BlockWrite::Delete { names });
    }
}

impl BlockFile {
    /// Blocks the calling thread.
    pub fn with<T>(&self, work: impl FnOnce(&BlockStore) -> Result<T, BlockError>) -> Result<T, BlockError> {
        work(&self.store).inspect_err(|error| {
            if let BlockError::Full | BlockError::Failed(_) = error {
                tracing::warn!(target: LOG, path = %self.path.display(), %error, "the disk refuses to read or write blocks");
            }
        })
    }
}

/// Group commit: all writes that were queued during one sync share the next. Compaction uses the pauses.
fn write_log(
    log: &mut LogStore,
    queue: &Receiver<Persist>,
    meter: &DiskMeter,
    completions: &UnboundedSender<Completion>,
) -> Result<(), StorageError> {
    loop {
        let mut group: Vec<Persist> = queue.try_iter().take(LOG_GROUP_MAX).collect();
        if group.is_empty() && log.is_compacting() {
            log.compact()?;
            continue;
        }
        if group.is_empty() {
            group.extend(queue.recv().into_iter().chain(queue.try_iter()).take(LOG_GROUP_MAX));
        }
        let Some(last) = group.last().map(|persist| persist.sequence) else { return Ok(()) };
        let begun = Instant::now();
        log.apply(group.iter().flat_map(|persist| &persist.operations))?;
        meter.synced(begun.elapsed());
        let _ = completions.send(Completion::Persisted(last));
    }
}

fn write_blocks(file: &BlockFile, queue: &Receiver<BlockWrite>) {
    // A group is what has been queued meanwhile. It ends early at a deletion, or at its size limit.
    while let Some(first) = erase_until_write(file, queue) {
        let (mut group, mut group_bytes, mut deleted) = (Vec::new(), 0, None);
        for write in std::iter::once(first).chain(queue.try_iter()) {
            match write {
                BlockWrite::Put(put) => {
                    group_bytes += put.bytes.len();
                    group.push(put);
                }
                BlockWrite::Delete { names } => deleted = Some(names),
            }
            if deleted.is_some() || group_bytes >= BLOCK_GROUP_BYTES_MAX {
                break;
            }
        }
        put_group(file, group);
        if let Some(Err(error)) = deleted.map(|names| file.with(|store| store.delete(names))) {
            tracing::warn!(target: LOG, %error, "blocks could not be removed");
        }
    }
}

/// Erases deleted blocks, one step at least, until a write is waiting. `None` once the node has stopped.
fn erase_until_write(file: &BlockFile, queue: &Receiver<BlockWrite>) -> Option<BlockWrite> {
    let mut running_at = Instant::now();
    while running_at.elapsed() < FINAL_ERASURE_MAX
        && file.store.is_erasing()
        && file.with(BlockStore::erase).is_ok()
    {
        match queue.recv_timeout(ERASURE_PAUSE) {
            Ok(write) => return Some(write),
            Err(RecvTimeoutError::Timeout) => running_at = Instant::now(),
            Err(RecvTimeoutError::Disconnected) => {}
        }
    }
    queue.recv().ok()
}

fn put_group(file: &BlockFile, mut group: Vec<Put>) {
    let bytes: u64 = group.iter().map(|put| put.bytes.len() as u64).sum();
    if let Some(free) = group.first().and_then(|_| free_bytes(&file.path)) {
        let lacks_space = |put: &mut Put| free < bytes.saturating_add(put.allowance.spare_bytes());
        group.extract_if(.., lacks_space).for_each(|put| (put.answer)(Err(BlockError::Full)));
    }
    if group.is_empty() {
        return;
    }

    let together = file.with(|store| store.put_all(group.iter().map(|put| (put.name, put.bytes.as_ref()))));
    let alone = group.len() == 1;
    for Put { name, bytes, answer, .. } in group {
        match &together {
            // Retries one by one, so that a bad block does not fail the others.
            Err(_) if !alone => answer(file.with(|store| store.put(name, &bytes))),
            result => answer(result.clone()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_of_another_format_is_refused_and_keeps_its_key() {
        let folder = tempfile::tempdir().unwrap();
        let directory = DataDirectory::open(folder.path()).unwrap();
        let key = directory.identity().unwrap().seed();
        let database = redb::Database::create(directory.blocks_path()).unwrap();
        let transaction = database.begin_write().unwrap();
        transaction
            .open_table(redb::TableDefinition::<(), u64>::new("format"))
            .unwrap()
            .insert((), 2)
            .unwrap();
        transaction.commit().unwrap();
        drop(database);

        let (completions, _completed) = tokio::sync::mpsc::unbounded_channel();
        let Err(error) = open(directory, false, completions) else { panic!("it has opened") };
        assert!(error.to_string().contains("has format 2, this program reads format 3"), "{error}");
        assert_eq!(std::fs::read(folder.path().join("node.key")).unwrap(), key);
        assert!(!DataDirectory::has_log(folder.path()));
    }
}
