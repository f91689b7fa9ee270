//! Decides when a relay runs a node in which room. See `docs/decisions/0014-rooms-that-sleep.md`.
//!
//! Like the broker, [`Rooms`] has no sockets, files or clock, so that the relay and the simulator drive the same code. A driver must
//!
//! - pass [`Input::Tick`] every [`broker::TICK`], and an [`Observation`] of each running node every [`OBSERVATION_INTERVAL`];
//! - carry out the [`Action`]s in order;
//! - save [`Rooms::index`] and send [`Rooms::report`] as [`Rooms::take_changes`] says, and send the report first on every new link.

mod catalogue;
mod copying;
mod door;
mod founding;
mod index;
mod judgement;
mod life;
mod observation;
mod relays;
mod report;
#[cfg(test)]
mod tests;

pub use catalogue::{Status, Unserved};
pub use door::{Door, normalised_code};
pub use founding::NotCreated;
pub use index::{Folder, Index, Label};
pub use judgement::{Judgement, RoomRisk, Tolerance, Trouble};
pub use life::Phase;
pub use observation::Observation;
pub use report::Report;

use base::ids::{RelayId, RoomName};
use base::time::{Duration, Time, TimeoutScale};
use broker::Broker;
use life::Life;
use relays::Relays;
use std::collections::{BTreeMap, BTreeSet};

pub const OBSERVATION_INTERVAL: Duration = Duration::from_millis(200);

/// For how long a relay tries to get a majority for a deletion.
pub const DELETION_TIME_MAX: Duration = Duration::from_secs(5);

#[derive(Clone, Debug)]
pub struct Config {
    pub me: RelayId,
    /// Otherwise the relay stores nothing, and runs only observers.
    pub has_nodes: bool,
    pub rooms_max: usize,
    /// Rooms that are woken at the same time for their copies or chores.
    pub working_max: usize,
    /// A kept room sleeps after it has been unused for this long.
    pub idle_time: Duration,
    /// A sleeping room is woken this often, to scrub its blocks.
    pub chore_period: Duration,
    pub timeout_scale: TimeoutScale,
    /// A deliberate bug. It has no effect without the feature `mutations`.
    pub mutation: Option<Mutation>,
}

/// Deliberate bugs that the simulator must detect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutation {
    /// The number of failures that the cluster tolerates is that of the main room.
    ToleranceIgnoresRooms,
    /// A copy counts although its node has failed.
    FailedCopiesCount,
    /// A room with one voter is created and written to, although there are three relays.
    WritesAlone,
    /// A relay denies a room before it has heard from the others.
    DeniesUnasked,
}

impl Config {
    fn broken(&self, rule: Mutation) -> bool {
        cfg!(feature = "mutations") && self.mutation == Some(rule)
    }
}

#[derive(Debug)]
pub enum Input {
    Tick,
    /// Answered with [`Action::Created`]. The id must be random.
    Create {
        room: RoomName,
        name: String,
    },
    /// Has succeeded once the room's [`Status`] is `Deleted`.
    Delete(RoomName),
    /// Keeps the room's node running until the matching `Release`.
    Hold(RoomName, Purpose),
    Release(RoomName, Purpose),
    SetDoor(RoomName, Door),
    Report(RelayId, Box<Report>),
    Observed(RoomName, Box<Observation>),
    /// The node has ended or could not start, and its files are closed.
    Stopped {
        room: RoomName,
        failure: Option<String>,
    },
    Erased(RoomName),
    /// The relay is shutting down.
    Close,
}

/// Why a room has to be awake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// A member or a request.
    Use,
    /// It does not count as a use, so the room sleeps as soon as its chores are done.
    Backup,
}

#[derive(Debug, PartialEq)]
pub enum Action {
    /// Answered with [`Input::Stopped`] in the end. A keeper starts with its writes held.
    Start(RoomName, Role),
    /// See [`node::api::Request::HoldWrites`].
    HoldWrites(RoomName, bool),
    /// The node does not leave its cluster, so it still has its vote when it wakes.
    Stop(RoomName),
    /// Deletes the room's folder. Answered with [`Input::Erased`].
    Erase(RoomName),
    Created(RoomName, Result<(), NotCreated>),
}

/// The role of a relay's node in a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// It stores a kept room, and votes.
    Keeper,
    /// It only answers requests, and starts from nothing each time.
    Observer,
}

/// The changes that the driver has to pass on.
#[derive(Clone, Copy, Debug, Default)]
pub struct Changes {
    pub index: bool,
    pub report: bool,
    /// [`Rooms::judge`] may have another result.
    pub judgement: bool,
}

#[derive(Debug)]
pub struct Rooms {
    config: Config,
    now: Time,
    /// See [`Rooms::set_clock_lead`].
    clock_lead: Duration,
    index: Index,
    /// The rooms that had a log here at the start.
    stored: BTreeSet<RoomName>,
    /// See [`Status::Undecided`].
    undecided: BTreeSet<RoomName>,
    relays: Relays,
    /// A room that simply sleeps has none, and so costs nothing.
    lives: BTreeMap<RoomName, Life>,
    /// When to go over all rooms again.
    survey_at: Time,
    /// Since its start, this relay has had its share of every room.
    has_joined: bool,
    is_closing: bool,
    changes: Changes,
    actions: Vec<Action>,
}

impl Rooms {
    pub fn new(config: Config, mut index: Index, folders: &BTreeMap<RoomName, Folder>, now: Time) -> Rooms {
        index.compare_with(folders);
        let deleted = folders.keys().filter(|room| index.catalogue.deleted.contains(*room));
        Rooms {
            lives: deleted
                .map(|room| (room.clone(), Life { has_remains: true, ..Life::default() }))
                .collect(),
            stored: folders
                .iter()
                .filter(|(_, folder)| folder.has_log)
                .map(|(room, _)| room.clone())
                .collect(),
            undecided: BTreeSet::new(),
            relays: Relays::new(now),
            config,
            now,
            clock_lead: Duration::ZERO,
            index,
            survey_at: now,
            has_joined: false,
            is_closing: false,
            changes: Changes { index: true, report: true, judgement: true },
            actions: Vec::new(),
        }
    }

    /// `now` is the time of day, since ages outlast a restart. It must not go backwards.
    pub fn handle(&mut self, now: Time, input: Input, broker: &mut Broker) -> Vec<Action> {
        self.now = now;
        match self.take(input, broker) {
            // Every request holds and releases its room, so that must not involve the others.
            Some(room) => self.step(&room, broker),
            None => self.advance(broker),
        }
        std::mem::take(&mut self.actions)
    }

    /// How far `now` is ahead of the machine's clock, after that was set back. Doors and temporary texts follow the machine's clock.
    pub fn set_clock_lead(&mut self, lead: Duration) {
        self.clock_lead = lead;
    }

    /// Returns the room, if the input concerns no other.
    fn take(&mut self, input: Input, broker: &mut Broker) -> Option<RoomName> {
        let now = self.now;
        match input {
            Input::Hold(room, purpose) => {
                *self.life(&room).holds(purpose) += 1;
                return Some(room);
            }
            Input::Release(room, purpose) => {
                *self.life(&room).holds(purpose) -= 1;
                return Some(room);
            }
            Input::Observed(room, observation) => {
                self.life(&room).observe(*observation, now);
                return Some(room);
            }
            Input::Tick => {}
            Input::Create { room, name } => {
                self.advance(broker);
                self.create(room, name);
            }
            Input::Delete(room) => {
                self.life(&room).deletes_until = Some(now + self.scaled(DELETION_TIME_MAX))
            }
            Input::SetDoor(room, door) => _ = self.index_mut().catalogue.doors.insert(room, door),
            Input::Report(relay, report) => self.receive(relay, *report),
            Input::Stopped { room, failure } => self.stopped(&room, failure),
            Input::Erased(room) => self.life(&room).phase = Phase::Sleeping,
            Input::Close => self.is_closing = true,
        }
        None
    }

    fn advance(&mut self, broker: &mut Broker) {
        let has_new_records = broker.take_changes();
        let has_new_links = self.relays.update_links(broker);
        if has_new_links {
            self.links_changed();
        }
        if has_new_records || has_new_links || self.survey_at <= self.now {
            self.survey_at = self.now + self.config.chore_period;
            self.changes.judgement = true;
            self.update_keepers(broker);
            self.update_catalogue(broker);
            self.wake_due_rooms(broker);
            self.update_readiness(broker);
        }

        for room in self.lives.keys().cloned().collect::<Vec<RoomName>>() {
            self.step(&room, broker);
        }
    }

    pub fn take_changes(&mut self) -> Changes {
        std::mem::take(&mut self.changes)
    }

    pub fn index(&self) -> &Index {
        &self.index
    }

    fn index_mut(&mut self) -> &mut Index {
        self.changes.index = true;
        self.note_change();
        &mut self.index
    }

    fn note_change(&mut self) {
        self.changes.report = true;
        self.changes.judgement = true;
        self.survey_at = self.now;
    }

    fn life(&mut self, room: &RoomName) -> &mut Life {
        self.lives.entry(room.clone()).or_default()
    }

    fn scaled(&self, time: Duration) -> Duration {
        self.config.timeout_scale.of(time)
    }
}
