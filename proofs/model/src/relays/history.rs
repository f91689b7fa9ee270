//! What the properties need to know of the past.

use super::RELAYS;
use super::member::RECOVERED;
use super::process::View;
use base::ids::{ClusterId, RelayId};
use broker::{Listing, Stage};
use std::collections::BTreeSet;

/// The rules that are checked at every step of a relay.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Rule {
    KeepsItsRoom,
    OneClusterOnDisk,
    StaysReported,
    WorkEnds,
    DeletedByMajority,
    StaysDeleted,
}

#[derive(Clone, Debug, Default, PartialEq, Hash)]
pub struct History {
    /// The cluster on disk that the room was first reserved for, at any relay.
    pub first_kept: Option<ClusterId>,
    /// A recovered node has asked for the room when its relay could not reach most of the former voters.
    pub is_given_up: bool,
    /// The relays that have voted for the room's deletion, until one has acknowledged it.
    deleting: BTreeSet<RelayId>,
    pub is_deleted: bool,
    pub broken: Option<Rule>,
}

/// The relay's cluster, if that is on disk.
pub fn kept(view: &View) -> Option<ClusterId> {
    view.owner.filter(|owner| owner.stage == Stage::Kept).map(|owner| owner.cluster)
}

impl History {
    /// A relay has changed by itself, not by an operator's command.
    pub fn note(&mut self, before: &View, after: &View, all: [&View; RELAYS]) {
        self.check(
            Rule::StaysDeleted,
            before.listing != Listing::Deleted || after.listing == Listing::Deleted,
        );
        if after.listing == Listing::Deleted {
            let votes = std::mem::take(&mut self.deleting).len();
            self.check(Rule::DeletedByMajority, self.is_deleted || votes > RELAYS / 2);
            self.is_deleted = true;
            return;
        }
        if after.listing == Listing::Deleting && !self.is_deleted {
            self.deleting.insert(after.id);
        }

        let is_succeeded = self.is_given_up && kept(after) == Some(RECOVERED);
        self.check(Rule::KeepsItsRoom, kept(before).is_none() || kept(before) == kept(after) || is_succeeded);

        if let Some(cluster) = kept(after).filter(|cluster| *cluster != RECOVERED) {
            let first = *self.first_kept.get_or_insert(cluster);
            self.check(Rule::OneClusterOnDisk, first == cluster);
        }

        let is_forgotten = |other: &View| {
            before.rivals.contains(&other.id)
                && !after.rivals.contains(&other.id)
                && kept(other) != kept(after)
                && other.listing != Listing::Deleted
        };
        self.check(Rule::StaysReported, !all.into_iter().any(is_forgotten));
    }

    pub fn check(&mut self, rule: Rule, holds: bool) {
        if !holds {
            self.broken.get_or_insert(rule);
        }
    }
}
