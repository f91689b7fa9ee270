//! The texts of a group's rows, after an index of their serials and lengths.

use crate::Malformed;
use crate::varint::{Reader, Writer};
use std::ops::Range;

/// Follows each row. No word continues across it, and in the usual word rules no phrase.
pub const ROW_END: &[u8] = &[base::RECORD_BOUNDARY, b'\n'];

/// The last bytes of a hyphen, a soft hyphen and U+2010.
const HYPHEN_ENDS: [u8; 3] = [b'-', 0xad, 0x90];

#[derive(Clone, Debug)]
pub struct Texts<'a> {
    /// Each row's serial, less the group's first. They rise.
    pub offsets: Vec<u32>,
    /// The positions of the rows in which a line may end with a hyphen. Each must be counted alone, because such a word is rejoined only
    /// if its own text has it elsewhere.
    pub hyphenated: Vec<u32>,
    /// Where each row begins in the body, and at last the body's length.
    starts: Vec<usize>,
    body: &'a [u8],
}

impl<'a> Texts<'a> {
    pub fn decode(bytes: &'a [u8]) -> Result<Texts<'a>, Malformed> {
        let mut reader = Reader::new(bytes)?;
        let offsets = reader.runs()?;
        let hyphenated = reader.runs()?;

        let mut starts = Vec::with_capacity(offsets.len() + 1);
        let mut start = 0usize;
        for _ in 0..offsets.len() {
            starts.push(start);
            start = start.saturating_add(reader.small()? as usize).saturating_add(ROW_END.len());
        }
        starts.push(start);

        let is_valid =
            start == reader.0.len() && hyphenated.iter().all(|row| (*row as usize) < offsets.len());
        if is_valid { Ok(Texts { offsets, hyphenated, starts, body: reader.0 }) } else { Err(Malformed) }
    }

    pub fn len(&self) -> usize {
        self.offsets.len()
    }

    pub fn is_empty(&self) -> bool {
        self.offsets.is_empty()
    }

    pub fn position_of(&self, offset: u32) -> Option<usize> {
        self.offsets.binary_search(&offset).ok()
    }

    #[inline]
    pub fn row(&self, position: usize) -> &'a [u8] {
        &self.body[self.starts[position]..self.starts[position + 1] - ROW_END.len()]
    }

    /// These rows, each with its [`ROW_END`].
    #[inline]
    pub fn rows(&self, positions: Range<usize>) -> &'a [u8] {
        &self.body[self.starts[positions.start]..self.starts[positions.end]]
    }
}

#[derive(Clone, Debug, Default)]
pub struct TextsWriter {
    offsets: Vec<u32>,
    hyphenated: Vec<u32>,
    lengths: Vec<u32>,
    body: Vec<u8>,
}

impl TextsWriter {
    pub fn bytes(&self) -> usize {
        self.body.len()
    }

    pub fn push(&mut self, offset: u32, text: &[u8]) {
        let ends_with_hyphen = |end: usize| {
            let line = text[..end].strip_suffix(b"\r").unwrap_or(&text[..end]);
            line.last().is_some_and(|last| HYPHEN_ENDS.contains(last))
        };
        if memchr::memchr_iter(b'\n', text).any(ends_with_hyphen) {
            self.hyphenated.push(self.offsets.len() as u32);
        }

        self.offsets.push(offset);
        self.lengths.push(text.len() as u32);
        self.body.extend_from_slice(text);
        self.body.extend_from_slice(ROW_END);
    }

    /// Encodes its rows, and begins anew.
    pub fn take(&mut self) -> Vec<u8> {
        let mut out = Writer::new();
        out.0.reserve(self.body.len() + 2 * self.lengths.len() + 64);
        out.runs(&std::mem::take(&mut self.offsets));
        out.runs(&std::mem::take(&mut self.hyphenated));
        for length in self.lengths.drain(..) {
            out.number(length.into());
        }
        out.0.extend_from_slice(&self.body);
        self.body.clear();
        out.0
    }
}
