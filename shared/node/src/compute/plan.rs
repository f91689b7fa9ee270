//! The parts of a job that depend on its kind: words or n-grams.
//!
//! A text is split into tasks. **Running** a task gives a partial: a table, plus the unfinished input at both edges.
//! **Joining** partials counts the items that span their boundaries. Merging the tables is the same for every kind.

use super::sequences::SequencePlan;
use super::words::WordPlan;
use super::{ComputeError, impossible};
use crate::block::BlockName;
use crate::state_machine::JobKind;
use words::{CountError, Mode, Table};

pub(crate) trait Plan {
    /// The maximum input size of a task.
    fn task_bytes_max(&self) -> u64;

    /// Distinguishes this kind in task keys, so it must never change. Empty for words.
    fn mark(&self) -> Vec<u8>;

    fn run(&self, mode: Mode) -> Box<dyn Run>;

    fn join(&self, mode: Mode) -> Box<dyn Join>;
}

/// A counting task in progress.
pub(crate) trait Run {
    /// Takes the next piece of the text, cut anywhere.
    fn count(&mut self, piece: &[u8]) -> Result<(), CountError>;

    fn finish(self: Box<Self>) -> Result<Counted, CountError>;
}

/// A partial before it is stored.
pub(crate) struct Counted {
    pub table: Table,
    /// The unfinished input at both ends, encoded for [`Join::add`].
    pub edges: Vec<u8>,
}

/// Counts the items that span the boundaries between a text's partials.
pub(crate) trait Join {
    /// Adds the edges of the next partial. Returns `None` if they are invalid for this kind.
    fn add(&mut self, edges: &[u8]) -> Option<Result<(), CountError>>;

    /// Returns the counts of all boundary items.
    fn finish(self: Box<Self>) -> Result<Table, CountError>;
}

impl dyn Join {
    /// Like `add`, but reports invalid edges as the missing input `name`.
    pub(super) fn add_of(&mut self, name: BlockName, edges: &[u8]) -> Result<(), ComputeError> {
        self.add(edges).ok_or(ComputeError::InputMissing(name))?.map_err(impossible)
    }
}

pub(crate) fn plan(kind: JobKind) -> Box<dyn Plan> {
    match kind {
        JobKind::Words => Box::new(WordPlan),
        JobKind::Sequences(length) => Box::new(SequencePlan(length)),
    }
}
