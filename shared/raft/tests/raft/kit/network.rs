//! Directed links that delay, drop, duplicate and reorder messages.

use base::ids::NodeId;
use base::rng::Rng;
use base::time::{Duration, Time};
use raft::Message;
use std::collections::{BTreeMap, BTreeSet};

type Envelope = (NodeId, NodeId, Message);

pub struct Network {
    in_flight: BTreeMap<(Time, u64), Envelope>,
    count: u64,
    cut: BTreeSet<(NodeId, NodeId)>,
    rng: Rng,
    pub delay: Duration,
    pub jitter: Duration,
    pub lost_percent: u64,
    pub doubled_percent: u64,
    /// Everything that was sent, for tests that look at messages.
    pub sent: Vec<Envelope>,
    pub keeps_sent: bool,
}

impl Network {
    pub fn new(seed: u64) -> Network {
        Network {
            in_flight: BTreeMap::new(),
            count: 0,
            cut: BTreeSet::new(),
            rng: Rng::from_u64(seed),
            delay: Duration::from_millis(1),
            jitter: Duration::ZERO,
            lost_percent: 0,
            doubled_percent: 0,
            sent: Vec::new(),
            keeps_sent: false,
        }
    }

    pub fn send(&mut self, now: Time, from: NodeId, to: NodeId, message: Message) {
        // Round-trip each message through its wire encoding, as a real transport would.
        let bytes = postcard::to_stdvec(&message).expect("every message can be written");
        let message: Message = postcard::from_bytes(&bytes).expect("and read back");
        if self.keeps_sent {
            self.sent.push((from, to, message.clone()));
        }
        let copies = if self.rng.below(100) < self.doubled_percent { 2 } else { 1 };
        for _ in 0..copies {
            if self.rng.below(100) < self.lost_percent {
                continue;
            }
            let at = now + self.delay + self.rng.between(Duration::ZERO, self.jitter);
            self.count += 1;
            self.in_flight.insert((at, self.count), (from, to, message.clone()));
        }
    }

    pub fn next_arrival(&self) -> Option<Time> {
        self.in_flight.keys().next().map(|(at, _)| *at)
    }

    /// The next message that arrives by now over a link that is up.
    pub fn arrive(&mut self, now: Time) -> Option<Envelope> {
        while let Some(first) = self.in_flight.first_entry().filter(|first| first.key().0 <= now) {
            let (from, to, message) = first.remove();
            if !self.cut.contains(&(from, to)) {
                return Some((from, to, message));
            }
        }
        None
    }

    /// Removes in-flight messages from the network.
    pub fn intercept(&mut self) -> Vec<Envelope> {
        std::mem::take(&mut self.in_flight).into_values().collect()
    }

    pub fn cut_one_way(&mut self, from: NodeId, to: NodeId) {
        self.cut.insert((from, to));
    }

    pub fn cut(&mut self, one: NodeId, other: NodeId) {
        self.cut_one_way(one, other);
        self.cut_one_way(other, one);
    }

    pub fn isolate(&mut self, id: NodeId, others: impl IntoIterator<Item = NodeId>) {
        others.into_iter().filter(|other| *other != id).for_each(|other| self.cut(id, other));
    }

    pub fn heal(&mut self) {
        self.cut.clear();
    }
}
