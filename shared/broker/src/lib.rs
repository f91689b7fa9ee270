//! The broker: keeps the members of each room, and routes frames between them, over one other relay if necessary.
//!
//! It has no sockets, files or clock, so that the relay, the simulator and tests all drive the same code. A driver must
//!
//! - call [`Broker::tick`] every [`TICK`], and [`Broker::expire_links`] too if it admits invitations;
//! - after any other call, write [`Broker::unsaved`] to disk and pass it to [`Broker::saved`]. A room changes its owner only then.
//!
//! The broker does not read frames, and adds the sender itself, so that no member can send in the name of another.

mod admission;
mod ledger;
mod links;
mod listing;
mod losses;
mod mesh;
mod message;
mod ownership;
mod presence;
mod room;
mod takeover;
#[cfg(test)]
mod tests;
pub mod timed_faults;

pub use admission::Admitted;
pub use ledger::{Owner, Records, RelayRecord, RoomLinks, Stage, TooManyRevoked};
pub use listing::{Listing, RelayOfCluster};
pub use mesh::{MeshStatus, RelayState, RelayStatus};
pub use message::{Evidence, MESH_VERSION, Message, Seat};
pub use ownership::Replacement;
pub use session::outbox::{Offered, Outbox};

use base::collections::map_of;
use base::ids::{ClusterId, NodeId, RelayId, RoomName};
use base::time::{Duration, Time, TimeoutScale};
use ledger::Ledger;
use mesh::Peer;
use room::{Location, Room};
use session::frames::{Class, ClientFrame, Frame, Refusal, RelayFrame};
use session::minute::Minute;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use takeover::Candidate;

/// The resolution of the broker's timeouts.
pub const TICK: Duration = Duration::from_millis(100);

/// The connection to a member or another relay. Frames are queued: the broker never waits.
pub trait Link<F>: fmt::Debug + Send {
    /// Queues a frame. If the result is [`Offered::TooSlow`], the broker closes the connection.
    fn offer(&self, class: Class, frame: F) -> Offered;

    /// See [`Outbox::has_bulk`]. A link that never drops a frame is not asked.
    fn has_bulk(&self) -> bool {
        false
    }

    /// Closes the connection. A member gets the reason as its last frame.
    fn cut(&self, reason: Refusal);
}

/// Unique while the relay runs: a member or relay that reconnects gets a new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConnectionId(u64);

#[derive(Clone, Debug)]
pub struct Config {
    pub me: RelayId,
    /// Relays with different clusters in this room take no decisions from each other.
    pub main_room: RoomName,
    /// The addresses in `--join`. A new relay founds nothing before it has reached all of them.
    pub join: Vec<String>,
    /// No founding is confirmed until the relay could decide for this long, because members that it has no record of may be reconnecting.
    pub founding_delay: Duration,
    /// That of the relays' connections.
    pub timeout_scale: TimeoutScale,
    /// A deliberate bug. It has no effect without the feature `mutations`.
    pub mutation: Option<Mutation>,
}

/// Deliberate bugs that the simulator must detect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutation {
    /// A relay decides alone while it has no link.
    FoundsUnasked,
    /// A proposal takes effect before other relays have recorded it.
    ConfirmsUnrecorded,
    /// A member's earlier connection displaces its later one.
    OlderSeatWins,
    /// A relay may send frames in the name of any member.
    LinksSpeakForAll,
    /// A relay adopts the successor of its cluster, although it took no part in that decision.
    AdoptsAnySuccessor,
    /// A new relay links before it has recorded the cluster of its own nodes.
    LinksUnrecorded,
    /// A cluster without data is served while its room may belong to another.
    ServesUnsettled,
    /// An empty relay that has reached only itself founds a cluster.
    OwnLinkFounds,
    /// A relay deletes a room without a majority.
    DeletesAlone,
    /// A relay adopts the decisions of one that has another cluster in the main room.
    TrustsOtherCluster,
    /// A recovered node takes a kept room whose voters are only asleep.
    SleepersAreLost,
    /// Members are not told that frames were lost.
    LossesAreUntold,
}

impl Config {
    pub fn new(me: RelayId) -> Config {
        Config {
            me,
            main_room: RoomName::default(),
            join: Vec::new(),
            founding_delay: Duration::ZERO,
            timeout_scale: TimeoutScale::default(),
            mutation: None,
        }
    }

    fn broken(&self, rule: Mutation) -> bool {
        cfg!(feature = "mutations") && self.mutation == Some(rule)
    }
}

#[derive(Debug)]
pub struct Broker {
    config: Config,
    started: Time,
    /// The end of [`Config::founding_delay`].
    founds_from: Time,
    now: Time,
    rooms: BTreeMap<RoomName, Room>,
    /// The members that are connected to this relay.
    connections: BTreeMap<ConnectionId, (RoomName, NodeId)>,
    next_connection: u64,
    ledger: Ledger,
    /// The relays that this one is linked to.
    peers: BTreeMap<RelayId, Peer>,
    /// When the links to the others ended.
    unlinked_at: BTreeMap<RelayId, Time>,
    /// The addresses of the relays, as last sent to members.
    addresses: Vec<String>,
    /// The relay is shutting down. A node that joined now would find its room empty, and found another cluster.
    closed: bool,
    /// See [`Broker::take_changes`].
    has_changes: bool,
    /// No connected member's invitation expires before this minute.
    links_checked_until: Option<Minute>,
    forwarded_bytes: u64,
    dropped_frames: u64,
    /// The connections for which frames were dropped, until that has been reported.
    lossy: BTreeSet<ConnectionId>,
    slow_readers: u64,
}

/// The broker's load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Traffic {
    pub rooms: u64,
    pub connections: u64,
    /// The bytes of the frames that it has passed to its own members since the start.
    pub forwarded_bytes: u64,
    /// Bulk frames dropped since the start because their reader was too slow.
    pub dropped_frames: u64,
    /// Connections closed since the start because their reader was too slow.
    pub slow_readers: u64,
}

impl Broker {
    pub fn new(config: Config, records: Records, now: Time) -> Broker {
        let rooms = records.owners().map(|(name, owner)| (name.clone(), Room::recorded(owner, now)));
        Broker {
            rooms: map_of(rooms),
            ledger: Ledger::new(config.clone(), records, now),
            founds_from: now + config.founding_delay,
            config,
            started: now,
            now,
            connections: BTreeMap::new(),
            next_connection: 0,
            peers: BTreeMap::new(),
            unlinked_at: BTreeMap::new(),
            addresses: Vec::new(),
            closed: false,
            has_changes: true,
            links_checked_until: None,
            forwarded_bytes: 0,
            dropped_frames: 0,
            lossy: BTreeSet::new(),
            slow_readers: 0,
        }
    }

    /// Advances the time, which must not go backwards.
    pub fn tick(&mut self, now: Time) {
        self.now = now;
        if !self.ledger.can_decide() {
            self.founds_from = now + self.config.founding_delay;
        }
        let awake = self.rooms.iter().filter(|(_, room)| !room.is_asleep());
        for name in awake.map(|(name, _)| name.clone()).collect::<Vec<RoomName>>() {
            self.close_if_cut_off(&name);
            self.remove_lost_members(&name);
            self.decide_takeover(&name);
            self.review(&name);
        }
        self.report_drops();
        self.advance();
    }

    /// Handles a frame from a member. After an error, the caller closes the connection.
    pub fn handle(&mut self, connection: ConnectionId, frame: ClientFrame) -> Result<(), Refusal> {
        if let ClientFrame::Send { to, class, frame } = frame {
            self.route(connection, to, class, frame);
            return Ok(());
        }
        let Some((name, node)) = self.connections.get(&connection).cloned() else { return Ok(()) };
        match frame {
            ClientFrame::Hello(_) | ClientFrame::Send { .. } => {
                return Err(protocol("a second Hello on one connection"));
            }
            ClientFrame::Founded => self.founded(&name, node),
            ClientFrame::Profile(profile) => self.set_profile(&name, node, profile),
            ClientFrame::Reserve => self.reserve(&name),
            ClientFrame::Block(nodes) => self.block(&name, node, nodes),
            ClientFrame::Succeed { former, cluster, voters, last } => {
                self.request_takeover(&name, node, Candidate { former, cluster, voters, last });
            }
        }
        self.review(&name);
        Ok(())
    }

    /// Routes a frame to another member of the same room. A frame to a member that is not connected is dropped: the sender learns this
    /// from the presence messages.
    pub fn route(&mut self, from: ConnectionId, to: NodeId, class: Class, frame: Frame) {
        let Some((name, from)) = self.connections.get(&from).cloned() else { return };
        match self.rooms.get(&name).and_then(|room| room.members.get(&to)).map(|member| &member.at) {
            Some(Location::Here(_)) => self.deliver(&name, from, to, class, frame),
            Some(&Location::There(relay)) => {
                self.send(relay, class, Message::Carry { room: name, from, to, class, frame });
            }
            Some(Location::Lost(_)) | None => {}
        }
    }

    /// Passes a frame to a member of this relay.
    fn deliver(&mut self, name: &RoomName, from: NodeId, to: NodeId, class: Class, frame: Frame) {
        let Some(receiver) = self.rooms.get(name).and_then(|room| room.connection(to)) else { return };
        let bytes = (frame.head.len() + frame.bulk.len()) as u64;
        match receiver.link.offer(class, RelayFrame::Deliver { from, frame }) {
            Offered::Queued => self.forwarded_bytes += bytes,
            Offered::Dropped => self.dropped_for_member(receiver.id),
            Offered::TooSlow => self.cut_slow(name, vec![to]),
        }
    }

    /// Closes all connections. The members go to another relay, or reconnect when this one is back.
    pub fn shut_down(&mut self) {
        for (_, connection) in self.rooms.values().flat_map(Room::connections) {
            connection.link.cut(Refusal::ShuttingDown);
        }
        std::mem::take(&mut self.peers).values().for_each(|peer| peer.link.cut(Refusal::ShuttingDown));
        self.connections.clear();
        self.rooms.clear();
        self.closed = true;
    }

    fn new_connection(&mut self) -> ConnectionId {
        self.next_connection += 1;
        ConnectionId(self.next_connection)
    }

    pub fn traffic(&self) -> Traffic {
        Traffic {
            rooms: self.rooms.len() as u64,
            connections: self.connections.len() as u64,
            forwarded_bytes: self.forwarded_bytes,
            dropped_frames: self.dropped_frames,
            slow_readers: self.slow_readers,
        }
    }

    pub fn is_connected(&self, connection: ConnectionId) -> bool {
        self.connections.contains_key(&connection)
    }

    /// The connection and name of a member of this relay.
    pub fn connection_of(&self, name: &RoomName, node: NodeId) -> Option<(ConnectionId, String)> {
        let room = self.rooms.get(name)?;
        Some((room.connection(node)?.id, room.members.get(&node)?.seat.profile.name.clone()))
    }

    /// The members of a room, at this relay and at others.
    pub fn members(&self, name: &RoomName) -> Vec<NodeId> {
        self.rooms.get(name).iter().flat_map(|room| room.members.keys().copied()).collect()
    }

    pub fn owner_of(&self, name: &RoomName) -> Option<Owner> {
        self.rooms.get(name)?.owner
    }

    pub fn cluster_of(&self, name: &RoomName) -> Option<ClusterId> {
        self.rooms.get(name)?.cluster()
    }

    /// Whether the room has a cluster whose data is on a connected member or on a disk.
    pub fn is_founded(&self, name: &RoomName) -> bool {
        self.rooms.get(name).is_some_and(|room| room.cluster().is_some() && !room.is_deserted())
    }

    /// Whether a node other than an observer is connected to the room.
    pub fn has_members(&self, name: &RoomName) -> bool {
        self.rooms.get(name).is_some_and(|room| room.profiles().any(|profile| !profile.observer))
    }

    /// Whether the room's founder waits only for the end of [`Config::founding_delay`].
    pub fn delays_founding(&self, name: &RoomName) -> bool {
        let is_founding = |owner: Owner| matches!(owner.stage, Stage::Founding { .. });
        self.owner_of(name).is_some_and(is_founding) && self.is_early() && self.ledger.can_decide()
    }
}

pub fn protocol(reason: &str) -> Refusal {
    Refusal::Protocol { reason: reason.to_owned() }
}
