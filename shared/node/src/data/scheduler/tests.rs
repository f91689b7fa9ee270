use super::*;
use crate::api::{Event, Happening, What};
use crate::compute::{Landmark, Reduced};
use crate::contract::BlockName;
use crate::state_machine::Job;
use crate::testing::desk::{Desk, node};
use base::ids::{DocumentId, Hash};
use words::{Summary, Totals, is_landmark};

/// A leader, node 0, with three single-threaded workers. By default every member holds every block.
struct Story {
    desk: Desk,
    scheduler: Scheduler,
    map: HolderMap,
}

/// A task and its worker.
type Given = (u8, Attempt);

impl Story {
    fn new() -> Story {
        Story { desk: Desk::leader_of(3), scheduler: Scheduler::default(), map: HolderMap::default() }
    }

    fn job(&mut self, n: u8, blocks: u8, holders: &[u8]) -> JobId {
        self.verified_job(n, blocks, holders, 1)
    }

    fn verified_job(&mut self, n: u8, blocks: u8, holders: &[u8], verify: u8) -> JobId {
        let (document, job) = self.desk.verified_job(n, blocks, verify);
        self.hold(document, blocks, holders);
        let mut context = self.desk.context();
        let cut =
            crate::data::tasks::cut(context.state, &context.state.jobs[&job], context.config.task_bytes);
        self.scheduler.add(&mut context, job, cut);
        job
    }

    fn hold(&mut self, document: DocumentId, blocks: u8, holders: &[u8]) {
        for holder in holders {
            for block in 0..blocks {
                self.map.add(node(*holder), Manifest::Document(document), block.into());
            }
        }
    }

    /// Runs the scheduler and returns the new assignments.
    fn give(&mut self) -> Vec<Given> {
        self.scheduler.wake();
        self.scheduler.tick(&mut self.desk.context(), &self.map);
        self.scheduler.assign(&mut self.desk.context(), &self.map);
        let orders = self.scheduler.take_outbox().into_iter();
        orders
            .filter_map(|(to, message)| match message {
                TaskMessage::Assign { attempt, .. } => Some((to.as_bytes()[0], attempt)),
                _ => None,
            })
            .collect()
    }

    fn say(&mut self, from: u8, message: TaskMessage) {
        self.scheduler.message(&mut self.desk.context(), node(from), message);
    }

    fn counted(&mut self, (from, attempt): Given) {
        let input_bytes = self.desk.env.config.task_bytes;
        let (digest, landmarks) = (digest_of(attempt.task), Vec::new());
        let output = TaskOutput::Counted { digest, partial_bytes: 1, input_bytes, micros: 1, landmarks };
        self.say(from, TaskMessage::Finished { attempt, output });
    }

    fn reduced(&mut self, order: Given, blocks: u64) {
        self.reduced_to(order, blocks, 0);
    }

    fn reduced_to(&mut self, (from, attempt): Given, blocks: u64, lines: u64) {
        let bytes = blocks * self.desk.env.config.task_bytes;
        let totals = Totals { bytes, lines, ..Totals::default() };
        let summary = Summary { totals, ..Summary::default() };
        let reduced = Reduced { summary, documents: vec![totals], table: Vec::new() };
        let output = TaskOutput::Reduced(Box::new(reduced));
        self.say(from, TaskMessage::Finished { attempt, output });
    }

    fn failed(&mut self, (from, attempt): Given, failure: TaskFailure) {
        self.say(from, TaskMessage::Failed { attempt, failure });
    }

    fn leave(&mut self, n: u8) {
        self.desk.env.peers.remove(&node(n));
        self.scheduler.peer_left(&mut self.desk.context(), node(n));
    }

    fn pass(&mut self, seconds: u64) {
        self.desk.pass(Duration::from_secs(seconds));
    }

    /// Completes assignments until there are no more.
    fn do_all(&mut self, mut given: Vec<Given>) -> Vec<Given> {
        let mut last = Vec::new();
        while !given.is_empty() {
            last = given;
            for order in &last {
                self.counted(*order);
            }
            given = self.give();
        }
        last
    }

    fn submitted(&mut self) -> Vec<Command> {
        self.desk.env.submissions.drain(..).map(|submission| submission.command).collect()
    }
}

/// The output of a task.
fn digest_of(task: u32) -> Hash {
    Hash::of(&task.to_be_bytes())
}

fn tasks(given: &[Given]) -> Vec<u32> {
    let mut tasks: Vec<u32> = given.iter().map(|(_, attempt)| attempt.task).collect();
    tasks.sort_unstable();
    tasks
}

#[test]
fn every_hand_gets_a_task_more_than_it_has_threads() {
    let mut story = Story::new();
    story.job(1, 20, &[0, 1, 2, 3]);
    let given = story.give();
    assert_eq!(tasks(&given), [0, 1, 2, 3, 4, 5, 6, 7]);
    for n in 0..4 {
        assert_eq!(given.iter().filter(|(to, _)| *to == n).count(), 2, "node {n}");
    }
    assert_eq!(story.give(), []);
    story.counted(given[0]);
    let next = story.give();
    assert_eq!((tasks(&next), next[0].0), (vec![8], given[0].0));
}

#[test]
fn tasks_go_to_holders_of_their_blocks_or_else_to_idle_members() {
    let mut story = Story::new();
    story.job(1, 6, &[1]);
    let given = story.give();
    let mut to: Vec<u8> = given.iter().map(|(to, _)| *to).collect();
    to.sort_unstable();
    assert_eq!(to, [0, 1, 1, 2, 3]);
}

#[test]
fn blocks_without_a_connected_holder_are_awaited() {
    let mut story = Story::new();
    let job = story.job(1, 2, &[]);
    assert_eq!(story.give(), []);
    assert_eq!(story.scheduler.progress()[0].stage, crate::wire::peer::Stage::Waiting);
    story.map.add(node(2), Manifest::Document(DocumentId::from_bytes([1; 10])), 1);
    assert_eq!(tasks(&story.give()), [1]);
    story.map.add(node(3), Manifest::Partials(job), 0);
    let cached = story.give();
    assert_eq!((tasks(&cached), cached[0].0), (vec![0], 3), "a partial makes up for the block");
}

#[test]
fn jobs_take_turns() {
    let mut story = Story::new();
    let jobs = [story.job(1, 20, &[0, 1, 2, 3]), story.job(2, 20, &[0, 1, 2, 3])];
    let given = story.give();
    for job in jobs {
        assert_eq!(given.iter().filter(|(_, attempt)| attempt.job == job).count(), 4);
    }
}

#[test]
fn when_all_is_counted_one_puts_it_together_and_the_result_is_committed() {
    let mut story = Story::new();
    let job = story.job(1, 10, &[0, 1, 2, 3]);
    let given = story.give();
    let last = story.do_all(given);
    assert_eq!(tasks(&last), [10], "the reduce comes after the counting tasks");
    story.reduced(last[0], 10);
    let commands = story.submitted();
    let [Command::FinishJob { id, result }] = commands.as_slice() else { panic!("{commands:?}") };
    assert_eq!(*id, job);
    assert_eq!(result.workers.iter().map(|share| share.tasks).sum::<u32>(), 10);
    story.reduced(last[0], 10);
    assert_eq!(story.submitted(), [], "once");
    story.pass(6);
    story.give();
    assert!(matches!(story.submitted().as_slice(), [Command::FinishJob { .. }]), "until the log has it");
    story.scheduler.job_ended(job);
    assert_eq!(story.scheduler.progress(), []);
}

#[test]
fn a_result_for_other_bytes_is_rejected() {
    let mut story = Story::new();
    story.job(1, 2, &[1]);
    let given = story.give();
    let last = story.do_all(given);
    story.reduced(last[0], 1);
    assert_eq!(story.submitted(), []);
    story.pass(1);
    let again = story.give();
    assert!(again.len() == 1 && again[0].0 != last[0].0, "somebody else");
    story.reduced(again[0], 2);
    assert_eq!(story.submitted().len(), 1);
}

#[test]
fn the_work_of_a_lost_member_is_reassigned() {
    let mut story = Story::new();
    story.job(1, 8, &[0, 1, 2, 3]);
    let given = story.give();
    let of_one: Vec<Given> = given.iter().copied().filter(|(to, _)| *to == 1).collect();
    story.counted(of_one[0]);
    for order in given.iter().filter(|(to, _)| *to != 1) {
        story.counted(*order);
    }
    story.leave(1);
    assert_eq!(tasks(&story.give()), tasks(&of_one));
    let told = &story.desk.ready.events;
    let [Event::Happened(Happening { what, .. })] = told.as_slice() else { panic!("{told:?}") };
    assert!(matches!(what, What::TasksReassigned { tasks: 2, node: gone, .. } if *gone == node(1)));
    assert_eq!(story.scheduler.progress()[0].reassigned, 2);
}

#[test]
fn a_slow_task_gets_a_second_hand_and_the_first_answer_counts() {
    let mut story = Story::new();
    story.job(1, 2, &[1, 2]);
    let given = story.give();
    assert_eq!(given.len(), 2);
    story.counted(given[0]);
    story.pass(6);
    let second = story.give();
    assert_eq!(tasks(&second), tasks(&given[1..]));
    assert_ne!(second[0].0, given[1].0);
    story.counted(second[0]);
    let outbox = story.scheduler.take_outbox();
    assert_eq!(outbox, [(node(given[1].0), TaskMessage::Cancel { attempt: given[1].1 })]);
    story.counted(given[1]);
    assert_eq!(story.scheduler.progress()[0].tasks_done, 2);
}

#[test]
fn progress_reports_the_rate_and_the_time_left() {
    let mut story = Story::new();
    story.job(1, 4, &[0, 1, 2, 3]);
    let given = story.give();
    assert_eq!(story.scheduler.progress()[0].seconds_left, None);
    story.pass(2);
    story.counted(given[0]);
    let progress = &story.scheduler.progress()[0];
    let per_second = story.desk.env.config.task_bytes / 2;
    assert_eq!((progress.bytes_per_second, progress.seconds_left), (per_second, Some(6)));
    let workers = progress.workers.iter().map(|worker| (worker.node, worker.bytes_per_second));
    assert!(workers.eq((0..4).map(|n| (node(n), if n == given[0].0 { per_second } else { 0 }))));
}

#[test]
fn an_unresponsive_member_loses_its_tasks_and_gets_no_more() {
    let mut story = Story::new();
    story.job(1, 4, &[0, 1, 2, 3]);
    let given = story.give();
    let (silent, prompt): (Vec<Given>, Vec<Given>) = given.iter().partition(|(to, _)| *to == given[0].0);
    for order in &prompt {
        story.counted(*order);
    }
    story.pass(20);
    let again = story.give();
    assert_eq!(tasks(&again), tasks(&silent));
    assert!(again.iter().all(|(to, _)| *to != silent[0].0));
}

#[test]
fn a_task_that_fails_is_tried_elsewhere_a_little_later() {
    let mut story = Story::new();
    story.job(1, 1, &[1]);
    let given = story.give();
    story.failed(given[0], TaskFailure::Unable("no room".into()));
    assert_eq!(story.give(), [], "not at once");
    story.pass(1);
    let again = story.give();
    assert!(tasks(&again) == [0] && again[0].0 != given[0].0);
    story.failed(given[0], TaskFailure::Impossible("late news of an attempt that is over".into()));
    assert_eq!(story.submitted(), []);
    story.failed(again[0], TaskFailure::Impossible("a word of 65 MiB".into()));
    let reason = "a word of 65 MiB".to_owned();
    assert_eq!(story.submitted(), [Command::FailJob { id: again[0].1.job, reason }]);
}

#[test]
fn a_task_that_always_fails_ends_its_job_with_the_reason() {
    let mut story = Story::new();
    let job = story.job(1, 1, &[1]);
    for _ in 0..=limits::TASK_FAILURES_MAX {
        story.pass(10);
        let given = story.give();
        story.failed(given[0], TaskFailure::Unable("no room".into()));
    }
    assert_eq!(story.submitted(), [Command::FailJob { id: job, reason: "no room".into() }]);
}

#[test]
fn a_partial_that_cannot_be_had_is_counted_again() {
    let mut story = Story::new();
    story.job(1, 3, &[1, 2]);
    let given = story.give();
    let last = story.do_all(given);
    story.failed(last[0], TaskFailure::InputMissing(BlockName::Partial(digest_of(1))));
    let again = story.give();
    assert_eq!(tasks(&again), [1]);
    story.counted(again[0]);
    story.pass(1);
    assert_eq!(tasks(&story.give()), [3]);
}

#[test]
fn partials_that_go_missing_do_not_fail_the_reduce() {
    let mut story = Story::new();
    let partials = limits::TASK_FAILURES_MAX as u8 + 1;
    story.job(1, partials, &[1, 2]);
    let given = story.give();
    let mut reduce = story.do_all(given)[0];
    let always_the_first = [0; limits::TASK_FAILURES_MAX as usize];
    for task in (0..u32::from(partials)).chain(always_the_first) {
        assert_eq!((reduce.1.task, story.submitted()), (partials.into(), vec![]));
        story.failed(reduce, TaskFailure::InputMissing(BlockName::Partial(digest_of(task))));
        let again = story.give();
        if again.is_empty() {
            break;
        }
        assert_eq!(tasks(&again), [task]);
        story.counted(again[0]);
        story.pass(10);
        reduce = story.give()[0];
    }
    assert!(matches!(story.submitted()[..], [Command::FailJob { .. }]), "always the same one");
}

#[test]
fn a_task_waits_for_the_one_member_with_room() {
    let mut story = Story::new();
    story.desk.env.health.full = [0, 1, 2].map(node).into();
    story.job(1, 1, &[0, 1, 2]);
    assert_eq!(story.give()[0].0, 3, "though it holds nothing of it");

    let mut story = Story::new();
    story.leave(3);
    story.job(1, 1, &[0, 1]);
    story.desk.env.health.full = [0, 1].map(node).into();
    story.scheduler.silent.insert(node(2), story.desk.env.now + Duration::from_secs(100_000));
    for (n, has_space) in (0..2 * limits::TASK_FAILURES_MAX).map(|n| (n, true)).chain([(0, false)]) {
        story.pass(10);
        // The only member with space is busy.
        let given = story.give();
        if !has_space {
            story.desk.env.health.full.insert(node(2));
        }
        assert_eq!(story.submitted(), [], "failure {n}");
        story.failed(given[0], TaskFailure::Full);
    }
    assert!(matches!(story.submitted()[..], [Command::FailJob { .. }]), "nobody has room");
}

#[test]
fn answers_of_another_term_or_about_nothing_change_nothing() {
    let mut story = Story::new();
    story.job(1, 2, &[1]);
    let (to, attempt) = story.give()[0];
    let before = story.scheduler.progress();
    story.counted((to, Attempt { term: raft::Term::ZERO, ..attempt }));
    story.counted((to, Attempt { job: JobId::from_bytes([9; 10]), ..attempt }));
    story.counted((to, Attempt { task: 2, ..attempt }));
    story.counted((to, Attempt { task: u32::MAX, ..attempt }));
    story.counted((9, attempt));
    story.reduced((to, attempt), 2);
    story.failed((3, Attempt { number: 77, ..attempt }), TaskFailure::Impossible("a lie".into()));
    assert_eq!(story.scheduler.progress(), before);
    assert_eq!(story.submitted(), []);
}

#[test]
fn a_job_without_text_finishes_at_once() {
    let mut story = Story::new();
    let job = story.job(1, 0, &[]);
    let given = story.give();
    assert_eq!(tasks(&given), [0]);
    story.reduced(given[0], 0);
    assert!(matches!(story.submitted().as_slice(), [Command::FinishJob { id, .. }] if *id == job));
}

#[test]
fn the_only_server_tries_a_range_again_although_there_are_tabs() {
    let mut story = Story::new();
    story.desk.env.config.range_bytes = 1;
    for peer in story.desk.env.peers.values_mut() {
        peer.kind = Kind::Tab;
    }
    story.job(1, 1, &[0]);
    let (to, attempt) = story.give()[0];
    let landmarks: Vec<Landmark> = (0u64..)
        .map(|n| Landmark { word: format!("{n:08}").into_bytes(), offset: n * 1000 })
        .filter(|landmark| is_landmark(&landmark.word))
        .take(2)
        .collect();
    let input_bytes = story.desk.env.config.task_bytes;
    let (digest, partial_bytes) = (digest_of(0), 1 << 20);
    let output = TaskOutput::Counted { digest, partial_bytes, input_bytes, micros: 1, landmarks };
    story.say(to, TaskMessage::Finished { attempt, output });
    let given = story.give();
    let to: Vec<u8> = given.iter().map(|(to, _)| *to).collect();
    assert_eq!((to, tasks(&given)), (vec![0, 0], vec![1, 2]), "two ranges at a time, and no tab");
    story.failed(given[0], TaskFailure::Unable("full".into()));
    let next = story.give();
    assert_eq!(tasks(&next), [3]);
    story.pass(1);
    assert_eq!(tasks(&story.give()), [0u32; 0], "it has two ranges to do");
    story.leave(1);
    story.leave(2);
    story.failed(next[0], TaskFailure::Unable("full".into()));
    story.pass(1);
    assert_eq!(tasks(&story.give()), [1]);
}

/// An outvoted reducer also produced partials, which invalidates every table built from them, even in other jobs.
#[test]
fn tables_from_distrusted_partials_are_discarded() {
    let mut story = Story::new();
    let jobs = [1, 2].map(|n| story.verified_job(n, 1, &[0, 1], 2));
    let given = story.give();
    assert!(given.iter().all(|(to, _)| *to < 2), "who holds the text counts it: {given:?}");
    given.into_iter().for_each(|order| story.counted(order));
    // Both members reduce both tables, and node 1 disagrees on the first.
    for order in story.give() {
        match (order.0, order.1.job == jobs[0]) {
            (1, true) => story.reduced_to(order, 1, 7),
            (0, false) => {}
            _ => story.reduced(order, 1),
        }
    }
    // The other two are asked. One of them leaves, which decides the vote.
    for order in story.give().into_iter().filter(|(to, _)| *to == 2) {
        story.reduced(order, 1);
    }
    assert_eq!(story.submitted(), []);
    story.leave(3);
    story.give();
    assert_eq!(story.submitted(), [Command::Quarantine { node: node(1), job: jobs[0] }]);
    let counted: Vec<u32> = story.scheduler.progress().iter().map(|job| job.tasks_done).collect();
    assert_eq!(counted, [0, 0]);
}

impl Story {
    /// Takes over a slow job with 25 tasks, one for each second. The first call submits it. Only node 1 has the text.
    fn lead_slow_job(&mut self) -> JobId {
        let (id, document) = (Job::slow_id([0; 4]), DocumentId::from_bytes([1; 10]));
        if !self.desk.context().state.jobs.contains_key(&id) {
            let (_, other) = self.desk.job(1, 25);
            let options = self.desk.context().state.jobs[&other].options;
            self.desk.apply(Command::SubmitJob { id, documents: vec![document], options });
            self.hold(document, 25, &[1]);
        }
        self.scheduler = Scheduler::default();
        let mut context = self.desk.context();
        let cut = crate::data::tasks::cut(context.state, &context.state.jobs[&id], context.config.task_bytes);
        self.scheduler.add(&mut context, id, cut);
        id
    }

    /// Completes the tasks that are due, and returns the worker of each.
    fn count_due(&mut self) -> BTreeMap<u32, u8> {
        let mut workers = BTreeMap::new();
        while let given @ [_, ..] = self.give().as_slice() {
            for order in given {
                workers.insert(order.1.task, order.0);
                self.counted(*order);
            }
        }
        workers
    }
}

#[test]
fn a_slow_job_uses_each_member_in_turn_regardless_of_holdings() {
    let mut story = Story::new();
    let job = story.lead_slow_job();
    (0..25).for_each(|task| story.map.add(node(1), Manifest::Partials(job), task));
    let mut shares = [0; 4];
    for second in 0..8 {
        let counted = story.count_due();
        assert_eq!(counted.keys().collect::<Vec<_>>(), [&second]);
        shares[usize::from(counted[&second])] += 1;
        story.pass(1);
    }
    assert_eq!(shares, [2; 4]);
}

#[test]
fn a_new_leader_keeps_the_schedule_of_a_slow_job_and_uses_its_partials() {
    let mut story = Story::new();
    let job = story.lead_slow_job();
    story.pass(5);
    (0..2).for_each(|task| story.map.add(node(3), Manifest::Partials(job), task));
    story.lead_slow_job();
    let counted = story.count_due();
    assert_eq!((counted.len(), counted[&0], counted[&1]), (6, 3, 3));
}

impl Story {
    /// Only the leader has the 20 tasks' text, and the others are invited.
    fn of_class() -> Story {
        let mut story = Story::new();
        for peer in story.desk.env.peers.values_mut() {
            peer.eligibility = Eligibility::Never;
        }
        story.job(1, 20, &[0]);
        story
    }

    /// Counts with these seconds for a task of each member. Returns the seconds until the merge, its member, and each one's tasks.
    fn count_in(&mut self, seconds: [u64; 4]) -> (u64, u8, [u32; 4]) {
        let mut running = Vec::new();
        let mut shares = [0; 4];
        for second in 0..100 {
            for (_, order) in running.extract_if(.., |(due, _)| *due == second) {
                self.counted(order);
            }
            for order @ (to, attempt) in self.give() {
                if attempt.task == 20 {
                    return (second, to, shares);
                }
                shares[usize::from(to)] += 1;
                running.push((second + seconds[usize::from(to)], order));
            }
            self.pass(1);
        }
        panic!("the count has not ended");
    }
}

#[test]
fn a_class_that_does_not_answer_gets_one_task_and_delays_nothing() {
    let (seconds, _, shares) = Story::of_class().count_in([1, 99, 99, 99]);
    assert!(seconds <= 11, "{seconds} s");
    assert_eq!(shares[0], 20);
    assert_eq!(shares[1..].iter().sum::<u32>(), 1);
}

#[test]
fn a_class_on_a_fast_link_shortens_the_count_but_does_not_merge() {
    let (seconds, reducer, shares) = Story::of_class().count_in([4, 1, 1, 1]);
    assert!(seconds < 20 && shares.iter().all(|tasks| *tasks > 0), "{seconds} s, {shares:?}");
    assert_eq!(reducer, 0);
}

#[test]
fn no_task_moves_over_a_link_that_is_too_slow_for_its_partial() {
    let mut story = Story::of_class();
    let partial_bytes = 100 * story.desk.env.config.task_bytes;
    for run in story.scheduler.runs.values_mut() {
        run.reduction.note(20, partial_bytes, Vec::new());
    }
    let (_, _, shares) = story.count_in([4, 1, 1, 1]);
    assert_eq!(shares[1..].iter().sum::<u32>(), 1, "only the trial");
}

#[test]
fn an_idle_holder_repeats_a_task_after_twice_its_own_time() {
    let mut story = Story::new();
    story.job(1, 2, &[1, 2]);
    let given = story.give();
    let began = story.desk.env.now;
    story.desk.pass(Duration::from_millis(100));
    story.counted(given[0]);
    assert_eq!(story.give(), []);
    assert_eq!(story.scheduler.deadline(), Some(began + Duration::from_millis(250)));

    story.desk.pass(Duration::from_millis(150));
    let again = story.give();
    assert_eq!((again[0].0, tasks(&again)), (given[0].0, tasks(&given[1..])));
}

#[test]
fn the_time_for_a_part_begins_when_the_other_tasks_are_counted() {
    let mut story = Story::new();
    let job = story.job(1, 2, &[1, 2]);
    let [whole, (tab, part)] = story.give()[..] else { panic!("there are two tasks") };
    story.scheduler.runs.get_mut(&job).unwrap().cut.slices[part.task as usize].tab = Some(node(tab));

    story.desk.pass(Duration::from_millis(400));
    story.counted(whole);
    assert_eq!(story.give(), []);

    story.desk.pass(Duration::from_millis(150));
    assert_eq!(tasks(&story.give()), [part.task]);
}

#[test]
fn a_holder_that_has_failed_at_a_repetition_does_not_get_another() {
    let mut story = Story::new();
    story.leave(2);
    story.leave(3);
    story.job(1, 2, &[0, 1]);
    let given = story.give();
    story.counted(given[0]);
    story.pass(1);
    let repeated = story.give()[0];
    story.failed(repeated, TaskFailure::Unable("no workers".into()));
    assert_eq!(story.give(), []);
}

#[test]
fn an_invited_member_merges_after_the_only_other_has_failed() {
    let mut story = Story::of_class();
    let given = story.give();
    let merge = story.do_all(given)[0];
    story.failed(merge, TaskFailure::Unable("no workers".into()));
    story.pass(1);
    assert!(merge.0 == 0 && story.give()[0].0 != 0);
}
