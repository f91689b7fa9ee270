//! The words of several texts, on their way to one count.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use words::{Mode, WordCounts};

/// Texts come from any number of threads, and none waits for another: whoever has one takes what is idle, and brings it back.
pub struct Whole {
    mode: Mode,
    idle: Mutex<Vec<WordCounts>>,
    /// What all threads have in memory.
    bytes: AtomicUsize,
}

impl Whole {
    pub fn new(mode: Mode) -> Whole {
        Whole { mode, idle: Mutex::default(), bytes: AtomicUsize::new(0) }
    }

    /// Takes in the words of a text. Returns what those of all texts take in memory, about.
    pub fn add(&self, text: WordCounts) -> usize {
        let idle = self.idle().pop();
        let before = idle.as_ref().map_or(0, WordCounts::memory_bytes);
        let all = match idle {
            Some(mut all) => {
                all.absorb(text);
                all
            }
            None => text,
        };
        let more = all.memory_bytes().saturating_sub(before);
        self.idle().push(all);
        self.bytes.fetch_add(more, Ordering::Relaxed) + more
    }

    pub fn bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }

    /// The words of all texts that have come.
    pub fn take(&self) -> WordCounts {
        let mut whole = WordCounts::empty(self.mode);
        self.idle().drain(..).for_each(|found| whole.append(found));
        whole
    }

    fn idle(&self) -> MutexGuard<'_, Vec<WordCounts>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
