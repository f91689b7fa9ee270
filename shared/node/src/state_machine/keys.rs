//! The key-value store.
//!
//! An expired key is invisible to reads and conditions at once; the leader's `ExpireKeys` frees its memory later. Both use
//! only the timestamps in the log, so a key cannot reappear under a leader whose clock is behind.

use super::apply::Change;
use super::command::{Outcome, Rejection};
use super::key::{Condition, Entry, Key, KeyChange, KeyEvent, KeyHappened, KeyOperation, Version};
use super::snapshot::{MapEncoder, Slot};
use super::state::Author;
use super::sums::Sums;
use crate::steps::Map;
use base::limits;
use base::time::Time;
use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize};
use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Keys {
    #[serde(deserialize_with = "sorted_pairs")]
    entries: Map<Key, Entry>,
    /// The version of the latest change.
    version: Version,
    /// An index of `entries` by expiry time.
    #[serde(skip)]
    ends: BTreeSet<(Time, Key)>,
    #[serde(skip)]
    authors: Authors,
    #[serde(skip)]
    pub(super) encoder: Slot<MapEncoder<Key, Entry>>,
}

/// Postcard writes a map like a list of pairs, and building a map from a sorted list needs no search.
fn sorted_pairs<'de, D: Deserializer<'de>>(pairs: D) -> Result<Map<Key, Entry>, D::Error> {
    Ok(Vec::<(Key, Entry)>::deserialize(pairs)?.into_iter().collect())
}

impl Keys {
    /// Builds the store from a snapshot's entries.
    pub(super) fn of(entries: Map<Key, Entry>, version: Version) -> Keys {
        Keys { entries, version, ..Keys::default() }
    }

    pub(super) fn entries(&self) -> &Map<Key, Entry> {
        &self.entries
    }

    pub fn version(&self) -> Version {
        self.version
    }

    /// Skips the versions that the previous cluster may have issued after this state.
    pub(super) fn leap(&mut self) {
        self.version = Version::new(self.version.get().saturating_add(limits::VERSIONS_SKIPPED));
    }

    /// Includes expired keys that have not been removed yet.
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub fn get(&self, key: &Key, now: Time) -> Option<&Entry> {
        self.entries.get(key).filter(|entry| !entry.is_over(now))
    }

    /// Iterates in key order, starting after `after`.
    pub fn with_prefix(
        &self,
        prefix: &str,
        after: Option<&Key>,
        now: Time,
    ) -> impl Iterator<Item = (&Key, &Entry)> {
        let start = match after.map(Key::as_str).filter(|after| *after >= prefix) {
            Some(after) => Bound::Excluded(after),
            None => Bound::Included(prefix),
        };
        self.entries
            .range::<str, _>((start, Bound::Unbounded))
            .take_while(move |(key, _)| key.as_str().starts_with(prefix))
            .filter(move |(_, entry)| !entry.is_over(now))
    }

    /// Returns the next expiry time.
    pub fn next_end(&self) -> Option<Time> {
        self.ends.first().map(|(at, _)| *at)
    }

    pub(super) fn change(
        &mut self,
        at: Time,
        by: Option<Author>,
        change: KeyChange,
        sums: &mut Sums,
        changes: &mut Vec<Change>,
    ) -> Result<Outcome, Rejection> {
        let KeyChange { key, condition, operation } = change;
        let current = self.get(&key, at).map(|entry| entry.version);
        if !condition.holds(current) {
            return Err(Rejection::KeyConflict { current });
        }
        let by = by.map(|author| self.authors.share(author));
        match operation {
            KeyOperation::Put { value, ttl } => {
                let content = Content { value, expires_at: ttl.map(|ttl| at + ttl), flags: 0, by };
                let version = self.put(at, key, content, sums, changes)?;
                Ok(Outcome::Put { version, created: current.is_none() })
            }
            KeyOperation::Cache(operation) => self.cache(at, by, key, operation, sums, changes),
            KeyOperation::Delete if current.is_none() => Err(Rejection::NoKey),
            KeyOperation::Delete => {
                self.remove(key, KeyHappened::Deleted, by, sums, changes);
                Ok(Outcome::Done)
            }
        }
    }

    /// Sets an existing key's expiry time without changing its value or version.
    pub(super) fn end_at(&mut self, key: &Key, expires_at: Option<Time>, sums: &mut Sums) {
        self.before_change(key);
        let Some(entry) = self.entries.get_mut(key) else { return };
        sums.remove(entry.fingerprint(key));
        let before = std::mem::replace(&mut entry.expires_at, expires_at);
        sums.add(entry.fingerprint(key));
        self.ends.extend(expires_at.map(|at| (at, key.clone())));
        if let Some(before) = before.filter(|before| Some(*before) != expires_at) {
            self.ends.remove(&(before, key.clone()));
        }
    }

    pub(super) fn put(
        &mut self,
        at: Time,
        key: Key,
        Content { value, expires_at, flags, by }: Content,
        sums: &mut Sums,
        changes: &mut Vec<Change>,
    ) -> Result<Version, Rejection> {
        if value.len() > limits::VALUE_BYTES_MAX {
            return Err(Rejection::ValueTooLarge { bytes_max: limits::VALUE_BYTES_MAX as u32 });
        }
        let current = self.entries.get(&key);
        let before = current.map(|entry| entry.fingerprint(&key));
        if before.is_none() && self.entries.len() >= limits::KEYS_MAX {
            return Err(Rejection::TooManyKeys { keys_max: limits::KEYS_MAX as u32 });
        }
        let is_over = current.is_some_and(|entry| entry.is_over(at));
        // The expiry of the old value is a separate change, with the earlier version.
        let version = if is_over { self.version.next().next() } else { self.version.next() };
        let entry = Entry { value: value.clone(), version, expires_at, flags, by: by.clone() };
        let after = entry.fingerprint(&key);
        // A full state still accepts changes that do not grow it.
        let grows = current.is_none_or(|entry| value.len() > entry.value.len());
        if grows {
            sums.check_room()?;
        }
        if is_over {
            self.remove(key.clone(), KeyHappened::Expired, None, sums, changes);
        }
        self.before_change(&key);
        self.version = version;
        sums.add(after);
        if let Some(at) = expires_at {
            self.ends.insert((at, key.clone()));
        }
        if let Some(replaced) = self.entries.insert(key.clone(), entry) {
            before.into_iter().for_each(|before| sums.remove(before));
            if replaced.expires_at != expires_at {
                self.forget_end(&key, &replaced);
            }
            changes.push(Change::KeyOverwritten);
        }
        let happened = KeyHappened::Put { value, expires_at };
        changes.push(Change::Key(KeyEvent { key, version, happened, by }));
        Ok(version)
    }

    fn remove(
        &mut self,
        key: Key,
        happened: KeyHappened,
        by: Option<Arc<Author>>,
        sums: &mut Sums,
        changes: &mut Vec<Change>,
    ) {
        self.before_change(&key);
        let Some(removed) = self.entries.remove(&key) else { return };
        sums.remove(removed.fingerprint(&key));
        self.forget_end(&key, &removed);
        self.version = self.version.next();
        changes.push(Change::Key(KeyEvent { key, version: self.version, happened, by }));
    }

    fn before_change(&mut self, key: &Key) {
        if let Some(encoder) = &mut self.encoder.0 {
            encoder.preserve(key, &self.entries);
        }
    }

    fn forget_end(&mut self, key: &Key, entry: &Entry) {
        if let Some(at) = entry.expires_at {
            self.ends.remove(&(at, key.clone()));
        }
    }

    /// Removes a bounded batch of expired keys, oldest first.
    pub(super) fn expire(&mut self, at: Time, sums: &mut Sums, changes: &mut Vec<Change>) {
        let over = self.ends.iter().take_while(|(end, _)| *end <= at).take(limits::EXPIRED_KEYS_MAX);
        let over: Vec<Key> = over.map(|(_, key)| key.clone()).collect();
        for key in over {
            self.remove(key, KeyHappened::Expired, None, sums, changes);
        }
    }

    /// Rebuilds derived data after loading a snapshot.
    pub(super) fn restore(&mut self, sums: &mut Sums) {
        for (key, entry) in self.entries.iter_mut() {
            entry.by = entry.by.take().map(|by| self.authors.share(Arc::unwrap_or_clone(by)));
            sums.add(entry.fingerprint(key));
            self.ends.extend(entry.expires_at.map(|at| (at, key.clone())));
        }
    }
}

/// The value and metadata to write.
pub(super) struct Content {
    pub value: Bytes,
    pub expires_at: Option<Time>,
    pub flags: u32,
    pub by: Option<Arc<Author>>,
}

/// Interns authors, so that all keys of an author share one copy.
#[derive(Clone, Debug, Default)]
struct Authors {
    known: BTreeSet<Arc<Author>>,
    /// The number in use after the last sweep.
    used: usize,
}

impl Authors {
    fn share(&mut self, author: Author) -> Arc<Author> {
        if let Some(known) = self.known.get(&author) {
            return known.clone();
        }
        if self.known.len() > 2 * self.used + 16 {
            self.known.retain(|author| Arc::strong_count(author) > 1);
            self.used = self.known.len();
        }
        let author = Arc::new(author);
        self.known.insert(author.clone());
        author
    }
}

/// Interning is not part of the replicated state.
impl PartialEq for Authors {
    fn eq(&self, _: &Authors) -> bool {
        true
    }
}

impl KeyChange {
    pub fn put(key: Key, value: Bytes) -> KeyChange {
        KeyChange { key, condition: Condition::Any, operation: KeyOperation::Put { value, ttl: None } }
    }
}
