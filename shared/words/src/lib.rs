//! Fast, exact word and n-gram counting. A text can be cut anywhere, counted in pieces and merged again. No IO.
//!
//! ```
//! use words::{Mode, Partial, Summary};
//!
//! // The cut falls inside "raft", so neither piece contains the whole word.
//! let one = Partial::of(Mode::Unicode, b"The boat\nand the ra")?;
//! let other = Partial::of(Mode::Unicode, b"ft.\nTHE END\n")?;
//!
//! let table = one.join(other)?.close();
//! assert_eq!((table.totals().total, table.totals().unique), (7, 5));
//!
//! let summary = Summary::of(&table, 1);
//! assert_eq!((summary.top[0].prefix.as_slice(), summary.top[0].count), (&b"the"[..], 3));
//! # Ok::<(), words::CountError>(())
//! ```
//!
//! The example `count_file` does this with a file of any size. Within one process, [`count_all`] is faster, as is one
//! [`ThreadCounter`] per thread. [`NgramCounter`] counts n-grams.
//!
//! # What a word is
//!
//! Each count uses one of four tokenization rules ([`Mode`]). The last three have third-party reference implementations.
//!
//! - `words`: the words of `unicode`, normalised so that words that look the same are the same. They are composed
//!   (NFC), apostrophes and ligatures are unified, and invisible characters are removed (see `normalise`). A word
//!   hyphenated at a line end is rejoined if it occurs elsewhere in the text (see `hyphens`). Languages written
//!   without spaces are segmented with dictionaries (see `unspaced`). `H₂O` is one word, a note mark is none (see
//!   `formulas`), and `_very_` is `very`. [`WordOptions`] adds further rules.
//! - `unicode`: the UAX #29 word segments that contain a letter or a number (Alphabetic, or category N), lower-cased
//!   with Unicode's full mapping. So `can't`, `3,4` and `e.g` are words, `___` and `-` are not, and every ideograph
//!   is a word. This follows the standard exactly; the `unicode-segmentation` crate agrees, except where a zero width
//!   joiner precedes a pictograph (see `segment`).
//! - `whitespace`: the text is split at White_Space characters, and lower-cased in the same way.
//! - `ascii`: the text is split at the bytes 09 to 0D and 20, and only `A` to `Z` are lower-cased. No encoding is assumed.
//!
//! All modes but `ascii` decode the input as UTF-8, replacing each invalid sequence with U+FFFD. Only `words`
//! normalises: in the others, `é` and `e` with a combining accent are different words. Character properties are those
//! of [`UNICODE_VERSION`], not the compiler's, so members built with different compilers agree. A table of another
//! Unicode version can be read, but only merged with tables of that version.
//!
//! # Why cuts are safe
//!
//! A text is cut into chunks, which different threads or machines count. Every mode has a word boundary after a line
//! feed, and between a space and an ASCII letter or digit, whatever the context. These positions are *safe cuts*. The
//! text between two of them is *closed*: it can be counted in isolation. [`Chunker`] uses safe cuts whenever it can.
//!
//! If there is none, a chunk ends when it is full. The bytes before a chunk's first safe cut and after its last one
//! are its open [`Edges`], and are counted once they are joined with the neighbour's edge. More than
//! `OPEN_EDGE_BYTES_MAX` bytes without a safe cut are an error, regardless of where the chunks end.
//!
//! # How partials merge
//!
//! A [`Partial`] holds a piece's edges and the [`Table`] of its closed text. Both depend only on the bytes of the
//! piece, so joining is associative and every member computes the same bytes, however the text was split. Once a
//! document is complete, [`Partial::close`] counts its two outer edges. Tables of documents merge in any order, and a
//! [`Summary`] takes one pass over the result.

#![warn(missing_docs)]

mod codec;
mod compounds;
mod cut;
pub mod dictionary_file;
mod edges;
mod engine;
mod extract;
mod formulas;
mod hyphens;
mod ideographs;
mod letters;
mod local;
mod merge;
mod mode;
mod ngrams;
mod normalise;
mod offsets;
mod options;
mod overview;
mod padded;
mod partial;
mod reader;
#[cfg(any(test, feature = "references"))]
pub mod reference;
mod report;
pub mod sample;
mod seek;
mod segment;
mod social;
mod summary;
mod table;
mod tokens;
mod top;
mod unicode;
mod unspaced;

pub use codec::{DecodeError, ENCODING_VERSION};
pub use cut::{Chunker, is_cut, safe_cut};
pub use edges::{CountError, Edges};
pub use engine::{
    CharacterCounts, Collection, InstructionSet, Pool, Probe, SINGLE_THREAD, Sums, Task, Tokenizer, Unsorted,
    WordCounts, WordMap, count_by, next_hidden, skip_to_probes,
};
pub use extract::{Extract, TextWords};
pub use hyphens::{HyphenatedWords, hyphenated_words, is_pair};
pub use letters::{LetterCount, Letters};
pub use local::{EdgeMerger, ThreadCounter, count_all};
pub use merge::{Merge, Stream, WordRange};
pub use mode::{Mode, ParseModeError, UNICODE_VERSION, UnicodeVersion};
pub use ngrams::{
    BREAK, Blocks, Lexicon, NgramCounter, NgramEdgeMerger, NgramEdges, NgramLength, NgramPartitions,
    NgramStats, NgramThreadCounter, WordIds,
};
pub use offsets::{PLACEHOLDERS, as_counted, for_each_token, prefix_as_counted};
pub use options::WordOptions;
pub use overview::{Overview, OverviewBuilder};
pub use partial::Partial;
pub use reader::{Cursor, TableReader};
pub use report::{CSV_HEADER, CountReport, ReportDocument, ReportWord, ReportWorker, put_csv_line};
pub use seek::{Sought, TABLE_HEADER_BYTES, seek};
pub use summary::{Summary, SummaryBuilder, SummaryWord};
pub use table::{Entry, Table, TableWriter, Totals, is_landmark};
pub use top::{ByCount, CountedWord, Top};
pub use unicode::lowercase_of;
pub use unspaced::{lacks_dictionaries, load_dictionaries};

#[cfg(test)]
mod tests;

#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
