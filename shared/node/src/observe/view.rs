//! Builds and publishes the cluster view shown by the page and by `wordraft status`.

use super::diagnosis::{self, diagnose};
use super::lag::Lags;
use super::lost_entries;
use super::names::{is_observer, kind_of, name_of, names_of, record_of};
use super::problems::{describe, problems};
use crate::api::trouble::Trouble;
use crate::api::{
    BlockedView, ClusterView, Event, IncompleteView, MemberView, QuorumView, RoleView, TermStart,
};
use crate::context::Env;
use crate::contract::Ready;
use crate::membership::autopilot::majority;
use crate::membership::machines::{self, Machine};
use crate::safety::Safety;
use crate::state_machine::PolicyRecord;
use crate::wire::peer::{IncompleteText, MachineView, NodeStatus, Votes};
use base::ids::{ClusterId, NodeId};
use base::time::Time;
use raft::{Role, Status};
use std::collections::{BTreeMap, BTreeSet};

/// The inputs of the view other than [`Env`].
pub(crate) struct ViewInputs<'a> {
    pub cluster: Option<ClusterId>,
    pub connected: bool,
    /// The reason why this node cannot join, if any.
    pub refused: Option<&'a str>,
    pub raft: &'a Status,
    /// This node's current status, which may be newer than its last gossip.
    pub own: NodeStatus,
    pub statuses: &'a BTreeMap<NodeId, NodeStatus>,
    pub machines: &'a BTreeMap<NodeId, MachineView>,
    pub votes: Option<&'a Votes>,
    pub terms: &'a [TermStart],
    /// Since when no pending entry has been committed.
    pub stuck_since: Option<Time>,
    /// Since when the leader has been rejecting this node's requests as busy.
    pub busy_since: Option<Time>,
    /// Since when this node's disk has been stalled.
    pub stalled_since: Option<Time>,
    pub lags: &'a Lags,
    pub incomplete: &'a [IncompleteText],
}

impl ViewInputs<'_> {
    pub fn status_of(&self, node: NodeId, me: NodeId) -> NodeStatus {
        if node == me { self.own } else { self.statuses.get(&node).copied().unwrap_or_default() }
    }
}

/// Publishes the view when it changes, at a limited rate.
#[derive(Debug, Default)]
pub(crate) struct ViewPublisher {
    shown: Option<ClusterView>,
    due: Option<Time>,
    /// The view may have changed since it was last built.
    stale: bool,
}

impl ViewPublisher {
    pub fn touch(&mut self) {
        self.stale = true;
    }

    pub fn is_due(&self, now: Time) -> bool {
        self.stale && self.due.is_none_or(|due| due <= now)
    }

    pub fn show(&mut self, view: ClusterView, next: Time, ready: &mut Ready) {
        // Keep refreshing during trouble: its duration grows, and it can end without an event.
        self.stale = view.trouble.is_some();
        self.due = Some(next);
        if self.shown.as_ref() != Some(&view) {
            ready.events.push(Event::Cluster(Box::new(view.clone())));
            self.shown = Some(view);
        }
    }

    pub fn deadline(&self) -> Option<Time> {
        if self.stale { self.due } else { None }
    }
}

pub(crate) fn cluster_view(env: &Env, view_inputs: &ViewInputs<'_>) -> ClusterView {
    let trouble = diagnose(env, view_inputs);
    let members = members(env, view_inputs);
    let safety = Safety::of(env, view_inputs.incomplete);
    ClusterView {
        node: env.me,
        cluster: view_inputs.cluster,
        term: env.term.get(),
        leader: env.leader.filter(|leader| env.is_online(*leader)),
        quorum: quorum(env, &safety),
        problems: problems(env, trouble.as_ref(), &members, &safety, view_inputs.lags),
        members,
        trouble: trouble.as_ref().map(|trouble| describe(env, trouble, view_inputs.lags)),
        remedy: trouble.as_ref().map(Trouble::remedy),
        trouble_code: trouble.as_ref().map(Trouble::code),
        warning: warnings(env),
        level: env.machine.state().programs.level(),
        incomplete: view_inputs.incomplete.iter().map(|text| incomplete(env, text)).collect(),
        blocked: env.machine.state().policies.blocked().map(blocked).collect(),
        votes: view_inputs.votes.cloned(),
        terms: view_inputs.terms.to_vec(),
        word_rules: env.machine.catalogue().word_rules(),
    }
}

fn warnings(env: &Env) -> Option<String> {
    let shape = diagnosis::warning(env).map(|(_, message)| message.to_owned());
    let all: Vec<String> = shape.into_iter().chain(lost_entries::warning(env)).collect();
    (!all.is_empty()).then(|| all.join(" "))
}

fn blocked((node, record): (NodeId, &PolicyRecord)) -> BlockedView {
    let PolicyRecord { name, by, since, .. } = record;
    BlockedView { node, name: name.clone(), by: by.name.clone(), since: *since }
}

fn incomplete(env: &Env, text: &IncompleteText) -> IncompleteView {
    let IncompleteText { document, missing, lost, ref members } = *text;
    IncompleteView {
        document: env.machine.owner_of(document).map_or(document, |owner| owner.id),
        missing,
        lost,
        members: members.iter().map(|node| name_of(env, *node)).collect(),
    }
}

pub(crate) fn quorum(env: &Env, safety: &Safety) -> QuorumView {
    let (voters, machines) = safety.tolerance();
    QuorumView { can_lose: voters as u32, machines_can_lose: machines as u32, ..votes(env) }
}

/// The state of the quorum without its tolerance. During a membership change, that of the voter set with the smallest margin.
pub(super) fn votes(env: &Env) -> QuorumView {
    let of = |voters: &BTreeSet<NodeId>| {
        let online = voters.iter().filter(|voter| env.is_online(**voter)).count() as u32;
        let needed = if voters.is_empty() { 0 } else { majority(voters.len()) as u32 };
        let here = voters.iter().filter(|voter| env.is_online(**voter));
        let machines = machines::count(here.map(|voter| env.machine_of(*voter)));
        QuorumView {
            voters: voters.len() as u32,
            online,
            needed,
            can_lose: 0,
            machines: machines.len() as u32,
            machines_can_lose: 0,
            healthy: env.leader.is_some() && needed > 0 && online >= needed,
        }
    };
    let slack = |quorum: &QuorumView| i64::from(quorum.online) - i64::from(quorum.needed);
    let before = [&env.membership.outgoing, &env.settled.voters];
    let before = before.into_iter().filter(|voters| !voters.is_empty()).map(of);
    let after = of(&env.membership.voters);
    before.fold(after, |worst, quorum| if slack(&quorum) < slack(&worst) { quorum } else { worst })
}

/// Members, and other connected nodes except observers.
fn members(env: &Env, view_inputs: &ViewInputs<'_>) -> Vec<MemberView> {
    let mut nodes = env.membership.members();
    nodes.extend(env.peers.keys().copied());
    nodes.insert(env.me);
    nodes.retain(|node| !is_observer(env, *node));
    let leader_last = env.leader.map_or(0, |leader| view_inputs.status_of(leader, env.me).last);
    let names = names_of(env, &nodes).into_iter();
    names.map(|(node, name)| member(node, name, env, view_inputs, leader_last)).collect()
}

fn member(
    node: NodeId,
    name: String,
    env: &Env,
    view_inputs: &ViewInputs<'_>,
    leader_last: u64,
) -> MemberView {
    let profile = env.profile_of(node);
    let http = match profile {
        Some(profile) => profile.http.clone(),
        None => record_of(env, node).and_then(|record| record.http.clone()),
    };
    let status = view_inputs.status_of(node, env.me);
    let machine = view_inputs.machines.get(&node).copied().unwrap_or_default();
    let MachineView { clock_ahead_seconds, disk_free } = machine;
    MemberView {
        node,
        name,
        kind: kind_of(env, node),
        role: role(node, env, view_inputs.raft),
        online: view_inputs.connected && profile.is_some(),
        machine: match env.machine_of(node) {
            Machine::OfServers(domain) => Some(format!("{domain:016x}")),
            Machine::Of(_) => None,
        },
        hidden: profile.is_some_and(|profile| profile.hidden),
        durable: profile.map(|profile| profile.durable),
        eligibility: profile.map(|profile| profile.eligibility),
        http,
        address: profile.and_then(|profile| profile.address.clone()),
        term: status.term,
        last: status.last,
        commit: status.commit,
        applied: status.applied,
        lag: leader_last.saturating_sub(status.applied),
        chunks: status.blocks,
        bytes: status.bytes,
        speed: status.speed,
        threads: profile.map_or(status.threads, |profile| profile.threads),
        busy: status.busy,
        store: status.store,
        clock_ahead_seconds,
        disk_free,
        digest: format!("{:016x}", status.digest),
        lost_entries: env.health.lost_entries.get(&node).copied(),
        quarantine: env.machine.state().quarantined.get(node),
        policy: env.machine.state().policies.get(node),
        program: env.program_of(node).cloned(),
    }
}

fn role(node: NodeId, env: &Env, raft: &Status) -> RoleView {
    let stands = matches!(raft.role, Role::Candidate | Role::PreCandidate);
    if env.leader == Some(node) && env.is_online(node) {
        RoleView::Leader
    } else if node == env.me && stands {
        RoleView::Candidate
    } else if env.membership.is_voter(node) {
        RoleView::Follower
    } else if env.membership.contains(node) {
        RoleView::Learner
    } else {
        RoleView::Joining
    }
}
