//! What the time line tells.

use crate::program::Level;
use crate::state_machine::MemberPolicy;
use crate::wire::session::Kind;
use base::ids::{DocumentId, JobId, NodeId};
use base::time::Time;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Happening {
    pub at: Time,
    pub what: What,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub enum What {
    MemberJoined {
        node: NodeId,
        name: String,
        kind: Kind,
    },
    MemberLeft {
        node: NodeId,
        name: String,
    },
    MemberPromoted {
        node: NodeId,
        name: String,
    },
    MemberDemoted {
        node: NodeId,
        name: String,
    },
    MemberRemoved {
        node: NodeId,
        name: String,
    },
    /// Others counted a part of this job as well, and most of them came to something else.
    MemberQuarantined {
        node: NodeId,
        name: String,
        job: JobId,
    },
    MemberPardoned {
        node: NodeId,
        name: String,
    },
    /// A member's disk no longer had so many log entries that the member had acknowledged. It is sent them again.
    EntriesLost {
        node: NodeId,
        name: String,
        entries: u64,
    },
    LeaderLost {
        node: NodeId,
        name: String,
        term: u64,
    },
    /// `after_micros`: since the former leader was last heard of being lost; 0 for the first leader.
    LeaderElected {
        node: NodeId,
        name: String,
        term: u64,
        after_micros: u64,
    },
    QuorumLost,
    QuorumRestored,
    DocumentAdded {
        document: DocumentId,
        name: String,
        bytes: u64,
        /// The member that added it, or that a client added it by.
        #[serde(default)]
        by: Option<String>,
    },
    DocumentRemoved {
        document: DocumentId,
        /// `None`: its time was over.
        #[serde(default)]
        by: Option<String>,
    },
    JobSubmitted {
        job: JobId,
        #[serde(default)]
        by: Option<String>,
    },
    JobDone {
        job: JobId,
        total: u64,
        unique: u64,
        micros: u64,
    },
    JobFailed {
        job: JobId,
        reason: String,
    },
    JobCancelled {
        job: JobId,
        #[serde(default)]
        by: Option<String>,
    },
    /// Tasks of a member that went away were given to others.
    TasksReassigned {
        job: JobId,
        node: NodeId,
        tasks: u32,
    },
    /// A member found so many more of its blocks damaged. It does without them until it has them again from others.
    BlocksDamaged {
        node: NodeId,
        name: String,
        blocks: u64,
    },
    /// It has them again.
    BlocksRepaired {
        node: NodeId,
        name: String,
        blocks: u64,
    },
    /// Every member speaks this level now.
    LevelRaised {
        level: Level,
    },
    /// Most voters were gone for good, and no disk had what they had: this member has founded the cluster anew, with what it knew.
    FoundedAnew {
        node: NodeId,
        name: String,
    },
    /// A manager decided whether a member votes, or is kept out. `policy` is `null`: the leader decides again whether it votes.
    PolicyChanged {
        node: NodeId,
        name: String,
        policy: Option<MemberPolicy>,
        by: Option<String>,
    },
    /// A user asked for this member to become the leader.
    LeadershipTransferred {
        node: NodeId,
        name: String,
        by: Option<String>,
    },
    /// A user injected faults into the links between members, or removed them all (0).
    FaultsSet {
        faults: u32,
        by: Option<String>,
    },
    /// Reported at once for an author's first change; later changes are reported together, after 10 s and then less and less often.
    KeysChanged {
        put: u64,
        deleted: u64,
        by: Option<String>,
    },
}
