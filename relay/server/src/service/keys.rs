//! Typed wrappers for a node's key-value requests.

use super::{ServiceResult, if_found, request_error, unexpected_reply, unpack};
use crate::driver::NodeHandle;
use base::time::Duration;
use bytes::Bytes;
use node::api::{Consistency, ErrorCode, KeyQuery, KeyView, Reply, Request};
use node::sight::Sight;
use node::state_machine::{CacheOperation, Condition, Key, KeyChange, KeyEvent, KeyOperation, Version};

/// A page of keys. Watch from `version` to get every later change.
#[derive(Clone, Debug, PartialEq)]
pub struct KeyPage {
    pub keys: Vec<KeyView>,
    pub next: Option<Key>,
    pub version: Version,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyPut {
    pub version: Version,
    pub created: bool,
}

/// A failed precondition. `current` is the key's version, if it exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyConflict {
    pub current: Option<Version>,
}

/// The outcome of a memcached operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CacheChange {
    Done,
    /// The value after an increment or decrement.
    Counted(u64),
    Missing,
    Conflict {
        current: Option<Version>,
    },
}

#[derive(Clone, Debug, PartialEq)]
pub enum KeyChanges {
    /// Continue watching after `next`.
    Known { events: Vec<KeyEvent>, next: Version },
    /// The changes are no longer available: list the keys, and continue after `version`.
    Missed { version: Version },
}

impl NodeHandle {
    /// A saved answer of an earlier release may be about hidden texts, so its keys are for managers.
    fn sees_key(&self, key: &Key) -> bool {
        self.sight() == Sight::Manager || !api::migrate::is_saved_answer(key.as_str())
    }

    pub async fn key(&self, key: Key, consistency: Consistency) -> ServiceResult<KeyView> {
        if !self.sees_key(&key) {
            let message = "only managers can read the keys of saved answers";
            return Err(request_error(ErrorCode::NotFound, message, "open the answer on the page"));
        }
        unpack!(self.request(Request::GetKey { key, consistency }).await?, Reply::Key(view) => *view)
    }

    pub async fn keys(&self, query: KeyQuery, consistency: Consistency) -> ServiceResult<KeyPage> {
        let reply = self.request(Request::ListKeys { query, consistency }).await?;
        let mut page =
            unpack!(reply, Reply::Keys { keys, next, version } => KeyPage { keys, next, version })?;
        page.keys.retain(|view| self.sees_key(&view.key));
        Ok(page)
    }

    pub async fn put_key(
        &self,
        key: Key,
        condition: Condition,
        value: Bytes,
        ttl: Option<Duration>,
    ) -> ServiceResult<Result<KeyPut, KeyConflict>> {
        let change = KeyChange { key, condition, operation: KeyOperation::Put { value, ttl } };
        match self.request(Request::ChangeKey { change }).await? {
            Reply::KeyPut { version, created } => Ok(Ok(KeyPut { version, created })),
            Reply::KeyConflict { current } => Ok(Err(KeyConflict { current })),
            _ => Err(unexpected_reply()),
        }
    }

    pub async fn delete_key(&self, key: Key, condition: Condition) -> ServiceResult<Result<(), KeyConflict>> {
        let change = KeyChange { key, condition, operation: KeyOperation::Delete };
        match self.request(Request::ChangeKey { change }).await? {
            Reply::KeyConflict { current } => Ok(Err(KeyConflict { current })),
            _ => Ok(Ok(())),
        }
    }

    pub async fn cache(
        &self,
        key: Key,
        condition: Condition,
        operation: CacheOperation,
    ) -> ServiceResult<CacheChange> {
        let change = KeyChange { key, condition, operation: KeyOperation::Cache(operation) };
        match if_found(self.request(Request::ChangeKey { change }).await)? {
            Some(Reply::KeyPut { .. } | Reply::Done) => Ok(CacheChange::Done),
            Some(Reply::KeyCounted { number }) => Ok(CacheChange::Counted(number)),
            Some(Reply::KeyConflict { current }) => Ok(CacheChange::Conflict { current }),
            Some(_) => Err(unexpected_reply()),
            None => Ok(CacheChange::Missing),
        }
    }

    /// Waits until a key with `prefix` has a change later than `after`.
    pub async fn watch_keys(&self, prefix: String, after: Version) -> ServiceResult<KeyChanges> {
        match self.request(Request::WatchKeys { prefix, after: Some(after) }).await? {
            Reply::KeyEvents { mut events, next } => {
                events.retain(|event| self.sees_key(&event.key));
                Ok(KeyChanges::Known { events, next })
            }
            Reply::KeyEventsMissed { version } => Ok(KeyChanges::Missed { version }),
            _ => Err(unexpected_reply()),
        }
    }
}
