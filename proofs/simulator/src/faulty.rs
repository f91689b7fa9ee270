//! Members that count wrong, in some runs: every count is verified there, and no lie may get into a result.

use crate::checker::Violation;
use base::ids::NodeId;
use node::compute::faulty::FaultyCounter;
use node::state_machine::State;
use std::collections::BTreeMap;

#[derive(Debug)]
pub struct FaultyMembers {
    /// Members that do each task; 1: nobody lies in this run.
    pub verify: u8,
    /// They all tell the same lie.
    is_plot: bool,
    liars: BTreeMap<NodeId, FaultyCounter>,
}

impl FaultyMembers {
    /// In one of four runs: one of three lies, or two of five.
    pub fn of_seed(seed: u64) -> FaultyMembers {
        let verify = match seed % 8 {
            3 => 3,
            7 => 5,
            _ => 1,
        };
        FaultyMembers { verify, is_plot: seed % 16 < 8, liars: BTreeMap::new() }
    }

    /// Fewer would have nobody to outvote the liars.
    pub fn members_min(&self) -> usize {
        usize::from(self.verify)
    }

    pub fn begin(&mut self, members: impl Iterator<Item = NodeId>) {
        let lies = (0..).map(|n| FaultyCounter(if self.is_plot { 0 } else { n }));
        self.liars = members.take(usize::from(self.verify / 2)).zip(lies).collect();
    }

    pub fn counter_of(&self, node: NodeId) -> Option<FaultyCounter> {
        self.liars.get(&node).copied()
    }

    /// Liars that are named in this state. Nobody else may be.
    pub fn named(&self, state: &State) -> Result<u64, Violation> {
        let mut named = 0;
        for (node, _) in state.quarantined.iter() {
            if !self.liars.contains_key(&node) {
                return Err(Violation::Workload(format!("{node} is named, and counted right")));
            }
            named += 1;
        }
        Ok(named)
    }
}
