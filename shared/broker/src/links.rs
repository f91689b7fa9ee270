//! Ends the connections of invitations that are revoked or have expired, and tells the other relays and the servers of revocations.

use crate::ledger::{RoomLinks, TooManyRevoked};
use crate::room::Room;
use crate::{Broker, ConnectionId, Link, Message};
use base::ids::{NodeId, RelayId, RoomName};
use base::time::Time;
use session::frames::{Class, Profile, Refusal, RelayFrame};
use session::lineage::{LinkId, Validity};
use session::minute::Minute;
use session::program::{Level, Program};
use std::collections::BTreeSet;

impl Broker {
    /// Returns the records of the room's invitations.
    pub fn links(&self, name: &RoomName) -> Option<&RoomLinks> {
        self.ledger.unsaved().links().get(name)
    }

    /// The revoked invitations of all rooms.
    pub fn revoked(&self) -> BTreeSet<LinkId> {
        self.ledger.unsaved().links().values().flat_map(RoomLinks::revoked).collect()
    }

    /// Revokes an invitation and all that were derived from it. This takes effect before it is saved, so that a failing disk keeps
    /// no member in the room.
    pub fn revoke(&mut self, name: &RoomName, link: Validity) -> Result<(), TooManyRevoked> {
        let mut outcome = Ok(());
        self.change_links(name, |links| outcome = links.revoke(link));
        outcome
    }

    /// Whether each linked relay has reported the invitation as revoked, unless it is too old for that.
    pub fn is_revoked_everywhere(&self, name: &RoomName, link: Validity) -> bool {
        let mut reports =
            self.peers.values().filter(|peer| peer.takes_links).map(|peer| peer.revoked.get(name));
        reports
            .all(|revoked| revoked.is_some_and(|revoked| link.lineage.ids().any(|id| revoked.contains(&id))))
    }

    /// Adds the records of another relay, or of a backup.
    pub fn import_links(&mut self, name: &RoomName, other: RoomLinks) {
        self.change_links(name, |links| links.merge(other));
    }

    /// The relay at the end of this link can decode [`Message::Links`]. One of release 0.5.0 would end the link instead.
    pub fn share_links(&mut self, relay: RelayId, connection: ConnectionId) {
        let peer =
            self.peers.get_mut(&relay).filter(|peer| peer.connection == connection && !peer.takes_links);
        let Some(peer) = peer else { return };
        peer.takes_links = true;
        for (room, links) in self.ledger.unsaved().links().clone() {
            self.send(relay, Class::Control, Message::Links { room, links });
        }
    }

    /// Disconnects the members whose invitations have expired, and forgets what has long expired.
    ///
    /// `now` is the time of the calendar. That of [`Broker::tick`] falls behind it while the machine is suspended.
    pub fn expire_links(&mut self, now: Time) {
        // Invitations expire at a full minute, and a member is not admitted with one that has expired.
        let minute = Minute::from_time(now);
        if std::mem::replace(&mut self.links_checked_until, minute) == minute {
            return;
        }

        for name in self.ledger.unsaved().links().keys().cloned().collect::<Vec<RoomName>>() {
            self.ledger.change_links(&name, |links| links.forget_expired(now));
        }
        for name in self.rooms.keys().cloned().collect::<Vec<RoomName>>() {
            for (node, link) in self.guests_here(&name) {
                if let Some(until) = link.expired(now) {
                    self.remove(&name, node, Some(Refusal::Expired { until }));
                }
            }
        }
    }

    pub(crate) fn is_revoked(&self, name: &RoomName, link: Validity) -> bool {
        self.links(name).is_some_and(|links| links.is_revoked(link.lineage))
    }

    pub(crate) fn note_guest(&mut self, name: &RoomName, node: NodeId, guest: &str, link: Validity) {
        // The invitation may have expired since the driver checked it.
        self.links_checked_until = None;

        let now = self.now;
        if !self.links(name).is_some_and(|links| links.knows_guest(node, guest, link)) {
            self.change_links(name, |links| links.note_guest(node, guest, link, now));
        }
    }

    /// Tells a server that answers HTTP requests itself which invitations it has to refuse.
    pub(crate) fn offer_revoked(&self, name: &RoomName, profile: &Profile, to: &dyn Link<RelayFrame>) {
        // A relay's own nodes have no address, and leave the requests to their relay.
        let checks_invitations = profile.http.is_some() && profile.address.is_some();
        let can_decode =
            profile.program.to >= Level::TEXTS || profile.program.version == Program::this().version;
        if checks_invitations && can_decode {
            let revoked = self.links(name).into_iter().flat_map(RoomLinks::revoked).collect();
            to.offer(Class::Control, RelayFrame::Revoked(revoked));
        }
    }

    fn change_links(&mut self, name: &RoomName, change: impl FnOnce(&mut RoomLinks)) {
        let count_revoked = |broker: &Broker| broker.links(name).map_or(0, |links| links.revoked().count());
        let revoked_before = count_revoked(self);
        if !self.ledger.change_links(name, change) {
            return;
        }

        // The sender of a change gets it back, and so learns that it is in effect here.
        let links = self.links(name).cloned().unwrap_or_default();
        let takers = self.peers.iter().filter(|(_, peer)| peer.takes_links).map(|(relay, _)| *relay);
        for relay in takers.collect::<Vec<RelayId>>() {
            self.send(relay, Class::Control, Message::Links { room: name.clone(), links: links.clone() });
        }

        if count_revoked(self) > revoked_before {
            self.enforce_revocations(name);
        }
    }

    fn enforce_revocations(&mut self, name: &RoomName) {
        for (node, link) in self.guests_here(name) {
            if self.is_revoked(name, link) {
                self.remove(name, node, Some(Refusal::Revoked));
            }
        }

        let Some(room) = self.rooms.get(name) else { return };
        for (node, member) in &room.members {
            if let Some(connection) = room.connection(*node) {
                self.offer_revoked(name, &member.seat.profile, &*connection.link);
            }
        }
    }

    /// The members that are connected to this relay by invitation.
    fn guests_here(&self, name: &RoomName) -> Vec<(NodeId, Validity)> {
        let connections = self.rooms.get(name).into_iter().flat_map(Room::connections);
        connections.filter_map(|(node, connection)| Some((node, connection.invitation?))).collect()
    }
}
