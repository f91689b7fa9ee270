//! The leader's notes of which server has made the word table of each chunk. They are only hints: a server that lacks a table
//! makes it again.

use crate::compute::server::IS_BUILT_IN;
use crate::state_machine::{Job, JobKind};
use base::ids::{DocumentId, NodeId};
use std::collections::BTreeMap;
use std::ops::Range;
use words::Mode;

#[derive(Debug, Default)]
pub(crate) struct TableMap(BTreeMap<DocumentId, TextTables>);

#[derive(Debug)]
pub(crate) struct TextTables {
    mode: Mode,
    /// The number of chunks in each table.
    pub run_chunks: u32,
    keepers: Vec<Option<NodeId>>,
}

impl TextTables {
    pub fn keeper(&self, chunk: usize) -> Option<NodeId> {
        *self.keepers.get(chunk)?
    }
}

impl TableMap {
    pub fn of(&self, text: DocumentId) -> Option<&TextTables> {
        if IS_BUILT_IN { self.0.get(&text) } else { None }
    }

    /// The tables that a job can use.
    pub fn for_job(&self, job: &Job, text: DocumentId) -> Option<&TextTables> {
        self.of(text).filter(|tables| job.kind == JobKind::Words && tables.mode == job.options.mode)
    }

    pub fn note(&mut self, text: DocumentId, mode: Mode, chunks: Range<usize>, keeper: NodeId) {
        if !IS_BUILT_IN {
            return;
        }
        let run_chunks = chunks.len().next_power_of_two() as u32;
        let tables = self.0.entry(text).or_insert(TextTables { mode, run_chunks, keepers: Vec::new() });
        // The last run may be shorter than the others.
        if chunks.start == 0 {
            tables.mode = mode;
            tables.run_chunks = run_chunks;
        }
        tables.keepers.resize(tables.keepers.len().max(chunks.end), None);
        tables.keepers[chunks].fill(Some(keeper));
    }

    pub fn forget(&mut self, text: DocumentId) {
        if IS_BUILT_IN {
            self.0.remove(&text);
        }
    }
}
