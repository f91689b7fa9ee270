//! The findings of a task while it runs. Each thread borrows a share of them, so no lock is held while it works.

use crate::tasks::{Task, Words};
use crate::{Corpus, Error, ErrorKind};
use parking_lot::Mutex;
use search::Pool;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

pub struct Shares<'a, T: Task> {
    corpus: &'a Corpus<'a>,
    task: &'a T,
    /// Each share with its size when it was last used.
    idle: Pool<(T::Findings, usize)>,
    /// The size of all shares.
    bytes: AtomicUsize,
    /// The least of what [`Task::last_needed`] has said of any share.
    last_needed: AtomicUsize,
}

impl<'a, T: Task> Shares<'a, T> {
    pub fn new(corpus: &'a Corpus<'a>, task: &'a T) -> Self {
        Shares {
            corpus,
            task,
            idle: Pool::default(),
            bytes: AtomicUsize::new(0),
            last_needed: usize::MAX.into(),
        }
    }

    /// Lets `visit` add to a share, and then holds the findings to the limit on memory.
    pub fn with(&self, visit: impl FnOnce(&mut T::Findings) -> Result<(), Error>) -> Result<(), Error> {
        let bytes = self.idle.with(
            || (self.task.begin(), 0),
            |(findings, known)| {
                visit(findings)?;
                if let Some(last) = self.task.last_needed(findings) {
                    self.last_needed.fetch_min(last, Relaxed);
                }

                let before = std::mem::replace(known, self.task.bytes(findings));
                self.bytes.fetch_add(*known, Relaxed);
                Ok::<_, Error>(self.bytes.fetch_sub(before, Relaxed) - before)
            },
        )?;

        if !self.corpus.fits_memory(bytes) && !matches!(self.task.needs().words, Words::All) {
            let message = "this question finds more than a server can hold for one question";
            return Err(ErrorKind::TooLarge.error(message, "select fewer texts, or search for rarer words"));
        }
        self.corpus.check_memory(bytes)
    }

    /// Adds closed findings.
    pub fn add(&self, more: T::Findings) -> Result<(), Error> {
        self.with(|findings| {
            self.task.join(findings, more);
            Ok(())
        })
    }

    pub fn last_needed(&self) -> Option<usize> {
        Some(self.last_needed.load(Relaxed)).filter(|last| *last < usize::MAX)
    }

    /// Closes the shares, each on its own thread, and joins them.
    pub fn into_sum(self) -> Result<T::Findings, Error> {
        let open = self.idle.take();
        let threads = if matches!(self.task.needs().words, Words::All) { open.len().max(1) } else { 1 };
        let open = Mutex::new(open);
        let next = || open.lock().pop();

        let closed = Mutex::new(Vec::new());
        let close = || {
            while let Some((mut findings, _)) = next() {
                self.task.close(&mut findings)?;
                closed.lock().push(findings);
            }
            Ok(())
        };
        if threads > 1 { self.corpus.machine().on_threads(threads, &close) } else { close() }?;

        let mut closed = closed.into_inner();
        let mut all = closed.pop().unwrap_or_else(|| self.task.begin());
        closed.into_iter().for_each(|more| self.task.join(&mut all, more));
        Ok(all)
    }
}
