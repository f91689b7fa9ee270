//! Checks that versions and values correspond one to one. Every put writes a unique value, so a change that is applied
//! twice shows as a value with two versions.

use node::state_machine::{KeyEvent, KeyHappened, State, Version};
use std::collections::BTreeMap;

use super::{KEYS, key};

#[derive(Default)]
pub struct VersionCheck {
    changes: BTreeMap<Version, Change>,
    /// The version under which each value was seen.
    versions: BTreeMap<u64, Version>,
    /// The key that each value was written to.
    called: BTreeMap<u64, usize>,
    /// The number of versions that precede a restored or recovered state, and are not in it.
    skipped: u64,
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct Change {
    key: usize,
    /// `None` for a deletion.
    value: Option<u64>,
}

impl std::fmt::Display for Change {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.value {
            Some(value) => write!(f, "a write of {value} to key {}", self.key),
            None => write!(f, "a deletion of key {}", self.key),
        }
    }
}

impl VersionCheck {
    /// Registers a put before it is sent.
    pub fn call(&mut self, value: u64, key: usize) {
        self.called.insert(value, key);
    }

    pub fn latest(&self) -> Version {
        self.changes.keys().next_back().copied().unwrap_or_default()
    }

    /// Forgets all changes except those that this state holds.
    pub fn continue_from(&mut self, state: &State) -> Result<(), String> {
        (self.changes, self.versions) = Default::default();
        for key in 0..KEYS {
            if let Some((version, value)) = entry(state, key)? {
                self.told(version, key, Some(value))?;
            }
        }
        self.skipped = state.keys.version().get() - self.changes.len() as u64;
        Ok(())
    }

    pub fn value_at(&self, version: Version) -> Option<u64> {
        self.changes.get(&version)?.value
    }

    /// Records a reply that `version` wrote `value` to `key`, or deleted it.
    pub fn told(&mut self, version: Version, key: usize, value: Option<u64>) -> Result<(), String> {
        let change = Change { key, value };
        let known = *self.changes.entry(version).or_insert(change);
        if known != change {
            return Err(format!("version {version} was reported as both {known} and {change}"));
        }
        let Some(value) = value else { return Ok(()) };
        if self.called.get(&value) != Some(&key) {
            return Err(format!("version {version} reports {value} for key {key}, which no client wrote"));
        }
        let known = *self.versions.entry(value).or_insert(version);
        if known != version {
            return Err(format!("{value} was written once, but has versions {known} and {version}"));
        }
        Ok(())
    }

    /// A page of changes after `after`, which leaves none out.
    pub fn watched(&mut self, after: Version, events: &[KeyEvent]) -> Result<(), String> {
        let mut expected = after;
        for event in events {
            expected = expected.next();
            if event.version != expected {
                return Err(format!("a watch told {} where {expected} comes next", event.version));
            }
            let Some(key) = (0..KEYS).find(|number| key(*number) == event.key) else {
                return Err(format!("a watch reported the unknown key {}", event.key));
            };
            let value = match &event.happened {
                KeyHappened::Put { value, .. } => Some(number(value)?),
                KeyHappened::Deleted | KeyHappened::Expired => None,
            };
            self.told(event.version, key, value)?;
        }
        Ok(())
    }

    /// Whether the state matches the observed changes. `None` if some changes were not observed.
    pub fn agrees(&self, state: &State) -> Option<Result<(), String>> {
        let last = state.keys.version();
        if self.skipped + self.changes.len() as u64 != last.get() {
            let beyond = self.changes.last_key_value().filter(|(version, _)| **version > last);
            return beyond.map(|(version, _)| Err(format!("version {version} was reported, but is missing")));
        }
        let mut expected: [Option<(Version, u64)>; KEYS] = [None; KEYS];
        for (version, change) in &self.changes {
            expected[change.key] = change.value.map(|value| (*version, value));
        }
        Some((0..KEYS).try_for_each(|number| {
            let there = entry(state, number)?;
            if there == expected[number] {
                return Ok(());
            }
            Err(format!("all changes leave key {number} at {:?}, and it is {there:?}", expected[number]))
        }))
    }
}

/// The version and value of a key. Expired keys remain until the leader deletes them.
pub fn entry(state: &State, index: usize) -> Result<Option<(Version, u64)>, String> {
    let entry = state.keys.get(&key(index), base::time::Time::ZERO);
    entry.map(|entry| Ok((entry.version, number(&entry.value)?))).transpose()
}

pub fn number(value: &[u8]) -> Result<u64, String> {
    let text = std::str::from_utf8(value).ok();
    text.and_then(|text| text.parse().ok()).ok_or_else(|| format!("no client wrote the value {value:?}"))
}
