//! The frequency table: each distinct word with its count, sorted in byte order and front-coded.
//!
//! A table has the same encoding in memory, on disk and on the wire. It takes a third of the space of separate words,
//! and two tables are equal exactly when their bytes are.
//!
//! ```text
//! table  = header entry* 0 unique total bytes lines          numbers are varints
//! entry  = length-of-suffix shared-with-word-before suffix count
//! ```
//!
//! A word is stored in full, as a restart point, if it is the first, a [landmark](is_landmark), or longer than a
//! summary shows. Landmarks depend only on the word, so ranges that start at landmarks can be written independently,
//! and concatenate to the same bytes as a table written in one pass.

use super::codec::{self, DecodeError, Decoder, EncodedEntry, Kind, load_le};
use super::merge::{Merge, Stream};
use super::mode::{Mode, Rules, UnicodeVersion};
use super::padded::{BLOCK_BYTES, PaddedWord, halves_in, halves_of};
use super::reader::{Cursor, TableReader};
use base::limits;
use std::cmp::Ordering;
use std::convert::Infallible;
use std::hint::select_unpredictable;
use std::ops::AddAssign;

/// On average, one word in 64 is a landmark.
const LANDMARK_DISTANCE_LOG2: u32 = 6;

/// The sums over a table.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Totals {
    /// The number of words (tokens).
    pub total: u64,
    /// The number of distinct words (types).
    pub unique: u64,
    /// Bytes of the text.
    pub bytes: u64,
    /// Line feeds in the text.
    pub lines: u64,
}

impl Totals {
    /// Encodes the trailer that follows a table's last entry.
    pub fn end_of_table(&self) -> Vec<u8> {
        let mut end = Vec::new();
        for number in [0, self.unique, self.total, self.bytes, self.lines] {
            codec::put_varint(&mut end, number);
        }
        end
    }
}

impl AddAssign for Totals {
    fn add_assign(&mut self, other: Totals) {
        self.total = self.total.saturating_add(other.total);
        self.unique = self.unique.saturating_add(other.unique);
        self.bytes = self.bytes.saturating_add(other.bytes);
        self.lines = self.lines.saturating_add(other.lines);
    }
}

/// A word of a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry<'a> {
    /// The normalised word. It may not be valid UTF-8.
    pub word: &'a [u8],
    /// How often the word occurs.
    pub count: u64,
    /// Where the entry begins, in bytes from the beginning of the table.
    pub offset: u64,
}

/// A complete, validated frequency table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Table {
    rules: Rules,
    totals: Totals,
    encoded: Vec<u8>,
}

impl Table {
    /// The table of an empty text.
    pub fn empty(mode: Mode) -> Table {
        TableWriter::new(mode).into_table(0, 0)
    }

    /// Makes a table of words in any order, and adds up the counts of equal ones. It has no bytes or lines.
    pub fn of_counts<W: AsRef<[u8]>>(mode: Mode, mut counts: Vec<(W, u64)>) -> Table {
        counts.retain(|(word, count)| *count > 0 && !word.as_ref().is_empty());
        counts.sort_unstable_by(|one, other| one.0.as_ref().cmp(other.0.as_ref()));
        let mut writer = TableWriter::new(mode);
        for equal in counts.chunk_by(|one, other| one.0.as_ref() == other.0.as_ref()) {
            writer
                .push(equal[0].0.as_ref(), equal.iter().fold(0, |sum, (_, count)| count.saturating_add(sum)));
        }
        writer.into_table(0, 0)
    }

    /// Returns the mode in which the words were counted.
    pub fn mode(&self) -> Mode {
        self.rules.mode
    }

    /// Returns the Unicode version used for the count. A stored table may be older than this build.
    pub fn unicode(&self) -> UnicodeVersion {
        self.rules.unicode
    }

    /// Returns the totals of the text.
    pub fn totals(&self) -> Totals {
        self.totals
    }

    /// Iterates over the words and their counts, in byte order. Words are bytes, because a text may not be valid UTF-8.
    pub fn iter(&self) -> impl Iterator<Item = (Vec<u8>, u64)> + '_ {
        let mut entries = self.entries();
        std::iter::from_fn(move || entries.next_entry().map(|entry| (entry.word.to_vec(), entry.count)))
    }

    /// Returns a cursor over the entries, in byte order. Unlike [`Table::iter`], it lends each word instead of copying it.
    pub fn entries(&self) -> Cursor<'_> {
        Cursor::over_checked(&self.encoded)
    }

    /// Returns the [landmarks](is_landmark) and their offsets. They are stored in full, so no other word is reconstructed.
    pub fn landmarks(&self) -> impl Iterator<Item = (&[u8], u64)> {
        let mut entries = Decoder::new(&self.encoded[codec::HEADER_BYTES..]);
        std::iter::from_fn(move || {
            loop {
                let offset = self.encoded.len() - entries.rest().len();
                let EncodedEntry { suffix, shared, .. } = entries.entry().ok()??;
                if shared == 0 && is_landmark(suffix) {
                    return Some((suffix, offset as u64));
                }
            }
        })
    }

    /// The table as bytes, to be cut anywhere and read with a [`TableReader`].
    pub fn as_bytes(&self) -> &[u8] {
        &self.encoded
    }

    /// Converts the table into its encoding, without copying.
    pub fn encode(self) -> Vec<u8> {
        self.encoded
    }

    /// Reads and checks a whole table.
    pub fn decode(bytes: &[u8]) -> Result<Table, DecodeError> {
        let (rules, totals) = TableReader::check(bytes)?;
        Ok(Table { rules, totals, encoded: bytes.to_vec() })
    }

    /// Completes the merged tables of all [parts](crate::EdgeMerger::finish_part) of a text.
    pub fn rejoin_hyphenated(self) -> Table {
        crate::hyphens::settle(self)
    }

    /// Merges tables by adding their counts. If some have the [former rules](Mode::former), the sum has those of the first.
    ///
    /// # Panics
    ///
    /// If a table has a different mode, or their [Unicode versions](Table::unicode) differ.
    pub fn merge(mode: Mode, tables: &[Table]) -> Table {
        let Some(first) = tables.first() else { return Table::empty(mode) };
        for Table { rules, .. } in tables {
            assert!(
                rules.mode.former() == mode.former(),
                "a table of the mode {} is merged with others of {mode}",
                rules.mode
            );
            let (one, other) = (first.unicode(), rules.unicode);
            assert!(one == other, "a table counted by Unicode {other} is merged with one by Unicode {one}");
        }
        if tables.len() == 1 {
            return first.clone();
        }
        let mut entries: Vec<Cursor<'_>> = tables.iter().map(Table::entries).collect();
        entries.retain_mut(Cursor::advance);
        let mut merge = Merge::new(entries);
        let mut writer = TableWriter::like(first);
        let mut advance = |entries: &mut Cursor<'_>| Ok::<_, Infallible>(entries.advance());
        while let Ok(Some((word, count))) = merge.next(&mut advance, |_| {}) {
            writer.push(word, count);
        }
        let mut totals = Totals::default();
        tables.iter().for_each(|table| totals += table.totals);
        writer.into_table(totals.bytes, totals.lines)
    }
}

/// Whether a table can be split before this word. This depends only on a platform-independent hash of the word.
pub fn is_landmark(word: &[u8]) -> bool {
    if word.len() > limits::LANDMARK_BYTES_MAX {
        return false;
    }
    let (eights, rest) = word.as_chunks::<8>();
    let state = eights.iter().fold(word.len() as u64, |state, eight| fold(state, u64::from_le_bytes(*eight)));
    is_chosen(fold(state, load_le(rest) as u64))
}

#[inline]
fn fold(state: u64, bytes: u64) -> u64 {
    const MULTIPLIER: u64 = 0x9e37_79b9_7f4a_7c15;
    let product = (state ^ bytes).wrapping_mul(MULTIPLIER);
    product ^ (product >> 32)
}

#[inline]
fn is_chosen(state: u64) -> bool {
    fold(state, 0) >> (u64::BITS - LANDMARK_DISTANCE_LOG2) == 0
}

/// Whether a word is always stored in full.
#[inline(always)]
pub(super) fn is_restart(word: &PaddedWord) -> bool {
    let length = word.bytes().len();
    if length >= BLOCK_BYTES {
        return length > limits::SUMMARY_WORD_BYTES_MAX || is_landmark(word.bytes());
    }

    // Hashing the padding too is faster than branching on the length.
    let mut states = [0; BLOCK_BYTES / 8];
    let mut state = length as u64;
    for (after, eight) in states.iter_mut().zip(word.block_at(0).as_chunks().0) {
        state = fold(state, u64::from_le_bytes(*eight));
        *after = state;
    }
    is_chosen(states[length / 8])
}

/// Writes a table entry by entry. The output can be drained at any time to bound memory use.
#[derive(Debug)]
pub struct TableWriter {
    rules: Rules,
    out: Vec<u8>,
    taken_bytes: u64,
    previous: PaddedWord,
    total: u64,
    unique: u64,
}

impl TableWriter {
    /// Starts a table with this build's Unicode version.
    pub fn new(mode: Mode) -> TableWriter {
        TableWriter::by(Rules::of_this_build(mode))
    }

    /// Starts a table with the mode and Unicode version of `table`.
    pub fn like(table: &Table) -> TableWriter {
        TableWriter::by(table.rules)
    }

    fn by(rules: Rules) -> TableWriter {
        TableWriter {
            rules,
            out: codec::header(Kind::Table, rules).to_vec(),
            taken_bytes: 0,
            previous: PaddedWord::new(),
            total: 0,
            unique: 0,
        }
    }

    /// Starts a range that begins at a landmark. It has no header, and offsets are relative to the range.
    pub fn in_the_middle(mode: Mode) -> TableWriter {
        TableWriter { out: Vec::new(), ..TableWriter::new(mode) }
    }

    /// Appends an entry and returns its offset.
    ///
    /// # Panics
    ///
    /// If the word does not sort after the previous one, or the count is 0.
    pub fn push(&mut self, word: &[u8], count: u64) -> u64 {
        let offset = self.taken_bytes + self.out.len() as u64;
        if word.len() <= BLOCK_BYTES {
            self.push_short(halves_of(word), word.len(), count);
        } else {
            self.push_long(word, count);
        }
        offset
    }

    /// Appends the first `length` bytes of `source` as a word. That takes no branch on the length if `source` has a whole block.
    #[inline(always)]
    pub(super) fn push_from(&mut self, source: &[u8], length: usize, count: u64) {
        if let Some(block) = source.first_chunk()
            && length <= BLOCK_BYTES
        {
            self.push_short(halves_in(block, length), length, count);
        } else {
            self.push(&source[..length], count);
        }
    }

    #[inline(always)]
    fn push_short(&mut self, halves: [u128; 2], length: usize, count: u64) {
        let previous = self.previous.halves();
        let [first, second] =
            [0, 1].map(|half| (halves[half] ^ previous[half]).trailing_zeros() as usize / 8);
        let in_block = first + second * (first / (BLOCK_BYTES / 2));
        let common = in_block.min(length).min(self.previous.bytes().len());
        // At the end of the previous word, this is its padding.
        let replaced = self.previous.block_at(common)[0];

        self.previous.set_short(halves, length);
        self.add_to_totals(common < length && replaced <= self.previous.block_at(common)[0], count);
        let shared = select_unpredictable(is_restart(&self.previous), 0, common);

        let end = self.out.len() + 2 + length - shared;
        self.out.extend_from_slice(&[(length - shared) as u8, shared as u8]);
        self.out.extend_from_slice(self.previous.block_at(shared));
        self.out.truncate(end);
        codec::put_varint(&mut self.out, count);
    }

    #[inline(never)]
    fn push_long(&mut self, word: &[u8], count: u64) {
        let common = word.iter().zip(self.previous.bytes()).take_while(|(one, other)| one == other).count();
        self.add_to_totals(word[common..] > self.previous.bytes()[common..], count);
        self.previous.replace_end(0, word, word.len());
        let shared = if is_restart(&self.previous) { 0 } else { common };

        codec::put_varint(&mut self.out, (word.len() - shared) as u64);
        codec::put_varint(&mut self.out, shared as u64);
        self.out.extend_from_slice(&word[shared..]);
        codec::put_varint(&mut self.out, count);
    }

    #[inline(always)]
    fn add_to_totals(&mut self, ascends: bool, count: u64) {
        assert!(ascends && count > 0, "words come in ascending order and were counted");
        self.unique += 1;
        self.total = self.total.saturating_add(count);
    }

    /// Appends the next range, written with [`TableWriter::in_the_middle`].
    pub(super) fn append(&mut self, next: TableWriter) {
        self.out.extend_from_slice(&next.out);
        self.previous = next.previous;
        self.unique += next.unique;
        self.total = self.total.saturating_add(next.total);
    }

    /// Returns the number of buffered bytes.
    pub fn ready_bytes(&self) -> usize {
        self.out.len()
    }

    /// Removes and returns up to `bytes_max` buffered bytes.
    pub fn take_block(&mut self, bytes_max: usize) -> Vec<u8> {
        let rest = self.out.split_off(bytes_max.min(self.out.len()));
        self.taken_bytes += self.out.len() as u64;
        std::mem::replace(&mut self.out, rest)
    }

    /// Returns the totals so far, given the text's bytes and line feeds.
    pub fn totals(&self, bytes: u64, lines: u64) -> Totals {
        Totals { total: self.total, unique: self.unique, bytes, lines }
    }

    /// Writes the trailer, given the text's bytes and line feeds. Returns the last block and the totals.
    pub fn finish(mut self, bytes: u64, lines: u64) -> (Vec<u8>, Totals) {
        let totals = self.totals(bytes, lines);
        self.out.extend_from_slice(&totals.end_of_table());
        (self.out, totals)
    }

    /// Finishes a table from which no block was taken.
    pub(super) fn into_table(self, bytes: u64, lines: u64) -> Table {
        assert_eq!(self.taken_bytes, 0, "a table in memory is whole");
        let rules = self.rules;
        let (mut encoded, totals) = self.finish(bytes, lines);
        encoded.shrink_to_fit();
        Table { rules, totals, encoded }
    }
}

/// One of several tables that are read side by side, with its position among them.
struct Numbered<'a>(usize, Cursor<'a>);

impl Stream for Numbered<'_> {
    fn word(&self) -> &[u8] {
        self.1.word()
    }

    fn count(&self) -> u64 {
        self.1.count()
    }

    fn prefix(&self) -> [u128; 2] {
        self.1.prefix()
    }
}

impl Table {
    /// Calls `each` for every word in any of the tables, in byte order, until that fails. It gets the word, and the
    /// position of each table that has it, with the count there.
    pub fn for_each_across<E>(
        tables: &[Table],
        mut each: impl FnMut(&[u8], &[(usize, u64)]) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut entries: Vec<_> =
            (0..).zip(tables).map(|(at, table)| Numbered(at, table.entries())).collect();
        entries.retain_mut(|entries| entries.1.advance());
        let mut merge = Merge::new(entries);

        let mut counts = Vec::new();
        while let Some((word, _)) = merge
            .next(|entries| Ok(entries.1.advance()), |entries| counts.push((entries.0, entries.count())))?
        {
            each(word, &counts)?;
            counts.clear();
        }
        Ok(())
    }

    /// Calls `each` for every word in either table, in byte order, with its counts in `self` and `other` (an outer join).
    pub fn for_each_with(&self, other: &Table, mut each: impl FnMut(&[u8], [u64; 2])) {
        let (mut here, mut there) = (self.entries(), other.entries());
        let (mut is_here, mut is_there) = (here.advance(), there.advance());
        while is_here || is_there {
            let order = match (is_here, is_there) {
                (true, true) => here.word().cmp(there.word()),
                (true, false) => Ordering::Less,
                _ => Ordering::Greater,
            };
            match order {
                Ordering::Less => each(here.word(), [here.count(), 0]),
                Ordering::Equal => each(here.word(), [here.count(), there.count()]),
                Ordering::Greater => each(there.word(), [0, there.count()]),
            }
            is_here = if order.is_le() { here.advance() } else { is_here };
            is_there = if order.is_ge() { there.advance() } else { is_there };
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::{Mode, count_all};

    #[test]
    fn every_word_is_listed_once_with_both_counts() {
        let table = |text: &str| count_all(Mode::Words, [text.as_bytes()]).unwrap();
        let (one, other) = (table("a b b d"), table("b c d e"));
        let mut found = Vec::new();
        one.for_each_with(&other, |word, counts| found.push((word[0], counts)));
        assert_eq!(found, [(b'a', [1, 0]), (b'b', [2, 1]), (b'c', [0, 1]), (b'd', [1, 1]), (b'e', [0, 1])]);
        one.for_each_with(&table(""), |_, counts| assert_eq!(counts[1], 0));
    }

    #[test]
    fn every_word_is_listed_once_with_the_tables_that_have_it() {
        let tables = ["a b b", "", "b c", "c"].map(|text| count_all(Mode::Words, [text.as_bytes()]).unwrap());
        let mut found = Vec::new();
        let Ok(()) = super::Table::for_each_across::<super::Infallible>(&tables, |word, counts| {
            found.push((word[0], counts.to_vec()));
            Ok(())
        });
        assert_eq!(found, [(b'a', vec![(0, 1)]), (b'b', vec![(0, 2), (2, 1)]), (b'c', vec![(2, 1), (3, 1)])]);
    }
}
