//! Lets the caller's threads parse parts of a file. This crate starts none itself.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc;

/// A part of a file to parse.
pub type Task = Box<dyn FnOnce() + Send>;

/// Threads that help to read JSON Lines, CSV and Parquet.
#[derive(Clone, Copy)]
pub struct Workers<'a> {
    /// Their number.
    pub threads: usize,
    /// Hands a task to one of them. If it is dropped instead, the reading thread does the work.
    pub spawn: &'a dyn Fn(Task),
}

impl Workers<'_> {
    /// The reading thread does all the work.
    pub const NONE: Workers<'static> = Workers { threads: 0, spawn: &|task| task() };
}

/// The memory for the tasks of one file and their results, however many threads there are.
const PENDING_BYTES_MAX: usize = 128 << 20;

/// Tasks that have been started, in order.
pub struct Pending<'a, T> {
    workers: Workers<'a>,
    started: VecDeque<Started<T>>,
    bytes: usize,
}

struct Started<T> {
    result: mpsc::Receiver<Option<T>>,
    bytes: usize,
}

impl<'a, T: Send + 'static> Pending<'a, T> {
    pub fn new(workers: Workers<'a>) -> Self {
        Pending { workers, started: VecDeque::new(), bytes: 0 }
    }

    /// Each thread can have a task waiting, so that none is idle while a result is passed on.
    pub fn has_room(&self) -> bool {
        self.started.len() <= 2 * self.workers.threads && self.bytes < PENDING_BYTES_MAX
    }

    /// `bytes` is the memory that the task holds until its result is taken.
    pub fn start(&mut self, bytes: usize, work: impl FnOnce() -> Option<T> + Send + 'static) {
        let (sender, result) = mpsc::sync_channel(1);
        self.started.push_back(Started { result, bytes });
        self.bytes += bytes;
        // A panic recurs on the reading thread, which refuses the file.
        let work = move || catch_unwind(AssertUnwindSafe(work)).ok().flatten();
        (self.workers.spawn)(Box::new(move || drop(sender.send(work()))));
    }

    /// Waits for the oldest task. `None` if it has failed, or if there is none.
    pub fn next(&mut self) -> Option<T> {
        let Started { result, bytes } = self.started.pop_front()?;
        self.bytes -= bytes;
        result.recv().ok()?
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_threads_hold_no_more_memory_than_a_few() {
        let mut pending = Pending::new(Workers { threads: 64, spawn: &|task| task() });
        let mut started = 0;
        while pending.has_room() {
            pending.start(PENDING_BYTES_MAX / 8, move || Some(started));
            started += 1;
        }
        assert_eq!((started, pending.next()), (8, Some(0)));
        assert!(pending.has_room());
    }
}
