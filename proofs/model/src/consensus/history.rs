//! History variables: past leaders, commits and reads, which later states must not contradict.

use base::ids::NodeId;
use raft::{Entry, Payload, ReadOutcome, Term};
use std::collections::BTreeMap;

/// Properties whose violation cannot be seen in a single state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Rule {
    /// At most one leader per term.
    ElectionSafety,
    /// No two members apply different entries at the same index.
    StateMachineSafety,
    /// A read sees everything that was committed when it started.
    NoStaleRead,
    /// No message from a correct member is rejected as a protocol violation.
    HonestMembersObey,
    NoPanic,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct History {
    leaders: BTreeMap<Term, NodeId>,
    /// Committed entries in log order, each with the term of the leader that committed it.
    committed: Vec<(Entry, Term)>,
    /// The number of committed entries when the pending read started.
    read: Option<usize>,
    broken: Option<Rule>,
}

impl History {
    pub fn leaders(&self) -> usize {
        self.leaders.len()
    }

    pub fn committed(&self) -> &[(Entry, Term)] {
        &self.committed
    }

    pub fn commands(&self) -> usize {
        let is_command = |(entry, _): &&(Entry, Term)| matches!(entry.payload, Payload::Command(_));
        self.committed.iter().filter(is_command).count()
    }

    /// Whether a non-joint configuration other than the initial one has been committed.
    pub fn has_changed_membership(&self) -> bool {
        self.committed.iter().skip(1).any(|(entry, _)| match &entry.payload {
            Payload::Membership(membership) => !membership.is_joint(),
            _ => false,
        })
    }

    pub fn broken(&self) -> Option<Rule> {
        self.broken
    }

    pub fn breaks(&mut self, rule: Rule) {
        self.broken.get_or_insert(rule);
    }

    pub fn leads(&mut self, id: NodeId, term: Term) {
        if *self.leaders.entry(term).or_insert(id) != id {
            self.breaks(Rule::ElectionSafety);
        }
    }

    pub fn delivered(&mut self, entry: &Entry, term: Term) {
        match self.committed.get(entry.index.get() as usize - 1) {
            Some((first, _)) if first != entry => self.breaks(Rule::StateMachineSafety),
            Some(_) => {}
            None => self.committed.push((entry.clone(), term)),
        }
    }

    pub fn is_read_under_way(&self) -> bool {
        self.read.is_some()
    }

    pub fn asked(&mut self) {
        self.read = Some(self.committed.len());
    }

    pub fn answered(&mut self, outcome: &ReadOutcome) {
        let least = self.read.take();
        if let (Ok(index), Some(least)) = (outcome.result, least)
            && index.get() < least as u64
        {
            self.breaks(Rule::NoStaleRead);
        }
    }
}
