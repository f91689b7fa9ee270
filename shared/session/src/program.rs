//! Protocol levels, which make rolling upgrades possible.
//!
//! Every command, field and message added since the first release belongs to a [`Level`]. It is used only once the cluster
//! has reached that level, which requires every member to support it.

use base::limits;
use serde::{Deserialize, Serialize};
use std::fmt;

/// Levels are consecutive. A cluster starts at the first and never goes back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Level(u8);

impl Level {
    /// The level of wordraft 0.1.0.
    pub const FIRST: Level = Level(1);
    /// The cluster remembers which program each member runs, and counts in the mode `words`.
    pub const PROGRAMS: Level = Level(2);
    /// Adds n-grams, word options and fields.
    pub const SEQUENCES: Level = Level(3);
    /// Adds deletion of results, authors, character counts, more detailed member status, packs of small texts, higher limits,
    /// and the current rules of the mode `words`.
    pub const RETENTION: Level = Level(4);
    /// A text can be deleted without the results that were counted from it. The mode `words` has the option `social`.
    pub const KEPT_RESULTS: Level = Level(5);
    /// The leader reports which logs and copies are complete.
    pub const REDUNDANCY: Level = Level::KEPT_RESULTS;
    /// Work goes to the texts: tasks that fit the members, reuse of results, working copies, excerpts and surveys.
    pub const LOCALITY: Level = Level(6);
    /// Sources, versions, rounds and the trash are part of the state, and each change to them is one command.
    pub const CATALOGUE: Level = Level(7);
    /// The lowest level at which a cluster serves clients, and which every member must support.
    pub const FLOOR: Level = Level(7);
    /// The highest level that this program supports.
    pub const NEWEST: Level = Level::CATALOGUE;

    pub const fn next(self) -> Level {
        Level(self.0.saturating_add(1))
    }

    pub const fn get(self) -> u8 {
        self.0
    }

    /// The limit on the state's size. Limits decide which commands are rejected, so they change only with the level.
    pub fn state_bytes_max(self) -> u64 {
        if self < Level::RETENTION { limits::EARLY_STATE_BYTES_MAX } else { limits::STATE_BYTES_MAX }
    }

    pub fn job_documents_max(self) -> usize {
        if self < Level::RETENTION { limits::EARLY_JOB_DOCUMENTS_MAX } else { limits::JOB_DOCUMENTS_MAX }
    }

    /// Returns `None` if this program does not support the level.
    pub fn spoken(number: u8) -> Option<Level> {
        (Level::FIRST.0..=Level::NEWEST.0).contains(&number).then_some(Level(number))
    }
}

impl Default for Level {
    fn default() -> Level {
        Level::FIRST
    }
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

/// The program that a member runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Program {
    /// Empty for the first release, which did not report its version.
    pub version: String,
    /// The lowest supported level.
    pub from: Level,
    /// The highest supported level.
    pub to: Level,
}

impl Program {
    /// Returns the running program.
    pub fn this() -> Program {
        Program::up_to(Level::NEWEST)
    }

    /// Returns the running program capped at `level`, which keeps its cluster compatible with older programs.
    pub fn up_to(level: Level) -> Program {
        Program {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            from: Level::FIRST,
            to: level.min(Level::NEWEST),
        }
    }

    /// Returns the first release, which is assumed when a member reports no program.
    pub fn first() -> Program {
        Program { version: String::new(), from: Level::FIRST, to: Level::FIRST }
    }

    /// Whether its uploads claim their chunks again at a member that has restarted, as they do since 0.4.0.
    pub fn renews_claims(&self) -> bool {
        !matches!(self.version.as_bytes(), [] | [b'0', b'.', b'1'..=b'3', b'.', ..])
    }

    pub fn speaks(&self, level: Level) -> bool {
        (self.from..=self.to).contains(&level)
    }
}

/// Formats as `0.1.0, levels 1 to 2`.
impl fmt::Display for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Program { version, from, to } = self;
        match (version.as_str(), from == to) {
            ("", _) => f.write_str("0.1.0"),
            (version, true) => write!(f, "{version}, level {to}"),
            (version, false) => write!(f, "{version}, levels {from} to {to}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_held_back_program_respects_its_level_limit() {
        let program = Program::up_to(Level::FIRST);
        assert!(program.speaks(Level::FIRST) && !program.speaks(Level::FIRST.next()));
        assert!(Program::this().speaks(Level::NEWEST) && !Program::this().speaks(Level::NEWEST.next()));
        assert_eq!(Level::spoken(0), None);
        assert_eq!(Level::spoken(Level::NEWEST.get()), Some(Level::NEWEST));
        assert_eq!(Level::spoken(Level::NEWEST.get() + 1), None);
    }
}
