//! The other relays as the rooms need them: which keep rooms, which are linked, and what they have reported.

use crate::index::Check;
use crate::life::Setback;
use crate::{Mutation, Report, Rooms};
use base::ids::{RelayId, RoomName};
use base::time::Time;
use broker::{Broker, RelayOfCluster};
use std::collections::{BTreeMap, BTreeSet};

/// From this many relays on, a room has several voters. Of two, one votes and the other is its second disk.
pub(crate) const SHARING_RELAYS: usize = 3;

#[derive(Debug)]
pub(crate) struct Relays {
    /// Including this one.
    known: Vec<RelayOfCluster>,
    /// The number of those that keep rooms.
    pub keepers: usize,
    pub linked_keepers: BTreeSet<RelayId>,
    /// A report precedes its relay's records on a link, so every linked relay has one.
    pub reports: BTreeMap<RelayId, Report>,
    /// This relay's latest question.
    pub asked: u64,
}

impl Relays {
    pub fn new(now: Time) -> Relays {
        // Answers to the previous process must not count.
        let asked = now.since(Time::ZERO).as_micros() as u64;
        Relays {
            known: Vec::new(),
            keepers: 0,
            linked_keepers: BTreeSet::new(),
            reports: BTreeMap::new(),
            asked,
        }
    }

    /// Returns whether they have changed.
    pub fn update_links(&mut self, broker: &Broker) -> bool {
        let has_changed = !broker.relays_of_cluster().eq(self.known.iter().copied());
        if has_changed {
            self.known = broker.relays_of_cluster().collect();
        }
        has_changed
    }

    pub fn linked(&self) -> impl Iterator<Item = RelayId> {
        self.known.iter().filter(|known| known.is_linked).map(|known| known.relay)
    }

    pub fn linked_reports(&self) -> impl Iterator<Item = &Report> {
        self.linked().filter_map(|relay| self.reports.get(&relay))
    }

    pub fn keepers_needed(&self) -> usize {
        self.keepers / 2 + 1
    }

    pub fn has_majority(&self) -> bool {
        self.linked_keepers.len() >= self.keepers_needed()
    }

    fn votes(&self) -> usize {
        self.known.iter().filter(|known| known.votes).count()
    }
}

impl Rooms {
    /// Whether enough relays are linked to create or delete a room.
    pub fn can_decide(&self) -> bool {
        2 * self.relays.votes() > self.relays.known.len()
    }

    /// Whether this relay is linked to a member of every majority, and so has heard of all rooms.
    pub fn knows_all(&self) -> bool {
        let meets_majorities = 2 * self.relays.votes() >= self.relays.known.len().max(1);
        meets_majorities && self.index.restored_as.is_none()
    }

    /// Asks the other relays for their rooms. A link may be dead without either end knowing, so a room is denied only after their answers.
    pub fn ask(&mut self) -> u64 {
        self.relays.asked += 1;
        self.changes.report |= self.relays.known.len() > 1;
        self.relays.asked
    }

    /// Whether this relay knows every room that existed when it asked.
    pub fn is_answered(&self, question: u64) -> bool {
        let has_answered = |report: &Report| report.answered.get(&self.config.me) >= Some(&question);
        self.knows_all() && self.relays.linked_reports().all(has_answered)
            || self.config.broken(Mutation::DeniesUnasked)
    }

    pub(crate) fn keeps_rooms(&self) -> bool {
        self.config.has_nodes && self.index.restored_as.is_none()
    }

    pub(crate) fn update_keepers(&mut self, broker: &Broker) {
        self.relays.reports.retain(|relay, _| broker.knows(*relay) || broker.is_linked(*relay));
        let main = broker.main_room();
        // The operator of a single relay may have restored only the kept rooms.
        let is_alone = self.relays.known.len() == 1 && broker.is_on_disk(main);
        if self
            .index
            .restored_as
            .is_some_and(|restored| is_alone || broker.cluster_of(main) == Some(restored))
        {
            self.index_mut().restored_as = None;
        }

        let keeps = |known: &RelayOfCluster| match self.relays.reports.get(&known.relay) {
            _ if known.relay == self.config.me => self.keeps_rooms(),
            Some(report) => report.keeps_rooms(broker.cluster_of(main)),
            None => !self.index.without_nodes.contains(&known.relay),
        };
        let relays: BTreeSet<RelayId> = self.relays.known.iter().map(|known| known.relay).collect();
        let without_nodes: BTreeSet<RelayId> =
            self.relays.known.iter().filter(|known| !keeps(known)).map(|known| known.relay).collect();
        self.relays.keepers = relays.len() - without_nodes.len();
        self.relays.linked_keepers =
            self.relays.linked().filter(|relay| !without_nodes.contains(relay)).collect();

        if relays != self.index.relays || without_nodes != self.index.without_nodes {
            let index = self.index_mut();
            // Every room has to give the vote and the copies of a removed relay to the others.
            if !index.relays.is_subset(&relays) {
                index.chores_at.clear();
            }
            index.relays = relays;
            index.without_nodes = without_nodes;
        }
    }

    pub(crate) fn check_at(&self, relay: RelayId, room: &RoomName) -> Option<&Check> {
        if relay == self.config.me {
            self.index.checks.get(room)
        } else {
            self.relays.reports.get(&relay)?.checks.get(room)?.as_ref()
        }
    }

    pub(crate) fn setback_at(&self, relay: RelayId, room: &RoomName) -> Option<&Setback> {
        if relay == self.config.me {
            self.lives.get(room)?.setback.as_ref()
        } else {
            self.relays.reports.get(&relay)?.setbacks.get(room)
        }
    }

    /// The linked relays that can run a node in this room.
    pub(crate) fn expected_in(&self, room: &RoomName) -> impl Iterator<Item = RelayId> {
        let has_failed = move |relay: &RelayId| {
            matches!(self.setback_at(*relay, room), Some(Setback::Failed(_)))
                && !self.config.broken(Mutation::FailedCopiesCount)
        };
        self.relays.linked_keepers.iter().copied().filter(move |relay| !has_failed(relay))
    }
}
