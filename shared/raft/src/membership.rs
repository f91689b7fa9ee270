//! Cluster configurations and membership changes (§4).
//!
//! The caller specifies the target configuration. Adding or removing a single voter takes one entry, because the old
//! and new majorities always overlap (§4.1). Larger changes go through a joint configuration (§4.3), which the leader
//! leaves automatically once it is committed.

use super::message::{Message, Round};
use super::mutation::Mutation;
use super::types::{Payload, Position};
use super::{ChangeError, Raft, State, quorum};
use base::ids::NodeId;
use base::time::Time;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::Arc;

/// A cluster configuration. It is *joint* while `outgoing` is not empty: a quorum then requires separate majorities of
/// `voters` and `outgoing` (§4.3).
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Membership {
    /// The voters. In a joint configuration, the new voters (C_new).
    pub voters: BTreeSet<NodeId>,
    /// The old voters (C_old) of a joint configuration; otherwise empty.
    pub outgoing: BTreeSet<NodeId>,
    /// Non-voting members, which only receive the log (§4.2.1).
    pub learners: BTreeSet<NodeId>,
    /// Outgoing voters that become learners when the joint configuration is left.
    pub learners_next: BTreeSet<NodeId>,
}

/// The complete target configuration of a membership change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MembershipChange {
    /// All voters after the change.
    pub voters: BTreeSet<NodeId>,
    /// All learners after the change.
    pub learners: BTreeSet<NodeId>,
}

/// An invalid [`MembershipChange`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MembershipError {
    /// The set of voters is empty.
    #[error("a cluster needs a voter")]
    NoVoters,
    /// This member is listed as both a voter and a learner.
    #[error("{0:?} cannot be voter and learner at once")]
    VoterAndLearner(NodeId),
    /// The configuration has too many members.
    #[error("more than {max} members")]
    TooMany {
        /// The limit, including learners.
        max: usize,
    },
    /// The target equals the current configuration.
    #[error("this is the configuration already")]
    Unchanged,
}

impl Membership {
    /// Creates a configuration with these voters and no learners.
    pub fn of_voters(voters: impl IntoIterator<Item = NodeId>) -> Membership {
        Membership { voters: voters.into_iter().collect(), ..Membership::default() }
    }

    /// Whether this is a joint configuration.
    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }

    /// Whether `id` is a voter, in either half of a joint configuration.
    pub fn is_voter(&self, id: NodeId) -> bool {
        self.voters.contains(&id) || self.outgoing.contains(&id)
    }

    /// Whether `id` is a learner.
    pub fn is_learner(&self, id: NodeId) -> bool {
        self.learners.contains(&id)
    }

    /// Whether `id` is a voter or a learner.
    pub fn contains(&self, id: NodeId) -> bool {
        self.is_voter(id) || self.is_learner(id)
    }

    /// Returns all voters and learners.
    pub fn members(&self) -> BTreeSet<NodeId> {
        self.voters.iter().chain(&self.outgoing).chain(&self.learners).copied().collect()
    }

    /// Returns all voters, including outgoing ones.
    pub fn all_voters(&self) -> BTreeSet<NodeId> {
        self.voters.union(&self.outgoing).copied().collect()
    }

    /// Returns the next configuration on the way to `change`. It is joint if more than one voter is added or removed.
    pub fn enter(&self, change: &MembershipChange) -> Result<Membership, MembershipError> {
        change.check()?;
        let changed_voters = self.voters.symmetric_difference(&change.voters).count();
        if changed_voters == 0 && self.learners == change.learners {
            return Err(MembershipError::Unchanged);
        }
        let target = Membership {
            voters: change.voters.clone(),
            learners: change.learners.clone(),
            ..Membership::default()
        };
        if changed_voters <= 1 {
            return Ok(target);
        }
        let (learners_next, learners) =
            target.learners.into_iter().partition(|learner| self.voters.contains(learner));
        Ok(Membership { voters: target.voters, outgoing: self.voters.clone(), learners, learners_next })
    }

    /// Returns the configuration that follows this joint one.
    pub fn leave(&self) -> Membership {
        Membership {
            voters: self.voters.clone(),
            learners: self.learners.union(&self.learners_next).copied().collect(),
            ..Membership::default()
        }
    }

    /// Checks that [`Membership::enter`] or [`Membership::leave`] could have produced this configuration.
    pub(super) fn check(&self) -> Result<(), MembershipError> {
        let Membership { voters, learners, .. } = self.leave();
        MembershipChange { voters, learners }.check()?;
        if let Some(id) = self.learners.iter().find(|id| self.outgoing.contains(id)) {
            return Err(MembershipError::VoterAndLearner(*id));
        }
        let misplaced = |id: &&NodeId| !self.outgoing.contains(id) || self.voters.contains(id);
        if let Some(id) = self.learners_next.iter().find(misplaced) {
            return Err(MembershipError::VoterAndLearner(*id));
        }
        if self.outgoing.len() > super::config::MEMBERS_MAX {
            return Err(MembershipError::TooMany { max: super::config::MEMBERS_MAX });
        }
        Ok(())
    }

    /// The highest value that a quorum has reached, or `None` if there are no voters.
    pub(super) fn reached<T: Ord + Copy>(&self, value_of: impl Fn(NodeId) -> T) -> Option<T> {
        let voters = quorum::reached(&self.voters, &value_of)?;
        match quorum::reached(&self.outgoing, &value_of) {
            Some(outgoing) => Some(voters.min(outgoing)),
            None => Some(voters),
        }
    }

    /// The result of an election, given the votes so far.
    pub(super) fn tally(&self, vote_of: impl Fn(NodeId) -> Option<bool>) -> quorum::Tally {
        let voters = quorum::tally(&self.voters, &vote_of);
        if self.outgoing.is_empty() {
            return voters;
        }
        voters.and(quorum::tally(&self.outgoing, &vote_of))
    }

    pub(super) fn size(&self) -> usize {
        let members =
            self.voters.len() + self.outgoing.len() + self.learners.len() + self.learners_next.len();
        members * size_of::<NodeId>() + 4
    }
}

impl MembershipChange {
    fn check(&self) -> Result<(), MembershipError> {
        if self.voters.is_empty() {
            return Err(MembershipError::NoVoters);
        }
        if let Some(id) = self.voters.intersection(&self.learners).next() {
            return Err(MembershipError::VoterAndLearner(*id));
        }
        if self.voters.len() + self.learners.len() > super::config::MEMBERS_MAX {
            return Err(MembershipError::TooMany { max: super::config::MEMBERS_MAX });
        }
        Ok(())
    }
}

/// For how many election timeouts the leader tries to notify a removed member.
const REMOVAL_NOTICE_TIMEOUTS: u32 = 10;

/// # Membership changes
impl Raft {
    /// Starts a membership change, using joint consensus if necessary, and returns the position of its first entry.
    ///
    /// The change is complete when [`Status::is_settled`](crate::Status::is_settled) returns true.
    pub fn change_membership(
        &mut self,
        now: Time,
        change: MembershipChange,
    ) -> Result<Position, ChangeError> {
        self.advance_clock(now);
        let State::Leader(leadership) = &self.state else {
            return Err(ChangeError::NotLeader { leader: self.leader });
        };
        if leadership.transfer.is_some() {
            return Err(ChangeError::Transferring);
        }
        // Only one change may be in progress, and the leader must first commit an entry of its own term. Otherwise, two
        // leaders could create configurations with disjoint majorities.
        let unsafe_anyway = self.config.broken(Mutation::ChangeBeforeOwnCommit);
        if !leadership.is_ready(&self.log) && !unsafe_anyway {
            return Err(ChangeError::NotReady);
        }
        let membership = self.log.membership();
        let is_settled = self.log.membership_index() <= self.log.commit() && !membership.is_joint();
        if !is_settled && !unsafe_anyway {
            return Err(ChangeError::Pending);
        }
        let entered = membership.enter(&change)?;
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

    /// The deadline for notifying members that are removed now.
    pub(super) fn removal_notice_until(&self) -> Time {
        let timeouts =
            if self.config.broken(Mutation::FarewellForgotten) { 0 } else { REMOVAL_NOTICE_TIMEOUTS };
        self.now + self.config.election_timeout * timeouts
    }
}
