//! The promises made to clients about each kept room, and their checks.

use super::{Keeping, KeptRooms};
use base::ids::{DocumentId, Hash, NodeId, RoomName};
use base::limits;
use broker::Listing;
use bytes::Bytes;
use node::BlockName;
use node::founding::RecoveredState;
use node::state_machine::State;
use raft::Payload;
use rooms::Status;
use simulation::checker::{RoomViolation, Violation};
use simulation::disk::Disk;
use std::collections::{BTreeMap, BTreeSet};

pub const ERASURE: &str = "the erasure of a deleted essay";

#[derive(Clone, Default)]
pub(super) struct Promise {
    pub fate: Fate,
    /// After a restore, only one relay knows the room at first.
    pub is_listed: bool,
    pub essays: BTreeSet<Essay>,
    pub erased: BTreeSet<Essay>,
    /// The machines whose disks have accepted the room's deletion.
    pub deleted_on: BTreeSet<usize>,
}

#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Fate {
    #[default]
    Kept,
    /// A client has asked for its deletion.
    Doubtful,
    Deleted,
}

/// Its name and its content follow from its id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Essay(pub DocumentId);

impl Essay {
    pub fn name(self) -> String {
        format!("essay {}", self.0)
    }

    pub fn content(self) -> Bytes {
        format!("the words of {}", self.name()).into()
    }

    pub fn block(self) -> BlockName {
        BlockName::Content(Hash::of(&self.content()))
    }

    pub fn is_recoverable_from(self, disk: &Disk) -> bool {
        disk.holds(self.block()) && state_on(disk).machine.state().documents.contains_key(&self.0)
    }

    fn has_trace_on(self, disk: &Disk) -> bool {
        let commands = disk.log().entries.iter().filter_map(|entry| match &entry.payload {
            Payload::Command(bytes) => Some(bytes),
            Payload::Noop | Payload::Membership(_) => None,
        });
        let mut records = commands.chain(disk.log().snapshot.iter().map(|snapshot| &snapshot.data));
        disk.holds(self.block()) || records.any(|bytes| String::from_utf8_lossy(bytes).contains(&self.name()))
    }
}

impl Promise {
    /// For a cluster that is founded on this state.
    pub fn of(state: &State) -> Promise {
        Promise { essays: state.documents.keys().copied().map(Essay).collect(), ..Promise::default() }
    }
}

impl KeptRooms {
    /// The rooms that must exist.
    pub(super) fn living(&self) -> Vec<RoomName> {
        self.promises
            .iter()
            .filter(|(_, promise)| promise.fate == Fate::Kept)
            .map(|(room, _)| room.clone())
            .collect()
    }

    /// The room's intact folders.
    pub(super) fn disks(&self, room: &RoomName) -> BTreeMap<NodeId, &Disk> {
        let keepers =
            self.keepers.iter().filter(|(_, keeper)| keeper.room == *room && !keeper.has_damaged_log);
        keepers.map(|(node, _)| (*node, &self.engine.members[node].disk)).collect()
    }

    /// Checks that every room can still elect a leader, and has all its essays.
    pub fn check_survival(&self) -> Result<(), Violation> {
        for room in self.living() {
            let disks = self.disks(&room);
            let could_lead = |disk: &&Disk| {
                let voters = state_on(disk).membership.voters;
                2 * voters.iter().filter(|voter| disks.contains_key(voter)).count() > voters.len()
            };
            let is_stored = |essay: &Essay| disks.values().any(|disk| disk.holds(essay.block()));
            if !disks.values().any(could_lead) || !self.promises[&room].essays.iter().all(is_stored) {
                return Err(Violation::Room(room, RoomViolation::Wiped));
            }
        }
        Ok(())
    }
}

pub(super) fn state_on(disk: &Disk) -> RecoveredState {
    RecoveredState::read(disk.log()).expect("this program has written it")
}

impl Keeping<'_> {
    /// Checks what the relays have decided.
    pub(super) fn check_rooms(&mut self) -> Result<(), Violation> {
        for (machine, relay) in
            self.relays.all.iter().enumerate().filter(|(machine, _)| Some(*machine) != self.rival)
        {
            for (room, promise) in &mut self.kept.promises {
                if relay.disk.has_accepted_deletion(room) {
                    promise.deleted_on.insert(machine);
                }
                let Some(broker) = &relay.broker else { continue };
                promise.is_listed |= broker.listing(room) == Listing::Listed;
                if promise.fate == Fate::Kept && broker.listing(room) == Listing::Deleted {
                    return Err(Violation::Room(room.clone(), RoomViolation::Destroyed));
                }
                if self.kept.mistaken.is_some() && broker.cluster_of(room) == self.kept.mistaken {
                    return Err(Violation::Room(room.clone(), RoomViolation::Taken));
                }
            }
        }
        Ok(())
    }

    /// One of so many `relays` has acknowledged the deletion.
    pub(super) fn room_deleted(&mut self, room: &RoomName, relays: usize) -> Result<(), Violation> {
        let Some(promise) = self.kept.promises.get_mut(room) else { return Ok(()) };
        promise.fate = Fate::Deleted;
        self.kept.acknowledged += 1;
        if promise.deleted_on.len() <= relays / 2 {
            return Err(Violation::Room(room.clone(), RoomViolation::DeletedAlone));
        }
        Ok(())
    }

    /// What the rooms still have to achieve after the faults.
    pub fn missing(&self) -> Option<String> {
        for (machine, rooms) in self.running() {
            let judgement = rooms.judge();
            let is_weak = judgement.weakest.as_ref().is_some_and(|(tolerance, _)| tolerance.machines == 0);
            if rooms.awake() > 0 || !judgement.troubles.is_empty() || is_weak || rooms.unready().is_some() {
                return Some(format!(
                    "safe and sleeping rooms at relay {machine}, where {} are awake: {judgement:?}",
                    rooms.awake()
                ));
            }
            if let Some(room) =
                self.kept.hosts[&machine].folders.keys().find(|room| rooms.status(room) != Status::Kept)
            {
                return Some(format!("the removal of the folder of {room} at relay {machine}"));
            }
        }
        self.kept.promises.iter().find_map(|(room, promise)| self.missing_in(room, promise))
    }

    fn missing_in(&self, room: &RoomName, promise: &Promise) -> Option<String> {
        let is_everywhere = |status| self.running().all(|(_, rooms)| rooms.status(room) == status);
        if promise.fate != Fate::Kept && is_everywhere(Status::Deleted) {
            return None;
        }
        if promise.fate == Fate::Deleted || !is_everywhere(Status::Kept) {
            return Some(format!("the same fate of {room} at all relays"));
        }

        let disks = self.kept.disks(room);
        let has_copies =
            |essay: &Essay| disks.values().filter(|disk| disk.holds(essay.block())).count() >= limits::COPIES;
        let lists_all =
            |disk: &&Disk| Promise::of(state_on(disk).machine.state()).essays.is_superset(&promise.essays);
        if !promise.essays.iter().all(has_copies) || !disks.values().all(lists_all) {
            return Some(format!("three copies of each essay of {room}"));
        }
        let has_traces =
            promise.erased.iter().any(|essay| disks.values().any(|disk| essay.has_trace_on(disk)));
        has_traces.then(|| format!("{ERASURE} of {room}"))
    }

    pub fn dump_state(&mut self) {
        for (machine, host) in &self.kept.hosts {
            self.transcript
                .line(self.kept.engine.now, || format!("== the rooms of relay {machine}: {:?}", host.rooms));
        }
    }
}
