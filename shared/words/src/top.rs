//! Ranks words by descending count, with ties in byte order: either the top k, or all of them.

use super::codec::{Decoder, put_varint};
use super::reader::Cursor;
use super::table::{Entry, Table};
use std::cmp::{Ordering, Reverse};
use std::collections::{BTreeMap, BinaryHeap};

/// Keeps the `limit` items with the highest counts. Ties go to the earlier offer, so a table's entries stay in byte order.
#[derive(Clone, Debug)]
pub struct Top<W> {
    limit: usize,
    offered: u64,
    kept: BinaryHeap<Reverse<Candidate<W>>>,
}

#[derive(Clone, Debug)]
struct Candidate<W> {
    count: u64,
    place: u64,
    word: W,
}

impl<W> Candidate<W> {
    fn rank(&self) -> (u64, Reverse<u64>) {
        (self.count, Reverse(self.place))
    }
}

impl<W> Ord for Candidate<W> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.rank().cmp(&other.rank())
    }
}

impl<W> PartialOrd for Candidate<W> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<W> PartialEq for Candidate<W> {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other) == Ordering::Equal
    }
}

impl<W> Eq for Candidate<W> {}

impl<W> Top<W> {
    /// Creates an empty ranking of at most `limit` items.
    pub fn new(limit: usize) -> Top<W> {
        Top { limit, offered: 0, kept: BinaryHeap::new() }
    }

    /// Offers an item. `word` is called only if the item enters the ranking.
    pub fn offer(&mut self, count: u64, word: impl FnOnce() -> W) {
        let place = self.offered;
        self.offered += 1;
        if self.kept.len() < self.limit {
            self.kept.push(Reverse(Candidate { count, place, word: word() }));
        } else if let Some(mut last) = self.kept.peek_mut()
            && count > last.0.count
        {
            *last = Reverse(Candidate { count, place, word: word() });
        }
    }

    /// Returns the kept items, highest count first.
    pub fn finish(self) -> Vec<W> {
        self.kept.into_sorted_vec().into_iter().map(|Reverse(candidate)| candidate.word).collect()
    }
}

/// A whole word with its count.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CountedWord {
    /// The normalised word.
    pub word: Vec<u8>,
    /// How often the word occurs.
    pub count: u64,
}

impl Top<CountedWord> {
    /// Offers the next entry of a table.
    pub fn add(&mut self, entry: Entry<'_>) {
        self.offer(entry.count, || CountedWord { word: entry.word.to_vec(), count: entry.count });
    }

    /// The `limit` most frequent words of a table.
    pub fn of(table: &Table, limit: usize) -> Vec<CountedWord> {
        let mut top = Top::new(limit);
        let mut entries = table.entries();
        while let Some(entry) = entries.next_entry() {
            top.add(entry);
        }
        top.finish()
    }
}

/// All words of a table by count, in little more memory than their letters. Few counts are distinct, so this is a bucket sort.
#[derive(Debug, Default)]
pub struct ByCount {
    /// For each count, its words in order of insertion, each after its length.
    buckets: BTreeMap<Reverse<u64>, Vec<u8>>,
}

impl ByCount {
    /// Creates an empty list.
    pub fn new() -> ByCount {
        ByCount::default()
    }

    /// Reads and sorts the remaining entries of a cursor.
    pub fn of(entries: &mut Cursor<'_>) -> ByCount {
        let mut all = ByCount::new();
        while let Some(entry) = entries.next_entry() {
            all.add(entry);
        }
        all
    }

    /// Takes the next entry of the table.
    pub fn add(&mut self, entry: Entry<'_>) {
        let bucket = self.buckets.entry(Reverse(entry.count)).or_default();
        put_varint(bucket, entry.word.len() as u64);
        bucket.extend_from_slice(entry.word);
    }

    /// Iterates over the words by descending count. Ties keep their insertion order.
    pub fn iter(&self) -> impl Iterator<Item = (&[u8], u64)> {
        self.buckets.iter().flat_map(|(&Reverse(count), bucket)| {
            let mut words = Decoder::new(bucket);
            std::iter::from_fn(move || {
                let bytes = words.length("word", usize::MAX).ok()?;
                Some((words.take(bytes, "word").ok()?, count))
            })
        })
    }
}
