//! Changing the configuration while the cluster works (§4), and what that does to a leader.

use super::membership::{Membership, MembershipChange};
use super::message::{Message, Round};
use super::mutation::Mutation;
use super::types::{Payload, Position};
use super::{ChangeError, Raft, State};
use base::time::Time;
use std::sync::Arc;

/// For how many election timeouts the leader tries to notify a removed member.
const REMOVAL_NOTICE_TIMEOUTS: u32 = 10;

impl Raft {
    /// Only one change may be in progress, and the leader must first commit an entry of its own term. Otherwise, two
    /// leaders could create configurations with disjoint majorities.
    pub(super) fn begin_change(&mut self, change: &MembershipChange) -> Result<Position, ChangeError> {
        let State::Leader(leadership) = &self.state else {
            return Err(ChangeError::NotLeader { leader: self.leader });
        };
        if leadership.transfer.is_some() {
            return Err(ChangeError::Transferring);
        }
        let unsafe_anyway = self.config.broken(Mutation::ChangeBeforeOwnCommit);
        if !leadership.is_ready(&self.log) && !unsafe_anyway {
            return Err(ChangeError::NotReady);
        }
        let membership = self.log.membership();
        let is_settled = self.log.membership_index() <= self.log.commit() && !membership.is_joint();
        if !is_settled && !unsafe_anyway {
            return Err(ChangeError::Pending);
        }
        let entered = membership.enter(change)?;
        Ok(self.append_membership(entered))
    }

    fn append_membership(&mut self, membership: Membership) -> Position {
        let last = self.log.last().index;
        let position = self.append(Payload::Membership(Arc::new(membership)));
        let removal_notice_until = self.removal_notice_until();
        if let State::Leader(leadership) = &mut self.state {
            leadership.sync_peers(self.id, &self.log, last.next(), self.now, removal_notice_until);
        }
        self.output.state_changed = true;
        position
    }

    /// The deadline for notifying members that are removed now.
    pub(super) fn removal_notice_until(&self) -> Time {
        let timeouts =
            if self.config.broken(Mutation::FarewellForgotten) { 0 } else { REMOVAL_NOTICE_TIMEOUTS };
        self.now + self.config.election_timeout * timeouts
    }

    /// Continues a change once its entry is committed. The current leader leaves a joint configuration, whichever
    /// leader entered it (§4.3), and steps down if it is no longer a voter (§4.2.2).
    pub(super) fn maybe_finish_change(&mut self) {
        if self.log.membership_index() > self.log.commit() {
            return;
        }
        let membership = self.log.membership().clone();
        let State::Leader(leadership) = &self.state else { return };
        let is_own = self.log.membership_index() >= leadership.noop;
        if membership.is_joint() {
            if is_own || !self.config.broken(Mutation::JointLeftByItsLeaderOnly) {
                self.append_membership(membership.leave());
            }
        } else if !membership.is_voter(self.id) && !self.config.broken(Mutation::RemovedLeaderStays) {
            self.step_down_after_removal();
        }
    }

    /// Announces the final commit index, tells the most up-to-date voter to campaign, and steps down.
    fn step_down_after_removal(&mut self) {
        let term = self.hard_state.term;
        let commit = self.log.commit();
        let State::Leader(leadership) = &self.state else { return };
        for (peer, progress) in &leadership.peers {
            let commit = commit.min(progress.matched);
            self.output.send_now.push((*peer, Message::Heartbeat { term, commit, round: Round::default() }));
        }
        let voters = &self.log.membership().voters;
        let successor = leadership
            .peers
            .iter()
            .filter(|(peer, progress)| voters.contains(peer) && progress.loss.is_none())
            .max_by_key(|(_, progress)| (progress.matched, progress.heard_at));
        if let Some((successor, _)) = successor {
            self.output.send_now.push((*successor, Message::TimeoutNow { term }));
        }
        self.become_follower(term, None);
    }
}
