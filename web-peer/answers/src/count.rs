//! The result of a job, in memory.

use base::ids::JobId;
use corpus::{Count, Error, Join};
use std::ops::ControlFlow;
use std::sync::Arc;
use words::{Entry, Mode, Table, Totals};

#[derive(Clone)]
pub struct LoadedCount {
    pub table: Arc<Table>,
    pub job: JobId,
}

impl Count for LoadedCount {
    fn mode(&self) -> Mode {
        self.table.mode()
    }

    fn totals(&self) -> Totals {
        self.table.totals()
    }

    fn job(&self) -> Option<JobId> {
        Some(self.job)
    }

    fn table(&self) -> Option<&Table> {
        Some(&self.table)
    }

    fn for_each_from(
        &self,
        word: &[u8],
        offset: u64,
        visit: &mut dyn FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        self.table.for_each_from(word, offset, visit)
    }
}

impl Join for LoadedCount {
    fn join<S: Send>(
        &self,
        other: &LoadedCount,
        begin: impl Fn() -> S + Sync,
        visit: impl Fn(&mut S, &[u8], [u64; 2]) + Sync,
    ) -> Result<Vec<S>, Error> {
        self.table.join(&other.table, begin, visit)
    }
}
