//! Encodes a snapshot in slices, while the state keeps changing.
//!
//! Only the keys are sliced, since they are most of a large state. The result is what [`State::encode`] gave at the start.

use super::apply::StateMachine;
use super::key::{Entry, Key};
use super::state::State;
use super::versions::version;
use crate::program::Level;
use base::codec;
use base::ids::Hash;
use std::collections::BTreeMap;
use std::ops::Bound;

/// A snapshot in progress.
#[derive(Debug)]
pub(super) struct Encoder {
    bytes: Vec<u8>,
    hasher: blake3::Hasher,
    /// The last key that is encoded.
    cursor: Option<Key>,
    /// The former entries of the later keys that have changed since the start. `None`: the key did not exist.
    former: BTreeMap<Key, Option<Entry>>,
    /// The encoded fields that follow the keys.
    end: Vec<u8>,
}

impl Encoder {
    fn new(state: &State, capacity: usize) -> Encoder {
        let State {
            documents,
            removed,
            jobs,
            members,
            quarantined,
            keys,
            sessions,
            now,
            programs,
            fields,
            policies,
        } = state;
        let (mut bytes, mut end) = (Vec::with_capacity(capacity), Vec::new());
        bytes.push(version(programs.level()));
        // Postcard writes a struct as its fields, and a map as its length and its pairs.
        codec::append(&mut bytes, &(documents, removed, jobs, members, quarantined, keys.len()));
        codec::append(&mut end, &(keys.version(), sessions, now, programs, fields, policies));
        Encoder { bytes, hasher: blake3::Hasher::new(), cursor: None, former: BTreeMap::new(), end }
    }

    /// Must be called before each change of a key.
    pub fn preserve(&mut self, key: &Key, entry: Option<&Entry>) {
        if Some(key) > self.cursor.as_ref() && !self.former.contains_key(key) {
            self.former.insert(key.clone(), entry.cloned());
        }
    }

    /// Encodes about `slice_bytes` more. Returns whether the snapshot is complete.
    fn advance(&mut self, entries: &BTreeMap<Key, Entry>, slice_bytes: usize) -> bool {
        let from = self.cursor.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
        let mut entries = entries.range::<Key, _>((from, Bound::Unbounded)).peekable();
        let (until, mut last, mut is_complete) = (self.bytes.len() + slice_bytes, None, false);
        while !is_complete && self.bytes.len() < until {
            let is_next = |key: &Key| entries.peek().is_none_or(|(next, _)| key <= *next);
            if self.former.keys().next().is_some_and(is_next)
                && let Some((key, former)) = self.former.pop_first()
            {
                entries.next_if(|(next, _)| **next == key);
                former.iter().for_each(|entry| codec::append(&mut self.bytes, &(&key, entry)));
                (self.cursor, last) = (Some(key), None);
            } else if let Some(pair) = entries.next() {
                codec::append(&mut self.bytes, &pair);
                last = Some(pair.0);
            } else {
                self.bytes.append(&mut self.end);
                is_complete = true;
            }
        }
        self.cursor = last.cloned().or(self.cursor.take());
        self.hasher.update(&self.bytes[self.hasher.count() as usize..]);
        is_complete
    }
}

impl StateMachine {
    /// Encodes the next slice of a snapshot, and returns the snapshot and its hash after the last slice. The snapshot is of the
    /// state at the first call.
    pub(crate) fn encode_slice(&mut self, slice_bytes: usize) -> Option<(Vec<u8>, Hash)> {
        let mut encoder = match self.state.keys.encoder.0.take() {
            Some(encoder) => encoder,
            // The earlier formats are frozen.
            None if self.state.programs.level() < Level::RETENTION => {
                let snapshot = self.snapshot();
                let hash = Hash::of(&snapshot);
                return Some((snapshot, hash));
            }
            None => Box::new(Encoder::new(&self.state, self.sums.bytes as usize)),
        };
        if encoder.advance(self.state.keys.entries(), slice_bytes) {
            return Some((encoder.bytes, Hash::from_bytes(*encoder.hasher.finalize().as_bytes())));
        }
        self.state.keys.encoder.0 = Some(encoder);
        None
    }

    pub(crate) fn abandon_snapshot(&mut self) {
        self.state.keys.encoder.0 = None;
    }

    /// Whether a snapshot has been started, and is not complete.
    pub(crate) fn is_encoding(&self) -> bool {
        self.state.keys.encoder.0.is_some()
    }
}

/// The snapshot in progress, if any. It is not part of the replicated state, so copies and comparisons leave it out.
#[derive(Debug, Default)]
pub(super) struct EncoderSlot(pub Option<Box<Encoder>>);

impl Clone for EncoderSlot {
    fn clone(&self) -> EncoderSlot {
        EncoderSlot(None)
    }
}

impl PartialEq for EncoderSlot {
    fn eq(&self, _: &EncoderSlot) -> bool {
        true
    }
}
