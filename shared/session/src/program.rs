//! Protocol levels, which make rolling upgrades possible.
//!
//! Every command, field and message belongs to a [`Level`], and is used only once the cluster has reached that level. Every log
//! begins at the first level, but a cluster serves clients only from [`Level::FLOOR`] on.

use serde::{Deserialize, Serialize};
use std::fmt;

/// Levels are consecutive. A cluster starts at the first and never goes back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Level(u8);

impl Level {
    /// The level at which every log begins.
    pub const FIRST: Level = Level(1);
    /// The lowest level at which a cluster serves clients, and which every member must support.
    pub const FLOOR: Level = Level(7);
    /// The lowest level at which this program serves texts. Below it, a member still votes and serves keys.
    pub const TEXTS: Level = Level(8);
    /// The highest level that this program supports.
    pub const NEWEST: Level = Level(8);

    pub const fn new(number: u8) -> Level {
        Level(number)
    }

    pub const fn next(self) -> Level {
        Level(self.0.saturating_add(1))
    }

    pub const fn get(self) -> u8 {
        self.0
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
    /// The program's release, such as `0.6.0`.
    pub version: String,
    /// The lowest level whose log entries the program can apply.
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

    pub fn speaks(&self, level: Level) -> bool {
        (self.from..=self.to).contains(&level)
    }
}

/// Formats as `0.6.0, levels 1 to 8`.
impl fmt::Display for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Program { version, from, to } = self;
        if from == to {
            write!(f, "{version}, level {to}")
        } else {
            write!(f, "{version}, levels {from} to {to}")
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
