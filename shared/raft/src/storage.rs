//! Persistent state, the writes that change it, and the tracking of writes in flight.
//!
//! The driver writes asynchronously, so the log in memory can be ahead of the disk. This lets a leader replicate
//! entries while it writes them (§10.2.1). `Writes` tracks how much of the log is durable, since only that part may be
//! acknowledged or counted towards a quorum.

use super::entries::Entries;
use super::membership::Membership;
use super::types::{Entry, HardState, Index, Payload, Position, Term};
use base::ids::NodeId;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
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
        let term = Term::new(1);
        let membership = Arc::new(Membership::of_voters([id]));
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
                if let Some(first) = entries.first().map(|entry| entry.index) {
                    self.entries.retain(|entry| entry.index < first);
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
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum StorageOp {
    /// Replaces the stored hard state.
    HardState(HardState),
    /// Truncates the stored log at the first entry's index, then appends these entries. Never empty.
    Append(Entries),
    /// Installs a snapshot from the leader, replacing the stored snapshot and *all* stored entries.
    Snapshot(Snapshot),
    /// Stores a local snapshot and compacts the log.
    CompactTo {
        /// Replaces the stored snapshot.
        snapshot: Snapshot,
        /// Entries before this index are removed.
        first_kept: Index,
    },
}
