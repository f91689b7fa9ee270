//! What a program speaks, and what its cluster has agreed on.
//!
//! Members run different programs while a cluster is upgraded. Whatever came after the first release belongs to a [`Level`]: its
//! commands, fields and messages are written only in a cluster that has reached that level, which takes every member.

use serde::{Deserialize, Serialize};
use std::fmt;

/// Levels follow each other without gaps. A cluster begins with the first and never goes back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Level(u8);

impl Level {
    /// What wordraft 0.1.0 speaks.
    pub const FIRST: Level = Level(1);
    /// The cluster remembers which program each member runs, and counts in the mode `words`.
    pub const PROGRAMS: Level = Level(2);
    /// Jobs count more than words, and words by options.
    pub const SEQUENCES: Level = Level(3);
    /// Results are deleted with their texts, and members report more about themselves.
    pub const RETENTION: Level = Level(4);
    /// What this program speaks.
    pub const NEWEST: Level = Level::RETENTION;

    pub const fn next(self) -> Level {
        Level(self.0.saturating_add(1))
    }

    pub const fn get(self) -> u8 {
        self.0
    }

    /// `None`: this program does not speak it.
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
    /// Empty where it is not known: the first release did not tell.
    pub version: String,
    /// The levels that it speaks.
    pub from: Level,
    pub to: Level,
}

impl Program {
    /// This one.
    pub fn this() -> Program {
        Program::up_to(Level::NEWEST)
    }

    /// This one, held back: its cluster stays at a level that earlier programs speak too.
    pub fn up_to(level: Level) -> Program {
        Program {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            from: Level::FIRST,
            to: level.min(Level::NEWEST),
        }
    }

    /// One that does not tell, which is the first release.
    pub fn first() -> Program {
        Program { version: String::new(), from: Level::FIRST, to: Level::FIRST }
    }

    pub fn speaks(&self, level: Level) -> bool {
        (self.from..=self.to).contains(&level)
    }
}

/// As people read it: `0.1.0, levels 1 to 2`.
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
    fn a_program_that_is_held_back_speaks_no_more_than_it_is_told_to() {
        let program = Program::up_to(Level::FIRST);
        assert!(program.speaks(Level::FIRST) && !program.speaks(Level::FIRST.next()));
        assert!(Program::this().speaks(Level::NEWEST) && !Program::this().speaks(Level::NEWEST.next()));
        assert_eq!(Level::spoken(0), None);
        assert_eq!(Level::spoken(Level::NEWEST.get()), Some(Level::NEWEST));
        assert_eq!(Level::spoken(Level::NEWEST.get() + 1), None);
    }
}
