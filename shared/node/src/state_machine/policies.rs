//! Operators' overrides of automatic membership: who votes, and who is blocked.

use super::apply::Change;
use super::command::Rejection;
use super::state::Author;
use super::sums::{Fingerprint, Sums};
use base::ids::NodeId;
use base::limits;
use base::time::Time;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const TABLE: &str = "policy";

/// Without a policy, the leader decides whether a member votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub enum MemberPolicy {
    /// It votes as soon as it has caught up, before others of its kind.
    Voter,
    NonVoter,
    /// It is removed, and cannot rejoin.
    Blocked,
}

impl MemberPolicy {
    pub fn name(self) -> &'static str {
        match self {
            MemberPolicy::Voter => "voter",
            MemberPolicy::NonVoter => "non-voter",
            MemberPolicy::Blocked => "blocked",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PolicyRecord {
    pub policy: MemberPolicy,
    /// The member's name at that time. A blocked member has no other record.
    pub name: String,
    pub by: Author,
    pub since: Time,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Policies(BTreeMap<NodeId, PolicyRecord>);

impl Policies {
    pub fn get(&self, node: NodeId) -> Option<MemberPolicy> {
        self.0.get(&node).map(|record| record.policy)
    }

    pub fn iter(&self) -> impl Iterator<Item = (NodeId, &PolicyRecord)> {
        self.0.iter().map(|(node, record)| (*node, record))
    }

    pub fn blocked(&self) -> impl Iterator<Item = (NodeId, &PolicyRecord)> {
        self.iter().filter(|(_, record)| record.policy == MemberPolicy::Blocked)
    }

    /// Whether the member must not vote.
    pub fn excludes(&self, node: NodeId) -> bool {
        matches!(self.get(node), Some(MemberPolicy::NonVoter | MemberPolicy::Blocked))
    }

    pub(super) fn restore(&self, sums: &mut Sums) {
        self.iter().for_each(|(node, record)| sums.add(Fingerprint::of(TABLE, &node, record)));
    }

    /// `None`: the leader decides again.
    pub(super) fn set(
        &mut self,
        node: NodeId,
        record: Option<PolicyRecord>,
        sums: &mut Sums,
        changes: &mut Vec<Change>,
    ) -> Result<(), Rejection> {
        if self.get(node) == record.as_ref().map(|record| record.policy) {
            return Ok(());
        }
        if record.is_some() && !self.0.contains_key(&node) && self.0.len() >= limits::POLICIES_MAX {
            let max = limits::POLICIES_MAX;
            return Err(Rejection::Invalid(format!("{max} members have a policy, the limit: reset some")));
        }
        sums.set(TABLE, &mut self.0, node, record);
        changes.push(Change::PolicyChanged(node));
        Ok(())
    }
}
