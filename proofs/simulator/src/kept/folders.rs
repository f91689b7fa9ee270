//! The operator's actions and the faults that affect the folders of kept rooms.

use super::promises::{Essay, Fate, Promise, state_on};
use super::{Keeper, Keeping, KeptRooms};
use base::ids::{ClusterId, NodeId, RoomName};
use base::time::Duration;
use node::founding::{RecoveredState, founder};
use node::wire::session::{Claim, Eligibility, Kind, Profile};
use node::{Persist, PersistSequence};
use rooms::{Index, Input, Label, Phase, Purpose};
use simulation::disk::{Disk, Log};
use simulation::local_clock::WallClock;
use simulation::member::Member;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Default)]
pub struct RoomsBackup {
    states: BTreeMap<RoomName, RecoveredState>,
    deleted: BTreeSet<RoomName>,
}

impl KeptRooms {
    /// The node in this folder, which is created if necessary.
    pub(super) fn folder(&mut self, machine: usize, room: &RoomName) -> NodeId {
        if let Some(node) = self.node_in(machine, room) {
            return node;
        }
        let node = NodeId::random(&mut self.engine.rng);
        let profile = Profile {
            domain: machine as u64 + 1,
            eligibility: Eligibility::AtOnce,
            reserves: true,
            ..Profile::new(format!("relay {machine}"), Kind::Server)
        };
        self.engine
            .members
            .insert(node, Member::new(node, profile, WallClock::ahead_by(Duration::ZERO), Disk::default()));
        let keeper = Keeper {
            machine,
            room: room.clone(),
            attempt: Default::default(),
            connection: None,
            succession: None,
            has_damaged_log: false,
        };
        self.keepers.insert(node, keeper);
        self.host(machine).folders.insert(room.clone(), node);
        node
    }

    fn disk(&mut self, node: NodeId) -> &mut Disk {
        &mut self.engine.members.get_mut(&node).expect("every folder has a disk").disk
    }

    /// Makes a stopped node the only member of a new cluster.
    fn found(&mut self, node: NodeId, known: RecoveredState) -> ClusterId {
        let cluster = ClusterId::random(&mut self.engine.rng);
        let sequence = PersistSequence::default();
        self.engine.durability.forgives_all(node);
        let disk = self.disk(node);
        disk.edit(|log| *log = Log::default());
        disk.write(Persist {
            sequence,
            operations: founder(node, cluster, known.machine, known.last).into(),
        });
        disk.sync(sequence).expect("only real stores fail");
        cluster
    }

    /// The state in a folder, unless `wordraft recover` would refuse it or warn of a loss.
    fn recoverable(&self, machine: usize, room: &RoomName) -> Option<RecoveredState> {
        let disk = &self.engine.members[&self.node_in(machine, room)?].disk;
        let known = state_on(disk);
        let is_whole = known.machine.state().documents.keys().all(|id| disk.holds(Essay(*id).block()));
        (is_whole && known.membership.voters.len() > 1).then_some(known)
    }

    /// `wordraft recover` on one folder. Returns the former cluster and the new one.
    fn succeed(&mut self, machine: usize, room: &RoomName, is_mistake: bool) -> Option<[ClusterId; 2]> {
        let known = self.recoverable(machine, room)?;
        let node = self.node_in(machine, room)?;
        let former = self.disk(node).cluster()?;
        let voters = known.membership.all_voters();
        if !is_mistake {
            self.promises.insert(room.clone(), Promise::of(known.machine.state()));
        }
        let cluster = self.found(node, known);
        self.keeper(node).succession = Some(Claim::Successor { cluster, former, voters });
        self.host(machine).modified.insert(room.clone());
        Some([former, cluster])
    }

    pub fn back_up(&self) -> RoomsBackup {
        let latest = |room: RoomName| {
            let states = self.disks(&room).into_values().map(state_on);
            Some((room, states.max_by_key(|known| (known.last.term, known.last.index))?))
        };
        let deleted = self.promises.iter().filter(|(_, promise)| promise.fate == Fate::Deleted);
        RoomsBackup {
            states: self.living().into_iter().filter_map(latest).collect(),
            deleted: deleted.map(|(room, _)| room.clone()).collect(),
        }
    }

    /// All machines are empty and stopped.
    pub fn restore(&mut self, machine: usize, main: ClusterId, RoomsBackup { states, deleted }: RoomsBackup) {
        self.promises = deleted
            .iter()
            .map(|room| (room.clone(), Promise { fate: Fate::Deleted, ..Promise::default() }))
            .collect();
        let labels = states
            .keys()
            .map(|room| (room.clone(), Label { created_at: self.engine.now, ..Label::default() }));
        self.host(machine).saved = Index::restored(main, labels.collect(), deleted);
        for (room, known) in states {
            let node = self.folder(machine, &room);
            let promise = Promise::of(known.machine.state());
            for essay in &promise.essays {
                let disk = self.disk(node);
                disk.put(essay.block(), essay.content())
                    .and_then(|()| disk.sync_block(essay.block()))
                    .expect("the block is whole");
            }
            self.found(node, known);
            self.promises.insert(room, promise);
        }
    }

    /// Chooses the room for a procedure. `false` if there is none.
    pub fn choose_patient(&mut self) -> bool {
        self.patient = self.pick(self.living());
        self.patient.is_some()
    }
}

impl Keeping<'_> {
    pub(super) fn remove_folder(&mut self, machine: usize, room: &RoomName) {
        if let Some(node) = self.kept.host(machine).folders.remove(room) {
            self.end_node(node, None);
            self.kept.engine.members.remove(&node);
            self.kept.keepers.remove(&node);
        }
    }

    /// The machine is stopped.
    pub fn wipe(&mut self, machine: usize) {
        for room in self.kept.host(machine).folders.clone().keys() {
            self.remove_folder(machine, room);
        }
        self.kept.hosts.remove(&machine);
    }

    /// The rooms that a stopped relay has heard of, and has not deleted.
    fn known_rooms(&mut self, machine: usize) -> BTreeSet<RoomName> {
        let records = &self.relays.all[machine].disk;
        let host = self.kept.host(machine);
        let known =
            host.saved.labels().map(|(room, _)| room).chain(host.folders.keys()).chain(records.listed());
        known.filter(|room| !records.deleted().contains(*room)).cloned().collect()
    }

    pub fn can_recover_relay(&mut self, machine: usize) -> bool {
        self.known_rooms(machine).iter().all(|room| self.kept.recoverable(machine, room).is_some())
    }

    /// `wordraft recover` on the folder of a stopped relay.
    pub fn recover_relay(&mut self, machine: usize, is_mistake: bool) {
        if !is_mistake {
            self.kept.promises.clear();
        }
        let rooms = self.known_rooms(machine);
        for room in &rooms {
            if let Some([former, cluster]) = self.kept.succeed(machine, room, is_mistake) {
                self.relays.all[machine].disk.recover(room, cluster, former);
            }
        }
        self.kept.host(machine).saved.recover(&rooms);
    }

    /// `wordraft recover` on the patient's folder, at a stopped relay. Unless that is a mistake, all its other folders are lost.
    pub fn recover_room(&mut self, machine: usize, is_mistake: bool) -> Option<()> {
        let room = self.kept.patient.take()?;
        let [_, cluster] = self.kept.succeed(machine, &room, is_mistake)?;
        self.note(|| format!("{room} is recovered at relay {machine}"));
        if is_mistake {
            self.kept.mistaken = Some(cluster);
        } else {
            self.end_visits(&room);
            for other in (0..self.relays.all.len()).filter(|other| *other != machine) {
                self.remove_folder(other, &room);
            }
        }
        self.kept.patient = Some(room);
        Some(())
    }

    /// Damages the patient's log, which a backup then brings to light. `false` while the room could not be woken.
    pub fn damage_log(&mut self, machine: usize) -> bool {
        let Some(room) = self.kept.patient.clone() else { return true };
        if self.kept.rooms_at(machine).is_none_or(|rooms| rooms.phase(&room) == Phase::Stopping) {
            return false;
        }

        let node = self.kept.folder(machine, &room);
        self.note(|| format!("the log of {room} is damaged at relay {machine}"));
        self.kept.keeper(node).has_damaged_log = true;
        self.end_node(node, Some("its disk has failed".to_owned()));
        self.wake(machine, room);
        true
    }

    fn wake(&mut self, machine: usize, room: RoomName) {
        self.input(machine, Input::Hold(room.clone(), Purpose::Backup));
        self.input(machine, Input::Release(room, Purpose::Backup));
    }

    /// Does what the status advises for the patient. `true` once it is well.
    pub fn repair(&mut self, machine: usize) -> bool {
        let Some(room) = self.kept.patient.clone() else { return true };
        let Some(rooms) = self.kept.rooms_at(machine) else {
            return true;
        };
        if rooms.failure(&room).is_some() {
            self.remove_folder(machine, &room);
            self.wake(machine, room);
            return false;
        }
        let is_well =
            rooms.can_decide() && rooms.judge().troubles.iter().all(|(_, troubled)| *troubled != room);
        self.kept.patient.take_if(|_| is_well);
        is_well
    }

    /// Deletes a room in the copy that was recovered by mistake.
    pub fn delete_at_rival(&mut self) {
        if let Some((machine, room)) = self.rival.zip(self.kept.pick(self.kept.living())) {
            self.input(machine, Input::Delete(room));
        }
    }
}
