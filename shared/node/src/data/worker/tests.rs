use super::*;
use crate::compute::{CountedRows, RECEIPT_BYTES};
use crate::contract::{BlockOp, BlockOutcome};
use crate::data::blocks::BlockEvent;
use crate::data::tasks;
use crate::state_machine::JobKind;
use crate::testing::desk::{Desk, node};
use crate::wire::peer::{BlockMessage, PeerMessage};
use base::ids::Hash;
use bytes::Bytes;
use raft::Term;
use std::collections::BTreeMap;
use words::Mode;

/// Node 0 is a worker, node 1 leads in term 1, node 2 does not, and node 3 holds every text.
struct Story {
    desk: Desk,
    blocks: Blocks,
    worker: Worker,
}

const LEADER: u8 = 1;
const LIAR: u8 = 2;
const SOURCE: u8 = 3;

fn attempt(job: u32, term: u64) -> Attempt {
    let mut bytes = [0; 10];
    bytes[..4].copy_from_slice(&job.to_be_bytes());
    Attempt { job: JobId::from_bytes(bytes), task: 0, number: 1, term: Term::new(term) }
}

fn text(n: u32) -> BlockName {
    BlockName::Content(Hash::of(&n.to_be_bytes()))
}

/// A task that counts these texts, identified by the first.
fn assign(attempt: Attempt, texts: &[u32]) -> TaskMessage {
    let key = Hash::of(&texts[0].to_le_bytes());
    TaskMessage::Assign {
        attempt,
        function: Function::Count { mode: Mode::Ascii, key },
        inputs: texts.iter().map(|n| text(*n)).collect(),
        sources: vec![vec![node(SOURCE)]; texts.len()],
    }
}

impl Story {
    fn new() -> Story {
        let mut desk = Desk::leader_of(3);
        desk.env.leader = Some(node(LEADER));
        let blocks = Blocks::new(BTreeMap::new(), limits::UNBOUNDED, desk.env.now);
        Story { desk, blocks, worker: Worker::default() }
    }

    fn receive(&mut self, from: u8, message: TaskMessage) {
        self.worker.message(&mut self.desk.context(), &mut self.blocks, node(from), message);
    }

    fn leads(&mut self, leader: Option<u8>, term: u64) {
        (self.desk.env.leader, self.desk.env.term) = (leader.map(node), Term::new(term));
        self.worker.leader_changed(&mut self.desk.context(), &mut self.blocks);
    }

    /// The blocks that were asked for since the last time.
    fn asked(&mut self) -> Vec<(Ticket, BlockName)> {
        let get = |message| match message {
            PeerMessage::Block(BlockMessage::Get { ticket, name, .. }) => (ticket, name),
            other => panic!("{other:?}"),
        };
        self.desk.sent().into_iter().map(|(_, message, _)| get(message)).collect()
    }

    fn names(&mut self) -> Vec<BlockName> {
        self.asked().into_iter().map(|(_, name)| name).collect()
    }

    /// The source does not have this one.
    fn missing(&mut self, ticket: Ticket) {
        let message = BlockMessage::Missing { ticket };
        self.blocks.message(&mut self.desk.context(), node(SOURCE), message, Bytes::new());
    }
}

#[test]
fn tasks_are_accepted_only_from_the_leader() {
    let mut story = Story::new();
    story.receive(LIAR, assign(attempt(1, 1), &[1]));
    story.receive(LEADER, assign(attempt(1, 0), &[1]));
    assert!(story.worker.tasks.is_empty());
    story.receive(LEADER, assign(attempt(1, 1), &[1]));
    assert_eq!(story.names(), [text(1)]);
    story.receive(LIAR, TaskMessage::Cancel { attempt: attempt(1, 1) });
    assert_eq!(story.worker.tasks.len(), 1, "and only the leader takes them back");
    story.receive(LEADER, TaskMessage::Cancel { attempt: attempt(1, 1) });
    assert!(story.worker.tasks.is_empty());
}

#[test]
fn a_leader_that_is_not_known_yet_is_believed_for_a_while() {
    let mut story = Story::new();
    for n in 0..=limits::EARLY_TASKS_MAX as u32 {
        story.receive(LIAR, assign(attempt(n, 2), &[n]));
    }
    assert_eq!(story.worker.tasks.len(), limits::EARLY_TASKS_MAX);
    assert_eq!(story.asked().len(), limits::FETCHES_MAX);
    story.receive(LEADER, assign(attempt(500, 1), &[500]));
    assert_eq!(story.worker.tasks.len(), limits::EARLY_TASKS_MAX + 1, "the known one has its own room");
    story.leads(None, 2);
    assert_eq!(story.worker.tasks.len(), limits::EARLY_TASKS_MAX, "of the new term, whoever leads it");
    story.leads(Some(SOURCE), 2);
    assert!(story.worker.tasks.is_empty(), "it was another one");
    story.receive(SOURCE, assign(attempt(1, 2), &[1_000]));
    assert_eq!(story.names(), [text(1_000)], "what the tasks waited for is not fetched any more");

    let furthest = 2 + limits::RAFT_TERM_JUMP_MAX;
    story.receive(LIAR, assign(attempt(2, furthest + 1), &[2]));
    assert_eq!(story.worker.tasks.len(), 1);
    story.receive(LIAR, assign(attempt(2, furthest), &[2]));
    assert_eq!(story.worker.tasks.len(), 2);
}

#[test]
fn inputs_and_askers_of_a_task_are_bounded() {
    let mut story = Story::new();
    let texts: Vec<u32> = (0..=limits::TASK_INPUTS_MAX as u32).collect();
    story.receive(LEADER, assign(attempt(1, 1), &texts));
    assert!(story.worker.tasks.is_empty());
    story.receive(LEADER, assign(attempt(1, 1), &texts[1..]));
    assert_eq!(story.worker.tasks.len(), 1);

    let mut story = Story::new();
    for job in 0..=limits::WORKER_TASKS_MAX as u32 {
        story.receive(LEADER, assign(attempt(job, 1), &[1]));
    }
    assert_eq!(story.worker.tasks.len(), 1);
    let last = attempt(limits::WORKER_TASKS_MAX as u32, 1);
    match story.worker.take_outbox().as_slice() {
        [(_, TaskMessage::Failed { attempt, failure: TaskFailure::Unable(_) })] => assert_eq!(*attempt, last),
        other => panic!("{other:?}"),
    }
}

#[test]
fn fetches_end_with_the_last_task_that_waits_for_them() {
    let mut story = Story::new();
    story.receive(LEADER, assign(attempt(1, 1), &[1, 2, 3]));
    story.receive(LEADER, assign(attempt(2, 1), &[2, 4]));
    let asked = story.asked();
    assert_eq!(asked.len(), 4);
    story.worker.job_ended(&mut story.desk.context(), &mut story.blocks, attempt(1, 1).job);
    let ticket = |n: u32| asked.iter().find(|(_, name)| *name == text(n)).unwrap().0;
    for (n, is_wanted) in [(1, false), (2, true), (3, false)] {
        story.missing(ticket(n));
        assert_eq!(story.blocks.take_event().is_some(), is_wanted, "text {n}");
    }
    // The second task cannot be done without its first text, so it does not need the other either.
    let result = Err(BlockRefusal::NoSource);
    story.worker.fetched(&mut story.desk.context(), &mut story.blocks, text(2), &result);
    assert!(story.worker.tasks.is_empty());
    story.missing(ticket(4));
    assert!(story.blocks.take_event().is_none());

    let many: Vec<u32> = (10..100).collect();
    story.receive(LEADER, assign(attempt(3, 1), &many));
    assert_eq!(story.asked().len(), limits::FETCHES_MAX);
    story.receive(LEADER, TaskMessage::Cancel { attempt: attempt(3, 1) });
    assert_eq!(story.names(), [], "those that had not begun do not begin");
    story.receive(LEADER, assign(attempt(4, 1), &many));
    assert_eq!(story.asked().len(), limits::FETCHES_MAX, "and each begins once when it is wanted again");
}

/// A job with one task, which this node is to do while it holds the text, or the receipt.
fn count(story: &mut Story, holds_text: bool) -> (JobId, BlockName) {
    let (_, job) = story.desk.job(1, 1);
    let state = story.desk.env.machine.state();
    let cut = tasks::cut(state, &state.jobs[&job], story.desk.env.config.task_bytes).unwrap();
    let [tasks::Slice { key, .. }] = cut.slices[..] else { panic!("{cut:?}") };
    story.blocks.announcer.set_receipts(job, vec![BlockName::Receipt(key)], story.desk.env.now);
    let function = Function::Count { mode: Mode::Ascii, key };
    let attempt = Attempt { job, ..attempt(0, 1) };
    let (inputs, sources) = (vec![text(1)], vec![vec![node(SOURCE)]]);
    let held = if holds_text { text(1) } else { BlockName::Receipt(key) };
    story.blocks.written(held, 10, story.desk.env.now);
    story.receive(LEADER, TaskMessage::Assign { attempt, function, inputs, sources });
    (job, BlockName::Receipt(key))
}

/// Completes the pool's latest task.
fn computed(story: &mut Story, result: Result<TaskOutput, ComputeError>) {
    let ticket = story.desk.ready.compute.pop().expect("a task for the pool").ticket;
    story.worker.computed(&mut story.desk.context(), &mut story.blocks, ticket, result);
}

#[test]
fn the_list_of_a_tasks_rows_is_stored_first_and_again_if_it_is_lost() {
    let mut story = Story::new();
    story.blocks.written(text(1), 10, story.desk.env.now);
    let list = List::of_rows(&[CountedRows { text_blocks: 1, column_blocks: 0, offsets: vec![3] }]);
    let function = Function::CountPack { kind: JobKind::Words, mode: Mode::Ascii, key: Hash::of(b"key") };
    let (inputs, sources) = (vec![text(1)], vec![Vec::new()]);
    let attempt = attempt(1, 1);
    story.receive(
        LEADER,
        TaskMessage::AssignRows { attempt, function, list: list.0.clone(), inputs, sources },
    );

    for _ in 0..2 {
        assert!(story.desk.ready.compute.is_empty());
        let Some(BlockOp::Put { ticket, name, bytes, .. }) = story.desk.ready.blocks.pop() else { panic!() };
        assert_eq!((name, &bytes), (list.name(), &list.0));
        story.blocks.operation_done(&mut story.desk.context(), ticket, Ok(BlockOutcome::Stored));
        let Some(BlockEvent::Fetched { name, result }) = story.blocks.take_event() else { panic!() };
        story.worker.fetched(&mut story.desk.context(), &mut story.blocks, name, &result);

        assert_eq!(story.desk.ready.compute[0].inputs, [list.name(), text(1)]);
        computed(&mut story, Err(ComputeError::InputMissing(list.name())));
    }
    assert_eq!(story.names(), [], "no member is asked for it");
}

#[test]
fn output_for_a_running_job_is_not_evictable() {
    let mut story = Story::new();
    count(&mut story, true);
    let output = TaskOutput::Counted {
        digest: Hash::of(b"partial"),
        partial_bytes: 100,
        input_bytes: 10,
        micros: 1,
        landmarks: Vec::new(),
    };
    computed(&mut story, Ok(output));
    story.desk.pass(limits::PARTIAL_AGE_MAX);
    story.blocks.was_full(&mut story.desk.context(), 1);
    assert_eq!(story.desk.ready.blocks, [], "nothing goes");
    assert_eq!(story.blocks.inventory.bytes(), 10 + 100 + RECEIPT_BYTES as u64);
}

#[test]
fn a_pool_that_finds_no_space_closes_the_store() {
    let mut story = Story::new();
    count(&mut story, true);
    let status = |story: &Story| story.blocks.status();
    assert!(!status(&story).is_full());
    computed(&mut story, Err(ComputeError::Full));
    assert!(status(&story).is_full());
    let answers = story.worker.take_outbox();
    assert!(
        matches!(&answers[..], [(_, TaskMessage::Failed { failure: TaskFailure::Full, .. })]),
        "{answers:?}"
    );
}

#[test]
fn a_receipt_is_dropped_if_its_partial_is_missing() {
    let mut story = Story::new();
    let (job, receipt) = count(&mut story, false);
    story.blocks.announcements(&story.desk.context());
    assert_eq!(story.names(), [], "the receipt makes up for the text");
    computed(&mut story, Err(ComputeError::InputMissing(text(1))));
    assert_eq!(story.desk.ready.blocks, [BlockOp::Delete { names: vec![receipt] }]);
    assert_eq!(story.names(), [text(1)]);
    let told: Vec<_> = story.blocks.announcements(&story.desk.context()).into_iter().flatten().collect();
    assert!(told.iter().any(|(manifest, _)| *manifest == Manifest::Partials(job)), "{told:?}");
}
