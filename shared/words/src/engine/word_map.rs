//! A map from words to counts, with a specialised hash table for each length class.

use super::counts::{Part, bytes};
use super::key_of;
use super::keys::Keys;
use super::vocabulary::Vocabulary;
use crate::hyphens::respell_pair;
use crate::mode::Mode;
use crate::normalise::{for_each_normalised, is_normalised, trimmed};
use crate::options::WordOptions;
use crate::tokens::{has_uppercase, lowercase};

/// A map from words to counts, optimised for short words. It stores words as given, without normalising them.
#[derive(Debug)]
pub struct WordMap {
    pub(super) short: Keys<u64>,
    pub(super) middle: Keys<[u64; 2]>,
    /// Words that are longer than 16 bytes or contain NUL.
    pub(super) other: Vocabulary,
    /// [Hyphenation pairs](crate::hyphens).
    pub(super) pairs: Vocabulary,
}

/// Passes the words that a word becomes to the last argument. The second is a buffer.
type Spelling<'a> = &'a dyn Fn(&[u8], &mut Vec<u8>, &mut dyn FnMut(&[u8]));

impl Default for WordMap {
    fn default() -> WordMap {
        WordMap::new()
    }
}

impl WordMap {
    pub(super) fn new() -> WordMap {
        let (short, middle) = (Keys::new(), Keys::new());
        WordMap { short, middle, other: Vocabulary::new(), pairs: Vocabulary::new() }
    }

    /// Returns the numbers of words and of distinct words.
    pub(super) fn totals(&self) -> (u64, u64) {
        let keys = self.short.slots().map(|slot| slot.1).chain(self.middle.slots().map(|slot| slot.1));
        let counts = keys.chain(self.other.iter(0..self.other.len()).map(|word| word.1));
        counts.fold((0, 0), |(total, unique), count| {
            (count.saturating_add(total), unique + u64::from(count > 0))
        })
    }

    /// Adds `count` occurrences of a non-empty word.
    pub fn add(&mut self, word: &[u8], count: u64) {
        match key_of(word) {
            Some([low, 0]) => self.short.add(low, count),
            Some(key) => self.middle.add(key, count),
            None => self.other.add(word, count),
        }
    }

    /// Adds all entries of a table.
    pub fn add_table(&mut self, table: &crate::Table) {
        let mut entries = table.entries();
        while let Some(entry) = entries.next_entry() {
            self.add(entry.word, entry.count);
        }
    }

    /// Calls `each` with every word and its count, in any order.
    pub fn for_each(&self, each: impl FnMut(&[u8], u64)) {
        self.for_each_in(Part::ALL, each);
    }

    pub(super) fn for_each_in(&self, part: Part, mut each: impl FnMut(&[u8], u64)) {
        for (key, count) in self.short.counts_in(part) {
            each(bytes(&u128::from(key).to_le_bytes()), count);
        }
        for ([low, high], count) in self.middle.counts_in(part) {
            each(bytes(&(u128::from(high) << 64 | u128::from(low)).to_le_bytes()), count);
        }
        let other = self.other.iter(part.of(self.other.len()));
        other.filter(|(_, count)| *count > 0).for_each(|(word, count)| each(word, count));
    }

    /// Returns the number of distinct words.
    pub fn len(&self) -> usize {
        self.short.len() + self.middle.len() + self.other.len()
    }

    /// Whether the map has no words.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Adds all counts of another map.
    pub fn absorb(&mut self, others: WordMap) {
        self.short.absorb(others.short);
        self.middle.absorb(others.middle);
        others.other.for_each(|word, count| self.other.add(word, count));
        others.pairs.for_each(|pair, count| self.pairs.add(pair, count));
    }

    pub(super) fn memory_bytes(&self) -> usize {
        let WordMap { short, middle, other, pairs } = self;
        short.memory_bytes() + middle.memory_bytes() + other.memory_bytes() + pairs.memory_bytes()
    }

    /// Returns a word's count, or 0 if it is absent.
    pub fn count(&self, word: &[u8]) -> u64 {
        match key_of(word) {
            Some([low, 0]) => self.short.count(low),
            Some(key) => self.middle.count(key),
            None => self.other.count(word),
        }
    }

    pub(super) fn count_mut(&mut self, word: &[u8]) -> Option<&mut u64> {
        match key_of(word) {
            Some([low, 0]) => self.short.count_mut(low),
            Some(key) => self.middle.count_mut(key),
            None => self.other.count_mut(word),
        }
    }

    pub(super) fn keep_pairs(&mut self) {
        let pairs = std::mem::replace(&mut self.pairs, Vocabulary::new());
        pairs.for_each(|pair, count| self.add(pair, count));
    }

    pub(super) fn normalise(&mut self, mode: Mode) {
        match mode {
            Mode::Ascii => {}
            Mode::Unicode | Mode::Whitespace => self.respell(&|word, scratch, add| {
                if has_uppercase(word)
                    && let Ok(text) = std::str::from_utf8(word)
                {
                    add(lowercase(text, scratch));
                } else {
                    add(word);
                }
            }),
            _ if mode.is_scalar() => {}
            Mode::Words | Mode::WordsWith(_) => {
                self.respell(&|word, scratch, add| match Some(word)
                    .filter(|word| !is_normalised(word))
                    .map(std::str::from_utf8)
                {
                    Some(Ok(text)) => for_each_normalised(mode, text, scratch, add),
                    _ => add(trimmed(mode, word)),
                });
                mode.options().into_iter().for_each(|options| self.apply(options));
            }
        }
    }

    /// Applies the options to every word and pair.
    fn apply(&mut self, options: WordOptions) {
        self.respell_if(|_| true, &|word, _, add| {
            if let Some(word) = options.word(word) {
                add(&word);
            }
        });
        let pairs = std::mem::replace(&mut self.pairs, Vocabulary::new());
        pairs.for_each(|pair, count| {
            if let Some(pair) = respell_pair(pair, |part| options.word(part)) {
                self.pairs.add(&pair, count);
            }
        });
    }

    /// Rewrites the words that are not [plain](is_plain). This is done at the end, so that it runs once per distinct word.
    fn respell(&mut self, spell: Spelling<'_>) {
        self.respell_if(|is_plain| !is_plain, spell);
    }

    /// Replaces words with the output of `spell`. `is_asked` selects them by whether they are plain.
    fn respell_if(&mut self, is_asked: impl Fn(bool) -> bool, spell: Spelling<'_>) {
        let (mut changed, mut scratch) = (WordMap::new(), Vec::new());
        let mut change = |word: &[u8], count: &mut u64| {
            if is_asked(word.is_ascii() && !word.starts_with(b"_") && !word.ends_with(b"_")) {
                let times = std::mem::take(count);
                spell(word, &mut scratch, &mut |new| match new == word {
                    true => *count = times,
                    false => changed.add(new, times),
                });
            }
        };
        let mut change_key = |low: u64, high: u64, count: &mut u64| {
            change(bytes(&(u128::from(high) << 64 | u128::from(low)).to_le_bytes()), count);
        };
        self.short.change_if(|key| is_asked(is_plain(key)), &mut |key, count| change_key(key, 0, count));
        let is_middle_asked = |[low, high]: [u64; 2]| is_asked(is_plain(low) & is_plain(high));
        self.middle.change_if(is_middle_asked, &mut |[low, high], count| change_key(low, high, count));
        self.other.counts_mut(change);
        self.absorb(changed);
    }
}

/// Whether these eight bytes of a word are ASCII, and none is an underscore.
#[inline(always)]
pub(super) fn is_plain(bytes: u64) -> bool {
    const ONES: u64 = u64::MAX / 0xff;
    (bytes | (bytes ^ (ONES * u64::from(b'_'))).wrapping_sub(ONES)) & (ONES << 7) == 0
}
