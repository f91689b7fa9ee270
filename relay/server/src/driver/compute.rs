//! The pool of counting threads, shared by the nodes of a process.

use super::clock::Clock;
use super::runner::{Completion, OF_THE_DRIVER};
use super::storage::{BlockAccess, Storage};
use super::surveyor;
use base::time::Time;
use bytes::Bytes;
use node::compute::server::ServerTask;
use node::compute::{self, Blocks, Function, TaskOutput};
use node::{BlockError, BlockName, ComputeError, ComputeTask, Input, Ticket};
use parking_lot::{Condvar, Mutex};
use std::collections::BTreeMap;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, SendError, Sender, channel};
use std::sync::{Arc, Weak};
use std::thread;
use tokio::sync::mpsc::UnboundedSender;

#[cfg(target_os = "linux")]
const LOG: &str = "relay::driver::compute";

/// A lower priority than Raft and client threads keeps heartbeats on time while every core is counting.
#[cfg(target_os = "linux")]
const NICE_STEPS: i32 = 10;

/// Runs a task. Always [`compute::run`], except in tests of faulty members.
pub type RunTask =
    fn(&Function, &[BlockName], &mut dyn Blocks, &dyn Fn() -> Time) -> Result<TaskOutput, ComputeError>;

/// Runs tasks in FIFO order. The threads exit when the pool is dropped.
///
/// There is one thread more than there are permits, so the next task can start while one waits for its final write.
#[derive(Debug)]
pub struct ComputePool {
    tasks: Sender<Job>,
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

/// A blocking semaphore that limits how many tasks compute at once.
#[derive(Debug)]
struct Permits {
    free: Mutex<usize>,
    released: Condvar,
}

struct Permit<'a>(&'a Permits);

impl Permits {
    fn next(&self) -> Permit<'_> {
        let mut free = self.free.lock();
        self.released.wait_while(&mut free, |free| *free == 0);
        *free -= 1;
        Permit(self)
    }
}

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        *self.0.free.lock() += 1;
        self.0.released.notify_one();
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
        Ok(ComputePool { runs_server_tasks: true, ..ComputePool::with(threads, compute::run)? })
    }

    pub fn with(threads: usize, run_task: RunTask) -> io::Result<ComputePool> {
        let (tasks, queue) = channel();
        let queue = Arc::new(Mutex::new(queue));
        let permits = Arc::new(Permits { free: Mutex::new(threads), released: Condvar::new() });
        let waiting_for_the_disk = usize::from(threads > 0);
        for number in 1..=threads + waiting_for_the_disk {
            let (queue, permits) = (queue.clone(), permits.clone());
            let thread = thread::Builder::new().name(format!("count {number}"));
            thread.spawn(move || work(&queue, &permits, run_task))?;
        }
        Ok(ComputePool { tasks, runs_server_tasks: false })
    }

    pub(super) fn submit(&self, task: Task, storage: &Storage, active: ActiveFlag) {
        let job =
            Job { task, blocks: storage.blocks.clone(), completions: storage.completions.clone(), active };
        if let Err(SendError(Job { task, completions, .. })) = self.tasks.send(job) {
            let _ = completions.send(Completion::Input(task.failed("the counting threads have stopped")));
        }
    }
}

fn work(queue: &Mutex<Receiver<Job>>, permits: &Permits, run_task: RunTask) {
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::process::nice(NICE_STEPS) {
        tracing::debug!(target: LOG, %error, "counting threads keep the usual priority");
    }
    loop {
        let permit = permits.next();
        let job = queue.lock().recv();
        match job {
            // The node has stopped.
            Ok(job) if job.completions.is_closed() => {}
            Ok(job) => run(job, permit, run_task),
            Err(_) => return,
        }
    }
}

fn run(Job { task, blocks, completions, active }: Job, permit: Permit<'_>, run_task: RunTask) {
    let mut blocks = CancellableBlocks { blocks, active, permit: Some(permit) };
    let clock = Clock::start();
    let now = || clock.now();
    let outcome = catch_unwind(AssertUnwindSafe(|| match &task {
        Task::Compute(task) => Input::Computed {
            ticket: task.ticket,
            result: run_task(&task.function, &task.inputs, &mut blocks, &now),
        },
        Task::Server(task) => Input::request(OF_THE_DRIVER, task.run(&mut blocks, &now, &surveyor::findings)),
    }));
    let _ = completions.send(Completion::Input(outcome.unwrap_or_else(|_| task.failed("the task panicked"))));
}

/// Block access that fails once the task is cancelled, which ends the task.
struct CancellableBlocks<'a> {
    blocks: BlockAccess,
    active: ActiveFlag,
    permit: Option<Permit<'a>>,
}

impl CancellableBlocks<'_> {
    fn blocks(&self) -> Result<&BlockAccess, ComputeError> {
        match self.active.load(Ordering::Relaxed) {
            true => Ok(&self.blocks),
            false => Err(ComputeError::Unable("the task was called off".to_owned())),
        }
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
        self.permit = None;
        self.write_all(blocks)
    }
}

fn unread(name: BlockName, error: BlockError) -> ComputeError {
    match error {
        BlockError::Missing | BlockError::Damaged => ComputeError::InputMissing(name),
        error => error.into(),
    }
}
