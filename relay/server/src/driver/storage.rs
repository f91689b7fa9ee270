//! The log store and the block store on files. Each has a writer thread that batches writes (group commit).

use super::data_directory::{DataDirectory, DataError};
use super::disk::DiskMeter;
use super::readers::Readers;
use super::runner::Completion;
use base::ids::ClusterId;
use base::limits;
use bytes::Bytes;
use node::storage::{BlockStore, CopyOnWrite, IndexFile, LogStore, StorageError};
use node::wire::identity::Identity;
use node::{BlockError, BlockName, BlockOp, BlockOutcome, Input, Persist, Stored};
use redb::StorageBackend;
use redb::backends::{FileBackend, InMemoryBackend};
use relay::os::{folder_of, free_bytes, random_bytes, replace_file, sync_folder};
use std::collections::BTreeMap;
use std::fs::OpenOptions;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::Instant;
use tokio::sync::mpsc::UnboundedSender;

const LOG: &str = "relay::driver::storage";

/// Persists that share one sync.
const LOG_GROUP_MAX: usize = 256;

/// Bytes of blocks that share one sync.
const BLOCK_GROUP_BYTES_MAX: usize = 8 << 20;

/// A node's stores. Dropping it finishes the pending writes, and then unlocks the directory.
#[derive(Debug)]
pub(super) struct Storage {
    log: Option<Sender<Persist>>,
    blocks: Option<BlockAccess>,
    readers: Readers,
    meter: Arc<DiskMeter>,
    completions: UnboundedSender<Completion>,
    threads: Vec<JoinHandle<()>>,
    _directory: DataDirectory,
}

/// Blocking access to a node's block store.
#[derive(Clone, Debug)]
pub(super) struct BlockAccess {
    file: Arc<BlockFile>,
    writes: Sender<BlockWrite>,
}

#[derive(Debug)]
struct BlockFile {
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
    Put { name: BlockName, bytes: Bytes, answer: Answer },
    Delete { names: Vec<BlockName> },
}

/// Opens a node's identity and stores, and starts the writer threads. With `in_memory`, the node starts empty under a
/// new identity, and so works even on a full disk.
pub(super) fn open(
    directory: DataDirectory,
    in_memory: bool,
    completions: UnboundedSender<Completion>,
) -> Result<(Identity, Stored, Storage), DataError> {
    let (identity, (mut log, cluster, raft)) = if in_memory {
        let log = LogStore::open(InMemoryBackend::new());
        let log = log.map_err(|source| DataError::Storage { path: directory.log_path(), source })?;
        (Identity::from_seed(random_bytes()), log)
    } else {
        (directory.identity()?, open_log(&directory)?)
    };
    let path = directory.blocks_path();
    let (store, inventory) = if in_memory {
        BlockStore::open(CopyOnWrite::default(), InMemoryBackend::new())
            .map_err(|source| DataError::Storage { path: path.clone(), source })?
    } else {
        open_blocks(&path)?
    };
    let file = BlockFile { path, store };

    let meter = Arc::new(DiskMeter::new(directory.blocks_path()));
    let log_meter = meter.clone();
    let (log_sender, log_queue) = channel();
    let (block_sender, block_queue) = channel();
    let file = Arc::new(file);
    let writer = file.clone();
    let log_completions = completions.clone();
    let unstarted = |source| DataError::Unwritable { path: directory.path().to_owned(), source };
    let threads = vec![
        thread::Builder::new()
            .name("log".to_owned())
            .spawn(move || {
                if let Err(error) = write_log(&mut log, &log_queue, &log_meter, &log_completions) {
                    let _ = log_completions.send(Completion::StorageFailed(error));
                }
            })
            .map_err(unstarted)?,
        thread::Builder::new()
            .name("blocks".to_owned())
            .spawn(move || write_blocks(&writer, &block_queue))
            .map_err(unstarted)?,
    ];
    let storage = Storage {
        log: Some(log_sender),
        blocks: Some(BlockAccess { file, writes: block_sender }),
        readers: Readers::default(),
        meter,
        completions,
        threads,
        _directory: directory,
    };
    Ok((identity, Stored { cluster, raft, blocks: inventory }, storage))
}

fn file_backend(path: &Path) -> Result<FileBackend, StorageError> {
    let file = OpenOptions::new().create(true).truncate(false).read(true).write(true).open(path)?;
    // A power failure loses a new file, however often it was synced, unless its folder was synced too.
    sync_folder(folder_of(path))?;
    Ok(FileBackend::new(file)?)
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
        let _ = self.log.as_ref().map(|log| log.send(persist));
    }

    pub fn blocks(&self) -> Option<&BlockAccess> {
        self.blocks.as_ref()
    }

    pub fn meter(&self) -> &Arc<DiskMeter> {
        &self.meter
    }

    /// Answered with [`Input::Block`], except for deletions.
    pub fn block(&self, operation: BlockOp) {
        let Some(blocks) = &self.blocks else { return };
        match operation {
            BlockOp::Put { ticket, name, bytes } => {
                let completions = self.completions.clone();
                blocks.put(name, bytes, move |result| {
                    let result = result.map(|()| BlockOutcome::Stored);
                    let _ = completions.send(Completion::Input(Input::Block { ticket, result }));
                });
            }
            BlockOp::Get { ticket, name, offset, bytes_max } => {
                let (blocks, completions) = (blocks.clone(), self.completions.clone());
                self.readers.run(move || {
                    let result = catch_unwind(AssertUnwindSafe(|| blocks.get(name, offset, bytes_max)))
                        .unwrap_or_else(|_| Err(BlockError::Failed("the read panicked".to_owned())))
                        .map(|(bytes, total)| BlockOutcome::Data { bytes, total });
                    let _ = completions.send(Completion::Input(Input::Block { ticket, result }));
                });
            }
            BlockOp::Delete { names } => {
                let _ = blocks.writes.send(BlockWrite::Delete { names });
            }
        }
    }
}

impl Drop for Storage {
    fn drop(&mut self) {
        self.log = None;
        self.blocks = None;
        // A queued read that the runtime never starts would keep the block writer's channel open.
        self.readers = Readers::default();
        for thread in self.threads.drain(..) {
            if thread.join().is_err() {
                tracing::error!(target: LOG, "a storage thread panicked");
            }
        }
    }
}

impl BlockAccess {
    /// Blocks the calling thread.
    pub fn get(&self, name: BlockName, offset: u64, bytes_max: u32) -> Result<(Bytes, u64), BlockError> {
        self.file.with(|store| store.get(name, offset, bytes_max))
    }

    /// Reads a block in pieces: see [`BlockStore::stream`].
    pub fn stream(&self, name: BlockName, mut take: impl FnMut(&[u8])) -> Result<(), BlockError> {
        self.file.with(|store| store.stream(name, |piece, _| take(piece)))
    }

    /// Reads part of a block without verifying it: see [`BlockStore::get_part`].
    pub fn get_part(&self, name: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, BlockError> {
        self.file.with(|store| store.get_part(name, offset, bytes_max))
    }

    /// `answer` is called when the block is durable, on the thread that wrote it.
    pub fn put(
        &self,
        name: BlockName,
        bytes: Bytes,
        answer: impl FnOnce(Result<(), BlockError>) + Send + 'static,
    ) {
        let write = BlockWrite::Put { name, bytes, answer: Box::new(answer) };
        if let Err(unsent) = self.writes.send(write)
            && let BlockWrite::Put { answer, .. } = unsent.0
        {
            answer(Err(BlockError::Failed("the node is stopping".to_owned())));
        }
    }
}

impl BlockFile {
    fn with<T>(&self, work: impl FnOnce(&BlockStore) -> Result<T, BlockError>) -> Result<T, BlockError> {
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
    let mut group: Vec<(BlockName, Bytes, Answer)> = Vec::new();
    let mut group_bytes = 0;
    loop {
        // Flushes the group before blocking on the queue.
        let next = match queue.try_recv() {
            Ok(next) => Some(next),
            Err(_) => {
                put_group(file, &mut group);
                group_bytes = 0;
                queue.recv().ok()
            }
        };
        match next {
            Some(BlockWrite::Put { name, bytes, answer }) => {
                group_bytes += bytes.len();
                group.push((name, bytes, answer));
            }
            Some(BlockWrite::Delete { names }) => {
                put_group(file, &mut group);
                group_bytes = 0;
                if let Err(error) = file.with(|store| store.delete(names)) {
                    tracing::warn!(target: LOG, %error, "blocks could not be removed");
                }
            }
            None => return,
        }
        if group_bytes >= BLOCK_GROUP_BYTES_MAX {
            put_group(file, &mut group);
            group_bytes = 0;
        }
    }
}

fn put_group(file: &BlockFile, group: &mut Vec<(BlockName, Bytes, Answer)>) {
    if group.is_empty() {
        return;
    }
    let bytes: u64 = group.iter().map(|(_, bytes, _)| bytes.len() as u64).sum();
    let together = match free_bytes(&file.path) {
        Some(free) if free < bytes.saturating_add(limits::DISK_SPARE_BYTES) => {
            return group.drain(..).for_each(|(_, _, answer)| answer(Err(BlockError::Full)));
        }
        _ => file.with(|store| store.put_all(group.iter().map(|(name, bytes, _)| (*name, bytes.as_ref())))),
    };
    let alone = group.len() == 1;
    for (name, bytes, answer) in group.drain(..) {
        match &together {
            // Retries one by one, so that a bad block does not fail the others.
            Err(_) if !alone => answer(file.with(|store| store.put(name, &bytes))),
            result => answer(result.clone()),
        }
    }
}
