//! Assigns rooms to clusters, and tells the hub what to persist first. The broker itself does no IO.

use super::reservation::own_cluster;
use super::room::{Founding, Room};
use super::{Broker, ConnectionId, Link, Offered, Seat, is_durable};
use base::ids::{ClusterId, NodeId, RoomName};
use base::limits;
use node::program::Program;
use node::wire::session::{Claim, Class, Profile, RelayFrame};
use std::collections::BTreeMap;

impl<L: Link> Broker<L> {
    /// The cluster that will own the room once this node is admitted. The caller must persist it first. `None` if
    /// nothing changes, or if the cluster is only in memory.
    pub fn settles(
        &self,
        name: &RoomName,
        node: NodeId,
        claim: &Claim,
        profile: &Profile,
    ) -> Option<ClusterId> {
        if !is_durable(profile)
            || self.closed
            || own_cluster(claim).is_some_and(|own| self.unused.contains(&own))
        {
            return None;
        }
        let takes_over = self.takes_over(name, node, claim, profile);
        if takes_over.is_some() {
            return takes_over;
        }
        if let Some(Room { cluster: Founding::Founded(owner), kept: false, .. }) = self.rooms.get(name) {
            return Some(*owner).filter(|owner| profile.votes && *claim == Claim::Member(*owner));
        }
        let (cluster, former) = match claim {
            Claim::Fresh { .. } => return None,
            Claim::Member(cluster) => (*cluster, None),
            Claim::Successor { cluster, former, .. } => (*cluster, Some(*former)),
        };
        let is_free = match self.rooms.get(name) {
            Some(room) => match room.cluster {
                Founding::Unfounded => true,
                Founding::Provisional { .. } => false,
                Founding::Founded(owner) => Some(owner) == former && room.may_be_succeeded(claim).is_ok(),
            },
            None => self.rooms.len() < limits::ROOMS_MAX,
        };
        is_free.then_some(cluster)
    }

    /// The cluster that this connection's node is founding, if any. The caller persists it once the node has, and then
    /// calls [`Broker::founded`].
    pub fn founds(&self, connection: ConnectionId) -> Option<ClusterId> {
        let seat = self.connections.get(&connection)?;
        match self.rooms.get(&seat.room)?.cluster {
            Founding::Provisional { founder, cluster } if founder == seat.node => Some(cluster),
            _ => None,
        }
    }

    /// Whether this founder's cluster must be persisted now: the node has a disk, and will not reserve the room later.
    pub fn is_recorded_at_once(&self, connection: ConnectionId) -> bool {
        let member = |seat: &Seat| self.rooms.get(&seat.room)?.members.get(&seat.node);
        let member = self.connections.get(&connection).and_then(member);
        member.is_some_and(|member| is_durable(&member.profile) && !member.profile.reserves)
    }

    /// Whether this connection's node has a disk.
    fn is_durable(&self, connection: ConnectionId) -> bool {
        let member = |seat: &Seat| self.rooms.get(&seat.room)?.members.get(&seat.node);
        self.connections.get(&connection).and_then(member).is_some_and(|member| is_durable(&member.profile))
    }

    /// The room's cluster, if it is not yet on record and this node has become a voter with a disk. The caller must
    /// persist it before [`Broker::keep`].
    pub fn vouches(&self, connection: ConnectionId, profile: &Profile) -> Option<ClusterId> {
        let is_voter = self.is_durable(connection) && is_durable(profile) && profile.votes;
        let room = self.rooms.get(&self.connections.get(&connection)?.room)?;
        match room.cluster {
            Founding::Founded(cluster) if room.reserved && !room.kept && is_voter => Some(cluster),
            _ => None,
        }
    }

    pub fn keep(&mut self, connection: ConnectionId) {
        let Some(Seat { room, .. }) = self.connections.get(&connection) else { return };
        if let Some(room) = self.rooms.get_mut(room) {
            room.kept = true;
        }
    }

    pub fn cluster_of(&self, name: &RoomName) -> Option<ClusterId> {
        match self.rooms.get(name)?.cluster {
            Founding::Founded(cluster) => Some(cluster),
            Founding::Unfounded | Founding::Provisional { .. } => None,
        }
    }

    /// Whether the room has a cluster whose data is on a connected member or on a disk.
    pub fn is_founded(&self, name: &RoomName) -> bool {
        let is_founded = |room: &Room<L>| matches!(room.cluster, Founding::Founded(_)) && !room.is_deserted();
        self.rooms.get(name).is_some_and(is_founded)
    }

    /// Whether a node other than an observer is connected to the room.
    pub fn has_members(&self, name: &RoomName) -> bool {
        self.rooms.get(name).is_some_and(|room| room.members.values().any(|member| !member.profile.observer))
    }

    /// Whether a member runs the first release, which would let an observer vote and keep copies.
    pub fn has_first_release(&self, name: &RoomName) -> bool {
        let is_first =
            |room: &Room<L>| room.members.values().any(|member| member.profile.program == Program::first());
        self.rooms.get(name).is_some_and(is_first)
    }

    /// The rooms of in-memory clusters, to be persisted because their members may outlive this process. `None` during
    /// shutdown.
    pub fn in_memory(&mut self) -> Option<BTreeMap<RoomName, ClusterId>> {
        if self.closed {
            return None;
        }
        self.recorded = Some(self.in_memory_rooms());
        self.recorded.clone()
    }

    /// Whether the result of [`Broker::in_memory`] is unchanged since the last call.
    pub fn is_recorded(&self) -> bool {
        self.closed || self.recorded.as_ref() == Some(&self.in_memory_rooms())
    }

    /// Notes that the last result of [`Broker::in_memory`] could not be persisted.
    pub fn not_recorded(&mut self) {
        self.recorded = None;
    }

    fn in_memory_rooms(&self) -> BTreeMap<RoomName, ClusterId> {
        let rooms = self.rooms.iter();
        let rooms = rooms.filter(|(_, room)| room.reserved);
        rooms.filter_map(|(name, room)| Some((name.clone(), room.in_memory()?))).collect()
    }

    /// Completes the founding once it is persisted: notifies the founder, and starts admitting other nodes.
    pub fn founded(&mut self, connection: ConnectionId) {
        let Some(cluster) = self.founds(connection) else { return };
        let kept = self.is_recorded_at_once(connection);
        let Some(Seat { room: name, node }) = self.connections.get(&connection).cloned() else { return };
        let Some(room) = self.rooms.get_mut(&name) else { return };
        (room.cluster, room.kept) = (Founding::Founded(cluster), kept);
        let reserves = room.members.get(&node).is_some_and(|founder| founder.profile.reserves);
        room.reserved = !reserves;
        let founder = room.members.get(&node);
        let offered = founder.map(|founder| founder.link.offer(Class::Control, RelayFrame::Founded));
        if offered == Some(Offered::TooSlow) {
            self.cut_slow(&name, vec![node]);
        }
        if reserves {
            self.begins_unused(cluster);
        }
    }
}
