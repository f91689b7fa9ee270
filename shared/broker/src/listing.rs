//! Which rooms the relays keep, and which they have deleted. Both are changes of a room's owner, so both need a majority.

use crate::ledger::{Owner, Stage};
use crate::room::{Location, Room};
use crate::{Broker, Mutation};
use base::collections::map_of;
use base::ids::{NodeId, RelayId, RoomName};
use session::frames::{Eligibility, Kind, Profile};
use std::collections::{BTreeMap, BTreeSet};

/// The relays' decision about keeping a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Listing {
    Unlisted,
    Listed,
    /// This relay has voted for its deletion, and does not know the outcome yet.
    Deleting,
    Deleted,
}

/// A known relay that has no other cluster in the main room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RelayOfCluster {
    pub relay: RelayId,
    /// It is this relay, or its records have arrived over a link.
    pub is_linked: bool,
    /// It is linked, and knows all earlier decisions.
    pub votes: bool,
}

impl Broker {
    pub fn main_room(&self) -> &RoomName {
        &self.config.main_room
    }

    pub fn listing(&self, name: &RoomName) -> Listing {
        if self.ledger.records().deleted().contains(name) {
            Listing::Deleted
        } else if self.ledger.unsaved().has_accepted_deletion(name) {
            Listing::Deleting
        } else if self.ledger.owner(name).is_some_and(Owner::is_listed) {
            Listing::Listed
        } else {
            Listing::Unlisted
        }
    }

    /// The records that are on disk, and so in effect.
    pub fn records(&self) -> &crate::Records {
        self.ledger.records()
    }

    /// Whether the records have changed since the last call.
    pub fn take_changes(&mut self) -> bool {
        std::mem::take(&mut self.has_changes)
    }

    /// Whether the room belongs to a cluster on disk, permanently.
    pub fn is_on_disk(&self, name: &RoomName) -> bool {
        self.owner_of(name).is_some_and(|owner| owner.stage == Stage::Kept)
    }

    /// Proposes that the relays keep a room that is on disk. Like any proposal, it may have to be repeated.
    pub fn list_room(&mut self, name: &RoomName) {
        if self.is_on_disk(name) && self.listing(name) == Listing::Unlisted {
            self.propose(name, self.owner_of(name).map(Owner::listed));
        }
    }

    /// Proposes to end a room, and to refuse its name from then on.
    pub fn delete_room(&mut self, name: &RoomName) {
        if self.config.broken(Mutation::DeletesAlone) {
            return self.import_deletion(name);
        }
        self.propose(name, Some(Owner::tombstone(self.cluster_of(name))));
    }

    /// Records a deletion that is in effect already: one in a backup, or in the index of the rooms.
    pub fn import_deletion(&mut self, name: &RoomName) {
        self.ledger.import_deletion(name);
    }

    pub fn relays_of_cluster(&self) -> impl Iterator<Item = RelayOfCluster> {
        let own = self.ledger.relays().filter(|(relay, _)| !self.ledger.is_foreign(*relay));
        own.map(|(relay, _)| {
            let is_linked = relay == self.config.me || self.ledger.has_report_of(relay);
            RelayOfCluster { relay, is_linked, votes: is_linked && self.ledger.is_voting(relay) }
        })
    }

    /// The node that each relay runs in a kept room, as far as they are connected.
    pub fn hosted_nodes(&self, name: &RoomName) -> BTreeMap<RelayId, NodeId> {
        let members = self.rooms.get(name).into_iter().flat_map(|room| &room.members);
        let hosted = members.filter(|(_, member)| is_hosted(&member.seat.profile));
        let located = hosted.filter_map(|(node, member)| match member.at {
            Location::Here(_) => Some((self.config.me, *node)),
            Location::There(relay) => Some((relay, *node)),
            Location::Lost(_) => None,
        });
        map_of(located)
    }

    /// Whether the room still counts a node as connected whose relay is no longer linked.
    pub fn has_lost_node(&self, name: &RoomName) -> bool {
        let mut members = self.rooms.get(name).into_iter().flat_map(|room| room.members.values());
        members.any(|member| is_hosted(&member.seat.profile) && matches!(member.at, Location::Lost(_)))
    }

    /// These relays will not wake a node in this kept room, because they have none or it has failed.
    pub fn excuse(&mut self, name: &RoomName, relays: BTreeSet<RelayId>) {
        if let Some(room) = self.rooms.get_mut(name) {
            room.excused = Some(relays);
        }
    }

    /// Whether a linked relay may have a voter of this room that is asleep.
    pub(crate) fn may_have_sleeping_voters(&self, name: &RoomName, room: &Room) -> bool {
        let is_kept = room.excused.is_some() || room.owner.is_some_and(Owner::is_listed);
        if !is_kept || self.config.broken(Mutation::SleepersAreLost) {
            return false;
        }
        let awake = self.hosted_nodes(name);
        let is_excused =
            |relay: &RelayId| room.excused.as_ref().is_some_and(|excused| excused.contains(relay));
        self.peers
            .keys()
            .any(|relay| !awake.contains_key(relay) && !is_excused(relay) && !self.ledger.is_foreign(*relay))
    }
}

/// In a kept room, no other member may vote.
fn is_hosted(profile: &Profile) -> bool {
    profile.kind == Kind::Server && profile.eligibility > Eligibility::Never && !profile.observer
}
