//! Takes a question to the machines that hold the texts, instead of bringing the texts to the question.
//!
//! The asker sends a *probe*: words to look up in word tables, or patterns to search for. Each holder [answers](answer) for some
//! runs of text, and the asker joins their *findings*. The answer is the same as that of a [scan](crate::Corpus::scan).

mod lookup;
mod searching;
#[cfg(test)]
mod tests;

pub(crate) use lookup::Lookup;
pub(crate) use searching::{Aim, Found, Search, count_hits};

use crate::budget::{Budget, Unlimited};
use crate::row_groups::RowProbe;
use crate::{Error, ErrorKind};
use base::codec;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::ops::{ControlFlow, Range};
use words::{Extract, Mode};

/// Of probes and findings. A holder with another version fails, and the asker scans.
const VERSION: u8 = 2;

/// What [`Corpus::survey`](crate::Corpus::survey) is to do.
#[derive(Clone, Debug)]
pub struct Order {
    /// The word rules.
    pub mode: Mode,
    /// For [`answer`].
    pub probe: Vec<u8>,
    /// Whether the probe reads only word tables. Missing ones have to be made.
    pub reads_tables: bool,
    /// The indexes of the texts, in ascending order.
    pub texts: Vec<usize>,
    /// A byte in the first text. What comes well before it may be skipped.
    pub start: u64,
    /// Whether the first findings are often enough.
    pub may_stop: bool,
    /// About how large the findings for one run get, however long it is.
    pub findings_bytes: u64,
    /// Whether `texts` are the numbers of row groups. Each must be one run.
    pub reads_rows: bool,
}

/// Takes the findings for the next stretch of the corpus, in any order. If the probe reads tables, the texts may come in any order.
pub type Take<'a> = &'a mut dyn FnMut(&[&[u8]]) -> ControlFlow<()>;

/// A piece of a text that is not empty. It may begin and end anywhere.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Run {
    pub(crate) text: usize,
    bytes: Range<u64>,
    is_last: bool,
}

impl Run {
    /// `text` is the index of its text, which ends with it if it `is_last`.
    pub fn new(text: usize, bytes: Range<u64>, is_last: bool) -> Run {
        Run { text, bytes, is_last }
    }
}

/// The storage of some runs, which are named by their index.
pub trait Holder {
    /// An error of the storage or of the question.
    type Error: From<Error>;
    /// Some bytes of a run.
    type Chunk: AsRef<[u8]>;

    /// The time of the probe.
    fn budget(&self) -> &dyn Budget {
        &Unlimited
    }

    /// Returns a chunk of a run, or `None` after the last.
    fn chunk(&mut self, run: usize, number: usize) -> Result<Option<Self::Chunk>, Self::Error>;

    /// Looks up sorted `words`, or all for `None`. `with_pairs` adds what is needed to [rejoin](words::TextWords::rejoin) hyphenated
    /// words. If the run has no word tables, and the probe does not [need them](Order::reads_tables), the result is `None`.
    fn extracts(
        &mut self,
        run: usize,
        words: Option<&[Vec<u8>]>,
        with_pairs: bool,
    ) -> Result<Option<Vec<Extract>>, Self::Error>;
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Probe {
    Lookup(Lookup),
    Search(Search),
    Rows(RowProbe),
}

/// Returns the findings of a probe for these runs.
pub fn answer<H: Holder>(
    mode: Mode,
    probe: &[u8],
    runs: &[Run],
    holder: &mut H,
) -> Result<Vec<u8>, H::Error> {
    Ok(match decode(probe).ok_or_else(invalid)? {
        Probe::Lookup(lookup) => codec::encode(VERSION, &lookup.answer(mode, runs, holder)?),
        Probe::Search(search) => codec::encode(VERSION, &search.answer(mode, runs, holder)?),
        Probe::Rows(rows) => codec::encode(VERSION, &rows.answer(mode, runs, holder)?),
    })
}

impl Probe {
    pub(crate) fn order(&self, mode: Mode, texts: Vec<usize>, findings_bytes: u64) -> Order {
        let reads_tables = matches!(self, Probe::Lookup(_));
        Order {
            mode,
            probe: codec::encode(VERSION, self),
            reads_tables,
            texts,
            start: 0,
            may_stop: false,
            findings_bytes,
            reads_rows: false,
        }
    }
}

pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    codec::decode(VERSION, bytes, bytes.len()).ok()
}

pub(crate) fn invalid() -> Error {
    ErrorKind::Invalid.error("a probe or a word table cannot be read", "ask again")
}
