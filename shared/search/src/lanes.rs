//! Counts on any number of threads: whoever comes takes a lane that is idle.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use words::{CountError, Edges, Mode, ThreadCounter};

/// A pool of counters. Each caller borrows an idle one, so no lock is held while counting.
#[derive(Debug)]
pub struct CounterPool {
    mode: Mode,
    idle: Mutex<Vec<ThreadCounter>>,
    /// The memory use of all counters.
    bytes: AtomicUsize,
}

impl CounterPool {
    pub fn new(mode: Mode) -> CounterPool {
        CounterPool { mode, idle: Mutex::default(), bytes: AtomicUsize::new(0) }
    }

    /// Counts a text. Returns its open edges, and the approximate memory use of all counters.
    pub fn count(&self, text: &[u8]) -> Result<(Edges, usize), CountError> {
        let idle = lock(&self.idle).pop();
        let before = idle.as_ref().map_or(0, ThreadCounter::memory_bytes);
        let mut counter = idle.unwrap_or_else(|| ThreadCounter::new(self.mode));
        let edges = counter.count(text)?;
        // A counter never shrinks.
        let more = counter.memory_bytes().saturating_sub(before);
        let bytes = self.bytes.fetch_add(more, Ordering::Relaxed) + more;
        lock(&self.idle).push(counter);
        Ok((edges, bytes))
    }

    pub fn into_idle(self) -> Vec<ThreadCounter> {
        self.idle.into_inner().unwrap_or_else(PoisonError::into_inner)
    }
}

pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_is_that_of_all_threads() {
        let counters = CounterPool::new(Mode::Words);
        let count = || counters.count(b"the deep sea\n").unwrap().1;
        let one = count();
        let busy = lock(&counters.idle).pop();
        assert!(busy.is_some() && one > 0);
        assert_eq!((count(), count()), (2 * one, 2 * one));
    }
}
