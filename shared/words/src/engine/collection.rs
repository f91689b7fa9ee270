//! Counts several complete texts, and makes a table for each of them and one for their sum.
//!
//! Texts share most of their words. Each distinct word therefore gets a number, and only these words are sorted. A text's table
//! is then written in the order of their ranks, without comparing any words.

use super::batch::ones;
use super::keys::{AHEAD, Key, Keys};
use super::simd::{InstructionSet, Job, Simd};
use super::{Tally, WordMap, sorted};
use crate::hyphens::HyphenatedWords;
use crate::mode::Mode;
use crate::padded::BLOCK_BYTES;
use crate::table::{Table, TableWriter, Totals};
use std::collections::BTreeSet;

/// A text's map is sized for at most one new word per this many bytes.
const BYTES_PER_NEW_WORD: usize = 16;

/// The counts of several texts.
#[derive(Debug)]
pub struct Collection {
    mode: Mode,
    /// Has each word's number in place of a count. Numbers start at 1, because 0 means absent.
    numbers: WordMap,
    /// By number: how often the word occurs in all texts, after hyphenated words are rejoined.
    sums: Vec<u64>,
    /// Only its bytes and lines are used.
    whole: Totals,
    texts: Vec<Text>,
    /// How many short and middle words the last text had.
    last_sizes: [usize; 2],
}

/// A text that still needs its table.
#[derive(Debug)]
struct Text {
    words: Vec<Numbered>,
    bytes: u64,
    lines: u64,
}

#[derive(Clone, Copy, Debug)]
struct Numbered {
    number: u32,
    count: u32,
}

impl Collection {
    /// Creates a collection without texts.
    pub fn new(mode: Mode) -> Collection {
        Collection {
            mode,
            numbers: WordMap::new(),
            sums: vec![0],
            whole: Totals::default(),
            texts: Vec::new(),
            last_sizes: [0; 2],
        }
    }

    /// Counts a complete text of less than 4 GiB, and returns its totals.
    pub fn add_text(&mut self, text: &[u8]) -> Totals {
        assert!(u32::try_from(text.len()).is_ok(), "the texts of a collection are short");
        let mut tally = Tally { words: Some(self.map_for(text)), ..Tally::of_sums(self.mode) };
        tally.count(text);
        let mut words = tally.words.expect("the tally was given a map");
        words.normalise(self.mode);
        self.last_sizes = [words.short.len(), words.middle.len()];

        let corrections = corrections(&words);
        words.keep_pairs();
        let numbered = self.number_all(words);

        let mut totals = Totals { total: 0, unique: 0, bytes: tally.sums.bytes, lines: tally.sums.lines };
        for word in &numbered {
            self.sums[word.number as usize] += u64::from(word.count);
            totals.total += u64::from(word.count);
            totals.unique += 1;
        }
        for Correction { word, before, after } in corrections {
            let number = self.number(&word);
            self.sums[number] = self.sums[number] - before + after;
            totals.total = totals.total - before + after;
            totals.unique -= u64::from(after == 0);
        }

        self.whole += totals;
        self.texts.push(Text { words: numbered, bytes: totals.bytes, lines: totals.lines });
        totals
    }

    /// Adds the table that an earlier collection has made for a text, and returns the text's totals.
    pub fn add_table(&mut self, table: Table) -> Totals {
        let table = table.rejoin_hyphenated();
        let mut entries = table.entries();
        while let Some(entry) = entries.next_entry() {
            let number = self.number(entry.word);
            self.sums[number] = self.sums[number].saturating_add(entry.count);
        }
        self.whole += table.totals();
        table.totals()
    }

    /// Calls `each` with the tables of the texts that were counted, in order, and returns the sum. Hyphenated words are
    /// [rejoined](Table::rejoin_hyphenated) only in the sum.
    pub fn finish(self, mut each: impl FnMut(Table)) -> Table {
        let Collection { mode, numbers, sums, whole, texts, .. } = self;
        let order = Order::of(numbers, sums.len());

        let mut counts = vec![0; order.len()];
        let mut present = vec![0u64; order.len().div_ceil(64)];
        for text in texts {
            for word in text.words {
                let rank = order.ranks[word.number as usize] as usize;
                counts[rank] = word.count;
                present[rank / 64] |= 1 << (rank % 64);
            }

            let mut writer = TableWriter::new(mode);
            for (at, bits) in present.iter_mut().enumerate() {
                for bit in ones(std::mem::take(bits)) {
                    let rank = 64 * at + bit as usize;
                    order.write(rank, counts[rank].into(), &mut writer);
                }
            }
            each(writer.into_table(text.bytes, text.lines));
        }

        let mut writer = TableWriter::new(mode);
        for (rank, number) in order.numbers.iter().enumerate() {
            let sum = sums[*number as usize];
            if sum > 0 {
                order.write(rank, sum, &mut writer);
            }
        }
        writer.into_table(whole.bytes, whole.lines)
    }

    /// Growing a map takes a tenth of the time, and the texts of a collection are often alike.
    fn map_for(&self, text: &[u8]) -> WordMap {
        let [short, middle] = self.last_sizes.map(|words| words.min(text.len() / BYTES_PER_NEW_WORD));
        WordMap { short: Keys::with_capacity(short), middle: Keys::with_capacity(middle), ..WordMap::new() }
    }

    /// Returns the word's number, which may be new.
    fn number(&mut self, word: &[u8]) -> usize {
        let known = self.numbers.count(word) as usize;
        if known > 0 {
            return known;
        }
        self.numbers.add(word, self.sums.len() as u64);
        self.sums.push(0);
        self.sums.len() - 1
    }

    fn number_all(&mut self, words: WordMap) -> Vec<Numbered> {
        let mut numbered = Vec::with_capacity(words.len());
        let instructions = InstructionSet::best();
        let Collection { numbers, sums, .. } = self;
        instructions.run(Numbering {
            words: words.short,
            numbers: &mut numbers.short,
            sums,
            out: &mut numbered,
        });
        instructions.run(Numbering {
            words: words.middle,
            numbers: &mut numbers.middle,
            sums,
            out: &mut numbered,
        });

        for (word, count) in words.other.iter(0..words.other.len()) {
            if count > 0 {
                numbered.push(Numbered { number: self.number(word) as u32, count: count as u32 });
            }
        }
        numbered
    }
}

/// Looks up the numbers of a text's short words.
struct Numbering<'a, K> {
    words: Keys<K>,
    numbers: &'a mut Keys<K>,
    sums: &'a mut Vec<u64>,
    out: &'a mut Vec<Numbered>,
}

impl<K: Key> Job for Numbering<'_, K> {
    type Output = ();

    #[inline(always)]
    fn run<S: Simd>(self, simd: S) {
        let Numbering { words, numbers, sums, out } = self;
        numbers.reserve(words.len());
        for words in words.into_counts().chunks(AHEAD) {
            for (key, _) in words {
                numbers.prefetch(simd, *key);
            }
            for &(key, count) in words {
                let next = sums.len() as u64;
                let number = numbers.get_or_add(key, next);
                if number == next {
                    sums.push(0);
                }
                out.push(Numbered { number: number as u32, count: count as u32 });
            }
        }
    }
}

/// How an entry's count changes when hyphenated words are rejoined.
struct Correction {
    word: Vec<u8>,
    before: u64,
    after: u64,
}

fn corrections(words: &WordMap) -> Vec<Correction> {
    let mut corrections = Vec::new();
    let mut hyphenated = HyphenatedWords::default();
    words.pairs.for_each(|pair, count| {
        hyphenated.take(pair, count);
        corrections.push(Correction { word: pair.to_vec(), before: count, after: 0 });
    });

    let mut attested = BTreeSet::new();
    attested.extend(hyphenated.wholes().filter(|whole| words.count(whole) > 0).map(<[u8]>::to_vec));
    for (word, change) in hyphenated.changes(&attested) {
        let before = words.count(&word);
        if before > 0 {
            corrections.push(Correction { word, before, after: before.saturating_add_signed(change) });
        }
    }
    corrections
}

/// All words in byte order. A word's *rank* is its position in that order.
struct Order {
    /// The words one after another, and a block of padding.
    letters: Vec<u8>,
    /// By rank, where each word starts. One more entry marks the end of the last.
    starts: Vec<usize>,
    /// By rank.
    numbers: Vec<u32>,
    /// By number.
    ranks: Vec<u32>,
}

impl Order {
    fn of(numbers: WordMap, numbers_max: usize) -> Order {
        let mut order =
            Order { letters: Vec::new(), starts: vec![0], numbers: Vec::new(), ranks: vec![0; numbers_max] };
        sorted::for_each_in_order(numbers, |word, number| {
            order.ranks[number as usize] = order.numbers.len() as u32;
            order.numbers.push(number as u32);
            order.letters.extend_from_slice(word);
            order.starts.push(order.letters.len());
        });
        order.letters.extend([0; BLOCK_BYTES]);
        order
    }

    fn len(&self) -> usize {
        self.numbers.len()
    }

    #[inline(always)]
    fn write(&self, rank: usize, count: u64, writer: &mut TableWriter) {
        let start = self.starts[rank];
        writer.push_from(&self.letters[start..], self.starts[rank + 1] - start, count);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::texts::{mode, text};
    use crate::{EdgeMerger, ThreadCounter};
    use proptest::prelude::*;

    fn own_table(mode: Mode, text: &[u8]) -> Table {
        let mut counter = ThreadCounter::new(mode);
        let mut merger = EdgeMerger::new(mode);
        merger.add(0, counter.count(text).unwrap()).unwrap();
        merger.finish_part(vec![counter])
    }

    fn check(mode: Mode, texts: &[Vec<u8>], known: usize) {
        let tables: Vec<Table> = texts.iter().map(|text| own_table(mode, text)).collect();
        let rejoined: Vec<Table> = tables.iter().cloned().map(Table::rejoin_hyphenated).collect();

        let mut collection = Collection::new(mode);
        for (at, text) in texts.iter().enumerate() {
            let totals =
                if at < known { collection.add_table(tables[at].clone()) } else { collection.add_text(text) };
            assert_eq!(totals, rejoined[at].totals());
        }

        let mut made = Vec::new();
        let sum = collection.finish(|table| made.push(table));
        assert_eq!(made, tables[known.min(tables.len())..]);
        assert_eq!(sum, Table::merge(mode, &rejoined));
    }

    proptest! {
        #[test]
        fn the_tables_are_those_of_texts_counted_one_by_one(
            texts in prop::collection::vec(text(60), 0..5),
            mode in mode(),
            known in 0..3usize,
        ) {
            check(mode, &texts, known);
        }
    }

    #[test]
    fn a_hyphenated_word_is_rejoined_only_if_its_own_text_has_it() {
        let texts = ["repre-\nsentatives", "representatives", "Repre-\nsentatives, representatives repre"];
        for known in 0..=texts.len() {
            check(Mode::Words, &texts.map(|text| text.as_bytes().to_vec()), known);
        }
    }
}
