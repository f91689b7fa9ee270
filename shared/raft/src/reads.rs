//! Linearizable reads that bypass the log: ReadIndex (§6.4) and, optionally, leases (§6.4.1).
//!
//! With ReadIndex, the leader records its commit index, then waits for a quorum to acknowledge a heartbeat sent after
//! the read arrived. Rounds are numbered, so a delayed response cannot confirm a newer read.
//!
//! With leases, a follower that hears from the leader promises not to vote for anyone else for an election timeout on
//! its own clock. The leader measures from when it *sent* the heartbeat, which precedes every such promise. While a
//! quorum's promises last, no other leader can exist, so reads need no round. Only a leadership transfer releases the
//! followers early.

use super::message::Round;
use super::mutation::Mutation;
use super::output::{Output, ReadError, ReadOutcome};
use super::types::{Index, ReadToken};
use super::{Raft, State};
use base::ids::NodeId;
use base::time::Time;
use std::collections::VecDeque;

/// # Linearizable reads
impl Raft {
    /// Requests a read index for a linearizable read (§6.4). The result arrives in [`Output::reads`].
    pub fn read(&mut self, now: Time, token: ReadToken) {
        self.advance_clock(now);
        let needs_no_round = self.holds_lease() || self.config.broken(Mutation::ReadWithoutRound);
        let State::Leader(leadership) = &mut self.state else {
            let result = Err(ReadError::NotLeader { leader: self.leader });
            return self.output.reads.push(ReadOutcome { token, result });
        };
        if leadership.reads.len() >= self.config.max_pending_reads {
            self.output.reads.push(ReadOutcome { token, result: Err(ReadError::Busy) });
        } else if needs_no_round {
            self.output.reads.push(ReadOutcome { token, result: Ok(self.log.commit()) });
        } else if leadership.is_ready(&self.log) || self.config.broken(Mutation::ReadBeforeOwnCommit) {
            leadership.reads.waiting.push((token, self.log.commit()));
        } else {
            leadership.reads.postponed.push(token);
        }
    }

    /// Completes the reads whose round a quorum has acknowledged.
    pub(super) fn confirm_reads(&mut self) {
        let State::Leader(leadership) = &mut self.state else { return };
        if leadership.reads.in_flight.is_empty() {
            return;
        }
        let confirmed = leadership.confirmed_round(self.id, self.log.membership());
        leadership.reads.confirm(confirmed, &mut self.output.reads);
    }

    /// Whether this member is the leader and holds a valid lease.
    fn holds_lease(&self) -> bool {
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

    /// Promises not to vote for anyone but the leader for one election timeout.
    pub(super) fn promise_lease(&mut self) {
        if self.config.lease_reads {
            self.promised_until = self.now + self.config.election_timeout;
        }
    }

    pub(super) fn lease_blocks_vote_for(&self, candidate: NodeId) -> bool {
        self.config.lease_reads && self.now < self.promised_until && self.leader != Some(candidate)
    }
}

/// The leader's pending reads, in arrival order.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Reads {
    /// Reads without an index, because the leader has not yet committed an entry of its own term.
    postponed: Vec<ReadToken>,
    /// Reads waiting for the next heartbeat round.
    waiting: Vec<(ReadToken, Index)>,
    /// Reads waiting for a quorum to acknowledge their round.
    in_flight: VecDeque<(Round, Vec<(ReadToken, Index)>)>,
}

impl Reads {
    fn len(&self) -> usize {
        let in_flight: usize = self.in_flight.iter().map(|(_, reads)| reads.len()).sum();
        self.postponed.len() + self.waiting.len() + in_flight
    }

    /// Whether to start a round for waiting reads. While one is in flight, new reads are batched for the next.
    pub fn want_round(&self) -> bool {
        !self.waiting.is_empty() && self.in_flight.is_empty()
    }

    /// Assigns all waiting reads to `round`.
    pub fn start_round(&mut self, round: Round) {
        if !self.waiting.is_empty() {
            self.in_flight.push_back((round, std::mem::take(&mut self.waiting)));
        }
    }

    /// Gives the postponed reads their index, now that the commit index is up to date.
    pub fn leader_is_ready(&mut self, commit: Index) {
        self.waiting.extend(self.postponed.drain(..).map(|token| (token, commit)));
    }

    fn confirm(&mut self, round: Round, outcomes: &mut Vec<ReadOutcome>) {
        while let Some((_, reads)) = self.in_flight.front().filter(|(sent, _)| *sent <= round) {
            let answers =
                reads.iter().map(|(token, index)| ReadOutcome { token: *token, result: Ok(*index) });
            outcomes.extend(answers);
            self.in_flight.pop_front();
        }
    }

    /// Fails all pending reads when the leader steps down.
    pub fn fail_all(self, leader: Option<NodeId>, output: &mut Output) {
        let in_flight = self.in_flight.into_iter().flat_map(|(_, reads)| reads);
        let tokens = in_flight.chain(self.waiting).map(|(token, _)| token).chain(self.postponed);
        let refusals =
            tokens.map(|token| ReadOutcome { token, result: Err(ReadError::NotLeader { leader }) });
        output.reads.extend(refusals);
    }
}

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
