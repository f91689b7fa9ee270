//! The cluster and its members as one node sees them.

use super::TroubleCode;
use crate::program::{Level, Program};
use crate::state_machine::{Job, JobState, MemberPolicy, Quarantine};
use crate::wire::peer::{LostEntries, StoreStatus, Votes};
use crate::wire::session::Eligibility;
use base::ids::{ClusterId, DocumentId, Kind, NodeId};
use base::limits;
use base::time::Time;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;

/// The cluster as this node sees it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClusterView {
    pub node: NodeId,
    pub cluster: Option<ClusterId>,
    pub term: u64,
    pub leader: Option<NodeId>,
    pub quorum: QuorumView,
    pub members: Vec<MemberView>,
    /// Why there is no leader or no progress, in plain words; `None` while all is well.
    pub trouble: Option<String>,
    /// The remedy for `trouble`.
    pub remedy: Option<String>,
    pub trouble_code: Option<TroubleCode>,
    /// A risk that users should know about although the cluster works.
    #[serde(default)]
    pub warning: Option<String>,
    /// Everything that is wrong or may go wrong, the worst first.
    #[serde(default)]
    pub problems: Vec<Problem>,
    /// The protocol level that every member supports.
    #[serde(default)]
    pub level: Level,
    /// Texts with parts that no connected member has.
    #[serde(default)]
    pub incomplete: Vec<IncompleteView>,
    #[serde(default)]
    pub blocked: Vec<BlockedView>,
    /// Who voted for the leader, if this node was connected at the time.
    #[serde(default)]
    pub votes: Option<Votes>,
    /// The latest terms among the entries that this node has applied, oldest first.
    #[serde(default)]
    pub terms: Vec<TermStart>,
    /// The word rules of the room, as far as this node has applied the log.
    #[serde(default)]
    pub word_rules: words::Mode,
}

/// The first entry of a term that this node has seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TermStart {
    pub index: u64,
    pub term: u64,
}

/// A member that a manager has removed and blocked from rejoining.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct BlockedView {
    /// The member's id.
    pub node: NodeId,
    /// The member's name.
    pub name: String,
    /// The manager who blocked it.
    pub by: String,
    /// When it was blocked.
    pub since: Time,
}

/// A text with parts that no connected member has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct IncompleteView {
    /// The text's id.
    pub document: DocumentId,
    /// Chunks that no connected member has.
    pub missing: u32,
    /// The missing chunks that are permanently lost.
    pub lost: u32,
    /// The names of some offline members that hold the other missing chunks.
    pub members: Vec<String>,
}

impl ClusterView {
    /// The term of a recent entry, if this node has applied it.
    pub fn term_at(&self, index: u64) -> Option<u64> {
        let me = self.members.iter().find(|member| member.node == self.node);
        let start = self.terms.iter().rfind(|start| start.index <= index)?;
        me.is_none_or(|me| index <= me.applied).then_some(start.term)
    }

    /// The offline members that hold input which this job still needs.
    pub fn waiting_for(&self, job: &Job) -> Vec<String> {
        let is_of_job = |text: &&IncompleteView| {
            job.state == JobState::Running && text.lost == 0 && job.documents.contains(&text.document)
        };
        let members: BTreeSet<&String> =
            self.incomplete.iter().filter(is_of_job).flat_map(|text| &text.members).collect();
        members.into_iter().cloned().collect()
    }
}

/// A current problem or risk of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Problem {
    /// The problem as a machine-readable code.
    pub code: ProblemCode,
    /// The affected member; `null` for the whole cluster, or the node that was asked.
    pub member: Option<NodeId>,
    /// A description for users.
    pub message: String,
    /// A suggested remedy, unless the message includes one.
    pub remedy: Option<String>,
}

/// The values of `trouble_code`, followed by problems that leave the cluster working.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub enum ProblemCode {
    Refused,
    NotConnected,
    StatesDiffer,
    DiskStalled,
    NotLetIn,
    Installing,
    CatchingUp,
    NoMajority,
    Mute,
    NoTermLeft,
    Electing,
    HandingOver,
    NotCommitting,
    TurnedAway,
    TextsLost,
    TextsUnavailable,
    /// No voter has a disk.
    InMemory,
    OneServerVotes,
    VoterOffline,
    /// A non-voting server is offline.
    ServerOffline,
    EntriesLost,
    ClockDiffers,
    StoreFull,
    BlocksDamaged,
    MemberQuarantined,
    /// One of the relay's own nodes has stopped.
    NodeStopped,
    /// The room belongs to a cluster of which no member is connected.
    RoomClaimed,
    /// A known relay has no link to this one.
    RelayAway,
    /// Two linked relays have different clusters in this room.
    TwoClusters,
    /// Too few relays are linked to found a cluster or a room.
    FoundingWaits,
    /// Parts of texts or results have too few copies.
    CopiesMissing,
    /// The cluster survives no failure, because a manager has excluded a server from voting.
    VotersExcluded,
    /// An option of the relay puts data or privacy at risk.
    UnsafeSetting,
    /// Another relay has a different secret.
    OtherSecret,
    /// Another relay answers, but the two cannot be linked.
    LinkRefused,
    /// Only one of several relays has the certificate authority.
    AuthorityAtRisk,
    /// A problem that only a later release knows.
    #[serde(other)]
    Unknown,
}

impl From<TroubleCode> for ProblemCode {
    fn from(code: TroubleCode) -> ProblemCode {
        match code {
            TroubleCode::Refused => ProblemCode::Refused,
            TroubleCode::NotConnected => ProblemCode::NotConnected,
            TroubleCode::StatesDiffer => ProblemCode::StatesDiffer,
            TroubleCode::DiskStalled => ProblemCode::DiskStalled,
            TroubleCode::NotLetIn => ProblemCode::NotLetIn,
            TroubleCode::Installing => ProblemCode::Installing,
            TroubleCode::CatchingUp => ProblemCode::CatchingUp,
            TroubleCode::NoMajority => ProblemCode::NoMajority,
            TroubleCode::Mute => ProblemCode::Mute,
            TroubleCode::NoTermLeft => ProblemCode::NoTermLeft,
            TroubleCode::Electing => ProblemCode::Electing,
            TroubleCode::HandingOver => ProblemCode::HandingOver,
            TroubleCode::NotCommitting => ProblemCode::NotCommitting,
            TroubleCode::TurnedAway => ProblemCode::TurnedAway,
            TroubleCode::TextsLost => ProblemCode::TextsLost,
            TroubleCode::TextsUnavailable => ProblemCode::TextsUnavailable,
        }
    }
}

/// The voters of the cluster, and how many failures it can tolerate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct QuorumView {
    /// The number of voting members.
    pub voters: u32,
    /// The number of voters that are online.
    pub online: u32,
    /// The number of voters that form a majority.
    pub needed: u32,
    /// How many more voters can fail before the quorum, or a part of a text, is lost.
    pub can_lose: u32,
    /// Machines with voters that are online.
    #[serde(default)]
    pub machines: u32,
    /// How many of these machines can fail, in the worst case, before the quorum or a part of a text is lost.
    #[serde(default)]
    pub machines_can_lose: u32,
    /// A leader is known and a majority of the voters is online.
    pub healthy: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MemberView {
    pub node: NodeId,
    pub name: String,
    pub kind: Kind,
    pub role: RoleView,
    pub online: bool,
    /// Identifies a server's machine, as 16 hexadecimal digits. `None` for a tab, or if not reported.
    #[serde(default)]
    pub machine: Option<String>,
    pub hidden: bool,
    /// Whether it has a disk. `None` while it is offline.
    #[serde(default)]
    pub durable: Option<bool>,
    /// Whether it may become a voter. `None` while it is offline.
    #[serde(default)]
    pub eligibility: Option<Eligibility>,
    pub http: Option<String>,
    /// The address that a server connects from, as the relay sees it.
    #[serde(default)]
    pub address: Option<String>,
    pub term: u64,
    pub last: u64,
    pub commit: u64,
    pub applied: u64,
    /// Entries behind the leader.
    pub lag: u64,
    /// Blocks held, and their bytes.
    pub chunks: u64,
    pub bytes: u64,
    /// Counting speed per thread, in bytes per second; 0 before its first task.
    pub speed: u64,
    pub threads: u16,
    pub busy: u16,
    #[serde(default)]
    pub store: StoreStatus,
    /// Its clock skew against the majority, negative if behind. 0 if below a second or unknown.
    #[serde(default)]
    pub clock_ahead_seconds: i64,
    /// Free space on its disk in bytes, rounded down. `None`: not known.
    #[serde(default)]
    pub disk_free: Option<u64>,
    /// Digest of the replicated state at `applied`, 16 hexadecimal digits.
    pub digest: String,
    /// Set if its disk recently lost acknowledged entries.
    #[serde(default)]
    pub lost_entries: Option<LostEntries>,
    /// Set if it returned a wrong result and no longer gets tasks.
    pub quarantine: Option<Quarantine>,
    /// The policy that a manager has set for it, if any.
    #[serde(default)]
    pub policy: Option<MemberPolicy>,
    /// `None` if it is offline and its version was not recorded.
    #[serde(default)]
    pub program: Option<Program>,
}

impl MemberView {
    /// Whether it has no space for a chunk, by its limit or on its disk.
    pub fn is_full(&self) -> bool {
        self.store.is_full() || self.disk_free.is_some_and(|free| free < limits::CHUNK_BYTES_MAX as u64)
    }
}

/// A member's role in Raft.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub enum RoleView {
    Leader,
    Candidate,
    Follower,
    Learner,
    /// Connected, but not yet a member.
    Joining,
}

impl fmt::Display for RoleView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            RoleView::Leader => "leader",
            RoleView::Candidate => "candidate",
            RoleView::Follower => "follower",
            RoleView::Learner => "learner",
            RoleView::Joining => "joining",
        })
    }
}
