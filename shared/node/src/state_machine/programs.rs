//! The cluster's protocol level, and the program that each member runs.

use super::apply::Change;
use super::sums::{Fingerprint, Sums};
use crate::program::{Level, Program};
use base::ids::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const TABLE: &str = "program";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Programs {
    level: Level,
    /// Includes offline members. Empty before [`Level::PROGRAMS`].
    of: BTreeMap<NodeId, Program>,
}

impl Programs {
    /// Returns the cluster's level, which never decreases.
    pub fn level(&self) -> Level {
        self.level
    }

    pub fn get(&self, node: NodeId) -> Option<&Program> {
        self.of.get(&node)
    }

    pub(super) fn restore(&self, sums: &mut Sums) {
        sums.level = self.level;
        if self.level > Level::FIRST {
            sums.add(level_fingerprint(self.level));
        }
        self.of.iter().for_each(|(node, program)| sums.add(Fingerprint::of(TABLE, node, program)));
    }

    /// Ignores duplicate and delayed commands.
    pub(super) fn raise(&mut self, level: Level, sums: &mut Sums, changes: &mut Vec<Change>) {
        if level <= self.level {
            return;
        }
        if self.level > Level::FIRST {
            sums.remove(level_fingerprint(self.level));
        }
        sums.add(level_fingerprint(level));
        (self.level, sums.level) = (level, level);
        changes.push(Change::LevelRaised(level));
    }

    /// Does nothing at the first level, whose snapshots cannot store programs.
    pub(super) fn set(&mut self, node: NodeId, program: Option<Program>, sums: &mut Sums) {
        if self.level >= Level::PROGRAMS {
            sums.set(TABLE, &mut self.of, node, program);
        }
    }
}

fn level_fingerprint(level: Level) -> Fingerprint {
    Fingerprint::of("level", &(), &level)
}
