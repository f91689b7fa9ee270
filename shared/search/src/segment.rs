//! Splits a stream of text into overlapping segments, so that each can be searched without its neighbours.

mod margins;

pub use margins::{Margin, PieceSegmenter};

use crate::query::Query;
use crate::tokens::with_words;
use base::limits;
use serde::{Deserialize, Serialize};
use std::ops::Range;
use words::{CountError, Mode, is_cut};

/// The size of the context around a hit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Span {
    /// The number of words before the hit.
    pub left: usize,
    /// The number of words after the hit.
    pub right: usize,
}

/// A part of a text that can be searched by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Segment {
    text: Vec<u8>,
    /// The segment without its overlap. Hits that start here belong to it.
    pub(crate) own: Range<usize>,
    /// The offset of `text` in the whole text.
    offset: u64,
    number: u64,
}

impl Segment {
    /// Returns its index among the text's segments, starting at 0.
    pub fn number(&self) -> u64 {
        self.number
    }

    /// Returns the segment without its overlap. These slices partition the text at word boundaries.
    pub fn own(&self) -> &[u8] {
        &self.text[self.own.clone()]
    }

    /// Returns the overlap after [`own`](Segment::own).
    pub fn following(&self) -> &[u8] {
        &self.text[self.own.end..]
    }

    /// Returns the offset of [`own`](Segment::own) in the whole text.
    pub fn start(&self) -> u64 {
        self.position(self.own.start)
    }

    /// Wraps a complete text, without a copy.
    pub fn whole(text: Vec<u8>) -> Segment {
        Segment { own: 0..text.len(), text, offset: 0, number: 0 }
    }

    /// Gives the buffer back.
    pub fn into_text(self) -> Vec<u8> {
        self.text
    }

    pub(crate) fn text(&self) -> &[u8] {
        &self.text
    }

    /// Converts an offset in the segment to an offset in the whole text.
    pub(crate) fn position(&self, at: usize) -> u64 {
        self.offset + at as u64
    }
}

/// Turns arbitrary pieces of a text into segments, emitting each as soon as its right context is available.
#[derive(Debug)]
pub struct Segmenter {
    mode: Mode,
    left: usize,
    /// The number of words needed after a hit's first word, including the rest of the phrase.
    right: usize,
    text: Vec<u8>,
    /// The length of the prefix of `text` that earlier segments own.
    done: usize,
    /// The last safe cut up to `looked_at`, or 0 if there is none.
    cut: usize,
    looked_at: usize,
    offset: u64,
    given_out: u64,
}

impl Segmenter {
    /// Starts at the beginning of a text. `span` must cover the context that the search will use.
    pub fn new(query: &Query, span: Span) -> Segmenter {
        Segmenter::from_position(query, span, 0)
    }

    /// Starts at a byte offset in a text. A word that spans the offset is treated as starting there.
    pub fn from_position(query: &Query, span: Span, position: u64) -> Segmenter {
        Segmenter {
            mode: query.mode(),
            left: span.left.max(query.reach()),
            right: query.words() - 1 + span.right.max(query.reach()),
            text: Vec::new(),
            done: 0,
            cut: 0,
            looked_at: 0,
            offset: position,
            given_out: 0,
        }
    }

    /// Appends a piece, and returns a segment if one is complete. Like a count, this fails if the text runs too long
    /// without a safe cut.
    pub fn push(&mut self, piece: &[u8]) -> Result<Option<Segment>, CountError> {
        let cut = self.append(piece);
        let own_end = cut.and_then(|cut| with_words(self.mode, &self.text, cut, self.right));
        let Some(own_end) = own_end.filter(|end| *end > self.done) else {
            return self.check_open_end().map(|()| None);
        };
        let next = with_words(self.mode, &self.text, own_end, self.left).unwrap_or(0);
        let mut rest = Vec::with_capacity(self.text.len() - next + piece.len());
        rest.extend_from_slice(&self.text[next..]);
        let mut text = std::mem::replace(&mut self.text, rest);
        text.truncate(self.cut);
        let segment = Segment { text, own: self.done..own_end, offset: self.offset, number: self.given_out };
        self.offset += next as u64;
        self.given_out += 1;
        (self.done, self.cut, self.looked_at) = (own_end - next, self.cut - next, self.looked_at - next);
        Ok(Some(segment))
    }

    /// Returns the last safe cut that the piece adds.
    fn append(&mut self, piece: &[u8]) -> Option<usize> {
        self.text.extend_from_slice(piece);
        // Check the previous end again, since a cut depends on the byte after it.
        let new = self.looked_at.max(self.done + 1)..=self.text.len();
        let cut = new.rev().find(|at| is_cut(self.mode, &self.text, *at));
        (self.cut, self.looked_at) = (cut.unwrap_or(self.cut), self.text.len());
        cut
    }

    fn check_open_end(&self) -> Result<(), CountError> {
        let max = limits::OPEN_EDGE_BYTES_MAX;
        let is_open = self.text.len() - self.cut.max(self.done) > max;
        if is_open { Err(CountError::Uncut { mode: self.mode, max }) } else { Ok(()) }
    }

    /// Appends the last piece, and returns all that is left as one segment. Fails like [`Segmenter::push`].
    pub fn finish_with(mut self, piece: &[u8]) -> Result<Segment, CountError> {
        self.append(piece);
        self.check_open_end().map(|()| self.finish())
    }

    /// Returns the last segment, whose own text may be empty.
    pub fn finish(self) -> Segment {
        let own = self.done..self.text.len();
        Segment { text: self.text, own, offset: self.offset, number: self.given_out }
    }
}
