//! Terms, indexes and log entries. The counters are newtypes, so that they cannot be mixed up.

use super::membership::Membership;
use base::ids::NodeId;
use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::{Deref, Range};
use std::sync::Arc;

/// Raft's logical clock (§3.3): at most one leader per term. Zero means "before the first".
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Term(u64);

/// A log index (§3.5). The first entry has index 1; zero means "before the first".
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Index(u64);

macro_rules! counter {
    ($name:ident) => {
        impl $name {
            /// The initial value.
            pub const ZERO: $name = $name(0);

            /// Wraps a raw value.
            pub const fn new(value: u64) -> $name {
                $name(value)
            }

            /// Returns the raw value.
            pub const fn get(self) -> u64 {
                self.0
            }

            /// Adds one, saturating at `u64::MAX`.
            pub const fn next(self) -> $name {
                $name(self.0.saturating_add(1))
            }

            /// Subtracts one, saturating at zero.
            pub const fn previous(self) -> $name {
                $name(self.0.saturating_sub(1))
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

counter!(Term);
counter!(Index);
counter!(PersistSequence);

impl Term {
    /// The highest valid term, after which no election can start. Only forged messages can reach it.
    pub const MAX: Term = Term(u64::MAX / 2);
}

impl Index {
    pub(super) const fn plus(self, count: usize) -> Index {
        Index(self.0.saturating_add(count as u64))
    }

    /// How many entries lie in `(earlier, self]`.
    pub(super) const fn distance_from(self, earlier: Index) -> u64 {
        self.0.saturating_sub(earlier.0)
    }
}

/// Identifies an entry. Two logs that contain the same position are identical up to it (Log Matching, §3.5).
///
/// Positions are ordered by term, then index, so the greater one is "more up to date" (§3.6.1).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Position {
    /// The entry's term.
    pub term: Term,
    /// The entry's index.
    pub index: Index,
}

impl Position {
    /// Before the first entry of every log.
    pub const ZERO: Position = Position { term: Term::ZERO, index: Index::ZERO };

    /// Creates a position from a raw term and index.
    pub const fn new(term: u64, index: u64) -> Position {
        Position { term: Term::new(term), index: Index::new(index) }
    }
}

impl fmt::Display for Position {
    /// Index before term, as transcripts show it: `7@2` is index 7 of term 2.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.index, self.term)
    }
}

/// One entry of the replicated log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Entry {
    /// The term in which a leader created the entry.
    pub term: Term,
    /// The entry's index in the log.
    pub index: Index,
    /// The entry's contents.
    pub payload: Payload,
}

impl Entry {
    /// Returns the entry's term and index.
    pub const fn position(&self) -> Position {
        Position { term: self.term, index: self.index }
    }

    /// Returns the size that counts towards byte limits: the payload plus a fixed overhead.
    pub fn size(&self) -> usize {
        ENTRY_OVERHEAD_BYTES + self.payload.size()
    }
}

/// Term, index and tags of an entry on the wire, rounded up.
const ENTRY_OVERHEAD_BYTES: usize = 24;

/// The contents of a log entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Payload {
    /// A leader's first entry. Committing it also commits all entries of earlier terms (§3.6.2, §6.4).
    Noop,
    /// A state machine command, opaque to Raft.
    Command(#[serde(deserialize_with = "base::codec::in_place::deserialize")] Bytes),
    /// A cluster configuration, which takes effect as soon as it is appended (§4.1).
    Membership(Arc<Membership>),
}

impl Payload {
    pub(super) fn size(&self) -> usize {
        match self {
            Payload::Noop => 0,
            Payload::Command(command) => command.len(),
            Payload::Membership(membership) => membership.size(),
        }
    }
}

/// The election state that must survive a restart (§3.8).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct HardState {
    /// `currentTerm`: the latest term this member has entered.
    pub term: Term,
    /// `votedFor`: the candidate it voted for in that term, if any.
    pub vote: Option<NodeId>,
}

/// The sequence number of a write batch. Increases by one with each batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PersistSequence(u64);

/// A caller-chosen id for a read, returned with its result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ReadToken(pub u64);

/// A reference-counted slice of consecutive entries. The log, storage writes and appends share it without copying.
#[derive(Clone, Default)]
pub struct Entries {
    shared: Arc<[Entry]>,
    start: usize,
    end: usize,
}

impl Entries {
    /// Returns a subslice that shares the same allocation.
    pub(super) fn slice(&self, range: Range<usize>) -> Entries {
        debug_assert!(range.start <= range.end && range.end <= self.len());
        let (start, end) = (self.start + range.start, self.start + range.end);
        Entries { shared: self.shared.clone(), start, end }
    }
}

impl From<Vec<Entry>> for Entries {
    fn from(entries: Vec<Entry>) -> Entries {
        Entries { start: 0, end: entries.len(), shared: entries.into() }
    }
}

impl FromIterator<Entry> for Entries {
    fn from_iter<T: IntoIterator<Item = Entry>>(entries: T) -> Entries {
        let shared: Arc<[Entry]> = entries.into_iter().collect();
        Entries { start: 0, end: shared.len(), shared }
    }
}

impl Deref for Entries {
    type Target = [Entry];

    fn deref(&self) -> &[Entry] {
        &self.shared[self.start..self.end]
    }
}

impl<'a> IntoIterator for &'a Entries {
    type Item = &'a Entry;
    type IntoIter = std::slice::Iter<'a, Entry>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl PartialEq for Entries {
    fn eq(&self, other: &Entries) -> bool {
        std::ptr::eq(&**self, &**other) || **self == **other
    }
}

impl Eq for Entries {}

impl Hash for Entries {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (**self).hash(hasher);
    }
}

impl fmt::Debug for Entries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

impl Serialize for Entries {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (**self).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Entries {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Entries, D::Error> {
        Vec::deserialize(deserializer).map(Entries::from)
    }
}
