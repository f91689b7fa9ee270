//! Lease reads (§6.4.1), where the configuration asks for them.
//!
//! A member that hears its leader promises to help nobody else for an election timeout, by its own clock. The leader
//! knows of the promise when the answer comes, but counts from the moment at which it sent the question, which is
//! earlier by every clock. While a majority's promises last, nobody else can have been elected, so its commit index is
//! the newest there is. Only the leader itself can release the others: by handing leadership over.

use super::message::Round;
use super::mutation::Mutation;
use super::{Raft, State};
use base::ids::NodeId;
use base::time::Time;
use std::collections::VecDeque;

/// How many rounds' send times the leader keeps. Dropping the oldest can only shorten a lease.
const ROUNDS_MAX: usize = 64;

/// The send times of recent heartbeat rounds, from which the lease is measured.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Lease {
    sent: VecDeque<(Round, Time)>,
    /// Set by a leadership transfer. Its target may be elected at any time, so leases are off for the rest of the term.
    has_ended: bool,
}

impl Lease {
    pub fn start_round(&mut self, round: Round, now: Time) {
        if self.sent.len() == ROUNDS_MAX {
            self.sent.pop_front();
        }
        self.sent.push_back((round, now));
    }

    pub fn end(&mut self) {
        self.has_ended = true;
    }

    /// The start of the lease obtained when a quorum acknowledges `round`.
    fn begins(&self, round: Round) -> Option<Time> {
        let sent = self.sent.iter().rev().find(|(sent, _)| *sent <= round).map(|(_, at)| *at);
        sent.filter(|_| !self.has_ended)
    }
}

impl Raft {
    /// Promises not to vote for anyone but the leader for one election timeout.
    pub(super) fn promise_lease(&mut self) {
        if self.config.lease_reads {
            self.promised_until = self.now + self.config.election_timeout;
        }
    }

    pub(super) fn lease_blocks_vote_for(&self, candidate: NodeId) -> bool {
        self.config.lease_reads && self.now < self.promised_until && self.leader != Some(candidate)
    }

    /// Whether this member is the leader and holds a valid lease.
    pub(super) fn holds_lease(&self) -> bool {
        let State::Leader(leadership) = &self.state else { return false };
        if !self.config.lease_reads || !leadership.is_ready(&self.log) {
            return false;
        }
        let begins = if self.config.broken(Mutation::LeaseFromAnswers) {
            self.quorum_heard_at()
        } else {
            leadership.lease.begins(leadership.confirmed_round(self.id, self.log.membership()))
        };
        begins.is_some_and(|at| self.now.since(at) < self.config.election_timeout * 3 / 4)
    }
}
