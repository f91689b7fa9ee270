//! Keeps one seat for each member, and tells the members and the other relays who joins, changes and leaves.

use crate::room::{Location, Member};
use crate::{Broker, ConnectionId, Message, Mutation, Seat};
use base::ids::{NodeId, RelayId, RoomName};
use base::limits;
use base::time::{Duration, Time};
use session::frames::{Attempt, Peer, Presence, Profile, Refusal, RelayFrame};
use session::invitation::Permission;
use session::program::Level;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// How long a member whose relay is lost has to reach another one, before it counts as having left.
const MOVE_TIME_MAX: Duration = Duration::from_secs(2);

impl Broker {
    /// A member's connection has closed. Calling this twice is harmless.
    pub fn leave(&mut self, connection: ConnectionId) {
        if let Some((name, node)) = self.connections.get(&connection).cloned() {
            self.remove(&name, node, None);
        }
    }

    /// A member's connection has timed out, so its machine may be suspended. The caller then closes the connection.
    pub fn fell_silent(&mut self, connection: ConnectionId) {
        if let Some((name, node)) = self.connections.get(&connection).cloned() {
            self.note_silence(&name, node);
        }
    }

    pub(crate) fn note_silence(&mut self, name: &RoomName, node: NodeId) {
        let Some(room) = self.rooms.get_mut(name).filter(|room| room.in_memory().is_some()) else { return };
        let now = self.now;
        room.silent.retain(|_, since| now.since(*since) < crate::room::SLEEP_MAX);
        room.silent.insert(node, now);
    }

    /// Records whether a node has stopped sending although its browser still answers pings.
    pub fn frozen(&mut self, connection: ConnectionId, frozen: bool) {
        if let Some((name, node)) = self.connections.get(&connection).cloned() {
            self.change(&name, node, |seat| seat.frozen = frozen);
        }
    }

    /// Updates a node's profile; an unchanged one only shows that the node is alive. A node that joined without a disk cannot get one
    /// later, since it would be another node. The relay's statement stays.
    pub(crate) fn set_profile(&mut self, name: &RoomName, node: NodeId, profile: Profile) {
        self.change(name, node, |seat| {
            seat.follows &= profile.level > Level::FIRST;
            let durable = seat.profile.durable && profile.durable;
            seat.profile = Profile { durable, ..profile }.with(seat.profile.statement());
        });
    }

    /// Changes the seat of a member of this relay.
    pub(crate) fn change(&mut self, name: &RoomName, node: NodeId, change: impl FnOnce(&mut Seat)) {
        let Some(member) = self.rooms.get_mut(name).and_then(|room| room.members.get_mut(&node)) else {
            return;
        };
        let before = member.seat.clone();
        change(&mut member.seat);
        if member.seat != before {
            self.announce(name, node, Some(&before));
        }
    }

    /// Gives a member its seat. One that moves from another seat has not left.
    pub(crate) fn seat(&mut self, name: &RoomName, node: NodeId, member: Member) {
        let Some(room) = self.rooms.get_mut(name) else { return };
        if !member.seat.profile.observer {
            room.first_member_by = Time::ZERO;
        }
        room.silent.remove(&node);
        let attempt = member.seat.attempt;
        let former = room.members.insert(node, member);
        let mut before = former.as_ref().map(|former| former.seat.clone());
        let was_cut_off = former.as_ref().is_some_and(|former| matches!(former.at, Location::Lost(_)));
        if let Some(former) = former {
            self.release(name, node, former, Some(Refusal::AlreadyConnected));
        }
        if before.take_if(|seat| seat.attempt.run != attempt.run).is_some() {
            // The process has restarted, and has forgotten its tasks.
            self.notify(name, node, Presence::Left(node));
        }
        // The frames on its former way are lost.
        before.take_if(|seat| was_cut_off || seat.attempt != attempt);
        self.announce(name, node, before.as_ref());
    }

    /// Tells everyone concerned about a changed seat, or without `before` about one that frames reach only now.
    pub(crate) fn announce(&mut self, name: &RoomName, node: NodeId, before: Option<&Seat>) {
        let Some(member) = self.rooms.get(name).and_then(|room| room.members.get(&node)) else { return };
        let (seat, is_here) = (member.seat.clone(), matches!(member.at, Location::Here(_)));
        let peer = Peer { node, profile: seat.shown() };
        // A member that is joining the new cluster still reports the level of its former one.
        let level = if seat.follows { Level::FIRST } else { seat.profile.level };
        if is_here {
            self.send_to_all(&Message::Here { room: name.clone(), node, seat: seat.into() });
        }
        match before {
            None => self.notify(name, node, Presence::Joined(peer)),
            Some(before) if before.shown() != peer.profile => {
                self.notify(name, node, Presence::Changed(peer))
            }
            Some(_) => {}
        }
        self.raise_level(name, level);
    }

    /// Removes a member. If it is connected here, `refusal` ends its connection.
    pub(crate) fn remove(&mut self, name: &RoomName, node: NodeId, refusal: Option<Refusal>) {
        let slow = self.remove_one(name, node, refusal);
        self.cut_slow(name, slow);
        self.reconcile(name, node);
        self.review(name);
    }

    /// Returns the members that were too slow to be notified.
    fn remove_one(&mut self, name: &RoomName, node: NodeId, refusal: Option<Refusal>) -> Vec<NodeId> {
        let member = self.rooms.get_mut(name).and_then(|room| room.members.remove(&node));
        let Some(member) = member else { return Vec::new() };
        self.release(name, node, member, refusal);
        let left = RelayFrame::Presence(Presence::Left(node));
        self.rooms.get(name).map(|room| room.broadcast(None, &left)).unwrap_or_default()
    }

    /// Ends the connection of a member that has lost its seat at this relay.
    pub(crate) fn release(
        &mut self,
        name: &RoomName,
        node: NodeId,
        member: Member,
        refusal: Option<Refusal>,
    ) {
        let Location::Here(connection) = member.at else { return };
        self.connections.remove(&connection.id);
        refusal.into_iter().for_each(|refusal| connection.link.cut(refusal));
        let Some(room) = self.rooms.get(name).filter(|room| room.connection(node).is_none()) else { return };
        let is_silent = room.may_be_suspended(node, self.now);
        self.send_to_all(&Message::Gone { room: name.clone(), node, is_silent });
    }

    pub(crate) fn notify(&mut self, name: &RoomName, about: NodeId, presence: Presence) {
        let frame = RelayFrame::Presence(presence);
        let slow = self.rooms.get(name).map(|room| room.broadcast(Some(about), &frame)).unwrap_or_default();
        self.cut_slow(name, slow);
    }

    /// Disconnects slow readers. Notifying the other members may reveal more of them.
    pub(crate) fn cut_slow(&mut self, name: &RoomName, mut slow: Vec<NodeId>) {
        while let Some(node) = slow.pop() {
            if self.rooms.get(name).is_some_and(|room| room.connection(node).is_some()) {
                self.slow_readers += 1;
                slow.extend(self.remove_one(name, node, Some(Refusal::TooSlow)));
            }
        }
    }

    /// Brings a member's seat in line with what the other relays have reported. All relays choose the same one.
    pub(crate) fn reconcile(&mut self, name: &RoomName, node: NodeId) {
        let Some(room) = self.rooms.get(name) else { return };
        let cluster = room.owner.map(|owner| owner.cluster);
        let reported = self.peers.iter().filter_map(|(relay, peer)| Some((*relay, peer.seat(name, node)?)));
        let best = (reported.filter(|(_, seat)| Some(seat.cluster) == cluster))
            .max_by_key(|(relay, seat)| self.rank(seat.attempt, *relay));
        match (room.members.get(&node), best) {
            (Some(Member { at: Location::There(_), .. }), None) => self.remove(name, node, None),
            (_, None) => {}
            (Some(Member { at: Location::Here(_), seat: own, .. }), Some((relay, seat)))
                if self.rank(own.attempt, self.config.me) > self.rank(seat.attempt, relay) => {}
            (Some(Member { at: Location::There(at), seat: known, .. }), Some((relay, seat)))
                if *at == relay && known == seat => {}
            (known, Some((relay, seat))) => {
                let same = known.filter(|known| known.seat.attempt == seat.attempt);
                let contested = same.and_then(|known| known.contested);
                self.seat(name, node, Member { seat: seat.clone(), at: Location::There(relay), contested });
            }
        }
    }

    pub(crate) fn reconcile_room(&mut self, name: &RoomName) {
        let mut nodes: BTreeSet<NodeId> = self.members(name).into_iter().collect();
        nodes.extend(self.peers.values().flat_map(|peer| peer.members(name)));
        nodes.into_iter().for_each(|node| self.reconcile(name, node));
    }

    /// Of two processes with one identity, the older keeps its seat. Of two connections of one process, the later does.
    fn rank(&self, attempt: Attempt, relay: RelayId) -> impl Ord + use<> {
        let number =
            if self.config.broken(Mutation::OlderSeatWins) { !attempt.number } else { attempt.number };
        (Reverse(attempt.run), number, relay)
    }

    /// The link to a relay has ended. Its voters leave at once, so that a dead leader is replaced quickly. The others get time to move.
    pub(crate) fn lose_members_of(
        &mut self,
        relay: RelayId,
        name: &RoomName,
        nodes: impl Iterator<Item = NodeId>,
    ) {
        for node in nodes {
            let member = self.rooms.get_mut(name).and_then(|room| room.members.get_mut(&node));
            if let Some(member) = member.filter(|member| !member.seat.profile.votes)
                && matches!(member.at, Location::There(at) if at == relay)
            {
                member.at = Location::Lost(self.now);
            }
            self.reconcile(name, node);
        }
    }

    pub(crate) fn remove_lost_members(&mut self, name: &RoomName) {
        let is_late =
            |at: &Location| matches!(at, Location::Lost(at) if self.now.since(*at) >= MOVE_TIME_MAX);
        let members = self.rooms.get(name).into_iter().flat_map(|room| &room.members);
        let late: Vec<NodeId> =
            members.filter(|(_, member)| is_late(&member.at)).map(|(node, _)| *node).collect();
        late.into_iter().for_each(|node| self.remove(name, node, None));
    }

    /// The room's cluster has reached this level. Disconnects members whose programs do not support it.
    fn raise_level(&mut self, name: &RoomName, level: Level) {
        let Some(room) = self.rooms.get_mut(name).filter(|room| room.level < level) else { return };
        room.level = level;
        let refusal = |node| Some((node, room.check_level(&room.members.get(&node)?.seat.profile).err()?));
        let outdated: Vec<(NodeId, Refusal)> =
            room.connections().filter_map(|(node, _)| refusal(node)).collect();
        outdated.into_iter().for_each(|(node, refusal)| self.remove(name, node, Some(refusal)));
    }

    /// Replaces the list of members that are kept out of the room. Only a member with the permission to manage the room may do this.
    pub(crate) fn block(&mut self, name: &RoomName, by: NodeId, nodes: BTreeSet<NodeId>) {
        let Some(room) = self.rooms.get(name) else { return };
        if room.members.get(&by).is_some_and(|member| member.seat.profile.permission == Permission::Manage) {
            // The clock of the relay that made the last list may be ahead.
            let at = self.now.max(room.blocked.0 + Duration::from_micros(1));
            self.set_blocked(name, at, nodes);
        }
    }

    pub(crate) fn set_blocked(&mut self, name: &RoomName, at: Time, nodes: BTreeSet<NodeId>) {
        let Some(room) = self.rooms.get_mut(name) else { return };
        if at <= room.blocked.0 || nodes.len() > limits::POLICIES_MAX {
            return;
        }
        let connected: Vec<NodeId> =
            room.connections().map(|(node, _)| node).filter(|it| nodes.contains(it)).collect();
        room.blocked = (at, nodes.clone());
        self.send_to_all(&Message::Blocked { room: name.clone(), at, nodes });
        connected.into_iter().for_each(|node| self.remove(name, node, Some(Refusal::Blocked)));
    }
}
