//! Servers and one relay without faults, whose tasks and frames take time.

use super::Result;
use base::ids::{Kind, NodeId, RelayId, RoomName};
use base::rng::Rng;
use base::time::{Duration, Time};
use broker::{Admitted, Broker, Config, ConnectionId, Link, Offered, Records, TICK};
use node::api::{Reply, Request, RequestError};
use node::compute::server::listing;
use node::compute::{self, Blocks};
use node::storage::StorageError;
use node::wire::session::{Attempt, Class, Eligibility, Profile, Refusal, RelayFrame};
use node::{ComputeTask, Input, Node, NodeConfig, Outgoing, RelayNotice, RequestId};
use simulation::checker::Violation;
use simulation::disk::Disk;
use simulation::local_clock::WallClock;
use simulation::member::Member;
use simulation::task_blocks::TaskBlocks;
use simulation::{Engine, START, Scenario};
use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Instant;

/// From one member through the relay to another, in a data centre.
const LATENCY: Duration = Duration::from_micros(300);
const SYNC: Duration = Duration::from_micros(500);

/// The simulated time after which a wait has failed.
const WAIT_MAX: Duration = Duration::from_secs(600);

const OF_THE_DRIVER: RequestId = RequestId(0);

type Checked = std::result::Result<(), Violation>;

pub struct Cluster {
    engine: Engine<Event>,
    first: NodeId,
    broker: Broker,
    connections: BTreeMap<NodeId, ConnectionId>,
    sockets: Sender<Sent>,
    sent: Receiver<Sent>,
    /// When each member's counting thread has finished the tasks that it has.
    busy_until: BTreeMap<NodeId, Time>,
    /// The speed of the link per second. Until it is set, the link has no limit.
    pub link_megabytes: Option<u64>,
    link_free_at: Time,
    /// What has crossed the link since it has a limit.
    pub timed_bytes: u64,
    /// The size of all blocks that were sent.
    pub block_bytes: usize,
    requests: u64,
    reply: Option<std::result::Result<Reply, RequestError>>,
}

pub enum Event {
    Connect(NodeId),
    Tick,
}

type Sent = (NodeId, Class, RelayFrame);

#[derive(Debug)]
struct Socket(NodeId, Sender<Sent>);

impl Link<RelayFrame> for Socket {
    fn offer(&self, class: Class, frame: RelayFrame) -> Offered {
        self.1.send((self.0, class, frame)).expect("the cluster outlives its sockets");
        Offered::Queued
    }

    fn cut(&self, reason: Refusal) {
        self.offer(Class::Control, RelayFrame::Refused(reason));
    }
}

impl Cluster {
    pub fn start(members: usize) -> Result<Cluster> {
        let mut engine = Engine::new(Rng::from_u64(1), NodeConfig::default());
        engine.verifies_reads = false;
        engine.plan(START, Event::Tick);
        let nodes: Vec<NodeId> = (0..members).map(|_| NodeId::random(&mut engine.rng)).collect();
        for (number, &node) in (0..).zip(&nodes) {
            let profile = Profile {
                threads: 1,
                domain: number,
                reserves: true,
                eligibility: Eligibility::AfterTrial,
                ..Profile::new(number.to_string(), Kind::Server)
            };
            engine.members.insert(
                node,
                Member::new(node, profile, WallClock::ahead_by(Duration::ZERO), Disk::default()),
            );
            engine.start(node)?;
            engine.plan_input(START, node, Input::request(OF_THE_DRIVER, Request::AcceptServerTasks));
            // The first founds the cluster alone.
            engine.plan(START + Duration::from_secs(number.min(1)), Event::Connect(node));
        }

        let (sockets, sent) = channel();
        Ok(Cluster {
            engine,
            first: nodes[0],
            broker: Broker::new(Config::new(RelayId::from_bytes([1; 10])), Records::default(), START),
            connections: BTreeMap::new(),
            sockets,
            sent,
            busy_until: BTreeMap::new(),
            link_megabytes: None,
            link_free_at: START,
            timed_bytes: 0,
            block_bytes: 0,
            requests: 0,
            reply: None,
        })
    }

    /// The member that the client asks.
    pub fn first(&self) -> &Node {
        &self.engine.process(self.first).expect("no member stops").node
    }

    pub fn ask(&mut self, request: Request) -> Result<Reply> {
        self.requests += 1;
        self.engine.plan_input(
            self.engine.now,
            self.first,
            Input::request(RequestId(self.requests), request),
        );
        self.run_until(|cluster| cluster.reply.is_some())?;
        Ok(self.reply.take().ok_or("no reply")??)
    }

    pub fn run_for(&mut self, time: Duration) -> Result<()> {
        let end = self.engine.now + time;
        self.run_until(|cluster| cluster.engine.now >= end)
    }

    pub fn run_until(&mut self, is_reached: impl Fn(&Cluster) -> bool) -> Result<()> {
        let end = self.engine.now + WAIT_MAX;
        while !is_reached(self) {
            let due = self
                .engine
                .advance()
                .filter(|_| self.engine.now < end)
                .ok_or("the cluster makes no progress")?;
            self.happen(due)?;
        }
        Ok(())
    }

    fn connect(&mut self, node: NodeId) -> Option<()> {
        let member = self.engine.members.get_mut(&node)?;
        let claim = member.claim(&mut self.engine.rng)?;
        let profile = member.process.as_ref()?.node.introduction().clone();
        let admitted = Admitted {
            node,
            claim,
            profile,
            attempt: Attempt { run: self.engine.now, number: 0 },
            evidence: None,
            invitation: None,
        };
        let connection =
            self.broker.admit(&RoomName::default(), admitted, Socket(node, self.sockets.clone())).ok()?;
        self.connections.insert(node, connection);
        Some(())
    }

    /// Runs a task now, and reports it when the member's thread would have finished it.
    fn run_task(&mut self, node: NodeId, run: impl FnOnce(&mut dyn Blocks, &dyn Fn() -> Time) -> Input) {
        let Some(member) = self.engine.members.get_mut(&node) else { return };
        let started = Instant::now();
        let done = run(
            &mut TaskBlocks { disk: &mut member.disk, verify: false, is_full: false, damaged: None },
            &|| START + started.elapsed(),
        );

        let busy_until = self.busy_until.entry(node).or_default();
        *busy_until = self.engine.now.max(*busy_until) + started.elapsed();
        self.engine.plan_input(*busy_until + SYNC, node, done);
    }

    /// When a frame arrives. Control frames take their share of the link, but overtake bulk.
    fn arrival(&mut self, class: Class, bytes: u64) -> Time {
        let now = self.engine.now;
        let Some(megabytes) = self.link_megabytes else { return now + LATENCY };
        self.timed_bytes += bytes;
        self.link_free_at = now.max(self.link_free_at) + Duration::from_micros(bytes.div_ceil(megabytes));
        (if class == Class::Bulk { self.link_free_at } else { now }) + LATENCY
    }
}

impl Scenario for Cluster {
    type Event = Event;

    fn engine(&mut self) -> &mut Engine<Event> {
        &mut self.engine
    }

    fn receiver(_: &Event) -> Option<NodeId> {
        None
    }

    fn event(&mut self, event: Event) -> Checked {
        match event {
            Event::Connect(node) if self.connect(node).is_some() => return Ok(()),
            Event::Connect(_) => {}
            Event::Tick => self.broker.tick(self.engine.now),
        }
        self.engine.plan(self.engine.now + TICK, event);
        Ok(())
    }

    fn run_relays(&mut self) -> Checked {
        while let Some(records) = self.broker.unsaved() {
            self.broker.saved(records);
        }
        while let Ok((to, class, frame)) = self.sent.try_recv() {
            let bytes = if let RelayFrame::Deliver { frame, .. } = &frame {
                frame.head.len() + frame.bulk.len()
            } else {
                0
            };
            let at = self.arrival(class, bytes as u64);
            if let Some(input) = Input::from_relay(frame) {
                self.engine.plan_input(at, to, input);
            }
        }
        Ok(())
    }

    fn handle(&mut self, node: NodeId, input: Input) -> Checked {
        let Some((ready, seen)) = self.engine.step(node, input) else { return Ok(()) };
        for task in
            self.engine.process_mut(node).map(|process| process.node.take_server_tasks()).unwrap_or_default()
        {
            self.run_task(node, |blocks, clock| {
                Input::request(OF_THE_DRIVER, task.run(blocks, clock, &listing::findings))
            });
        }
        self.carry_out(node, ready, &seen)
    }

    fn route(&mut self, from: NodeId, Outgoing { to, class, frame }: Outgoing) {
        self.block_bytes += frame.bulk.len();
        if let Some(connection) = self.connections.get(&from) {
            self.broker.route(*connection, to, class, frame);
        }
    }

    fn notice(&mut self, node: NodeId, notice: RelayNotice) {
        if let Some(connection) = self.connections.get(&node) {
            self.broker.handle(*connection, notice.into()).expect("no Hello is sent");
        }
    }

    fn compute(&mut self, node: NodeId, ComputeTask { ticket, function, inputs }: ComputeTask) {
        self.run_task(node, |blocks, clock| Input::Computed {
            ticket,
            result: compute::run(&function, &inputs, blocks, clock),
        });
    }

    fn reply(&mut self, id: RequestId, result: std::result::Result<Reply, RequestError>) -> Checked {
        if id != OF_THE_DRIVER {
            self.reply = Some(result);
        }
        Ok(())
    }

    fn disk_latency(&mut self, _: NodeId) -> Duration {
        SYNC
    }

    fn disk_failed(&mut self, node: NodeId, error: &StorageError) {
        unreachable!("no fault was injected, but the disk of {node} has failed: {error}");
    }
}
