//! Derives timeline events from changes of membership, leadership and the replicated state.

use super::key_changes::KeyChanges;
use super::names::{is_observer, kind_of, name_of};
use super::view;
use crate::api::{Event, Happening, What};
use crate::consensus::apply::Applied;
use crate::context::Env;
use crate::contract::Ready;
use crate::identities::Identities;
use crate::state_machine::{Action, Change, Job, JobState, Quarantine};
use crate::wire::peer::StoreStatus;
use base::collections::map_of;
use base::ids::{DocumentId, JobId, NodeId};
use base::time::Time;
use raft::{Membership, Message, Term};
use std::sync::Arc;
use words::Totals;

/// The last reported state, against which changes are detected.
#[derive(Debug, Default)]
pub(crate) struct Timeline {
    led_by: Option<(NodeId, Term)>,
    leader_lost_at: Option<Time>,
    /// When the leader's connection closed: the earliest sign of its loss.
    leader_left_at: Option<Time>,
    /// The term whose leader is known to be handing over.
    handover: Option<Term>,
    membership: Arc<Membership>,
    quorum_lost: bool,
    key_changes: KeyChanges,
}

impl Timeline {
    pub fn new(membership: Arc<Membership>) -> Timeline {
        Timeline { membership, ..Timeline::default() }
    }

    pub fn joined(&mut self, env: &Env, node: NodeId, ready: &mut Ready) {
        if env.leader == Some(node) {
            self.leader_left_at = None;
        }
        if is_observer(env, node) {
            return;
        }
        let (name, kind) = (name_of(env, node), kind_of(env, node));
        report(env.now, What::MemberJoined { node, name, kind }, ready);
    }

    pub fn left(&mut self, env: &Env, node: NodeId, name: String, ready: &mut Ready) {
        if env.leader == Some(node) {
            self.leader_left_at = Some(env.now);
        }
        report(env.now, What::MemberLeft { node, name }, ready);
    }

    /// Notes a message before Raft processes it.
    pub fn see(&mut self, env: &Env, message: &Message) {
        match *message {
            Message::TimeoutNow { term } if term == env.term => self.handover = Some(term),
            Message::Vote { term, transfer: true, .. } if term > env.term => self.handover = Some(env.term),
            _ => {}
        }
    }

    /// Reports the changes since the last call.
    pub fn update(&mut self, env: &Env, connected: bool, ready: &mut Ready) {
        self.check_leader(env, ready);
        self.check_membership(env, ready);
        if connected {
            self.check_quorum(env, ready);
        }
        self.key_changes.update(env.now, ready);
    }

    pub fn keys_changed(&mut self, env: &Env, applied: &Applied, ready: &mut Ready) {
        if let Some(by) = &applied.by {
            self.key_changes.applied(env.now, applied.at, by, &applied.changes, ready);
        }
    }

    fn check_leader(&mut self, env: &Env, ready: &mut Ready) {
        let now = env.leader.map(|leader| (leader, env.term));
        if now == self.led_by && self.leader_lost_at.is_none() {
            return;
        }
        if let (Some((node, term)), None) = (self.led_by, self.leader_lost_at) {
            self.leader_lost_at = Some(self.leader_left_at.take().unwrap_or(env.now));
            let name = name_of(env, node);
            if self.handover == Some(term) {
                report(env.now, What::LeaderHandsOver { node, name: name.clone() }, ready);
            }
            report(env.now, What::LeaderLost { node, name, term: term.get() }, ready);
        }
        if let Some((node, term)) = now {
            let after_micros =
                self.leader_lost_at.take().map_or(0, |lost| env.now.since(lost).as_micros() as u64);
            let name = name_of(env, node);
            report(env.now, What::LeaderElected { node, name, term: term.get(), after_micros }, ready);
            self.led_by = now;
            self.leader_left_at = None;
        }
    }

    fn check_membership(&mut self, env: &Env, ready: &mut Ready) {
        if Arc::ptr_eq(&self.membership, &env.membership) || env.membership.is_joint() {
            return;
        }
        let before = std::mem::replace(&mut self.membership, env.membership.clone());
        // The first configuration is the baseline.
        if before.voters.is_empty() {
            return;
        }
        let after = &env.membership;
        for node in before.members().union(&after.members()).copied() {
            let name = || name_of(env, node);
            let what = match (before.is_voter(node), after.is_voter(node)) {
                (false, true) => What::MemberPromoted { node, name: name() },
                (true, false) if after.contains(node) => What::MemberDemoted { node, name: name() },
                (false, _) if is_observer(env, node) => continue,
                _ if !after.contains(node) => What::MemberRemoved { node, name: name() },
                _ => continue,
            };
            report(env.now, what, ready);
        }
    }

    fn check_quorum(&mut self, env: &Env, ready: &mut Ready) {
        let quorum = view::votes(env);
        let lost = quorum.online < quorum.needed;
        if lost != self.quorum_lost {
            self.quorum_lost = lost;
            report(env.now, if lost { What::QuorumLost } else { What::QuorumRestored }, ready);
        }
    }
}

/// Reports that `by` founded a successor to a lost in-memory cluster.
pub(crate) fn taken_over(env: &Env, by: NodeId, ready: &mut Ready) {
    report(env.now, What::FoundedAnew { node: by, name: name_of(env, by) }, ready);
}

/// Reports newly damaged or repaired blocks. The counters reset when the member restarts.
pub(crate) fn report_store_changes(
    env: &Env,
    node: NodeId,
    before: StoreStatus,
    after: StoreStatus,
    ready: &mut Ready,
) {
    let name = || name_of(env, node);
    if after.damaged > before.damaged {
        let blocks = after.damaged - before.damaged;
        report(env.now, What::BlocksDamaged { node, name: name(), blocks }, ready);
    }
    if after.repaired > before.repaired {
        let blocks = after.repaired - before.repaired;
        report(env.now, What::BlocksRepaired { node, name: name(), blocks }, ready);
    }
}

/// Emits the events for `changes`. `at` is the command's timestamp, so that a node that catches up reports the original
/// times. It is `None` for a snapshot, which has no history and adds nothing to the timeline.
pub(crate) fn applied(env: &Env, at: Option<Time>, by: Option<&str>, changes: &[Change], ready: &mut Ready) {
    let (state, by) = (env.machine.state(), by.map(str::to_owned));
    for change in changes {
        let what = match change {
            Change::Quarantined(node) | Change::Pardoned(node) => quarantine_event(env, *node),
            Change::PolicyChanged(node) => {
                let policy = state.policies.get(*node);
                What::PolicyChanged { node: *node, name: name_of(env, *node), policy, by: by.clone() }
            }
            Change::Reported(action) => reported(env, *action, by.clone()),
            Change::LevelRaised(level) => What::LevelRaised { level: *level },
            Change::DocumentAdded(id) => {
                let Some(document) = state.documents.get(id) else { continue };
                let (name, bytes) = (document.name.clone(), document.bytes);
                // A page must know that a hand-in is private before it could show it.
                if let Some(identity) = env.machine.identities().get(id).filter(|it| it.hand_in.is_some()) {
                    ready.events.push(Event::Identities(Identities(map_of([(*id, identity.clone())]))));
                }
                ready.events.push(Event::DocumentAdded(Box::new(document.clone())));
                What::DocumentAdded { document: *id, name, bytes, by: by.clone() }
            }
            Change::DocumentRenamed(id) => {
                let document = state.documents.get(id).cloned().map(Box::new);
                ready.events.extend(document.map(Event::DocumentAdded));
                continue;
            }
            Change::DocumentRemoved(id) => {
                ready.events.push(Event::DocumentRemoved(*id));
                What::DocumentRemoved { document: *id, by: by.clone() }
            }
            Change::DocumentsDescribed(ids) => {
                let fields = |id: &DocumentId| (*id, state.fields.of(*id));
                let identity =
                    |id: &DocumentId| (*id, env.machine.identities().get(id).cloned().unwrap_or_default());
                ready.events.push(Event::Identities(Identities(map_of(ids.iter().map(identity)))));
                ready.events.push(Event::Fields(map_of(ids.iter().map(fields))));
                continue;
            }
            Change::JobSubmitted(id) | Change::JobEnded(id) => {
                let Some(job) = state.jobs.get(id) else { continue };
                let job = job.clone().shown(state);
                ready.events.push(Event::Job(Box::new(job.clone())));
                job_event(*id, &job, by.clone())
            }
            Change::ResultDeleted(id) => {
                let job = state.jobs.get(id).map(|job| Event::Job(Box::new(job.clone())));
                ready.events.extend(job);
                continue;
            }
            Change::JobForgotten(id) => {
                ready.events.push(Event::JobForgotten(*id));
                continue;
            }
            Change::MemberChanged(_)
            | Change::Key(_)
            | Change::TextErased(_)
            | Change::UploadRepeated { .. }
            | Change::ValueDropped
            | Change::KeyOverwritten => continue,
        };
        if let Some(at) = at {
            report(at, what, ready);
        }
    }
}

fn reported(env: &Env, action: Action, by: Option<String>) -> What {
    match action {
        Action::TransferLeadership { to: node } => {
            What::LeadershipTransferred { node, name: name_of(env, node), by }
        }
        Action::SetFaults { faults } => What::FaultsSet { faults, by },
    }
}

fn quarantine_event(env: &Env, node: NodeId) -> What {
    let name = name_of(env, node);
    match env.machine.state().quarantined.get(node) {
        Some(Quarantine { job, .. }) => What::MemberQuarantined { node, name, job },
        None => What::MemberPardoned { node, name },
    }
}

fn job_event(job_id: JobId, job: &Job, by: Option<String>) -> What {
    match &job.state {
        JobState::Running => What::JobSubmitted { job: job_id, by },
        JobState::Done(result) => done(job_id, &result.summary.totals, result.micros),
        JobState::Deleted(result) => done(job_id, &result.totals, result.micros),
        JobState::Cancelled { .. } => What::JobCancelled { job: job_id, by },
        JobState::Failed { reason, .. } => What::JobFailed { job: job_id, reason: reason.clone() },
    }
}

fn done(job: JobId, totals: &Totals, micros: u64) -> What {
    What::JobDone { job, total: totals.total, unique: totals.unique, micros }
}

pub(super) fn report(at: Time, what: What, ready: &mut Ready) {
    ready.events.push(Event::Happened(Happening { at, what }));
}
