//! A word list in memory.

use base::ids::JobId;
use questions::{Count, Error};
use std::ops::ControlFlow;
use std::sync::Arc;
use words::{Entry, Mode, Table, Totals};

#[derive(Clone)]
pub struct LoadedCount {
    pub table: Arc<Table>,
    /// `None` if this worker has counted it.
    pub job: Option<JobId>,
}

impl Count for LoadedCount {
    type Error = Error;

    fn mode(&self) -> Mode {
        self.table.mode()
    }

    fn totals(&self) -> Totals {
        self.table.totals()
    }

    fn job(&self) -> Option<JobId> {
        self.job
    }

    fn for_each_from(
        &self,
        word: &[u8],
        offset: u64,
        visit: impl FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        self.table.for_each_from(word, offset, visit)
    }

    fn join<S: Send>(
        &self,
        other: &LoadedCount,
        begin: impl Fn() -> S + Sync,
        visit: impl Fn(&mut S, &[u8], [u64; 2]) + Sync,
    ) -> Result<Vec<S>, Error> {
        self.table.join(&other.table, begin, visit)
    }
}
