//! Applies the [judgement of safety](node::safety) to all kept rooms, awake or not.
//!
//! Each linked relay has a check of each room, and the worst counts. A node counts only if its relay is linked and vouches for it, so a
//! copy whose state is unknown is a missing one.

use crate::index::Check;
use crate::life::Setback;
use crate::relays::SHARING_RELAYS;
use crate::{Mutation, Rooms};
use base::ids::{NodeId, RelayId, RoomName};
use broker::Broker;
use node::safety::{Outage, Risk, Safety};
use std::collections::BTreeSet;

/// The state of all kept rooms.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Judgement {
    pub rooms: usize,
    /// The room that tolerates the fewest failures.
    pub weakest: Option<(Tolerance, RoomName)>,
    /// The most severe first.
    pub troubles: Vec<(Trouble, RoomName)>,
    pub texts_lost: u64,
    pub texts_unavailable: u64,
}

/// How many can fail without stopping a room or losing a part of it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Tolerance {
    pub machines: usize,
    pub voters: usize,
}

/// A room's problems, the most severe first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trouble {
    TextsLost,
    Failed {
        relay: RelayId,
        why: String,
    },
    TextsUnavailable,
    /// It has no leader, or its copying makes no progress.
    Stalled,
    /// It had yet to get its three voters when a relay went away, so it accepts no writes.
    OneVoter,
    /// A relay lacks its copy, or has yet to check it.
    Copying,
}

/// Why a room speaks against an outage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RoomRisk {
    #[error(transparent)]
    OfCluster(#[from] Risk),
    #[error("Another relay's copy is incomplete, damaged or not checked yet.")]
    CopyMissing,
}

impl Rooms {
    pub fn judge(&self) -> Judgement {
        let mut judgement = Judgement::default();
        for (room, _) in self.index.labels() {
            let most = |count: fn(&Check) -> u64| self.checks(room).map(count).max().unwrap_or_default();
            judgement.rooms += 1;
            judgement.texts_lost += most(|check| check.texts_lost);
            judgement.texts_unavailable += most(|check| check.texts_unavailable);
            judgement.troubles.extend(self.trouble(room).map(|trouble| (trouble, room.clone())));

            let tolerance = self.tolerance(room);
            let is_weakest = judgement.weakest.as_ref().is_none_or(|(least, _)| tolerance < *least);
            if is_weakest && !self.config.broken(Mutation::ToleranceIgnoresRooms) {
                judgement.weakest = Some((tolerance, room.clone()));
            }
        }
        judgement.troubles.sort();
        judgement
    }

    /// The rooms that speak against an outage of the `affected` relays. `silent` ones seem to be linked, but their machines do not answer.
    pub fn risks(
        &self,
        outage: Outage,
        affected: &[RelayId],
        silent: &[RelayId],
    ) -> Vec<(RoomRisk, RoomName)> {
        if affected.iter().all(|relay| self.index.without_nodes.contains(relay)) {
            return Vec::new();
        }
        let mut left = self.relays.linked_keepers.clone();
        left.retain(|relay| !affected.contains(relay) && !silent.contains(relay));
        self.index
            .labels()
            .filter_map(|(room, _)| Some((self.risk(room, outage, &left)?, room.clone())))
            .collect()
    }

    fn risk(&self, room: &RoomName, outage: Outage, left: &BTreeSet<RelayId>) -> Option<RoomRisk> {
        if left.len() < self.relays.keepers_needed() {
            return Some(Risk::NoRelayMajority { left: left.len(), relays: self.relays.keepers }.into());
        }
        if self.checks(room).next().is_none() || !left.iter().all(|relay| self.has_copy(*relay, room)) {
            return Some(RoomRisk::CopyMissing);
        }
        let mut risks = self
            .checks(room)
            .flat_map(|check| self.safety(check, room, left).risks(outage, &BTreeSet::new(), &[]));
        risks.next().map(RoomRisk::from)
    }

    fn tolerance(&self, room: &RoomName) -> Tolerance {
        let linked = &self.relays.linked_keepers;
        let spare_relays = linked.len().saturating_sub(self.relays.keepers_needed());
        let of_check = |check| {
            let (voters, machines) = self.safety(check, room, linked).tolerance();
            Tolerance { machines: machines.min(spare_relays), voters: voters.min(spare_relays) }
        };
        self.checks(room).map(of_check).min().unwrap_or_default()
    }

    pub(crate) fn trouble(&self, room: &RoomName) -> Option<Trouble> {
        let linked = &self.relays.linked_keepers;
        if self.checks(room).any(|check| check.texts_lost > 0) {
            return Some(Trouble::TextsLost);
        }
        if let Some(failure) = linked.iter().find_map(|relay| self.failure_at(*relay, room)) {
            return Some(failure);
        }
        if self.checks(room).any(|check| check.texts_unavailable > 0) {
            return Some(Trouble::TextsUnavailable);
        }

        let is_complete = linked.iter().all(|relay| self.has_copy(*relay, room))
            && self.checks(room).all(|check| check.safety.is_settled());
        if is_complete {
            let has_one_voter =
                self.checks(room).any(|check| check.safety.voters().iter().any(|voters| voters.len() == 1));
            (has_one_voter && self.relays.keepers >= SHARING_RELAYS && linked.len() < SHARING_RELAYS)
                .then_some(Trouble::OneVoter)
        } else if self.is_stalled(room) {
            Some(Trouble::Stalled)
        } else {
            // The only relay has nothing to copy, and a minority cannot.
            (self.relays.keepers > 1 && self.relays.has_majority()).then_some(Trouble::Copying)
        }
    }

    fn failure_at(&self, relay: RelayId, room: &RoomName) -> Option<Trouble> {
        match self.setback_at(relay, room)? {
            Setback::Failed(why) => Some(Trouble::Failed { relay, why: why.clone() }),
            Setback::Stalled => None,
        }
    }

    /// Only the relay that fetches a slow copy sees its progress.
    fn is_stalled(&self, room: &RoomName) -> bool {
        let has_stalled = |relay: RelayId| self.setback_at(relay, room) == Some(&Setback::Stalled);
        let is_working = |relay: RelayId| match self.relays.reports.get(&relay) {
            Some(report) => report.wanted.contains(room),
            None => self.lives.get(room).is_some_and(|life| life.is_wanted),
        };
        self.expected_in(room).any(has_stalled)
            && self.expected_in(room).all(|relay| has_stalled(relay) || !is_working(relay))
    }

    fn checks(&self, room: &RoomName) -> impl Iterator<Item = &Check> {
        self.relays.linked_keepers.iter().filter_map(move |relay| self.check_at(*relay, room))
    }

    /// The room's safety if only these relays run.
    fn safety(&self, check: &Check, room: &RoomName, relays: &BTreeSet<RelayId>) -> Safety {
        check
            .safety
            .clone()
            .among(&relays.iter().filter_map(|relay| self.vouched(check, *relay, room)).collect())
    }

    /// The relay's node in this check, if the relay confirms that it still has that node.
    fn vouched(&self, check: &Check, relay: RelayId, room: &RoomName) -> Option<NodeId> {
        let node = check.nodes.get(&relay)?;
        let is_confirmed = self.check_at(relay, room)?.nodes.get(&relay) == Some(node);
        is_confirmed.then_some(*node)
    }

    /// Whether all linked relays agree that this one takes part in the room.
    pub(crate) fn has_copy(&self, relay: RelayId, room: &RoomName) -> bool {
        self.checks(room).next().is_some()
            && self.checks(room).all(|check| self.vouched(check, relay, room).is_some())
    }

    /// A room that keeps this relay from being ready: its node has failed, or it has lacked its copy since the start.
    pub fn unready(&self) -> Option<(Trouble, RoomName)> {
        // No other relay could serve the healthy rooms in its place.
        if self.keeps_rooms() && self.relays.keepers == 1 {
            return None;
        }

        let me = self.config.me;
        let lack = |room: &RoomName| {
            if self.has_joined {
                return None;
            }
            let is_new = !self.index.copied.contains_key(room);
            if !self.relays.has_majority() {
                return is_new.then_some(Trouble::Stalled);
            }
            // One broken room must not keep a whole cluster out of service.
            if self.is_stalled(room) {
                let runs_elsewhere = self.checks(room).next().is_some();
                return (is_new && runs_elsewhere).then_some(Trouble::Stalled);
            }
            (self.index.is_behind(room) || !self.has_copy(me, room)).then_some(Trouble::Copying)
        };
        let rooms = self.index.labels().filter(|_| self.config.has_nodes);
        rooms
            .filter_map(|(room, _)| Some((self.failure_at(me, room).or_else(|| lack(room))?, room.clone())))
            .min()
    }

    pub(crate) fn update_readiness(&mut self, broker: &Broker) {
        let knows_rooms =
            self.knows_all() && self.relays.has_majority() && broker.cluster_of(broker.main_room()).is_some();
        self.has_joined = self.has_joined || knows_rooms && self.unready().is_none();
    }
}
