//! The rules by which a command is applied. They change only with the level, so that all members apply an entry alike, however old it is.

use super::levels::{CATALOGUE, IDENTITIES, LOCALITY, PROGRAMS, RETENTION, SEQUENCES};
use crate::program::Level;
use crate::state_machine::{StateMachine, TextFields, check_fields};
use base::limits;

const EARLY_STATE_BYTES_MAX: u64 = 128 << 20;
const EARLY_JOB_DOCUMENTS_MAX: usize = 10_000;
const EARLY_FIELDS_MAX: usize = 32;
const EARLY_FIELD_NAME_BYTES_MAX: usize = 64;

/// From [`Level::TEXTS`] on, all flags are set.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Rules {
    /// The state has each member's program, and its digest includes the level.
    pub records_programs: bool,
    /// A job that cannot fit is rejected before others are evicted for it.
    pub evicts_only_if_job_fits: bool,
    pub records_authors: bool,
    /// Deleting a text deletes the results that were counted from it.
    pub deletes_results: bool,
    /// No invited member has been promoted, apart from a founder.
    pub keeps_guests_from_voting: bool,
    pub records_latest_quarantine: bool,
    pub has_catalogue: bool,
    /// Temporary texts expire at a full ten minutes.
    pub aligns_expiry: bool,
    /// Finished jobs are forgotten for their size.
    pub limits_finished_jobs: bool,
    pub decides_copies: bool,
    /// A text can have as many fields as a survey has columns, and any header can name one.
    pub takes_any_header: bool,
    pub state_bytes_max: u64,
    pub job_documents_max: usize,
}

impl Rules {
    pub fn at(level: Level) -> Rules {
        let is_early = level < RETENTION;
        Rules {
            records_programs: level >= PROGRAMS,
            evicts_only_if_job_fits: level >= SEQUENCES,
            records_authors: level >= RETENTION,
            deletes_results: level >= RETENTION,
            keeps_guests_from_voting: level >= RETENTION,
            records_latest_quarantine: level >= LOCALITY,
            has_catalogue: level >= CATALOGUE,
            aligns_expiry: level >= CATALOGUE,
            limits_finished_jobs: level >= CATALOGUE,
            decides_copies: level >= IDENTITIES,
            takes_any_header: level >= IDENTITIES,
            state_bytes_max: if is_early { EARLY_STATE_BYTES_MAX } else { limits::STATE_BYTES_MAX },
            job_documents_max: if is_early { EARLY_JOB_DOCUMENTS_MAX } else { limits::JOB_DOCUMENTS_MAX },
        }
    }

    /// Validates the fields that an entry gives to a text.
    pub fn check_fields(self, fields: &TextFields) -> Result<(), String> {
        if self.takes_any_header { check_fields(fields) } else { check_early_fields(fields) }
    }
}

/// Snapshots hold the outcomes of entries, so even the messages stay as they were.
fn check_early_fields(fields: &TextFields) -> Result<(), String> {
    if fields.len() > EARLY_FIELDS_MAX {
        return Err(format!("a text has at most {EARLY_FIELDS_MAX} fields: leave some out"));
    }

    for (name, value) in fields {
        let is_name = |c: char| !c.is_control() && !"=<>!&,".contains(c);
        if name.trim().is_empty() || name.trim() != name || !name.chars().all(is_name) {
            return Err(format!(
                "\"{}\" cannot be the name of a field: it takes letters, digits, spaces and most signs, but none of = < > ! & and commas",
                name.escape_debug()
            ));
        }
        if name.len() > EARLY_FIELD_NAME_BYTES_MAX || value.len() > limits::FIELD_VALUE_BYTES_MAX {
            return Err(format!(
                "the name of a field has at most {EARLY_FIELD_NAME_BYTES_MAX} bytes and its value {}: shorten \"{}\"",
                limits::FIELD_VALUE_BYTES_MAX,
                name.escape_debug()
            ));
        }
        if value.chars().any(char::is_control) {
            return Err(format!(
                "the value of \"{name}\" has control characters in it: write one line of text"
            ));
        }
    }
    Ok(())
}

impl Default for Rules {
    fn default() -> Rules {
        Rules::at(Level::FIRST)
    }
}

impl StateMachine {
    /// The rules for the next entry.
    pub(crate) fn rules(&self) -> Rules {
        self.sums.rules
    }
}
