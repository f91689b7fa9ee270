//! What a job counts.

use super::command::Command;
use super::state::JobOptions;
use crate::program::Level;
use base::ids::{DocumentId, JobId};
use serde::{Deserialize, Serialize};
use words::NgramLength;

/// What a job counts. Add new kinds at the end, and give them a [level](JobKind::level).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum JobKind {
    #[default]
    Words,
    /// N-grams of this length.
    Sequences(NgramLength),
}

impl JobKind {
    /// Returns the kind for an n-gram length, where 1 means words, or `None` if the length is unsupported.
    pub fn of_sequence(words: u8) -> Option<JobKind> {
        if words == 1 { Some(JobKind::Words) } else { NgramLength::new(words).map(JobKind::Sequences) }
    }

    /// Returns the level needed to decode the kind.
    pub fn level(self) -> Level {
        match self {
            JobKind::Words | JobKind::Sequences(_) => Level::SEQUENCES,
        }
    }

    /// Returns the n-gram length, or `None` for single words.
    pub fn sequence(self) -> Option<u8> {
        match self {
            JobKind::Words => None,
            JobKind::Sequences(length) => Some(length.get()),
        }
    }

    /// Builds the command that submits the job, in a form that older programs can decode if possible.
    pub fn submit(self, id: JobId, documents: Vec<DocumentId>, options: JobOptions) -> Command {
        match self {
            JobKind::Words => Command::SubmitJob { id, documents, options },
            kind => Command::SubmitJobOf { id, documents, options, kind },
        }
    }
}
