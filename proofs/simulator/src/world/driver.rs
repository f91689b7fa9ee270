//! The random world around the engine: latencies, clients' replies, the compute pool, and further checks.

use super::{Due, World, lifecycle};
use crate::keys::Clients;
use crate::operator::Operator;
use crate::targeted_crash::RaftState;
use base::ids::NodeId;
use base::time::Duration;
use bytes::Bytes;
use node::api::{Reply, RequestError};
use node::compute::{self, Blocks};
use node::storage::StorageError;
use node::{BlockName, ComputeError, ComputeTask, Input, Outgoing, RelayNotice, RequestId};
use simulation::checker::Violation;
use simulation::disk::{self, Disk};
use simulation::{Engine, Scenario};

impl Scenario for World {
    type Event = Due;

    fn engine(&mut self) -> &mut Engine<Due> {
        &mut self.engine
    }

    fn receiver(due: &Due) -> Option<NodeId> {
        match due {
            Due::Frame { to, .. } | Due::Notification { to, .. } => Some(*to),
            Due::TaskDone { node, .. } | Due::Connect { node, .. } => Some(*node),
            Due::Start { .. }
            | Due::Thaw { .. }
            | Due::Relay(_)
            | Due::Fault
            | Due::Client
            | Due::Turn(_)
            | Due::Foreign
            | Due::Operator
            | Due::GuestsLeave
            | Due::Stop(_)
            | Due::TroubleOver => None,
        }
    }

    fn event(&mut self, due: Due) -> Result<(), Violation> {
        self.dispatch(due)
    }

    fn run_relays(&mut self) -> Result<(), Violation> {
        self.drain_relays()
    }

    fn handle(&mut self, node: NodeId, input: Input) -> Result<(), Violation> {
        self.handle_message(node, input, None)
    }

    fn route(&mut self, from: NodeId, Outgoing { to, class, frame }: Outgoing) {
        let Some(seated) = self.relays.seated(from) else { return };
        if let Some(broker) = self.relays.broker_of(seated) {
            broker.route(seated.connection, to, class, frame);
        }
    }

    fn notice(&mut self, node: NodeId, notice: RelayNotice) {
        self.notify_relay(node, notice);
    }

    fn compute(&mut self, node: NodeId, task: ComputeTask) {
        let at =
            self.engine.now + self.engine.rng.between(Duration::from_millis(1), Duration::from_millis(120));
        self.engine.plan(at, Due::TaskDone { node, boot: self.engine.boot_of(node), task });
    }

    fn reply(&mut self, id: RequestId, result: Result<Reply, RequestError>) -> Result<(), Violation> {
        if Operator::has_sent(id) {
            self.operator.answered(id, result);
        } else if lifecycle::is_stop_request(id) {
            self.engine.plan(self.engine.now, Due::Stop(id));
        } else if Clients::is_ours(id) {
            let turn = self.keys.answer(self.engine.now, id, result, &mut self.engine.rng)?;
            self.take_turns(turn);
        } else if let Some(call) = self.workload.answer(id, result)? {
            self.call(call);
        }
        Ok(())
    }

    fn disk_latency(&mut self, _: NodeId) -> Duration {
        let usual = self.engine.rng.between(Duration::from_micros(100), self.disk_latency_max);
        if self.engine.rng.below(40) == 0 { usual * 20 } else { usual }
    }

    fn disk_failed(&mut self, node: NodeId, error: &StorageError) {
        self.faults += 1;
        self.note(node, "disk error", || format!("cannot write its log: {error}"));
        let down = self.engine.rng.between(Duration::from_millis(5), Duration::from_secs(1));
        self.crash(node, down);
    }
}

impl World {
    /// `message` is the index of the input's frame in the trace.
    pub(super) fn handle_message(
        &mut self,
        node: NodeId,
        input: Input,
        message: Option<usize>,
    ) -> Result<(), Violation> {
        if self.engine.process(node).is_none() {
            return Ok(());
        }
        let mut told = self.transcript.hears(node, &input);
        self.trace_input(node, &input);
        let Some((ready, seen)) = self.engine.step(node, input) else { return Ok(()) };
        self.trace_output(node, &ready, message);
        self.transcript.does(node, &ready, &mut told);
        self.transcript.stands(self.engine.now, node, &seen, told);
        let is_of_client = |id: RequestId| !Operator::has_sent(id) && !lifecycle::is_stop_request(id);
        let acknowledges = ready.replies.iter().any(|(id, result)| result.is_ok() && is_of_client(*id));
        self.carry_out(node, ready, &seen)?;
        let Some(member) = self.engine.members.get(&node) else { return Ok(()) };
        let Some(process) = &member.process else { return Ok(()) };
        self.memory.check(&seen.raft.membership)?;
        if let Some(cluster) = member.disk.issued_cluster().filter(|_| !process.node.state().is_unused()) {
            if !self.relays.reserved.contains(&cluster) {
                return Err(Violation::Unreserved { node });
            }
            if acknowledges && *self.acknowledging.get_or_insert(cluster) != cluster {
                return Err(Violation::TwoClusters { cluster });
            }
            if self.acknowledging == Some(cluster) {
                self.operator.check_votes(&seen.raft)?;
            }
        }
        let after = RaftState::of(&seen);
        let before = self.raft_states.insert(node, after).unwrap_or(after);
        self.strike(node, before, after);
        Ok(())
    }

    pub(super) fn task_done(&mut self, node: NodeId, task: ComputeTask) -> Result<(), Violation> {
        let now = self.engine.now;
        let Some(member) = self.engine.members.get_mut(&node) else { return Ok(()) };
        let Some(process) = &member.process else { return Ok(()) };
        let now = process.clock.read(now);
        let is_full = member.full_until > self.engine.now;
        let mut desk =
            TaskBlocks { disk: &mut member.disk, verify: self.engine.verifies_reads, is_full, damaged: None };
        let (function, inputs, clock) = (&task.function, &task.inputs, || now);
        let lie = self.faulty.counter_of(node);
        let result = match lie {
            None => compute::run(function, inputs, &mut desk, &clock),
            Some(lie) => lie.run(function, inputs, &mut desk, &clock),
        };
        if let Some(name) = desk.damaged {
            self.note(node, "bad read", || {
                format!("uses {} in a task, without noticing its damage", disk::describe(name))
            });
        }
        if lie.is_some() {
            self.note(node, "faulty", || "finishes a task with its faulty counter".to_owned());
        }
        self.handle(node, Input::Computed { ticket: task.ticket, result })
    }
}

/// A member's blocks as its pool sees them.
struct TaskBlocks<'a> {
    disk: &'a mut Disk,
    verify: bool,
    is_full: bool,
    /// A damaged block that was read unverified.
    damaged: Option<BlockName>,
}

impl Blocks for TaskBlocks<'_> {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        let block = self.disk.read(name, self.verify).map_err(|_| ComputeError::InputMissing(name))?;
        if !self.verify && self.disk.whole(name).is_none() {
            self.damaged = Some(name);
        }
        Ok(block)
    }

    fn read_part(&mut self, name: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, ComputeError> {
        let block = self.disk.read(name, false).map_err(|_| ComputeError::InputMissing(name))?;
        let start = (offset as usize).min(block.len());
        Ok(block.slice(start..start.saturating_add(bytes_max).min(block.len())))
    }

    fn write(&mut self, name: BlockName, bytes: Bytes) -> Result<(), ComputeError> {
        if self.is_full {
            return Err(ComputeError::Full);
        }
        self.disk.put(name, bytes)?;
        Ok(self.disk.sync_block(name)?)
    }
}
