//! N-gram counting. The result is an ordinary table whose entries are space-separated words.
//!
//! An n-gram that spans a cut is counted when the two pieces are joined. For that, a piece keeps its first and last n
//! − 1 closed words as well as its open text ([`Edges`]). Neither side alone holds an n-gram, so `last` of one piece
//! and `first` of the next yield exactly the n-grams that neither has counted.
//!
//! A word hyphenated at a line end counts as two words here. No n-gram crosses a [record boundary](Mode::has_records).

mod interner;
mod lexicon;
mod local;
mod packing;
mod partitions;
mod slots;
mod tally;
mod window;

use crate::codec::{self, DecodeError, Decoder};
use crate::cut::is_ascii_space;
use crate::edges::{CountError, Edges};
use crate::mode::Mode;
use crate::table::{Table, Totals};
use base::limits;
use serde::{Deserialize, Serialize};
use tally::Tally;
use window::{Listener, Scanner};

pub use lexicon::{BREAK, Lexicon, WordIds};
pub use local::{NgramEdgeMerger, NgramThreadCounter};
pub use partitions::{Blocks, NgramPartitions, NgramStats};

/// The number of words in an n-gram, from 2 to [`NgramLength::MAX`]. Single words have their own counter.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "u8", into = "u8")]
pub struct NgramLength(u8);

impl NgramLength {
    /// The longest supported n-gram.
    pub const MAX: u8 = 5;

    /// Returns `None` if `words` is out of range.
    pub fn new(words: u8) -> Option<NgramLength> {
        (2..=NgramLength::MAX).contains(&words).then_some(NgramLength(words))
    }

    /// Returns the number of words.
    pub fn get(self) -> u8 {
        self.0
    }
}

// Job ids are hashed from this output, so the name in it must not change.
impl std::fmt::Debug for NgramLength {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("SequenceLength").field(&self.0).finish()
    }
}

impl From<NgramLength> for u8 {
    fn from(length: NgramLength) -> u8 {
        length.0
    }
}

impl TryFrom<u8> for NgramLength {
    type Error = &'static str;

    fn try_from(words: u8) -> Result<NgramLength, &'static str> {
        NgramLength::new(words).ok_or("a sequence has 2 to 5 words")
    }
}

/// The open text and outermost words of a piece. They depend only on its bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NgramEdges {
    text: Edges,
    words: Border,
}

/// The first and last n − 1 closed words of a piece. If it has fewer, both lists hold all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Border {
    first: Vec<Vec<u8>>,
    last: Vec<Vec<u8>>,
    /// The piece has a record boundary. The lists then hold only words of its first and last record.
    has_boundary: bool,
}

impl NgramEdges {
    fn empty() -> NgramEdges {
        NgramEdges { text: Edges::Open(Vec::new()), words: Border::default() }
    }

    /// Counts a piece, cut anywhere.
    fn of<L: Listener>(piece: &[u8], scanner: &mut Scanner<L>) -> Result<NgramEdges, CountError> {
        let (text, closed) = Edges::of(scanner.mode, piece)?;
        let words = scanner.count(closed);
        scanner.check()?;
        Ok(NgramEdges { text, words })
    }

    /// Appends `next`, and counts the n-grams that span the joint.
    fn join<L: Listener>(self, next: NgramEdges, scanner: &mut Scanner<L>) -> Result<NgramEdges, CountError> {
        let mut words = self.words;
        let text = self.text.join(scanner.mode, next.text, |closed| {
            let between = scanner.count(closed);
            words = scanner.link(std::mem::take(&mut words), between);
        })?;
        Ok(NgramEdges { text, words: scanner.link(words, next.words) })
    }

    /// Counts the outer edges of a complete text.
    fn close<L: Listener>(self, scanner: &mut Scanner<L>) {
        let (head, tail) = match self.text {
            Edges::Open(open) => (open, Vec::new()),
            Edges::Cut { head, tail } => (head, tail),
        };
        let (before, after) = (scanner.count(&head), scanner.count(&tail));
        let words = scanner.link(before, self.words);
        scanner.link(words, after);
    }

    /// Encodes the edges, with a header that names the mode.
    pub fn encode(&self, mode: Mode) -> Vec<u8> {
        let mut out = self.text.encode(mode);
        for words in [&self.words.first, &self.words.last] {
            codec::put_varint(&mut out, words.len() as u64);
            for word in words {
                codec::put_varint(&mut out, word.len() as u64);
                out.extend_from_slice(word);
            }
        }
        if mode.has_records() {
            out.push(self.words.has_boundary.into());
        }
        out
    }

    /// Decodes and validates the edges of a count of n-grams of this length.
    pub fn decode(length: NgramLength, bytes: &[u8]) -> Result<(Mode, NgramEdges), DecodeError> {
        let (mode, text, rest) = Edges::decode(bytes)?;
        let border = usize::from(length.0 - 1);
        let mut decoder = Decoder::new(rest);
        let mut words = || {
            let count = decoder.length("border", border)?;
            let mut word = || {
                let bytes = decoder.length("word", limits::WORD_BYTES_MAX)?;
                let word = decoder.take(bytes, "word")?;
                // A word may start with spaces or tabs that carry a combining mark. Any other whitespace would make
                // n-grams ambiguous.
                let spaces = word.iter().take_while(|byte| matches!(byte, b' ' | b'\t')).count();
                let is_word = spaces < word.len() && !word[spaces..].iter().any(|&byte| is_ascii_space(byte));
                if is_word { Ok(word.to_vec()) } else { Err(DecodeError::NotCanonical) }
            };
            (0..count).map(|_| word()).collect::<Result<Vec<_>, DecodeError>>()
        };
        let (first, last) = (words()?, words()?);
        let has_boundary = mode.has_records() && decoder.length("boundary", 1)? == 1;
        let are_of_one_record = first.len() == last.len() && (first.len() == border || first == last);
        let words = Border { first, last, has_boundary };
        let is_canonical = (has_boundary || are_of_one_record)
            && (words == Border::default() || matches!(text, Edges::Cut { .. }));
        match decoder.rest().len() {
            0 if is_canonical => Ok((mode, NgramEdges { text, words })),
            0 => Err(DecodeError::NotCanonical),
            more => Err(DecodeError::TrailingBytes(more)),
        }
    }
}

/// Counts the n-grams of a text, or part of one, from consecutive pieces.
#[derive(Debug)]
pub struct NgramCounter {
    edges: NgramEdges,
    tally: Tally,
}

impl NgramCounter {
    /// Creates a counter. Whenever its buffers exceed about `bytes_max`, it compacts them into a much smaller sorted
    /// table. This does not affect the result.
    pub fn new(mode: Mode, length: NgramLength, bytes_max: usize) -> NgramCounter {
        NgramCounter { edges: NgramEdges::empty(), tally: Tally::new(mode, length, bytes_max) }
    }

    /// Counts the next piece, cut anywhere.
    pub fn count(&mut self, piece: &[u8]) -> Result<(), CountError> {
        let next = NgramEdges::of(piece, &mut self.tally.scanner)?;
        self.join(next)
    }

    /// Counts a complete text apart from all else, and returns its own totals. For short texts, that is faster than merging tables.
    pub fn add_text(&mut self, text: &[u8]) -> Result<Totals, CountError> {
        let totals = self.tally.add_text(text);
        self.tally.check().map(|()| totals)
    }

    /// Appends a piece that was counted elsewhere, counting only the n-grams that span the joint.
    pub fn join(&mut self, next: NgramEdges) -> Result<(), CountError> {
        let edges = std::mem::replace(&mut self.edges, NgramEdges::empty());
        self.edges = edges.join(next, &mut self.tally.scanner)?;
        self.tally.check()
    }

    /// Returns the table and the open edges, for a text that may continue at either end.
    pub fn finish(self) -> (Table, NgramEdges) {
        (self.tally.into_table(), self.edges)
    }

    /// Treats the text as complete, and returns its table.
    pub fn close(mut self) -> Result<Table, CountError> {
        self.edges.close(&mut self.tally.scanner);
        self.tally.check()?;
        Ok(self.tally.into_table())
    }
}
