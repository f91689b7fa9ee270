//! Tabs without a disk, in a third of the runs. Such a tab loses everything when it dies, and comes back as somebody new.

use crate::checker::Violation;
use base::ids::{Kind, NodeId};
use base::rng::Rng;
use raft::Membership;
use std::collections::BTreeSet;

#[derive(Debug)]
pub struct MemoryTabs {
    /// Draws for itself, so that other runs stay as they were.
    rng: Option<Rng>,
    /// All that there have ever been.
    known: BTreeSet<NodeId>,
    /// All that was promised is on disks, and stays there: from then on they may die at any time.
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

    /// Whether this founder is closed before anybody else is let in.
    pub fn loses_founder(&mut self, node: NodeId) -> bool {
        self.contains(node) && self.is_one_of(3)
    }

    /// Whether somebody closes all of them at once now.
    pub fn are_closed(&mut self) -> bool {
        self.is_one_of(8)
    }

    pub fn votes_in(&self, membership: &Membership) -> bool {
        !self.known.is_disjoint(&membership.all_voters())
    }

    /// Where one votes, nobody has a disk.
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
