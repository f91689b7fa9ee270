//! Cluster configurations and membership changes (§4).
//!
//! The caller specifies the target configuration. Adding or removing a single voter takes one entry, because the old
//! and new majorities always overlap (§4.1). Larger changes go through a joint configuration (§4.3), which the leader
//! leaves automatically once it is committed.

use super::quorum;
use base::ids::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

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
