//! How long results stay, and what is left of them.

use super::*;
use words::{Summary, Totals};

const TOTALS: Totals = Totals { total: 7, unique: 3, bytes: 40, lines: 2 };

fn finish(n: u8) -> Command {
    let summary = Summary { totals: TOTALS, ..Summary::default() };
    let table = vec![BlockRef { hash: Hash::of(&[n, n]), bytes: 9 }];
    FinishJob {
        id: job(n),
        result: Box::new(JobResult { summary, table, micros: 5, ..JobResult::default() }),
    }
}

/// Text 1 is counted by itself and with text 2, and text 2 by itself.
pub(super) fn counted(mut machine: StateMachine) -> StateMachine {
    run(
        &mut machine,
        vec![
            add(1, Retention::Transient),
            add(2, Retention::Keep),
            submit(1, &[1]),
            submit(2, &[2]),
            submit(3, &[2, 1]),
            finish(1),
            finish(2),
            finish(3),
        ],
    );
    machine
}

pub(super) fn why(machine: &StateMachine, n: u8) -> Option<Deletion> {
    match &machine.state().jobs[&job(n)].state {
        JobState::Deleted(DeletedResult { why, totals, micros: 5, .. }) if *totals == TOTALS => Some(*why),
        JobState::Done(_) => None,
        other => panic!("{other:?}"),
    }
}

fn apply(machine: &mut StateMachine, command: Command) -> Vec<Change> {
    let mut changes = Vec::new();
    let stamped = Stamped { at: machine.state().now, by: ME, command };
    assert_eq!(machine.apply(stamped, &mut changes), Outcome::Done);
    changes
}

#[test]
fn a_deletion_of_several_texts_cancels_only_their_jobs() {
    let mut machine = StateMachine::empty();
    let texts = [1, 2, 3].map(|n| add(n, Retention::Keep));
    run(&mut machine, [Vec::from(texts), vec![submit(1, &[2, 3]), submit(2, &[3])]].concat());

    let delete = DeleteTexts { ids: [1, 9, 2].map(document).into(), rows: Vec::new(), keeps_results: false };
    assert_eq!(run(&mut machine, vec![delete]), Outcome::Done);

    assert_eq!(Vec::from_iter(machine.state().documents.keys()), [&document(3)]);
    assert!(matches!(machine.state().jobs[&job(1)].state, JobState::Cancelled { .. }));
    assert_eq!(machine.state().jobs[&job(2)].state, JobState::Running);
}

#[test]
fn results_go_with_any_of_their_texts_and_leave_their_sums() {
    let mut machine = counted(StateMachine::empty());
    let changes = apply(&mut machine, DeleteDocument { id: document(1) });
    let deleted = |n| Change::ResultDeleted(job(n));
    assert_eq!(changes, [Change::DocumentRemoved(document(1)), deleted(1), deleted(3)]);
    let with_text = Some(Deletion::WithText(document(1)));
    assert_eq!([1, 2, 3].map(|n| why(&machine, n)), [with_text, None, with_text]);
    let restored = StateMachine::restore(&machine.snapshot()).unwrap();
    assert_eq!((&restored, restored.digest()), (&machine, machine.digest()));
}

#[test]
fn a_text_can_be_deleted_without_its_results() {
    let mut machine = counted(StateMachine::empty());
    let delete = || DeleteDocumentOnly { id: document(1) };
    assert_eq!(delete().level(), migrate::levels::KEPT_RESULTS);
    assert_eq!(apply(&mut machine, delete()), [Change::DocumentRemoved(document(1))]);
    assert_eq!([1, 2, 3].map(|n| why(&machine, n)), [None; 3]);
    assert_eq!(run(&mut machine, vec![delete()]), Outcome::Rejected(Rejection::NoDocument(document(1))));
    let restored = StateMachine::restore(&machine.snapshot()).unwrap();
    assert_eq!((&restored, restored.digest()), (&machine, machine.digest()));
}

#[test]
fn a_text_whose_time_is_over_leaves_its_results() {
    let mut machine = counted(StateMachine::empty());
    let at = machine.state().documents[&document(1)].expires_at.unwrap();
    let mut changes = Vec::new();
    machine.apply(Stamped { at, by: ME, command: Expire }, &mut changes);
    assert_eq!(changes, [Change::DocumentRemoved(document(1))]);
    assert_eq!([1, 3].map(|n| why(&machine, n)), [None; 2]);
}

#[test]
fn an_evicted_result_is_counted_again_on_request() {
    let mut machine = counted(StateMachine::empty());
    let jobs = vec![job(1), job(9), job(3)];
    let changes = apply(&mut machine, DeleteResults { jobs: jobs.clone() });
    assert_eq!(changes, [Change::ResultDeleted(job(1)), Change::ResultDeleted(job(3))]);
    assert_eq!(why(&machine, 1), Some(Deletion::ForSpace));
    assert_eq!(apply(&mut machine, DeleteResults { jobs }), [], "a second copy");
    assert_eq!(run(&mut machine, vec![submit(1, &[2])]), Outcome::Rejected(Rejection::OtherRequest));
    assert_eq!(apply(&mut machine, submit(1, &[1])), [Change::JobSubmitted(job(1))]);
    assert_eq!(machine.state().jobs[&job(1)].state, JobState::Running);
    run(&mut machine, vec![finish(1)]);
    assert_eq!(why(&machine, 1), None);
    assert_eq!(StateMachine::restore(&machine.snapshot()).unwrap().digest(), machine.digest());
}

#[test]
fn a_job_that_has_ended_can_be_forgotten() {
    let mut machine = counted(StateMachine::empty());
    run(&mut machine, vec![submit(4, &[1])]);
    let forget = |n| ForgetJob { id: job(n) };
    assert_eq!(run(&mut machine, vec![forget(4)]), Outcome::Rejected(Rejection::JobRunning(job(4))));
    assert_eq!(apply(&mut machine, forget(1)), [Change::JobForgotten(job(1))]);
    assert_eq!(run(&mut machine, vec![forget(1)]), Outcome::Rejected(Rejection::NoJob(job(1))));
    assert_eq!(run(&mut machine, vec![CancelJob { id: job(4) }, forget(4)]), Outcome::Done);
    assert_eq!(machine.state().jobs.keys().copied().collect::<Vec<_>>(), [job(2), job(3)]);
    assert_eq!(StateMachine::restore(&machine.snapshot()).unwrap().digest(), machine.digest());
}

/// A room of 120 texts, and the command by which a question counts some of them.
fn large_room() -> (StateMachine, impl Fn(std::ops::Range<u8>) -> (JobId, Command)) {
    let mut machine = StateMachine::empty();
    run(&mut machine, (0..120).map(|n| add(n, Retention::Keep)).collect());
    let question = |texts: std::ops::Range<u8>| {
        let options = JobOptions { mode: Mode::Unicode, top: 10, verify: 1 };
        let id = Job::common_id(&texts.clone().map(document).collect(), options.mode, JobKind::Words);
        (id, SubmitJob { id, documents: texts.map(document).collect(), options })
    };
    (machine, question)
}

fn count(machine: &mut StateMachine, (id, submission): (JobId, Command)) -> JobId {
    assert_eq!(run(machine, vec![submission, FinishJob { id, result: Box::default() }]), Outcome::Done);
    id
}

fn has_only(machine: &StateMachine, jobs: &[JobId]) -> bool {
    machine.state().jobs.len() == jobs.len() && jobs.iter().all(|id| machine.state().jobs.contains_key(id))
}

#[test]
fn the_count_of_a_growing_room_takes_the_place_of_earlier_ones() {
    let (mut machine, question) = large_room();
    let part = count(&mut machine, question(0..110));
    let requested = count(&mut machine, (job(1), submit(1, &(0..120).collect::<Vec<u8>>())));
    let mut counts = Vec::new();
    for n in 120..125 {
        run(&mut machine, vec![add(n, Retention::Keep)]);
        counts.push(count(&mut machine, question(0..n + 1)));
    }
    assert!(has_only(&machine, &[part, requested, counts[3], counts[4]]));
}

#[test]
fn the_count_of_a_question_is_forgotten_after_its_result() {
    let (mut machine, question) = large_room();
    let base = count(&mut machine, question(0..120));
    run(&mut machine, vec![add(120, Retention::Keep)]);
    count(&mut machine, question(0..121));
    let requested = count(&mut machine, (job(1), submit(1, &(0..121).collect::<Vec<u8>>())));
    // The count of the larger room has replaced it.
    assert!(!machine.state().jobs.contains_key(&base));

    run(&mut machine, vec![DeleteDocument { id: document(120) }]);
    let again = count(&mut machine, question(0..120));
    assert!(has_only(&machine, &[requested, again]));
}

/// A count that lists so many texts that it takes a megabyte.
fn large_count(n: u8) -> Command {
    submit(n, &(0..100).cycle().take(100_000).collect::<Vec<u8>>())
}

#[test]
fn jobs_without_a_result_are_limited_in_bytes_and_short_ones_go_last() {
    let (mut machine, _) = large_room();
    run(&mut machine, vec![submit(0, &[1]), CancelJob { id: job(0) }]);
    for n in 1..=20 {
        run(&mut machine, vec![large_count(n), CancelJob { id: job(n) }]);
    }
    let jobs = &machine.state().jobs;
    assert!(jobs.contains_key(&job(0)) && jobs.contains_key(&job(5)) && !jobs.contains_key(&job(3)));
    assert!(machine.bytes() < 18 << 20, "{}", machine.bytes());
    assert_eq!(StateMachine::restore(&machine.snapshot()).unwrap(), machine);
}

#[test]
fn the_counts_of_questions_are_limited_in_bytes_but_requested_ones_are_not() {
    let (mut machine, question) = large_room();
    let requested = count(&mut machine, (job(0), submit(0, &[1])));
    let mut counts = Vec::new();
    for n in 0..20 {
        let (id, submission) = question(n..n + 1);
        let mut result = JobResult::default();
        result.documents.resize(250_000, Default::default());
        run(&mut machine, vec![submission, FinishJob { id, result: Box::new(result) }]);
        counts.push(id);
    }

    let kept = counts.iter().filter(|id| machine.state().jobs.contains_key(id)).count();
    assert!(machine.state().jobs.contains_key(&requested) && (16..=18).contains(&kept), "{kept} are kept");
}

#[test]
fn finished_jobs_make_room_only_in_a_full_state_and_requested_results_go_last() {
    let (mut machine, question) = large_room();
    let mut apply = |command| machine.apply(Stamped { at: Time::ZERO, by: ME, command }, &mut Vec::new());
    let (common, submission) = question(0..1);
    apply(submission);
    apply(FinishJob { id: common, result: Box::default() });

    // The first count ends last.
    assert_eq!(apply(large_count(0)), Outcome::Done);
    for n in 1..200 {
        assert_eq!(apply(large_count(n)), Outcome::Done);
        assert_eq!(apply(FinishJob { id: job(n), result: Box::default() }), Outcome::Done);
    }
    let mut result = JobResult { micros: 1, ..JobResult::default() };
    result.documents.resize(500_000, Default::default());
    apply(FinishJob { id: job(0), result: Box::new(result) });
    assert_eq!(apply(add(120, Retention::Keep)), Outcome::Done);

    let jobs = &machine.state().jobs;
    assert!(jobs.contains_key(&job(0)) && !jobs.contains_key(&job(1)) && !jobs.contains_key(&common));
    assert!(jobs.len() > 175, "{} jobs", jobs.len());
}

#[test]
fn temporary_texts_expire_together_at_a_full_ten_minutes() {
    let mut machine = StateMachine::empty();
    for n in 0..240 {
        let at = Time::from_millis(5_000 * (u64::from(n) + 1));
        machine.apply(Stamped { at, by: ME, command: add(n, Retention::Transient) }, &mut Vec::new());
    }

    let mut expired = Vec::new();
    for second in 0..1800 {
        let at = Time::from_millis(second * 1000) + limits::TRANSIENT_DOCUMENT_AGE_MAX;
        let mut changes = Vec::new();
        machine.apply(Stamped { at, by: ME, command: Expire }, &mut changes);
        if !changes.is_empty() {
            expired.push((second, changes.len()));
        }
    }
    assert_eq!(expired, [(600, 120), (1200, 120)]);
}
