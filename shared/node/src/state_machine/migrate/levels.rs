//! What each level has added. A command is stored with the level that it needs, and any other label is refused, so a label never changes.

use crate::program::Level;
use crate::state_machine::{Command, KeyOperation, Origin, Uploaded};
use words::Mode;

/// The cluster remembers which program each member runs, and counts in the mode `words`.
pub const PROGRAMS: Level = Level::new(2);
/// Adds n-grams, word options and fields.
pub const SEQUENCES: Level = Level::new(3);
/// Adds the deletion of results, authors, character counts, higher limits, and word rules for formulas and records.
pub const RETENTION: Level = Level::new(4);
/// A text can be deleted without the results that were counted from it. The mode `words` has the option `social`.
pub const KEPT_RESULTS: Level = Level::new(5);
/// Results are reused, and the mode `words` divides no character.
pub const LOCALITY: Level = Level::new(6);
/// Sources, versions, rounds and the trash are part of the state, and each change to them is one command.
pub const CATALOGUE: Level = Level::new(7);
/// Versions, copies, tables and word lists are recorded when a text is written, and no field is reserved for them.
pub const IDENTITIES: Level = Level::new(8);

impl Command {
    /// Returns the level needed to decode the command.
    pub fn level(&self) -> Level {
        match self {
            Command::RaiseLevel { level } => *level,
            Command::AddText { origin: Origin { characters: Some(_), .. }, .. } => RETENTION,
            Command::SetProgram { .. } | Command::AddText { .. } => PROGRAMS,
            Command::SubmitJob { options, .. } => level_of(options.mode),
            Command::SubmitJobOf { options, .. } => SEQUENCES.max(level_of(options.mode)),
            Command::SetFields { .. } => SEQUENCES,
            Command::DeleteResults { .. }
            | Command::ForgetJob { .. }
            | Command::SetPolicy { .. }
            | Command::Report { .. } => RETENTION,
            Command::DeleteDocumentOnly { .. } | Command::RenameDocument { .. } => KEPT_RESULTS,
            Command::DeleteTexts { .. } | Command::SubmitJobOnRows { .. } => IDENTITIES,
            Command::Commit { uploaded, .. }
                if matches!(
                    uploaded.as_deref(),
                    Some(Uploaded::WordList { .. } | Uploaded::SavedAnswer { .. })
                ) =>
            {
                IDENTITIES
            }
            Command::Commit { commit, .. } if commit.needs_identities() => IDENTITIES,
            Command::Commit { .. } | Command::Convert { .. } | Command::Evict { .. } => CATALOGUE,
            Command::ChangeKey { change, .. } => match change.operation {
                KeyOperation::Put { .. } | KeyOperation::Delete => Level::FIRST,
                KeyOperation::Cache(_) => PROGRAMS,
            },
            Command::For { command, .. } => command.level().max(RETENTION),
            Command::AddDocument { .. }
            | Command::DeleteDocument { .. }
            | Command::CancelJob { .. }
            | Command::FinishJob { .. }
            | Command::FailJob { .. }
            | Command::SetMember { .. }
            | Command::ForgetMember { .. }
            | Command::Quarantine { .. }
            | Command::Pardon { .. }
            | Command::Expire
            | Command::OpenSession
            | Command::ExpireKeys => Level::FIRST,
        }
    }
}

/// Returns the level needed to count in this mode.
fn level_of(mode: Mode) -> Level {
    match mode.current() {
        Mode::Unicode | Mode::Whitespace | Mode::Ascii => Level::FIRST,
        _ if mode != mode.former() => LOCALITY,
        current if current.has(words::WordOptions::SOCIAL) => KEPT_RESULTS,
        current if current.former() == mode => RETENTION,
        Mode::Words => PROGRAMS,
        Mode::WordsWith(_) => SEQUENCES,
    }
}
