//! What a job counts.

use super::command::Command;
use super::state::JobOptions;
use crate::program::Level;
use base::ids::{DocumentId, JobId};
use serde::{Deserialize, Serialize};
use words::NgramLength;

/// New kinds are added at the end, with the level that they need.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum JobKind {
    #[default]
    Words,
    /// So many words in a row.
    Sequences(NgramLength),
}

impl JobKind {
    /// Counts so many words in a row; 1 are words by themselves. `None`: nobody counts so many.
    pub fn of_sequence(words: u8) -> Option<JobKind> {
        if words == 1 { Some(JobKind::Words) } else { NgramLength::new(words).map(JobKind::Sequences) }
    }

    /// What a program has to speak to read it.
    pub fn level(self) -> Level {
        match self {
            JobKind::Words | JobKind::Sequences(_) => Level::SEQUENCES,
        }
    }

    /// Words in a row, where it is more than one.
    pub fn sequence(self) -> Option<u8> {
        match self {
            JobKind::Words => None,
            JobKind::Sequences(length) => Some(length.get()),
        }
    }

    /// The command that earlier programs read too, if there is one.
    pub fn submit(self, id: JobId, documents: Vec<DocumentId>, options: JobOptions) -> Command {
        match self {
            JobKind::Words => Command::SubmitJob { id, documents, options },
            kind => Command::SubmitJobOf { id, documents, options, kind },
        }
    }
}
