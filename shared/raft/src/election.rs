//! Leader election (§3.4) and leadership transfer (§3.10).
//!
//! When its election timer expires, a member first runs a pre-vote (§9.6), and increments its term only if a quorum
//! would vote for it. Members that recently heard from a leader refuse (stickiness, §4.2.3). Together, these rules keep
//! a partitioned member from disrupting the cluster.
//!
//! The transport often notices a failed leader long before the timer does. [`Raft::peer_lost`] then starts a *prompt
//! election*, which is an ordinary election with much shorter timeouts. Since all followers then campaign at nearly the
//! same time, pre-candidates break ties among themselves to avoid split votes.

use super::config::Priority;
use super::message::{Message, Refusal, StepError};
use super::mutation::Mutation;
use super::progress::{Flow, Leadership, Transfer};
use super::quorum::Tally;
use super::types::{HardState, Payload, Position, Term};
use super::{Raft, State, TransferError, Votes};
use base::ids::NodeId;
use base::time::{Duration, Time};
use std::collections::BTreeMap;

/// The number of quick pre-votes in a prompt election, after which the normal timeout applies again. Retries are needed
/// because other members refuse until they also learn that the leader disconnected.
const PROMPT_ATTEMPTS: u8 = 4;

/// Diagnostics for the current period without a leader. The protocol does not depend on them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Campaign {
    /// When this member started or lost its leader.
    pub since: Time,
    /// The number of pre-votes this member has started since then.
    pub rounds: u32,
    /// Each voter's latest pre-vote response.
    pub answers: BTreeMap<NodeId, PreVoteResult>,
}

/// A voter's response to a pre-vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PreVoteResult {
    /// When the response arrived.
    pub at: Time,
    /// Why the pre-vote was refused, or `None` if it was granted.
    pub refusal: Option<Refusal>,
}

impl Campaign {
    pub(super) fn new(now: Time) -> Campaign {
        Campaign { since: now, rounds: 0, answers: BTreeMap::new() }
    }
}

/// # Campaigning
impl Raft {
    pub(super) fn handle_election_timeout(&mut self) {
        if self.can_campaign() && !self.is_disk_stalled(self.config.election_timeout) {
            if self.leader.is_some() && self.prompt_attempts == 0 {
                self.adaptive_timeout.leader_timed_out_in = self.hard_state.term;
            }
            self.start_pre_vote();
        } else {
            self.reset_election_deadline();
        }
    }

    /// Whether this member may start an election.
    ///
    /// Besides voters, this includes a member whose removal may be uncommitted, since it may be the only one able to
    /// commit it (§4.2.2), and a learner whose newer log blocks a candidate.
    pub(super) fn can_campaign(&self) -> bool {
        self.hard_state.term < Term::MAX && (self.learner_may_campaign || self.log.may_be_voter(self.id))
    }

    fn start_pre_vote(&mut self) {
        self.set_role(State::PreCandidate(Votes::from([(self.id, true)])), None);
        if let Some(campaign) = &mut self.campaign {
            campaign.rounds = campaign.rounds.saturating_add(1);
        }
        self.pre_vote_at = self.now;
        self.await_votes();
        self.prompt_attempts = self.prompt_attempts.saturating_sub(1);
        let message = Message::PreVote { term: self.hard_state.term.next(), last: self.log.last() };
        self.send_to_voters(message, false);
        self.count_votes();
    }

    pub(super) fn handle_pre_vote_response(
        &mut self,
        from: NodeId,
        term: Term,
        request: Term,
        refusal: Option<Refusal>,
    ) -> Result<(), StepError> {
        if let Some(campaign) = &mut self.campaign {
            campaign.answers.insert(from, PreVoteResult { at: self.now, refusal });
        }
        let granted = refusal.is_none();
        if !granted && term > self.hard_state.term && !self.config.broken(Mutation::RefusalTeachesNothing) {
            self.become_follower(term, None);
            return Ok(());
        }
        let expected = self.hard_state.term.next();
        match &mut self.state {
            State::PreCandidate(votes) if request == expected => votes.insert(from, granted),
            _ => return Err(StepError::NotExpected),
        };
        self.count_votes();
        Ok(())
    }

    /// Starts an election. The requests are sent, and this member's own vote counts, once that vote is durable.
    fn start_election(&mut self, transfer: bool) {
        let term = self.hard_state.term.next();
        self.set_hard_state(HardState { term, vote: Some(self.id) });
        self.set_role(State::Candidate(Votes::new()), None);
        self.await_votes();
        self.send_to_voters(Message::Vote { term, last: self.log.last(), transfer }, true);
    }

    fn send_to_voters(&mut self, message: Message, after_persist: bool) {
        let me = self.id;
        let queue =
            if after_persist { &mut self.output.send_after_persist } else { &mut self.output.send_now };
        let others = self.log.membership().all_voters().into_iter().filter(|id| *id != me);
        queue.extend(others.map(|id| (id, message.clone())));
    }

    /// Counts a candidate's vote for itself, now that it is durable.
    pub(super) fn count_own_vote(&mut self) {
        if let State::Candidate(votes) = &mut self.state {
            votes.insert(self.id, true);
            self.count_votes();
        }
    }

    pub(super) fn handle_vote_response(&mut self, from: NodeId, granted: bool) -> Result<(), StepError> {
        let State::Candidate(votes) = &mut self.state else {
            if granted {
                self.note_late_response();
            }
            return Err(StepError::NotExpected);
        };
        // Only a voter's first response counts.
        votes.entry(from).or_insert(granted);
        self.count_votes();
        Ok(())
    }

    fn count_votes(&mut self) {
        let (State::PreCandidate(votes) | State::Candidate(votes)) = &self.state else { return };
        match (self.tally(votes), &self.state) {
            (Tally::Pending, _) => {}
            (Tally::Won, State::PreCandidate(_)) => self.start_election(false),
            (Tally::Won, _) => self.become_leader(),
            // A refused pre-candidate keeps its grants until its timer expires, then tries again.
            (Tally::Lost, State::PreCandidate(_)) => {}
            (Tally::Lost, _) => self.set_role(State::Follower, None),
        }
    }

    fn tally(&self, votes: &Votes) -> Tally {
        let membership = self.log.membership();
        if self.config.broken(Mutation::HalfIsMajority) {
            let granted = votes.values().filter(|granted| **granted).count();
            return if granted * 2 >= membership.voters.len() { Tally::Won } else { Tally::Pending };
        }
        membership.tally(|id| votes.get(&id).copied())
    }

    fn become_leader(&mut self) {
        self.learner_may_campaign = false;
        self.prompt_attempts = 0;
        let last = self.log.last();
        let leadership = Leadership::new(self.id, &self.log, last, self.now, self.removal_notice_until());
        self.set_role(State::Leader(Box::new(leadership)), Some(self.id));
        self.append(Payload::Noop);
        self.tick_heartbeat();
    }
}

/// # Voting
impl Raft {
    /// Responds to a pre-vote for the term `request`.
    ///
    /// The response includes this member's term so that a refused sender can catch up. Otherwise, a member with a long
    /// log and a low term and one with a short log and a high term would refuse each other forever.
    pub(super) fn handle_pre_vote(&mut self, from: NodeId, request: Term, last: Position) {
        let HardState { term, vote } = self.hard_state;
        let can_vote = request > term || (request == term && vote.is_none_or(|vote| vote == from));
        let refusal = if !can_vote {
            Some(Refusal::VoteGiven)
        } else if self.is_sticky_towards(from) {
            Some(Refusal::LeaderAlive)
        } else if !self.is_up_to_date(last) {
            self.allow_learner_campaign();
            Some(Refusal::LogBehind)
        } else if self.wins_tie(from, request, last) {
            Some(Refusal::Stands)
        } else {
            self.defer_to_candidate();
            None
        };
        self.send(from, Message::PreVoteResponse { term, request, refusal });
    }

    /// Handles RequestVote. A granted vote is sent only after it is durable.
    pub(super) fn handle_vote(
        &mut self,
        from: NodeId,
        term: Term,
        last: Position,
        transfer: bool,
    ) -> Result<(), StepError> {
        if term > self.hard_state.term {
            if !transfer && self.is_sticky_towards(from) {
                return Err(StepError::LeaderAlive);
            }
            self.become_follower(term, None);
        }
        let current = self.hard_state;
        let can_vote = term == current.term && current.vote.is_none_or(|vote| vote == from);
        let can_vote = can_vote && (transfer || !self.lease_blocks_vote_for(from));
        if !can_vote || !self.is_up_to_date(last) {
            self.send(from, Message::VoteResponse { term: current.term, granted: false });
            return Ok(());
        }
        let granted = Message::VoteResponse { term, granted: true };
        if self.config.broken(Mutation::VoteNotPersisted) {
            self.hard_state.vote = Some(from);
            self.send(from, granted);
        } else {
            self.set_hard_state(HardState { term, vote: Some(from) });
            self.output.send_after_persist.push((from, granted));
        }
        self.reset_election_deadline();
        Ok(())
    }

    /// The election restriction (§3.6.1): whether a log ending at `last` is at least as up to date as ours.
    fn is_up_to_date(&self, last: Position) -> bool {
        if self.config.broken(Mutation::LearnersDoNotVote) && !self.log.membership().is_voter(self.id) {
            return false;
        }
        last >= self.log.last() || self.config.broken(Mutation::VoteForAnyLog)
    }

    /// Whether stickiness (§4.2.3) or a lease rules out voting for `candidate`. Neither applies to the leader itself:
    /// if it requests votes, it has stepped down.
    fn is_sticky_towards(&self, candidate: NodeId) -> bool {
        self.is_leader_alive() && self.leader != Some(candidate) || self.lease_blocks_vote_for(candidate)
    }

    /// Whether a follower has heard from its leader, or a leader from a quorum, within the election timeout.
    fn is_leader_alive(&self) -> bool {
        let timeout = self.election_timeout();
        match &self.state {
            State::Follower => {
                self.leader.is_some() && self.leader_contact.is_some_and(|at| self.now.since(at) < timeout)
            }
            State::Leader(_) => self.quorum_heard_at().is_some_and(|at| self.now.since(at) < timeout),
            State::PreCandidate(_) | State::Candidate(_) => false,
        }
    }

    /// Breaks the tie between simultaneous pre-votes: the more up-to-date log wins, then the higher id. If both were
    /// granted, both members would campaign and split the vote.
    ///
    /// An older pre-vote never wins. It has failed to reach a quorum, and must not block the other member, which may be
    /// the only one that can.
    fn wins_tie(&self, other: NodeId, request: Term, last: Position) -> bool {
        matches!(self.state, State::PreCandidate(_))
            && request == self.hard_state.term.next()
            && self.is_pre_vote_recent()
            && (self.log.last(), self.id) > (last, other)
            && !self.config.broken(Mutation::TiesRepeat)
    }

    /// Whether this member's pre-vote is recent enough to have crossed an incoming one. Assumes that one-way latency is
    /// at most a third of the election timeout.
    pub(super) fn is_pre_vote_recent(&self) -> bool {
        self.now.since(self.pre_vote_at) <= self.election_timeout() / 3
    }

    /// Briefly delays this member's campaign after granting a pre-vote, to avoid a split vote. The delay is short
    /// enough that a candidate that can never win does not starve this member.
    fn defer_to_candidate(&mut self) {
        // Abandon only a recent pre-vote. On slow links, two members would otherwise keep deferring to each other.
        if matches!(self.state, State::PreCandidate(_)) && self.is_pre_vote_recent() {
            self.set_role(State::Follower, None);
        }
        let soon = self.now + self.prompt_timeout() * 2;
        self.election_deadline = self.election_deadline.max(soon);
    }

    /// Lets a learner campaign after it refused a candidate whose log is behind.
    ///
    /// The candidate regards this member as a voter, although its own log says otherwise. If no other log is as up to
    /// date, only this member can win. It waits a full election timeout to give the voters a chance first.
    fn allow_learner_campaign(&mut self) {
        if !self.can_campaign() && !self.config.broken(Mutation::LearnersNeverStand) {
            self.learner_may_campaign = true;
            self.reset_election_deadline();
        }
    }
}

/// # The election timer
impl Raft {
    /// Sets this member's election priority. Takes effect when the election timer is next reset.
    pub fn set_priority(&mut self, priority: Priority) {
        self.priority = priority;
    }

    /// Keeps the election timeout from falling below `floor`, for a leader that is known to pause. The default is zero.
    ///
    /// Takes effect when the election timer is next reset. Leases and prompt elections keep their timing.
    pub fn set_election_timeout_floor(&mut self, floor: Duration) {
        self.adaptive_timeout.floor = floor;
    }

    /// The minimum election timeout, including any backoff for slow links.
    pub(super) fn election_timeout(&self) -> Duration {
        self.adaptive_timeout.get(&self.config, self.now)
    }

    /// Restarts the election timer with a random timeout (§3.4). Must not run on every tick, or the timer would never
    /// expire.
    pub(super) fn reset_election_deadline(&mut self) {
        let timeout = self.election_timeout();
        let priority_delay = timeout / 2 * self.priority.level();
        let latest = if self.config.broken(Mutation::TiesRepeat) { timeout } else { timeout * 2 };
        self.election_deadline = self.now + self.rng.between(timeout, latest) + priority_delay;
    }

    /// Restarts the election timer after a message from the leader.
    pub(super) fn record_leader_contact(&mut self, leader: NodeId) {
        self.leader_contact = Some(self.now);
        self.learner_may_campaign = false;
        self.prompt_attempts = 0;
        self.reset_election_deadline();
        if self.suspected.get(&leader).is_some_and(|until| self.now < *until) {
            self.schedule_prompt_election(self.config.heartbeat_interval);
        }
    }

    /// Sets the deadline for collecting votes. In a prompt election it starts short and doubles with each attempt, up
    /// to the normal timeout.
    fn await_votes(&mut self) {
        self.reset_election_deadline();
        if self.prompt_attempts > 0 {
            let tries = PROMPT_ATTEMPTS - self.prompt_attempts;
            let soon = self.now + self.prompt_timeout() * (2 << tries);
            self.election_deadline = self.election_deadline.min(soon);
        }
    }

    /// Records that `peer` was reported as disconnected, and schedules a prompt election if it is the leader.
    ///
    /// Messages it sent as an old or newly elected leader may still be in flight. For one election timeout, each of
    /// them therefore delays the election by only a heartbeat interval. Only voters are tracked.
    pub(super) fn suspect(&mut self, peer: NodeId) {
        let now = self.now;
        self.suspected.insert(peer, now + self.config.election_timeout);
        self.suspected.retain(|peer, until| now < *until && self.log.may_be_voter(*peer));
        if self.leader == Some(peer) {
            self.schedule_prompt_election(Duration::ZERO);
        }
    }

    fn schedule_prompt_election(&mut self, not_before: Duration) {
        self.leader_contact = None;
        self.prompt_attempts = PROMPT_ATTEMPTS;
        let soon = self.now + not_before + self.prompt_timeout();
        self.election_deadline = self.election_deadline.min(soon);
    }

    fn prompt_timeout(&mut self) -> Duration {
        let delay = self.config.prompt_delay;
        self.rng.between(delay, delay * 2) + delay * 2 * self.priority.level()
    }

    /// Backs off if a stale message shows that a leader that timed out here was only slow.
    pub(super) fn note_stale_leader(&mut self, term: Term) {
        if term == self.adaptive_timeout.leader_timed_out_in {
            self.adaptive_timeout.back_off(&self.config, self.now, self.hard_state.term);
        }
    }

    /// Backs off if a response arrives after this member gave up as candidate or leader. Its vote for itself shows that
    /// it had one of those roles in the current term.
    pub(super) fn note_late_response(&mut self) {
        if self.leader.is_none() && self.hard_state.vote == Some(self.id) {
            self.adaptive_timeout.back_off(&self.config, self.now, self.hard_state.term);
        }
    }
}

/// # Leadership transfer
impl Raft {
    /// Transfers leadership to the voter `to` (§3.10).
    ///
    /// The leader rejects proposals while the target catches up, then tells it to campaign. The attempt is aborted
    /// after an election timeout.
    pub fn transfer(&mut self, now: Time, to: NodeId) -> Result<(), TransferError> {
        self.advance_clock(now);
        self.begin_transfer(to)
    }

    /// Like [`Raft::transfer`], for a leader that may stop at any moment.
    ///
    /// Sends `TimeoutNow` right after the entries in flight, without waiting for their acknowledgement. If they are
    /// lost, the target may lose its election and a regular one follows. Fails if the target is unresponsive or has not
    /// been sent the whole log.
    pub fn transfer_immediately(&mut self, now: Time, to: NodeId) -> Result<(), TransferError> {
        self.advance_clock(now);
        // There is no time to retry, so the target must be responsive and have been sent the whole log.
        self.check_transfer(to)?;
        self.send_appends();
        if !self.may_win(to) {
            return Err(TransferError::CannotWin(to));
        }
        self.begin_transfer(to)?;
        let State::Leader(leadership) = &self.state else { return Ok(()) };
        let matched = leadership.peers.get(&to).map(|progress| progress.matched);
        // If the target is up to date, `begin_transfer` has already sent TimeoutNow.
        if matched != Some(self.log.last().index) {
            self.send(to, Message::TimeoutNow { term: self.hard_state.term });
        }
        Ok(())
    }

    fn begin_transfer(&mut self, to: NodeId) -> Result<(), TransferError> {
        self.check_transfer(to)?;
        let State::Leader(leadership) = &mut self.state else { return Ok(()) };
        let timeouts = if self.config.broken(Mutation::TransferNeverEnds) { 1_000 } else { 1 };
        let until = self.now + self.config.election_timeout * timeouts;
        leadership.transfer = Some(Transfer { to, until });
        leadership.needs_send = true;
        if !self.config.broken(Mutation::LeaseOutlivesTransfer) {
            leadership.lease.end();
        }
        self.maybe_send_timeout_now(to);
        Ok(())
    }

    fn check_transfer(&self, to: NodeId) -> Result<(), TransferError> {
        let State::Leader(leadership) = &self.state else {
            return Err(TransferError::NotLeader { leader: self.leader });
        };
        if leadership.transfer.is_some() {
            return Err(TransferError::Transferring);
        }
        if to == self.id {
            return Err(TransferError::ToSelf(to));
        }
        if !self.log.membership().voters.contains(&to) {
            return Err(TransferError::NotVoter(to));
        }
        if leadership.peers.get(&to).is_some_and(|progress| progress.loss.is_some()) {
            return Err(TransferError::CannotWin(to));
        }
        Ok(())
    }

    fn may_win(&self, to: NodeId) -> bool {
        let State::Leader(leadership) = &self.state else { return false };
        leadership.peers.get(&to).is_some_and(|progress| {
            matches!(progress.flow, Flow::Replicate(_))
                && progress.next > self.log.last().index
                && self.now.since(progress.heard_at) < self.config.election_timeout
        })
    }

    /// Sends TimeoutNow if `peer` is the transfer's target and has the whole log.
    pub(super) fn maybe_send_timeout_now(&mut self, peer: NodeId) {
        let State::Leader(leadership) = &self.state else { return };
        let is_target = leadership.transfer.is_some_and(|transfer| transfer.to == peer);
        let matched = leadership.peers.get(&peer).map(|progress| progress.matched);
        if is_target && matched == Some(self.log.last().index) {
            self.send(peer, Message::TimeoutNow { term: self.hard_state.term });
        }
    }

    /// Resends TimeoutNow in case it was lost.
    pub(super) fn resend_timeout_now(&mut self) {
        if let State::Leader(leadership) = &self.state
            && let Some(transfer) = leadership.transfer
        {
            self.maybe_send_timeout_now(transfer.to);
        }
    }

    /// Starts an election at the leader's request, skipping the pre-vote.
    pub(super) fn handle_timeout_now(&mut self, from: NodeId) -> Result<(), StepError> {
        if self.leader != Some(from)
            || !self.can_campaign()
            || self.is_disk_stalled(self.config.election_timeout)
        {
            return Err(StepError::NotExpected);
        }
        self.start_election(true);
        Ok(())
    }

    /// Aborts an expired transfer, so that a failed target blocks proposals for at most one election timeout.
    pub(super) fn abort_expired_transfer(&mut self) {
        let now = self.now;
        if let State::Leader(leadership) = &mut self.state {
            leadership.transfer.take_if(|transfer| now >= transfer.until);
        }
    }

    pub(super) fn abort_transfer_to(&mut self, peer: NodeId) {
        if let State::Leader(leadership) = &mut self.state {
            leadership.transfer.take_if(|transfer| transfer.to == peer);
        }
    }
}
