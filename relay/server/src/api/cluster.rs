//! JSON types for the cluster and its members.

use base::ids::{ClusterId, Kind, NodeId, RelayId};
use base::time::Time;
use node::api::{self, BlockedView, IncompleteView, Problem, QuorumView, RoleView, TroubleCode};
use node::program::{Level, Program};
use node::state_machine::{MemberPolicy, Quarantine};
use node::wire::peer::StoreStatus;
use node::wire::session::Eligibility;
use node::{NoVote, VotingStatus};
use relay::broker::{RelayState, RelayStatus};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

/// The cluster as one node sees it: `GET cluster`, `status --json`, the event `cluster`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ClusterView {
    /// The id of the node that answers.
    pub node: NodeId,
    /// The cluster's id; `null` until this node has founded or joined one.
    pub cluster: Option<ClusterId>,
    /// This node's current Raft term.
    pub term: u64,
    /// The leader's id; `null` if this node knows of no leader.
    pub leader: Option<NodeId>,
    /// How many voters are online, and how many are needed.
    pub quorum: QuorumView,
    /// All members, including those that are offline.
    pub members: Vec<MemberView>,
    /// Why the cluster has no leader or makes no progress, as a sentence; `null` if it is healthy.
    pub trouble: Option<String>,
    /// How to fix the trouble, as a sentence.
    pub remedy: Option<String>,
    /// Like `trouble_kind`, but `null` for some of its codes. Prefer `trouble_kind`.
    pub trouble_code: Option<TroubleCode>,
    /// The trouble as a machine-readable code.
    #[serde(default)]
    pub trouble_kind: Option<TroubleCode>,
    /// A warning about a cluster that still works, as a sentence.
    #[serde(default)]
    pub warning: Option<String>,
    /// All current problems and risks, the most severe first.
    #[serde(default)]
    pub problems: Vec<Problem>,
    /// The protocol level that all members support.
    #[serde(default)]
    pub level: Level,
    /// Texts with parts that no connected member has.
    #[serde(default)]
    pub incomplete: Vec<IncompleteView>,
    /// Members that a manager has removed and blocked.
    #[serde(default)]
    pub blocked: Vec<BlockedView>,
    /// The relays that this one knows, including itself. Empty in a node's own API.
    #[serde(default)]
    pub relays: Vec<RelayView>,
}

/// A relay of this room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RelayView {
    /// The relay's id.
    pub relay: RelayId,
    /// Where the other relays reach it.
    pub address: Option<String>,
    /// Whether it is linked to the relay that answers.
    pub state: RelayStateView,
    /// How long it has had no link to this relay, at most since this one started.
    pub away_seconds: Option<u64>,
    /// The members of this room that are connected to it.
    pub members: usize,
}

/// The state of the link to a relay.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RelayStateView {
    /// The relay that answers.
    Here,
    Linked,
    /// It is linked, but has another cluster in this room.
    OtherCluster,
    Away,
}

impl From<RelayStatus> for RelayView {
    fn from(RelayStatus { relay, address, state, members, .. }: RelayStatus) -> RelayView {
        let (state, away_seconds) = match state {
            RelayState::Here => (RelayStateView::Here, None),
            RelayState::Linked => (RelayStateView::Linked, None),
            RelayState::OtherCluster(_) => (RelayStateView::OtherCluster, None),
            RelayState::Away(time) => (RelayStateView::Away, Some(time.as_secs())),
        };
        RelayView { relay, address, state, away_seconds, members }
    }
}

/// A member of the cluster, with the status that it last reported.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct MemberView {
    /// The member's id.
    pub node: NodeId,
    /// The member's name.
    pub name: String,
    /// Whether it is a browser tab or a server.
    pub kind: Kind,
    /// Its role in Raft.
    pub role: RoleView,
    /// Whether it is connected.
    pub online: bool,
    /// Servers with the same value run on one machine; `null` for tabs.
    #[serde(default)]
    pub machine: Option<String>,
    /// Whether it is a tab in the background or with a low battery, which the cluster avoids relying on.
    pub hidden: bool,
    /// Whether it has a disk. A member without one helps to count, but neither votes nor stores copies while others
    /// have one. `null` if it is offline.
    #[serde(default)]
    pub durable: Option<bool>,
    /// Whether it may become a voter: `never` if it joined by invitation, `after_trial` unless an operator chose it.
    /// The first five servers skip the trial. `null` if it is offline.
    #[serde(default)]
    pub eligibility: Option<Eligibility>,
    /// Why it does not vote; `null` if it votes or is offline.
    #[serde(default)]
    pub no_vote: Option<NoVoteView>,
    /// The address of its HTTP API; `null` if it has none.
    pub http: Option<String>,
    /// The address that a server connects from, as the relay sees it.
    #[serde(default)]
    pub address: Option<String>,
    /// Its current Raft term.
    pub term: u64,
    /// The index of the last entry in its log.
    pub last: u64,
    /// The index of the last entry that it knows to be committed.
    pub commit: u64,
    /// The index of the last entry that it has applied.
    pub applied: u64,
    /// Entries behind the leader.
    pub lag: u64,
    /// The number of blocks that it stores.
    pub chunks: u64,
    /// The total size of the blocks that it stores.
    pub bytes: u64,
    /// Bytes per second that one of its threads counts; 0 before its first task.
    pub speed: u64,
    /// The number of threads that it can count with.
    pub threads: u16,
    /// The number of its threads that are running a task.
    pub busy: u16,
    /// Statistics of its block store.
    #[serde(default)]
    pub store: StoreStatus,
    /// How far its clock is ahead of most others; negative if behind. 0 if under a second, or unknown.
    #[serde(default)]
    pub clock_ahead_seconds: i64,
    /// Free space on its disk in bytes, rounded down; `null`: not known.
    #[serde(default)]
    pub disk_free: Option<u64>,
    /// Digest of the replicated state at `applied`, 16 hexadecimal digits.
    pub digest: String,
    /// Its disk lost log entries that it had acknowledged, within the last day.
    #[serde(default)]
    pub lost_entries: Option<LostEntriesView>,
    /// Set if it returned a wrong count, and so gets no more tasks.
    pub quarantine: Option<Quarantine>,
    /// What a manager has decided about its vote; `null`: the leader decides.
    #[serde(default)]
    pub policy: Option<MemberPolicy>,
    /// `null` if it is offline and the cluster has no record of its program.
    #[serde(default)]
    pub program: Option<Program>,
}

/// Why a member does not vote.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NoVoteView {
    /// The reason, for people to read.
    pub reason: String,
    /// When its trial period ends, if it stays connected. `null` for other reasons, and for the node that answers.
    pub until: Option<Time>,
}

impl NoVoteView {
    fn of(member: &api::MemberView, view: &api::ClusterView, since: Option<Time>) -> Option<NoVoteView> {
        let VotingStatus::Helps(why) = VotingStatus::of(member, view) else { return None };
        let (reason, until) = match why {
            _ if !member.online => return None,
            _ if member.policy == Some(MemberPolicy::NonVoter) => ("excluded by a manager", None),
            NoVote::OnTrial(trial) => ("on trial", since.map(|since| since + trial)),
            NoVote::New => ("just joined, or still catching up", None),
            NoVote::NoDisk => ("no disk", None),
            NoVote::Invited => ("joined by invitation", None),
            NoVote::TooFew => ("a second voter needs a third", None),
            NoVote::Hidden => ("hidden, or low on battery", None),
            NoVote::Machine => ("others on the same machine vote", None),
            NoVote::Enough { .. } => ("one more voter would not tolerate more failures", None),
        };
        Some(NoVoteView { reason: reason.to_owned(), until })
    }
}

/// Log entries that a member's disk lost. The leader sends them again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LostEntriesView {
    /// When the leader noticed.
    pub at: Time,
    /// The number of entries lost.
    pub entries: u64,
}

/// The cluster as each member sees it: `GET cluster/members`, `status --each`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct MemberList {
    /// All members, including those that did not answer.
    pub members: Vec<MemberAnswer>,
}

/// A member, and its answer to a status request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct MemberAnswer {
    /// The member's id.
    pub node: NodeId,
    /// The member's name.
    pub name: String,
    /// Whether it is connected.
    pub online: bool,
    /// `null`: it did not answer within two seconds.
    pub answer: Option<OwnView>,
}

/// A member's own report of its state and its leader.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct OwnView {
    /// How long its answer took.
    pub after_ms: u64,
    /// The leader that it follows; `null` if it knows of none.
    pub leader: Option<NodeId>,
    /// Its current Raft term.
    pub term: u64,
    /// The index of the last entry in its log.
    pub last: u64,
    /// The index of the last entry that it knows to be committed.
    pub commit: u64,
    /// The index of the last entry that it has applied.
    pub applied: u64,
    /// Digest of the replicated state at `applied`, 16 hexadecimal digits.
    pub digest: String,
    /// Why it has no leader or makes no progress, as a sentence; `null` if it is healthy.
    pub trouble: Option<String>,
}

impl MemberList {
    pub fn new(view: api::ClusterView, answers: &[api::MemberAnswer]) -> MemberList {
        let problem = |node: NodeId| {
            let problem = view.problems.iter().find(|problem| problem.member == Some(node));
            problem.map(|problem| problem.message.clone())
        };
        // A member may be unaware of a problem that the others have detected.
        let answer = |answer: &api::MemberAnswer| {
            let view = OwnView::from(answer);
            OwnView { trouble: view.trouble.or_else(|| problem(answer.node)), ..view }
        };
        let member = |member: api::MemberView| MemberAnswer {
            answer: answers.iter().find(|answer| answer.node == member.node).map(answer),
            node: member.node,
            name: member.name,
            online: member.online,
        };
        MemberList { members: view.members.into_iter().map(member).collect() }
    }
}

impl From<&api::MemberAnswer> for OwnView {
    fn from(answer: &api::MemberAnswer) -> OwnView {
        let (view, status) = (&answer.view, &answer.view.status);
        OwnView {
            after_ms: u64::try_from(answer.after.as_millis()).unwrap_or(u64::MAX),
            leader: view.leader,
            term: status.term,
            last: status.last,
            commit: status.commit,
            applied: status.applied,
            digest: format!("{:016x}", status.digest),
            trouble: Some(view.trouble.clone()).filter(|trouble| !trouble.is_empty()),
        }
    }
}

/// The body of `POST cluster/transfer`; an empty one leaves the choice to the leader.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Transfer {
    /// The id of the new leader. By default, the most up-to-date voter.
    pub to: Option<NodeId>,
}

/// The body of `PUT cluster/members/{node}/policy`.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PolicyChange {
    /// `null`: the leader decides whether the member votes.
    #[schema(required)]
    #[serde(deserialize_with = "Option::deserialize")]
    pub policy: Option<MemberPolicy>,
}

impl ClusterView {
    /// `connected_since`: when the node that has this view saw each member connect.
    pub fn new(view: api::ClusterView, connected_since: &BTreeMap<NodeId, Time>) -> ClusterView {
        let no_vote = |member: &api::MemberView| {
            NoVoteView::of(member, &view, connected_since.get(&member.node).copied())
        };
        let no_votes: Vec<Option<NoVoteView>> = view.members.iter().map(no_vote).collect();
        let members = view.members.into_iter().zip(no_votes);
        ClusterView {
            node: view.node,
            cluster: view.cluster,
            term: view.term,
            leader: view.leader,
            quorum: view.quorum,
            members: members.map(|(member, why)| MemberView::new(member, why)).collect(),
            trouble: view.trouble,
            remedy: view.remedy,
            trouble_code: view.trouble_code.filter(|code| !code.is_about_texts()),
            trouble_kind: view.trouble_code,
            warning: view.warning,
            problems: view.problems,
            level: view.level,
            incomplete: view.incomplete,
            blocked: view.blocked,
            relays: Vec::new(),
        }
    }
}

impl MemberView {
    fn new(member: api::MemberView, no_vote: Option<NoVoteView>) -> MemberView {
        MemberView {
            node: member.node,
            name: member.name,
            kind: member.kind,
            role: member.role,
            online: member.online,
            machine: member.machine,
            hidden: member.hidden,
            durable: member.durable,
            eligibility: member.eligibility,
            no_vote,
            http: member.http,
            address: member.address,
            term: member.term,
            last: member.last,
            commit: member.commit,
            applied: member.applied,
            lag: member.lag,
            chunks: member.chunks,
            bytes: member.bytes,
            speed: member.speed,
            threads: member.threads,
            busy: member.busy,
            store: member.store,
            clock_ahead_seconds: member.clock_ahead_seconds,
            disk_free: member.disk_free,
            digest: member.digest,
            lost_entries: member
                .lost_entries
                .map(|lost| LostEntriesView { at: lost.at, entries: lost.count() }),
            quarantine: member.quarantine,
            policy: member.policy,
            program: member.program,
        }
    }
}

/// The links at which others can open this room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LinkList {
    /// The links, the best first
    #[schema(example = json!(["http://192.168.1.20:3000/r/lobby"]))]
    pub links: Vec<String>,
    /// Whether these are the only links to use, as with `--public-url`. If not, the relay may also be reachable at
    /// addresses that it does not know, such as a forwarded port
    #[serde(default)]
    pub public: bool,
    /// One link for each relay, if there are several
    #[serde(default)]
    pub relays: Vec<String>,
}
