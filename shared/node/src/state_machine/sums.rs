//! The digest and size of the state. Both are updated incrementally, so a change hashes only the affected entry.

use base::codec;
use serde::Serialize;

/// Prefixed to each hashed entry. It never changes, so that all releases compute the same digest.
const DIGEST_VERSION: u8 = 5;

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct Sums {
    pub digest: u64,
    /// The encoded size of all entries.
    pub bytes: u64,
}

/// What one entry of the state adds to the sums.
#[derive(Clone, Copy, Debug)]
pub(super) struct Print {
    pub hash: u64,
    pub bytes: u64,
}

impl Print {
    /// The digest is the exclusive or of all entries' hashes.
    pub fn of<K: Serialize, V: Serialize>(table: &str, key: &K, value: &V) -> Print {
        let entry = codec::encode(DIGEST_VERSION, &(table, key, value));
        let mut first = [0; 8];
        first.copy_from_slice(&blake3::hash(&entry).as_bytes()[..8]);
        Print { hash: u64::from_le_bytes(first), bytes: entry.len() as u64 }
    }
}

impl Sums {
    pub fn count_in(&mut self, print: Print) {
        self.digest ^= print.hash;
        self.bytes += print.bytes;
    }

    pub fn count_out(&mut self, print: Print) {
        self.digest ^= print.hash;
        self.bytes -= print.bytes;
    }
}
