//! Streams a backup from a running cluster, through any of its nodes.
//!
//! Texts may be added and deleted meanwhile, so the blocks are written first and the state last. If a block is deleted
//! before it is read, the backup continues with a newer snapshot, which no longer refers to it. Blocks that no member
//! has can be left out; the manifest then lists the affected texts and results.

use super::format::{Manifest, Missing, RECORD_BYTES_MAX, Writer};
use crate::driver::NodeHandle;
use crate::long_work;
use crate::room_host::RoomHost;
use crate::service::{ServiceResult, defect, request_error};
use base::ids::{ClusterId, Hash, RoomName};
use bytes::Bytes;
use futures_util::{Stream, StreamExt as _, stream};
use node::api::{ErrorCode, RequestError};
use node::block::BlockRef;
use node::live_blocks;
use node::state_machine::{JobState, State, StateMachine};
use raft::Index;
use rooms::{Purpose, Status};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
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
    cluster: Option<ClusterId>,
    index: Index,
    bytes: Bytes,
    machine: StateMachine,
}

/// Starts a backup. If it fails later, its last record says why. `allow_incomplete`: skip blocks that no member has.
pub(crate) async fn collect(
    node: NodeHandle,
    rooms: Option<Arc<RoomHost>>,
    allow_incomplete: bool,
) -> ServiceResult<Backup<impl Stream<Item = Bytes>>> {
    let permit = PERMITS.try_acquire().map_err(|_| {
        let message = format!("{BACKUPS_MAX} backups are being taken here");
        request_error(ErrorCode::Busy, message, "wait for one of them, or ask another node")
    })?;
    let first = Snapshot::take(&node).await?;
    let blocks = blocks_of(&first.machine);
    let bytes = blocks.values().map(|block| u64::from(block.bytes)).sum::<u64>() + first.bytes.len() as u64;
    let kept = rooms.map(|host| KeptRooms { index: host.read(|rooms| rooms.index().clone()), host });
    let labels = || kept.iter().flat_map(|kept| kept.index.labels());
    let bytes = bytes + labels().map(|(_, label)| label.bytes).sum::<u64>();
    let (writer, header) = Writer::new(labels().next().is_some());
    let (out, mut pieces) = mpsc::channel(1);
    tokio::spawn(long_work::run_async(async move {
        let mut collector = Collector { writer, taken: BTreeSet::new(), allow_incomplete, out };
        if let Err(Stop::Failed(why)) = collector.run(header, kept, &node, first).await {
            tracing::warn!(target: LOG, why, "backup failed");
            let record = collector.writer.failure(why);
            let _disconnected = collector.send(record).await;
        }
        drop(permit);
    }));
    Ok(Backup { bytes, pieces: stream::poll_fn(move |context| pieces.poll_recv(context)) })
}

/// The kept rooms as of the start of a backup.
struct KeptRooms {
    host: Arc<RoomHost>,
    index: rooms::Index,
}

struct Collector {
    writer: Writer,
    taken: BTreeSet<Hash>,
    allow_incomplete: bool,
    out: mpsc::Sender<Bytes>,
}

enum Stop {
    /// The client has stopped reading the backup.
    Disconnected,
    Failed(String),
}

impl From<RequestError> for Stop {
    fn from(error: RequestError) -> Stop {
        Stop::Failed(format!("{error}; {}", error.hint))
    }
}

impl Collector {
    async fn run(
        &mut self,
        header: Bytes,
        kept: Option<KeptRooms>,
        node: &NodeHandle,
        first: Snapshot,
    ) -> Result<(), Stop> {
        self.send([header]).await?;
        let [rooms, incomplete_rooms] = match &kept {
            Some(kept) => self.take_rooms(kept).await?,
            None => Default::default(),
        };
        let revoked_links =
            kept.as_ref().map(|kept| kept.host.hub().export_revocations()).unwrap_or_default();
        let deleted_rooms =
            kept.map(|kept| kept.host.read(|rooms| rooms.index().deleted().clone())).unwrap_or_default();
        let manifest = Manifest {
            rooms,
            incomplete_rooms,
            deleted_rooms,
            revoked_links,
            ..self.take_cluster(node, first).await?
        };
        let records = [self.writer.manifest(&manifest), self.writer.seal()];
        self.send(records.concat()).await
    }

    /// Wakes one room at a time. Returns those that it has written, and those that are incomplete.
    async fn take_rooms(&mut self, kept: &KeptRooms) -> Result<[Vec<RoomName>; 2], Stop> {
        let (mut written, mut incomplete) = (Vec::new(), Vec::new());
        for (room, label) in kept.index.labels() {
            let taken = async {
                let node = kept
                    .host
                    .node(room, Purpose::Backup)
                    .await
                    .map_err(|error| Stop::Failed(error.to_string()))?;
                self.take_cluster(&node, Snapshot::take(&node).await?).await
            };
            match taken.await {
                Ok(manifest) => {
                    let records = [self.writer.manifest(&manifest), self.writer.room(room, label)];
                    self.send(records.concat()).await?;
                    self.taken.clear();
                    incomplete.extend((!manifest.missing.is_empty()).then(|| room.clone()));
                    written.push(room.clone());
                }
                Err(Stop::Failed(_)) if kept.host.read(|rooms| rooms.status(room)) == Status::Deleted => {}
                Err(Stop::Failed(why)) if self.allow_incomplete => {
                    tracing::warn!(target: LOG, %room, why, "a room is missing from the backup");
                    // An empty piece of state keeps the client from timing out.
                    let sign_of_life = self.writer.state(Bytes::new());
                    self.send(sign_of_life).await?;
                    incomplete.push(room.clone());
                }
                Err(Stop::Failed(why)) => return Err(Stop::Failed(format!("in the room {room}, {why}"))),
                Err(Stop::Disconnected) => return Err(Stop::Disconnected),
            }
        }
        Ok([written, incomplete])
    }

    /// Writes a cluster's blocks and state.
    async fn take_cluster(&mut self, node: &NodeHandle, mut snapshot: Snapshot) -> Result<Manifest, Stop> {
        let mut tries = BTreeMap::<Hash, u32>::new();
        for _ in 0..STATES_MAX {
            let before = std::mem::take(&mut tries);
            for (hash, error) in self.take_blocks(node, &snapshot.machine).await? {
                let tries_before = before.get(&hash).copied().unwrap_or_default();
                if tries_before > 0 && !(self.allow_incomplete && error.code == ErrorCode::NotFound) {
                    return Err(unreadable(&snapshot.machine, hash, &error));
                }
                tries.insert(hash, tries_before + 1);
            }
            if tries.values().all(|tries| *tries >= TRIES) {
                return self.take_state(&snapshot).await;
            }
            // Members that have the missing blocks may be reconnecting.
            tokio::time::sleep(RETRY_PAUSE).await;
            snapshot = Snapshot::take(node).await?;
        }
        let why =
            "texts were deleted faster than they could be read: try again when the cluster is less busy";
        Err(Stop::Failed(why.to_owned()))
    }

    /// Writes the state's blocks that are not yet in the backup. Returns those that could not be read.
    async fn take_blocks(
        &mut self,
        node: &NodeHandle,
        machine: &StateMachine,
    ) -> Result<Vec<(Hash, RequestError)>, Stop> {
        let wanted = blocks_of(machine).into_values().filter(|block| !self.taken.contains(&block.hash));
        let wanted: Vec<BlockRef> = wanted.collect();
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

    async fn take_state(&mut self, snapshot: &Snapshot) -> Result<Manifest, Stop> {
        for at in (0..snapshot.bytes.len()).step_by(RECORD_BYTES_MAX) {
            let end = snapshot.bytes.len().min(at + RECORD_BYTES_MAX);
            let record = self.writer.state(snapshot.bytes.slice(at..end));
            self.send(record).await?;
        }
        let missing = Missing::of(&snapshot.machine, |block| self.taken.contains(&block.hash));
        Ok(Manifest { missing, ..manifest(snapshot.cluster, snapshot.index, &snapshot.machine) })
    }

    async fn send(&self, pieces: impl IntoIterator<Item = Bytes>) -> Result<(), Stop> {
        for piece in pieces {
            self.out.send(piece).await.map_err(|_| Stop::Disconnected)?;
        }
        Ok(())
    }
}

/// A block that the state still refers to cannot be read.
fn unreadable(machine: &StateMachine, hash: Hash, error: &RequestError) -> Stop {
    let has_it = |blocks: &[BlockRef]| blocks.iter().any(|block| block.hash == hash);
    let text = machine.all_texts().find(|document| has_it(&document.blocks));
    let what = match text.map(|text| machine.shown_text(text)) {
        Some(text) if machine.state().documents.contains_key(&text.id) => {
            format!("the text \"{}\"", text.name)
        }
        Some(answer) if answer.is_saved_answer() => "a saved answer".to_owned(),
        Some(text) => format!("the text \"{}\" in the trash", text.name),
        None => "a result".to_owned(),
    };
    let remedy = match error.code {
        ErrorCode::NotFound => "start the members that have it, or delete it",
        _ => error.hint.as_str(),
    };
    Stop::Failed(format!("{what} cannot be read: {error}; {remedy}"))
}

impl Snapshot {
    async fn take(node: &NodeHandle) -> ServiceResult<Snapshot> {
        // If this fails, the state still says that those rows are deleted, and a restore erases them.
        let _best_effort = node.erase_deleted_rows().await;

        let (index, bytes) = node.take_state().await?;
        let machine = StateMachine::restore(&bytes)
            .map_err(|error| defect(format!("the state cannot be read back: {error}")))?;
        Ok(Snapshot { cluster: node.cluster().await?.cluster, index, bytes, machine })
    }
}

pub fn manifest(cluster: Option<ClusterId>, index: Index, machine: &StateMachine) -> Manifest {
    let State { jobs, keys, .. } = machine.state();
    let results = jobs.values().filter(|job| matches!(job.state, JobState::Done(_))).count();
    Manifest {
        cluster,
        index,
        digest: format!("{:016x}", machine.digest()),
        keys: keys.len() as u64,
        texts: machine.count_stored(),
        results: results as u64,
        program: env!("CARGO_PKG_VERSION").to_owned(),
        missing: Missing::default(),
        rooms: Vec::new(),
        incomplete_rooms: Vec::new(),
        deleted_rooms: BTreeSet::new(),
        revoked_links: Default::default(),
    }
}

/// All blocks that the state refers to.
pub(super) fn blocks_of(machine: &StateMachine) -> BTreeMap<Hash, BlockRef> {
    live_blocks(machine).map(|block| (block.hash, block)).collect()
}
