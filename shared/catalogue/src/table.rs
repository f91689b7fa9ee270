//! A map that remembers what it has changed, so that the state machine can update its digest and a snapshot in progress.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Deref;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Table<K: Ord, V> {
    rows: BTreeMap<K, V>,
    #[serde(skip, default = "BTreeMap::new")]
    former: BTreeMap<K, Option<V>>,
}

impl<K: Clone + Ord, V: Clone> Table<K, V> {
    /// The keys that were written since the last call, with the values that they had then.
    pub fn take_former(&mut self) -> BTreeMap<K, Option<V>> {
        std::mem::take(&mut self.former)
    }

    fn remember(&mut self, key: &K) {
        if !self.former.contains_key(key) {
            self.former.insert(key.clone(), self.rows.get(key).cloned());
        }
    }

    pub(crate) fn insert(&mut self, key: K, value: V) {
        self.remember(&key);
        self.rows.insert(key, value);
    }

    pub(crate) fn remove(&mut self, key: &K) -> Option<V> {
        self.remember(key);
        self.rows.remove(key)
    }

    pub(crate) fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        self.remember(key);
        self.rows.get_mut(key)
    }
}

impl<K: Ord, V> Default for Table<K, V> {
    fn default() -> Table<K, V> {
        Table { rows: BTreeMap::new(), former: BTreeMap::new() }
    }
}

impl<K: Ord, V> Deref for Table<K, V> {
    type Target = BTreeMap<K, V>;

    fn deref(&self) -> &BTreeMap<K, V> {
        &self.rows
    }
}
