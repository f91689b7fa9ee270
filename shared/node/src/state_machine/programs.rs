//! The cluster's protocol level, and the program that each member runs.

use super::apply::Change;
use super::migrate::Rules;
use super::sums::{Fingerprint, Sums};
use crate::program::{Level, Program};
use base::ids::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const TABLE: &str = "program";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Programs {
    level: Level,
    /// Includes offline members.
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
        sums.rules = Rules::at(self.level);
        if sums.rules.records_programs {
            sums.add(level_fingerprint(self.level));
        }
        self.of.iter().for_each(|(node, program)| sums.add(Fingerprint::of(TABLE, node, program)));
    }

    /// Ignores duplicate and delayed commands.
    pub(super) fn raise(&mut self, level: Level, sums: &mut Sums, changes: &mut Vec<Change>) {
        if level <= self.level {
            return;
        }
        if sums.rules.records_programs {
            sums.remove(level_fingerprint(self.level));
        }
        sums.add(level_fingerprint(level));
        self.level = level;
        sums.rules = Rules::at(level);
        changes.push(Change::LevelRaised(level));
    }

    pub(super) fn set(&mut self, node: NodeId, program: Option<Program>, sums: &mut Sums) {
        if sums.rules.records_programs {
            sums.set(TABLE, &mut self.of, node, program);
        }
    }
}

fn level_fingerprint(level: Level) -> Fingerprint {
    Fingerprint::of("level", &(), &level)
}
