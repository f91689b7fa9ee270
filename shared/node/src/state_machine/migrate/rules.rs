//! The rules by which a command is applied. They change only with the level, so that all members apply an entry alike, however old it is.

use super::levels::{CATALOGUE, IDENTITIES, LOCALITY, PROGRAMS, RETENTION, SEQUENCES};
use crate::program::Level;
use crate::state_machine::StateMachine;
use base::limits;

const EARLY_STATE_BYTES_MAX: u64 = 128 << 20;
const EARLY_JOB_DOCUMENTS_MAX: usize = 10_000;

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
            state_bytes_max: if is_early { EARLY_STATE_BYTES_MAX } else { limits::STATE_BYTES_MAX },
            job_documents_max: if is_early { EARLY_JOB_DOCUMENTS_MAX } else { limits::JOB_DOCUMENTS_MAX },
        }
    }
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
