//! What a question can want to know of its texts.
//!
//! A [`Task`] says what it [needs](Needs), visits the pieces that the executor brings, and joins its findings. It never knows which
//! machine or thread it runs on, nor whether a piece comes from a long text, from rows or from a word table.

mod lists;
mod sample;
mod searches;
mod spread;
mod tally;
mod terms;

pub use lists::Lists;
pub(crate) use lists::{Countable, TableSum};
pub use searches::{Lines, Phrases, Windows};
pub use spread::{ClassKeyword, Range, Ranges, Spread, Spreads, Sums};
pub use tally::{Measure, Places, Tallied, Tally};
pub use terms::Terms;

use crate::patterns::Pattern;
use crate::storage::Machine;
use crate::{Budget, Error, Texts};
use search::{Query, Segment, Span, for_each_hit_of_any};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The context of a hit that needs none.
pub(crate) const NO_CONTEXT: Span = Span { left: 0, right: 0 };

/// A checkpoint takes as long as searching a short text.
const CHECKED_BYTES_MIN: usize = 4 << 10;

/// Work that can be divided among threads and machines. [`Corpus::run`](crate::Corpus::run) does it.
pub trait Task: Serialize + DeserializeOwned + Sync {
    /// What it has found in some of the pieces.
    type Findings: Serialize + DeserializeOwned + Send;
    /// What the question gets.
    type Output;
    /// Tells a holder which task it has been sent.
    const KIND: Kind;
    /// Whether its findings have the indexes of texts. It then needs [`Task::renumber`].
    const NAMES_TEXTS: bool = false;

    /// Which of the methods below are to be called, and with what.
    fn needs(&self) -> Needs<'_>;

    /// Its findings before any piece.
    fn begin(&self) -> Self::Findings;

    /// Visits some text, if it has searches.
    fn search(&self, _stretch: &Stretch<'_>, _findings: &mut Self::Findings) -> Result<(), Error> {
        Ok(())
    }

    /// Visits the frequencies of its terms in one text.
    fn tally(&self, _text: Frequencies<'_>, _findings: &mut Self::Findings) {}

    /// Visits all words of a text of this class.
    fn count(&self, _class: u32, _text: Countable<'_>, _findings: &mut Self::Findings) -> Result<(), Error> {
        Ok(())
    }

    /// Does the work that it has put off, before findings are joined or sent.
    fn close(&self, _findings: &mut Self::Findings) -> Result<(), Error> {
        Ok(())
    }

    /// Adds the findings of other pieces. The order in which findings are joined must not matter.
    fn join(&self, all: &mut Self::Findings, more: Self::Findings);

    /// Gives the findings about one text the index that it has turned out to have.
    fn renumber(&self, findings: Self::Findings, _index: u32) -> Self::Findings {
        findings
    }

    /// About how much memory the findings take.
    fn bytes(&self, _findings: &Self::Findings) -> usize {
        0
    }

    /// The index of the last text that can still change the findings, if not all can.
    fn last_needed(&self, _findings: &Self::Findings) -> Option<usize> {
        None
    }

    /// Prepares the findings of all pieces for [`Task::finish`], if that is worth several threads.
    fn settle(&self, _all: &mut Self::Findings, _machine: &dyn Machine) -> Result<(), Error> {
        Ok(())
    }

    /// Turns the findings of all pieces into the result.
    fn finish(&self, findings: Self::Findings, texts: &Texts) -> Self::Output;
}

/// The implementations of [`Task`].
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[expect(missing_docs, reason = "each is the task of its name")]
pub enum Kind {
    Lists,
    Tally,
    Spread,
    Ranges,
    Sums,
    Lines,
    Windows,
    Phrases,
}

/// What the executor has to bring to a task.
#[derive(Clone, Copy)]
pub struct Needs<'a> {
    pub(crate) searches: &'a [Pattern],
    /// The context of the hits.
    pub(crate) span: Span,
    pub(crate) words: Words<'a>,
    /// Set if the task fills a page in the order of the texts. It is the index of a text, and a byte in it, before which nothing is needed.
    pub(crate) page_start: Option<(usize, u64)>,
    /// About how large the findings for one run get.
    pub(crate) findings_bytes: u64,
}

impl Needs<'_> {
    const NOTHING: Needs<'static> = Needs {
        searches: &[],
        span: NO_CONTEXT,
        words: Words::Nothing,
        page_start: None,
        findings_bytes: 32 << 10,
    };
}

/// What a task needs to know about the words of each text, or about its phrases if those are the unit.
#[derive(Clone, Copy)]
pub(crate) enum Words<'a> {
    Nothing,
    /// Some words as a search finds them: one that is hyphenated at a line end is two. A text may be tallied in several shares.
    Searched {
        terms: &'a Terms,
        /// Patterns of one word, each with its term.
        patterns: &'a [(Pattern, u32)],
        measure: Measure,
    },
    /// Some words as they are counted. Each text is tallied once.
    Counted(&'a Terms),
    All,
}

/// A text that a task is about.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Pick {
    /// The position of a row in its group, or of a single text in its store.
    pub(crate) position: u32,
    pub(crate) index: u32,
    pub(crate) class: u32,
}

/// The figures of one text.
pub struct Frequencies<'a> {
    pub(crate) pick: Pick,
    /// The number of all its words.
    pub(crate) words: u64,
    /// The terms that it has, each with its frequency.
    pub(crate) hits: &'a [(u32, u64)],
}

/// Text to search: a segment of a long text, or several rows one after another.
pub struct Stretch<'a> {
    /// The task's searches.
    pub(crate) queries: &'a [Query],
    pub(crate) segment: &'a Segment,
    pub(crate) picks: &'a [Pick],
    /// Where each row begins. It is `None` for a segment of a single text.
    pub(crate) starts: Option<&'a [usize]>,
    pub(crate) budget: &'a dyn Budget,
}

impl Stretch<'_> {
    /// Turns the position of a hit into its text, and its offset in that.
    #[inline]
    pub(crate) fn locate(&self, at: u64) -> (Pick, u64) {
        let Some(starts) = self.starts else { return (self.picks[0], at) };
        let row = starts.partition_point(|start| *start as u64 <= at) - 1;
        (self.picks[row], at - starts[row] as u64)
    }

    pub(crate) fn checkpoint(&self) -> Result<(), Error> {
        let is_short_row = self.starts.is_some() && self.segment.own().len() < CHECKED_BYTES_MIN;
        if is_short_row { Ok(()) } else { self.budget.checkpoint() }
    }

    /// Calls `each` with the texts that have hits of any of these queries, and with their number. A text may come several times.
    pub(crate) fn count_hits(&self, queries: &[Query], each: &mut dyn FnMut(Pick, u64)) -> Result<(), Error> {
        self.checkpoint()?;
        let mut open: Option<(Pick, u64)> = None;
        for_each_hit_of_any(queries, self.segment, NO_CONTEXT, |hit| {
            let (pick, _) = self.locate(hit.position());
            if let Some((done, hits)) = open.take_if(|(known, _)| known.index != pick.index) {
                each(done, hits);
            }
            open.get_or_insert((pick, 0)).1 += 1;
        });

        if let Some((pick, hits)) = open {
            each(pick, hits);
        }
        Ok(())
    }
}
