use super::*;
use Command::Quarantine;

const LIAR: NodeId = NodeId::from_bytes([9; 10]);
const OTHER_LIAR: NodeId = NodeId::from_bytes([8; 10]);

fn by(machine: &mut StateMachine, by: NodeId, command: Command) -> Outcome {
    let at = machine.state().now;
    machine.apply(Stamped { at, by, command }, &mut Vec::new())
}

fn names(machine: &StateMachine) -> Vec<NodeId> {
    machine.state().quarantined.iter().map(|(node, _)| node).collect()
}

#[test]
fn quarantine_keeps_its_first_reason_until_a_pardon() {
    let mut machine = StateMachine::empty();
    let clean = machine.digest();
    run(&mut machine, vec![Quarantine { node: LIAR, job: job(1) }, Quarantine { node: LIAR, job: job(2) }]);
    assert_eq!(machine.state().quarantined.get(LIAR).map(|quarantine| quarantine.job), Some(job(1)));
    assert_ne!(machine.digest(), clean);
    assert_eq!(StateMachine::restore(&machine.snapshot()).unwrap(), machine);

    let (at, mut changes) = (machine.state().now, Vec::new());
    machine.apply(Stamped { at, by: ME, command: Pardon { node: LIAR } }, &mut changes);
    assert_eq!((names(&machine), changes), (vec![], vec![Change::Pardoned(LIAR)]));
    assert_eq!(StateMachine::restore(&machine.snapshot()).unwrap().digest(), machine.digest());
    let again = run(&mut machine, vec![Pardon { node: LIAR }]);
    assert_eq!(again, Outcome::Rejected(Rejection::NotQuarantined(LIAR)));
}

#[test]
fn a_quarantined_member_cannot_pardon() {
    let mut machine = StateMachine::empty();
    for node in [LIAR, OTHER_LIAR] {
        run(&mut machine, vec![Quarantine { node, job: job(1) }]);
    }
    for asker in [LIAR, OTHER_LIAR] {
        let outcome = by(&mut machine, asker, Pardon { node: LIAR });
        assert_eq!(outcome, Outcome::Rejected(Rejection::OwnPardon));
    }
    assert_eq!(by(&mut machine, ME, Pardon { node: LIAR }), Outcome::Done);
    assert_eq!(names(&machine), [OTHER_LIAR]);
}

#[test]
fn a_member_that_is_removed_leaves_no_quarantine_behind() {
    let mut machine = StateMachine::empty();
    run(&mut machine, vec![Quarantine { node: LIAR, job: job(1) }, ForgetMember { node: LIAR }]);
    assert_eq!(names(&machine), []);
    assert_eq!(StateMachine::restore(&machine.snapshot()).unwrap().digest(), machine.digest());
}

#[test]
fn at_the_limit_the_one_that_has_been_in_quarantine_for_longest_gets_out() {
    let mut machine = StateMachine::empty();
    let numbered =
        |n: usize| NodeId::from_bytes([&n.to_be_bytes()[..], &[0; 2]].concat().try_into().unwrap());
    for n in 0..=limits::QUARANTINED_MAX {
        run(&mut machine, vec![Quarantine { node: numbered(n), job: job(1) }]);
    }
    let (all, first) = (names(&machine), numbered(0));
    assert_eq!((all.len(), all.contains(&first)), (limits::QUARANTINED_MAX, false));
    assert_eq!(StateMachine::restore(&machine.snapshot()).unwrap(), machine);
}

#[test]
fn a_job_is_verified_by_as_many_as_the_limit_allows_and_by_one_at_least() {
    let mut machine = StateMachine::empty();
    run(&mut machine, vec![add(1, Retention::Keep)]);
    for (n, verify) in [(1, 0), (2, 1), (3, limits::VERIFY_MAX), (4, limits::VERIFY_MAX + 1)] {
        let SubmitJob { documents, options, .. } = submit(n, &[1]) else { unreachable!() };
        let options = JobOptions { verify, ..options };
        let outcome = run(&mut machine, vec![SubmitJob { id: job(n), documents, options }]);
        let fits = (1..=limits::VERIFY_MAX).contains(&verify);
        assert_eq!(outcome == Outcome::Done, fits, "{verify}: {outcome:?}");
    }
}
