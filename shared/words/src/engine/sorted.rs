//! Turns unsorted counts into a table. The maps are sorted in parallel, then merged in parallel by word range.

use super::WordMap;
use super::counts::{Pool, WordCounts, each};
use super::keys::Key;
use super::vocabulary::Vocabulary;
use crate::merge::WordRange;
use crate::table::{Table, TableWriter, is_landmark};
use std::iter::Peekable;

/// A smaller range takes less time to write than a thread takes to start.
const RANGE_WORDS_MIN: usize = 10_000;

impl WordCounts {
    /// Sorts the words into a table.
    pub fn into_table(self, pool: Pool<'_>) -> Table {
        let WordCounts { mode, lists, sums, .. } = self;
        let ranges_max = lists.len();
        let lists = each(lists, pool, Sorted::of);
        let ranges = each(ranges(&lists, ranges_max), pool, |range| {
            let mut writer = match range.is_first() {
                true => TableWriter::new(mode),
                false => TableWriter::in_the_middle(mode),
            };
            for_each_in(&lists, &range, |word, count| _ = writer.push(word, count));
            writer
        });
        drop(lists);
        let whole = ranges.into_iter().reduce(|mut whole, next| {
            whole.append(next);
            whole
        });
        whole.map_or_else(|| Table::empty(mode), |whole| whole.into_table(sums.bytes, sums.lines))
    }
}

/// Calls `each` with every word and its count, in byte order.
pub(super) fn for_each_in_order(words: WordMap, each: impl FnMut(&[u8], u64)) {
    for_each_in(&[Sorted::of(words)], &WordRange::default(), each);
}

/// Words in the order of their bytes.
struct Sorted {
    short: Vec<(u64, u64)>,
    middle: Vec<([u64; 2], u64)>,
    other: Vocabulary,
}

impl Sorted {
    fn of(WordMap { short, middle, other, pairs: _ }: WordMap) -> Sorted {
        Sorted { short: short.sorted(), middle: middle.sorted(), other: other.sorted() }
    }

    /// How many words come before this one, in each list.
    fn before(&self, word: &[u8]) -> [usize; 3] {
        [
            self.short.partition_point(|(key, _)| KeyWord::of(*key).bytes() < word),
            self.middle.partition_point(|(key, _)| KeyWord::of(*key).bytes() < word),
            self.other.number_before(word),
        ]
    }

    /// Returns the indices of each list that fall in the range.
    fn places(&self, range: &WordRange) -> [std::ops::Range<usize>; 3] {
        let ends = match &range.to {
            Some(to) => self.before(to),
            None => [self.short.len(), self.middle.len(), self.other.len()],
        };
        let starts = self.before(&range.from);
        std::array::from_fn(|list| starts[list]..ends[list])
    }
}

/// Ranges of about the same size. All but the first begin with a [landmark](is_landmark).
fn ranges(lists: &[Sorted], ranges_max: usize) -> Vec<WordRange> {
    let before = |word: &[u8]| lists.iter().flat_map(|list| list.before(word)).sum::<usize>();
    let all: usize = lists.iter().map(|list| list.short.len() + list.middle.len() + list.other.len()).sum();
    let ranges = ranges_max.min(all / RANGE_WORDS_MIN);
    let candidates = lists.iter().map(|list| &list.middle).max_by_key(|list| list.len());
    let Some(candidates) = candidates.filter(|_| ranges > 1) else { return vec![WordRange::default()] };
    let mut cuts: Vec<Vec<u8>> = (1..ranges)
        .filter_map(|range| {
            let wanted = all / ranges * range;
            let from = candidates.partition_point(|(key, _)| before(KeyWord::of(*key).bytes()) < wanted);
            let words = candidates[from..].iter().filter(|(_, count)| *count > 0);
            words.map(|(key, _)| KeyWord::of(*key).bytes().to_vec()).find(|word| is_landmark(word))
        })
        .collect();
    cuts.dedup();
    WordRange::cut_at(cuts)
}

fn for_each_in(lists: &[Sorted], range: &WordRange, mut each: impl FnMut(&[u8], u64)) {
    let places: Vec<_> = lists.iter().map(|list| (list, list.places(range))).collect();
    let short = places.iter().map(|(list, [short, ..])| list.short[short.clone()].iter().copied());
    let middle = places.iter().map(|(list, [_, middle, _])| list.middle[middle.clone()].iter().copied());
    let other = places.iter().map(|(list, [.., other])| list.other.iter(other.clone()));
    let mut short = Joined::new(short).map(|(key, count)| (KeyWord::of(key), count)).peekable();
    let mut middle = Joined::new(middle).map(|(key, count)| (KeyWord::of(key), count)).peekable();
    let mut keys = std::iter::from_fn(|| match (short.peek(), middle.peek()) {
        (Some((first, _)), Some((other, _))) if other < first => middle.next(),
        (Some(_), _) => short.next(),
        _ => middle.next(),
    })
    .peekable();
    let mut push = |word: &[u8], count: u64| {
        if count > 0 {
            each(word, count);
        }
    };
    for (word, count) in Joined::new(other) {
        while let Some((key, count)) = keys.next_if(|(key, _)| key.bytes() < word) {
            push(key.bytes(), count);
        }
        push(word, count);
    }
    keys.for_each(|(key, count)| push(key.bytes(), count));
}

/// Merges sorted lists, adding the counts of equal words.
struct Joined<I: Iterator> {
    lists: Vec<Peekable<I>>,
}

impl<W: Ord + Copy, I: Iterator<Item = (W, u64)>> Joined<I> {
    fn new(lists: impl Iterator<Item = I>) -> Joined<I> {
        Joined { lists: lists.map(Iterator::peekable).collect() }
    }
}

impl<W: Ord + Copy, I: Iterator<Item = (W, u64)>> Iterator for Joined<I> {
    type Item = (W, u64);

    fn next(&mut self) -> Option<(W, u64)> {
        if let [only] = self.lists.as_mut_slice() {
            return only.next();
        }
        let first = self.lists.iter_mut().filter_map(|list| list.peek().map(|(word, _)| *word)).min()?;
        let counts = self.lists.iter_mut().filter_map(|list| list.next_if(|(word, _)| *word == first));
        Some((first, counts.map(|(_, count)| count).sum()))
    }
}

/// A big-endian key, unpacked into its word.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct KeyWord {
    number: u128,
    bytes: [u8; 16],
}

impl KeyWord {
    fn of(key: impl Key) -> KeyWord {
        let number = key.as_number();
        KeyWord { number, bytes: number.to_be_bytes() }
    }

    fn bytes(&self) -> &[u8] {
        &self.bytes[..16 - self.number.trailing_zeros() as usize / 8]
    }
}
