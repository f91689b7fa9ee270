//! Scans and garbage collection go over all texts, one page per input.

use super::DataPlane;
use super::blocks::backlog::PAGE;
use crate::contract::{BlockName, BlockOp};
use crate::state_machine::{BlockRef, Change, Command, Retention};
use crate::steps;
use crate::testing::desk::Desk;
use base::ids::{DocumentId, Hash};
use base::limits;
use base::time::Duration;
use std::collections::BTreeSet;

struct Leader {
    desk: Desk,
    data: DataPlane,
    deleted: BTreeSet<BlockName>,
}

fn block(number: u32) -> BlockRef {
    BlockRef { hash: Hash::of(&number.to_le_bytes()), bytes: 4 }
}

fn id(number: u32) -> DocumentId {
    DocumentId::from_bytes(std::array::from_fn(|at| block(number).hash.as_bytes()[at]))
}

fn add(id: DocumentId, block: BlockRef) -> Command {
    Command::AddDocument { id, name: String::new(), blocks: vec![block], retention: Retention::Keep }
}

impl Leader {
    /// A cluster of one, just elected, with these texts and one block that no text refers to.
    fn with(texts: u32) -> Leader {
        let mut desk = Desk::leader_of(0);
        desk.env.config.orphan_age = Duration::from_secs(100);
        (0..texts).for_each(|number| desk.apply(add(id(number), block(number))));
        let stored = (0..=texts).map(|number| (BlockName::of_ref(&block(number)), 4)).collect();
        let mut data = DataPlane::new(stored, limits::UNBOUNDED, desk.env.now);
        data.leader_changed(&mut desk.context());
        Leader { desk, data, deleted: BTreeSet::new() }
    }

    /// Runs from deadline to deadline. Returns the steps of each input.
    fn run_for(&mut self, duration: Duration) -> Vec<usize> {
        let (until, mut steps) = (self.desk.env.now + duration, Vec::new());
        while self.desk.env.now < until {
            steps.push(steps::count(|| _ = self.data.tick(&mut self.desk.context())));
            for operation in self.desk.ready.blocks.drain(..) {
                if let BlockOp::Delete { names } = operation {
                    self.deleted.extend(names);
                }
            }
            self.desk.env.now = self.data.deadline().map_or(until, |deadline| deadline.at.min(until));
        }
        steps
    }
}

#[test]
fn no_input_examines_more_because_more_is_stored() {
    for texts in [100, 100_000] {
        let mut leader = Leader::with(texts);
        let steps = leader.run_for(Duration::from_secs(120));
        assert!(steps.iter().sum::<usize>() >= 4 * texts as usize, "announced, scanned twice and swept");
        assert!(steps.iter().all(|steps| *steps <= 8 * PAGE), "{:?}", steps.iter().max());
        assert_eq!(leader.deleted, [BlockName::of_ref(&block(texts))].into());
        assert_eq!(leader.data.incomplete(), []);
        let idle: usize = leader.run_for(Duration::from_secs(60)).iter().sum();
        assert!(idle <= 16 * PAGE, "{idle} steps in an idle minute");
    }
}

#[test]
fn a_text_that_is_added_during_a_sweep_keeps_its_blocks() {
    const TEXTS: u32 = 5000;
    let mut leader = Leader::with(TEXTS);
    leader.run_for(Duration::from_millis(100_003));
    // The walk has passed this id.
    let first = DocumentId::from_bytes([0; 10]);
    leader.desk.apply(add(first, block(TEXTS)));
    leader.data.applied(&mut leader.desk.context(), &[Change::DocumentAdded(first)]);
    let steps: usize = leader.run_for(Duration::from_millis(100)).iter().sum();
    assert!(steps > TEXTS as usize, "the sweep was under way");
    assert_eq!(leader.deleted, [].into());
}
