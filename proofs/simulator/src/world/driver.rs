//! Gives inputs to nodes and carries out what they ask for, as every driver does.

use super::{Due, World, lifecycle};
use crate::checker::Violation;
use crate::disk::Disk;
use crate::keys::Clients;
use crate::member::Member;
use crate::targeted_crash::RaftState;
use base::ids::{Hash, NodeId};
use base::time::{Duration, Time};
use bytes::Bytes;
use node::api::Event;
use node::compute::{self, Blocks};
use node::{BlockError, BlockName, BlockOp, BlockOutcome, ComputeError, ComputeTask, Input, Ready};
use std::mem;

impl World {
    /// One input into one node, and everything that follows from it.
    pub(super) fn handle(&mut self, node: NodeId, input: Input) -> Result<(), Violation> {
        let mut ready = mem::take(&mut self.ready);
        let Some(member) = self.members.get_mut(&node) else { return Ok(()) };
        let Some(process) = &mut member.process else { return Ok(()) };
        let mut told = self.transcript.hears(node, &input);
        process.handle(self.now, input, &mut ready, member.recordings.last_mut());
        self.transcript.does(node, &ready, &mut told);
        let seen = process.node.inspect();
        self.transcript.stands(self.now, node, &seen, told);
        let acknowledges =
            ready.replies.iter().any(|(id, result)| result.is_ok() && !lifecycle::is_stop_request(*id));
        self.carry_out(node, &mut ready)?;
        self.ready = ready;
        let Some(member) = self.members.get_mut(&node) else { return Ok(()) };
        let Some(process) = &mut member.process else { return Ok(()) };
        self.checkers.check(node, &seen, &member.disk)?;
        self.memory.check(&seen.raft.membership)?;
        if let Some(cluster) = member.disk.issued_cluster().filter(|_| !process.node.state().is_unused()) {
            if !self.relays.reserved.contains(&cluster) {
                return Err(Violation::Unreserved { node });
            }
            if acknowledges && *self.acknowledging.get_or_insert(cluster) != cluster {
                return Err(Violation::TwoClusters { cluster });
            }
        }
        let after = RaftState::of(&seen);
        let before = mem::replace(&mut process.raft_state, after);
        self.strike(node, before, after);
        Ok(())
    }

    fn carry_out(&mut self, node: NodeId, ready: &mut Ready) -> Result<(), Violation> {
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
        } = mem::take(ready);
        let boot = self.boot_of(node);
        self.send(node, send_now)?;
        match persist {
            None => self.send(node, send_after_persist)?,
            Some(persist) => {
                let latency = self.disk_latency();
                let Some(member) = self.members.get_mut(&node) else { return Ok(()) };
                let Some(process) = &mut member.process else { return Ok(()) };
                let sequence = persist.sequence;
                let at = process.syncs.write(self.now, latency);
                process.held.insert(sequence, send_after_persist);
                member.disk.write(persist);
                self.agenda.plan(at, Due::Synced { node, boot, sequence });
            }
        }
        for notice in to_relay {
            self.notice(node, notice);
        }
        for operation in blocks {
            let mut refused = false;
            if let Some(Member { disk, full_until, .. }) = self.members.get_mut(&node) {
                // In order, however late the answers come.
                match &operation {
                    BlockOp::Put { .. } if *full_until > self.now => refused = true,
                    // A failure is reported when the operation completes.
                    BlockOp::Put { name, bytes, .. } => drop(disk.put(*name, bytes.clone())),
                    BlockOp::Delete { names } => names.iter().for_each(|name| disk.delete_block(*name)),
                    BlockOp::Get { .. } => {}
                }
            }
            let at = self.now + self.disk_latency();
            self.agenda.plan(at, Due::BlockDone { node, boot, operation, refused });
        }
        for task in compute {
            let at = self.now + self.rng.between(Duration::from_millis(1), Duration::from_millis(120));
            self.agenda.plan(at, Due::TaskDone { node, boot, task });
        }
        for (id, result) in replies {
            if lifecycle::is_stop_request(id) {
                self.agenda.plan(self.now, Due::Stop(id));
            } else if Clients::is_ours(id) {
                let turn = self.keys.answer(self.now, id, result, &mut self.rng)?;
                self.take_turns(turn);
            } else if let Some(call) = self.workload.answer(id, result)? {
                self.call(call);
            }
        }
        for event in events {
            if let Event::Fatal(message) = event {
                return Err(Violation::Fatal { node, message });
            }
        }
        self.plan_deadline(node, boot, deadline.map(|deadline| deadline.at));
        Ok(())
    }

    fn disk_latency(&mut self) -> Duration {
        let usual = self.rng.between(Duration::from_micros(100), self.disk_latency_max);
        if self.rng.below(40) == 0 { usual * 20 } else { usual }
    }

    fn plan_deadline(&mut self, node: NodeId, boot: u64, at: Option<Time>) {
        let Some(member) = self.members.get_mut(&node) else { return };
        let (Some(process), Some(at)) = (&mut member.process, at) else { return };
        process.deadline += 1;
        let number = process.deadline;
        let at = process.clock.when(at);
        // Time must advance, or an overdue deadline would loop forever.
        let at = at.max(self.now + Duration::from_micros(50));
        self.agenda.plan(at, Due::Deadline { node, boot, number });
    }

    pub(super) fn block_done(
        &mut self,
        node: NodeId,
        operation: BlockOp,
        refused: bool,
    ) -> Result<(), Violation> {
        let verify = self.verifies_reads;
        let Some(member) = self.members.get_mut(&node) else { return Ok(()) };
        let disk = &mut member.disk;
        let (ticket, result) = match operation {
            BlockOp::Put { ticket, .. } if refused => (ticket, Err(BlockError::Full)),
            BlockOp::Put { ticket, name, bytes } if !name.is_of(Hash::of(&bytes)) => {
                (ticket, Err(BlockError::Damaged))
            }
            BlockOp::Put { ticket, name, .. } => {
                (ticket, disk.sync_block(name).map(|()| BlockOutcome::Stored))
            }
            BlockOp::Get { ticket, name, offset, bytes_max } => (
                ticket,
                disk.read(name, verify && offset == 0).map(|block| {
                    let start = (offset as usize).min(block.len());
                    let end = start.saturating_add(bytes_max as usize).min(block.len());
                    BlockOutcome::Data { bytes: block.slice(start..end), total: block.len() as u64 }
                }),
            ),
            BlockOp::Delete { .. } => return Ok(()),
        };
        self.handle(node, Input::Block { ticket, result })
    }

    pub(super) fn task_done(&mut self, node: NodeId, task: ComputeTask) -> Result<(), Violation> {
        let now = self.now;
        let Some(member) = self.members.get_mut(&node) else { return Ok(()) };
        let Some(process) = &member.process else { return Ok(()) };
        let now = process.clock.read(now);
        let is_full = member.full_until > self.now;
        let mut desk = TaskBlocks { disk: &mut member.disk, verify: self.verifies_reads, is_full };
        let (function, inputs, clock) = (&task.function, &task.inputs, || now);
        let result = match self.faulty.counter_of(node) {
            None => compute::run(function, inputs, &mut desk, &clock),
            Some(lie) => lie.run(function, inputs, &mut desk, &clock),
        };
        self.handle(node, Input::Computed { ticket: task.ticket, result })
    }
}

/// A member's blocks as its pool sees them.
struct TaskBlocks<'a> {
    disk: &'a mut Disk,
    verify: bool,
    is_full: bool,
}

impl Blocks for TaskBlocks<'_> {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        self.disk.read(name, self.verify).map_err(|_| ComputeError::InputMissing(name))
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
