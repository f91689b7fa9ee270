//! Takes a backup out of a running cluster, through any of its nodes.
//!
//! Texts come and go meanwhile. So the blocks are taken first, and the state last: one that names nothing but what has been taken.
//! Where a block is gone before its turn, a newer state does not name it any more. What no member has is left out, and the manifest
//! says so.

use super::format::{Manifest, Missing, RECORD_BYTES_MAX, Writer};
use crate::driver::NodeHandle;
use crate::service::ServiceResult;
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

/// Blocks that are read ahead of who takes the backup.
const READS_AT_ONCE: usize = 4;

/// A cluster that deletes texts faster than they can be read is asked for a newer state so often.
const STATES_MAX: usize = 100;

/// Before a block that could not be had is asked for again.
const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// A block that no member could give in so many attempts is left out.
const TRIES: u32 = 5;

/// Backups that this process gives out at a time: each holds the whole state in memory.
const BACKUPS_MAX: usize = 4;

static PLACES: Semaphore = Semaphore::const_new(BACKUPS_MAX);

/// A backup that has begun.
pub struct Backup<S> {
    /// What it is going to have, as far as that is known at the beginning.
    pub bytes: u64,
    pub pieces: S,
}

/// The state at one index.
struct Snapshot {
    index: Index,
    bytes: Bytes,
    machine: StateMachine,
}

/// The file piece by piece. Where it cannot be finished, its end says why. `takes_rest`: what no member has may be left out.
pub async fn collect(node: NodeHandle, takes_rest: bool) -> ServiceResult<Backup<impl Stream<Item = Bytes>>> {
    let place = PLACES.try_acquire().map_err(|_| RequestError {
        code: ErrorCode::Busy,
        message: format!("{BACKUPS_MAX} backups are being taken here"),
        hint: "wait for one of them, or ask another node".to_owned(),
    })?;
    let cluster = node.cluster().await?.cluster;
    let first = Snapshot::take(&node).await?;
    let blocks = blocks_of(first.machine.state());
    let bytes = blocks.values().map(|block| u64::from(block.bytes)).sum::<u64>() + first.bytes.len() as u64;
    let (out, mut pieces) = mpsc::channel(1);
    tokio::spawn(async move {
        let (writer, header) = Writer::new();
        // Whoever takes it may go away at any time.
        let _gone = Collector { node, cluster, writer, taken: BTreeSet::new(), takes_rest, out }
            .run(header, first)
            .await;
        drop(place);
    });
    Ok(Backup { bytes, pieces: stream::poll_fn(move |context| pieces.poll_recv(context)) })
}

struct Collector {
    node: NodeHandle,
    cluster: Option<ClusterId>,
    writer: Writer,
    taken: BTreeSet<Hash>,
    takes_rest: bool,
    out: mpsc::Sender<Bytes>,
}

/// Nobody takes the backup any more.
struct Gone;

impl Collector {
    async fn run(mut self, header: Bytes, mut snapshot: Snapshot) -> Result<(), Gone> {
        self.give([header]).await?;
        let mut tries = BTreeMap::<Hash, u32>::new();
        for _ in 0..STATES_MAX {
            let before = std::mem::take(&mut tries);
            for (hash, error) in self.take_blocks(snapshot.machine.state()).await? {
                let tries_before = before.get(&hash).copied().unwrap_or_default();
                if tries_before > 0 && !(self.takes_rest && error.code == ErrorCode::NotFound) {
                    return self.fail(snapshot.machine.state(), hash, &error).await;
                }
                tries.insert(hash, tries_before + 1);
            }
            if tries.values().all(|tries| *tries >= TRIES) {
                return self.finish(&snapshot).await;
            }
            // Its members may be on their way back.
            tokio::time::sleep(RETRY_PAUSE).await;
            snapshot = match Snapshot::take(&self.node).await {
                Ok(snapshot) => snapshot,
                Err(error) => return self.end(format!("{error}; {}", error.hint)).await,
            };
        }
        self.end(
            "texts were deleted faster than they could be read: try again when less is going on".to_owned(),
        )
        .await
    }

    /// Those that the state names and that are not taken yet. Returns what could not be had.
    async fn take_blocks(&mut self, state: &State) -> Result<Vec<(Hash, RequestError)>, Gone> {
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
                    self.give(record).await?;
                    self.taken.insert(hash);
                }
                Err(error) => failed.push((hash, error)),
            }
        }
        Ok(failed)
    }

    async fn finish(mut self, snapshot: &Snapshot) -> Result<(), Gone> {
        for at in (0..snapshot.bytes.len()).step_by(RECORD_BYTES_MAX) {
            let end = snapshot.bytes.len().min(at + RECORD_BYTES_MAX);
            let record = self.writer.state(snapshot.bytes.slice(at..end));
            self.give(record).await?;
        }
        let state = snapshot.machine.state();
        let missing = Missing::of(state, |block| self.taken.contains(&block.hash));
        let of_state = manifest(self.cluster, snapshot.index, &snapshot.machine);
        let record = self.writer.manifest(&Manifest { missing, ..of_state });
        self.give(record).await?;
        let seal = self.writer.seal();
        give(&self.out, seal).await
    }

    /// A block that the state goes on to name cannot be read.
    async fn fail(self, state: &State, hash: Hash, error: &RequestError) -> Result<(), Gone> {
        let has_it = |blocks: &[BlockRef]| blocks.iter().any(|block| block.hash == hash);
        let text = state.documents.values().find(|document| has_it(&document.blocks));
        let what = text.map_or_else(|| "a result".to_owned(), |text| format!("the text \"{}\"", text.name));
        let remedy = match error.code {
            ErrorCode::NotFound => "start the members that have it, or delete it",
            _ => error.hint.as_str(),
        };
        self.end(format!("{what} cannot be read: {error}; {remedy}")).await
    }

    async fn end(self, why: String) -> Result<(), Gone> {
        tracing::warn!(target: LOG, why, "a backup ends unfinished");
        give(&self.out, self.writer.failure(why)).await
    }

    async fn give(&self, pieces: impl IntoIterator<Item = Bytes>) -> Result<(), Gone> {
        give(&self.out, pieces).await
    }
}

async fn give(out: &mpsc::Sender<Bytes>, pieces: impl IntoIterator<Item = Bytes>) -> Result<(), Gone> {
    for piece in pieces {
        out.send(piece).await.map_err(|_| Gone)?;
    }
    Ok(())
}

impl Snapshot {
    async fn take(node: &NodeHandle) -> ServiceResult<Snapshot> {
        let (index, bytes) = node.take_state().await?;
        let machine = StateMachine::restore(&bytes).map_err(|error| RequestError {
            code: ErrorCode::Internal,
            message: format!("the state cannot be read back: {error}"),
            hint: "this is a defect of wordraft: please report it".to_owned(),
        })?;
        Ok(Snapshot { index, bytes, machine })
    }
}

/// What the state is.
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

/// Every block that the state names, once.
pub(super) fn blocks_of(state: &State) -> BTreeMap<Hash, BlockRef> {
    let texts = state.documents.values().flat_map(|document| &document.blocks);
    let tables = state.jobs.values().filter_map(|job| match &job.state {
        JobState::Done(result) => Some(&result.table),
        _ => None,
    });
    texts.chain(tables.flatten()).map(|block| (block.hash, *block)).collect()
}
