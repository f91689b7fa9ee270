//! The digest and size of the state. Both are updated incrementally, so a change hashes only the affected entry.

use super::command::Rejection;
use super::migrate::Rules;
use base::codec;
use base::ids::NodeId;
use serde::Serialize;
use std::collections::BTreeMap;

/// Prefixed to each hashed entry. It never changes, so that all releases compute the same digest.
const DIGEST_VERSION: u8 = 5;

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct Sums {
    pub digest: u64,
    /// The encoded size of all entries.
    pub bytes: u64,
    /// The rules of the cluster's level, which include the limit on `bytes`.
    pub rules: Rules,
}

/// What one entry of the state adds to the sums.
#[derive(Clone, Copy, Debug)]
pub(super) struct Fingerprint {
    pub hash: u64,
    pub bytes: u64,
}

impl Fingerprint {
    /// The digest is the exclusive or of all entries' hashes.
    pub fn of<K: Serialize, V: Serialize>(table: &str, key: &K, value: &V) -> Fingerprint {
        let entry = codec::encode(DIGEST_VERSION, &(table, key, value));
        let mut first = [0; 8];
        first.copy_from_slice(&blake3::hash(&entry).as_bytes()[..8]);
        Fingerprint { hash: u64::from_le_bytes(first), bytes: entry.len() as u64 }
    }
}

impl Sums {
    pub fn check_room(&self) -> Result<(), Rejection> {
        let bytes_max = self.rules.state_bytes_max;
        if self.bytes > bytes_max { Err(Rejection::StateFull { bytes_max }) } else { Ok(()) }
    }

    pub fn add(&mut self, fingerprint: Fingerprint) {
        self.digest ^= fingerprint.hash;
        self.bytes += fingerprint.bytes;
    }

    pub fn remove(&mut self, fingerprint: Fingerprint) {
        self.digest ^= fingerprint.hash;
        self.bytes -= fingerprint.bytes;
    }

    /// Sets or removes a member's entry in the table of this name, and updates the sums.
    pub fn set<V: Serialize>(
        &mut self,
        name: &str,
        map: &mut BTreeMap<NodeId, V>,
        id: NodeId,
        new: Option<V>,
    ) {
        let before = match new {
            Some(new) => {
                self.add(Fingerprint::of(name, &id, &new));
                map.insert(id, new)
            }
            None => map.remove(&id),
        };
        if let Some(before) = before {
            self.remove(Fingerprint::of(name, &id, &before));
        }
    }
}
