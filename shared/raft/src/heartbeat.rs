//! Signs of life: the leader's heartbeats, their answers, and a leader's doubts about itself (§6.2).

use super::message::{AppendOutcome, Message, Round, StepError};
use super::mutation::Mutation;
use super::progress::Flow;
use super::types::Index;
use super::{Raft, State};
use base::ids::NodeId;
use base::time::Time;

impl Raft {
    /// Runs once per heartbeat interval: checks the quorum, sends heartbeats and retransmits unanswered messages.
    pub(super) fn tick_heartbeat(&mut self) {
        let checks_quorum = self.config.check_quorum && !self.config.broken(Mutation::LeaderNeverDoubts);
        if checks_quorum && (self.has_lost_quorum() || self.is_leader_disk_stalled()) {
            return self.become_follower(self.hard_state.term, None);
        }
        self.abort_expired_transfer();
        // Not part of `broadcast_heartbeat`: reads also start rounds, at any rate, and must neither postpone the quorum
        // check nor trigger retransmissions.
        if let State::Leader(leadership) = &mut self.state {
            leadership.heartbeat_at = self.now + self.config.heartbeat_interval;
            leadership.peers.values_mut().for_each(|progress| progress.may_retransmit = true);
        }
        self.broadcast_heartbeat();
        self.resend_timeout_now();
        self.resend_stalled_chunks();
        self.resend_log_checks();
    }

    /// Starts a new heartbeat round.
    pub(super) fn broadcast_heartbeat(&mut self) {
        let now = self.now;
        let commit = self.log.commit();
        let term = self.hard_state.term;
        let State::Leader(leadership) = &mut self.state else { return };
        leadership.round = Round(leadership.round.0 + 1);
        leadership.reads.start_round(leadership.round);
        if self.config.lease_reads {
            leadership.lease.start_round(leadership.round, now);
        }
        leadership.peers.retain(|_, progress| !progress.is_removal_done(now));
        for (peer, progress) in &mut leadership.peers {
            let commit = commit.min(progress.matched);
            progress.sent_commit = progress.sent_commit.max(commit);
            if let Some(removed) = progress.removed.as_mut().filter(|left| commit >= left.index) {
                removed.notified_in.get_or_insert(leadership.round);
            }
            let message = Message::Heartbeat { term, commit, round: leadership.round };
            self.output.send_now.push((*peer, message));
        }
        self.confirm_reads();
    }

    /// When the leader last heard from a quorum, counting itself as heard now. `None` on other members.
    pub(super) fn quorum_heard_at(&self) -> Option<Time> {
        let State::Leader(leadership) = &self.state else { return None };
        let heard_at = |id: NodeId| {
            if id == self.id {
                return self.now;
            }
            leadership.peers.get(&id).map_or(Time::ZERO, |progress| progress.heard_at)
        };
        self.log.membership().reached(heard_at)
    }

    fn has_lost_quorum(&self) -> bool {
        self.quorum_heard_at().is_some_and(|at| self.now.since(at) >= self.election_timeout())
    }

    /// Whether a write has been pending for an election timeout.
    pub(super) fn is_disk_stalled(&self) -> bool {
        let is_watched = !self.config.broken(Mutation::DiskStallIgnored);
        is_watched
            && self
                .writes
                .waiting_since()
                .is_some_and(|at| self.now.since(at) >= self.config.election_timeout)
    }

    /// Whether the leader should step down because of a stalled disk. A sole voter has no successor, so it stays.
    fn is_leader_disk_stalled(&self) -> bool {
        let alone = self.log.membership().all_voters().iter().all(|voter| *voter == self.id);
        !alone && self.is_disk_stalled()
    }

    /// Handles a heartbeat, which has no consistency check: the leader believes that our log matches up to `commit`.
    ///
    /// After a restart that may be false, if the disk lost entries or was restored from an old copy. So the follower
    /// commits only what it has verified in this term and rejects the rest, which makes the leader check its log.
    pub(super) fn handle_heartbeat(
        &mut self,
        from: NodeId,
        commit: Index,
        round: Round,
    ) -> Result<(), StepError> {
        let verified = self.verified.max(self.log.commit());
        self.log.commit_to(commit.min(verified).min(self.log.last().index));
        if commit > verified {
            let hint = self.log.last();
            let outcome = AppendOutcome::Rejected { previous: commit, hint };
            self.send(from, Message::AppendResponse { term: self.hard_state.term, outcome });
        }
        if round != Round::default() {
            self.send(from, Message::HeartbeatResponse { term: self.hard_state.term, round });
        }
        Ok(())
    }

    pub(super) fn handle_heartbeat_response(&mut self, from: NodeId, round: Round) {
        let last = self.log.last().index;
        let State::Leader(leadership) = &mut self.state else { return };
        let newest = leadership.round;
        let Some(progress) = leadership.peers.get_mut(&from) else { return };
        let round = if self.config.broken(Mutation::AnyAnswerConfirmsReads) { newest } else { round };
        progress.round = progress.round.max(round.min(newest));
        let retransmits = std::mem::take(&mut progress.may_retransmit);
        match &mut progress.flow {
            Flow::Probe { waiting } if retransmits => *waiting = false,
            // Entries or their acknowledgement may have been lost. An empty append reveals which.
            Flow::Replicate(_) if retransmits && progress.matched < last => self.send_empty_append(from),
            _ => {}
        }
        self.wake_replication();
        self.confirm_reads();
    }
}
