//! Messages as they come in: who may say what, and what their terms mean (§3.3). Nothing changes before a message has
//! passed the checks that need no log; one that the log contradicts has been heard, and does no more.

use super::election::Campaign;
use super::message::{AppendOutcome, Message, StepError};
use super::mutation::Mutation;
use super::replication::check_append;
use super::types::{HardState, Index, Position, Term};
use super::{Raft, State};
use base::ids::NodeId;
use base::limits;

impl Raft {
    pub(super) fn dispatch(&mut self, from: NodeId, message: Message) -> Result<(), StepError> {
        if from == self.id {
            return Err(StepError::FromSelf);
        }
        if message.term() > Term::MAX || self.is_term_jump(&message) {
            return Err(StepError::Malformed("an impossible term"));
        }
        match message {
            Message::PreVote { term, last } => {
                self.handle_pre_vote(from, term, last);
                Ok(())
            }
            Message::Vote { term, last, transfer } => self.handle_vote(from, term, last, transfer),
            Message::PreVoteResponse { term, request, refusal } => {
                self.check_voter(from)?;
                self.handle_pre_vote_response(from, term, request, refusal)
            }
            Message::VoteResponse { term, granted } => {
                self.check_voter(from)?;
                if self.check_term(term)? { self.handle_vote_response(from, granted) } else { Ok(()) }
            }
            Message::Append { .. } | Message::Heartbeat { .. } | Message::Snapshot { .. } => {
                self.dispatch_from_leader(from, message)
            }
            Message::AppendResponse { .. }
            | Message::HeartbeatResponse { .. }
            | Message::SnapshotResponse { .. } => self.dispatch_from_follower(from, message),
            Message::TimeoutNow { term } => {
                if term != self.hard_state.term {
                    return Err(self.stale(term));
                }
                self.handle_timeout_now(from)
            }
        }
    }

    /// Whether the message's term is implausibly far ahead, as in an attempt to exhaust the term space.
    ///
    /// A member with an empty log accepts any term from a leader. A forged term can then lock out that one member,
    /// whereas enforcing the limit would lock out all new members once the cluster's term exceeded it.
    fn is_term_jump(&self, message: &Message) -> bool {
        let is_new = self.log.last() == Position::ZERO;
        let is_from_leader =
            matches!(message, Message::Append { .. } | Message::Heartbeat { .. } | Message::Snapshot { .. });
        let ahead = message.term().get().saturating_sub(self.hard_state.term.get());
        ahead > limits::RAFT_TERM_JUMP_MAX && !(is_new && is_from_leader)
    }

    /// Accepts vote responses only from voters, so that a removed member with a high term cannot disrupt the cluster.
    fn check_voter(&self, from: NodeId) -> Result<(), StepError> {
        if self.log.membership().is_voter(from) { Ok(()) } else { Err(StepError::NotAsked(from)) }
    }

    /// Returns true for the current term. Steps down and returns false for a higher one, and fails for a lower one.
    fn check_term(&mut self, term: Term) -> Result<bool, StepError> {
        if term < self.hard_state.term && !self.config.broken(Mutation::OldTermsAnswer) {
            return Err(self.stale(term));
        }
        if term > self.hard_state.term {
            self.become_follower(term, None);
            return Ok(false);
        }
        Ok(true)
    }

    fn stale(&self, message: Term) -> StepError {
        StepError::StaleTerm { message, current: self.hard_state.term }
    }

    fn dispatch_from_leader(&mut self, from: NodeId, message: Message) -> Result<(), StepError> {
        match &message {
            Message::Append { term, previous, entries, .. } => check_append(*term, *previous, entries)?,
            Message::Snapshot { term, chunk } => self.check_chunk(*term, chunk)?,
            _ => {}
        }
        self.accept_leader(from, message.term())?;
        match message {
            Message::Append { previous, entries, commit, .. } => {
                self.handle_append(from, previous, entries, commit)
            }
            Message::Heartbeat { commit, round, .. } => self.handle_heartbeat(from, commit, round),
            Message::Snapshot { chunk, .. } => {
                self.handle_snapshot(from, *chunk);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Follows `from` as the leader of `term`, unless that term is stale or already has another leader.
    fn accept_leader(&mut self, from: NodeId, term: Term) -> Result<(), StepError> {
        if term < self.hard_state.term {
            self.note_stale_leader(term);
            self.reject_stale_leader(from);
            return Err(self.stale(term));
        }
        if let Some(leader) = self.leader.filter(|leader| *leader != from && term == self.hard_state.term) {
            return Err(StepError::SecondLeader(from, leader));
        }
        self.become_follower(term, Some(from));
        self.promise_lease();
        self.record_leader_contact(from);
        Ok(())
    }

    /// Sends our term to a stale leader so that it steps down. Otherwise, this member could never rejoin: it rejects
    /// the leader's messages, and the other members refuse its pre-votes.
    fn reject_stale_leader(&mut self, to: NodeId) {
        if self.config.broken(Mutation::LowTermsGetNoAnswer) {
            return;
        }
        let outcome = AppendOutcome::Rejected { previous: Index::ZERO, hint: Position::ZERO };
        self.send(to, Message::AppendResponse { term: self.hard_state.term, outcome });
    }

    fn dispatch_from_follower(&mut self, from: NodeId, message: Message) -> Result<(), StepError> {
        let State::Leader(leadership) = &self.state else {
            if message.term() == self.hard_state.term {
                self.note_late_response();
            }
            return Err(StepError::NotExpected);
        };
        let Some(progress) = leadership.peers.get(&from) else { return Err(StepError::NotAsked(from)) };
        // A removed member still receives entries, but its term must not depose the leader.
        if progress.removed.is_some() && message.term() > self.hard_state.term {
            return Err(StepError::NotAsked(from));
        }
        if !self.check_term(message.term())? {
            return Ok(());
        }
        self.record_follower_contact(from);
        match message {
            Message::AppendResponse { outcome, .. } => return self.handle_append_response(from, outcome),
            Message::HeartbeatResponse { round, .. } => self.handle_heartbeat_response(from, round),
            Message::SnapshotResponse { last, digest, received, .. } => {
                self.handle_snapshot_response(from, last, digest, received);
            }
            _ => {}
        }
        Ok(())
    }

    fn record_follower_contact(&mut self, from: NodeId) {
        let now = self.now;
        if let State::Leader(leadership) = &mut self.state
            && let Some(progress) = leadership.peers.get_mut(&from)
        {
            progress.heard_at = now;
        }
    }

    /// Becomes a follower in `term`, which must be at least the current term.
    pub(super) fn become_follower(&mut self, term: Term, leader: Option<NodeId>) {
        let was_follower = matches!(self.state, State::Follower);
        if term > self.hard_state.term {
            self.set_hard_state(HardState { term, vote: None });
        } else if was_follower && self.leader == leader {
            return;
        }
        self.set_role(State::Follower, leader);
        if !was_follower {
            self.reset_election_deadline();
        }
    }

    /// Changes the role and the known leader. Every role transition goes through here.
    pub(super) fn set_role(&mut self, state: State, leader: Option<NodeId>) {
        self.output.state_changed = true;
        self.leader = leader;
        self.campaign = match leader {
            Some(_) => None,
            None => self.campaign.take().or_else(|| Some(Campaign::new(self.now))),
        };
        self.leader_contact = None;
        if let State::Leader(leadership) = std::mem::replace(&mut self.state, state) {
            leadership.reads.fail_all(leader, &mut self.output);
        }
    }

    pub(super) fn set_hard_state(&mut self, hard_state: HardState) {
        if self.hard_state != hard_state {
            if self.hard_state.term != hard_state.term {
                self.output.state_changed = true;
                self.verified = Index::ZERO;
            }
            self.hard_state = hard_state;
            self.writes.hard_state_changed();
        }
    }

    pub(super) fn send(&mut self, to: NodeId, message: Message) {
        self.output.send_now.push((to, message));
    }
}
