//! Searches texts for words and phrases, without an index: concordances, collocates and hit positions. No IO.
//!
//! ```
//! use search::{Collocates, Query, Span, Segmenter};
//! use words::Mode;
//!
//! let query = Query::new(Mode::Words, "sea*")?;
//! let window = Span { left: 1, right: 1 };
//! let mut collocates = Collocates::default();
//! let mut segmenter = Segmenter::new(&query, window);
//! // A text arrives in pieces that may be cut anywhere.
//! for piece in ["The deep s", "ea, and the dee", "p seas."] {
//!     for segment in segmenter.push(piece.as_bytes())? {
//!         collocates.search(&query, &segment, window);
//!     }
//! }
//! collocates.search(&query, &segmenter.finish(), window);
//! assert_eq!(collocates.into_words(), [(b"and".to_vec(), [0, 1]), (b"deep".to_vec(), [2, 0])]);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # How it is fast and exact
//!
//! The `words` crate defines what a word is, but tokenizing is much slower than scanning for bytes. A [`Query`]
//! therefore has a prefilter: a literal that every hit must contain, found by a vectorised scan (see `needle`). Only
//! the text around each candidate is tokenized (see `tokens`), as is the text around characters that can hide a
//! match, such as soft hyphens.
//!
//! # How results merge
//!
//! [`Segmenter`] splits a text at word boundaries into segments that overlap by as much context as a hit can need.
//! Segments can be searched independently, on any thread. A hit belongs to the segment in which it starts, so the
//! results add up.

#![warn(missing_docs)]

pub mod collation;
mod collocates;
mod concordance;
mod counter;
mod hits;
mod needle;
mod pattern;
mod positions;
mod query;
mod reader;
mod sample;
mod segment;
mod tokens;

pub use collocates::Collocates;
pub use concordance::{Concordance, ConcordanceLine, ConcordanceRequest, ParseSortError, Sort, SortKey};
pub use counter::{Counter, Pool, Sizes};
pub use hits::{Hit, for_each_hit, for_each_hit_of_any};
pub use pattern::WordTest;
pub use positions::HitPositions;
pub use query::{Query, QueryError};
pub use reader::Reader;
pub use sample::{Candidates, Sampling};
pub use segment::{Margin, PieceSegmenter, Segment, Segmenter, Span};

#[cfg(test)]
mod tests;

#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
