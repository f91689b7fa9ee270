//! The members of a simulated cluster, and the events that are scheduled for them.

use crate::checker::{Checkers, Violation};
use crate::clock::EventQueue;
use crate::durability_check::DurabilityCheck;
use crate::member::{Member, Process};
use base::ids::{Hash, NodeId};
use base::rng::Rng;
use base::time::{Duration, Time};
use node::{BlockError, BlockOp, BlockOutcome, Input, Inspection, NodeConfig, PersistSequence, Ready};
use std::collections::BTreeMap;

/// The start time, large enough for clocks to be behind.
pub const START: Time = Time::from_millis(10_000_000);

/// `E` is the type of the scenario's own events.
pub struct Engine<E> {
    pub now: Time,
    pub rng: Rng,
    pub config: NodeConfig,
    pub members: BTreeMap<NodeId, Member>,
    pub checkers: Checkers,
    pub durability: DurabilityCheck,
    /// The deferred events of frozen processes. They keep their order, as they would in sockets and queues.
    pub frozen: BTreeMap<NodeId, Vec<Due<E>>>,
    /// Whether to record each process's inputs.
    pub record: bool,
    /// Whether blocks are compared with their hashes when they are read.
    pub verifies_reads: bool,
    agenda: EventQueue<Due<E>>,
}

/// A scheduled event.
#[allow(clippy::large_enum_variant, reason = "the large variant is the common one")]
pub enum Due<E> {
    /// For one incarnation of a member. It is dropped if the process has ended.
    Process {
        node: NodeId,
        boot: u64,
        event: ProcessEvent,
    },
    Scenario(E),
}

pub enum ProcessEvent {
    Input(Input),
    /// Only the latest deadline counts.
    Deadline(u64),
    Synced(PersistSequence),
    BlockDone {
        operation: BlockOp,
        /// The disk was full when the operation started.
        refused: bool,
    },
}

impl<E> Engine<E> {
    pub fn new(rng: Rng, config: NodeConfig) -> Engine<E> {
        Engine {
            now: START,
            rng,
            config,
            members: BTreeMap::new(),
            checkers: Checkers::default(),
            durability: DurabilityCheck::default(),
            frozen: BTreeMap::new(),
            record: false,
            verifies_reads: true,
            agenda: EventQueue::new(),
        }
    }

    pub fn plan(&mut self, at: Time, event: E) {
        self.agenda.plan(at, Due::Scenario(event));
    }

    /// Schedules an input for the member's current process.
    pub fn plan_input(&mut self, at: Time, node: NodeId, input: Input) {
        self.plan_for(at, node, ProcessEvent::Input(input));
    }

    pub(crate) fn plan_for(&mut self, at: Time, node: NodeId, event: ProcessEvent) {
        self.agenda.plan(at, Due::Process { node, boot: self.boot_of(node), event });
    }

    /// The time of the next event.
    pub fn next_at(&self) -> Option<Time> {
        self.agenda.next_at()
    }

    /// Advances the time to the next event, and returns it.
    pub fn advance(&mut self) -> Option<Due<E>> {
        let (at, due) = self.agenda.next()?;
        self.now = at;
        Some(due)
    }

    pub fn boot_of(&self, node: NodeId) -> u64 {
        self.members.get(&node).map_or(0, |member| member.boot)
    }

    pub fn process(&self, node: NodeId) -> Option<&Process> {
        self.members.get(&node)?.process.as_ref()
    }

    pub fn process_mut(&mut self, node: NodeId) -> Option<&mut Process> {
        self.members.get_mut(&node)?.process.as_mut()
    }

    /// Starts a process on what the member's disk holds, which must include everything that it has promised.
    pub fn start(&mut self, node: NodeId) -> Result<(), Violation> {
        let Some(member) = self.members.get_mut(&node) else { return Ok(()) };
        if let Some(what) = member.disk.lost() {
            return Err(Violation::Lost { node, what: what.to_owned() });
        }
        self.durability.check(node, member.disk.log())?;
        self.checkers.started(node);
        member
            .start(&self.config, &mut self.rng, self.now, self.record)
            .map_err(|error| Violation::NoStart { node, message: error.to_string() })
    }

    /// Ends a process. Returns its member, whose disk the caller must crash too, or `None` if it was not running.
    pub fn kill(&mut self, node: NodeId) -> Option<(&mut Member, &mut Rng)> {
        let member = self.members.get_mut(&node)?;
        member.process.take()?;
        member.boot += 1;
        self.frozen.remove(&node);
        Some((member, &mut self.rng))
    }

    /// Passes an input to a running node. The output goes to [`Scenario::carry_out`](crate::Scenario::carry_out).
    pub fn step(&mut self, node: NodeId, input: Input) -> Option<(Ready, Inspection)> {
        let member = self.members.get_mut(&node)?;
        let (process, mut ready) = (member.process.as_mut()?, Ready::default());
        process.handle(self.now, input, &mut ready, member.recordings.last_mut());
        Some((ready, process.node.inspect()))
    }

    pub(crate) fn plan_deadline(&mut self, node: NodeId, at: Time) {
        // Time must advance, or an overdue deadline would loop forever.
        let earliest = self.now + Duration::from_micros(50);
        let Some(process) = self.process_mut(node) else { return };
        process.deadline += 1;
        let (at, number) = (process.clock.when(at).max(earliest), process.deadline);
        self.plan_for(at, node, ProcessEvent::Deadline(number));
    }

    /// Operations take effect in order, however late their answers come. Returns whether the disk refuses this one.
    pub(crate) fn begin_block(&mut self, node: NodeId, operation: &BlockOp) -> bool {
        let Some(Member { disk, full_until, .. }) = self.members.get_mut(&node) else { return false };
        match operation {
            BlockOp::Put { .. } if *full_until > self.now => return true,
            // A failure is reported when the operation completes.
            BlockOp::Put { name, bytes, .. } => drop(disk.put(*name, bytes.clone())),
            BlockOp::Delete { names } => names.iter().for_each(|name| disk.delete_block(*name)),
            BlockOp::Get { .. } => {}
        }
        false
    }

    /// Returns the answer to the operation, if it has one.
    pub(crate) fn finish_block(&mut self, node: NodeId, operation: BlockOp, refused: bool) -> Option<Input> {
        let disk = &mut self.members.get_mut(&node)?.disk;
        let (ticket, result) = match operation {
            BlockOp::Put { ticket, .. } if refused => (ticket, Err(BlockError::Full)),
            BlockOp::Put { ticket, name, bytes, .. } if !name.is_of(Hash::of(&bytes)) => {
                (ticket, Err(BlockError::Damaged))
            }
            BlockOp::Put { ticket, name, .. } => {
                (ticket, disk.sync_block(name).map(|()| BlockOutcome::Stored))
            }
            BlockOp::Get { ticket, name, offset, bytes_max } => (
                ticket,
                disk.read(name, self.verifies_reads && offset == 0).map(|block| {
                    let start = (offset as usize).min(block.len());
                    let end = start.saturating_add(bytes_max as usize).min(block.len());
                    BlockOutcome::Data { bytes: block.slice(start..end), total: block.len() as u64 }
                }),
            ),
            BlockOp::Delete { .. } => return None,
        };
        Some(Input::Block { ticket, result })
    }
}
