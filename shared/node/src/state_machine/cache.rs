//! The memcached operations on keys.

use super::apply::Change;
use super::command::{Outcome, Rejection};
use super::key::{CacheOperation, Key, Version};
use super::keys::{Content, Keys};
use super::state::Author;
use super::sums::Sums;
use base::time::Time;
use std::sync::Arc;

impl Keys {
    pub(super) fn cache(
        &mut self,
        at: Time,
        by: Option<Arc<Author>>,
        key: Key,
        operation: CacheOperation,
        sums: &mut Sums,
        changes: &mut Vec<Change>,
    ) -> Result<Outcome, Rejection> {
        let put = |version| Outcome::Put { version, created: false };
        match operation {
            CacheOperation::Set { value, flags, until } => {
                let created = self.get(&key, at).is_none();
                let content = Content { value, expires_at: until.end(at), flags, by };
                let version = self.put(at, key, content, sums, changes)?;
                Ok(Outcome::Put { version, created })
            }
            CacheOperation::Touch { until } => {
                self.get(&key, at).ok_or(Rejection::NoKey)?;
                self.end_at(&key, until.end(at), sums);
                Ok(Outcome::Done)
            }
            CacheOperation::Append(more) => {
                self.replace((at, by), key, |value| Ok([value, &more].concat()), sums, changes).map(put)
            }
            CacheOperation::Prepend(more) => {
                self.replace((at, by), key, |value| Ok([&more, value].concat()), sums, changes).map(put)
            }
            CacheOperation::Increase(amount) => {
                self.count((at, by), key, |number| number.wrapping_add(amount), sums, changes)
            }
            CacheOperation::Decrease(amount) => {
                self.count((at, by), key, |number| number.saturating_sub(amount), sums, changes)
            }
            CacheOperation::Clear => {
                let all = self.with_prefix(key.as_str(), None, at).map(|(key, _)| key.clone());
                all.collect::<Vec<Key>>().iter().for_each(|key| self.end_at(key, Some(at), sums));
                Ok(Outcome::Done)
            }
        }
    }

    /// Replaces a value with one computed from it.
    fn replace(
        &mut self,
        (at, by): (Time, Option<Arc<Author>>),
        key: Key,
        new: impl FnOnce(&[u8]) -> Result<Vec<u8>, Rejection>,
        sums: &mut Sums,
        changes: &mut Vec<Change>,
    ) -> Result<Version, Rejection> {
        let entry = self.get(&key, at).ok_or(Rejection::NoKey)?;
        let value = new(&entry.value)?.into();
        let content = Content { value, expires_at: entry.expires_at, flags: entry.flags, by };
        self.put(at, key, content, sums, changes)
    }

    fn count(
        &mut self,
        stamp: (Time, Option<Arc<Author>>),
        key: Key,
        change: impl FnOnce(u64) -> u64,
        sums: &mut Sums,
        changes: &mut Vec<Change>,
    ) -> Result<Outcome, Rejection> {
        let mut counted = 0;
        let new = |value: &[u8]| {
            counted = change(number(value).ok_or(Rejection::NotANumber)?);
            Ok(counted.to_string().into_bytes())
        };
        let version = self.replace(stamp, key, new, sums, changes)?;
        Ok(Outcome::Counted { number: counted, version })
    }
}

/// Parses a number as memcached does: digits, with optional trailing spaces.
fn number(value: &[u8]) -> Option<u64> {
    let digits = value.trim_ascii_end();
    let are_digits = digits.iter().all(u8::is_ascii_digit);
    std::str::from_utf8(digits).ok().filter(|_| are_digits)?.parse().ok()
}
