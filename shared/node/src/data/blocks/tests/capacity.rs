//! A full store reports that it is full, and accepts blocks again once it has space.

use super::*;
use crate::data::blocks::placement::{self, Copies};
use crate::observe::gossip;
use crate::wire::peer::NodeStatus;

fn bounded(bytes_max: u64) -> Story {
    let desk = Desk::leader_of(3);
    Story { blocks: Blocks::new(BTreeMap::new(), bytes_max, desk.env.now), desk }
}

/// A peer puts a block of this size. Returns whether it is refused for lack of space.
fn is_refused(story: &mut Story, bytes: usize) -> bool {
    refusal(story, bytes).inspect(|refusal| assert_eq!(*refusal, BlockRefusal::Full)).is_some()
}

/// A peer puts a block of this size. Returns why it is refused without a try.
fn refusal(story: &mut Story, bytes: usize) -> Option<BlockRefusal> {
    let block = vec![bytes as u8; bytes];
    story.receive(1, put(Ticket(9), Hash::of(&block)), &block);
    match story.answered().as_slice() {
        [] => None,
        [BlockMessage::Refused { refusal, .. }] => Some(refusal.clone()),
        other => panic!("{other:?}"),
    }
}

#[test]
fn the_store_respects_its_limit() {
    let mut story = bounded(1000);
    assert_eq!(story.status().room, Some(1000));
    assert!(!is_refused(&mut story, 600));
    assert!(is_refused(&mut story, 401), "what is on its way counts");
    assert!(!is_refused(&mut story, 400));
    story.store(Ok(BlockOutcome::Stored));
    story.store(Ok(BlockOutcome::Stored));
    assert_eq!(story.answered().len(), 2);
    assert_eq!((story.blocks.inventory.bytes(), story.status().room), (1000, Some(0)));
    assert!(is_refused(&mut story, 1));
    story.blocks.lost(&mut story.desk.context(), content(&[144; 400]));
    assert!(!is_refused(&mut story, 1), "there is room again");
}

#[test]
fn unused_partials_are_evicted_for_texts() {
    let mut story = bounded(1000);
    let partial = |n: u8| BlockName::Partial(Hash::of(&[n]));
    for n in 0..4 {
        story.blocks.written(partial(n), 250, story.desk.env.now);
        story.desk.pass(Duration::from_secs(1000));
    }
    story.blocks.inventory.touch(partial(0), story.desk.env.now);
    assert!(!is_refused(&mut story, 300));
    assert_eq!(story.desk.ready.blocks[0], BlockOp::Delete { names: vec![partial(1), partial(2)] });
    story.fetch(partial(9), &[1], User::Worker);
    let (ticket, _) = story.asked(1);
    let bytes = [7; 900];
    story.receive(1, BlockMessage::Data { ticket, total: 900 }, &bytes);
    assert!(matches!(story.desk.ready.blocks.last(), Some(BlockOp::Put { name, .. }) if *name == partial(9)));
}

/// Whether the leader, given this node's status, places one of four copies on it.
fn is_chosen(story: &mut Story) -> bool {
    let status = NodeStatus { store: story.status(), ..NodeStatus::default() };
    gossip::note_full(&mut story.desk.env.observing(), node(0), &status);
    let places = placement::places(&story.desk.context());
    let copies = Copies { min: 1, wanted: 4, on_voters: [0, 0] };
    placement::choose(Hash::of(SMALL), &places, &[], copies).contains(&node(0))
}

/// Otherwise a job would deadlock: its result waits for space that its partials free only when it ends.
#[test]
fn a_member_that_is_full_of_partials_takes_texts_and_results() {
    let partial_bytes = limits::CHUNK_BYTES_MAX as u64;
    let mut story = bounded(4 * partial_bytes);
    let (_, job) = story.desk.job(1, 1);
    for n in 0..5 {
        let partial = BlockName::Partial(Hash::of(&[n]));
        story.blocks.written(partial, partial_bytes, story.desk.env.now);
        story.blocks.claim(&story.desk.context(), partial, Manifest::Partials(job));
    }
    assert!(!story.status().is_full() && is_chosen(&mut story));
    assert!(!is_refused(&mut story, 300));
    assert!(matches!(story.desk.ready.blocks[..], [BlockOp::Put { .. }]), "and the job keeps its partials");
}

#[test]
fn a_table_stays_within_the_bound_and_takes_nothing_with_it_that_was_there() {
    let mut story = bounded(1000);
    let (_, job) = story.desk.job(1, 1);
    let table = |blocks: &[(u8, u32)]| -> Vec<BlockRef> {
        blocks.iter().map(|(n, bytes)| BlockRef { hash: Hash::of(&[*n]), bytes: *bytes }).collect()
    };
    let mut take = |blocks| story.blocks.take_table(&mut story.desk.context(), &table(blocks), &[job]);
    assert!(take(&[(1, 400), (2, 400)]));
    assert!(!take(&[(2, 400), (3, 201)]));
    assert!(take(&[(2, 400), (4, 200)]));
    let held: Vec<BlockName> = table(&[(1, 0), (2, 0), (4, 0)]).iter().map(BlockName::of_ref).collect();
    assert!(held.iter().all(|name| story.blocks.inventory.contains(*name)));
    let deleted = BlockOp::Delete { names: vec![BlockName::Content(Hash::of(&[3]))] };
    assert_eq!((story.blocks.inventory.bytes(), &story.desk.ready.blocks[..]), (1000, &[deleted][..]));
}

#[test]
fn a_store_asks_for_space_before_it_is_full_and_not_because_it_fails() {
    let chunk = limits::CHUNK_BYTES_MAX as u64;
    let mut story = bounded(80 * chunk);
    story.blocks.written(content(b"texts"), 75 * chunk, story.desk.env.now);
    assert_eq!(story.blocks.lacking_bytes(), 0, "a sixteenth is free");
    story.blocks.written(content(b"more"), 1, story.desk.env.now);
    assert_eq!(story.blocks.lacking_bytes(), 5 * chunk + 1, "until an eighth is");
    let mut story = bounded(limits::UNBOUNDED);
    for (error, lacking) in [(BlockError::Failed("read-only".into()), 0), (BlockError::Full, 2 * chunk)] {
        assert!(!is_refused(&mut story, 100));
        story.store(Err(error));
        story.answered();
        assert_eq!(story.blocks.lacking_bytes(), lacking);
        story.blocks.capacity.open();
    }
}

#[test]
fn a_full_disk_evicts_partials_and_stays_open() {
    let mut story = bounded(limits::UNBOUNDED);
    let partial = BlockName::Partial(Hash::of(&[1]));
    story.blocks.written(partial, 10, story.desk.env.now);
    story.desk.pass(Duration::from_secs(1000));
    assert!(!is_refused(&mut story, 100));
    story.store(Err(BlockError::Full));
    assert_eq!(story.desk.ready.blocks, [BlockOp::Delete { names: vec![partial] }]);
    assert!(!story.status().is_full() && is_chosen(&mut story));
    story.answered();
    assert!(!is_refused(&mut story, 100), "it is tried");
    story.store(Err(BlockError::Full));
    assert!(story.status().is_full() && !is_chosen(&mut story), "nothing else can go");
}

#[test]
fn a_full_disk_is_left_alone_for_longer_each_time_until_it_takes_something() {
    let mut story = bounded(limits::UNBOUNDED);
    assert_eq!(story.status().room, None);
    let mut waits = Vec::new();
    for bytes in 1..9 {
        assert!(!is_refused(&mut story, bytes), "it is tried");
        let error = if bytes % 2 == 0 { BlockError::Full } else { BlockError::Failed("read-only".into()) };
        story.store(Err(error));
        assert_eq!(story.answered().len(), 1);
        assert_eq!(story.status().room, Some(0));
        assert!(story.status().is_full());
        let expected = match bytes % 2 {
            0 => BlockRefusal::Full,
            _ => BlockRefusal::Failed("a recent write has failed".into()),
        };
        assert_eq!(refusal(&mut story, bytes), Some(expected), "and left alone");
        let until = story.blocks.capacity.deadline().expect("a next try");
        waits.push(until.since(story.desk.env.now).as_micros() / 1_000_000);
        story.desk.env.now = until;
        story.blocks.tick(&mut story.desk.context());
        story.desk.ready.blocks.clear();
    }
    assert_eq!(waits, [5, 10, 20, 40, 80, 120, 120, 120]);
    assert!(!is_refused(&mut story, 10));
    story.store(Ok(BlockOutcome::Stored));
    story.answered();
    assert!(!is_refused(&mut story, 11));
    story.store(Err(BlockError::Full));
    let until = story.blocks.capacity.deadline().expect("a next try");
    assert_eq!(until.since(story.desk.env.now), Duration::from_secs(5), "from the beginning");
}
