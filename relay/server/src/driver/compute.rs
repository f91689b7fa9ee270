//! The pool of counting threads, shared by the nodes of a process.

use super::clock::Clock;
use super::runner::{Completion, OF_THE_DRIVER};
use super::storage::{BlockAccess, Storage};
use crate::budget::{Turn, abandoned};
use crate::fair_semaphore::{FairSemaphore, Permit};
use base::ids::RoomName;
use base::time::Time;
use bytes::Bytes;
use corpus::Budget;
use node::compute::server::ServerTask;
use node::compute::{self, Blocks, Function, TaskOutput};
use node::{BlockError, BlockName, ComputeError, ComputeTask, Input, Ticket};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::channel;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::mpsc::UnboundedSender;

#[cfg(target_os = "linux")]
const LOG: &str = "relay::driver::compute";

/// A lower priority than Raft and client threads keeps heartbeats on time while every core is counting.
#[cfg(target_os = "linux")]
const NICE_STEPS: i32 = 10;

/// Runs a task. Always [`compute::run`], except in tests of faulty members.
pub type RunTask =
    fn(&Function, &[BlockName], &mut dyn Blocks, &dyn Fn() -> Time) -> Result<TaskOutput, ComputeError>;

/// A thread that has counted before has its memory mapped already.
const THREAD_IDLE_MAX: Duration = Duration::from_secs(600);

/// Runs each room's tasks in FIFO order, and lets the rooms take turns.
///
/// A task computes only while it has a permit. There are more threads than permits while tasks wait for their final write, or have
/// yielded to another room.
#[derive(Debug)]
pub struct ComputePool {
    permits: FairSemaphore,
    /// Only its pool of blocking threads is used. `None` if there are no permits.
    threads: Option<Runtime>,
    run_task: RunTask,
    /// False if a test's own [`RunTask`] has to see every task.
    pub(super) runs_server_tasks: bool,
}

pub(super) enum Task {
    Compute(ComputeTask),
    Server(ServerTask),
}

impl Task {
    fn failed(&self, reason: &str) -> Input {
        let error = ComputeError::Unable(reason.to_owned());
        match self {
            Task::Compute(task) => Input::Computed { ticket: task.ticket, result: Err(error) },
            Task::Server(task) => Input::request(OF_THE_DRIVER, task.failed(error)),
        }
    }
}

struct Job {
    task: Task,
    blocks: BlockAccess,
    completions: UnboundedSender<Completion>,
    active: ActiveFlag,
}

/// True until the task is cancelled.
type ActiveFlag = Arc<AtomicBool>;

/// The flags of one node's queued and running tasks.
#[derive(Debug, Default)]
pub(super) struct ActiveTasks(BTreeMap<Ticket, Weak<AtomicBool>>);

impl ActiveTasks {
    pub fn add(&mut self, task: Ticket) -> ActiveFlag {
        self.0.retain(|_, active| active.strong_count() > 0);
        let active = Arc::new(AtomicBool::new(true));
        self.0.insert(task, Arc::downgrade(&active));
        active
    }

    pub fn cancel(&mut self, task: Ticket) {
        if let Some(active) = self.0.remove(&task).and_then(|active| active.upgrade()) {
            active.store(false, Ordering::Relaxed);
        }
    }
}

impl ComputePool {
    pub fn new(threads: usize) -> io::Result<ComputePool> {
        let mut pool = ComputePool::with(threads, compute::run)?;
        pool.runs_server_tasks = true;
        Ok(pool)
    }

    pub fn with(threads: usize, run_task: RunTask) -> io::Result<ComputePool> {
        let runtime = || {
            Builder::new_current_thread()
                .thread_name("count")
                .thread_keep_alive(THREAD_IDLE_MAX)
                // A task with a permit must never wait for the thread of one that has yielded.
                .max_blocking_threads(u16::MAX.into())
                .on_thread_start(lower_priority)
                .build()
        };
        Ok(ComputePool {
            permits: FairSemaphore::new(threads, threads),
            threads: if threads > 0 { Some(runtime()?) } else { None },
            run_task,
            runs_server_tasks: false,
        })
    }

    pub(super) fn submit(&self, task: Task, room: &RoomName, storage: &Storage, active: ActiveFlag) {
        let Some(threads) = self.threads.as_ref().map(|threads| threads.handle().clone()) else {
            let _ = storage
                .completions
                .send(Completion::Input(task.failed("this member has no counting threads")));
            return;
        };

        let job =
            Job { task, blocks: storage.blocks.clone(), completions: storage.completions.clone(), active };
        let permit = self.permits.acquire(room);
        let run_task = self.run_task;
        tokio::spawn(async move {
            tokio::select! {
                biased;
                // The node has stopped.
                () = job.completions.closed() => {}
                permit = permit => drop(threads.spawn_blocking(move || run(job, permit, run_task))),
            }
        });
    }
}

impl Drop for ComputePool {
    fn drop(&mut self) {
        if let Some(threads) = self.threads.take() {
            threads.shutdown_background();
        }
    }
}

fn lower_priority() {
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::process::nice(NICE_STEPS) {
        tracing::debug!(target: LOG, %error, "counting threads keep the usual priority");
    }
}

fn run(Job { task, blocks, completions, active }: Job, permit: Permit, run_task: RunTask) {
    let budget = TaskBudget { active, completions, turn: Mutex::new(Some(Turn::new(permit))) };
    let mut blocks = CancellableBlocks { blocks, budget: &budget };
    let clock = Clock::start();
    let now = || clock.now();

    let outcome = catch_unwind(AssertUnwindSafe(|| match &task {
        Task::Compute(task) => Input::Computed {
            ticket: task.ticket,
            result: run_task(&task.function, &task.inputs, &mut blocks, &now),
        },
        Task::Server(task) => {
            let report = task.run(&mut blocks, &now, &|holding| stored::survey::findings(holding, &budget));
            Input::request(OF_THE_DRIVER, report)
        }
    }));
    let _ = budget
        .completions
        .send(Completion::Input(outcome.unwrap_or_else(|_| task.failed("the task panicked"))));
}

/// Only surveys pass checkpoints, since a question decides how long they take. Counts are short, and hold too much memory to wait.
struct TaskBudget {
    active: ActiveFlag,
    completions: UnboundedSender<Completion>,
    /// `None` during the final write.
    turn: Mutex<Option<Turn>>,
}

impl TaskBudget {
    fn is_wanted(&self) -> bool {
        self.active.load(Ordering::Relaxed) && !self.completions.is_closed()
    }
}

impl Budget for TaskBudget {
    fn checkpoint(&self) -> Result<(), questions::Error> {
        if !self.is_wanted() {
            return Err(abandoned());
        }

        let mut turn = self.turn.lock();
        if let Some(ended) = turn.take_if(|turn| turn.is_over()) {
            *turn = Some(Turn::new(ended.permit.yield_to_other_rooms()));
        }
        Ok(())
    }
}

/// Block access that fails once the task is cancelled, which ends the task.
struct CancellableBlocks<'a> {
    blocks: BlockAccess,
    budget: &'a TaskBudget,
}

impl CancellableBlocks<'_> {
    fn blocks(&self) -> Result<&BlockAccess, ComputeError> {
        if !self.budget.is_wanted() {
            return Err(ComputeError::Unable("the task was called off".to_owned()));
        }
        Ok(&self.blocks)
    }

    /// Queues all writes before waiting, so that they can share one sync.
    fn write_all(&self, blocks: Vec<(BlockName, Bytes)>) -> Result<(), ComputeError> {
        let (store, mut answers) = (self.blocks()?, Vec::with_capacity(blocks.len()));
        for (name, bytes) in blocks {
            let (answer, stored) = channel();
            store.put(name, bytes, move |result| drop(answer.send(result)));
            answers.push(stored);
        }
        for stored in answers {
            stored.recv().map_err(|_| ComputeError::Unable("the node is stopping".to_owned()))??;
        }
        Ok(())
    }
}

impl Blocks for CancellableBlocks<'_> {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        let read = self.blocks()?.file.with(|store| store.get(name, 0, u32::MAX));
        read.map(|(bytes, _)| bytes).map_err(|error| unread(name, error))
    }

    fn stream(&mut self, name: BlockName, take: &mut dyn FnMut(&[u8])) -> Result<(), ComputeError> {
        let read = self.blocks()?.file.with(|store| store.stream(name, |piece, _| take(piece)));
        read.map_err(|error| unread(name, error))
    }

    fn read_part(&mut self, name: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, ComputeError> {
        let read = self.blocks()?.file.with(|store| store.get_part(name, offset, bytes_max));
        read.map_err(|error| unread(name, error))
    }

    fn write(&mut self, name: BlockName, bytes: Bytes) -> Result<(), ComputeError> {
        self.write_all(vec![(name, bytes)])
    }

    fn write_last(&mut self, blocks: Vec<(BlockName, Bytes)>) -> Result<(), ComputeError> {
        *self.budget.turn.lock() = None;
        let names = blocks.iter().map(|(name, _)| *name);
        let partials = names.filter(|name| matches!(name, BlockName::Partial(_))).collect();

        let store = self.blocks()?;
        self.write_all(blocks).inspect_err(|_| store.delete(partials))
    }
}

fn unread(name: BlockName, error: BlockError) -> ComputeError {
    match error {
        BlockError::Missing | BlockError::Damaged => ComputeError::InputMissing(name),
        error => error.into(),
    }
}
