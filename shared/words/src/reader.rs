//! Table readers: [`Cursor`] for a validated table in memory, [`TableReader`] for untrusted bytes that arrive in blocks.

use super::codec::{self, DecodeError, Decoder, EncodedEntry, Kind};
use super::mode::{Mode, Rules};
use super::padded::PaddedWord;
use super::table::{Entry, Totals, is_restart};
use base::limits;

/// The section of the table being read.
#[derive(Clone, Debug)]
enum Stage {
    Header,
    Entries,
    End(Totals),
}

/// The state needed to decode and validate the next entry.
#[derive(Clone, Debug)]
struct Position {
    stage: Stage,
    rules: Option<Rules>,
    word: PaddedWord,
    count: u64,
    offset: u64,
    entry_offset: u64,
    /// A reader that starts in the middle cannot check the totals.
    sums: Option<(u64, u64)>,
}

impl Position {
    fn new() -> Position {
        Position {
            stage: Stage::Header,
            rules: None,
            word: PaddedWord::new(),
            count: 0,
            offset: 0,
            entry_offset: 0,
            sums: Some((0, 0)),
        }
    }

    /// Reads the next entry at the front of `input`. Returns the bytes used and whether there was an entry;
    /// changes nothing if `input` ends before that is known.
    #[inline]
    fn step(&mut self, input: &[u8]) -> Result<(usize, bool), DecodeError> {
        match self.stage {
            Stage::Header => return self.header(input),
            Stage::Entries => {}
            Stage::End(_) => return Ok((0, false)),
        }

        let mut decoder = Decoder::new(input);
        let entry = decoder.entry()?;
        let found = entry.is_some();
        match entry {
            Some(entry) => self.entry(&entry)?,
            None => self.totals(&mut decoder)?,
        }
        let used = input.len() - decoder.rest().len();
        self.offset += used as u64;
        Ok((used, found))
    }

    /// The first step.
    #[cold]
    fn header(&mut self, input: &[u8]) -> Result<(usize, bool), DecodeError> {
        let mut decoder = Decoder::new(input);
        self.rules = Some(decoder.header(Kind::Table)?);
        self.stage = Stage::Entries;
        self.offset = codec::HEADER_BYTES as u64;
        match self.step(decoder.rest()) {
            Ok((used, found)) => Ok((codec::HEADER_BYTES + used, found)),
            Err(DecodeError::Truncated(_)) => Ok((codec::HEADER_BYTES, false)),
            Err(error) => Err(error),
        }
    }

    #[inline]
    fn entry(&mut self, entry: &EncodedEntry<'_>) -> Result<(), DecodeError> {
        let &EncodedEntry { suffix, from_suffix, shared, count } = entry;
        if count == 0 {
            return Err(DecodeError::NoCount);
        }
        let word_bytes = shared + suffix.len();
        if word_bytes > limits::WORD_BYTES_MAX {
            let (bytes, max) = (word_bytes as u64, limits::WORD_BYTES_MAX);
            return Err(DecodeError::TooLong { what: "word", bytes, max });
        }
        if shared > self.word.bytes().len() {
            return Err(DecodeError::NotCanonical);
        }
        let before = &self.word.bytes()[shared..];
        let replaced = self.word.block_at(shared)[0];
        let could_share_more = (replaced == suffix[0]) & !before.is_empty();
        let ascends = if could_share_more { before < suffix } else { replaced <= suffix[0] };
        if !ascends {
            return Err(DecodeError::Order);
        }
        self.word.replace_end(shared, from_suffix, suffix.len());
        let is_canonical = if is_restart(&self.word) { shared == 0 } else { !could_share_more };
        if !is_canonical {
            return Err(DecodeError::NotCanonical);
        }
        if let Some((unique, total)) = &mut self.sums {
            *unique += 1;
            // Saturate, as the writer does: merged tables may hold arbitrary counts.
            *total = total.saturating_add(count);
        }
        (self.count, self.entry_offset) = (count, self.offset);
        Ok(())
    }

    fn totals(&mut self, decoder: &mut Decoder<'_>) -> Result<(), DecodeError> {
        let mut next = || decoder.varint("totals");
        let (unique, total, bytes, lines) = (next()?, next()?, next()?, next()?);
        if self.sums.is_some_and(|sums| sums != (unique, total)) {
            return Err(DecodeError::Totals);
        }
        self.stage = Stage::End(Totals { total, unique, bytes, lines });
        Ok(())
    }
}

/// A position in an in-memory table, which is already validated. Call [`Cursor::next_entry`] until it returns `None`.
///
/// It is not an `Iterator`, because each word is borrowed from the cursor. [`Table::iter`](crate::Table::iter) is one.
#[derive(Clone, Debug)]
pub struct Cursor<'a> {
    table: &'a [u8],
    entries: Decoder<'a>,
    word: PaddedWord,
    count: u64,
    offset: u64,
}

impl<'a> Cursor<'a> {
    /// `table` must have been written or validated by this crate.
    pub(super) fn over_checked(table: &'a [u8]) -> Cursor<'a> {
        let entries = Decoder::new(&table[codec::HEADER_BYTES..]);
        Cursor { table, entries, word: PaddedWord::new(), count: 0, offset: 0 }
    }

    /// Moves on to the next word, if there is one.
    pub fn advance(&mut self) -> bool {
        let here = self.entries.clone();
        let Some(entry) = self.entries.entry().expect("a table is checked when it is made") else {
            self.entries = here;
            return false;
        };
        self.word.replace_end(entry.shared, entry.from_suffix, entry.suffix.len());
        (self.count, self.offset) = (entry.count, (self.table.len() - here.rest().len()) as u64);
        true
    }

    pub(super) fn word(&self) -> &[u8] {
        self.word.bytes()
    }

    pub(super) fn halves(&self) -> [u128; 2] {
        self.word.halves()
    }

    pub(super) fn count(&self) -> u64 {
        self.count
    }

    /// The next word, if there is one.
    pub fn next_entry(&mut self) -> Option<Entry<'_>> {
        self.advance().then(|| Entry { word: self.word.bytes(), count: self.count, offset: self.offset })
    }
}

impl Position {
    #[inline]
    fn as_entry(&self) -> Entry<'_> {
        Entry { word: self.word.bytes(), count: self.count, offset: self.entry_offset }
    }
}

/// Reads a table that arrives in arbitrary blocks, buffering one block and one word.
///
/// [`push`](TableReader::push) a block, drain it with [`next_entry`](TableReader::next_entry), and repeat. Finally,
/// [`finish`](TableReader::finish) checks that the table was complete.
#[derive(Debug)]
pub struct TableReader {
    buffer: Vec<u8>,
    used: usize,
    position: Position,
}

impl Default for TableReader {
    fn default() -> TableReader {
        TableReader::new()
    }
}

impl TableReader {
    /// Creates a reader at the start of a table.
    pub fn new() -> TableReader {
        TableReader { buffer: Vec::new(), used: 0, position: Position::new() }
    }

    /// Creates a reader at `offset`, which must be the entry of a landmark or of a word that a summary truncates.
    pub fn resume_at(offset: u64) -> TableReader {
        let position = Position { stage: Stage::Entries, offset, sums: None, ..Position::new() };
        TableReader { buffer: Vec::new(), used: 0, position }
    }

    /// Appends the next block.
    pub fn push(&mut self, block: &[u8]) {
        self.buffer.drain(..self.used);
        self.used = 0;
        self.buffer.extend_from_slice(block);
    }

    /// Returns the next entry, or `None` if another block is needed or the table has ended.
    pub fn next_entry(&mut self) -> Result<Option<Entry<'_>>, DecodeError> {
        Ok(self.advance()?.then(|| self.position.as_entry()))
    }

    /// Moves to the next entry. Returns false if another block is needed or the table has ended.
    #[inline]
    pub fn advance(&mut self) -> Result<bool, DecodeError> {
        match self.position.step(&self.buffer[self.used..]) {
            Ok((used, found)) => {
                self.used += used;
                Ok(found)
            }
            Err(DecodeError::Truncated(_)) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// The word that was read last.
    #[inline]
    pub fn entry(&self) -> Entry<'_> {
        self.position.as_entry()
    }

    /// That word's [prefix](crate::Stream::prefix).
    #[inline]
    pub fn prefix(&self) -> [u128; 2] {
        self.position.word.halves()
    }

    /// Whether all pushed bytes have been read.
    pub fn is_drained(&self) -> bool {
        self.used == self.buffer.len()
    }

    /// Returns the table's mode, once the header has been read.
    pub fn mode(&self) -> Option<Mode> {
        self.position.rules.map(|rules| rules.mode)
    }

    /// Whether the end of the table has been read.
    pub fn is_finished(&self) -> bool {
        matches!(self.position.stage, Stage::End(_))
    }

    /// Returns the table's totals. Fails if the table is truncated or has trailing bytes.
    pub fn finish(&self) -> Result<Totals, DecodeError> {
        match (&self.position.stage, self.buffer.len() - self.used) {
            (Stage::End(totals), 0) => Ok(*totals),
            (Stage::End(_), more) => Err(DecodeError::TrailingBytes(more)),
            _ => Err(DecodeError::Truncated("table")),
        }
    }

    /// Validates a complete table.
    pub(super) fn check(bytes: &[u8]) -> Result<(Rules, Totals), DecodeError> {
        let mut position = Position::new();
        let mut rest = bytes;
        loop {
            let (used, found) = position.step(rest)?;
            rest = &rest[used..];
            match (&position.stage, position.rules, found) {
                (_, _, true) => {}
                (Stage::End(_), _, _) if !rest.is_empty() => {
                    return Err(DecodeError::TrailingBytes(rest.len()));
                }
                (Stage::End(totals), Some(rules), _) => return Ok((rules, *totals)),
                _ => return Err(DecodeError::Truncated("table")),
            }
        }
    }
}
