//! The queue of block store operations, including the inputs and outputs of tasks. Storage is synchronous, so only one
//! step runs per turn of the event loop: writing a large text must not delay a vote.

use base::limits;
use bytes::Bytes;
use node::storage::BlockStore;
use node::wire::peer::Ticket;
use node::{Allowance, BlockError, BlockName, BlockOp, BlockOutcome, ComputeError, Input, TaskOutput};
use std::collections::{BTreeMap, VecDeque};

/// Bytes per sync. The node blocks for about 10 ms per megabyte, so larger groups would delay heartbeats.
const GROUP_BYTES_MAX: usize = 1 << 20;

/// Above this backlog, the driver writes before it takes more input, which slows the senders down.
const WAITING_BYTES_MAX: usize = limits::BULK_QUEUE_BYTES_MAX;

/// Bytes that a node without a disk keeps.
const MEMORY_BYTES_MAX: u64 = 512 << 20;

pub enum Work {
    Operation(BlockOp),
    /// An input of a task, on its way to its counter.
    Load {
        ticket: Ticket,
        name: BlockName,
    },
    /// An output of a task.
    Store {
        ticket: Ticket,
        name: BlockName,
        bytes: Bytes,
    },
    /// Queued after all outputs of the task.
    Computed {
        ticket: Ticket,
        result: Result<TaskOutput, ComputeError>,
    },
}

pub enum Outcome {
    Node(Input),
    Loaded { ticket: Ticket, name: BlockName, result: Result<Bytes, BlockError> },
}

enum Capacity {
    /// Without a disk, the node tracks block sizes and enforces its own limit.
    Memory { held: BTreeMap<BlockName, u64>, bytes_max: u64 },
    /// Estimated from the browser's last report.
    Disk { free_bytes: u64 },
}

pub struct Blocks {
    store: BlockStore,
    waiting: VecDeque<Work>,
    waiting_bytes: usize,
    capacity: Capacity,
    /// Outputs that could not be stored, by task.
    unstored: BTreeMap<Ticket, BlockError>,
    /// The partial that each running task has stored. The node learns its name only if the task succeeds.
    partials: BTreeMap<Ticket, BlockName>,
}

impl Blocks {
    pub fn new(store: BlockStore) -> Blocks {
        Blocks::bounded(store, MEMORY_BYTES_MAX)
    }

    /// Limits the store to `bytes_max`, until [`Blocks::set_quota`] reports a disk quota.
    pub fn bounded(store: BlockStore, bytes_max: u64) -> Blocks {
        Blocks {
            store,
            waiting: VecDeque::new(),
            waiting_bytes: 0,
            capacity: Capacity::Memory { held: BTreeMap::new(), bytes_max },
            unstored: BTreeMap::new(),
            partials: BTreeMap::new(),
        }
    }

    pub fn add(&mut self, work: Work) {
        self.waiting_bytes += work.bytes();
        self.waiting.push_back(work);
    }

    pub fn is_idle(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Overwrites a few megabytes of deleted blocks, if there are any.
    pub fn erase(&self) {
        if self.store.is_erasing() {
            let _tried_again = self.store.erase();
        }
    }

    pub fn is_overfull(&self) -> bool {
        self.waiting_bytes > WAITING_BYTES_MAX
    }

    pub fn set_quota(&mut self, used_bytes: u64, quota_bytes: u64) {
        self.capacity = Capacity::Disk { free_bytes: quota_bytes.saturating_sub(used_bytes) };
    }

    /// Runs one step: a group of writes with one sync, or a single other operation.
    pub fn turn(&mut self, outcomes: &mut Vec<Outcome>) {
        let writes = self.next_writes();
        if !writes.is_empty() {
            return self.write(writes, outcomes);
        }
        match self.waiting.pop_front() {
            Some(Work::Operation(BlockOp::Get { ticket, name, offset, bytes_max })) => {
                let read = self.store.get(name, offset, bytes_max);
                let result = read.map(|(bytes, total)| BlockOutcome::Data { bytes, total });
                outcomes.push(Outcome::Node(Input::Block { ticket, result }));
            }
            Some(Work::Operation(BlockOp::Delete { names })) => {
                self.capacity.release(&names);
                // Blocks that remain are found and checked again at the next start.
                let _still_there = self.store.delete(names);
            }
            Some(Work::Load { ticket, name }) => {
                let read = self.store.get(name, 0, u32::MAX);
                outcomes.push(Outcome::Loaded { ticket, name, result: read.map(|(bytes, _)| bytes) });
            }
            Some(Work::Computed { ticket, result }) => {
                let result = match self.unstored.remove(&ticket) {
                    None => result,
                    Some(error) => Err(error.into()),
                };
                if let Some(partial) = self.partials.remove(&ticket).filter(|_| result.is_err()) {
                    self.waiting.push_front(Work::Operation(BlockOp::Delete { names: vec![partial] }));
                }
                outcomes.push(Outcome::Node(Input::Computed { ticket, result }));
            }
            Some(Work::Operation(BlockOp::Put { .. }) | Work::Store { .. }) | None => {}
        }
    }

    /// The writes at the head of the queue, up to a group.
    fn next_writes(&mut self) -> Vec<Write> {
        let mut writes = Vec::new();
        let mut group_bytes = 0;
        while group_bytes < GROUP_BYTES_MAX {
            let write = match self.waiting.pop_front() {
                Some(Work::Operation(BlockOp::Put { ticket, name, bytes, allowance })) => {
                    Write { ticket, name, bytes, allowance, is_output: false }
                }
                Some(Work::Store { ticket, name, bytes }) => {
                    Write { ticket, name, bytes, allowance: Allowance::Normal, is_output: true }
                }
                Some(other) => {
                    self.waiting.push_front(other);
                    break;
                }
                None => break,
            };
            group_bytes += write.bytes.len();
            writes.push(write);
        }
        self.waiting_bytes = self.waiting_bytes.saturating_sub(group_bytes);
        writes
    }

    fn write(&mut self, writes: Vec<Write>, outcomes: &mut Vec<Outcome>) {
        let together = self.put(&writes);
        for write in &writes {
            let result = match &together {
                // Retry individually, so that one failed write does not fail the group.
                Err(_) if writes.len() > 1 => self.put(std::slice::from_ref(write)),
                result => result.clone(),
            };
            match (write.is_output, result) {
                (false, result) => {
                    let result = result.map(|()| BlockOutcome::Stored);
                    outcomes.push(Outcome::Node(Input::Block { ticket: write.ticket, result }));
                }
                (true, Ok(())) => {
                    if matches!(write.name, BlockName::Partial(_)) {
                        self.partials.insert(write.ticket, write.name);
                    }
                }
                (true, Err(error)) => {
                    self.unstored.insert(write.ticket, error);
                }
            }
        }
    }

    fn put(&mut self, writes: &[Write]) -> Result<(), BlockError> {
        self.capacity.take(writes)?;
        self.store.put_all(writes.iter().map(|write| (write.name, write.bytes.as_ref())))
    }
}

impl Capacity {
    fn take(&mut self, writes: &[Write]) -> Result<(), BlockError> {
        let lengths = || writes.iter().map(|write| (write.name, write.bytes.len() as u64));
        // A group that fails is written one by one.
        let may_overdraw = writes.iter().all(|write| write.allowance == Allowance::Overdraft);
        let allowance = if may_overdraw { Allowance::Overdraft } else { Allowance::Normal };
        match self {
            Capacity::Disk { free_bytes } => {
                let left = free_bytes.checked_sub(lengths().map(|(_, bytes)| bytes).sum());
                *free_bytes = left.filter(|left| *left >= allowance.spare_bytes()).ok_or(BlockError::Full)?;
            }
            Capacity::Memory { held, bytes_max } => {
                let new = lengths().filter(|(name, _)| !held.contains_key(name)).map(|(_, bytes)| bytes);
                if held.values().sum::<u64>() + new.sum::<u64>()
                    > bytes_max.saturating_add(allowance.extra_bytes())
                {
                    return Err(BlockError::Full);
                }
                held.extend(lengths());
            }
        }
        Ok(())
    }

    /// Only for memory: freed disk space shows in the browser's next report.
    fn release(&mut self, names: &[BlockName]) {
        if let Capacity::Memory { held, .. } = self {
            held.retain(|name, _| !names.contains(name));
        }
    }
}

struct Write {
    ticket: Ticket,
    name: BlockName,
    bytes: Bytes,
    allowance: Allowance,
    is_output: bool,
}

impl Work {
    fn bytes(&self) -> usize {
        match self {
            Work::Operation(BlockOp::Put { bytes, .. }) | Work::Store { bytes, .. } => bytes.len(),
            _ => 0,
        }
    }
}
