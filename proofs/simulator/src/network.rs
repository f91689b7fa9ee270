//! The simulated network: connections to the relay, partitions, loss, duplication and delay.

use crate::slow_link::SlowLink;
use base::ids::NodeId;
use base::rng::Rng;
use base::time::Duration;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// Odds are in thousandths.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Weather {
    pub loss: u64,
    pub duplication: u64,
    pub latency: Duration,
    /// Now and then a frame takes this much longer, and others overtake it.
    pub straggle: Duration,
}

impl Weather {
    pub const CALM: Weather =
        Weather { loss: 0, duplication: 0, latency: Duration::from_micros(500), straggle: Duration::ZERO };
}

impl fmt::Display for Weather {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (loss, duplication, latency) =
            (self.loss / 10, self.duplication / 10, self.latency.as_millis().max(1));
        write!(
            f,
            "The network now loses {loss}% of the messages, duplicates {duplication}%, and takes about {latency} ms"
        )
    }
}

pub struct Network {
    pub weather: Weather,
    /// They stay slow when the faults end.
    pub slow_links: BTreeMap<NodeId, SlowLink>,
    /// Blocked links, as (from, to).
    cut: BTreeSet<(NodeId, NodeId)>,
    connections: BTreeMap<NodeId, Connection>,
    next_connection: u64,
    /// For each broken connection, how many of its frames are still delivered.
    delivered_before_close: BTreeMap<u64, u64>,
}

/// One node's connection to the relay.
struct Connection {
    number: u64,
    /// Frames that the node has sent on it.
    sent: u64,
    /// The latest of them that has arrived.
    arrived: u64,
}

/// Which frame of which connection.
#[derive(Clone, Copy, Debug)]
pub struct FrameId {
    connection: u64,
    number: u64,
}

impl Network {
    pub fn new() -> Network {
        Network {
            weather: Weather::CALM,
            slow_links: BTreeMap::new(),
            cut: BTreeSet::new(),
            connections: BTreeMap::new(),
            next_connection: 0,
            delivered_before_close: BTreeMap::new(),
        }
    }

    pub fn connect(&mut self, node: NodeId) {
        self.next_connection += 1;
        self.connections.insert(node, Connection { number: self.next_connection, sent: 0, arrived: 0 });
    }

    /// Breaks a connection. Only a prefix of its frames in flight, often empty, is still delivered.
    pub fn disconnect(&mut self, node: NodeId, rng: &mut Rng) {
        if let Some(Connection { number, sent, arrived }) = self.connections.remove(&node) {
            let got_out = if rng.below(2) == 0 { 0 } else { rng.below(sent - arrived + 1) };
            self.delivered_before_close.insert(number, arrived + got_out);
        }
    }

    pub fn connection_of(&self, node: NodeId) -> Option<u64> {
        self.connections.get(&node).map(|connection| connection.number)
    }

    /// `node` sends a frame.
    pub fn post(&mut self, node: NodeId) -> Option<FrameId> {
        let connection = self.connections.get_mut(&node)?;
        connection.sent += 1;
        Some(FrameId { connection: connection.number, number: connection.sent })
    }

    /// Whether a frame was transmitted before its connection broke.
    pub fn arrives(&mut self, node: NodeId, frame_id: FrameId) -> bool {
        let current = self.connections.get_mut(&node);
        if let Some(connection) = current.filter(|current| current.number == frame_id.connection) {
            connection.arrived = connection.arrived.max(frame_id.number);
            return true;
        }
        self.delivered_before_close.get(&frame_id.connection).is_some_and(|last| frame_id.number <= *last)
    }

    pub fn connected(&self) -> Vec<NodeId> {
        self.connections.keys().copied().collect()
    }

    /// One-way: `from` is no longer heard by `to`.
    pub fn cut(&mut self, from: NodeId, to: NodeId) {
        self.cut.insert((from, to));
    }

    /// Whether either of the two cannot hear the other.
    pub fn is_cut(&self, one: NodeId, other: NodeId) -> bool {
        self.cut.contains(&(one, other)) || self.cut.contains(&(other, one))
    }

    /// Returns whether anything was wrong.
    pub fn heal(&mut self) -> bool {
        let was_impaired = !self.cut.is_empty() || self.weather != Weather::CALM;
        self.cut.clear();
        self.weather = Weather::CALM;
        was_impaired
    }

    /// How long each copy of a frame takes; no copy for a frame that is lost.
    pub fn deliveries(&self, from: NodeId, to: NodeId, rng: &mut Rng) -> Vec<Duration> {
        let passes = self.connections.contains_key(&to) && !self.cut.contains(&(from, to));
        if !passes || rng.below(1000) < self.weather.loss {
            return Vec::new();
        }
        let copies = if rng.below(1000) < self.weather.duplication { 2 } else { 1 };
        (0..copies).map(|_| self.delay(rng)).collect()
    }

    fn delay(&self, rng: &mut Rng) -> Duration {
        let latency = self.weather.latency;
        let straggle = if rng.below(8) == 0 { self.weather.straggle } else { Duration::ZERO };
        latency / 2 + rng.between(Duration::ZERO, latency) + rng.between(Duration::ZERO, straggle)
    }
}

/// Lists the connections and active faults.
impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "connected: {:?}", self.connected())?;
        if self.weather != Weather::CALM {
            write!(f, "; {:?}", self.weather)?;
        }
        self.cut.iter().try_for_each(|(from, to)| write!(f, "; {from:?} is not heard by {to:?}"))
    }
}
