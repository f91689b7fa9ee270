//! Leadership transfer (§3.10): the target catches up while proposals wait, then stands for election at once.

use super::leadership::Transfer;
use super::message::Message;
use super::mutation::Mutation;
use super::progress::Flow;
use super::{Raft, State, TransferError};
use base::ids::NodeId;

impl Raft {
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

    pub(super) fn begin_transfer(&mut self, to: NodeId) -> Result<(), TransferError> {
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

    /// There is no time to retry, so the target must be responsive and have been sent the whole log.
    pub(super) fn hurry_transfer(&mut self, to: NodeId) -> Result<(), TransferError> {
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
