//! Raft's RPCs as one-way messages, which may be lost, duplicated or reordered.

use super::storage::SnapshotMeta;
use super::types::{Entries, Index, Position, Term};
use base::ids::{Hash, NodeId};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// The sequence number of a heartbeat round. Responses echo it, so the leader knows which reads they confirm (§6.4).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Round(pub u64);

/// A message between members. The transport identifies the sender.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Message {
    /// Asks whether the receiver would vote for the sender, without changing either member's term (§9.6).
    PreVote {
        /// The term in which the sender would campaign.
        term: Term,
        /// The sender's last log entry.
        last: Position,
    },
    /// The response to [`Message::PreVote`].
    PreVoteResponse {
        /// The voter's term. A refused pre-candidate adopts it if it is higher than its own.
        term: Term,
        /// The term of the pre-vote.
        request: Term,
        /// Why the pre-vote was refused, or `None` if it was granted.
        refusal: Option<Refusal>,
    },
    /// RequestVote (§3.4).
    Vote {
        /// The candidate's term.
        term: Term,
        /// The candidate's last log entry.
        last: Position,
        /// Whether the leader requested this election (§3.10), which overrides stickiness.
        transfer: bool,
    },
    /// The response to [`Message::Vote`].
    VoteResponse {
        /// The voter's term.
        term: Term,
        /// Whether the candidate received the vote.
        granted: bool,
    },
    /// AppendEntries (§3.5).
    Append {
        /// The leader's term.
        term: Term,
        /// The entry preceding `entries` (`prevLogTerm` and `prevLogIndex`).
        previous: Position,
        /// The entries to append. May be empty, to probe the follower's log.
        entries: Entries,
        /// The leader's commit index.
        commit: Index,
    },
    /// The response to [`Message::Append`], and to the last chunk of a snapshot.
    AppendResponse {
        /// The follower's term.
        term: Term,
        /// Whether the follower accepted the entries.
        outcome: AppendOutcome,
    },
    /// Asserts leadership and propagates the commit index.
    Heartbeat {
        /// The leader's term.
        term: Term,
        /// The leader's commit index, capped at the receiver's match index.
        commit: Index,
        /// The heartbeat round. Zero means that no response is needed.
        round: Round,
    },
    /// The response to [`Message::Heartbeat`].
    HeartbeatResponse {
        /// The follower's term.
        term: Term,
        /// The round being acknowledged.
        round: Round,
    },
    /// InstallSnapshot (§5.1, Figure 5.3).
    Snapshot {
        /// The leader's term.
        term: Term,
        /// One chunk of the snapshot.
        chunk: Box<SnapshotChunk>,
    },
    /// Reports the progress of an incomplete snapshot transfer.
    SnapshotResponse {
        /// The follower's term.
        term: Term,
        /// The last entry that the snapshot covers.
        last: Position,
        /// The hash of the snapshot's data.
        digest: Hash,
        /// The number of contiguous bytes received, which is the offset to continue from.
        received: u64,
    },
    /// Tells the target of a leadership transfer to campaign immediately (§3.10).
    TimeoutNow {
        /// The leader's term.
        term: Term,
    },
}

impl Message {
    /// Returns the message's term. Except in [`Message::PreVote`], this is the sender's current term.
    pub const fn term(&self) -> Term {
        match self {
            Message::PreVote { term, .. }
            | Message::PreVoteResponse { term, .. }
            | Message::Vote { term, .. }
            | Message::VoteResponse { term, .. }
            | Message::Append { term, .. }
            | Message::AppendResponse { term, .. }
            | Message::Heartbeat { term, .. }
            | Message::HeartbeatResponse { term, .. }
            | Message::Snapshot { term, .. }
            | Message::SnapshotResponse { term, .. }
            | Message::TimeoutNow { term } => *term,
        }
    }
}

/// Why a pre-vote was refused. Used only to diagnose why there is no leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Refusal {
    /// The voter is in a later term, or has already voted in the requested one.
    VoteGiven,
    /// The voter has recently heard from a leader.
    LeaderAlive,
    /// The voter's log is more up to date than the candidate's.
    LogBehind,
    /// The voter is a pre-candidate itself and wins the tie-break.
    Stands,
}

/// The result of a [`Message::Append`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum AppendOutcome {
    /// The consistency check passed.
    Accepted {
        /// The follower's log is durable and matches the leader's up to this index.
        matched: Index,
    },
    /// The follower does not have the preceding entry.
    Rejected {
        /// The index of that entry, which identifies the rejected append.
        previous: Index,
        /// The follower's last entry that could still match the leader's log.
        hint: Position,
    },
}

/// A chunk of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SnapshotChunk {
    /// The snapshot's log position and configuration.
    pub meta: SnapshotMeta,
    /// The hash of the whole snapshot's data. Keeps chunks of different snapshots from being mixed.
    pub digest: Hash,
    /// The size of the whole snapshot in bytes.
    pub total: u64,
    /// The byte offset of `data` in the snapshot.
    pub offset: u64,
    /// The contents of this chunk.
    pub data: Bytes,
}

/// Why a message was rejected. Its contents were ignored, but it may still have updated the term, the known leader and
/// the timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StepError {
    /// The message is not from the current term.
    #[error("a message of term {message} came in term {current}")]
    StaleTerm {
        /// The message's term.
        message: Term,
        /// The receiver's term.
        current: Term,
    },
    /// The sender has the receiver's own id.
    #[error("the sender is this member itself")]
    FromSelf,
    /// A response came from a member that is not sent such requests, such as a removed one.
    #[error("{0:?} is no member that was asked")]
    NotAsked(NodeId),
    /// The message does not apply to the receiver's current state, usually because it is late.
    #[error("the answer belongs to nothing that is under way")]
    NotExpected,
    /// A vote request was ignored because of leader stickiness (§4.2.3).
    #[error("a vote was asked for while the leader is alive")]
    LeaderAlive,
    /// The first member claims to lead a term in which the second is the leader.
    #[error("{0:?} claims to lead a term that {1:?} leads")]
    SecondLeader(NodeId, NodeId),
    /// The message violates the protocol, for the given reason.
    #[error("the message breaks the rules: {0}")]
    Malformed(&'static str),
}
