//! Tabs without a disk, in a third of the runs. Such a tab loses everything in a crash, and returns with a new id.

use base::ids::{Kind, NodeId};
use base::rng::Rng;
use raft::Membership;
use simulation::checker::Violation;
use std::collections::BTreeSet;

#[derive(Debug)]
pub struct MemoryTabs {
    /// A separate generator, so that other runs are unaffected.
    rng: Option<Rng>,
    /// All such tabs, past and present.
    known: BTreeSet<NodeId>,
    /// Set once all acknowledged data is on disks. From then on these tabs may crash at any time.
    pub is_expendable: bool,
}

impl MemoryTabs {
    pub fn of_seed(seed: u64) -> MemoryTabs {
        let rng = seed.is_multiple_of(3).then(|| Rng::from_u64(seed.rotate_left(32)));
        MemoryTabs { rng, known: BTreeSet::new(), is_expendable: false }
    }

    fn is_one_of(&mut self, count: u64) -> bool {
        self.rng.as_mut().is_some_and(|rng| rng.below(count) == 0)
    }

    /// Whether a new member has a disk.
    pub fn gives_disk(&mut self, node: NodeId, kind: Kind) -> bool {
        let has_none = kind == Kind::Tab && !self.is_one_of(3) && self.rng.is_some();
        if has_none {
            self.known.insert(node);
        }
        !has_none
    }

    pub fn contains(&self, node: NodeId) -> bool {
        self.known.contains(&node)
    }

    /// Whether this founder is closed before another member joins.
    pub fn loses_founder(&mut self, node: NodeId) -> bool {
        self.contains(node) && self.is_one_of(3)
    }

    /// Whether to close all of them now.
    pub fn are_closed(&mut self) -> bool {
        self.is_one_of(8)
    }

    pub fn votes_in(&self, membership: &Membership) -> bool {
        !self.known.is_disjoint(&membership.all_voters())
    }

    /// Checks that voters with and without disks are never mixed.
    pub fn check(&self, membership: &Membership) -> Result<(), Violation> {
        for half in [&membership.voters, &membership.outgoing] {
            let (memory, disks): (Vec<NodeId>, Vec<NodeId>) =
                half.iter().partition(|node| self.contains(**node));
            if let (Some(memory), Some(disk)) = (memory.first(), disks.first()) {
                return Err(Violation::MemoryVotes { memory: *memory, disk: *disk });
            }
        }
        Ok(())
    }
}
