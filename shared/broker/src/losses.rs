//! Tells members when frames for another were lost although that has kept its seat. Raft then sends them again at once.
//!
//! The news is a repeated [`Presence::Joined`], and between relays a repeated [`Message::Here`](crate::Message::Here).

use crate::room::Location;
use crate::{Broker, ConnectionId, Mutation};
use base::ids::{NodeId, RelayId, RoomName};
use session::frames::{Peer, Presence};

impl Broker {
    pub(crate) fn dropped_for_member(&mut self, connection: ConnectionId) {
        self.dropped_frames += 1;
        self.lossy.insert(connection);
    }

    /// Reports the frames that were dropped for slow readers, once those have read the rest.
    pub(crate) fn report_drops(&mut self) {
        for connection in std::mem::take(&mut self.lossy) {
            let Some((name, node)) = self.connections.get(&connection).cloned() else { continue };
            let link = self.rooms.get(&name).and_then(|room| room.connection(node));
            if link.is_some_and(|it| it.link.has_bulk()) {
                self.lossy.insert(connection);
            } else if !self.config.broken(Mutation::LossesAreUntold) {
                self.announce(&name, node, None);
            }
        }

        for relay in self.peers.keys().copied().collect::<Vec<RelayId>>() {
            self.report_losses_to(relay);
        }
    }

    /// Reports the frames that a link has dropped, or that were on their way when it replaced another.
    pub(crate) fn report_losses_to(&mut self, relay: RelayId) {
        let Some(peer) = self.peers.get_mut(&relay) else { return };
        if !peer.has_lost_frames || !peer.is_synced || peer.link.has_bulk() {
            return;
        }
        peer.has_lost_frames = false;

        let mut behind = Vec::new();
        for (name, room) in &self.rooms {
            let there =
                room.members.iter().filter(|(_, it)| matches!(it.at, Location::There(at) if at == relay));
            behind.extend(there.map(|(node, _)| (name.clone(), *node)));
        }
        behind.iter().for_each(|(name, node)| self.report_losses_for(name, *node));
    }

    /// Tells the members of this relay.
    pub(crate) fn report_losses_for(&mut self, name: &RoomName, node: NodeId) {
        let Some(member) = self.rooms.get(name).and_then(|room| room.members.get(&node)) else { return };
        if !self.config.broken(Mutation::LossesAreUntold) {
            self.notify(name, node, Presence::Joined(Peer { node, profile: member.seat.shown() }));
        }
    }
}
