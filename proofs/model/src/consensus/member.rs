//! The model's driver: a member with its clock and disk, and the effect of each action on it.

use super::action::Action;
use super::history::Rule;
use super::scenario::{ELECTION_TIMEOUT, Scenario, n};
use super::world::{Envelope, World};
use base::ids::NodeId;
use base::rng::Rng;
use base::time::Time;
use bytes::Bytes;
use raft::{
    Entry, Message, Output, PersistSequence, Raft, ReadToken, Role, StepError, StorageOp, Stored, Term,
};
use std::collections::VecDeque;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

#[derive(Clone, Debug)]
pub(crate) struct Member {
    raft: Raft,
    now: Time,
    pub disk: Stored,
    /// The disk's contents once all pending writes complete, which mirrors the member's state in memory.
    written: Stored,
    writes: VecDeque<Write>,
    pub disk_is_slow: bool,
    pub role: Role,
    pub term: Term,
    pub leader: Option<NodeId>,
    pub may_stand: bool,
    /// A hash of the member's state, for deduplication.
    pub key: u64,
}

#[derive(Clone, Debug)]
struct Write {
    sequence: PersistSequence,
    ops: Vec<StorageOp>,
    then_send: Vec<(NodeId, Message)>,
}

impl Member {
    pub fn start(scenario: &Scenario, index: usize, disk: Stored) -> Member {
        let now = Time::from_millis(1);
        let rng = Rng::from_u64(0);
        let mut raft = Raft::new(id(index), scenario.config.clone(), disk.clone(), rng, now)
            .expect("a disk that the core wrote is one that it can read");
        raft.take_output();
        let mut member = Member {
            now,
            written: disk.clone(),
            disk,
            writes: VecDeque::new(),
            disk_is_slow: false,
            role: raft.role(),
            term: Term::ZERO,
            leader: None,
            may_stand: false,
            key: 0,
            raft,
        };
        member.summarise();
        member
    }

    pub fn log(&self) -> &[Entry] {
        &self.written.entries
    }

    pub fn pending_writes(&self) -> usize {
        self.writes.len()
    }

    pub fn agrees_with_disk(&self) -> bool {
        let status = self.raft.status();
        let last = self.written.entries.last().map(Entry::position).unwrap_or_default();
        status.last == last && status.term == self.written.hard_state.term
    }

    fn summarise(&mut self) {
        let status = self.raft.status();
        self.role = status.role;
        self.term = status.term;
        self.leader = status.leader;
        self.may_stand = self.raft.deadline().is_some();
        let mut hasher = DefaultHasher::new();
        self.raft.fingerprint(&mut hasher);
        (&self.disk, self.disk_is_slow, self.writes.len()).hash(&mut hasher);
        for Write { sequence: _, ops, then_send } in &self.writes {
            (ops, then_send).hash(&mut hasher);
        }
        self.key = hasher.finish();
    }
}

fn id(index: usize) -> NodeId {
    n(index as u8 + 1)
}

fn index_of(id: NodeId) -> usize {
    usize::from(id.as_bytes()[0]) - 1
}

impl World {
    /// Applies an action. Returns false if Raft rejects it.
    pub(crate) fn act(&mut self, scenario: &Scenario, action: &Action) -> bool {
        match action {
            Action::ElectionTimeout(index) => self.input(scenario, *index, |member| member.wait_and_tick()),
            Action::Notice(index) => {
                self.left.notices -= 1;
                self.input(scenario, *index, |member| {
                    if let Some(leader) = member.leader {
                        member.raft.peer_lost(member.now, leader);
                    }
                    member.wait_and_tick();
                })
            }
            Action::Heartbeat(index) => {
                self.left.heartbeats -= 1;
                self.input(scenario, *index, |member| member.wait_and_tick())
            }
            Action::Silence(index) => {
                self.left.silences -= 1;
                self.input(scenario, *index, |member| {
                    member.now = member.now + ELECTION_TIMEOUT;
                    member.raft.tick(member.now);
                })
            }
            Action::Propose(index) => {
                self.left.commands -= 1;
                let command = Bytes::from(vec![self.left.commands]);
                self.input(scenario, *index, |member| member.raft.propose(member.now, vec![command]).is_ok())
            }
            Action::Change(index) => {
                let change = scenario.changes[scenario.changes.len() - self.changes_left].clone();
                self.changes_left -= 1;
                self.input(scenario, *index, |member| {
                    member.raft.change_membership(member.now, change).is_ok()
                })
            }
            Action::Read(index) => {
                self.left.reads -= 1;
                Arc::make_mut(&mut self.history).asked();
                self.input(scenario, *index, |member| member.raft.read(member.now, ReadToken(0)))
            }
            Action::Deliver { letter, late } => {
                self.left.late_votes -= u8::from(*late);
                self.deliver(scenario, letter, *late)
            }
            Action::SlowDisk(index) => {
                self.left.slow_disks -= 1;
                self.input(scenario, *index, |member| member.disk_is_slow = true)
            }
            Action::Sync(index) => self.sync(scenario, *index),
            Action::Crash(index) => {
                self.left.crashes -= 1;
                let disk = self.members[*index].disk.clone();
                self.members[*index] = Arc::new(Member::start(scenario, *index, disk));
                true
            }
        }
    }

    /// Delivers a pre-vote or its response within the current step. Pre-votes count as late, so leaders are skipped:
    /// they would have stepped down by then.
    pub(crate) fn deliver_immediately(&mut self, scenario: &Scenario, letter: Envelope) {
        let asks = matches!(letter.message, Message::PreVote { .. });
        if !asks || self.members[letter.to].role != Role::Leader {
            self.deliver(scenario, &letter, asks);
        }
    }

    fn deliver(&mut self, scenario: &Scenario, letter: &Envelope, late: bool) -> bool {
        let Envelope { from, to, message } = letter;
        let mut obeys = true;
        self.input(scenario, *to, |member| {
            if late {
                member.now = member.now + ELECTION_TIMEOUT;
            }
            let result = member.raft.step(member.now, id(*from), message.clone());
            obeys = !matches!(result, Err(StepError::Malformed(_) | StepError::SecondLeader(..)));
        });
        if !obeys {
            Arc::make_mut(&mut self.history).breaks(Rule::HonestMembersObey);
        }
        true
    }

    fn input<T: Happened>(
        &mut self,
        scenario: &Scenario,
        index: usize,
        input: impl FnOnce(&mut Member) -> T,
    ) -> bool {
        let mut member = Member::clone(&self.members[index]);
        let happened = input(&mut member).happened();
        if happened {
            self.drain(scenario, index, &mut member);
            while !member.disk_is_slow && self.finish_write(scenario, index, &mut member) {}
            self.keep(scenario, index, member);
        }
        happened
    }

    /// Completes the oldest write. The disk stops being slow once it has caught up.
    fn sync(&mut self, scenario: &Scenario, index: usize) -> bool {
        let mut member = Member::clone(&self.members[index]);
        self.finish_write(scenario, index, &mut member);
        member.disk_is_slow = member.pending_writes() > 0;
        self.keep(scenario, index, member);
        true
    }

    fn keep(&mut self, scenario: &Scenario, index: usize, mut member: Member) {
        member.summarise();
        self.members[index] = Arc::new(member);
        self.drop_stale_messages(scenario, index);
    }

    fn finish_write(&mut self, scenario: &Scenario, index: usize, member: &mut Member) -> bool {
        let Some(Write { sequence, ops, then_send }) = member.writes.pop_front() else { return false };
        ops.into_iter().for_each(|op| member.disk.apply(op));
        self.send(scenario, index, then_send);
        member.raft.persisted(member.now, sequence);
        self.drain(scenario, index, member);
        true
    }

    fn drain(&mut self, scenario: &Scenario, from: usize, member: &mut Member) {
        let Output {
            send_now,
            persist,
            send_after_persist: then_send,
            install,
            committed,
            reads,
            want_snapshot: _,
            state_changed: _,
        } = member.raft.take_output();
        assert!(install.is_none(), "nobody compacts a log here");
        self.send(scenario, from, send_now);
        if let Some((sequence, ops)) = persist {
            ops.iter().for_each(|op| member.written.apply(op.clone()));
            member.writes.push_back(Write { sequence, ops, then_send });
        }
        let term = member.written.hard_state.term;
        let leads = member.raft.role() == Role::Leader;
        if leads || !committed.is_empty() || !reads.is_empty() {
            let history = Arc::make_mut(&mut self.history);
            if leads {
                history.leads(id(from), term);
            }
            committed.iter().for_each(|entry| history.delivered(entry, term));
            reads.iter().for_each(|outcome| history.answered(outcome));
        }
    }

    fn send(&mut self, scenario: &Scenario, from: usize, messages: Vec<(NodeId, Message)>) {
        for (to, message) in messages {
            self.post(scenario, Envelope { from, to: index_of(to), message });
        }
    }
}

impl Member {
    fn wait_and_tick(&mut self) {
        self.now = self.now.max(self.raft.deadline().unwrap_or(self.now));
        self.raft.tick(self.now);
    }
}

/// Whether an input took effect. A rejected input produces no transition.
trait Happened {
    fn happened(self) -> bool;
}

impl Happened for () {
    fn happened(self) -> bool {
        true
    }
}

impl Happened for bool {
    fn happened(self) -> bool {
        self
    }
}
