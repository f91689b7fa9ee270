//! Searches a text whose pieces are on different machines. Each searches what it has the context for, and passes on the *margins*.

use super::{Segment, Segmenter, Span};
use crate::query::Query;
use crate::tokens::with_words;
use serde::{Deserialize, Serialize};
use std::ops::Range;
use words::{CountError, is_cut};

/// The first length that is tried for a margin.
const HEAD_BYTES: usize = 64;

/// An end of a piece that has not been searched, with the context that the piece has for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Margin {
    offset: u64,
    text: Vec<u8>,
    own: Range<usize>,
    is_open: bool,
}

impl Margin {
    /// Returns where its unsearched part, which may be empty, is in the whole text.
    pub fn unsearched(&self) -> Range<u64> {
        self.offset + self.own.start as u64..self.offset + self.own.end as u64
    }

    /// Whether it has to be joined with the first margin of the next piece.
    pub fn is_open(&self) -> bool {
        self.is_open
    }

    /// Appends the next margin to an open one. Returns `None` if they are not adjacent.
    pub fn join(mut self, mut next: Margin) -> Option<Margin> {
        if next.offset != self.offset + self.text.len() as u64 {
            return None;
        }
        self.own.end = self.text.len() + next.own.end;
        self.text.append(&mut next.text);
        Some(Margin { is_open: next.is_open, ..self })
    }

    /// Makes a margin searchable once it is not open. Returns `None` if it is invalid.
    pub fn into_segment(self) -> Option<Segment> {
        let Margin { offset, text, own, .. } = self;
        text.get(own.clone())?;
        Some(Segment { text, own, offset, number: 0 })
    }
}

/// A [`Segmenter`] for one piece of a text. The piece may begin and end anywhere.
#[derive(Debug)]
pub struct PieceSegmenter {
    segmenter: Segmenter,
    lacks_head: bool,
    margins: Vec<Margin>,
}

impl PieceSegmenter {
    /// Starts a piece at a byte offset in its text.
    pub fn new(query: &Query, span: Span, position: u64) -> PieceSegmenter {
        PieceSegmenter {
            segmenter: Segmenter::from_position(query, span, position),
            lacks_head: position > 0,
            margins: Vec::new(),
        }
    }

    /// Like [`Segmenter::push`].
    pub fn push(&mut self, bytes: &[u8]) -> Result<Option<Segment>, CountError> {
        if !self.lacks_head {
            return self.segmenter.push(bytes);
        }
        self.segmenter.text.extend_from_slice(bytes);
        let Some(head) = self.head() else { return Ok(None) };

        self.lacks_head = false;
        self.segmenter.done = head.own.end;
        self.margins.push(head);
        self.segmenter.push(&[])
    }

    /// The words that lack left context, followed by their right context.
    fn head(&self) -> Option<Margin> {
        let &Segmenter { mode, left, right, ref text, offset, .. } = &self.segmenter;
        let mut end = HEAD_BYTES;
        loop {
            end = (end..=text.len()).find(|at| is_cut(mode, text, *at))?;
            // What precedes the first cut may be the rest of a word.
            if let Some(own_end) = with_words(mode, text, end, right)
                && with_words(mode, text, own_end, left) > Some(0)
            {
                return Some(Margin { offset, text: text[..end].to_vec(), own: 0..own_end, is_open: false });
            }
            end *= 2;
        }
    }

    /// Appends the last bytes of the piece, and returns its remaining segments and its margins.
    pub fn finish(
        mut self,
        bytes: &[u8],
        ends_text: bool,
    ) -> Result<(Vec<Segment>, Vec<Margin>), CountError> {
        if ends_text && !self.lacks_head {
            return Ok((vec![self.segmenter.finish_with(bytes)?], self.margins));
        }

        let mut segments = Vec::from_iter(self.push(bytes)?);
        let rest = self.segmenter.finish();
        if ends_text && !self.lacks_head {
            segments.push(rest);
        } else {
            self.margins.push(Margin {
                offset: rest.offset,
                text: rest.text,
                own: rest.own,
                is_open: !ends_text,
            });
        }
        Ok((segments, self.margins))
    }
}
