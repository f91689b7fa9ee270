//! Creates and deletes kept rooms.
//!
//! A new room is a *draft* until it has its voters. Only then is it listed, so a listed room never depends on one relay of three. A draft
//! whose creator has failed is deleted by the others.

use crate::relays::SHARING_RELAYS;
use crate::{Action, Label, Mutation, Phase, Rooms, Status, Trouble};
use base::ids::RoomName;
use base::time::{Duration, Time};
use broker::{Broker, Listing};

const FOUNDING_TIME_MAX: Duration = Duration::from_secs(15);

/// By then, the creator of a draft has listed it or given it up.
const DRAFT_AGE_MAX: Duration = FOUNDING_TIME_MAX.saturating_mul(2);

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotCreated {
    #[error("this relay keeps no further rooms: its limit is {0}")]
    TooMany(usize),
    #[error(
        "a new room needs {needed} relays that keep rooms, and this one reaches {linked}, including itself"
    )]
    TooFewRelays { linked: usize, needed: usize },
    #[error("the room's node has not started: {0}")]
    Failed(String),
    #[error("the relays could not agree on the new room in time")]
    Unfinished,
}

impl Rooms {
    pub fn rooms_max(&self) -> usize {
        if self.config.has_nodes { self.config.rooms_max } else { 0 }
    }

    pub(crate) fn create(&mut self, room: RoomName, name: String) {
        if let Err(error) = self.check_creation() {
            return self.actions.push(Action::Created(room, Err(error)));
        }
        let label =
            Label { name, created_at: self.now, used_at: self.now, is_draft: true, ..Label::default() };
        self.index_mut().catalogue.rooms.insert(room.clone(), label);
        self.start(&room, Phase::Founding);
    }

    fn check_creation(&self) -> Result<(), NotCreated> {
        if self.index.catalogue.rooms.len() >= self.rooms_max() {
            return Err(NotCreated::TooMany(self.rooms_max()));
        }
        let linked = self.relays.linked_keepers.len();
        let needed = self.relays.keepers_needed();
        if linked < needed && !self.config.broken(Mutation::WritesAlone) {
            return Err(NotCreated::TooFewRelays { linked, needed });
        }
        if self.is_closing || !self.keeps_rooms() { Err(NotCreated::Unfinished) } else { Ok(()) }
    }

    pub(crate) fn found(&mut self, room: &RoomName, broker: &mut Broker) {
        if broker.listing(room) == Listing::Listed {
            self.update_catalogue(broker);
            // Its creator is about to open it.
            self.life(room).used_at = Some(self.now);
            self.life(room).phase = Phase::Copying;
            self.update_label(room, self.now);
            return self.actions.push(Action::Created(room.clone(), Ok(())));
        }

        let life = &self.lives[room];
        let is_late = life
            .run
            .as_ref()
            .is_some_and(|run| self.now.since(run.started_at) >= self.scaled(FOUNDING_TIME_MAX));
        if is_late || !life.is_wanted {
            self.abandon(room, NotCreated::Unfinished);
            return self.stop(room);
        }

        if self.expected_in(room).count() < SHARING_RELAYS
            && self.relays.keepers >= SHARING_RELAYS
            && let Some(Trouble::Failed { why, .. }) = self.trouble(room)
        {
            self.abandon(room, NotCreated::Failed(format!("at another relay, {why}")));
            return self.stop(room);
        }

        broker.reserve(room);
        if self.is_founded(room, broker) {
            broker.list_room(room);
        }
    }

    fn is_founded(&self, room: &RoomName, broker: &Broker) -> bool {
        let Some(seen) = self.lives[room].seen() else { return false };
        let has_voters = self.relays.keepers < SHARING_RELAYS
            || seen.has_several_voters()
            || self.config.broken(Mutation::WritesAlone);
        let is_copied = self.relays.keepers == 1
            || seen.safety.is_settled() && self.expected_in(room).all(|relay| self.has_copy(relay, room));
        seen.is_serving
            && has_voters
            && is_copied
            && broker.owner_of(broker.main_room()).is_some_and(|main| main.is_reserved())
    }

    pub(crate) fn abandon(&mut self, room: &RoomName, why: NotCreated) {
        // It counts as orphaned at once.
        self.life(room).draft_since = Some(Time::ZERO);
        self.actions.push(Action::Created(room.clone(), Err(why)));
    }

    pub(crate) fn pursue_deletion(&mut self, room: &RoomName, broker: &mut Broker) {
        let now = self.now;
        let status = self.status(room);
        let age_max = self.scaled(DRAFT_AGE_MAX);
        let life = self.life(room);
        life.draft_since.take_if(|_| status != Status::Draft || broker.listing(room) != Listing::Unlisted);
        life.deletes_until
            .take_if(|until| *until <= now || matches!(status, Status::Deleted | Status::Unlisted));

        // The proposal fails if the room has been listed meanwhile.
        let is_orphaned = life.draft_since.is_some_and(|since| now.since(since) >= age_max);
        if is_orphaned || life.deletes_until.is_some() {
            broker.delete_room(room);
        }
    }
}
