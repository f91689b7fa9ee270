//! The counts of a text as bytes that take almost no time to write and to read, for temporary files.
//!
//! ```text
//! counts = number (8 bytes, count)* number (16 bytes, count)* (length, word, count)*      keys have counts of 4 bytes, the rest of 8
//! ```

use super::keys::Keys;
use super::{WordCounts, WordMap};
use crate::mode::Mode;

/// Words with their counts. The encoding is valid only for the program that wrote it.
#[derive(Clone, Debug, Default)]
pub struct Unsorted(pub Vec<u8>);

impl WordCounts {
    /// Encodes the counts without sorting them.
    pub fn unsorted(&self) -> Unsorted {
        let mut out = Vec::new();
        let put_word = |out: &mut Vec<u8>, word: &[u8], count: u64| {
            out.extend((word.len() as u64).to_le_bytes().iter().chain(word).chain(&count.to_le_bytes()));
        };
        match &self.lists[..] {
            [list] if self.sums.bytes <= u32::MAX.into() => {
                put_keys::<_, 12>(&mut out, &list.short, |key| key.into());
                put_keys::<_, 20>(&mut out, &list.middle, |[low, high]| {
                    u128::from(high) << 64 | u128::from(low)
                });
                let other = list.other.iter(0..list.other.len()).filter(|(_, count)| *count > 0);
                other.for_each(|(word, count)| put_word(&mut out, word, count));
            }
            _ => {
                out.extend([0; 16]);
                self.for_each(|word, count| put_word(&mut out, word, count));
            }
        }
        Unsorted(out)
    }
}

fn put_keys<K: super::keys::Key, const BYTES: usize>(
    out: &mut Vec<u8>,
    keys: &Keys<K>,
    number: impl Fn(K) -> u128,
) {
    let (start, mut kept) = (out.len() + 8, 0);
    out.resize(start + (keys.len() + 1) * BYTES, 0);
    let entries = out[start..].as_chunks_mut::<BYTES>().0;
    // An empty slot is written too, and overwritten by the next.
    keys.slots().for_each(|(key, count)| {
        entries[kept][..BYTES - 4].copy_from_slice(&number(key).to_le_bytes()[..BYTES - 4]);
        entries[kept][BYTES - 4..].copy_from_slice(&(count as u32).to_le_bytes());
        kept += usize::from(count > 0);
    });
    out[start - 8..start].copy_from_slice(&(kept as u64).to_le_bytes());
    out.truncate(start + kept * BYTES);
}

impl Unsorted {
    /// Decodes the counts, which were made in this mode. They have no sums.
    ///
    /// # Panics
    ///
    /// If the bytes were not written by [`WordCounts::unsorted`].
    pub fn to_counts(&self, mode: Mode) -> WordCounts {
        let mut map = WordMap::new();
        let mut rest = &self.0[..];

        // The words are in the order of their slots, and would crowd the first slots of a smaller map.
        let short = number(&mut rest) as usize;
        map.short = Keys::with_capacity(short);
        for _ in 0..short {
            map.short.add(number(&mut rest), u32::from_le_bytes(take(&mut rest)).into());
        }
        let middle = number(&mut rest) as usize;
        map.middle = Keys::with_capacity(middle);
        for _ in 0..middle {
            let key = [number(&mut rest), number(&mut rest)];
            map.middle.add(key, u32::from_le_bytes(take(&mut rest)).into());
        }

        while !rest.is_empty() {
            let bytes = number(&mut rest) as usize;
            let word = rest.split_off(..bytes).expect("the counts are complete");
            map.add(word, number(&mut rest));
        }
        WordCounts { lists: vec![map], ..WordCounts::empty(mode) }
    }

    /// For each word that `map` has too, calls `each` with its value there and its count here.
    ///
    /// # Panics
    ///
    /// If the bytes were not written by [`WordCounts::unsorted`].
    pub fn look_up(&self, map: &WordMap, mut each: impl FnMut(u64, u64)) {
        let mut found = |value, count| {
            if value > 0 {
                each(value, count);
            }
        };
        let mut rest = &self.0[..];
        for _ in 0..number(&mut rest) {
            found(map.short.count(number(&mut rest)), u32::from_le_bytes(take(&mut rest)).into());
        }
        for _ in 0..number(&mut rest) {
            let key = [number(&mut rest), number(&mut rest)];
            found(map.middle.count(key), u32::from_le_bytes(take(&mut rest)).into());
        }
        while !rest.is_empty() {
            let (bytes, word) = (number(&mut rest) as usize, rest);
            rest = &rest[bytes..];
            found(map.count(&word[..bytes]), number(&mut rest));
        }
    }
}

fn take<const BYTES: usize>(rest: &mut &[u8]) -> [u8; BYTES] {
    let (first, after) = rest.split_first_chunk().expect("the counts are complete");
    *rest = after;
    *first
}

fn number(rest: &mut &[u8]) -> u64 {
    u64::from_le_bytes(take(rest))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::texts::{mode, text};
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn every_word_is_found_with_its_count(texts in prop::collection::vec(text(60), 1..3), mode in mode()) {
            let mut counts = WordCounts::empty(mode);
            texts.iter().for_each(|text| counts.append(WordCounts::of_text(mode, text)));
            let (mut rows, mut expected) = (WordMap::default(), Vec::new());
            counts.for_each(|word, count| {
                expected.push(count);
                rows.add(word, expected.len() as u64);
            });
            let mut found = vec![0; expected.len()];
            counts.unsorted().look_up(&rows, |row, count| found[row as usize - 1] += count);
            prop_assert_eq!(found, expected);
        }
    }
}
