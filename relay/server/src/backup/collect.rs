//! Streams a backup from a running cluster, through any of its nodes.
//!
//! Texts may be added and deleted meanwhile, so the blocks are written first and the state last. If a block is deleted
//! before it is read, the backup continues with a newer snapshot, which no longer refers to it. Blocks that no member
//! has can be left out; the manifest then lists the affected texts and results.

use super::format::{Manifest, Missing, RECORD_BYTES_MAX, Writer};
use crate::driver::NodeHandle;
use crate::long_work;
use crate::service::{ServiceResult, defect, request_error};
use base::ids::{ClusterId, Hash};
use bytes::Bytes;
use futures_util::{Stream, StreamExt as _, stream};
use node::api::{ErrorCode, RequestError};
use node::block::BlockRef;
use node::state_machine::{JobState, State, StateMachine};
use raft::Index;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::sync::{Semaphore, mpsc};

const LOG: &str = "relay::backup::collect";

/// Read-ahead, in blocks.
const READS_AT_ONCE: usize = 4;

/// The most snapshots to try if texts are deleted faster than they can be read.
const STATES_MAX: usize = 100;

const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// Attempts to read a block before it is left out.
const TRIES: u32 = 5;

/// Concurrent backups in this process. Each holds the whole state in memory.
const BACKUPS_MAX: usize = 4;

static PERMITS: Semaphore = Semaphore::const_new(BACKUPS_MAX);

pub struct Backup<S> {
    /// The estimated size.
    pub bytes: u64,
    pub pieces: S,
}

/// The state at one index.
struct Snapshot {
    index: Index,
    bytes: Bytes,
    machine: StateMachine,
}

/// Starts a backup. If it fails later, its last record says why. `allow_incomplete`: skip blocks that no member has.
pub async fn collect(
    node: NodeHandle,
    allow_incomplete: bool,
) -> ServiceResult<Backup<impl Stream<Item = Bytes>>> {
    let permit = PERMITS.try_acquire().map_err(|_| {
        let message = format!("{BACKUPS_MAX} backups are being taken here");
        request_error(ErrorCode::Busy, message, "wait for one of them, or ask another node")
    })?;
    let cluster = node.cluster().await?.cluster;
    let first = Snapshot::take(&node).await?;
    let blocks = blocks_of(first.machine.state());
    let bytes = blocks.values().map(|block| u64::from(block.bytes)).sum::<u64>() + first.bytes.len() as u64;
    let (out, mut pieces) = mpsc::channel(1);
    tokio::spawn(long_work::run_async(async move {
        let (writer, header) = Writer::new();
        let collector = Collector { node, cluster, writer, taken: BTreeSet::new(), allow_incomplete, out };
        // The client may disconnect at any time.
        let _gone = collector.run(header, first).await;
        drop(permit);
    }));
    Ok(Backup { bytes, pieces: stream::poll_fn(move |context| pieces.poll_recv(context)) })
}

struct Collector {
    node: NodeHandle,
    cluster: Option<ClusterId>,
    writer: Writer,
    taken: BTreeSet<Hash>,
    allow_incomplete: bool,
    out: mpsc::Sender<Bytes>,
}

/// The client has stopped reading the backup.
struct Disconnected;

impl Collector {
    async fn run(mut self, header: Bytes, mut snapshot: Snapshot) -> Result<(), Disconnected> {
        self.send([header]).await?;
        let mut tries = BTreeMap::<Hash, u32>::new();
        for _ in 0..STATES_MAX {
            let before = std::mem::take(&mut tries);
            for (hash, error) in self.take_blocks(snapshot.machine.state()).await? {
                let tries_before = before.get(&hash).copied().unwrap_or_default();
                if tries_before > 0 && !(self.allow_incomplete && error.code == ErrorCode::NotFound) {
                    return self.fail(snapshot.machine.state(), hash, &error).await;
                }
                tries.insert(hash, tries_before + 1);
            }
            if tries.values().all(|tries| *tries >= TRIES) {
                return self.finish(&snapshot).await;
            }
            // Members that have the missing blocks may be reconnecting.
            tokio::time::sleep(RETRY_PAUSE).await;
            snapshot = match Snapshot::take(&self.node).await {
                Ok(snapshot) => snapshot,
                Err(error) => return self.end(&format!("{error}; {}", error.hint)).await,
            };
        }
        let why =
            "texts were deleted faster than they could be read: try again when the cluster is less busy";
        self.end(why).await
    }

    /// Writes the state's blocks that are not yet in the backup. Returns those that could not be read.
    async fn take_blocks(&mut self, state: &State) -> Result<Vec<(Hash, RequestError)>, Disconnected> {
        let wanted = blocks_of(state).into_values().filter(|block| !self.taken.contains(&block.hash));
        let wanted: Vec<BlockRef> = wanted.collect();
        let node = self.node.clone();
        let reads = wanted.into_iter().map(|block| {
            let node = node.clone();
            async move { (block.hash, node.read_block(block).await) }
        });
        let mut reads = std::pin::pin!(stream::iter(reads).buffered(READS_AT_ONCE));
        let mut failed = Vec::new();
        while let Some((hash, read)) = reads.next().await {
            match read {
                Ok(bytes) => {
                    let record = self.writer.block(hash, bytes);
                    self.send(record).await?;
                    self.taken.insert(hash);
                }
                Err(error) => failed.push((hash, error)),
            }
        }
        Ok(failed)
    }

    async fn finish(mut self, snapshot: &Snapshot) -> Result<(), Disconnected> {
        for at in (0..snapshot.bytes.len()).step_by(RECORD_BYTES_MAX) {
            let end = snapshot.bytes.len().min(at + RECORD_BYTES_MAX);
            let record = self.writer.state(snapshot.bytes.slice(at..end));
            self.send(record).await?;
        }
        let state = snapshot.machine.state();
        let missing = Missing::of(state, |block| self.taken.contains(&block.hash));
        let of_state = manifest(self.cluster, snapshot.index, &snapshot.machine);
        let record = self.writer.manifest(&Manifest { missing, ..of_state });
        self.send(record).await?;
        let seal = self.writer.seal();
        self.send(seal).await
    }

    /// Ends the backup because a block that the state still refers to cannot be read.
    async fn fail(self, state: &State, hash: Hash, error: &RequestError) -> Result<(), Disconnected> {
        let has_it = |blocks: &[BlockRef]| blocks.iter().any(|block| block.hash == hash);
        let text = state.documents.values().find(|document| has_it(&document.blocks));
        let what = text.map_or_else(|| "a result".to_owned(), |text| format!("the text \"{}\"", text.name));
        let remedy = match error.code {
            ErrorCode::NotFound => "start the members that have it, or delete it",
            _ => error.hint.as_str(),
        };
        self.end(&format!("{what} cannot be read: {error}; {remedy}")).await
    }

    async fn end(mut self, why: &str) -> Result<(), Disconnected> {
        tracing::warn!(target: LOG, why, "backup failed");
        let record = self.writer.failure(why.to_owned());
        self.send(record).await
    }

    async fn send(&self, pieces: impl IntoIterator<Item = Bytes>) -> Result<(), Disconnected> {
        for piece in pieces {
            self.out.send(piece).await.map_err(|_| Disconnected)?;
        }
        Ok(())
    }
}

impl Snapshot {
    async fn take(node: &NodeHandle) -> ServiceResult<Snapshot> {
        let (index, bytes) = node.take_state().await?;
        let machine = StateMachine::restore(&bytes)
            .map_err(|error| defect(format!("the state cannot be read back: {error}")))?;
        Ok(Snapshot { index, bytes, machine })
    }
}

pub fn manifest(cluster: Option<ClusterId>, index: Index, machine: &StateMachine) -> Manifest {
    let State { documents, jobs, keys, .. } = machine.state();
    let results = jobs.values().filter(|job| matches!(job.state, JobState::Done(_))).count();
    Manifest {
        cluster,
        index,
        digest: format!("{:016x}", machine.digest()),
        keys: keys.len() as u64,
        texts: documents.len() as u64,
        results: results as u64,
        program: env!("CARGO_PKG_VERSION").to_owned(),
        missing: Missing::default(),
    }
}

/// All blocks that the state refers to.
pub(super) fn blocks_of(state: &State) -> BTreeMap<Hash, BlockRef> {
    let texts = state.documents.values().flat_map(|document| &document.blocks);
    let tables = state.jobs.values().filter_map(|job| match &job.state {
        JobState::Done(result) => Some(&result.table),
        _ => None,
    });
    texts.chain(tables.flatten()).map(|block| (block.hash, *block)).collect()
}
