//! Directed links that delay, drop, duplicate and reorder messages.

use base::ids::NodeId;
use base::rng::Rng;
use base::time::{Duration, Time};
use raft::Message;
use std::collections::{BTreeMap, BTreeSet};

type Envelope = (NodeId, NodeId, Message);

/// Longer messages are sent in pieces, between which shorter ones can pass.
const PIECE_BYTES: u64 = 8 << 10;

/// A member's link of little bandwidth.
#[derive(Default)]
pub struct SlowLink {
    pub bytes_per_second: u64,
    /// The size of all appends and chunks.
    pub replicated_bytes: u64,
    busy_until: Time,
}

impl SlowLink {
    pub fn new(bytes_per_second: u64) -> SlowLink {
        SlowLink { bytes_per_second, ..SlowLink::default() }
    }

    /// When a message of this size has been sent.
    fn send(&mut self, now: Time, bytes: u64) -> Time {
        let time = Duration::from_micros(bytes * 1_000_000 / self.bytes_per_second);
        self.busy_until = self.busy_until.max(now) + time;
        if bytes > PIECE_BYTES { self.busy_until } else { now + Duration::from_millis(20) }
    }
}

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
    /// By receiver.
    pub slow_links: BTreeMap<NodeId, SlowLink>,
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
            slow_links: BTreeMap::new(),
        }
    }

    pub fn send(&mut self, now: Time, from: NodeId, to: NodeId, message: Message) {
        // Round-trip each message through its wire encoding, as a real transport would.
        let bytes = postcard::to_vec(&message).expect("every message can be written");
        let message: Message = postcard::from_bytes(&bytes).expect("and read back");
        if self.keeps_sent {
            self.sent.push((from, to, message.clone()));
        }
        let mut sent_at = now;
        if let Some(link) = self.slow_links.get_mut(&to) {
            sent_at = link.send(now, bytes.len() as u64);
            if matches!(message, Message::Append { .. } | Message::Snapshot { .. }) {
                link.replicated_bytes += bytes.len() as u64;
            }
        }
        let copies = if self.rng.below(100) < self.doubled_percent { 2 } else { 1 };
        for _ in 0..copies {
            if self.rng.below(100) < self.lost_percent {
                continue;
            }
            let at = sent_at + self.delay + self.rng.between(Duration::ZERO, self.jitter);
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
