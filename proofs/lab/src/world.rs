//! The world around the lab's members: exact delays, a relay, and a trace of all that happens.

use crate::clients::{self, Clients};
use crate::relay::Relay;
use base::ids::NodeId;
use base::time::{Duration, Time};
use node::api::{Reply, RequestError};
use node::storage::StorageError;
use node::wire::session::{Frame, Presence};
use node::{ComputeTask, Input, Outgoing, Ready, RelayNotice, RequestId};
use simulation::checker::Violation;
use simulation::{Engine, Scenario};
use std::collections::BTreeMap;
use trace::{Content, MemberId, Micros, Observation, Observer, Process, State, Tracer};

const MESSAGE_DELAY: Duration = Duration::from_millis(20);
const DISK_DELAY: Duration = Duration::from_millis(2);
const NOTIFICATION_DELAY: Duration = Duration::from_millis(1);

pub(crate) struct World {
    pub engine: Engine<Arrival>,
    pub nodes: Vec<NodeId>,
    pub relay: Relay,
    /// Whether the relay reports closed connections.
    pub notifies: bool,
    pub clients: Clients,
    pub tracer: Tracer,
    /// Empty until the scene begins.
    pub observers: Vec<Observer>,
    /// When the scene begins.
    pub zero: Time,
    pub slow: BTreeMap<MemberId, Duration>,
    pub slow_disks: BTreeMap<MemberId, Duration>,
    pub frozen_at: Vec<Time>,
    /// The hash of everything that the nodes have output.
    pub outputs: blake3::Hasher,
    pub in_flight: BTreeMap<u64, Flight>,
    pub sent: u64,
}

/// The arrival of a message, unless it has been lost.
pub(crate) struct Arrival {
    to: NodeId,
    number: u64,
}

pub(crate) struct Flight {
    link: [MemberId; 2],
    frame: Frame,
    due: Time,
    /// Its index in the trace.
    message: Option<usize>,
}

impl World {
    pub fn micros(&self) -> Micros {
        self.micros_at(self.engine.now)
    }

    fn micros_at(&self, time: Time) -> Micros {
        time.since(self.zero).as_micros() as Micros
    }

    pub fn member(&self, node: NodeId) -> MemberId {
        self.nodes.iter().position(|other| *other == node).expect("no others join a scene")
    }

    pub fn state(&self, member: MemberId) -> &State {
        self.tracer.trace().members[member].state()
    }

    pub fn note(&mut self, members: &[MemberId], caption: &str, text: String) {
        self.tracer.note(self.micros(), members, caption, text);
    }

    /// A key's value on the running member that has applied the most.
    pub fn value_of(&self, key: &str) -> Option<u64> {
        let processes = self.nodes.iter().filter_map(|node| self.engine.process(*node));
        let node = &processes.max_by_key(|process| process.node.inspect().applied)?.node;
        clients::number(&node.state().keys.get(&key.parse().ok()?, self.engine.now)?.value)
    }

    pub fn start(&mut self, member: MemberId) -> Result<(), Violation> {
        let node = self.nodes[member];
        self.engine.start(node)?;
        if let Some(observer) = self.observers.get_mut(member) {
            *observer = Observer::new(self.engine.members[&node].disk.log());
            self.tracer.amend(member, |state| state.process = Process::Running);
        }
        let profile = self.engine.process(node).expect("it has just started").node.introduction().clone();
        (self.relay.connect(node, profile, self.engine.now))
            .map_err(|refusal| Violation::NoStart { node, message: refusal.to_string() })?;
        self.handle(node, Input::Deadline)
    }

    /// Nothing that is pending survives: no write, and no message to or from the member.
    pub fn crash(&mut self, member: MemberId) {
        let node = self.nodes[member];
        let Some((crashed, _)) = self.engine.kill(node) else { return };
        crashed.disk.lose_pending();
        self.tracer.reset(member, Process::Crashed, crashed.disk.log());
        self.clients.disconnect(member);
        self.lose(|link| link.contains(&member));
        self.relay.disconnect(node);
    }

    /// Loses the messages that are on their way on some links, given as sender and receiver.
    pub fn lose(&mut self, is_broken: impl Fn([MemberId; 2]) -> bool) {
        let (now, micros) = (self.engine.now, self.micros());
        // A frozen member's socket already has the overdue ones.
        let lost = self.in_flight.extract_if(.., |_, flight| flight.due >= now && is_broken(flight.link));
        lost.filter_map(|(_, flight)| flight.message).for_each(|message| self.tracer.lose(message, micros));
    }

    pub fn expire_timer(&mut self, member: MemberId) -> Result<(), Violation> {
        let (node, now) = (self.nodes[member], self.engine.now);
        if let Some(process) = self.engine.process_mut(node)
            && let Some(deadline) = process.node.raft().deadline()
        {
            let jump = deadline.since(process.clock.read(now));
            process.clock.jump(jump);
            self.clients.skew += jump.as_micros() as Micros;
        }
        self.handle(node, Input::Deadline)
    }

    /// Returns `None` before the scene begins.
    pub fn observe(&mut self, member: MemberId, ready: &Ready) -> Option<Observation> {
        let process = self.engine.process(self.nodes[member])?;
        Some(self.observers.get_mut(member)?.output(
            &process.node,
            ready,
            process.clock.read(self.engine.now),
        ))
    }

    fn handle_traced(&mut self, node: NodeId, input: Input, message: Option<usize>) -> Result<(), Violation> {
        let (member, at) = (self.member(node), self.micros());
        self.observers.get_mut(member).into_iter().for_each(|observer| observer.input(&input));
        let Some((ready, seen)) = self.engine.step(node, input) else { return Ok(()) };
        base::codec::hash(&mut self.outputs, &(self.engine.now, node, &ready));
        if let Some(observation) = self.observe(member, &ready) {
            self.tracer.observe(at, member, &observation, message.as_slice());
        }
        self.carry_out(node, ready, &seen)
    }
}

impl Scenario for World {
    type Event = Arrival;

    fn engine(&mut self) -> &mut Engine<Arrival> {
        &mut self.engine
    }

    fn receiver(arrival: &Arrival) -> Option<NodeId> {
        Some(arrival.to)
    }

    fn event(&mut self, Arrival { to, number }: Arrival) -> Result<(), Violation> {
        let Some(Flight { link: [from, _], frame, message, .. }) = self.in_flight.remove(&number) else {
            return Ok(());
        };
        self.handle_traced(to, Input::frame(self.nodes[from], frame), message)
    }

    fn run_relays(&mut self) -> Result<(), Violation> {
        while let Some((node, input)) = self.relay.next() {
            if self.notifies || !matches!(input, Input::Presence(Presence::Left(_))) {
                self.engine.plan_input(self.engine.now + NOTIFICATION_DELAY, node, input);
            }
        }
        Ok(())
    }

    fn handle(&mut self, node: NodeId, input: Input) -> Result<(), Violation> {
        self.handle_traced(node, input, None)
    }

    fn route(&mut self, from: NodeId, Outgoing { to, frame, .. }: Outgoing) {
        let link = [self.member(from), self.member(to)];
        let delay =
            link.iter().filter_map(|member| self.slow.get(member)).max().copied().unwrap_or(MESSAGE_DELAY);
        let due = self.engine.now + delay;
        let times = [self.micros(), self.micros_at(due)];
        let content = Content::of(&frame).filter(|_| !self.observers.is_empty());
        let message = content.map(|content| self.tracer.send(link, &content, times));
        let is_cut = self.state(link[0]).cut_from.contains(&link[1]);
        if is_cut || self.engine.process(to).is_none() {
            // In the diagram, a cut stops a message shortly before its receiver.
            let at = if is_cut { self.micros_at(self.engine.now + delay * 4 / 5) } else { times[1] };
            return message.into_iter().for_each(|message| self.tracer.lose(message, at));
        }
        self.sent += 1;
        self.in_flight.insert(self.sent, Flight { link, frame, due, message });
        self.engine.plan(due, Arrival { to, number: self.sent });
    }

    fn notice(&mut self, node: NodeId, notice: RelayNotice) {
        self.relay.notice(node, notice);
    }

    fn compute(&mut self, _: NodeId, _: ComputeTask) {
        unreachable!("a scene has no texts to count")
    }

    fn reply(&mut self, id: RequestId, result: Result<Reply, RequestError>) -> Result<(), Violation> {
        self.clients.answer(self.micros(), id, result)
    }

    fn disk_latency(&mut self, node: NodeId) -> Duration {
        self.slow_disks.get(&self.member(node)).copied().unwrap_or(DISK_DELAY)
    }

    fn disk_failed(&mut self, _: NodeId, _: &StorageError) {
        unreachable!("a scene's disks do not fail")
    }
}
