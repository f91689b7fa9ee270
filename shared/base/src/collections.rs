//! Collects small sets and maps with little code, since every tab downloads it. See `docs/decisions/0010-the-page-in-parts.md`.

use std::collections::{BTreeMap, BTreeSet};

/// Collects a small set. `collect` sorts first, which adds a sorting function for each type.
pub fn set_of<T: Ord>(items: impl IntoIterator<Item = T>) -> BTreeSet<T> {
    let mut set = BTreeSet::new();
    set.extend(items);
    set
}

/// Collects a small map, like [`set_of`].
pub fn map_of<K: Ord, V>(items: impl IntoIterator<Item = (K, V)>) -> BTreeMap<K, V> {
    let mut map = BTreeMap::new();
    map.extend(items);
    map
}
