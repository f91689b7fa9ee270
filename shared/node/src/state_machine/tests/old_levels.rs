//! Entries of earlier levels are applied by their own rules.

use super::results::{counted, why};
use super::*;
use crate::program::Program;
use base::codec::DecodeError;
use migrate::levels::{RETENTION, SEQUENCES};

#[test]
fn the_empty_snapshot_is_the_state_before_the_first_entry() {
    assert_eq!(StateMachine::restore(migrate::EMPTY_SNAPSHOT), Ok(StateMachine::default()));
}

#[test]
fn a_snapshot_whose_level_is_not_that_of_its_version_is_refused() {
    let mut snapshot = StateMachine::empty().snapshot();
    snapshot[0] -= 1;
    assert_eq!(StateMachine::restore(&snapshot), Err(DecodeError::Malformed));
}

#[test]
fn the_first_level_records_no_programs() {
    let mut machine = StateMachine::default();
    run(&mut machine, vec![SetProgram { node: ME, program: Program::this() }]);
    assert_eq!(machine.state().programs.get(ME), None);
}

#[test]
fn a_deletion_takes_the_results_with_it_only_from_level_4_on() {
    for (level, deleted) in [(SEQUENCES, None), (RETENTION, Some(Deletion::WithText(document(1))))] {
        let mut machine = StateMachine::default();
        run(&mut machine, vec![RaiseLevel { level }]);
        let mut machine = counted(machine);
        run(&mut machine, vec![DeleteDocument { id: document(1) }]);

        machine.convert_alone(ME);
        assert_eq!([1, 2, 3].map(|n| why(&machine, n)), [deleted, None, deleted], "level {level}");
        let restored = StateMachine::restore(&machine.snapshot()).unwrap();
        assert_eq!((&restored, restored.digest()), (&machine, machine.digest()));
    }
}

#[test]
fn a_command_ahead_of_its_level_changes_nothing() {
    let mut machine = counted(StateMachine::default());
    let policy = SetPolicy { node: NodeId::from_bytes([2; 10]), policy: Some(MemberPolicy::Voter) };
    for command in [DeleteResults { jobs: vec![job(1)] }, ForgetJob { id: job(1) }, policy] {
        let before = machine.digest();
        assert!(matches!(run(&mut machine, vec![command]), Outcome::Rejected(Rejection::Invalid(_))));
        assert_eq!(machine.digest(), before);
    }
}
