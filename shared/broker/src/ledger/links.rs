//! The relays' records of a room's invitations: which are revoked, and which member has joined with which.
//!
//! A revocation is final, like the deletion of a room. Unlike that, it cannot conflict with another decision, so it needs no
//! majority: each relay adds the records of the others to its own.

use base::ids::NodeId;
use base::limits;
use base::time::{Duration, Time};
use serde::{Deserialize, Serialize};
use session::lineage::{Lineage, LinkId, Validity};
use session::minute::Minute;
use std::collections::{BTreeMap, BTreeSet};

/// How long an expired invitation stays on record, so that it does not work again if a relay's clock is corrected.
const EXPIRED_KEPT_FOR: Duration = Duration::from_hours(24);

/// The invitations that are recorded for one member.
const GUEST_LINKS_MAX: usize = 8;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomLinks {
    /// The revoked invitations, each with the time at which it would have expired.
    revoked: BTreeMap<LinkId, Option<Minute>>,
    /// A member stays here while it is offline, so that leaving does not save it from a removal.
    guests: BTreeMap<NodeId, Guest>,
}

/// A member that has joined by invitation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Guest {
    /// When it last joined with another name or invitation.
    joined_at: Time,
    name: String,
    /// Each use of a join code gives another one, and the earlier ones stay in the browser's history.
    links: BTreeSet<Validity>,
}

/// The room has [`limits::REVOKED_LINKS_MAX`] revoked invitations. None can make way, because it would work again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooManyRevoked;

impl RoomLinks {
    pub fn is_empty(&self) -> bool {
        self.revoked.is_empty() && self.guests.is_empty()
    }

    pub fn revoked(&self) -> impl Iterator<Item = LinkId> {
        self.revoked.keys().copied()
    }

    /// Whether the invitation or one of its ancestors is revoked.
    pub fn is_revoked(&self, lineage: Lineage) -> bool {
        lineage.ids().any(|id| self.revoked.contains_key(&id))
    }

    /// The invitations with which the member has joined, except those that are revoked.
    pub fn links_of(&self, node: NodeId) -> Vec<Validity> {
        self.guests.get(&node).map(|guest| guest.links.iter().copied().collect()).unwrap_or_default()
    }

    /// The members that have joined with an invitation that is not revoked, and their names.
    pub fn guests(&self) -> impl Iterator<Item = (NodeId, &str)> {
        self.guests.iter().map(|(node, guest)| (*node, guest.name.as_str()))
    }

    /// The members that have joined with this invitation, or with one that was derived from it.
    pub fn holders(&self, id: LinkId) -> impl Iterator<Item = NodeId> {
        let holds = move |guest: &Guest| guest.links.iter().any(|link| link.lineage.contains(id));
        self.guests.iter().filter(move |(_, guest)| holds(guest)).map(|(node, _)| *node)
    }

    /// Returns the part that a backup needs. A restored room has other members.
    pub fn without_guests(&self) -> RoomLinks {
        RoomLinks { revoked: self.revoked.clone(), guests: BTreeMap::new() }
    }

    pub(crate) fn revoke(&mut self, link: Validity) -> Result<(), TooManyRevoked> {
        if self.is_revoked(link.lineage) {
            return Ok(());
        }
        if self.revoked.len() >= limits::REVOKED_LINKS_MAX {
            return Err(TooManyRevoked);
        }

        self.revoked.insert(link.id, link.until);
        self.trim_guests();
        Ok(())
    }

    pub(crate) fn knows_guest(&self, node: NodeId, name: &str, link: Validity) -> bool {
        self.guests.get(&node).is_some_and(|guest| guest.name == name && guest.links.contains(&link))
    }

    pub(crate) fn note_guest(&mut self, node: NodeId, name: &str, link: Validity, now: Time) {
        let guest = self.guests.entry(node).or_default();
        // The former record may come from a relay whose clock is ahead.
        guest.joined_at = now.max(guest.joined_at + Duration::from_micros(1));
        name.clone_into(&mut guest.name);
        guest.links.insert(link);
        self.trim_guests();
    }

    /// Adds another relay's records. Relays revoke at the same time, so together they may exceed the limit.
    pub(crate) fn merge(&mut self, other: RoomLinks) {
        for (id, until) in other.revoked {
            self.revoked.entry(id).or_insert(until);
        }
        for (node, guest) in other.guests {
            let known = self.guests.entry(node).or_default();
            if (guest.joined_at, &guest.name) > (known.joined_at, &known.name) {
                (known.joined_at, known.name) = (guest.joined_at, guest.name);
            }
            known.links.extend(guest.links);
        }
        self.trim_guests();
    }

    pub(crate) fn forget_expired(&mut self, now: Time) {
        let is_needed =
            |until: Option<Minute>| until.is_none_or(|until| now < until.time() + EXPIRED_KEPT_FOR);
        self.revoked.retain(|_, until| is_needed(*until));
        self.guests.values_mut().for_each(|guest| guest.links.retain(|link| is_needed(link.until)));
        self.trim_guests();
    }

    /// Drops the guests whose invitations are revoked, and the earliest of those beyond the limit.
    fn trim_guests(&mut self) {
        let RoomLinks { revoked, guests } = self;
        for Guest { links, .. } in guests.values_mut() {
            links.retain(|link| !link.lineage.ids().any(|id| revoked.contains_key(&id)));
            while links.len() > GUEST_LINKS_MAX {
                links.pop_last();
            }
        }
        guests.retain(|_, guest| !guest.links.is_empty());
        while guests.len() > limits::GUESTS_MAX
            && let Some((&earliest, _)) = guests.iter().min_by_key(|(_, guest)| guest.joined_at)
        {
            guests.remove(&earliest);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn link(number: usize) -> Validity {
        let [high, low] = u16::try_from(number).unwrap().to_be_bytes();
        let id = LinkId([0, 0, 0, high, low]);
        Validity { id, lineage: Lineage::root(id), until: None }
    }

    fn node(number: usize) -> NodeId {
        let mut bytes = [0; 10];
        bytes[..5].copy_from_slice(&link(number).id.0);
        NodeId::from_bytes(bytes)
    }

    #[test]
    fn at_the_limit_a_revocation_is_refused_and_none_is_forgotten() {
        let mut links = RoomLinks::default();
        for number in 0..limits::REVOKED_LINKS_MAX {
            links.revoke(link(number)).unwrap();
        }

        assert_eq!(links.revoke(link(limits::REVOKED_LINKS_MAX)), Err(TooManyRevoked));
        assert_eq!(links.revoke(link(0)), Ok(()), "it is revoked already");
        assert_eq!(links.revoked().count(), limits::REVOKED_LINKS_MAX);
    }

    #[test]
    fn beyond_the_limit_the_earliest_guest_is_forgotten() {
        let mut links = RoomLinks::default();
        for (time, number) in (0..=limits::GUESTS_MAX).rev().enumerate() {
            links.note_guest(node(number), "Ana", link(number), Time::from_millis(time as u64));
        }

        assert_eq!(links.links_of(node(limits::GUESTS_MAX)), []);
        assert_eq!(links.guests.len(), limits::GUESTS_MAX);
    }

    #[test]
    fn relays_agree_on_all_links_and_the_later_name_of_a_member_whatever_their_clocks_say() {
        let mut first = RoomLinks::default();
        first.note_guest(node(0), "Sam", link(2), Time::from_millis(9_000));
        let mut second = first.clone();
        second.note_guest(node(0), "Ana", link(1), Time::from_millis(1_000));

        second.merge(first.clone());
        first.merge(second.clone());
        assert_eq!(first, second);
        assert_eq!(first.links_of(node(0)), [link(1), link(2)]);
        assert_eq!(Vec::from_iter(first.guests()), [(node(0), "Ana")]);
    }
}
