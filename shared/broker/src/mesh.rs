//! The links to other relays: one for each pair. Each relay reports its own members over them, so a frame crosses at most one.

use crate::room::{Location, RETURN_MAX, Room, SLEEP_MAX};
use crate::{Broker, ConnectionId, Link, Message, Mutation, Offered, Seat, Stage, protocol};
use base::ids::{ClusterId, NodeId, RelayId, RoomName};
use base::limits;
use base::time::Duration;
use session::frames::{Class, Refusal, RelayFrame};
use session::lineage::LinkId;
use std::collections::{BTreeMap, BTreeSet};

/// A linked relay.
#[derive(Debug)]
pub(crate) struct Peer {
    pub connection: ConnectionId,
    pub link: Box<dyn Link<Message>>,
    /// The relay with the lower id has dialled.
    is_preferred: bool,
    seats: BTreeMap<RoomName, BTreeMap<NodeId, Seat>>,
    /// Its first report has arrived, and with it all of its members.
    pub is_synced: bool,
    /// The members of this relay have yet to be told that.
    pub has_lost_frames: bool,
    /// See [`Broker::share_links`].
    pub takes_links: bool,
    /// The invitations that it has reported as revoked.
    pub revoked: BTreeMap<RoomName, BTreeSet<LinkId>>,
}

impl Peer {
    pub fn seat(&self, name: &RoomName, node: NodeId) -> Option<&Seat> {
        self.seats.get(name)?.get(&node)
    }

    pub fn members(&self, name: &RoomName) -> impl Iterator<Item = NodeId> {
        self.seats.get(name).into_iter().flat_map(|seats| seats.keys().copied())
    }
}

/// The relays as one of them sees them, for one room.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MeshStatus {
    /// All known relays, including this one.
    pub relays: Vec<RelayStatus>,
    /// The addresses in `--join` that have not answered since the start.
    pub unreached: Vec<String>,
    /// Whether enough relays are linked to give a room an owner.
    pub can_decide: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RelayStatus {
    pub relay: RelayId,
    pub address: Option<String>,
    pub state: RelayState,
    pub members: usize,
    /// It is running, and has the records to take part in decisions.
    pub votes: bool,
    /// The other cluster that it had in this room when it was last linked.
    pub rival: Option<ClusterId>,
}

impl MeshStatus {
    /// Whether the relays that are away can be removed without a risk that they do the same, and decide on their own. Of two relays,
    /// neither can know, so both may.
    pub fn may_remove(&self) -> bool {
        let linked = self.relays.iter().filter(|relay| !matches!(relay.state, RelayState::Away(_))).count();
        linked > self.relays.len() / 2 || self.relays.len() == 2
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RelayState {
    Here,
    Linked,
    /// It is linked, but has recorded this other cluster for the room.
    OtherCluster(ClusterId),
    /// It has not been linked for this long, or since this relay started.
    Away(Duration),
}

impl Broker {
    /// Sets the address at which other relays reach this one, and the one for members if that differs.
    pub fn set_address(&mut self, address: Option<String>, public: Option<String>) {
        self.ledger.set_address(address, public, self.now);
    }

    /// A relay, possibly this one, has answered at an address.
    pub fn reached(&mut self, address: &str, relay: RelayId) {
        self.ledger.reached(address, relay, self.now);
        self.advance();
    }

    /// The addresses of known relays that have no link to this one.
    pub fn unlinked(&self) -> Vec<String> {
        let others =
            self.ledger.relays().filter(|(relay, _)| *relay != self.config.me && !self.is_linked(*relay));
        others.filter_map(|(_, record)| record.address.clone()).collect()
    }

    pub fn is_linked(&self, relay: RelayId) -> bool {
        self.peers.contains_key(&relay)
    }

    pub fn knows(&self, relay: RelayId) -> bool {
        self.ledger.relays().any(|(known, _)| known == relay)
    }

    /// Adds the link to an authenticated relay. If both have dialled, the link from the lower id stays, and the other is refused or cut.
    pub fn link(
        &mut self,
        relay: RelayId,
        has_dialled: bool,
        link: impl Link<Message> + 'static,
    ) -> Result<ConnectionId, Refusal> {
        if self.closed {
            return Err(Refusal::ShuttingDown);
        }
        if !self.knows(relay) && self.ledger.relays().count().max(self.peers.len()) >= limits::RELAYS_MAX {
            return Err(protocol(&format!("at most {} relays can be linked", limits::RELAYS_MAX)));
        }
        let is_preferred = has_dialled == (self.config.me < relay);
        let former = self.peers.get(&relay);
        if relay == self.config.me || former.is_some_and(|former| former.is_preferred || !is_preferred) {
            return Err(Refusal::AlreadyConnected);
        }
        let connection = self.new_connection();
        let peer = Peer {
            connection,
            link: Box::new(link),
            is_preferred,
            seats: BTreeMap::new(),
            is_synced: false,
            has_lost_frames: self.is_linked(relay),
            takes_links: false,
            revoked: BTreeMap::new(),
        };
        // The members of a replaced link keep their seats until the new one has reported.
        if let Some(former) = self.peers.insert(relay, peer) {
            former.link.cut(Refusal::AlreadyConnected);
        }
        self.ledger.unlink(relay);
        self.unlinked_at.remove(&relay);
        for message in self.introduction() {
            self.send(relay, Class::Control, message);
        }
        Ok(connection)
    }

    /// The first messages on a link.
    fn introduction(&self) -> Vec<Message> {
        let mut messages = Vec::new();
        for (name, room) in &self.rooms {
            let seats = room.members.iter().filter(|(_, member)| matches!(member.at, Location::Here(_)));
            messages.extend(seats.map(|(&node, member)| Message::Here {
                room: name.clone(),
                node,
                seat: member.seat.clone().into(),
            }));
        }
        messages.push(Message::Report(self.ledger.whole_report()));
        for (name, room) in self.rooms.iter().filter(|(_, room)| room.blocked != Default::default()) {
            let (at, nodes) = room.blocked.clone();
            messages.push(Message::Blocked { room: name.clone(), at, nodes });
        }
        messages
    }

    /// A link has ended. Calling this twice is harmless.
    pub fn unlink(&mut self, relay: RelayId, connection: ConnectionId) {
        if self.peers.get(&relay).is_none_or(|peer| peer.connection != connection) {
            return;
        }
        self.peers.remove(&relay);
        self.ledger.unlink(relay);
        self.unlinked_at.insert(relay, self.now);
        for name in self.rooms.keys().cloned().collect::<Vec<RoomName>>() {
            self.close_if_cut_off(&name);
            self.lose_members_of(relay, &name, self.members(&name).into_iter());
        }
        self.advance();
    }

    /// Forgets a relay that will not return. `false` if it is unknown, or linked to this relay or another.
    pub fn remove_relay(&mut self, relay: RelayId) -> bool {
        let is_removed = !self.is_linked(relay) && self.ledger.remove(relay);
        self.advance();
        is_removed
    }

    /// Handles a message from another relay.
    pub fn receive(&mut self, relay: RelayId, connection: ConnectionId, message: Message) {
        let Some(peer) = self.peers.get_mut(&relay).filter(|peer| peer.connection == connection) else {
            return;
        };
        match message {
            Message::Carry { room, from, to, class, frame } => {
                let sender = self.rooms.get(&room).and_then(|room| room.members.get(&from));
                if sender.is_some_and(|sender| matches!(sender.at, Location::There(at) if at == relay))
                    || self.config.broken(Mutation::LinksSpeakForAll)
                {
                    self.deliver(&room, from, to, class, frame);
                }
            }
            Message::Here { room, node, seat } => {
                let has_space = peer.seats.len() < 2 * limits::ROOMS_MAX || peer.seats.contains_key(&room);
                if has_space
                    && peer.members(&room).filter(|other| *other != node).count() < limits::ROOM_MEMBERS_MAX
                {
                    let is_repeated = peer.seat(&room, node) == Some(&seat);
                    peer.seats.entry(room.clone()).or_default().insert(node, *seat);
                    self.reconcile(&room, node);
                    if is_repeated {
                        self.report_losses_for(&room, node);
                    }
                }
            }
            Message::Gone { room, node, is_silent } => {
                let Some(seats) = peer.seats.get_mut(&room) else { return };
                if seats.remove(&node).is_some() && seats.is_empty() {
                    peer.seats.remove(&room);
                }
                if is_silent {
                    self.note_silence(&room, node);
                }
                self.reconcile(&room, node);
            }
            Message::Report(report) => {
                let is_first = !std::mem::replace(&mut peer.is_synced, true);
                self.ledger.receive(relay, report);
                if is_first {
                    self.synced();
                    self.report_losses_to(relay);
                }
                self.advance();
            }
            Message::Asks { room, node, cluster, is_server } => {
                if let Some(room) = self.rooms.get_mut(&room).filter(|_| !self.ledger.is_unused(cluster)) {
                    room.asked(node, cluster, is_server);
                }
            }
            Message::Blocked { room, at, nodes } => self.set_blocked(&room, at, nodes),
            Message::Candidate { room, node, candidate } => self.add_candidate(&room, node, candidate),
            Message::Links { room, links } => {
                peer.revoked.insert(room.clone(), links.revoked().collect());
                self.import_links(&room, links);
            }
        }
    }

    /// A new link has reported all of its members.
    fn synced(&mut self) {
        let is_in_memory = |room: &&mut Room| room.owner.is_some_and(|owner| owner.stage == Stage::Reserved);
        // One of the two relays may have been cut off, and have sent the members of these rooms away.
        self.rooms.values_mut().filter(is_in_memory).for_each(|room| room.returns_by = self.now + RETURN_MAX);
        for name in self.rooms.keys().cloned().collect::<Vec<RoomName>>() {
            self.reconcile_room(&name);
        }
    }

    /// The known relays whose members and records this one does not have.
    pub(crate) fn unheard(&self) -> impl Iterator<Item = RelayId> {
        let is_heard = |relay: &RelayId| {
            *relay == self.config.me || self.peers.get(relay).is_some_and(|peer| peer.is_synced)
        };
        self.ledger.relays().map(|(relay, _)| relay).filter(move |relay| !is_heard(relay))
    }

    /// Lets the ledger act on what has happened, and publishes what has changed.
    pub(crate) fn advance(&mut self) {
        self.ledger.advance(self.now);
        if let Some(report) = self.ledger.status_report() {
            self.send_to_all(&Message::Report(report));
        }
        let addresses = self.ledger.addresses();
        if addresses != self.addresses {
            self.addresses = addresses;
            for room in self.rooms.values() {
                for (_, connection) in room.connections() {
                    self.offer_addresses(&*connection.link);
                }
            }
        }
    }

    pub(crate) fn offer_addresses(&self, link: &dyn Link<RelayFrame>) {
        if !self.addresses.is_empty() {
            link.offer(Class::Control, RelayFrame::Relays(self.addresses.clone()));
        }
    }

    /// A link that is too slow even for control frames is cut. Its driver then calls [`Broker::unlink`].
    pub(crate) fn send(&mut self, relay: RelayId, class: Class, message: Message) {
        let Some(Peer { link, has_lost_frames, .. }) = self.peers.get_mut(&relay) else { return };
        match link.offer(class, message) {
            Offered::Queued => {}
            Offered::Dropped => {
                self.dropped_frames += 1;
                *has_lost_frames = true;
            }
            Offered::TooSlow => link.cut(Refusal::TooSlow),
        }
    }

    pub(crate) fn send_to_all(&mut self, message: &Message) {
        for relay in self.peers.keys().copied().collect::<Vec<RelayId>>() {
            self.send(relay, Class::Control, message.clone());
        }
    }

    /// Whether every member that has the room's cluster in memory must be known by now: they have had time to reconnect, and no relay
    /// has been away only briefly.
    pub(crate) fn knows_all_members(&self, room: &Room) -> bool {
        let is_long_away = |relay: RelayId| !self.is_linked(relay) && self.away_for(relay) >= SLEEP_MAX;
        self.now >= room.returns_by && !self.ledger.misses_a_link() && self.unheard().all(is_long_away)
    }

    fn away_for(&self, relay: RelayId) -> Duration {
        self.now.since(self.unlinked_at.get(&relay).copied().unwrap_or(self.started))
    }

    /// Where members can connect: the addresses of all known relays. Empty if this one has always been alone.
    pub fn addresses(&self) -> &[String] {
        &self.addresses
    }

    pub fn mesh_status(&self, name: &RoomName) -> MeshStatus {
        let status = |(relay, record): (RelayId, &crate::RelayRecord)| {
            let rival = self.ledger.rival(relay, name);
            let (state, members) = match (self.peers.get(&relay), rival) {
                _ if relay == self.config.me => {
                    (RelayState::Here, self.rooms.get(name).map_or(0, |room| room.connections().count()))
                }
                (Some(peer), None) => (RelayState::Linked, peer.members(name).count()),
                (Some(peer), Some(other)) => (RelayState::OtherCluster(other), peer.members(name).count()),
                (None, _) => (RelayState::Away(self.away_for(relay)), 0),
            };
            let (address, votes) = (record.address.clone(), self.ledger.is_voting(relay));
            RelayStatus { relay, address, state, members, votes, rival }
        };
        let mut relays: Vec<RelayStatus> = self.ledger.relays().map(status).collect();
        relays.sort_by(|one, other| one.address.cmp(&other.address));
        MeshStatus { relays, unreached: self.ledger.unreached(), can_decide: self.ledger.can_decide() }
    }
}
