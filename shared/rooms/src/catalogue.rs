//! Keeps the labels in line with the ledger, and brings the rooms that only the index has into it.

use crate::index::Catalogue;
use crate::{Label, Role, Rooms};
use base::ids::RoomName;
use base::limits;
use base::time::Time;
use broker::{Broker, Listing, TICK};

/// Whether a room exists, as far as this relay knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    Kept,
    /// It is being created.
    Draft,
    /// The relays are deciding about its deletion, or about the backup that it is from.
    Undecided,
    Deleted,
    /// It is no kept room, as far as this relay knows: see [`Rooms::ask`].
    Unlisted,
}

/// Why a relay starts no observer in a room that only its members store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unserved {
    #[error("no member is in the room")]
    Empty,
    #[error("the relay serves {} other rooms already", limits::OBSERVED_ROOMS_MAX)]
    TooMany,
}

impl Rooms {
    pub fn status(&self, room: &RoomName) -> Status {
        let status = match self.index.label(room) {
            Some(label) if label.is_draft => Status::Draft,
            Some(_) => Status::Kept,
            None if self.index.deleted().contains(room) => Status::Deleted,
            None if self.undecided.contains(room) => Status::Undecided,
            None => return Status::Unlisted,
        };
        if self.index.restored_as.is_some() || self.undecided.contains(room) {
            Status::Undecided
        } else {
            status
        }
    }

    /// Checks that holding the room can lead to a node that answers.
    pub fn check_served(&self, room: &RoomName, broker: &Broker) -> Result<(), Unserved> {
        if self.status(room) != Status::Unlisted {
            return Ok(());
        }
        if !broker.is_founded(room) {
            return Err(Unserved::Empty);
        }
        if room == broker.main_room() || self.lives.get(room).is_some_and(|life| life.is_wanted) {
            return Ok(());
        }

        let is_observed =
            |room: &&RoomName| self.status(room) == Status::Unlisted && *room != broker.main_room();
        if !broker.has_members(room) {
            Err(Unserved::Empty)
        } else if self.lives.keys().filter(is_observed).count() >= limits::OBSERVED_ROOMS_MAX {
            Err(Unserved::TooMany)
        } else {
            Ok(())
        }
    }

    pub(crate) fn role_in(&self, room: &RoomName) -> Role {
        if self.config.has_nodes && self.status(room) != Status::Unlisted {
            Role::Keeper
        } else {
            Role::Observer
        }
    }

    pub(crate) fn update_catalogue(&mut self, broker: &mut Broker) {
        self.undecided.clear();
        self.merge_reports(broker);
        if self.index.restored_as.is_some() {
            return;
        }

        for room in self.index.deleted() - broker.records().deleted() {
            broker.import_deletion(&room);
        }
        for room in broker.records().deleted() - self.index.deleted() {
            self.index_mut().delete(&room);
            self.life(&room).has_remains = true;
        }
        for room in broker.records().listed() {
            if self.index.label(room).is_none_or(|label| label.is_draft)
                && !self.index.deleted().contains(room)
            {
                let label = self.index_mut().catalogue.rooms.entry(room.clone());
                label.or_insert_with(|| Label::lost(room)).is_draft = false;
            }
        }
        self.propose_listings(broker);
    }

    fn propose_listings(&mut self, broker: &mut Broker) {
        let mut is_proposing = false;

        for (room, label) in &self.index.catalogue.rooms {
            match broker.listing(room) {
                Listing::Deleting => _ = self.undecided.insert(room.clone()),
                Listing::Unlisted if label.is_draft => {
                    _ = self.lives.entry(room.clone()).or_default().draft_since.get_or_insert(self.now)
                }
                Listing::Unlisted if broker.is_on_disk(room) && self.can_decide() => {
                    broker.list_room(room);
                    is_proposing = true;
                }
                Listing::Unlisted | Listing::Listed | Listing::Deleted => {}
            }
        }

        // Only a main room that is on disk tells this cluster from a restored copy of it.
        let main = broker.main_room().clone();
        if !self.index.catalogue.rooms.is_empty()
            && broker.owner_of(&main).is_some_and(|owner| !owner.is_reserved())
        {
            broker.reserve(&main);
            is_proposing = true;
        }
        if is_proposing {
            self.survey_at = self.survey_at.min(self.now + TICK);
        }
    }

    fn merge_reports(&mut self, broker: &Broker) {
        let main = broker.cluster_of(broker.main_room());
        for relay in self.relays.reports.keys().copied().collect::<Vec<_>>() {
            let is_linked = self.relays.linked().any(|linked| linked == relay);
            let Some(report) = self.relays.reports.get_mut(&relay) else { continue };
            let is_of_this_cluster =
                if report.restored_as.is_some() { report.restored_as == main } else { is_linked };
            if !is_of_this_cluster {
                // The backup may yet become this cluster.
                if report.restored_as.is_some() && !broker.is_on_disk(broker.main_room()) {
                    self.undecided.extend(report.catalogue.rooms.keys().cloned());
                }
                continue;
            }
            report.checks.retain(|room, _| !self.index.deleted().contains(room));
            let catalogue = std::mem::take(&mut report.catalogue);
            self.merge(catalogue);
        }

        let now = Time::ZERO + self.now.since(Time::ZERO + self.clock_lead);
        if self.index.doors().values().any(|door| door.is_forgotten(now)) {
            self.index_mut().catalogue.doors.retain(|_, door| !door.is_forgotten(now));
        }
    }

    fn merge(&mut self, Catalogue { rooms, doors, .. }: Catalogue) {
        for (room, mut label) in rooms {
            label.is_draft &= self.index.label(&room).is_none_or(|own| own.is_draft);
            if self.index.label(&room) < Some(&label) && !self.index.deleted().contains(&room) {
                self.index_mut().catalogue.rooms.insert(room, label);
            }
        }
        for (room, door) in doors {
            if self.index.doors().get(&room) < Some(&door) && !self.index.deleted().contains(&room) {
                self.index_mut().catalogue.doors.insert(room, door);
            }
        }
    }
}
