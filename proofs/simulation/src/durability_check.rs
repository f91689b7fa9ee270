//! Checks that votes (§3.4) and acknowledged entries (§3.5) survive crashes.
//!
//! Comparing messages with disks finds a missing write immediately, whereas it only rarely leads to two leaders or a
//! lost entry.

use crate::checker::Violation;
use base::ids::NodeId;
use raft::{AppendOutcome, Index, Message, Stored, Term};
use std::collections::BTreeMap;

#[derive(Default)]
pub struct DurabilityCheck {
    /// For whom each member voted in each term.
    votes: BTreeMap<NodeId, BTreeMap<Term, NodeId>>,
    /// The latest term in which each member acknowledged entries, and how far. In a later term a leader may have had
    /// them replaced.
    entries: BTreeMap<NodeId, (Term, Index)>,
}

impl DurabilityCheck {
    /// Records the promise in a message.
    pub fn hear(&mut self, from: NodeId, to: NodeId, message: &Message) -> Result<(), Violation> {
        match *message {
            // A candidate has voted for itself.
            Message::Vote { term, .. } => self.vote(from, term, from),
            Message::VoteResponse { term, granted: true } => self.vote(from, term, to),
            Message::AppendResponse { term, outcome: AppendOutcome::Accepted { matched } } => {
                let promised = self.entries.entry(from).or_default();
                *promised = (*promised).max((term, matched));
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Drops the acknowledgements of a member whose log was truncated by an injected fault.
    pub fn forgives_entries(&mut self, node: NodeId) {
        self.entries.remove(&node);
    }

    /// Drops the promises of a member that leaves an empty cluster for another.
    pub fn forgives_all(&mut self, node: NodeId) {
        self.forgives_entries(node);
        self.votes.remove(&node);
    }

    fn vote(&mut self, node: NodeId, term: Term, second: NodeId) -> Result<(), Violation> {
        let first = *self.votes.entry(node).or_default().entry(term).or_insert(second);
        if first == second { Ok(()) } else { Err(Violation::TwoVotes { node, term, first, second }) }
    }

    /// Checks that a restarting node has stored everything that it promised.
    pub fn check(&self, node: NodeId, stored: &Stored) -> Result<(), Violation> {
        let hard_state = stored.hard_state;
        if let Some((&term, &candidate)) = self.votes.get(&node).and_then(|votes| votes.last_key_value())
            && (hard_state.term < term || (hard_state.term == term && hard_state.vote != Some(candidate)))
        {
            return Err(Violation::ForgottenVote { node, term, candidate });
        }
        let snapshot = stored.snapshot.as_ref().map(|snapshot| snapshot.meta.last.index);
        let last = stored.entries.last().map(|entry| entry.index).or(snapshot).unwrap_or_default();
        match self.entries.get(&node) {
            Some(&(term, index)) if (hard_state.term, last) < (term, index) => {
                Err(Violation::ForgottenEntries { node, term, index })
            }
            _ => Ok(()),
        }
    }
}
