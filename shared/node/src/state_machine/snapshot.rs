//! Encodes a snapshot in slices, while the state keeps changing. The result is what [`StateMachine::snapshot`] gave at the start.

use super::apply::StateMachine;
use super::fields::TextFields;
use super::migrate;
use super::state::{Document, Job, State};
use super::texts::Trashed;
use super::versions::version;
use crate::program::Level;
use crate::steps;
use base::codec;
use base::ids::{DocumentId, Hash, JobId};
use base::time::Time;
use catalogue::doubts::Unsettled;
use catalogue::{Catalogue, Entry, File, Relations, Round, Source, SourceId};
use rows::RowEdit;
use serde::Serialize;
use std::collections::BTreeMap;
use std::ops::Bound;

/// A snapshot in progress. The encoder of the keys is with the keys, which change through many paths.
#[derive(Debug)]
pub(super) struct Encoder {
    bytes: Vec<u8>,
    hasher: blake3::Hasher,
    pub documents: MapEncoder<DocumentId, Document>,
    pub removed: MapEncoder<DocumentId, Time>,
    pub jobs: MapEncoder<JobId, Job>,
    pub fields: MapEncoder<DocumentId, TextFields>,
    pub trash: MapEncoder<DocumentId, Trashed>,
    pub entries: MapEncoder<DocumentId, Entry>,
    pub sources: MapEncoder<SourceId, Source>,
    pub files: MapEncoder<String, File>,
    pub rounds: MapEncoder<u32, Round>,
    pub row_edits: MapEncoder<DocumentId, RowEdit>,
    pub relations: MapEncoder<DocumentId, Relations>,
    pub withdrawn: MapEncoder<Hash, ()>,
    pub unsettled: MapEncoder<DocumentId, Unsettled>,
    /// The level of the state at the start.
    level: Level,
}

impl Encoder {
    fn new(machine: &mut StateMachine) -> Encoder {
        let StateMachine { state, sums, .. } = machine;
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
            trash,
            catalogue,
        } = state;
        // Postcard writes a struct as its fields, and a map as its length and its pairs.
        let mut bytes = Vec::with_capacity(sums.bytes as usize);
        codec::append(&mut bytes, &(version(programs.level()), documents.len()));
        let after_keys = (keys.version(), sessions, now, &*programs, fields.all().len());
        keys.encoder.0 = Some(Box::new(MapEncoder::followed_by(&after_keys)));
        Encoder {
            bytes,
            hasher: blake3::Hasher::new(),
            documents: MapEncoder::followed_by(&removed.len()),
            removed: MapEncoder::followed_by(&jobs.len()),
            jobs: MapEncoder::followed_by(&(members, quarantined, keys.len())),
            fields: MapEncoder::followed_by(&(policies, trash.len())),
            trash: MapEncoder::followed_by(&catalogue.entries.len()),
            entries: MapEncoder::followed_by(&catalogue.sources.len()),
            sources: MapEncoder::followed_by(&catalogue.files.len()),
            files: MapEncoder::followed_by(&catalogue.rounds.len()),
            rounds: MapEncoder::followed_by(&catalogue.row_edits.len()),
            row_edits: MapEncoder::followed_by(&(catalogue.settings(), catalogue.relations.len())),
            relations: MapEncoder::followed_by(&catalogue.withdrawn.len()),
            withdrawn: MapEncoder::followed_by(&catalogue.unsettled.len()),
            unsettled: MapEncoder::followed_by(&catalogue.own_word_rules()),
            level: programs.level(),
        }
    }

    /// Encodes about `slice_bytes` more. Returns whether the snapshot is complete.
    fn advance(&mut self, machine: &mut StateMachine, slice_bytes: usize) -> bool {
        let state = &mut machine.state;
        let Catalogue { entries, sources, files, rounds, row_edits, relations, withdrawn, unsettled, .. } =
            &state.catalogue;
        let (until, bytes) = (self.bytes.len() + slice_bytes, &mut self.bytes);
        let mut keys = state.keys.encoder.0.take().expect("it was set with this encoder");
        let is_complete = self.documents.advance(&state.documents, bytes, until)
            && self.removed.advance(&state.removed, bytes, until)
            && self.jobs.advance(&state.jobs, bytes, until)
            && keys.advance(state.keys.entries(), bytes, until)
            && self.fields.advance(state.fields.all(), bytes, until)
            && self.trash.advance(&state.trash, bytes, until)
            && self.entries.advance(entries, bytes, until)
            && self.sources.advance(sources, bytes, until)
            && self.files.advance(files, bytes, until)
            && self.rounds.advance(rounds, bytes, until)
            && self.row_edits.advance(row_edits, bytes, until)
            && self.relations.advance(relations, bytes, until)
            && self.withdrawn.advance(withdrawn, bytes, until)
            && self.unsettled.advance(unsettled, bytes, until);
        state.keys.encoder.0 = (!is_complete).then_some(keys);

        // The end of the snapshot depends on its level, so it is hashed last.
        let mut settled = self.bytes.len().saturating_sub(migrate::CUT_BYTES);
        if is_complete {
            migrate::cut_snapshot(&mut self.bytes, self.level);
            settled = self.bytes.len();
        }
        self.hasher.update(&self.bytes[self.hasher.count() as usize..settled]);
        is_complete
    }
}

/// Encodes the pairs that a map had at the start.
#[derive(Debug)]
pub(super) struct MapEncoder<K, V> {
    /// The last key that is encoded.
    cursor: Option<K>,
    /// The former values of the later keys that have changed since the start. `None`: the key did not exist.
    former: BTreeMap<K, Option<V>>,
    /// The encoded fields that follow the map, until they have been written.
    end: Option<Vec<u8>>,
}

impl<K: Clone + Ord + Serialize, V: Clone + Serialize> MapEncoder<K, V> {
    fn followed_by(fields: &impl Serialize) -> MapEncoder<K, V> {
        let mut end = Vec::new();
        codec::append(&mut end, fields);
        MapEncoder { cursor: None, former: BTreeMap::new(), end: Some(end) }
    }

    /// Must be called before each change of a key.
    pub fn preserve(&mut self, key: &K, map: &BTreeMap<K, V>) {
        self.preserve_value(key, || map.get(key).cloned());
    }

    /// The same after the change, for a caller that has kept the `former` value.
    pub fn preserve_value(&mut self, key: &K, former: impl FnOnce() -> Option<V>) {
        if self.end.is_some() && Some(key) > self.cursor.as_ref() && !self.former.contains_key(key) {
            self.former.insert(key.clone(), former());
        }
    }

    /// Encodes until `bytes` has this length. Returns whether the map is complete.
    fn advance(&mut self, map: &BTreeMap<K, V>, bytes: &mut Vec<u8>, until: usize) -> bool {
        let from = self.cursor.clone().map_or(Bound::Unbounded, Bound::Excluded);
        let (mut pairs, mut last) =
            (map.range((from, Bound::Unbounded)).inspect(|_| steps::step()).peekable(), None);
        while self.end.is_some() && bytes.len() < until {
            let is_next = |key: &K| pairs.peek().is_none_or(|(next, _)| key <= *next);
            if self.former.keys().next().is_some_and(is_next)
                && let Some((key, former)) = self.former.pop_first()
            {
                pairs.next_if(|(next, _)| **next == key);
                former.iter().for_each(|value| codec::append(bytes, &(&key, value)));
                (self.cursor, last) = (Some(key), None);
            } else if let Some(pair) = pairs.next() {
                codec::append(bytes, &pair);
                last = Some(pair.0);
            } else {
                bytes.extend(self.end.take().unwrap_or_default());
            }
        }
        self.cursor = last.cloned().or(self.cursor.take());
        self.end.is_none()
    }
}

impl StateMachine {
    /// Encodes the next slice of a snapshot, and returns the snapshot and its hash after the last slice. The snapshot is of the
    /// state at the first call.
    pub(crate) fn encode_slice(&mut self, slice_bytes: usize) -> Option<(Vec<u8>, Hash)> {
        let mut encoder = self.encoder.0.take().unwrap_or_else(|| Box::new(Encoder::new(self)));
        if encoder.advance(self, slice_bytes) {
            return Some((encoder.bytes, Hash::from_bytes(*encoder.hasher.finalize().as_bytes())));
        }
        self.encoder.0 = Some(encoder);
        None
    }

    pub(crate) fn abandon_snapshot(&mut self) {
        (self.encoder.0, self.state.keys.encoder.0) = (None, None);
    }

    /// Whether a snapshot has been started, and is not complete.
    pub(crate) fn is_encoding(&self) -> bool {
        self.encoder.0.is_some()
    }
}

/// Holds an encoder. That is not part of the replicated state, so copies and comparisons leave it out.
#[derive(Debug)]
pub(super) struct Slot<T>(pub Option<Box<T>>);

impl<T> Default for Slot<T> {
    fn default() -> Slot<T> {
        Slot(None)
    }
}

impl<T> Clone for Slot<T> {
    fn clone(&self) -> Slot<T> {
        Slot(None)
    }
}

impl<T> PartialEq for Slot<T> {
    fn eq(&self, _: &Slot<T>) -> bool {
        true
    }
}
