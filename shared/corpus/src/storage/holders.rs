//! Takes a task to the machines that hold the texts, instead of bringing the texts to the task.
//!
//! The asker sends a *probe* in a *survey*. Each holder [answers](super::answer) for some runs of text, and the asker joins their findings.

use crate::Error;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::ops::{ControlFlow, Range};
use words::{Extract, Mode};

/// The holders, as the asker sees them.
pub trait Holders: Sync {
    /// Whether they can be asked about this single text.
    fn have(&self, _text: usize) -> bool {
        true
    }

    /// Whether they get through groups of rows faster than this machine.
    fn are_faster(&self) -> bool;

    /// Has them answer a probe. Returns false if they cannot, perhaps after some findings.
    fn survey(&self, order: &Order, take: Take<'_>) -> Result<bool, Error>;
}

/// What a survey is to do.
#[derive(Clone, Debug)]
pub struct Order {
    /// The word rules.
    pub mode: Mode,
    /// The input of [`answer`](super::answer).
    pub probe: Vec<u8>,
    /// Whether the probe reads only word tables. Missing ones have to be made.
    pub reads_tables: bool,
    /// What it is about.
    pub pieces: Pieces,
    /// About how large the findings for one run get, however long it is.
    pub findings_bytes: u64,
}

/// The texts of a survey.
#[derive(Clone, Debug)]
pub enum Pieces {
    /// Single texts.
    Texts {
        /// The position of each in the store, with the number that its [runs](Run) must have. Both ascend.
        texts: Vec<(usize, u32)>,
        /// Set if the first findings are often enough. It is a byte in the first text, and what comes well before may be skipped.
        page_start: Option<u64>,
    },
    /// Groups of rows. Each must be one run, which has the group's number.
    Groups(Vec<usize>),
}

/// Takes the findings for the next stretch of the corpus, in any order. If the probe reads tables, the texts may come in any order.
pub type Take<'a> = &'a mut dyn FnMut(&[&[u8]]) -> ControlFlow<()>;

/// A piece of a text that is not empty. It may begin and end anywhere.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Run {
    /// The number that the order gives its text or group.
    pub number: u32,
    /// Where it is in the text.
    pub bytes: Range<u64>,
    /// Whether the text ends with it.
    pub is_last: bool,
}

/// One holder's storage of some runs, which are named by their position.
pub trait Holder {
    /// Returns a chunk of a run, or `None` after the last.
    fn chunk(&mut self, run: usize, number: usize) -> Result<Option<Bytes>, Error>;

    /// Looks up sorted `words`, or all for `None`. `with_pairs` adds what is needed to [rejoin](words::TextWords::rejoin) hyphenated
    /// words. If the run has no word tables, and the probe does not [need them](Order::reads_tables), the result is `None`.
    fn extracts(
        &mut self,
        run: usize,
        words: Option<&[Vec<u8>]>,
        with_pairs: bool,
    ) -> Result<Option<Vec<Extract>>, Error>;
}
