//! The trace of a cluster: each step as a sentence, with the members' states and the messages between them.
//!
//! An [`Observer`] reduces one node's inputs and outputs to what concerns Raft and clients. A [`Tracer`] joins the observations of
//! all members. Showing an earlier step only reads the [`Trace`], so stepping back runs no node.

mod content;
mod observer;
pub mod recordings;
pub mod room;
mod sentences;
mod tracer;

pub use content::{Content, Entry};
pub use observer::{Observation, Observer};
pub use raft::Role;
pub use sentences::list;
pub use tracer::Tracer;

use std::rc::Rc;

/// An index into [`Trace::members`].
pub type MemberId = usize;

/// Microseconds since the trace began.
pub type Micros = broker::timed_faults::Micros;

#[derive(Debug, Default)]
pub struct Trace {
    pub members: Vec<Member>,
    /// In order of time.
    pub steps: Vec<Step>,
    /// In the order in which they were sent.
    pub messages: Vec<Message>,
}

#[derive(Debug)]
pub struct Member {
    pub name: String,
    /// Each state with the step that led to it. Never empty.
    states: Vec<(usize, State)>,
}

#[derive(Debug)]
pub struct Step {
    pub at: Micros,
    /// Members that do the same at the same time share a step.
    pub members: Vec<MemberId>,
    pub text: String,
    pub weight: Weight,
    /// A caption of a few words, for milestones.
    pub caption: Option<String>,
    /// The messages that arrived, as indexes into [`Trace::messages`].
    pub received: Vec<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Weight {
    /// Heartbeats, and attempts that repeat an earlier one.
    Routine,
    News,
    /// A change of leader, a commit, a fault, a request or an answer.
    Milestone,
}

#[derive(Debug)]
pub struct Message {
    pub from: MemberId,
    pub to: MemberId,
    pub label: String,
    pub is_routine: bool,
    pub sent_at: Micros,
    /// When it arrives, or would have.
    pub due_at: Micros,
    pub lost_at: Option<Micros>,
    /// The steps after which it was sent and lost. Several steps can have the same time.
    sent_after: usize,
    lost_after: usize,
}

impl Message {
    pub fn is_sent_by(&self, now: Micros, step: usize) -> bool {
        self.sent_at <= now && self.sent_after <= step
    }

    pub fn is_lost_by(&self, now: Micros, step: usize) -> bool {
        self.lost_at.is_some_and(|at| at <= now) && self.lost_after <= step
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Process {
    Running,
    Frozen,
    Crashed,
    /// It has no connection to the relay.
    Away,
    /// The member has not joined yet, or has left for good.
    Absent,
    /// No recording covers the member at this time.
    Unknown,
}

#[derive(Clone, Debug, PartialEq)]
pub struct State {
    pub process: Process,
    pub role: Role,
    pub term: u64,
    pub leader: Option<MemberId>,
    /// The supporters of a pre-candidate, candidate or leader, including itself.
    pub votes: Vec<MemberId>,
    /// The number of voters.
    pub voters: usize,
    /// When the election timer was started, and when it expires.
    pub timeout: Option<(Micros, Micros)>,
    /// The highest commit index that the member has known, also before a restart.
    pub commit: u64,
    /// The log is on disk up to this index.
    pub saved: u64,
    /// The last entries of the log.
    pub log: Rc<[Entry]>,
    /// How far a leader knows that the other voters' logs match its own.
    pub matched: Vec<(MemberId, u64)>,
    pub cut_from: Vec<MemberId>,
    pub is_slow: bool,
    /// It is known to keep everything in memory.
    pub lacks_disk: bool,
}

impl State {
    pub fn leads(&self) -> bool {
        self.role == Role::Leader && matches!(self.process, Process::Running | Process::Frozen)
    }

    pub fn entry(&self, index: u64) -> Option<&Entry> {
        self.log.iter().find(|entry| entry.index == index)
    }

    pub fn last_index(&self) -> u64 {
        self.log.last().map_or(0, |entry| entry.index)
    }
}

impl Member {
    pub fn state_after(&self, step: usize) -> &State {
        &self.states[self.states.partition_point(|(since, _)| *since <= step).saturating_sub(1)].1
    }

    pub fn state(&self) -> &State {
        self.state_after(usize::MAX)
    }
}

impl Trace {
    /// The last step that is not later than `at`.
    pub fn step_at(&self, at: Micros) -> usize {
        self.steps.partition_point(|step| step.at <= at).saturating_sub(1)
    }

    /// The first later step of at least this weight.
    pub fn next(&self, step: usize, weight: Weight) -> Option<usize> {
        (step + 1..self.steps.len()).find(|step| self.steps[*step].weight >= weight)
    }

    /// The last earlier step of at least this weight.
    pub fn previous(&self, step: usize, weight: Weight) -> Option<usize> {
        (0..step.min(self.steps.len())).rfind(|step| self.steps[*step].weight >= weight)
    }

    /// The members to show after a step: those that are present, and any that has just left.
    pub fn present(&self, step: usize) -> Vec<MemberId> {
        let is_shown = |member: &MemberId| {
            self.members[*member].state_after(step).process != Process::Absent
                || self.steps[step].members.contains(member)
        };
        (0..self.members.len()).filter(is_shown).collect()
    }

    /// Lists names as in a sentence: "A, B and C".
    pub fn names(&self, members: &[MemberId]) -> String {
        list(members.iter().map(|member| &self.members[*member].name))
    }
}
