//! Changes a room's register by compare-and-set: the two phases of Paxos, for a proposer, an acceptor and a learner.

use super::Ledger;
use super::records::{Ballot, LONE_ROUND_MAX, Owner, Register, Version};
use crate::Mutation;
use base::ids::RoomName;
use base::time::{Duration, Time};

/// A proposal that takes longer is given up. The broker makes a new one if it is still needed.
const PROPOSAL_TIME_MAX: Duration = Duration::from_secs(3);

/// How long a relay leaves a room to another's unfinished proposal, so that two do not keep displacing each other.
const YIELD_TIME: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug)]
pub(super) struct Proposal {
    ballot: Ballot,
    expected: Option<Owner>,
    wanted: Option<Owner>,
    since: Time,
}

impl Ledger {
    /// Tries to replace the room's saved owner. Does nothing if that is not possible now.
    pub fn propose(&mut self, name: &RoomName, wanted: Option<Owner>, now: Time) {
        let register = self.next.register(name);
        let is_contested = register.promised > register.chosen.ballot
            && self.promised_at.get(name).is_some_and(|at| now.since(*at) < YIELD_TIME);
        if self.is_deciding(name) || is_contested || self.is_deleted(name) {
            return;
        }
        let by = Some(self.config.me);
        if self.is_alone() || self.peers.is_empty() && self.config.broken(Mutation::FoundsUnasked) {
            self.next.rooms.remove(name);
            if wanted.is_some() {
                self.next.choose(name, Version::lone(wanted, by));
            }
        } else if self.can_decide() {
            self.next.round = self.next.round.max(LONE_ROUND_MAX) + 1;
            let ballot = Ballot { round: self.next.round, by };
            self.next.rooms.entry(name.clone()).or_default().promised = ballot;
            let expected = register.chosen.owner;
            self.proposals.insert(name.clone(), Proposal { ballot, expected, wanted, since: now });
        }
        self.note_changes();
    }

    /// Accepts an owner with data for a free room, at a new relay that cannot decide yet. The others accept it, too, before they may vote,
    /// so their first proposal continues from it. If several relays have one, the highest ballot wins.
    pub fn nominate(&mut self, name: &RoomName, owner: Owner) {
        // As a successor, it would replace a living cluster without any relay having checked that this is lost.
        let version = Version::lone(Some(Owner { former: None, ..owner }), Some(self.config.me));
        let is_new = !self.next.established && self.next.register(name) == Register::default();
        if is_new && version.kept().is_some() && !self.config.broken(Mutation::LinksUnrecorded) {
            let register = Register { promised: version.ballot, accepted: version, ..Register::default() };
            self.next.rooms.insert(name.clone(), register);
            self.note_changes();
        }
    }

    pub fn is_deciding(&self, name: &RoomName) -> bool {
        self.proposals.contains_key(name)
            || self.next.register(name).chosen != self.saved.register(name).chosen
    }

    /// The acceptor: takes over what the others have chosen, accepted and promised.
    pub(super) fn absorb(&mut self, name: &RoomName, now: Time) {
        let peers = self.peers.values().filter(|peer| peer.status.is_of_mesh());
        for peer in peers {
            let Some(reported) = peer.register(name, &self.next, &self.config) else { continue };
            let own = self.next.register(name);
            // A cluster on disk yields only to a decision that this relay has voted for. Otherwise an operator has to choose.
            // The ballots may differ, since a proposal that has timed out is repeated.
            let has_voted = own.accepted.owner == reported.chosen.owner
                || self.config.broken(Mutation::AdoptsAnySuccessor);
            // Without a majority, a kept room changes its cluster only together with the main room.
            let is_of_majority = has_voted || own.chosen.owner.is_some_and(Owner::is_listed);
            if own.chosen.rival(&reported.chosen).is_some() && !is_of_majority {
                continue;
            }
            if reported.chosen.replaces(&own.chosen) {
                self.next.choose(name, reported.chosen);
            }
            let own = self.next.rooms.entry(name.clone()).or_default();
            if reported.accepted.ballot >= own.promised && reported.accepted.ballot > own.accepted.ballot {
                own.accepted = reported.accepted;
            }
            if reported.promised > own.promised {
                own.promised = reported.promised;
                self.promised_at.insert(name.clone(), now);
            }
        }
    }

    /// The proposer: once a majority has promised, continues from the latest version that any of them has accepted.
    pub(super) fn pursue(&mut self, name: &RoomName, now: Time) {
        let Some(&Proposal { ballot, expected, wanted, since }) = self.proposals.get(name) else { return };
        let own = self.next.register(name);
        if own.promised != ballot || own.chosen.ballot >= ballot || now.since(since) >= PROPOSAL_TIME_MAX {
            self.proposals.remove(name);
            return;
        }
        let promises: Vec<Register> = self.votes(name).filter(|vote| vote.promised == ballot).collect();
        // The promise must be on this relay's disk, or a restart could use the ballot again.
        let is_promised = self.saved.register(name).promised == ballot && self.is_majority(promises.len());
        if own.accepted.ballot == ballot || !is_promised {
            return;
        }
        let accepted = promises.iter().map(|promise| promise.accepted).max_by_key(|version| version.ballot);
        let latest = accepted.filter(|version| version.replaces(&own.chosen)).unwrap_or(own.chosen);
        let owner = if latest.owner == expected { wanted } else { latest.owner };
        self.next.rooms.entry(name.clone()).or_default().accepted = Version { ballot, owner };
    }

    /// The learner: a version that a majority has accepted is chosen.
    pub(super) fn learn(&mut self, name: &RoomName) {
        let own = self.next.register(name);
        let accepts = self.votes(name).filter(|vote| vote.accepted == own.accepted).count();
        if self.is_majority(accepts) && own.accepted.replaces(&own.chosen) {
            self.next.choose(name, own.accepted);
        }
    }

    /// The saved registers of the relays whose votes count.
    fn votes(&self, name: &RoomName) -> impl Iterator<Item = Register> {
        let own = self.saved.established.then(|| self.saved.register(name));
        let others =
            self.established_peers().filter_map(move |peer| peer.register(name, &self.next, &self.config));
        own.into_iter().chain(others)
    }

    /// Deletes the register of a free room once all relays know that it is free. Until then, one could bring back its last owner.
    pub(super) fn delete_free_rooms(&mut self) {
        if self.others().all(|relay| self.peers.contains_key(&relay)) {
            let Ledger { next, saved, peers, .. } = self;
            let is_free = |it: &Register| it.chosen.owner.is_none() && it.promised == it.chosen.ballot;
            next.rooms.retain(|name, own| {
                let others = peers.values().map(|peer| &peer.registers);
                let mut all = others.chain([&saved.rooms]).filter_map(|registers| registers.get(name));
                // A relay without the register has deleted it, unless its reports are so late that those of the last owner are yet to come.
                let are_current = peers.values().all(|peer| peer.status.round >= own.promised.round);
                !(is_free(own) && are_current && all.all(|register| register == own))
            });
        }
        self.promised_at.retain(|name, _| self.next.rooms.contains_key(name));
    }
}
