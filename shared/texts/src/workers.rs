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

/// Tasks that have been started, in order.
pub struct Pending<'a, T> {
    workers: Workers<'a>,
    results: VecDeque<mpsc::Receiver<Option<T>>>,
}

impl<'a, T: Send + 'static> Pending<'a, T> {
    pub fn new(workers: Workers<'a>) -> Self {
        Pending { workers, results: VecDeque::new() }
    }

    /// Each thread can have a task waiting, so that none is idle while a result is passed on.
    pub fn has_room(&self) -> bool {
        self.results.len() <= 2 * self.workers.threads
    }

    pub fn start(&mut self, work: impl FnOnce() -> Option<T> + Send + 'static) {
        let (sender, result) = mpsc::sync_channel(1);
        self.results.push_back(result);
        // A panic recurs on the reading thread, which refuses the file.
        let work = move || catch_unwind(AssertUnwindSafe(work)).ok().flatten();
        (self.workers.spawn)(Box::new(move || drop(sender.send(work()))));
    }

    /// Waits for the oldest task. `None` if it has failed, or if there is none.
    pub fn next(&mut self) -> Option<T> {
        self.results.pop_front()?.recv().ok()?
    }
}
