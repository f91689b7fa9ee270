//! Timeline events: the notable changes in a cluster, as shown to users.

use crate::program::Level;
use crate::state_machine::MemberPolicy;
use crate::wire::session::Kind;
use base::ids::{DocumentId, JobId, NodeId};
use base::time::Time;
use serde::{Deserialize, Serialize};

/// The event `happened`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = Happened))]
pub struct Happening {
    /// When it happened.
    pub at: Time,
    /// What happened: an object whose only property names the event, or just the name if there are no details.
    pub what: What,
}

/// An event of the timeline.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub enum What {
    /// A member joined the cluster, or reconnected.
    MemberJoined {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
        /// Whether it is a browser tab or a server.
        kind: Kind,
    },
    /// A member disconnected.
    MemberLeft {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
    },
    /// A member became a voter.
    MemberPromoted {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
    },
    /// A member no longer votes.
    MemberDemoted {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
    },
    /// A member was removed from the cluster.
    MemberRemoved {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
    },
    /// The member's result for a task of this job was outvoted by other members.
    MemberQuarantined {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
        /// The job's id.
        job: JobId,
    },
    /// A member's quarantine was lifted.
    MemberPardoned {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
    },
    /// A member's disk lost this many acknowledged log entries. The leader sends them again.
    EntriesLost {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
        /// The number of entries lost.
        entries: u64,
    },
    /// This member is no longer known to be the leader.
    LeaderLost {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
        /// The term in which it was the leader.
        term: u64,
    },
    /// This member became the leader.
    LeaderElected {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
        /// The term in which it was elected.
        term: u64,
        /// The time since the previous leader was lost; 0 for the first leader.
        after_micros: u64,
    },
    /// A majority of the voters is no longer online.
    QuorumLost,
    /// A majority of the voters is online again.
    QuorumRestored,
    /// A text was stored.
    DocumentAdded {
        /// The text's id.
        document: DocumentId,
        /// The text's name.
        name: String,
        /// The size of the text.
        bytes: u64,
        /// The member or client that added it.
        #[serde(default)]
        by: Option<String>,
    },
    /// A text was deleted, or expired.
    DocumentRemoved {
        /// The text's id.
        document: DocumentId,
        /// The member or client that deleted it; `null` if it expired.
        #[serde(default)]
        by: Option<String>,
    },
    /// A job was submitted.
    JobSubmitted {
        /// The job's id.
        job: JobId,
        /// The member or client that did this, if known.
        #[serde(default)]
        by: Option<String>,
    },
    /// A job finished with a result.
    JobDone {
        /// The job's id.
        job: JobId,
        /// The number of words (tokens).
        total: u64,
        /// The number of distinct words (types).
        unique: u64,
        /// How long the job took, in microseconds.
        micros: u64,
    },
    /// A job failed.
    JobFailed {
        /// The job's id.
        job: JobId,
        /// Why it failed.
        reason: String,
    },
    /// A job was cancelled.
    JobCancelled {
        /// The job's id.
        job: JobId,
        /// The member or client that did this, if known.
        #[serde(default)]
        by: Option<String>,
    },
    /// The tasks of a disconnected member were assigned to others.
    TasksReassigned {
        /// The job's id.
        job: JobId,
        /// The member's id.
        node: NodeId,
        /// The number of tasks reassigned.
        tasks: u32,
    },
    /// A member found this many newly damaged blocks. It dropped them and awaits copies from other members.
    BlocksDamaged {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
        /// The number of blocks.
        blocks: u64,
    },
    /// A member replaced this many damaged blocks.
    BlocksRepaired {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
        /// The number of blocks.
        blocks: u64,
    },
    /// The cluster moved to this protocol level, which every member supports.
    LevelRaised {
        /// The new protocol level.
        level: Level,
    },
    /// An in-memory cluster lost most of its voters. This member founded a new one from its copy of the state.
    FoundedAnew {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
    },
    /// A manager set whether a member votes or is blocked. If `policy` is `null`, the leader decides again.
    PolicyChanged {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
        /// The new policy, or `null` if it was cleared.
        policy: Option<MemberPolicy>,
        /// The member or client that did this, if known.
        by: Option<String>,
    },
    /// A user asked for this member to become the leader.
    LeadershipTransferred {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
        /// The member or client that did this, if known.
        by: Option<String>,
    },
    /// A user injected faults into the links between members, or removed them all (0).
    FaultsSet {
        /// The number of faults that are now active.
        faults: u32,
        /// The member or client that did this, if known.
        by: Option<String>,
    },
    /// Keys were set or deleted. An author's first change is reported at once; later changes are reported together,
    /// after 10 s and then less and less often.
    KeysChanged {
        /// How many times a key was set.
        put: u64,
        /// How many times a key was deleted.
        deleted: u64,
        /// The member or client that did this, if known.
        by: Option<String>,
    },
    /// The `leader_lost` that follows is a planned handover. Only voters see this.
    LeaderHandsOver {
        /// The member's id.
        node: NodeId,
        /// The member's name.
        name: String,
    },
}

impl What {
    /// The job whose course this event reports.
    pub fn job(&self) -> Option<JobId> {
        let (What::JobSubmitted { job, .. }
        | What::JobDone { job, .. }
        | What::JobFailed { job, .. }
        | What::JobCancelled { job, .. }
        | What::TasksReassigned { job, .. }) = self
        else {
            return None;
        };
        Some(*job)
    }
}
