//! Which relays exist, and whose votes count.
//!
//! A decision needs the votes of more than half of the known relays. A new relay may stand in for one that lost its disk, so it votes
//! only once it is *established*: it has the records of enough others to know every earlier decision.

use super::records::RelayRecord;
use super::{Ledger, Reported};
use crate::Mutation;
use base::collections::set_of;
use base::ids::RelayId;
use base::limits;
use base::time::{Duration, Time};
use std::collections::BTreeMap;

const HOUR: Duration = Duration::from_secs(60 * 60);

/// A relay that has not been heard of for this long is removed.
const AWAY_MAX: Duration = HOUR.saturating_mul(7 * 24);

/// How long a removed relay is remembered, so that another relay's older record does not bring it back.
const REMOVED_MAX: Duration = HOUR.saturating_mul(30 * 24);

fn present(relays: &BTreeMap<RelayId, RelayRecord>) -> impl Iterator<Item = (RelayId, &RelayRecord)> {
    relays.iter().filter(|(_, record)| !record.removed).map(|(relay, record)| (*relay, record))
}

impl Ledger {
    /// All known relays, including this one.
    pub fn relays(&self) -> impl Iterator<Item = (RelayId, &RelayRecord)> {
        present(&self.next.relays)
    }

    pub(super) fn others(&self) -> impl Iterator<Item = RelayId> {
        self.relays().map(|(relay, _)| relay).filter(|relay| *relay != self.config.me)
    }

    /// The relays' addresses for members. Empty for a relay that has always been alone: its members know where it is.
    pub fn addresses(&self) -> Vec<String> {
        let relays = self.relays().filter(|_| self.next.is_of_mesh());
        let addresses =
            relays.filter_map(|(_, record)| record.public.clone().or_else(|| record.address.clone()));
        set_of(addresses).into_iter().collect()
    }

    pub fn unreached(&self) -> Vec<String> {
        self.unreached.iter().cloned().collect()
    }

    /// The relay counts from now on, although its own record has yet to arrive.
    pub fn reached(&mut self, address: &str, relay: RelayId, now: Time) {
        // Older than any record that a running relay has of itself, even if its clock is a day behind.
        let seen = Time::ZERO + now.since(Time::ZERO + 24 * HOUR);
        let record = RelayRecord { seen, address: Some(address.to_owned()), ..RelayRecord::default() };
        self.next.relays.entry(relay).or_insert(record);
        self.unreached.remove(address);
    }

    pub fn set_address(&mut self, address: Option<String>, public: Option<String>, now: Time) {
        let own = self.next.relays.entry(self.config.me).or_default();
        if (&own.address, &own.public) != (&address, &public) {
            *own = RelayRecord { address, public, ..renewed(own, now) };
            self.note_changes();
        }
    }

    /// Whether this relay has never decided with others, and has none to wait for.
    pub fn is_alone(&self) -> bool {
        let has_history = || !self.next.unused.is_empty() || self.next.owners().next().is_some();
        // An empty relay that has reached only itself may have lost its disk, and be known to others that are not in its `--join`.
        let is_first =
            || self.config.join.is_empty() || has_history() || self.config.broken(Mutation::OwnLinkFounds);
        let awaits_nobody = self.next.established || (self.unreached.is_empty() && is_first());
        !self.next.is_of_mesh() && awaits_nobody
    }

    /// Whether this relay, or a linked one, takes part in decisions.
    pub fn is_voting(&self, relay: RelayId) -> bool {
        match self.peers.get(&relay) {
            Some(peer) => peer.status.established,
            None => relay == self.config.me && (self.saved.established || self.is_alone()),
        }
    }

    pub fn can_decide(&self) -> bool {
        self.is_alone()
            || self.is_majority(usize::from(self.saved.established) + self.established_peers().count())
    }

    pub(super) fn is_majority(&self, votes: usize) -> bool {
        votes > self.relays().count() / 2 || votes > 0 && self.config.broken(Mutation::ConfirmsUnrecorded)
    }

    pub(super) fn established_peers(&self) -> impl Iterator<Item = &Reported> {
        self.others().filter_map(|relay| self.peers.get(&relay)).filter(|peer| peer.status.established)
    }

    /// Whether a relay is running, since another is linked to it, but this one is not: it cannot see that relay's members.
    pub fn misses_a_link(&self) -> bool {
        self.others().any(|relay| !self.peers.contains_key(&relay) && self.is_running(relay))
    }

    fn is_running(&self, relay: RelayId) -> bool {
        relay == self.config.me
            || self.peers.contains_key(&relay)
            || self.peers.values().any(|peer| peer.status.linked.contains(&relay))
    }

    pub fn remove(&mut self, relay: RelayId) -> bool {
        let is_running = self.is_running(relay);
        let record = self.next.relays.get_mut(&relay).filter(|record| !record.removed && !is_running);
        record.map(|record| record.removed = true).is_some()
    }

    pub(super) fn update_roster(&mut self, now: Time) {
        // A relay that has stored data alone has seen every decision so far.
        let has_data = || self.next.rooms.values().any(|register| register.chosen.kept().is_some());
        self.next.established |= self.others().next().is_none() && has_data();
        self.merge_rosters(now);
        self.remove_lost(now);
        self.next.established |= self.has_caught_up();
    }

    fn merge_rosters(&mut self, now: Time) {
        let (me, next) = (self.config.me, &mut self.next);
        let mut own = next.relays.get(&me).cloned().unwrap_or_default();
        for status in self.peers.values().map(|peer| &peer.status) {
            next.round = next.round.max(status.round);
            for (relay, record) in &status.relays {
                let is_full = next.relays.len() >= 4 * limits::RELAYS_MAX;
                match next.relays.get_mut(relay) {
                    // The others have decided without this relay's vote.
                    Some(_) if *relay == me && *record > own => {
                        own = renewed(&RelayRecord { seen: record.seen, ..own }, now);
                        next.established &= !record.removed;
                    }
                    Some(known) if *record > *known => known.clone_from(record),
                    Some(_) => {}
                    None if is_forgotten(record, now) || is_full => {}
                    None => drop(next.relays.insert(*relay, record.clone())),
                }
            }
        }
        next.relays.insert(me, if now.since(own.seen) >= HOUR { renewed(&own, now) } else { own });
    }

    /// Removes relays whose address another has taken, as after the loss of a disk, and those that have been away for long.
    fn remove_lost(&mut self, now: Time) {
        // Running relays may share an address too, behind one name or in containers. These must not remove each other in a partition.
        let has_successor = |relay: RelayId, record: &RelayRecord| {
            let shares =
                |(id, other): &(RelayId, &RelayRecord)| *id != relay && other.address == record.address;
            let sharing: Vec<RelayId> = self.relays().filter(shares).map(|(id, _)| id).collect();
            record.address.is_some() && matches!(sharing[..], [only] if self.peers.contains_key(&only))
        };
        // Without a majority, it is this relay that has been away.
        let is_overdue = |record: &RelayRecord| now.since(record.seen) >= AWAY_MAX && self.can_decide();
        let lost = self.relays().filter(|(relay, record)| {
            has_successor(*relay, record) || is_overdue(record) && !self.next.rivals.contains_key(relay)
        });
        for relay in lost.map(|(relay, _)| relay).collect::<Vec<RelayId>>() {
            self.remove(relay);
        }
        self.next.relays.retain(|_, record| !is_forgotten(record, now));
    }

    /// Whether this relay has the records of most established relays, or of all relays there are, as at the first start.
    fn has_caught_up(&self) -> bool {
        let known = set_of(self.relays().map(|(relay, _)| relay));
        let knows_me =
            |peer: &&Reported| present(&peer.status.relays).any(|(relay, _)| relay == self.config.me);
        let agrees = |Reported { status, .. }: &Reported| {
            status.has_reached_all
                && present(&status.relays).map(|(relay, _)| relay).eq(known.iter().copied())
        };
        let has_all = self.next.is_of_mesh()
            && self.unreached.is_empty()
            && self.others().all(|relay| self.peers.get(&relay).is_some_and(agrees));
        has_all || self.established_peers().filter(knows_me).count() > self.others().count() / 2
    }
}

/// A record that is later than this one, even if the clock has gone back.
fn renewed(record: &RelayRecord, now: Time) -> RelayRecord {
    RelayRecord { seen: now.max(record.seen + Duration::from_micros(1)), removed: false, ..record.clone() }
}

fn is_forgotten(record: &RelayRecord, now: Time) -> bool {
    record.removed && now.since(record.seen) >= REMOVED_MAX
}
