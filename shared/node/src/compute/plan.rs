//! What differs from one kind of job to another.
//!
//! A text is **cut** into tasks. Each is **run** by a member and comes to a partial, which is a table with something open at both its
//! ends. When partials are **joined**, what lies between them is counted, and all that is behind a table is the same for every kind.

use super::sequences::SequencePlan;
use super::words::WordPlan;
use super::{ComputeError, impossible};
use crate::block::BlockName;
use crate::state_machine::JobKind;
use words::{CountError, Mode, Table};

pub(crate) trait Plan {
    /// Text of the largest task.
    fn task_bytes_max(&self) -> u64;

    /// Stands in the keys of its tasks, and so never changes. What words have in theirs is nothing.
    fn mark(&self) -> Vec<u8>;

    fn run(&self, mode: Mode) -> Box<dyn Run>;

    fn join(&self, mode: Mode) -> Box<dyn Join>;
}

/// A task that is being done.
pub(crate) trait Run {
    /// Takes the next piece of the text, cut anywhere.
    fn count(&mut self, piece: &[u8]) -> Result<(), CountError>;

    fn finish(self: Box<Self>) -> Result<Counted, CountError>;
}

/// A partial before it is stored.
pub(crate) struct Counted {
    pub table: Table,
    /// What is open at both ends, as [`Join::add`] reads it.
    pub edges: Vec<u8>,
}

/// The partials of a text that are being put together.
pub(crate) trait Join {
    /// Takes the edges of the next partial. `None`: they are none of this kind.
    fn add(&mut self, edges: &[u8]) -> Option<Result<(), CountError>>;

    /// What lies between the partials, when all have been given.
    fn finish(self: Box<Self>) -> Result<Table, CountError>;
}

impl dyn Join {
    /// Of the partial that has this name.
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
