//! Members that return wrong counts. Runs with them verify every job, and no wrong count may reach a result.

use base::ids::NodeId;
use node::compute::faulty::FaultyCounter;
use node::state_machine::State;
use simulation::checker::Violation;
use std::collections::BTreeMap;

#[derive(Debug)]
pub struct FaultyMembers {
    /// How many members run each task. 1 means that no member is faulty.
    pub verify: u8,
    /// Whether the faulty members collude.
    colludes: bool,
    liars: BTreeMap<NodeId, FaultyCounter>,
}

impl FaultyMembers {
    /// In a quarter of the runs, one of three or two of five members are faulty.
    pub fn of_seed(seed: u64) -> FaultyMembers {
        let verify = match seed % 8 {
            3 => 3,
            7 => 5,
            _ => 1,
        };
        FaultyMembers { verify, colludes: seed % 16 < 8, liars: BTreeMap::new() }
    }

    /// The cluster size needed to outvote the faulty members.
    pub fn members_min(&self) -> usize {
        usize::from(self.verify)
    }

    pub fn begin(&mut self, members: impl Iterator<Item = NodeId>) {
        let lies = (0..).map(|n| FaultyCounter(if self.colludes { 0 } else { n }));
        self.liars = members.take(usize::from(self.verify / 2)).zip(lies).collect();
    }

    pub fn counter_of(&self, node: NodeId) -> Option<FaultyCounter> {
        self.liars.get(&node).copied()
    }

    /// Counts the quarantined members, and checks that all of them are faulty.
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
