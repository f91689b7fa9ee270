//! The driver: carries out what nodes ask for, in a world that a scenario supplies.

use crate::checker::Violation;
use crate::engine::{Due, Engine, ProcessEvent};
use base::ids::NodeId;
use base::time::Duration;
use node::api::{Event, Reply, RequestError};
use node::storage::StorageError;
use node::wire::peer::PeerMessage;
use node::{ComputeTask, Input, Inspection, Outgoing, Persist, Ready, RelayNotice, RequestId};

/// Everything outside the members. The provided methods are the driver.
pub trait Scenario {
    type Event;

    fn engine(&mut self) -> &mut Engine<Self::Event>;

    /// The member whose process receives an event. The event waits while that process is frozen.
    fn receiver(event: &Self::Event) -> Option<NodeId>;

    fn event(&mut self, event: Self::Event) -> Result<(), Violation>;

    /// Carries out what the relays have queued. Called after every event.
    fn run_relays(&mut self) -> Result<(), Violation>;

    /// Calls [`Engine::step`] and [`Scenario::carry_out`], with any observations and checks of the scenario's own.
    fn handle(&mut self, node: NodeId, input: Input) -> Result<(), Violation>;

    fn route(&mut self, from: NodeId, outgoing: Outgoing);

    fn notice(&mut self, node: NodeId, notice: RelayNotice);

    fn compute(&mut self, node: NodeId, task: ComputeTask);

    fn reply(&mut self, id: RequestId, result: Result<Reply, RequestError>) -> Result<(), Violation>;

    fn disk_latency(&mut self, node: NodeId) -> Duration;

    /// The same for an operation on blocks.
    fn block_latency(&mut self, node: NodeId) -> Duration {
        self.disk_latency(node)
    }

    /// The log could not be written, so the process must end.
    fn disk_failed(&mut self, node: NodeId, error: &StorageError);

    /// Processes an event from [`Engine::advance`].
    fn happen(&mut self, due: Due<Self::Event>) -> Result<(), Violation> {
        let receiver = match &due {
            Due::Process { node, .. } => Some(*node),
            Due::Scenario(event) => Self::receiver(event),
        };
        if let Some(deferred) = receiver.and_then(|node| self.engine().frozen.get_mut(&node)) {
            deferred.push(due);
            return Ok(());
        }
        match due {
            Due::Scenario(event) => self.event(event)?,
            Due::Process { node, boot, event } if self.engine().boot_of(node) == boot => {
                if let Some(input) = input_of(self, node, event)? {
                    self.handle(node, input)?;
                }
            }
            Due::Process { .. } => {}
        }
        self.run_relays()
    }

    /// Does what a node has asked for, and then checks the invariants.
    fn carry_out(&mut self, node: NodeId, ready: Ready, seen: &Inspection) -> Result<(), Violation> {
        let Ready {
            send_now,
            persist,
            send_after_persist,
            to_relay,
            blocks,
            compute,
            // Cancellation is best effort: the task may have finished already.
            call_off: _,
            replies,
            events,
            deadline,
        } = ready;
        self.send(node, send_now)?;
        match persist {
            None => self.send(node, send_after_persist)?,
            Some(persist) => write(self, node, persist, send_after_persist),
        }
        to_relay.into_iter().for_each(|notice| self.notice(node, notice));
        for operation in blocks {
            let refused = self.engine().begin_block(node, &operation);
            let at = self.engine().now + self.block_latency(node);
            self.engine().plan_for(at, node, ProcessEvent::BlockDone { operation, refused });
        }
        compute.into_iter().for_each(|task| self.compute(node, task));
        replies.into_iter().try_for_each(|(id, result)| self.reply(id, result))?;
        for event in events {
            if let Event::Fatal(message) = event {
                return Err(Violation::Fatal { node, message });
            }
        }
        let engine = self.engine();
        deadline.into_iter().for_each(|deadline| engine.plan_deadline(node, deadline.at));
        let running = engine.members.get(&node).filter(|member| member.is_up());
        running.map_or(Ok(()), |member| engine.checkers.check(node, seen, &member.disk))
    }

    fn send(&mut self, from: NodeId, outgoing: Vec<Outgoing>) -> Result<(), Violation> {
        for outgoing in outgoing {
            if let Ok(PeerMessage::Raft(message)) = PeerMessage::from_frame(&outgoing.frame) {
                self.engine().durability.hear(from, outgoing.to, &message)?;
            }
            self.route(from, outgoing);
        }
        Ok(())
    }
}

/// Starts a write, and holds back the messages that depend on it.
fn write(scenario: &mut (impl Scenario + ?Sized), node: NodeId, persist: Persist, held: Vec<Outgoing>) {
    let latency = scenario.disk_latency(node);
    let engine = scenario.engine();
    let Some(member) = engine.members.get_mut(&node) else { return };
    let Some(process) = &mut member.process else { return };
    let (sequence, at) = (persist.sequence, process.syncs.write(engine.now, latency));
    process.held.insert(sequence, held);
    member.disk.write(persist);
    engine.plan_for(at, node, ProcessEvent::Synced(sequence));
}

/// Completes an event, and returns the input that tells the node about it.
fn input_of(
    scenario: &mut (impl Scenario + ?Sized),
    node: NodeId,
    event: ProcessEvent,
) -> Result<Option<Input>, Violation> {
    let engine = scenario.engine();
    Ok(match event {
        ProcessEvent::Input(input) => Some(input),
        ProcessEvent::Deadline(number) => {
            engine.process(node).filter(|process| process.deadline == number).map(|_| Input::Deadline)
        }
        ProcessEvent::BlockDone { operation, refused } => engine.finish_block(node, operation, refused),
        ProcessEvent::Synced(sequence) => {
            if let Some(Err(error)) = engine.members.get_mut(&node).map(|member| member.disk.sync(sequence)) {
                scenario.disk_failed(node, &error);
                return Ok(None);
            }
            let held = engine.process_mut(node).and_then(|process| process.held.remove(&sequence));
            scenario.send(node, held.unwrap_or_default())?;
            Some(Input::Persisted(sequence))
        }
    })
}
