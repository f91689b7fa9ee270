//! A read-only view of a member's state, for monitoring and for membership decisions.

use super::election::Campaign;
use super::membership::Membership;
use super::replication::Loss;
use super::types::{Index, Position, Term};
use base::ids::NodeId;
use base::time::Time;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A member's current role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// A voter that follows a leader or waits for one.
    Follower,
    /// Running a pre-vote (§9.6).
    PreCandidate,
    /// Requesting votes.
    Candidate,
    /// The leader of its current term.
    Leader,
    /// A non-voting follower, or one that is not in the configuration.
    Learner,
}

/// A member's state at one point in time, as returned by [`Raft::status`](crate::Raft::status).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// This member's id.
    pub id: NodeId,
    /// The current term.
    pub term: Term,
    /// The current role.
    pub role: Role,
    /// The current leader, if known.
    pub leader: Option<NodeId>,
    /// The commit index.
    pub commit: Index,
    /// The last index handed to the driver in `Output::committed` or `Output::install`.
    pub delivered: Index,
    /// The last entry of the log.
    pub last: Position,
    /// The first entry that is still in the log.
    pub first: Index,
    /// The last entry that the newest snapshot covers.
    pub snapshot: Index,
    /// The current configuration: the latest in the log, committed or not.
    pub membership: Arc<Membership>,
    /// The log index of that configuration.
    pub membership_index: Index,
    /// Whether this is a leader that has committed an entry of its own term, as reads and membership changes require.
    pub ready: bool,
    /// Election diagnostics, while no leader is known.
    pub campaign: Option<Campaign>,
    /// The progress of the snapshot being received, if any.
    pub arriving: Option<SnapshotProgress>,
    /// When the oldest pending write batch was handed to the driver.
    pub writing_since: Option<Time>,
    /// The target of the leadership transfer in progress, if any.
    pub transferring: Option<NodeId>,
    /// The leader's view of every other member. Empty on non-leaders.
    pub peers: BTreeMap<NodeId, PeerStatus>,
}

impl Status {
    /// Whether this member is the leader.
    pub fn is_leader(&self) -> bool {
        self.role == Role::Leader
    }

    /// Whether the configuration is committed and not joint, meaning that no membership change is in progress.
    pub fn is_settled(&self) -> bool {
        self.membership_index <= self.commit && !self.membership.is_joint()
    }
}

/// The leader's view of one follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeerStatus {
    /// `matchIndex`: the follower's log is durable and matches the leader's up to here.
    pub matched: Index,
    /// `nextIndex`: the next entry to send.
    pub next: Index,
    /// The flow control state.
    pub state: PeerState,
    /// When the follower last responded. Initially, when this leader started tracking it.
    pub heard_at: Time,
    /// Whether `heard_at` is within the last election timeout.
    pub active: bool,
    /// Set if the follower has lost acknowledged entries and has not caught up yet.
    pub loss: Option<Loss>,
}

/// The progress of an incoming snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotProgress {
    /// The last index that the snapshot covers.
    pub last: Index,
    /// The number of bytes received.
    pub bytes: u64,
    /// The size of the snapshot.
    pub bytes_total: u64,
}

/// How the leader is replicating to a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PeerState {
    /// Searching for the point where the logs match, one append at a time.
    Probe,
    /// Pipelining appends.
    Replicate,
    /// Sending a snapshot.
    Snapshot,
}
