//! The types of the key-value store: keys, versions, operations and events.

use super::state::Author;
use crate::program::Level;
use base::limits;
use base::time::{Duration, Time};
use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use smol_str::SmolStr;
use std::borrow::Borrow;
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

/// Any UTF-8 string of 1 to [`limits::KEY_BYTES_MAX`] bytes. Keys are ordered bytewise.
// Short keys are stored inline, so that a search in a large store follows no pointer per comparison.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[cfg_attr(feature = "schema", schema(value_type = String, description = "UTF-8, 1 to 512 bytes"))]
#[cfg_attr(feature = "schema", schema(min_length = 1, max_length = 512))]
pub struct Key(SmolStr);

/// A store-wide revision number. Every change increments it, including deletions, so it is never reused.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Version(u64);

/// A key's value and metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    pub value: Bytes,
    /// The version at which the value was written.
    pub version: Version,
    pub expires_at: Option<Time>,
    /// Opaque memcached flags; 0 for other clients.
    pub flags: u32,
    /// Who wrote the value. `None` before [`Level::RETENTION`].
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

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    #[error("a key must not be empty")]
    Empty,
    #[error("a key has at most {} bytes", limits::KEY_BYTES_MAX)]
    TooLong,
}

impl Key {
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for Key {
    type Err = KeyError;

    fn from_str(text: &str) -> Result<Key, KeyError> {
        match text.len() {
            0 => Err(KeyError::Empty),
            1..=limits::KEY_BYTES_MAX => Ok(Key(text.into())),
            _ => Err(KeyError::TooLong),
        }
    }
}

impl Borrow<str> for Key {
    fn borrow(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, f)
    }
}

impl Serialize for Key {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0)
    }
}

/// Rejects invalid keys.
impl<'de> Deserialize<'de> for Key {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Key, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

impl Version {
    pub const ZERO: Version = Version(0);

    pub const fn new(number: u64) -> Version {
        Version(number)
    }

    pub const fn get(self) -> u64 {
        self.0
    }

    pub const fn next(self) -> Version {
        Version(self.0 + 1)
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl FromStr for Version {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Version, Self::Err> {
        text.parse().map(Version)
    }
}

impl KeyChange {
    /// Returns the level needed to decode the change.
    pub fn level(&self) -> Level {
        match self.operation {
            KeyOperation::Put { .. } | KeyOperation::Delete => Level::FIRST,
            KeyOperation::Cache(_) => Level::PROGRAMS,
        }
    }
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
