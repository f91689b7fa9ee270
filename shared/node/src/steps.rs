//! Counts the records and blocks that an input examines, so that a test can bound them without timing anything.

#[cfg(test)]
pub use counting::{Map, count, step};

/// A table of the state. In tests, it counts each record that is iterated over, copied or encoded.
#[cfg(not(test))]
pub type Map<K, V> = std::collections::BTreeMap<K, V>;

/// Like `collect`, which adds a sorting algorithm to the page for each place that it is called from.
pub(crate) fn map_of<K: Ord, V>(pairs: impl IntoIterator<Item = (K, V)>) -> Map<K, V> {
    let mut map = Map::default();
    map.extend(pairs);
    map
}

/// Does nothing outside tests.
#[cfg(not(test))]
pub fn step() {}

#[cfg(test)]
mod counting {
    use serde::{Deserialize, Serialize, Serializer};
    use std::borrow::Borrow;
    use std::cell::Cell;
    use std::collections::BTreeMap;
    use std::collections::btree_map::Range;
    use std::iter::Inspect;
    use std::ops::{Deref, DerefMut, RangeBounds};

    thread_local!(static STEPS: Cell<usize> = const { Cell::new(0) });

    pub fn step() {
        STEPS.set(STEPS.get() + 1);
    }

    /// Returns the steps of `work`.
    pub fn count(work: impl FnOnce()) -> usize {
        let before = STEPS.get();
        work();
        STEPS.get() - before
    }

    #[derive(Debug, PartialEq, Eq, Deserialize)]
    #[serde(transparent)]
    pub struct Map<K: Ord, V>(BTreeMap<K, V>);

    impl<K: Ord, V> Map<K, V> {
        pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
            self.0.iter().inspect(|_| step())
        }

        pub fn keys(&self) -> impl Iterator<Item = &K> {
            self.0.keys().inspect(|_| step())
        }

        pub fn values(&self) -> impl Iterator<Item = &V> {
            self.0.values().inspect(|_| step())
        }

        pub fn range<T: Ord + ?Sized, R: RangeBounds<T>>(
            &self,
            range: R,
        ) -> Inspect<Range<'_, K, V>, Step<K, V>>
        where
            K: Borrow<T>,
        {
            self.0.range(range).inspect(|_| step())
        }
    }

    type Step<K, V> = fn(&(&K, &V));

    impl<K: Ord + Clone, V: Clone> Clone for Map<K, V> {
        fn clone(&self) -> Map<K, V> {
            self.iter().map(|(key, value)| (key.clone(), value.clone())).collect()
        }
    }

    impl<K: Ord + Serialize, V: Serialize> Serialize for Map<K, V> {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serializer.collect_map(self.iter())
        }
    }

    impl<K: Ord, V> Default for Map<K, V> {
        fn default() -> Map<K, V> {
            Map(BTreeMap::new())
        }
    }

    impl<K: Ord, V> FromIterator<(K, V)> for Map<K, V> {
        fn from_iter<I: IntoIterator<Item = (K, V)>>(pairs: I) -> Map<K, V> {
            Map(pairs.into_iter().collect())
        }
    }

    impl<K: Ord, V> Deref for Map<K, V> {
        type Target = BTreeMap<K, V>;

        fn deref(&self) -> &BTreeMap<K, V> {
            &self.0
        }
    }

    impl<K: Ord, V> DerefMut for Map<K, V> {
        fn deref_mut(&mut self) -> &mut BTreeMap<K, V> {
            &mut self.0
        }
    }
}
