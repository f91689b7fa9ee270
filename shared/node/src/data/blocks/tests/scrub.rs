//! Blocks are scrubbed repeatedly, and damage is reported.

use super::*;
use crate::data::blocks::scrub::{BLOCKS_KNOWN_MAX, Damage};

fn hold(story: &mut Story, name: BlockName, bytes: u64) {
    story.blocks.written(name, bytes, story.desk.env.now);
    story.blocks.claim(&story.desk.context(), name, TO_COME);
}

/// The block that the scrub reads this long after the previous one, if any.
fn scrubs(story: &mut Story, after: Duration) -> Option<BlockName> {
    story.desk.pass(after);
    story.blocks.tick(&mut story.desk.context());
    match story.desk.ready.blocks.last() {
        None => None,
        Some(BlockOp::Get { name, bytes_max: 0, .. }) => Some(*name),
        other => panic!("{other:?}"),
    }
}

#[test]
fn everything_that_is_held_is_read_once_in_a_period() {
    let mut story = Story::new();
    let (period, blocks) = (Duration::from_secs(4000), 4);
    story.desk.env.config.scrub_period = period;
    for n in 0..blocks {
        hold(&mut story, content(&[n]), 10);
    }
    assert_eq!(scrubs(&mut story, Duration::ZERO), None, "other things come first");
    let mut read = Vec::new();
    let mut first_at = None;
    while read.len() < 3 * usize::from(blocks) {
        let now = story.desk.env.now;
        let due = story.blocks.scrub.deadline(&story.blocks.inventory).expect("blocks are held");
        read.push(scrubs(&mut story, due.since(now)).expect("it is due"));
        let began = *first_at.get_or_insert(story.desk.env.now);
        let passed = story.desk.env.now.since(began);
        assert_eq!(passed, period / u32::from(blocks) * (read.len() as u32 - 1), "evenly");
        assert!(scrubs(&mut story, Duration::from_secs(100)).is_some(), "nothing else while the disk reads");
        assert_eq!(story.desk.ready.blocks.len(), 1);
        story.desk.env.now = due;
        story.store(Ok(BlockOutcome::Data { bytes: Bytes::new(), total: 10 }));
    }
    for pass in read.chunks(blocks.into()) {
        assert_eq!(pass.iter().collect::<BTreeSet<_>>().len(), usize::from(blocks), "each once: {pass:?}");
    }
    let status = story.status();
    assert_eq!((status.scrubbed, status.damaged), (12, 0));
    assert!(status.scrubbed_at.is_some_and(|at| at <= story.desk.env.now));
}

#[test]
fn the_scrub_is_slow_where_much_is_held_and_waits_for_a_store_that_is_at_work() {
    let mut story = Story::new();
    story.desk.env.config.scrub_period = Duration::from_secs(1);
    let bytes = limits::SCRUB_BYTES_PER_SECOND * 30;
    hold(&mut story, content(SMALL), bytes);
    assert_eq!(scrubs(&mut story, Duration::ZERO), None, "other things come first");
    assert_eq!(scrubs(&mut story, Duration::from_secs(3600)), Some(content(SMALL)));
    story.store(Ok(BlockOutcome::Data { bytes: Bytes::new(), total: bytes }));
    assert_eq!(scrubs(&mut story, Duration::from_secs(29)), None);

    story.receive(1, put(Ticket(9), Hash::of(b"another")), b"another");
    let at_work = story.desk.ready.blocks.pop();
    assert!(matches!(&at_work, Some(BlockOp::Put { .. })));
    assert_eq!(scrubs(&mut story, Duration::from_secs(1)), None, "the store is at work");
    story.desk.ready.blocks.extend(at_work);
    story.store(Ok(BlockOutcome::Stored));
    assert!(scrubs(&mut story, Duration::from_secs(1)).is_some());
}

#[test]
fn the_scrub_drops_a_damaged_block_and_counts_its_repair() {
    let mut story = Story::new();
    story.desk.env.config.scrub_period = Duration::from_secs(1);
    hold(&mut story, content(SMALL), 10);
    assert_eq!(scrubs(&mut story, Duration::ZERO), None, "other things come first");
    assert!(scrubs(&mut story, Duration::from_secs(1000)).is_some());
    story.store(Err(BlockError::Failed("the disk does not answer".into())));
    assert!(story.blocks.inventory.contains(content(SMALL)), "it may be whole all the same");
    assert!(scrubs(&mut story, Duration::from_secs(1000)).is_some());
    story.store(Err(BlockError::Damaged));
    assert!(!story.blocks.inventory.contains(content(SMALL)));
    assert_eq!(story.desk.ready.blocks, [BlockOp::Delete { names: vec![content(SMALL)] }]);
    story.desk.ready.blocks.clear();
    let counts = |story: &Story| (story.status().damaged, story.status().repaired);
    assert_eq!(counts(&story), (1, 0));
    story.receive(1, put(Ticket(9), Hash::of(SMALL)), SMALL);
    story.store(Ok(BlockOutcome::Stored));
    assert_eq!(counts(&story), (1, 1));
}

#[test]
fn the_damage_that_is_remembered_is_bounded() {
    let mut damage = Damage::default();
    let block = |n: usize| content(&n.to_le_bytes());
    (0..=BLOCKS_KNOWN_MAX).for_each(|n| damage.found(block(n)));
    (0..=BLOCKS_KNOWN_MAX).for_each(|n| damage.repaired(block(n)));
    let known = BLOCKS_KNOWN_MAX as u64;
    assert_eq!((damage.blocks, damage.blocks_repaired), (known + 1, known));
}
