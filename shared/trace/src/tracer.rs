//! Joins the observations of all members into a trace.

use crate::content::Content;
use crate::observer::{Cause, Disk, Observation};
use crate::sentences::{Change, Sentence};
use crate::{Member, MemberId, Message, Micros, Process, Role, State, Step, Trace, Weight};
use base::ids::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

#[derive(Debug, Default)]
pub struct Tracer {
    trace: Trace,
    ids: BTreeMap<NodeId, MemberId>,
    /// Each member's sentences since the last fault or its last progress. Repeating one is routine.
    done: BTreeSet<(MemberId, String)>,
    /// The sentence of the last step, which further members may share.
    last: Option<Sentence>,
    hides_client_milestones: bool,
}

impl Tracer {
    /// For a run with so many requests that only faults and changes of leader are milestones.
    pub fn of_busy_cluster() -> Tracer {
        Tracer { hides_client_milestones: true, ..Tracer::default() }
    }

    pub fn trace(&self) -> &Trace {
        &self.trace
    }

    pub fn into_trace(self) -> Trace {
        self.trace
    }

    /// Adds a member, unless it is known.
    pub fn add(&mut self, node: NodeId, name: impl FnOnce() -> String) -> MemberId {
        *self.ids.entry(node).or_insert_with(|| {
            let state = State {
                process: Process::Unknown,
                role: Role::Follower,
                term: 0,
                leader: None,
                votes: Vec::new(),
                voters: 0,
                timeout: None,
                commit: 0,
                saved: 0,
                log: Rc::default(),
                matched: Vec::new(),
                cut_from: Vec::new(),
                is_slow: false,
                lacks_disk: false,
            };
            self.trace.members.push(Member { name: name(), states: vec![(0, state)] });
            self.trace.members.len() - 1
        })
    }

    /// Adds a member that has not joined yet.
    pub fn add_absent(&mut self, node: NodeId, name: String) {
        let member = self.add(node, || name);
        self.trace.members[member].states[0].1.process = Process::Absent;
    }

    pub fn member(&self, node: NodeId) -> Option<MemberId> {
        self.ids.get(&node).copied()
    }

    pub fn nodes(&self) -> impl Iterator<Item = (NodeId, MemberId)> {
        self.ids.iter().map(|(node, member)| (*node, *member))
    }

    /// Adds a member under its default name, unless it is known.
    pub(crate) fn id(&mut self, node: NodeId) -> MemberId {
        self.add(node, || node::friendly_name(node))
    }

    /// Adds a milestone that no node reports, such as a fault.
    pub fn note(&mut self, at: Micros, members: &[MemberId], caption: &str, text: String) {
        let (caption, weight) = (Some(caption.to_owned()), Weight::Milestone);
        self.trace.steps.push(Step {
            at,
            members: members.into(),
            text,
            weight,
            caption,
            received: Vec::new(),
        });
        self.done.clear();
        self.last = None;
    }

    /// Changes a member's state as part of the last step.
    pub fn amend(&mut self, member: MemberId, change: impl FnOnce(&mut State)) {
        let mut state = self.trace.members[member].state().clone();
        change(&mut state);
        let step = self.last_step();
        self.trace.members[member].states.push((step, state));
    }

    /// Replaces a member's state with what its disk holds, as part of the last step.
    pub fn reset(&mut self, member: MemberId, process: Process, stored: &raft::Stored) {
        let (Disk { term, log }, role) = (Disk::of(stored), Role::Follower);
        self.amend(member, |state| {
            let (leader, votes, timeout, matched) = Default::default();
            *state = State { process, role, term, leader, votes, timeout, log, matched, ..state.clone() };
            (state.commit, state.saved) = (state.commit.min(state.last_index()), state.last_index());
        });
    }

    /// Records a message, and returns its index.
    pub fn send(
        &mut self,
        [from, to]: [MemberId; 2],
        content: &Content,
        [sent_at, due_at]: [Micros; 2],
    ) -> usize {
        let (label, is_routine) = (content.label(), content.is_routine());
        let (sent_after, lost_at, lost_after) = (self.last_step(), None, 0);
        self.trace.messages.push(Message {
            from,
            to,
            label,
            is_routine,
            sent_at,
            due_at,
            lost_at,
            sent_after,
            lost_after,
        });
        self.trace.messages.len() - 1
    }

    pub fn lose(&mut self, message: usize, at: Micros) {
        self.trace.messages[message].lost_after = self.last_step();
        self.trace.messages[message].lost_at = Some(at);
    }

    fn last_step(&self) -> usize {
        self.trace.steps.len().saturating_sub(1)
    }

    pub(crate) fn arrive(&mut self, message: usize, at: Micros) {
        let message = &mut self.trace.messages[message];
        (message.due_at, message.lost_at) = (at, None);
    }

    /// Sets a member's state without adding a step.
    pub fn introduce(&mut self, at: Micros, member: MemberId, observation: &Observation) {
        let after = self.state_after(at, member, observation);
        self.amend(member, |state| *state = after);
    }

    /// Adds a step, unless nothing happened that concerns Raft or clients.
    pub fn observe(&mut self, at: Micros, member: MemberId, observation: &Observation, received: &[usize]) {
        let after = self.state_after(at, member, observation);
        let causes = observation.causes.iter().filter_map(|cause| match cause {
            Cause::Message(node, _) | Cause::Left(node) => Some(*node),
            Cause::Request(_) => None,
        });
        causes.chain(observation.sent.iter().map(|(node, _)| *node)).for_each(|node| _ = self.id(node));
        let before = self.trace.members[member].state();
        let change =
            Change { trace: &self.trace, ids: &self.ids, member, before, after: &after, observation };
        let is_changed = *before != after;
        let is_progress = (before.term, before.leader, before.commit, &before.matched, &before.log)
            != (after.term, after.leader, after.commit, &after.matched, &after.log);
        if let Some(mut sentence) = change.sentence() {
            if self.hides_client_milestones && before.leads() == after.leads() {
                (sentence.weight, sentence.caption) = (sentence.weight.min(Weight::News), None);
            }
            if is_progress {
                self.done.retain(|(other, _)| *other != member);
            }
            self.add_step(at, member, sentence, received);
        }
        if is_changed {
            self.amend(member, |state| *state = after);
        }
    }

    fn add_step(&mut self, at: Micros, member: MemberId, mut sentence: Sentence, received: &[usize]) {
        if sentence.weight == Weight::News && !self.done.insert((member, sentence.singular.clone())) {
            sentence.weight = Weight::Routine;
        }
        let is_shared = |step: &mut Step| {
            step.at == at && !step.members.contains(&member) && self.last.as_ref() == Some(&sentence)
        };
        let shared = self.trace.steps.pop_if(is_shared).map(|step| (step.members, step.received));
        let (mut members, mut all_received) = shared.unwrap_or_default();
        members.insert(members.partition_point(|other| *other < member), member);
        all_received.extend(received);
        let predicate = if members.len() == 1 { &sentence.singular } else { &sentence.plural };
        let text = format!("{} {predicate}", self.trace.names(&members));
        let (weight, caption) = (sentence.weight, sentence.caption.clone());
        self.trace.steps.push(Step { at, members, text, weight, caption, received: all_received });
        self.last = Some(sentence);
    }

    fn state_after(&mut self, at: Micros, member: MemberId, seen: &Observation) -> State {
        let before = self.trace.members[member].state().clone();
        let asks = seen.sent.iter().any(|(_, content)| matches!(content, Content::PreVote | Content::Vote));
        let mut votes = if asks { vec![member] } else { before.votes.clone() };
        for cause in seen.causes.iter().filter(|_| !asks) {
            if let (Cause::Message(from, Content::PreVoteResponse { refusal: None }), Role::PreCandidate)
            | (
                Cause::Message(from, Content::VoteResponse { granted: true }),
                Role::Candidate | Role::Leader,
            ) = (cause, before.role)
            {
                votes.push(self.id(*from));
            }
        }
        votes.retain(|_| !matches!(seen.role, Role::Follower | Role::Learner));
        votes.sort_unstable();
        votes.dedup();
        let timeout = seen.timeout.map(|left| at + left.as_micros() as u64);
        State {
            process: Process::Running,
            role: seen.role,
            term: seen.disk.term,
            leader: seen.leader.map(|node| self.id(node)),
            votes,
            voters: seen.voters,
            timeout: timeout
                .map(|until| before.timeout.filter(|(_, old)| *old == until).unwrap_or((at, until))),
            commit: before.commit.max(seen.commit),
            saved: seen.saved,
            log: seen.disk.log.clone(),
            matched: seen.matched.iter().map(|(node, index)| (self.id(*node), *index)).collect(),
            ..before
        }
    }
}
