//! Remembers the terms of the latest applied entries. They are committed, so they are the same in every log that has them.

use crate::api::TermStart;
use raft::Position;

/// More than the page shows.
const TERMS_MAX: usize = 16;

#[derive(Debug, Default)]
pub(crate) struct Terms(Vec<TermStart>);

impl Terms {
    pub fn applied(&mut self, position: Position) {
        let (index, term) = (position.index.get(), position.term.get());
        if self.0.last().is_none_or(|last| last.term != term) {
            if self.0.len() == TERMS_MAX {
                self.0.remove(0);
            }
            self.0.push(TermStart { index, term });
        }
    }

    /// A snapshot has only the term of its last entry.
    pub fn installed(&mut self, last: Position) {
        self.0.clear();
        self.applied(last);
    }

    pub fn starts(&self) -> &[TermStart] {
        &self.0
    }
}
