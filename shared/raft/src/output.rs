//! The work that [`Raft`](crate::Raft) hands to its driver, and the errors that its methods return.

use super::membership::MembershipError;
use super::message::Message;
use super::storage::{Snapshot, StorageOp};
use super::types::{Entry, Index, PersistSequence, ReadToken};
use base::ids::NodeId;

/// The effects of all inputs since the previous output, like `Ready` in etcd/raft. Process the fields in order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Output {
    /// Messages that can be sent immediately, each with its recipient.
    pub send_now: Vec<(NodeId, Message)>,
    /// A batch of writes to persist atomically, after all earlier batches. When it is durable, pass the sequence number
    /// to [`Raft::persisted`](crate::Raft::persisted). An empty batch is a barrier: acknowledge it once all earlier
    /// batches are durable.
    pub persist: Option<(PersistSequence, Vec<StorageOp>)>,
    /// Messages to send only after `persist` is durable. Empty if `persist` is `None`.
    pub send_after_persist: Vec<(NodeId, Message)>,
    /// A snapshot to restore the state machine from, before applying `committed`.
    pub install: Option<Snapshot>,
    /// Committed entries to apply, in order and without gaps. Each is *delivered* here once per `Raft` instance.
    pub committed: Vec<Entry>,
    /// The results of [`Raft::read`](crate::Raft::read) calls.
    pub reads: Vec<ReadOutcome>,
    /// Whether it is time to call [`Raft::compact`](crate::Raft::compact). Set in every output until then.
    pub want_snapshot: bool,
    /// Whether the role, term, leader or configuration has changed.
    pub state_changed: bool,
}

impl Output {
    /// Whether the driver has nothing to do.
    pub fn is_empty(&self) -> bool {
        self.send_now.is_empty()
            && self.persist.is_none()
            && self.send_after_persist.is_empty()
            && self.install.is_none()
            && self.committed.is_empty()
            && self.reads.is_empty()
            && !self.want_snapshot
            && !self.state_changed
    }

    /// Clears the output, keeping its allocations.
    pub fn clear(&mut self) {
        self.send_now.clear();
        self.persist = None;
        self.send_after_persist.clear();
        self.install = None;
        self.committed.clear();
        self.reads.clear();
        self.want_snapshot = false;
        self.state_changed = false;
    }
}

/// The result of a read request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadOutcome {
    /// The token passed to [`Raft::read`](crate::Raft::read).
    pub token: ReadToken,
    /// The read index. The read is linearizable once the state machine has applied this index (§6.4).
    pub result: Result<Index, ReadError>,
}

/// Why a read failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// This member is not the leader, or stepped down before confirming the read.
    #[error("this member does not lead")]
    NotLeader {
        /// The current leader, if known.
        leader: Option<NodeId>,
    },
    /// `Config::max_pending_reads` has been reached.
    #[error("too many reads are waiting")]
    Busy,
}

/// Why a proposal was rejected. Nothing was appended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// This member is not the leader.
    #[error("this member does not lead")]
    NotLeader {
        /// The current leader, if known.
        leader: Option<NodeId>,
    },
    /// The proposal would exceed `Config::max_uncommitted_bytes`.
    #[error("too much is waiting to be committed")]
    Busy,
    /// A leadership transfer is in progress.
    #[error("leadership is being handed over")]
    Transferring,
    /// A command exceeds `Config::max_command_bytes`.
    #[error("a command of {size} bytes is larger than {max}")]
    TooLarge {
        /// The command's size in bytes.
        size: usize,
        /// The limit in bytes.
        max: usize,
    },
}

/// Why a membership change was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChangeError {
    /// This member is not the leader.
    #[error("this member does not lead")]
    NotLeader {
        /// The current leader, if known.
        leader: Option<NodeId>,
    },
    /// A leadership transfer is in progress.
    #[error("leadership is being handed over")]
    Transferring,
    /// The leader has not yet committed an entry of its own term.
    #[error("the leader has not committed an entry of its own term yet")]
    NotReady,
    /// The previous change is not complete.
    #[error("another change is under way")]
    Pending,
    /// The target configuration is invalid.
    #[error(transparent)]
    Invalid(#[from] MembershipError),
}

/// Why a leadership transfer was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TransferError {
    /// This member is not the leader.
    #[error("this member does not lead")]
    NotLeader {
        /// The current leader, if known.
        leader: Option<NodeId>,
    },
    /// Another transfer is in progress.
    #[error("leadership is being handed over already")]
    Transferring,
    /// The target is already the leader.
    #[error("{0:?} leads already")]
    ToSelf(NodeId),
    /// The target is not a voter, or is an outgoing one.
    #[error("{0:?} is not a voter")]
    NotVoter(NodeId),
    /// The target has lost entries or, for an immediate transfer, is unresponsive or lagging.
    #[error("{0:?} does not answer, or its log is behind: it could not win")]
    CannotWin(NodeId),
}

/// Why a local snapshot was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CompactError {
    /// The snapshot covers entries that have not appeared in [`Output::committed`].
    #[error("index {applied} has not been delivered yet; {delivered} has")]
    NotDelivered {
        /// The snapshot's index.
        applied: Index,
        /// The last delivered index.
        delivered: Index,
    },
    /// The snapshot is no newer than the current one.
    #[error("there is a snapshot at {last} already")]
    Stale {
        /// The current snapshot's index.
        last: Index,
    },
    /// The snapshot exceeds `Config::max_snapshot_bytes`.
    #[error("a snapshot of {size} bytes is larger than {max}")]
    TooLarge {
        /// The snapshot's size in bytes.
        size: usize,
        /// The limit in bytes.
        max: usize,
    },
}

/// Why a member could not start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NewError {
    /// The settings are invalid.
    #[error(transparent)]
    Config(#[from] super::config::ConfigError),
    /// The persistent state is inconsistent, for the given reason.
    #[error("the stored log is damaged: {0}")]
    Stored(&'static str),
}
