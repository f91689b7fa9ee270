//! The broker: keeps the members of each room, and routes frames between them. It has no sockets, clock or tasks, so that tests can
//! drive it directly.
//!
//! It does not read the frames, and adds the sender itself, so that no member can send in the name of another. Each method takes effect
//! at once, and notifies the members concerned through their [`Link`]s.

pub mod faults;
mod founding;
mod handshake;
pub mod hub;
pub mod mailbox;
mod reservation;
mod room;
pub mod rooms;
mod takeover;

#[cfg(test)]
mod tests;

pub use handshake::{Admitted, Gate};
pub use handshake::{checked, decode, protocol};
pub use node::wire::outbox::{Offered, Outbox};
pub use reservation::Unreserved;
pub use takeover::TakeoverCandidate;

use base::ids::{ClusterId, NodeId, RoomName};
use base::limits;
use node::program::Level;
use node::wire::invitation::Permission;
use node::wire::session::{Claim, Class, Frame, Peer, Presence, Profile, Refusal, RelayFrame, Welcome};
use reservation::own_cluster;
use room::{Founding, Room, Verdict};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The connection to one node. Frames are queued: the broker never waits.
pub trait Link {
    /// Queues a frame. If the result is [`Offered::TooSlow`], the broker closes the connection.
    fn offer(&self, class: Class, frame: RelayFrame) -> Offered;

    /// Closes the connection, with the reason as its last frame.
    fn cut(&self, reason: Refusal);
}

/// Unique while the relay runs: a node that reconnects gets a new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConnectionId(u64);

#[derive(Debug)]
pub struct Broker<L> {
    rooms: BTreeMap<RoomName, Room<L>>,
    /// The rooms on record whose clusters are only in memory. `None` if the record could not be written.
    recorded: Option<BTreeMap<RoomName, ClusterId>>,
    /// Clusters that were founded here and have stored nothing, oldest first.
    unused: VecDeque<ClusterId>,
    connections: BTreeMap<ConnectionId, Seat>,
    next_connection: u64,
    /// The relay is shutting down. A node that joined now would find its room empty, and found another cluster.
    closed: bool,
    dropped_frames: u64,
    slow_readers: u64,
}

/// The broker's load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Traffic {
    pub rooms: u64,
    pub connections: u64,
    /// Bulk frames dropped since the start because their reader was too slow.
    pub dropped_frames: u64,
    /// Connections closed since the start because their reader was too slow.
    pub slow_readers: u64,
}

/// The room and node of a connection.
#[derive(Clone, Debug)]
struct Seat {
    room: RoomName,
    node: NodeId,
}

#[derive(Debug)]
struct Member<L> {
    connection: ConnectionId,
    profile: Profile,
    /// Its browser answers pings, but the node has stopped sending.
    frozen: bool,
    /// It is joining the room's new cluster, and has not confirmed this yet.
    follows: bool,
    link: L,
}

impl<L> Member<L> {
    /// The profile as others see it.
    fn shown(&self) -> Profile {
        let Profile { hidden, .. } = self.profile;
        Profile { hidden: hidden || self.frozen, voters: Default::default(), ..self.profile.clone() }
    }
}

impl<L: Link> Broker<L> {
    /// Starts with the rooms on record: those with a member on disk, and those whose clusters are only in memory.
    pub fn new(
        founded: impl IntoIterator<Item = (RoomName, ClusterId)>,
        in_memory: impl IntoIterator<Item = (RoomName, ClusterId)>,
    ) -> Broker<L> {
        let room = |kept| {
            move |(name, cluster)| {
                let cluster = Founding::Founded(cluster);
                (name, Room { cluster, kept, reserved: true, awaits_return: !kept, ..Room::default() })
            }
        };
        let recorded: BTreeMap<RoomName, ClusterId> = in_memory.into_iter().collect();
        let in_memory = recorded.clone().into_iter().map(room(false));
        Broker {
            rooms: in_memory.chain(founded.into_iter().map(room(true))).collect(),
            recorded: Some(recorded),
            unused: VecDeque::new(),
            connections: BTreeMap::new(),
            next_connection: 0,
            closed: false,
            dropped_frames: 0,
            slow_readers: 0,
        }
    }

    pub fn traffic(&self) -> Traffic {
        Traffic {
            rooms: self.rooms.len() as u64,
            connections: self.connections.len() as u64,
            dropped_frames: self.dropped_frames,
            slow_readers: self.slow_readers,
        }
    }

    /// Admits a node whose identity has been verified, and notifies the other members.
    pub fn admit(
        &mut self,
        name: &RoomName,
        node: NodeId,
        claim: Claim,
        profile: Profile,
        link: L,
    ) -> Result<ConnectionId, Refusal> {
        let is_new = matches!(claim, Claim::Fresh { .. });
        self.check_open(name, is_new, &profile)?;
        let takes_over = self.takes_over(name, node, &claim, &profile);
        let own = own_cluster(&claim);
        let is_unused = own.is_some_and(|own| self.unused.contains(&own));
        let room = self.rooms.entry(name.clone()).or_default();
        room.check_capacity(node)?;
        room.check_level(&profile)?;
        room.may_be_succeeded(&claim)?;
        if matches!(claim, Claim::Successor { .. }) && profile.permission != Permission::Manage {
            return Err(protocol("only those who manage a room can give it another cluster"));
        }
        let is_elsewhere = matches!(room.cluster, Founding::Founded(cluster) if Some(cluster) != own);
        let to_follow = match room.is_to_follow(node, &claim) {
            None if is_unused && is_elsewhere => Some(room.contact().ok_or(Refusal::Founding)?),
            to_follow => to_follow,
        };
        let verdict = match (to_follow, takes_over, own) {
            (Some(_), _, Some(former)) => Verdict { cluster: former, founder: false, next: room.cluster },
            (_, Some(own), _) => Verdict { cluster: own, founder: false, next: Founding::Founded(own) },
            (_, _, own) => {
                own.map_or(Ok(()), |own| room.asked(node, own, &profile))?;
                room.cluster.judge(node, claim)?
            }
        };
        let before = std::mem::replace(&mut room.cluster, verdict.next);
        if let Founding::Founded(former) = before
            && before != room.cluster
        {
            // Members of a cluster that has stored nothing reconnect at once, and join the new one.
            let refusal = match room.reserved {
                true => Refusal::OtherCluster { node: former, room: verdict.cluster },
                false => Refusal::Founding,
            };
            room.asking.clear();
            // The level was that of the former cluster.
            room.level = Level::FIRST;
            for (_, member) in std::mem::take(&mut room.members) {
                self.connections.remove(&member.connection);
                member.link.cut(refusal.clone());
            }
        }
        let is_settled = before != room.cluster && matches!(room.cluster, Founding::Founded(_));
        room.reserved |= is_settled && !is_unused;
        room.kept |= room.reserved
            && is_durable(&profile)
            && to_follow.is_none()
            && (is_settled || profile.votes && !is_new);
        room.silent.remove(&node);
        self.next_connection += 1;
        let connection = ConnectionId(self.next_connection);
        let Verdict { cluster, founder, .. } = verdict;
        let welcome = Welcome { node, cluster, founder, reserved: room.reserved, present: room.peers() };
        link.offer(Class::Control, RelayFrame::Welcome(welcome));
        if let (Some(by), Founding::Founded(cluster)) = (to_follow, room.cluster) {
            link.offer(Class::Control, RelayFrame::Succeeded { cluster, by });
        }
        // A member that is joining the new cluster still reports the level of its former one.
        let level = if to_follow.is_some() { Level::FIRST } else { profile.level };
        let member = Member { connection, profile, frozen: false, follows: to_follow.is_some(), link };
        let joined = Presence::Joined(Peer { node, profile: member.shown() });
        room.members.insert(node, member);
        self.connections.insert(connection, Seat { room: name.clone(), node });
        self.notify(name, node, joined);
        self.reached(name, level);
        Ok(connection)
    }

    /// Checks that the relay and the room currently accept such a node. `is_new`: it has no cluster yet.
    fn check_open(&self, name: &RoomName, is_new: bool, profile: &Profile) -> Result<(), Refusal> {
        if self.closed {
            return Err(Refusal::ShuttingDown);
        }
        if !self.rooms.contains_key(name) && self.rooms.len() >= limits::ROOMS_MAX {
            return Err(Refusal::TooManyRooms { rooms_max: limits::ROOMS_MAX as u32 });
        }
        let has_nothing = |room: &Room<L>| room.in_memory().is_some() && room.is_deserted();
        if is_new && self.rooms.get(name).is_some_and(has_nothing) {
            return Err(Refusal::Deserted);
        }
        if profile.observer && !self.is_founded(name) {
            return Err(Refusal::Founding);
        }
        Ok(())
    }

    /// Routes a frame to another node of the same room. A frame to a node that is not connected is dropped: the sender learns this from
    /// the presence messages.
    pub fn route(&mut self, from: ConnectionId, to: NodeId, class: Class, frame: Frame) {
        let Some(Seat { room: name, node: from }) = self.connections.get(&from).cloned() else { return };
        let Some(receiver) = self.rooms.get(&name).and_then(|room| room.members.get(&to)) else { return };
        match receiver.link.offer(class, RelayFrame::Deliver { from, frame }) {
            Offered::Queued => {}
            Offered::Dropped => self.dropped_frames += 1,
            Offered::TooSlow => self.cut_slow(&name, vec![to]),
        }
    }

    /// The connection and name of a node.
    pub fn seat_of(&self, name: &RoomName, node: NodeId) -> Option<(ConnectionId, String)> {
        let member = self.rooms.get(name)?.members.get(&node)?;
        Some((member.connection, member.profile.name.clone()))
    }

    pub fn is_connected(&self, connection: ConnectionId) -> bool {
        self.connections.contains_key(&connection)
    }

    /// Updates a node's profile; an unchanged one only shows that the node is alive. A node that joined without a disk cannot get one
    /// later, since it would be another node. Its address and permissions are set by the relay, and stay.
    pub fn profile(&mut self, connection: ConnectionId, profile: Profile) {
        let mut level = profile.level;
        self.change(connection, |member| {
            member.follows &= level > Level::FIRST;
            if member.follows {
                level = Level::FIRST;
            }
            let durable = member.profile.durable && profile.durable;
            let Profile { address, permission, eligibility, .. } = member.profile.clone();
            member.profile = Profile { durable, address, permission, eligibility, ..profile };
        });
        if let Some(Seat { room, .. }) = self.connections.get(&connection).cloned() {
            self.reached(&room, level);
        }
    }

    /// The room's cluster has reached this level. Disconnects members whose programs do not support it.
    fn reached(&mut self, name: &RoomName, level: Level) {
        let Some(room) = self.rooms.get_mut(name).filter(|room| room.level < level) else { return };
        room.level = level;
        let refused = |member: &Member<L>| room.check_level(&member.profile).err();
        let outdated: Vec<(NodeId, Refusal)> =
            room.members.iter().filter_map(|(node, member)| Some((*node, refused(member)?))).collect();
        for (node, refusal) in outdated {
            let Some(member) = self.remove(name, node) else { continue };
            member.link.cut(refusal);
            self.notify(name, node, Presence::Left(node));
        }
    }

    /// Replaces the list of members that are kept out of the room. Only a member with the permission to manage the room may do this.
    pub fn block(&mut self, connection: ConnectionId, nodes: BTreeSet<NodeId>) {
        let Some(Seat { room: name, node }) = self.connections.get(&connection).cloned() else { return };
        let Some(room) = self.rooms.get_mut(&name) else { return };
        let manages = |member: &Member<L>| member.profile.permission == Permission::Manage;
        if nodes.len() > limits::POLICIES_MAX || !room.members.get(&node).is_some_and(manages) {
            return;
        }
        let connected: Vec<NodeId> =
            nodes.iter().filter(|node| room.members.contains_key(node)).copied().collect();
        room.blocked = nodes;
        for node in connected {
            let Some(member) = self.remove(&name, node) else { continue };
            member.link.cut(Refusal::Blocked);
            self.notify(&name, node, Presence::Left(node));
        }
    }

    /// Records whether a node has stopped sending although its browser still answers pings.
    pub fn frozen(&mut self, connection: ConnectionId, frozen: bool) {
        self.change(connection, |member| member.frozen = frozen);
    }

    /// A node lost its connection without leaving, so its machine may be suspended. If the result is `true`, the caller has to call
    /// [`Broker::give_up`] after a while.
    pub fn fell_silent(&mut self, connection: ConnectionId) -> bool {
        let Some(Seat { room, node }) = self.connections.get(&connection) else { return false };
        let Some(room) = self.rooms.get_mut(room).filter(|room| !room.kept) else { return false };
        room.silent.insert(*node, connection) != Some(connection)
    }

    /// Stops waiting for the node of this connection, unless it has reconnected.
    pub fn give_up(&mut self, name: &RoomName, connection: ConnectionId) {
        let Some(room) = self.rooms.get_mut(name) else { return };
        if room.silent.extract_if(.., |_, silent| *silent == connection).next().is_some() {
            self.free_if_over(name);
        }
    }

    /// Ends the time after the relay's start in which members that have a cluster in memory can reconnect.
    pub fn stop_waiting(&mut self) {
        self.rooms.values_mut().for_each(|room| room.awaits_return = false);
        for name in self.rooms.keys().cloned().collect::<Vec<RoomName>>() {
            self.free_if_over(&name);
        }
    }

    /// A connection has closed. Calling this twice is harmless.
    pub fn leave(&mut self, connection: ConnectionId) {
        let Some(Seat { room: name, node }) = self.connections.get(&connection).cloned() else { return };
        self.remove(&name, node);
        self.notify(&name, node, Presence::Left(node));
    }

    /// Closes all connections. The nodes reconnect when the relay is back.
    pub fn shut_down(&mut self) {
        for member in self.rooms.values().flat_map(|room| room.members.values()) {
            member.link.cut(Refusal::ShuttingDown);
        }
        self.connections.clear();
        self.rooms.clear();
        self.closed = true;
    }

    fn change(&mut self, connection: ConnectionId, change: impl FnOnce(&mut Member<L>)) {
        let Some(Seat { room: name, node }) = self.connections.get(&connection).cloned() else { return };
        let room = self.rooms.get_mut(&name);
        let Some(member) = room.and_then(|room| room.members.get_mut(&node)) else { return };
        let before = member.shown();
        change(member);
        let profile = member.shown();
        if profile != before {
            self.notify(&name, node, Presence::Changed(Peer { node, profile }));
        }
    }

    fn notify(&mut self, name: &RoomName, about: NodeId, presence: Presence) {
        let slow = self.rooms.get(name).map(|room| room.notify(about, &presence)).unwrap_or_default();
        self.cut_slow(name, slow);
    }

    /// Disconnects slow readers. Notifying the other members may reveal more of them.
    fn cut_slow(&mut self, name: &RoomName, mut slow: Vec<NodeId>) {
        while let Some(node) = slow.pop() {
            let Some(member) = self.remove(name, node) else { continue };
            member.link.cut(Refusal::TooSlow);
            self.slow_readers += 1;
            if let Some(room) = self.rooms.get(name) {
                slow.extend(room.notify(node, &Presence::Left(node)));
            }
        }
    }

    fn remove(&mut self, name: &RoomName, node: NodeId) -> Option<Member<L>> {
        let room = self.rooms.get_mut(name)?;
        let member = room.members.remove(&node)?;
        self.connections.remove(&member.connection);
        if matches!(room.cluster, Founding::Provisional { founder, .. } if founder == node) {
            room.cluster = Founding::Unfounded;
        }
        self.free_if_over(name);
        Some(member)
    }

    /// Frees the room if its cluster was only in memory, and no member that has it is left.
    fn free_if_over(&mut self, name: &RoomName) {
        let Some(room) = self.rooms.get_mut(name) else { return };
        if room.is_over() {
            (room.cluster, room.reserved) = (Founding::Unfounded, false);
            for (_, observer) in std::mem::take(&mut room.members) {
                self.connections.remove(&observer.connection);
                observer.link.cut(Refusal::Founding);
            }
        }
        if room.is_idle() {
            self.rooms.remove(name);
        }
    }
}

/// Whether this member stores the cluster on disk.
fn is_durable(profile: &Profile) -> bool {
    profile.durable && !profile.observer
}
