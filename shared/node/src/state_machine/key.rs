//! The types of the key-value store: entries, operations and events.

use super::state::Author;
pub use base::key::{Key, KeyError, Version};
use base::time::{Duration, Time};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A key's value and metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    pub value: Bytes,
    /// The version at which the value was written.
    pub version: Version,
    pub expires_at: Option<Time>,
    /// Opaque memcached flags; 0 for other clients.
    pub flags: u32,
    /// Who wrote the value. `None` if release 0.2.0 (603609b) or an earlier one stored it.
    pub by: Option<Arc<Author>>,
}

/// A client's request to change a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyChange {
    pub key: Key,
    pub condition: Condition,
    pub operation: KeyOperation,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyOperation {
    /// `ttl` starts at the command's timestamp. `None` never expires.
    Put {
        value: Bytes,
        ttl: Option<Duration>,
    },
    Delete,
    Cache(CacheOperation),
}

/// A memcached operation. Read-modify-write operations are atomic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CacheOperation {
    Set {
        value: Bytes,
        flags: u32,
        until: Until,
    },
    Touch {
        until: Until,
    },
    Append(Bytes),
    Prepend(Bytes),
    /// Wraps around.
    Increase(u64),
    /// Stops at 0.
    Decrease(u64),
    /// Expires all keys that have this key as a prefix.
    Clear,
}

/// When a value expires, in log time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Until {
    Deleted,
    After(Duration),
    At(Time),
}

/// The precondition of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Condition {
    Any,
    Absent,
    Present,
    Version(Version),
}

/// An applied change, as reported to watchers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyEvent {
    pub key: Key,
    pub version: Version,
    pub happened: KeyHappened,
    /// `None` if the key expired.
    pub by: Option<Arc<Author>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyHappened {
    Put { value: Bytes, expires_at: Option<Time> },
    Deleted,
    Expired,
}

impl KeyOperation {
    /// Returns the payload, if any.
    pub fn value(&self) -> Option<&Bytes> {
        match self {
            KeyOperation::Put { value, .. }
            | KeyOperation::Cache(
                CacheOperation::Set { value, .. }
                | CacheOperation::Append(value)
                | CacheOperation::Prepend(value),
            ) => Some(value),
            KeyOperation::Delete | KeyOperation::Cache(_) => None,
        }
    }
}

impl Until {
    pub(super) fn end(self, now: Time) -> Option<Time> {
        match self {
            Until::Deleted => None,
            Until::After(duration) => Some(now + duration),
            Until::At(at) => Some(at),
        }
    }
}

impl Entry {
    pub fn is_over(&self, now: Time) -> bool {
        self.expires_at.is_some_and(|at| at <= now)
    }
}

impl Condition {
    /// `version` is `None` if the key does not exist.
    pub fn holds(self, version: Option<Version>) -> bool {
        match self {
            Condition::Any => true,
            Condition::Absent => version.is_none(),
            Condition::Present => version.is_some(),
            Condition::Version(wanted) => version == Some(wanted),
        }
    }
}
