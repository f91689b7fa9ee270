//! Large files that have to be in memory as a whole: a few at a time, whoever brings them.

use base::limits;
use std::sync::{Condvar, Mutex, PoisonError};

static FREE: Mutex<usize> = Mutex::new(limits::LARGE_FILES_MAX);
static FREED: Condvar = Condvar::new();

/// A permit to hold a large file in memory, from a process-wide semaphore of [`limits::LARGE_FILES_MAX`]. A holder
/// never waits for a second permit, which rules out deadlock.
#[derive(Debug)]
pub struct Place(());

impl Place {
    /// Blocks until a permit is free.
    pub fn take() -> Place {
        let free = FREE.lock().unwrap_or_else(PoisonError::into_inner);
        let mut free = FREED.wait_while(free, |free| *free == 0).unwrap_or_else(PoisonError::into_inner);
        *free -= 1;
        Place(())
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        *FREE.lock().unwrap_or_else(PoisonError::into_inner) += 1;
        FREED.notify_one();
    }
}
