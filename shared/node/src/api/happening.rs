//! Timeline events: the notable changes in a cluster, as shown to users.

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
    /// The member's result for a task of this job was outvoted by other members.
    MemberQuarantined {
        node: NodeId,
        name: String,
        job: JobId,
    },
    MemberPardoned {
        node: NodeId,
        name: String,
    },
    /// A member's disk lost this many acknowledged log entries. The leader sends them again.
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
    /// `after_micros`: the time since the previous leader was lost; 0 for the first leader.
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
        /// The member or client that added it.
        #[serde(default)]
        by: Option<String>,
    },
    DocumentRemoved {
        document: DocumentId,
        /// `null` if the document expired.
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
    /// The tasks of a disconnected member were assigned to others.
    TasksReassigned {
        job: JobId,
        node: NodeId,
        tasks: u32,
    },
    /// A member found this many newly damaged blocks. It dropped them and awaits copies from other members.
    BlocksDamaged {
        node: NodeId,
        name: String,
        blocks: u64,
    },
    /// A member replaced this many damaged blocks.
    BlocksRepaired {
        node: NodeId,
        name: String,
        blocks: u64,
    },
    /// The cluster moved to this protocol level, which every member supports.
    LevelRaised {
        level: Level,
    },
    /// An in-memory cluster lost most of its voters. This member founded a new one from its copy of the state.
    FoundedAnew {
        node: NodeId,
        name: String,
    },
    /// A manager set whether a member votes or is blocked. If `policy` is `null`, the leader decides again.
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
    /// The `leader_lost` that follows is a planned handover. Only voters see this.
    LeaderHandsOver {
        node: NodeId,
        name: String,
    },
}
