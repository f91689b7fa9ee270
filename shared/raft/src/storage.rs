//! Persistent state, the writes that change it, and the tracking of writes in flight.
//!
//! The driver writes asynchronously, so the log in memory can be ahead of the disk. This lets a leader replicate
//! entries while it writes them (§10.2.1). `Writes` tracks how much of the log is durable, since only that part may be
//! acknowledged or counted towards a quorum.

use super::log::Log;
use super::membership::Membership;
use super::types::{Entries, Entry, HardState, Index, Payload, PersistSequence, Position, Term};
use base::ids::NodeId;
use base::limits;
use base::time::Time;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::sync::Arc;

/// A snapshot's log position and configuration (§5.1).
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SnapshotMeta {
    /// The last entry that the snapshot covers.
    pub last: Position,
    /// The configuration as of `last`. May be joint.
    pub membership: Membership,
}

impl SnapshotMeta {
    /// Validates metadata from a peer or from disk.
    pub(super) fn check(&self) -> Result<(), &'static str> {
        if self.last.index == Index::ZERO || self.last.index > super::INDEX_MAX {
            return Err("a snapshot of no possible entry");
        }
        self.membership.check().map_err(|_| "an impossible configuration")
    }
}

/// A snapshot of the state machine as of `meta.last`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Snapshot {
    /// The log position and configuration.
    pub meta: SnapshotMeta,
    /// The serialized state machine, opaque to Raft.
    pub data: Bytes,
}

/// A member's persistent state, as loaded at startup. The default is empty, for a member that waits to be added.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Stored {
    /// The current term and vote.
    pub hard_state: HardState,
    /// The latest snapshot, if any.
    pub snapshot: Option<Snapshot>,
    /// Consecutive log entries. They may overlap the snapshot, since a tail is kept for slow followers.
    pub entries: Vec<Entry>,
}

impl Stored {
    /// Bootstraps a new cluster: the log has one entry, a configuration with `id` as the only voter (§4.4).
    pub fn founder(id: NodeId) -> Stored {
        Stored::bootstrap([id])
    }

    /// Bootstraps a new cluster with these voters. Each of them must start from the same set, which must not be empty.
    pub fn bootstrap(voters: impl IntoIterator<Item = NodeId>) -> Stored {
        let term = Term::new(1);
        let membership = Arc::new(Membership::of_voters(voters));
        Stored {
            hard_state: HardState { term, vote: None },
            snapshot: None,
            entries: vec![Entry { term, index: Index::new(1), payload: Payload::Membership(membership) }],
        }
    }

    /// Applies a write in memory. This is the reference implementation of [`StorageOp`], for tests and simulated disks.
    pub fn apply(&mut self, op: StorageOp) {
        match op {
            StorageOp::HardState(hard_state) => self.hard_state = hard_state,
            StorageOp::Append(entries) => {
                if let Some(first) = entries.first().map(|entry| entry.index)
                    && self.entries.last().is_some_and(|last| last.index >= first)
                {
                    self.entries.truncate(self.entries.partition_point(|entry| entry.index < first));
                }
                self.entries.extend_from_slice(&entries);
            }
            StorageOp::Snapshot(snapshot) => {
                self.entries.clear();
                self.snapshot = Some(snapshot);
            }
            StorageOp::CompactTo { snapshot, first_kept } => {
                self.entries.retain(|entry| entry.index >= first_kept);
                self.snapshot = Some(snapshot);
            }
        }
    }
}

/// A write to stable storage. The writes of a batch must be applied in order and atomically, and batches in order.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum StorageOp {
    /// Replaces the stored hard state.
    HardState(HardState),
    /// Truncates the stored log at the first entry's index, then appends these entries. Never empty.
    Append(Entries),
    /// Replaces the stored snapshot and *all* stored entries, usually with a snapshot from the leader.
    Snapshot(Snapshot),
    /// Stores a local snapshot and compacts the log. Earlier writes have stored all the entries that it covers.
    CompactTo {
        /// Replaces the stored snapshot.
        snapshot: Snapshot,
        /// Entries before this index are removed.
        first_kept: Index,
    },
}

/// Tracks pending writes and the batches in flight. Acknowledgements are cumulative, so late or reordered ones are
/// harmless.
#[derive(Clone, Debug)]
pub(super) struct Writes {
    hard_state_changed: bool,
    first_unwritten: Option<Index>,
    installed: Option<Snapshot>,
    compacted: Option<(Snapshot, Index)>,
    sequence: PersistSequence,
    in_flight: VecDeque<Batch>,
    durable: Index,
    /// An empty vector from an earlier batch, kept for its allocation.
    spare: Vec<StorageOp>,
}

#[derive(Clone, Debug)]
struct Batch {
    sequence: PersistSequence,
    /// The last index that this batch makes durable. Lowered if the log is truncated in the meantime.
    last: Index,
    has_hard_state: bool,
    issued_at: Time,
}

impl Writes {
    pub fn new(durable: Index) -> Writes {
        Writes {
            hard_state_changed: false,
            first_unwritten: None,
            installed: None,
            compacted: None,
            sequence: PersistSequence::ZERO,
            in_flight: VecDeque::new(),
            durable,
            spare: Vec::new(),
        }
    }

    pub fn hard_state_changed(&mut self) {
        self.hard_state_changed = true;
    }

    /// Records that entries were appended, starting at `index`.
    pub fn appended(&mut self, index: Index) {
        self.first_unwritten.get_or_insert(index);
    }

    /// Records a truncation at `first`. Completed and in-flight writes of the removed entries must not count for the
    /// entries that replace them.
    pub fn truncated(&mut self, first: Index) {
        self.forget_after(first.previous());
        self.first_unwritten = self.first_unwritten.filter(|unwritten| *unwritten < first);
    }

    pub fn installed(&mut self, snapshot: Snapshot) {
        self.forget_after(Index::ZERO);
        self.first_unwritten = None;
        self.compacted = None;
        self.installed = Some(snapshot);
    }

    pub fn compacted(&mut self, snapshot: Snapshot, first_kept: Index) {
        self.compacted = Some((snapshot, first_kept));
    }

    fn forget_after(&mut self, last: Index) {
        self.durable = self.durable.min(last);
        for batch in &mut self.in_flight {
            batch.last = batch.last.min(last);
        }
    }

    /// The last durable log index.
    pub fn durable(&self) -> Index {
        self.durable
    }

    pub fn is_hard_state_durable(&self) -> bool {
        !self.hard_state_changed && !self.in_flight.iter().any(|batch| batch.has_hard_state)
    }

    /// When the oldest batch in flight was handed to the driver.
    pub fn waiting_since(&self) -> Option<Time> {
        self.in_flight.front().map(|batch| batch.issued_at)
    }

    /// Hashes the write state, omitting timestamps and sequence numbers (which are always consecutive).
    #[cfg(feature = "mutations")]
    pub fn fingerprint(&self, hasher: &mut impl std::hash::Hasher) {
        use std::hash::Hash;
        let Writes {
            hard_state_changed,
            first_unwritten,
            installed,
            compacted,
            sequence: _,
            in_flight,
            durable,
            spare: _,
        } = self;
        (hard_state_changed, first_unwritten, installed, compacted, in_flight.len(), durable).hash(hasher);
        for Batch { sequence: _, last, has_hard_state, issued_at: _ } in in_flight {
            (last, has_hard_state).hash(hasher);
        }
    }

    /// Recycles the vector of a completed batch.
    pub fn reuse(&mut self, mut ops: Vec<StorageOp>) {
        ops.clear();
        self.spare = ops;
    }

    /// Whether the limit on batches in flight has been reached.
    pub fn are_backed_up(&self) -> bool {
        self.in_flight.len() >= limits::RAFT_WRITES_IN_FLIGHT_MAX
    }

    /// Collects pending writes into a batch. If there are none, returns an empty batch only if `needs_barrier` is set
    /// and earlier batches are still in flight.
    pub fn take_batch(
        &mut self,
        now: Time,
        log: &Log,
        hard_state: HardState,
        needs_barrier: bool,
    ) -> Option<(PersistSequence, Vec<StorageOp>)> {
        let mut ops = std::mem::take(&mut self.spare);
        let has_hard_state = std::mem::take(&mut self.hard_state_changed);
        if has_hard_state {
            ops.push(StorageOp::HardState(hard_state));
        }
        if let Some(snapshot) = self.installed.take() {
            ops.push(StorageOp::Snapshot(snapshot));
        }
        // If compaction overtook the writes, the stored log would have a gap or a stale suffix, so the snapshot replaces it.
        let has_overtaken =
            |(_, kept): &mut (_, Index)| self.first_unwritten.is_some_and(|first| first < *kept);
        if let Some((snapshot, _)) = self.compacted.take_if(has_overtaken) {
            ops.push(StorageOp::Snapshot(snapshot));
        }
        if let Some(first) = self.first_unwritten.take() {
            // Compacted entries that are kept for a follower must not reach the disk.
            ops.extend(log.runs_from(first.max(log.compacted().next())).map(StorageOp::Append));
        }
        if let Some((snapshot, first_kept)) = self.compacted.take() {
            ops.push(StorageOp::CompactTo { snapshot, first_kept });
        }
        if ops.is_empty() && (!needs_barrier || self.in_flight.is_empty()) {
            self.spare = ops;
            return None;
        }
        self.sequence = self.sequence.next();
        let last = log.last().index;
        let batch = Batch { sequence: self.sequence, last, has_hard_state, issued_at: now };
        self.in_flight.push_back(batch);
        Some((self.sequence, ops))
    }

    /// Marks all batches up to `sequence` as durable. Returns whether any of them was still in flight.
    pub fn acknowledge(&mut self, sequence: PersistSequence) -> bool {
        if sequence > self.sequence {
            return false;
        }
        let mut advanced = false;
        while let Some(batch) = self.in_flight.front().filter(|batch| batch.sequence <= sequence) {
            self.durable = self.durable.max(batch.last);
            self.in_flight.pop_front();
            advanced = true;
        }
        advanced
    }
}
