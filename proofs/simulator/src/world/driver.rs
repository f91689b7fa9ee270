//! The random world around the engine: latencies, clients' replies, the compute pool, and further checks.

use super::{Due, World, lifecycle};
use crate::keys::Clients;
use crate::library::Library;
use crate::operator::Operator;
use crate::stored_clients::findings;
use crate::targeted_crash::RaftState;
use base::ids::{Kind, NodeId};
use base::time::{Duration, Time};
use node::api::{Reply, Request, RequestError};
use node::compute::server::ServerTask;
use node::compute::{self, Blocks};
use node::storage::StorageError;
use node::{ComputeTask, Input, Outgoing, RelayNotice, RequestId};
use simulation::checker::Violation;
use simulation::disk;
use simulation::task_blocks::TaskBlocks;
use simulation::{Engine, Scenario};

/// The id of the requests about server tasks.
pub(super) const OF_THE_DRIVER: RequestId = RequestId(0);

impl Scenario for World {
    type Event = Due;

    fn engine(&mut self) -> &mut Engine<Due> {
        &mut self.engine
    }

    fn receiver(due: &Due) -> Option<NodeId> {
        match due {
            Due::Frame { to, .. } | Due::Notification { to, .. } => Some(*to),
            Due::TaskDone { node, .. } | Due::ServerTaskDone { node, .. } | Due::Connect { node, .. } => {
                Some(*node)
            }
            Due::Start { .. }
            | Due::Thaw { .. }
            | Due::Relay(_)
            | Due::Fault
            | Due::Client
            | Due::Turn(_)
            | Due::Library
            | Due::StoredClients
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
        let at = self.end_of_task(node);
        self.engine.plan(at, Due::TaskDone { node, boot: self.engine.boot_of(node), task });
    }

    fn reply(&mut self, id: RequestId, result: Result<Reply, RequestError>) -> Result<(), Violation> {
        if id == OF_THE_DRIVER {
            return Ok(());
        }
        if let Some(replies) = &mut self.steady_replies {
            replies.insert(id, result);
        } else if Operator::has_sent(id) {
            self.operator.answered(id, result);
        } else if lifecycle::is_stop_request(id) {
            self.engine.plan(self.engine.now, Due::Stop(id));
        } else if Clients::is_ours(id) {
            let turn = self.keys.answer(self.engine.now, id, result, &mut self.engine.rng)?;
            self.take_turns(turn);
        } else if let Some(library) = self.workload.library.as_mut().filter(|_| Library::has_sent(id)) {
            library.answer(self.engine.now, id, result)?.into_iter().for_each(|call| self.call(call));
        } else if let Some(clients) = self.workload.stored_clients.as_mut().filter(|it| it.has_sent(id)) {
            clients.answer(id, result)?.into_iter().for_each(|call| self.call(call));
        } else if let Some(call) = self.workload.answer(id, result)? {
            self.call(call);
        }
        Ok(())
    }

    fn disk_latency(&mut self, node: NodeId) -> Duration {
        let is_stalled = self.stalls.get(&node).is_some_and(|stall| stall.includes_log);
        if is_stalled { self.block_latency(node) } else { self.usual_disk_latency() }
    }

    fn block_latency(&mut self, node: NodeId) -> Duration {
        self.rest_of_stall(node) + self.usual_disk_latency()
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
        let is_of_client =
            |id: RequestId| id != OF_THE_DRIVER && !Operator::has_sent(id) && !lifecycle::is_stop_request(id);
        let acknowledges = ready.replies.iter().any(|(id, result)| result.is_ok() && is_of_client(*id));
        self.plan_server_tasks(node);
        self.carry_out(node, ready, &seen)?;
        let Some(member) = self.engine.members.get(&node) else { return Ok(()) };
        let Some(process) = &member.process else { return Ok(()) };
        self.memory.check(&seen.raft.membership)?;
        if let Some(cluster) =
            member.disk.issued_cluster().filter(|_| !process.node.machine().state().is_unused())
        {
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

    fn end_of_task(&mut self, node: NodeId) -> Time {
        let usual = self.engine.rng.between(Duration::from_millis(1), Duration::from_millis(120));
        self.engine.now + self.rest_of_stall(node) + usual
    }

    fn rest_of_stall(&self, node: NodeId) -> Duration {
        self.stalls.get(&node).map_or(Duration::ZERO, |stall| stall.until.since(self.engine.now))
    }

    fn usual_disk_latency(&mut self) -> Duration {
        let usual = self.engine.rng.between(Duration::from_micros(100), self.disk_latency_max);
        if self.engine.rng.below(40) == 0 { usual * 20 } else { usual }
    }

    /// One server in eight has a driver that does without them.
    pub(super) fn accept_server_tasks(&mut self, node: NodeId) -> Result<(), Violation> {
        let is_server =
            self.engine.members.get(&node).is_some_and(|member| member.profile.kind == Kind::Server);
        if !is_server || self.engine.rng.below(8) == 0 && !self.is_slow {
            return Ok(());
        }
        self.handle(node, Input::request(OF_THE_DRIVER, Request::AcceptServerTasks))
    }

    fn plan_server_tasks(&mut self, node: NodeId) {
        let process = self.engine.members.get_mut(&node).and_then(|member| member.process.as_mut());
        for task in process.map(|process| process.node.take_server_tasks()).unwrap_or_default() {
            let at = self.end_of_task(node);
            self.engine.plan(
                at,
                Due::ServerTaskDone { node, boot: self.engine.boot_of(node), task: Box::new(task) },
            );
        }
    }

    /// Verified jobs have no such tasks, so a faulty counter plays no part.
    pub(super) fn server_task_done(&mut self, node: NodeId, task: &ServerTask) -> Result<(), Violation> {
        let done = self.with_blocks(node, |blocks, now| task.run(blocks, &|| now, &findings));
        done.map_or(Ok(()), |done| self.handle(node, Input::request(OF_THE_DRIVER, done)))
    }

    pub(super) fn task_done(&mut self, node: NodeId, task: ComputeTask) -> Result<(), Violation> {
        let lie = self.faulty.counter_of(node);
        let result = self.with_blocks(node, |blocks, now| match lie {
            None => compute::run(&task.function, &task.inputs, blocks, &|| now),
            Some(lie) => lie.run(&task.function, &task.inputs, blocks, &|| now),
        });
        let Some(result) = result else { return Ok(()) };
        if lie.is_some() {
            self.note(node, "faulty", || "finishes a task with its faulty counter".to_owned());
        }
        self.handle(node, Input::Computed { ticket: task.ticket, result })
    }

    /// Runs a task on a member that is up, with the time on its clock.
    fn with_blocks<T>(&mut self, node: NodeId, run: impl FnOnce(&mut dyn Blocks, Time) -> T) -> Option<T> {
        let member = self.engine.members.get_mut(&node)?;
        let now = member.process.as_ref()?.clock.read(self.engine.now);
        let is_full = member.full_until > self.engine.now;
        let mut blocks =
            TaskBlocks { disk: &mut member.disk, verify: self.engine.verifies_reads, is_full, damaged: None };
        let result = run(&mut blocks, now);
        if let Some(name) = blocks.damaged {
            self.note(node, "bad read", || {
                format!("uses {} in a task, without noticing its damage", disk::describe(name))
            });
        }
        Some(result)
    }
}
