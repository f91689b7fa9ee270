//! Keeps what questions have built, and drops the least recently used first.

use base::ids::Hash;
use corpus::Cached;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;

/// Bounds the search for a key, and the slots that failed builds leave empty.
const ENTRIES_MAX: usize = 256;

type Slot = Arc<tokio::sync::Mutex<Option<Cached>>>;

pub struct Cache {
    bytes_max: usize,
    /// The most recently used is last.
    entries: Mutex<VecDeque<Entry>>,
}

struct Entry {
    key: Hash,
    slot: Slot,
    bytes: usize,
}

impl Cache {
    pub fn new(bytes_max: usize) -> Cache {
        Cache { bytes_max, entries: Mutex::default() }
    }

    /// The slot for this key, which may be empty.
    pub fn slot(&self, key: Hash) -> Slot {
        let mut entries = self.entries.lock();
        let known = entries.iter().position(|entry| entry.key == key).and_then(|at| entries.remove(at));
        let entry = known.unwrap_or_else(|| Entry { key, slot: Slot::default(), bytes: 0 });
        let slot = entry.slot.clone();

        if entries.len() == ENTRIES_MAX {
            entries.pop_front();
        }
        entries.push_back(entry);
        slot
    }

    /// Makes room for the value that a slot has been given.
    pub fn filled(&self, key: Hash, bytes: usize) {
        let mut entries = self.entries.lock();
        if let Some(entry) = entries.iter_mut().find(|entry| entry.key == key) {
            entry.bytes = bytes;
        }
        while entries.iter().map(|entry| entry.bytes).sum::<usize>() > self.bytes_max {
            entries.pop_front();
        }
    }
}
