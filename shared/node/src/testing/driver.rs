//! The test cluster's driver: executes each `Ready` in order, and feeds the results back as inputs.

use super::{COMPUTE, Cluster, Coming, Disk, SYNC};
use crate::compute::server::listing;
use crate::compute::{self, Blocks};
use crate::{
    BlockError, BlockName, BlockOp, BlockOutcome, ComputeError, Input, PersistOp, Ready, RequestId, steps,
};
use base::ids::{Hash, NodeId};
use base::time::{Duration, Time};
use bytes::Bytes;
use raft::Index;

pub(super) const OF_THE_DRIVER: RequestId = RequestId(u64::MAX);

impl Cluster {
    pub(super) fn later(&mut self, after: Duration, to: NodeId, coming: Coming) {
        self.sequence += 1;
        self.coming.insert((self.now + after, self.sequence), (to, coming));
    }

    /// Handles the next event, if it is due by `until`.
    pub(super) fn step(&mut self, until: Time) -> bool {
        self.tick_relay();
        let awake = self.members.iter().filter(|(_, member)| member.frozen.is_none());
        let deadline = awake.filter_map(|(id, member)| member.deadline.map(|at| (at, *id))).min();
        let coming = self.coming.keys().next().copied();
        match (coming, deadline) {
            (Some((at, _)), _) if at > until && deadline.is_none_or(|(at, _)| at > until) => false,
            (None, None) => false,
            (None, Some((at, _))) if at > until => false,
            (Some((at, sequence)), deadline) if deadline.is_none_or(|(deadline_at, _)| at <= deadline_at) => {
                let (to, coming) = self.coming.remove(&(at, sequence)).expect("just seen");
                self.now = self.now.max(at);
                self.arrive(to, coming);
                true
            }
            (_, Some((at, id))) => {
                self.now = self.now.max(at);
                self.handle(id, Input::Deadline);
                true
            }
            (Some(_), None) => false,
        }
    }

    pub(super) fn arrive(&mut self, to: NodeId, coming: Coming) {
        let Some(member) = self.members.get_mut(&to) else { return };
        if let Some(held) = &mut member.frozen {
            held.push(coming);
            return;
        }
        if let (Some(held), Coming::Synced { .. }) = (&mut member.hung, &coming) {
            held.push(coming);
            return;
        }
        let needs_blocks = match &coming {
            Coming::Input { input, .. } => matches!(**input, Input::Block { .. }),
            other => matches!(other, Coming::Compute { .. } | Coming::Serve { .. }),
        };
        if let Some(held) = member.hung_blocks.as_mut().filter(|_| needs_blocks) {
            held.push(coming);
            return;
        }
        let is_current = |run: u32| member.node.is_some() && member.run == run;
        match coming {
            Coming::Hello { run } if is_current(run) => self.hello(to, run),
            Coming::Frame { connection, frame } if self.relay.connections.get(&to) == Some(&connection) => {
                self.receive(to, *frame);
            }
            Coming::Input { run, input } if is_current(run) => self.handle(to, *input),
            Coming::Synced { run, persist, send } if is_current(run) => {
                for operation in persist.operations {
                    match operation {
                        PersistOp::Cluster(cluster) => member.disk.cluster = Some(cluster),
                        PersistOp::Raft(operation) => member.disk.raft.apply(operation),
                    }
                }
                self.send(to, send);
                self.handle(to, Input::Persisted(persist.sequence));
            }
            Coming::Compute { run, task } if is_current(run) => {
                let (function, inputs, clock) = (&task.function, &task.inputs, || Time::ZERO);
                let result = match self.liars.get(&to) {
                    None => compute::run(function, inputs, &mut member.disk, &clock),
                    Some(lie) => lie.run(function, inputs, &mut member.disk, &clock),
                };
                self.handle(to, Input::Computed { ticket: task.ticket, result });
            }
            Coming::Serve { run, task } if is_current(run) => {
                let done = match self.liars.get(&to) {
                    None => task.run(&mut member.disk, &|| Time::ZERO, &listing::findings),
                    Some(lie) => {
                        lie.run_server_task(&task, &mut member.disk, &|| Time::ZERO, &listing::findings)
                    }
                };
                self.handle(to, Input::request(OF_THE_DRIVER, done));
            }
            _ => {}
        }
    }

    /// Passes one input to a node and executes its output.
    pub fn handle(&mut self, id: NodeId, input: Input) {
        let now = self.now;
        let ahead = self.ahead_of(id);
        let Some(member) = self.members.get_mut(&id) else { return };
        let (run, Some(node)) = (member.run, member.node.as_mut()) else { return };
        let mut ready = Ready::default();
        self.steps_max = self.steps_max.max(steps::count(|| node.handle(now + ahead, input, &mut ready)));
        let mut server_tasks = node.take_server_tasks();
        let Ready {
            send_now,
            persist,
            send_after_persist,
            to_relay,
            blocks,
            compute,
            call_off,
            replies,
            events,
            deadline,
        } = ready;
        member.deadline = deadline.map(|deadline| {
            assert!(deadline.at > now + ahead, "a driver would never rest: {deadline:?}");
            now + deadline.at.since(now + ahead)
        });
        self.send(id, send_now);
        match persist {
            Some(persist) => {
                self.later(SYNC, id, Coming::Synced { run, persist, send: send_after_persist });
            }
            None => self.send(id, send_after_persist),
        }
        for notice in to_relay {
            self.notice(id, notice);
        }
        for operation in blocks {
            self.block(id, run, operation);
        }
        for task in compute {
            self.later(COMPUTE, id, Coming::Compute { run, task });
        }
        // Cancellation is best effort, so other tasks ignore it.
        if let Some(endless) = &mut self.endless_tasks {
            endless.extend(server_tasks.drain(..).map(|task| (id, task.ticket)));
            endless.retain(|(node, ticket)| *node != id || !call_off.contains(ticket));
        }
        for task in server_tasks {
            self.later(COMPUTE, id, Coming::Serve { run, task: Box::new(task) });
        }
        self.replies.extend(replies.into_iter().filter(|(id, _)| *id != OF_THE_DRIVER));
        self.events.extend(events.into_iter().map(|event| (id, event)));
        self.check(id);
    }

    fn block(&mut self, id: NodeId, run: u32, operation: BlockOp) {
        let disk = &mut self.members.get_mut(&id).expect("a member of this test").disk;
        let (ticket, result) = match operation {
            BlockOp::Put { ticket, .. } if disk.is_full => {
                disk.refused += 1;
                (ticket, Err(BlockError::Full))
            }
            BlockOp::Put { ticket, .. } if disk.is_read_only => {
                (ticket, Err(BlockError::Failed("read-only".to_owned())))
            }
            BlockOp::Put { ticket, name, bytes, .. } => (
                ticket,
                disk.write(name, bytes).map(|()| BlockOutcome::Stored).map_err(|_| BlockError::Damaged),
            ),
            BlockOp::Get { ticket, name, offset, bytes_max } => (ticket, disk.part(name, offset, bytes_max)),
            BlockOp::Delete { names } => {
                names.into_iter().for_each(|name| disk.remove(name));
                return;
            }
        };
        let input = Box::new(Input::Block { ticket, result });
        self.later(SYNC, id, Coming::Input { run, input });
    }

    fn check(&mut self, id: NodeId) {
        let Some(node) = self.members[&id].node.as_ref() else { return };
        let status = node.consensus.status();
        if status.is_leader() {
            let leader = *self.leaders.entry((node.cluster(), status.term)).or_insert(id);
            assert_eq!(leader, id, "two leaders in term {}", status.term);
        }
        // After a takeover, a node shows the former cluster's state until it applies an entry.
        if self.damaged.contains(&id) || node.env.applied == Index::ZERO {
            return;
        }
        let digest = node.env.machine.digest();
        let known = *self.digests.entry((node.cluster(), node.env.applied)).or_insert(digest);
        assert_eq!(known, digest, "two states at index {}", node.env.applied);
    }
}

impl Disk {
    /// Reads a block like the real store: a damaged one is removed.
    fn whole(&mut self, name: BlockName) -> Result<Bytes, BlockError> {
        if self.rotten.contains(&name) {
            self.remove(name);
            return Err(BlockError::Damaged);
        }
        self.blocks.get(&name).cloned().ok_or(BlockError::Missing)
    }

    fn part(&mut self, name: BlockName, offset: u64, bytes_max: u32) -> Result<BlockOutcome, BlockError> {
        let bytes = self.whole(name)?;
        let start = (offset as usize).min(bytes.len());
        let end = start.saturating_add(bytes_max as usize).min(bytes.len());
        Ok(BlockOutcome::Data { bytes: bytes.slice(start..end), total: bytes.len() as u64 })
    }

    fn remove(&mut self, name: BlockName) {
        self.blocks.remove(&name);
        self.rotten.remove(&name);
    }

    pub(super) fn rot(&mut self, name: BlockName) {
        let block = self.blocks.get_mut(&name).expect("a block of this member");
        let mut bytes = block.to_vec();
        bytes[0] ^= 1;
        *block = bytes.into();
        self.rotten.insert(name);
    }
}

impl Blocks for Disk {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        self.read.push(name);
        self.whole(name).map_err(|_| ComputeError::InputMissing(name))
    }

    fn read_part(&mut self, name: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, ComputeError> {
        let block = self.blocks.get(&name).ok_or(ComputeError::InputMissing(name))?;
        let start = (offset as usize).min(block.len());
        Ok(block.slice(start..start.saturating_add(bytes_max).min(block.len())))
    }

    fn write(&mut self, name: BlockName, bytes: Bytes) -> Result<(), ComputeError> {
        if !name.is_of(Hash::of(&bytes)) {
            return Err(ComputeError::Unable("content under a wrong name".to_owned()));
        }
        self.rotten.remove(&name);
        self.blocks.insert(name, bytes);
        Ok(())
    }
}
