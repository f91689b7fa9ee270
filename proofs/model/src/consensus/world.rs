//! The global state of the model, its enabled actions and its invariants.

use super::action::Action;
use super::history::{History, Rule};
use super::member::Member;
use super::scenario::{Budget, Scenario, WRITES_MAX};
use raft::{Entry, Message, Role};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

/// A sent message, which may arrive at any time. Members are identified by their zero-based index.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Envelope {
    pub from: usize,
    pub to: usize,
    pub message: Message,
}

#[derive(Clone, Debug)]
pub struct World {
    pub(crate) members: Vec<Arc<Member>>,
    /// The set of sent messages, sorted by hash.
    network: Arc<Vec<(u64, Arc<Envelope>)>>,
    /// Messages to deliver within the current step.
    immediate: Vec<Envelope>,
    pub(crate) history: Arc<History>,
    pub(crate) left: Budget,
    pub(crate) changes_left: usize,
}

impl Hash for World {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.members.iter().for_each(|member| member.key.hash(hasher));
        self.network.iter().for_each(|(key, _)| key.hash(hasher));
        (&self.history, self.left, self.changes_left).hash(hasher);
    }
}

impl PartialEq for World {
    fn eq(&self, other: &World) -> bool {
        let same_members = self.members.iter().zip(&other.members).all(|(one, other)| one.key == other.key);
        let keys = |world: &World| world.network.iter().map(|(key, _)| *key).collect::<Vec<_>>();
        same_members
            && (Arc::ptr_eq(&self.network, &other.network) || keys(self) == keys(other))
            && (Arc::ptr_eq(&self.history, &other.history) || self.history == other.history)
            && (self.left, self.changes_left) == (other.left, other.changes_left)
    }
}

impl World {
    pub fn new(scenario: &Scenario) -> World {
        let disks = scenario.disks.iter().enumerate();
        World {
            members: disks
                .map(|(index, disk)| Arc::new(Member::start(scenario, index, disk.clone())))
                .collect(),
            network: Arc::default(),
            immediate: Vec::new(),
            history: Arc::default(),
            left: scenario.budget,
            changes_left: scenario.changes.len(),
        }
    }

    pub fn history(&self) -> &History {
        &self.history
    }

    pub fn left(&self) -> Budget {
        self.left
    }

    pub fn is_within(&self, scenario: &Scenario) -> bool {
        self.members
            .iter()
            .all(|member| member.term.get() <= scenario.term_max() && member.pending_writes() <= WRITES_MAX)
    }

    /// Lists the enabled actions. Those that leave the state unchanged are filtered out later.
    pub fn actions(&self, scenario: &Scenario, actions: &mut Vec<Action>) {
        let left = self.left;
        for (index, member) in self.members.iter().enumerate() {
            if member.role == Role::Leader {
                let may = [
                    (left.heartbeats > 0, Action::Heartbeat(index)),
                    (left.silences > 0, Action::Silence(index)),
                    (left.commands > 0, Action::Propose(index)),
                    (self.changes_left > 0, Action::Change(index)),
                    (left.reads > 0 && !self.history.is_read_under_way(), Action::Read(index)),
                ];
                actions.extend(may.into_iter().filter(|(may, _)| *may).map(|(_, action)| action));
            } else if member.may_stand && scenario.may_stand(index, member.term.get()) {
                actions.push(Action::ElectionTimeout(index));
                if left.notices > 0 && member.leader.is_some() {
                    actions.push(Action::Notice(index));
                }
            }
            let is_troubled = scenario.troubled.contains(&index);
            if is_troubled && left.slow_disks > 0 && !member.disk_is_slow {
                actions.push(Action::SlowDisk(index));
            }
            if member.pending_writes() > 0 {
                actions.push(Action::Sync(index));
            }
            if is_troubled && left.crashes > 0 {
                actions.push(Action::Crash(index));
            }
        }
        for (_, letter) in self.network.iter() {
            actions.push(Action::Deliver { letter: letter.clone(), late: false });
            let asks = matches!(letter.message, Message::Vote { .. } | Message::PreVote { .. });
            let receiver = &self.members[letter.to];
            if asks && left.late_votes > 0 && receiver.role != Role::Leader && receiver.leader.is_some() {
                actions.push(Action::Deliver { letter: letter.clone(), late: true });
            }
        }
    }

    /// Returns the successor state. A panic in Raft is recorded as a violation.
    pub fn after(&self, scenario: &Scenario, action: &Action) -> Option<World> {
        let next = catch_unwind(AssertUnwindSafe(|| {
            let mut next = self.clone();
            let happened = next.act(scenario, action);
            while let Some(letter) = next.immediate.pop() {
                next.deliver_immediately(scenario, letter);
            }
            happened.then_some(next)
        }));
        next.unwrap_or_else(|_| {
            let mut next = self.clone();
            Arc::make_mut(&mut next.history).breaks(Rule::NoPanic);
            Some(next)
        })
    }

    pub(crate) fn post(&mut self, scenario: &Scenario, letter: Envelope) {
        if scenario.is_lost(&letter.message) {
            return;
        }
        if scenario.arrives_at_once(&letter.message) {
            return self.immediate.push(letter);
        }
        let mut hasher = DefaultHasher::new();
        letter.hash(&mut hasher);
        let key = hasher.finish();
        if let Err(at) = self.network.binary_search_by_key(&key, |(key, _)| *key) {
            Arc::make_mut(&mut self.network).insert(at, (key, Arc::new(letter)));
        }
    }

    /// Shrinks the state space by dropping messages older than the receiver's durable term, unless they could trigger a
    /// rejection that the scenario delivers.
    pub(crate) fn drop_stale_messages(&mut self, scenario: &Scenario, to: usize) {
        let term = self.members[to].disk.hard_state.term;
        let is_stale = |letter: &Envelope| {
            letter.to == to
                && letter.message.term() < term
                && match letter.message {
                    Message::PreVoteResponse { request, .. } => request <= term,
                    Message::PreVote { .. } => false,
                    Message::Vote { .. } | Message::Append { .. } | Message::Heartbeat { .. } => {
                        !scenario.denials_travel
                    }
                    _ => true,
                }
        };
        if self.network.iter().any(|(_, letter)| is_stale(letter)) {
            Arc::make_mut(&mut self.network).retain(|(_, letter)| !is_stale(letter));
        }
    }
}

/// The properties of Figure 3.2 of the dissertation.
impl World {
    pub fn keeps(&self, rule: Rule) -> bool {
        self.history.broken() != Some(rule)
    }

    /// Log Matching: logs that hold the same entry hold the same entries up to it.
    pub fn logs_match(&self) -> bool {
        let logs: Vec<&[Entry]> = self.members.iter().map(|member| member.log()).collect();
        logs.iter().enumerate().all(|(at, one)| logs[..at].iter().all(|other| match_each_other(one, other)))
    }

    /// Leader Completeness: what was committed is in the log of every leader of a later term.
    pub fn leaders_are_complete(&self) -> bool {
        let leaders = self.members.iter().filter(|member| member.role == Role::Leader);
        leaders.into_iter().all(|leader| {
            let before = self.history.committed().iter().filter(|(_, term)| *term < leader.term);
            before
                .into_iter()
                .all(|(entry, _)| leader.log().get(entry.index.get() as usize - 1) == Some(entry))
        })
    }

    /// Each member's term and last entry match what its disk will hold once all writes complete.
    pub fn disks_agree(&self) -> bool {
        self.members.iter().all(|member| member.agrees_with_disk())
    }
}

fn match_each_other(one: &[Entry], other: &[Entry]) -> bool {
    let last_common = one.iter().zip(other).rposition(|(one, other)| one.position() == other.position());
    last_common.is_none_or(|last| one[..=last] == other[..=last])
}
