//! Differential tests against independent implementations (`reference`), on known hard cases (`texts`) and random input.

pub(super) mod characters;
mod cuts;
mod encoding;
mod ngrams;
mod partitions;
mod ranges;
mod results;
mod rules;
mod segments;
pub(super) mod texts;
mod unicode;

use super::{Mode, Table};
use std::collections::BTreeMap;

/// A table in the plainest form, for comparison.
pub(super) type Plain = BTreeMap<Vec<u8>, u64>;

pub(super) fn plain(table: &Table) -> Plain {
    let mut words = Plain::new();
    let mut entries = table.entries();
    while let Some(entry) = entries.next_entry() {
        words.insert(entry.word.to_vec(), entry.count);
    }
    words
}

fn table_of(mode: Mode, text: &[u8]) -> Table {
    super::Partial::of(mode, text).expect("no stretch is too long").close()
}

pub(super) fn count_plainly(words: impl IntoIterator<Item = Vec<u8>>) -> Plain {
    let mut counts = Plain::new();
    for word in words {
        *counts.entry(word).or_default() += 1;
    }
    counts
}
