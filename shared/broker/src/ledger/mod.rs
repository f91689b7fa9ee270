//! How the relays agree on the owner of each room. See `docs/decisions/0012-relays-agree-by-paxos.md`.
//!
//! Each room has a register that is changed by compare-and-set, as in CASPaxos ([`paxos`]). There are no requests and answers: every
//! relay reports its saved [`Records`] to all others, and acts on their reports. [`roster`] says which relays vote.
//!
//! The records also have the revoked invitations ([`links`]).

mod links;
mod paxos;
mod records;
mod roster;

pub use links::{RoomLinks, TooManyRevoked};
pub use records::{Owner, Records, RelayRecord, Stage};

use crate::{Config, Mutation};
use base::collections::{map_of, set_of};
use base::ids::{ClusterId, RelayId, RoomName};
use base::limits;
use base::time::Time;
use paxos::Proposal;
use records::Register;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug)]
pub(crate) struct Ledger {
    config: Config,
    /// The records on disk. Only these are reported, and have effect.
    saved: Records,
    /// The records to save next.
    next: Records,
    has_unsaved: bool,
    /// The last step changed nothing, and nothing has happened since. So an idle relay need not go over its rooms.
    is_at_rest: bool,
    /// What each linked relay has reported.
    peers: BTreeMap<RelayId, Reported>,
    /// This relay's status as last reported.
    status: Status,
    /// The addresses in `--join` that have not answered since the start.
    unreached: BTreeSet<String>,
    proposals: BTreeMap<RoomName, Proposal>,
    /// When this relay last promised another one's ballot.
    promised_at: BTreeMap<RoomName, Time>,
}

/// A relay's status, and its registers that have changed. `None`: it has deleted that one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Report {
    status: Status,
    registers: Vec<(RoomName, Option<Register>)>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Status {
    relays: BTreeMap<RelayId, RelayRecord>,
    linked: BTreeSet<RelayId>,
    established: bool,
    /// It has reached all addresses in its `--join`.
    has_reached_all: bool,
    round: u64,
}

impl Status {
    /// Whether the relay has saved that it is one of several. Until then it may decide alone, with a ballot that it has used before.
    fn is_of_mesh(&self) -> bool {
        self.round > 0 || self.relays.len() > 1
    }
}

#[derive(Debug, Default)]
struct Reported {
    status: Status,
    registers: BTreeMap<RoomName, Register>,
    /// Deletions that this relay has not adopted.
    deleted: BTreeSet<RoomName>,
}

impl Reported {
    /// Whether it has another cluster in the main room. Its other rooms may be copies of ours, from a backup or a recovery.
    fn is_foreign(&self, own: &Records, config: &Config) -> bool {
        let main = &config.main_room;
        let rival =
            self.registers.get(main).and_then(|theirs| own.register(main).chosen.rival(&theirs.chosen));
        rival.is_some() && !config.broken(Mutation::TrustsOtherCluster)
    }

    /// Its register for the room, if that counts here.
    fn register(&self, name: &RoomName, own: &Records, config: &Config) -> Option<Register> {
        let counts = *name == config.main_room || !self.is_foreign(own, config);
        self.registers.get(name).copied().filter(|_| counts)
    }
}

fn deletion(name: &RoomName) -> (RoomName, Option<Register>) {
    (name.clone(), Some(Register::of_deleted_room()))
}

impl Report {
    pub(crate) fn rooms(&self) -> impl Iterator<Item = &RoomName> {
        self.registers.iter().map(|(name, _)| name)
    }
}

impl Ledger {
    pub fn new(config: Config, mut records: Records, now: Time) -> Ledger {
        records.relays.entry(config.me).or_default();
        // An earlier release has saved the deletions that it voted for as owners.
        let deleted = records.rooms.extract_if(.., |_, register| register.chosen.deletes());
        records.deleted.extend(deleted.map(|(name, _)| name));
        let mut ledger = Ledger {
            unreached: set_of(config.join.iter().cloned()),
            config,
            saved: records.clone(),
            next: records,
            has_unsaved: false,
            is_at_rest: false,
            peers: BTreeMap::new(),
            status: Status::default(),
            proposals: BTreeMap::new(),
            promised_at: BTreeMap::new(),
        };
        ledger.advance(now);
        ledger.status = ledger.own_status();
        ledger
    }

    pub fn owner(&self, name: &RoomName) -> Option<Owner> {
        self.saved.register(name).chosen.owner
    }

    /// The owner that takes effect with the next save.
    pub fn next_owner(&self, name: &RoomName) -> Option<Owner> {
        self.next.register(name).chosen.owner
    }

    pub fn records(&self) -> &Records {
        &self.saved
    }

    pub fn import_deletion(&mut self, name: &RoomName) {
        self.has_unsaved |= !self.is_deleted(name);
        self.next.delete(name);
    }

    /// Changes the records of a room's invitations, and returns whether they differ now.
    pub fn change_links(&mut self, name: &RoomName, change: impl FnOnce(&mut RoomLinks)) -> bool {
        // No link opens a deleted room.
        if self.is_deleted(name) {
            return false;
        }
        let before = self.next.links.remove(name).unwrap_or_default();
        let mut links = before.clone();
        change(&mut links);

        let has_changed = links != before;
        self.has_unsaved |= has_changed;
        if !links.is_empty() {
            self.next.links.insert(name.clone(), links);
        }
        has_changed
    }

    pub fn is_deleted(&self, name: &RoomName) -> bool {
        self.next.deleted.contains(name)
    }

    /// Whether the relay had another cluster in the main room when it was last linked.
    pub fn is_foreign(&self, relay: RelayId) -> bool {
        self.next.rivals.get(&relay).is_some_and(|rooms| rooms.contains_key(&self.config.main_room))
    }

    /// Whether a linked relay has reported records that count.
    pub fn has_report_of(&self, relay: RelayId) -> bool {
        self.peers.get(&relay).is_some_and(|peer| peer.status.is_of_mesh())
    }

    pub fn is_unused(&self, cluster: ClusterId) -> bool {
        self.saved.unused.contains(&cluster)
    }

    pub fn is_full_without(&self, name: &RoomName) -> bool {
        self.next.rooms.len() >= limits::ROOMS_MAX && !self.next.rooms.contains_key(name)
    }

    /// The cluster that another relay has on disk for the room, if it differs from this relay's.
    pub fn rival(&self, relay: RelayId, name: &RoomName) -> Option<ClusterId> {
        self.saved.rivals.get(&relay)?.get(name).copied()
    }

    pub fn is_disputed(&self, name: &RoomName) -> bool {
        self.next.rivals.values().any(|rooms| rooms.contains_key(name))
    }

    pub fn has_unsaved(&self) -> bool {
        self.has_unsaved
    }

    pub fn unsaved(&self) -> &Records {
        &self.next
    }

    /// These records are on disk. Returns what the other relays need to know.
    pub fn saved(&mut self, records: Records) -> Report {
        let before = std::mem::replace(&mut self.saved, records);
        let names = set_of(before.rooms.keys().chain(self.saved.rooms.keys()));
        let changed = names.into_iter().filter(|name| before.rooms.get(*name) != self.saved.rooms.get(*name));
        let registers = changed.map(|name| (name.clone(), self.saved.rooms.get(name).copied()));
        let registers =
            registers.chain(self.saved.deleted.difference(&before.deleted).map(deletion)).collect();
        self.status = self.own_status();
        self.note_changes();
        Report { status: self.status.clone(), registers }
    }

    pub fn whole_report(&self) -> Report {
        let registers = self.saved.rooms.iter().map(|(name, register)| (name.clone(), Some(*register)));
        Report {
            status: self.status.clone(),
            registers: registers.chain(self.saved.deleted.iter().map(deletion)).collect(),
        }
    }

    /// A report if the status has changed since the last one.
    pub fn status_report(&mut self) -> Option<Report> {
        let status = Some(self.own_status()).filter(|status| *status != self.status)?;
        self.status = status.clone();
        Some(Report { status, registers: Vec::new() })
    }

    fn own_status(&self) -> Status {
        let Records { relays, established, round, .. } = &self.saved;
        Status {
            relays: relays.clone(),
            linked: set_of(self.peers.keys().copied()),
            established: *established,
            has_reached_all: self.unreached.is_empty(),
            round: *round,
        }
    }

    pub fn receive(&mut self, relay: RelayId, Report { status, registers }: Report) {
        self.is_at_rest = false;
        let reported = self.peers.entry(relay).or_default();
        reported.status = status;
        for (name, register) in registers {
            match register.filter(|_| !self.next.deleted.contains(&name)) {
                Some(register) if register.chosen.deletes() => {
                    reported.deleted.insert(name.clone());
                    reported.registers.remove(&name)
                }
                // Relays create rooms at the same time, so together they may exceed the limit a little.
                Some(register) if reported.registers.len() < 2 * limits::ROOMS_MAX => {
                    reported.registers.insert(name, register)
                }
                _ => reported.registers.remove(&name),
            };
        }
    }

    pub fn unlink(&mut self, relay: RelayId) {
        self.is_at_rest = false;
        self.peers.remove(&relay);
    }

    /// Takes every step that the reports allow.
    pub fn advance(&mut self, now: Time) {
        self.update_roster(now);
        let Records { relays, established, round, .. } = &self.saved;
        let has_same_roster =
            (relays, *established, *round) == (&self.next.relays, self.next.established, self.next.round);
        if self.is_at_rest && has_same_roster && !self.has_unsaved {
            return;
        }
        let reported = self.peers.values().flat_map(|peer| peer.registers.keys());
        let mut names = set_of(reported.chain(self.proposals.keys()).cloned());
        // The main room comes first, because it decides whose other rooms count.
        if let Some(main) = names.take(&self.config.main_room) {
            self.advance_room(&main, now);
        }
        self.adopt_deletions();
        for name in &names {
            self.advance_room(name, now);
        }

        // The proposer of a deletion may have died after acknowledging it. Any proposal finishes what a majority has accepted.
        let undecided = self.next.rooms.iter().filter(|(_, register)| register.accepted.deletes());
        let undecided: Vec<RoomName> = undecided.map(|(name, _)| name.clone()).collect();
        for name in &undecided {
            self.propose(name, self.next_owner(name), now);
        }

        self.note_rivals();
        self.delete_free_rooms();
        self.note_changes();
        self.is_at_rest = !self.has_unsaved && self.proposals.is_empty() && undecided.is_empty();
    }

    fn advance_room(&mut self, name: &RoomName, now: Time) {
        if !self.is_deleted(name) {
            self.absorb(name, now);
            self.pursue(name, now);
            self.learn(name);
        }
        if self.is_deleted(name) {
            self.proposals.remove(name);
            for peer in self.peers.values_mut() {
                peer.registers.remove(name);
            }
        }
    }

    fn adopt_deletions(&mut self) {
        for peer in self.peers.values_mut() {
            if peer.status.is_of_mesh() && !peer.is_foreign(&self.next, &self.config) {
                for name in std::mem::take(&mut peer.deleted) {
                    self.next.delete(&name);
                }
            }
        }
    }

    /// Keeps a record of each relay with another cluster, until it has the same or is removed.
    fn note_rivals(&mut self) {
        for (relay, peer) in &self.peers {
            let rival = |(name, reported): (&RoomName, &Register)| {
                Some((name.clone(), self.next.register(name).chosen.rival(&reported.chosen)?))
            };
            let rooms = map_of(peer.registers.iter().filter_map(rival));
            self.next.rivals.insert(*relay, rooms);
        }
        let others = set_of(self.others());
        self.next.rivals.retain(|relay, rooms| !rooms.is_empty() && others.contains(relay));
    }

    fn note_changes(&mut self) {
        self.is_at_rest = false;
        self.has_unsaved = self.next != self.saved;
    }
}
