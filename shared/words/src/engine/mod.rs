//! The SIMD engine that counts closed text.
//!
//! Text is processed in batches (`batch`), 64 bytes at a time: bit masks of byte classes yield the word boundaries,
//! and non-ASCII characters set bits in the same masks (`segments`). Words are then grouped by length. Those of up to
//! 8 or 16 bytes become integer keys (`keys`); longer ones go to an arena-backed table (`vocabulary`). Text that the
//! masks cannot segment falls back to the scalar tokenizer (`tokens`), which feeds the same tables.
//!
//! `docs/decisions/0008-words-by-bit-masks.md` has the reasons for this design.

mod batch;
mod buffers;
mod characters;
mod collection;
mod counts;
mod hidden;
mod keys;
mod kinds;
mod lists;
mod probes;
#[cfg(any(
    target_arch = "x86_64",
    target_arch = "aarch64",
    all(target_arch = "wasm32", target_feature = "simd128")
))]
mod registers;
mod segments;
mod simd;
mod sorted;
mod tokenizer;
mod unsorted;
mod vocabulary;
mod word_map;

use super::codec::load_le;
use super::hyphens::for_each_pair;
use super::mode::Mode;
use super::normalise::may_change_number;
use super::table::Table;
use super::tokens::{for_each_run, for_each_word};
use batch::{Batch, Front, SumAscii};
pub(super) use batch::{count_lines, ones, zeros};
use buffers::{Buffers, with_buffers};
pub use characters::CharacterCounts;
pub(super) use characters::scan;
pub use collection::Collection;
pub(super) use counts::bytes;
pub use counts::{Pool, SINGLE_THREAD, Task, WordCounts};
pub use hidden::next_hidden;
pub(super) use keys::{AHEAD, INITIAL_FACTOR, Key, Keys};
pub(super) use kinds::{Class, Kind};
pub(super) use probes::may_be_unspaced;
pub use probes::{Probe, skip_to_probes};
pub use simd::InstructionSet;
pub(super) use simd::{Job, Simd};
use std::borrow::Cow;
pub(super) use tokenizer::KeySink;
pub use tokenizer::Tokenizer;
pub use unsorted::Unsorted;
pub(super) use vocabulary::{Vocabulary, fold, hash};
pub use word_map::WordMap;

/// The words so far, with their counts.
#[derive(Debug)]
pub(super) struct Tally {
    mode: Mode,
    instructions: InstructionSet,
    sums: Sums,
    /// `None` if only totals are kept.
    words: Option<WordMap>,
    scratch: Vec<u8>,
}

/// The totals of a text that need no frequency table.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct Sums {
    /// Bytes of the text.
    pub bytes: u64,
    /// Line feeds.
    pub lines: u64,
    /// Words.
    pub total: u64,
    /// Whitespace-separated words, as word processors count them. Only set by a full count in the mode `words`.
    pub by_space: u64,
    /// Characters. Only set by a full count in the mode `words`.
    pub characters: CharacterCounts,
}

impl std::ops::AddAssign for Sums {
    fn add_assign(&mut self, other: Sums) {
        self.bytes += other.bytes;
        self.lines += other.lines;
        self.total += other.total;
        self.by_space += other.by_space;
        self.characters = self.characters + other.characters;
    }
}

/// Counts a complete text with a specific instruction set.
pub fn count_by(instructions: InstructionSet, mode: Mode, text: &[u8]) -> Table {
    let mut tally = Tally::with(instructions, mode);
    tally.count(text);
    tally.into_settled_table()
}

/// Like [`count_by`], for a closed piece of a text: [hyphenated words](super::hyphens) stay unresolved.
pub(super) fn count_closed(instructions: InstructionSet, mode: Mode, text: &[u8]) -> Table {
    let mut tally = Tally::with(instructions, mode);
    tally.count(text);
    tally.into_table()
}

impl Tally {
    pub fn new(mode: Mode) -> Tally {
        Tally::with(InstructionSet::best(), mode)
    }

    pub fn with(instructions: InstructionSet, mode: Mode) -> Tally {
        Tally { words: Some(WordMap::new()), ..Tally::empty(instructions, mode) }
    }

    /// Creates a tally that keeps only totals.
    pub fn of_sums(mode: Mode) -> Tally {
        Tally::empty(InstructionSet::best(), mode)
    }

    fn empty(instructions: InstructionSet, mode: Mode) -> Tally {
        Tally { mode, instructions, sums: Sums::default(), words: None, scratch: Vec::new() }
    }

    /// Counts a closed text.
    pub fn count(&mut self, text: &[u8]) {
        if self.words.is_none() && self.mode == Mode::Ascii {
            self.sums += self.instructions.run(SumAscii(text));
            return;
        }
        self.sums.bytes += text.len() as u64;
        let options = self.mode.options();
        if self.words.is_none() && self.mode.is_words() && (options.is_some() || may_change_number(text)) {
            self.sums.lines += count_lines(text);
            for_each_word(self.mode, text, &mut self.scratch, |_| self.sums.total += 1);
            return;
        }
        if self.mode.is_scalar() {
            return self.count_scalar(text);
        }
        let (respelled, characters_before) =
            (options.map(|options| options.text(text)), self.sums.characters);
        let normalises = self.mode.is_words() && self.words.is_some();
        with_buffers(normalises, |buffers| self.count_batches(respelled.as_deref().unwrap_or(text), buffers));
        if let Some(Cow::Owned(_)) = respelled {
            // Respelling can merge a letter with a combining mark.
            self.sums.characters = characters_before + scan(self.instructions, text).1;
        }
    }

    fn count_batches(&mut self, mut text: &[u8], buffers: &mut Buffers) {
        let (mode, normalises) = (self.mode.without_options(), buffers.batch.kinds.in_runs);
        let (whole, mut cut_lines) = (text, Vec::new());
        while !text.is_empty() {
            let start = whole.len() - text.len();
            buffers.batch.is_for_sums = self.words.is_none();
            let taken = match buffers.batch.fill(self.instructions, mode, text) {
                Front::Batch(taken) => {
                    cut_lines.extend(buffers.batch.cut_lines.iter().map(|end| start + usize::from(*end)));
                    let Batch { lines, by_space, characters, .. } = buffers.batch;
                    self.sums += Sums { lines, by_space, characters, ..Sums::default() };
                    self.sums.total += match &mut self.words {
                        Some(words) => self.instructions.run(CountBatch { buffers, words }),
                        None => buffers.number(self.instructions, mode, &text[..taken]),
                    };
                    taken
                }
                Front::Scalar(taken) => {
                    if normalises {
                        let is_end = |at: &usize| whole[*at] == b'\n';
                        cut_lines.extend((start..start + taken).filter(is_end));
                        let (by_space, characters) = scan(self.instructions, &text[..taken]);
                        self.sums += Sums { by_space, characters, ..Sums::default() };
                    }
                    self.sums.lines += count_lines(&text[..taken]);
                    let add = |word: &[u8]| {
                        self.sums.total += 1;
                        if let Some(words) = &mut self.words {
                            words.add(word, 1);
                        }
                    };
                    match mode {
                        // Normalisation is deferred until the end.
                        Mode::Words | Mode::WordsWith(_) => {
                            for_each_run(&text[..taken], &mut self.scratch, add)
                        }
                        mode => for_each_word(mode, &text[..taken], &mut self.scratch, add),
                    }
                    taken
                }
            };
            text = &text[taken..];
        }
        if let Some(words) = &mut self.words {
            for_each_pair(mode, whole, cut_lines, |pair| words.pairs.add(pair, 1));
        }
    }

    /// Counts without the engine. The words are stored in their final form.
    fn count_scalar(&mut self, text: &[u8]) {
        let Tally { mode, sums, words: Some(words), scratch, .. } = self else { return };
        let (by_space, characters) = scan(self.instructions, text);
        *sums += Sums { lines: count_lines(text), by_space, characters, ..Sums::default() };
        for_each_word(*mode, text, scratch, |word| {
            sums.total += 1;
            words.add(word, 1);
        });
        let text = mode.options().map_or(text.into(), |options| options.text(text));
        let line_ends = (0..text.len()).filter(|at| text[*at] == b'\n').collect();
        for_each_pair(*mode, &text, line_ends, |pair| words.pairs.add(pair, 1));
    }

    /// Adds another tally of the same mode.
    pub fn absorb(&mut self, other: Tally) {
        self.sums += other.sums;
        if let (Some(words), Some(others)) = (&mut self.words, other.words) {
            words.absorb(others);
        }
    }

    pub fn sums(&self) -> Sums {
        self.sums
    }

    /// Returns the approximate memory used by its words.
    pub fn memory_bytes(&self) -> usize {
        self.words.as_ref().map_or(0, WordMap::memory_bytes)
    }

    /// Returns the table, with hyphenation pairs unresolved. Panics if the tally keeps only totals.
    pub fn into_table(self) -> Table {
        WordCounts::of(self.mode, vec![self], false, SINGLE_THREAD).into_table(SINGLE_THREAD)
    }

    /// The table of a whole text.
    pub fn into_settled_table(self) -> Table {
        WordCounts::of(self.mode, vec![self], true, SINGLE_THREAD).into_table(SINGLE_THREAD)
    }
}

impl Buffers {
    /// Returns the number of words in the batch, which must have been filled from `text`.
    fn number(&mut self, instructions: InstructionSet, mode: Mode, text: &[u8]) -> u64 {
        let batch = &mut self.batch;
        if batch.doubtful.is_empty() {
            return batch.total;
        }
        batch.is_for_sums = false;
        batch.fill(instructions, mode, text);
        batch.drop_non_words();
        batch.words().len() as u64
    }
}

/// Counts the words of a batch.
struct CountBatch<'a> {
    buffers: &'a mut Buffers,
    words: &'a mut WordMap,
}

impl simd::Job for CountBatch<'_> {
    type Output = u64;

    #[inline(always)]
    fn run<S: simd::Simd>(self, simd: S) -> u64 {
        let CountBatch { buffers, words } = self;
        let mut total = 0;
        if !buffers.batch.doubtful.is_empty() {
            buffers.batch.drop_non_words();
        }
        if buffers.batch.has_zeros {
            buffers.batch.retain(|_, word| {
                let is_plain = !word.contains(&0);
                if !is_plain {
                    words.other.add(word, 1);
                    total += 1;
                }
                is_plain
            });
        }
        let (lower, lists) = (buffers.batch.lower(), &mut buffers.lists);
        lists.fill(simd, lower, buffers.batch.words());
        words.short.add_all(simd, lists.short());
        words.middle.add_all(simd, lists.middle());
        words.other.add_all(simd, lists.long(lower));
        total + buffers.batch.words().len() as u64
    }
}

/// Packs a word into a zero-padded key, unless it is longer than 16 bytes or contains NUL.
#[inline(always)]
pub(super) fn key_of(word: &[u8]) -> Option<[u64; 2]> {
    const ONES: u128 = u128::MAX / 0xff;
    let number = (word.len() <= 16).then(|| load_le(word))?;
    let filled = number | u128::MAX.checked_shl(8 * word.len() as u32).unwrap_or_default();
    let has_zero = filled.wrapping_sub(ONES) & !filled & (ONES << 7) != 0;
    (!has_zero).then_some([number as u64, (number >> 64) as u64])
}

#[cfg(test)]
mod tests;
