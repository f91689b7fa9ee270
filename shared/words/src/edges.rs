//! The open edges of a piece: the bytes at each end that cannot be counted until the neighbouring piece is known.

use super::codec::{self, DecodeError, Decoder, Kind};
use super::cut::{LOOK_BACK, first_cut, is_cut, last_cut};
use super::mode::{Mode, Rules};
use base::limits;

/// An error that ends a count.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CountError {
    /// The text runs too long without a safe cut.
    #[error(
        "the text has a stretch of more than {max} bytes without a place to cut it in: {}; \
         put line ends into it, or leave it out", where_cuts_are(*mode)
    )]
    Uncut {
        /// The mode, which determines the safe cuts.
        mode: Mode,
        /// The limit in bytes.
        max: usize,
    },
    /// A word is too long to be part of an n-gram.
    #[error(
        "the text has a word of more than {max} bytes, which is too long for a count of phrases; leave it out"
    )]
    LongWord {
        /// The limit in bytes.
        max: usize,
    },
    /// Partials of two different modes were joined.
    #[error("partials of the modes {0} and {1} cannot be joined")]
    Modes(Mode, Mode),
}

const fn where_cuts_are(mode: Mode) -> &'static str {
    match mode {
        Mode::Unicode | Mode::Words | Mode::WordsWith(_) => {
            "no line end, and no space before an ASCII letter or digit"
        }
        Mode::Whitespace | Mode::Ascii => "no ASCII white space",
    }
}

/// The uncounted ends of a piece. They depend only on its bytes, not on the joins that produced it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Edges {
    /// A piece without a safe cut, perhaps empty.
    Open(Vec<u8>),
    /// A piece with at least one safe cut.
    Cut {
        /// The bytes before the first safe cut. Never empty.
        head: Vec<u8>,
        /// The bytes after the last safe cut.
        tail: Vec<u8>,
    },
}

impl Edges {
    /// The edges of a piece, and the closed text between them.
    pub(super) fn of(mode: Mode, piece: &[u8]) -> Result<(Edges, &[u8]), CountError> {
        let Some(first) = first_cut(mode, piece) else {
            check_length(mode, piece.len())?;
            return Ok((Edges::Open(piece.to_vec()), &[]));
        };
        let last = last_cut(mode, piece).unwrap_or(first);
        check_stretches(mode, piece)?;
        let edges = Edges::Cut { head: piece[..first].to_vec(), tail: piece[last..].to_vec() };
        Ok((edges, &piece[first..last]))
    }

    /// Returns the number of uncounted bytes.
    pub fn bytes(&self) -> usize {
        match self {
            Edges::Open(open) => open.len(),
            Edges::Cut { head, tail } => head.len() + tail.len(),
        }
    }

    /// Appends `next`, and passes any text that becomes closed to `closed`.
    pub(super) fn join(
        self,
        mode: Mode,
        next: Edges,
        mut closed: impl FnMut(&[u8]),
    ) -> Result<Edges, CountError> {
        Ok(match (self, next) {
            (Edges::Open(empty), edges) | (edges, Edges::Open(empty)) if empty.is_empty() => edges,
            (Edges::Open(left), Edges::Open(right)) => match joint(mode, &left, &right, right.len() + 1) {
                Some((first, last)) => {
                    closed(&right[first..last]);
                    Edges::Cut { head: glue(mode, left, &right[..first])?, tail: right[last..].to_vec() }
                }
                None => Edges::Open(glue(mode, left, &right)?),
            },
            (Edges::Open(left), Edges::Cut { head, tail }) => match joint(mode, &left, &head, head.len()) {
                Some((first, _)) => {
                    closed(&head[first..]);
                    Edges::Cut { head: glue(mode, left, &head[..first])?, tail }
                }
                None => Edges::Cut { head: glue(mode, left, &head)?, tail },
            },
            (Edges::Cut { head, tail }, Edges::Open(right)) => {
                match joint(mode, &behind_cut(&tail), &right, right.len() + 1) {
                    Some((_, last)) => {
                        closed(&glue(mode, tail, &right[..last])?);
                        Edges::Cut { head, tail: right[last..].to_vec() }
                    }
                    None => Edges::Cut { head, tail: glue(mode, tail, &right)? },
                }
            }
            (Edges::Cut { head, tail }, Edges::Cut { head: right, tail: last }) => {
                match joint(mode, &behind_cut(&tail), &right, right.len()) {
                    Some((first, _)) => {
                        closed(&glue(mode, tail, &right[..first])?);
                        closed(&right[first..]);
                    }
                    None => closed(&glue(mode, tail, &right)?),
                }
                Edges::Cut { head, tail: last }
            }
        })
    }

    /// The edges of a whole document are closed by its beginning and its end.
    pub(super) fn close(&self, mut closed: impl FnMut(&[u8])) {
        match self {
            Edges::Open(open) => closed(open),
            Edges::Cut { head, tail } => {
                closed(head);
                closed(tail);
            }
        }
    }

    pub(super) fn encode(&self, mode: Mode) -> Vec<u8> {
        let mut out = codec::header(Kind::Partial, Rules::of_this_build(mode)).to_vec();
        // A head is never empty, so an empty one stands for its absence.
        let ends = match self {
            Edges::Open(open) => [&[], open.as_slice()],
            Edges::Cut { head, tail } => [head.as_slice(), tail],
        };
        for end in ends {
            codec::put_varint(&mut out, end.len() as u64);
            out.extend_from_slice(end);
        }
        out
    }

    /// Decodes and validates edges. Also returns the remaining bytes.
    pub(super) fn decode(bytes: &[u8]) -> Result<(Mode, Edges, &[u8]), DecodeError> {
        let mut decoder = Decoder::new(bytes);
        let Rules { mode, unicode } = decoder.header(Kind::Partial)?;
        codec::check_unicode(unicode)?;
        let (head, tail) = (decoder.open_edge()?.to_vec(), decoder.open_edge()?.to_vec());
        let edges = if head.is_empty() { Edges::Open(tail) } else { Edges::Cut { head, tail } };
        if edges.are_canonical(mode) {
            Ok((mode, edges, decoder.rest()))
        } else {
            Err(DecodeError::NotCanonical)
        }
    }

    /// Whether these are edges as [`of`](Edges::of) would leave them.
    pub(super) fn are_canonical(&self, mode: Mode) -> bool {
        match self {
            Edges::Open(open) => first_cut(mode, open).is_none(),
            Edges::Cut { head, tail } => {
                let at_its_end = match first_cut(mode, head) {
                    Some(at) => at == head.len(),
                    None => (mode == Mode::Unicode || mode.is_words()) && head.last() == Some(&b' '),
                };
                at_its_end && first_cut(mode, tail).is_none()
            }
        }
    }
}

/// Returns the first and last safe cut that appear only when two pieces are joined, at the joint or just after it.
/// Both are offsets into `right`, less than `end`.
fn joint(mode: Mode, left: &[u8], right: &[u8], end: usize) -> Option<(usize, usize)> {
    let before = &left[left.len().saturating_sub(LOOK_BACK + 1)..];
    let around = [before, &right[..right.len().min(LOOK_BACK + 1)]].concat();
    let behind = if mode.is_words() { LOOK_BACK } else { 0 };
    let mut cuts = (0..end.min(behind + 1)).filter(|at| is_cut(mode, &around, before.len() + at));
    let first = cuts.next()?;
    Some((first, cuts.next_back().unwrap_or(first)))
}

/// Returns the end of `tail`, preceded by a line feed that represents the cut before it.
fn behind_cut(tail: &[u8]) -> Vec<u8> {
    [b"\n", &tail[tail.len().saturating_sub(LOOK_BACK + 1)..]].concat()
}

fn glue(mode: Mode, mut left: Vec<u8>, right: &[u8]) -> Result<Vec<u8>, CountError> {
    check_length(mode, left.len() + right.len())?;
    left.extend_from_slice(right);
    Ok(left)
}

fn check_length(mode: Mode, bytes: usize) -> Result<(), CountError> {
    let max = limits::OPEN_EDGE_BYTES_MAX;
    if bytes > max { Err(CountError::Uncut { mode, max }) } else { Ok(()) }
}

/// Enforces the limit between cuts inside a piece too. Otherwise the result would depend on the chunk boundaries.
fn check_stretches(mode: Mode, piece: &[u8]) -> Result<(), CountError> {
    let mut rest = piece;
    while rest.len() > limits::OPEN_EDGE_BYTES_MAX {
        let stretch = first_cut(mode, rest).unwrap_or(rest.len());
        check_length(mode, stretch)?;
        rest = &rest[stretch..];
    }
    Ok(())
}
