//! The simulated relays: each is the production broker with a disk. `world::relaying` and `world::mesh` drive them.

use base::ids::{ClusterId, NodeId, RelayId};
use base::relay_list::RelayList;
use base::rng::Rng;
use base::time::{Duration, Time};
use broker::{Broker, Config, ConnectionId, Link, Message, Mutation, Offered, Records};
use node::wire::session::{Attempt, Class, Refusal, RelayFrame};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex};

/// As in a real relay without records.
pub const FOUNDING_DELAY: Duration = Duration::from_millis(2500);

pub struct Relays {
    /// The index of a relay is its address.
    pub all: Vec<Relay>,
    /// Whether every relay waits for the others at the first start.
    pub all_join: bool,
    /// Separate from the world's, so that a seed has the same members and faults with one relay as with several.
    pub rng: Rng,
    pub clients: BTreeMap<NodeId, Client>,
    /// The ends of links, by relay and peer.
    pub ends: BTreeMap<(usize, usize), End>,
    /// Until when nothing passes from one relay to another.
    pub stalled: BTreeMap<(usize, usize), Time>,
    /// Connections that their members have given up, and their relays not yet.
    pub half_open: Vec<(NodeId, Seated)>,
    /// The clusters that a relay has reserved the room for.
    pub reserved: BTreeSet<ClusterId>,
    /// The relays whose disks have accepted that.
    pub recorded: BTreeMap<ClusterId, BTreeSet<usize>>,
    pub has_lost_a_disk: bool,
    pub outputs: Outputs,
    mutation: Option<Mutation>,
    next_number: u64,
}

pub struct Relay {
    pub config: Config,
    pub disk: Records,
    pub broker: Option<Broker>,
    /// Events for an earlier incarnation are dropped.
    pub boot: u64,
    pub is_saving: bool,
    /// The operator has stopped its machine, or has yet to start it.
    pub is_off: bool,
}

impl Relay {
    fn new(config: Config) -> Relay {
        Relay { config, disk: Records::default(), broker: None, boot: 0, is_saving: false, is_off: false }
    }
}

/// What a member's driver knows about its connection.
pub struct Client {
    /// The relay in whose process it runs.
    pub host: Option<usize>,
    pub relays: RelayList,
    pub attempt: Attempt,
    pub seated: Option<Seated>,
}

#[derive(Clone, Copy, PartialEq)]
pub struct Seated {
    pub relay: usize,
    pub boot: u64,
    pub connection: ConnectionId,
    pub attempt: Attempt,
}

/// One relay's end of a link.
#[derive(Clone, Copy)]
pub struct End {
    /// The same at both ends.
    pub link: u64,
    pub peer: RelayId,
    pub connection: ConnectionId,
    pub has_dialled: bool,
    /// When the last message from this end arrives. A link keeps their order.
    pub busy_until: Time,
}

/// The frames that the brokers have queued.
pub enum Output {
    ToMember { node: NodeId, attempt: Attempt, frame: Result<RelayFrame, Refusal> },
    ToRelay { from: usize, to: usize, link: u64, message: Message },
    Report { from: usize, to: usize, link: u64, report: Box<rooms::Report> },
}

#[derive(Clone, Default)]
pub struct Outputs(Arc<Mutex<VecDeque<Output>>>);

impl std::fmt::Debug for Outputs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Outputs")
    }
}

impl Outputs {
    pub fn push(&self, output: Output) -> Offered {
        self.0.lock().expect("the lock is not poisoned").push_back(output);
        Offered::Queued
    }

    pub fn pop(&self) -> Option<Output> {
        self.0.lock().expect("the lock is not poisoned").pop_front()
    }
}

#[derive(Debug)]
pub struct MemberLink {
    pub outputs: Outputs,
    pub node: NodeId,
    pub attempt: Attempt,
}

impl Link<RelayFrame> for MemberLink {
    fn offer(&self, _: Class, frame: RelayFrame) -> Offered {
        self.outputs.push(Output::ToMember { node: self.node, attempt: self.attempt, frame: Ok(frame) })
    }

    fn cut(&self, reason: Refusal) {
        self.outputs.push(Output::ToMember { node: self.node, attempt: self.attempt, frame: Err(reason) });
    }
}

#[derive(Debug)]
pub struct RelayLink {
    pub outputs: Outputs,
    pub from: usize,
    pub to: usize,
    pub link: u64,
}

impl Link<Message> for RelayLink {
    fn offer(&self, _: Class, message: Message) -> Offered {
        self.outputs.push(Output::ToRelay { from: self.from, to: self.to, link: self.link, message })
    }

    /// A broker cuts only links that are slow, which none is, or that the world has replaced already.
    fn cut(&self, _: Refusal) {}
}

impl Relays {
    /// One relay, or two to five with `--join` as a ring, a star, a full list, or a full list on all but the first.
    pub fn of_seed(seed: u64, are_several: bool, mutation: Option<Mutation>) -> Relays {
        let mut relays = Relays::none(seed, mutation);
        let rng = &mut relays.rng;
        let count = if are_several { [2, 3, 3, 3, 3, 4, 5][rng.below(7) as usize] } else { 1 };
        let shape = if are_several { rng.below(4) } else { 1 };
        let all = (0..count).map(|index| {
            let join: Vec<usize> = match (shape, index) {
                (0, _) => vec![(index + 1) % count],
                (1 | 3, 0) => Vec::new(),
                (1, _) => vec![0],
                _ => (0..count).collect(),
            };
            let config = Config {
                timeout_scale: Default::default(),
                main_room: Default::default(),
                me: RelayId::random(rng),
                join: join.iter().map(usize::to_string).collect(),
                founding_delay: if are_several && rng.below(2) == 0 {
                    FOUNDING_DELAY
                } else {
                    Duration::ZERO
                },
                mutation,
            };
            Relay::new(config)
        });
        (relays.all, relays.all_join) = (all.collect(), shape % 2 == 0);
        relays
    }

    /// For an operator, who adds them.
    pub fn none(seed: u64, mutation: Option<Mutation>) -> Relays {
        Relays {
            all: Vec::new(),
            all_join: false,
            rng: Rng::from_u64(!seed),
            clients: BTreeMap::new(),
            ends: BTreeMap::new(),
            stalled: BTreeMap::new(),
            half_open: Vec::new(),
            reserved: BTreeSet::new(),
            recorded: BTreeMap::new(),
            has_lost_a_disk: false,
            outputs: Outputs::default(),
            mutation,
            next_number: 0,
        }
    }

    /// Adds a relay that is off, and returns its index.
    pub fn add(&mut self) -> usize {
        let config = Config { mutation: self.mutation, ..Config::new(RelayId::random(&mut self.rng)) };
        self.all.push(Relay { is_off: true, ..Relay::new(config) });
        self.all.len() - 1
    }

    /// Deletes the folder of a relay that is not running.
    pub fn empty(&mut self, index: usize) {
        let relay = &mut self.all[index];
        (relay.disk, relay.config.me) = (Records::default(), RelayId::random(&mut self.rng));
    }

    pub fn are_several(&self) -> bool {
        self.all.len() > 1
    }

    pub fn pick(&mut self) -> usize {
        self.rng.below(self.all.len() as u64) as usize
    }

    pub fn next_number(&mut self) -> u64 {
        self.next_number += 1;
        self.next_number
    }

    pub fn brokers(&self) -> impl Iterator<Item = &Broker> {
        self.all.iter().filter_map(|relay| relay.broker.as_ref())
    }

    /// The broker that has this connection, unless it has died since.
    pub fn broker_of(&mut self, seated: Seated) -> Option<&mut Broker> {
        Some(&mut self.all[seated.relay]).filter(|relay| relay.boot == seated.boot)?.broker.as_mut()
    }

    pub fn seated(&self, node: NodeId) -> Option<Seated> {
        self.clients.get(&node)?.seated
    }

    /// Gives a member's new process its first relay, and perhaps all others, as a link with several hosts does.
    pub fn start_client(&mut self, node: NodeId, host: Option<usize>, now: Time) {
        let first = host.unwrap_or_else(|| self.pick());
        let knows_all = host.is_none() && self.rng.below(2) == 0;
        let others = (0..self.all.len()).filter(|other| knows_all && *other != first);
        let relays =
            RelayList::new(first.to_string(), others.map(|it| it.to_string()).collect(), self.rng.fork());
        self.clients.insert(node, Client { host, relays, attempt: Attempt::of_run(now), seated: None });
    }
}
