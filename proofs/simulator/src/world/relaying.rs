//! The simulated relay: admission, founding of the room, and presence.

use super::{Due, World};
use crate::network::Room;
use base::ids::NodeId;
use base::time::Duration;
use node::program::Program;
use node::wire::session::{Claim, Peer, Presence, Welcome};
use node::{Input, RelayNotice};

/// The latency of the relay's own notifications.
const NEWS_DELAY: Duration = Duration::from_millis(1);

impl World {
    /// The relay's side of a handshake.
    pub(super) fn admit(&mut self, node: NodeId, claim: Claim) -> Option<Welcome> {
        if !self.speaks(node) {
            self.update(node);
            return None;
        }
        let (cluster, founder) = match (self.network.room, claim) {
            (Room::Empty, Claim::Fresh { proposed }) => {
                self.network.room = Room::Founding(node, proposed);
                (proposed, true)
            }
            (Room::Empty, Claim::Member(cluster) | Claim::Successor { cluster, .. }) => {
                self.network.room = Room::Founded(cluster);
                (cluster, false)
            }
            (Room::Founding(..), _) => return None,
            (Room::Founded(cluster), Claim::Member(own) | Claim::Successor { cluster: own, .. })
                if own != cluster =>
            {
                self.start_over(node);
                return None;
            }
            (Room::Founded(cluster), _) => (cluster, false),
        };
        let present = (self.network.connected().into_iter())
            .filter(|other| *other != node)
            .filter_map(|other| self.members.get(&other))
            .map(|member| Peer { node: member.id, profile: member.profile.clone() })
            .chain(self.foreign.clone())
            .collect();
        Some(Welcome { node, cluster, founder, reserved: self.network.is_reserved, present })
    }

    pub(super) fn notice(&mut self, node: NodeId, notice: RelayNotice) {
        match notice {
            RelayNotice::Founded => {
                if let Room::Founding(founder, cluster) = self.network.room
                    && founder == node
                {
                    self.network.room = Room::Founded(cluster);
                    self.tell_one(node, Input::Founded);
                    if self.memory.loses_founder(node) {
                        self.note(node, || "is closed, and its cluster ends with it".to_owned());
                        self.crash(node, Duration::from_millis(200));
                    }
                }
            }
            // Takeover is not simulated: tabs that others depend on always return.
            RelayNotice::Succeed { .. } => {}
            // Blocking is not simulated.
            RelayNotice::Block(_) => {}
            RelayNotice::Reserve => {
                self.network.is_reserved = true;
                self.network.connected().into_iter().for_each(|to| self.tell_one(to, Input::Reserved));
            }
            RelayNotice::Profile(profile) => {
                self.network.level = self.network.level.max(profile.level);
                if let Some(member) = self.members.get_mut(&node) {
                    member.profile = profile.clone();
                }
                self.tell(node, &Presence::Changed(Peer { node, profile }));
                let mut outdated = self.network.connected();
                outdated.retain(|node| !self.speaks(*node));
                outdated.into_iter().for_each(|node| self.update(node));
            }
        }
    }

    /// Whether a member's program speaks the cluster's level.
    fn speaks(&self, node: NodeId) -> bool {
        self.members.get(&node).is_none_or(|member| member.profile.program.speaks(self.network.level))
    }

    /// Upgrades a member that was refused as too old.
    pub(super) fn update(&mut self, node: NodeId) {
        self.note(node, || "is too old for the cluster, and updated".to_owned());
        if let Some(member) = self.members.get_mut(&node) {
            member.profile.program = Program::this();
        }
        self.crash(node, Duration::from_millis(20));
    }

    /// Notifies all other connected members.
    pub(super) fn tell(&mut self, about: NodeId, presence: &Presence) {
        for to in self.network.connected().into_iter().filter(|to| *to != about) {
            self.tell_one(to, Input::Presence(presence.clone()));
        }
    }

    /// The real relay's notifications are ordered and reliable per connection, so they all have the same delay here.
    fn tell_one(&mut self, to: NodeId, news: Input) {
        let Some(connection) = self.network.connection_of(to) else { return };
        self.agenda.plan(self.now + NEWS_DELAY, Due::Notification { to, connection, news });
    }
}
