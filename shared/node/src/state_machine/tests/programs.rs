use super::*;
use crate::program::{Level, Program};
use base::codec::{DecodeError, encode};
use migrate::levels::{PROGRAMS, RETENTION, SEQUENCES};

const NODE: NodeId = NodeId::from_bytes([3; 10]);

#[test]
fn the_level_never_falls() {
    let mut machine = StateMachine::empty();
    let mut changes = Vec::new();
    let again = Stamped { at: Time::ZERO, by: ME, command: RaiseLevel { level: PROGRAMS } };
    machine.apply(again, &mut changes);
    assert_eq!((changes, machine.state().programs.level()), (vec![], Level::TEXTS));
}

#[test]
fn a_members_program_is_recorded_until_it_is_forgotten() {
    let mut machine = StateMachine::empty();
    run(&mut machine, vec![SetProgram { node: NODE, program: Program::this() }]);
    assert_eq!(machine.state().programs.get(NODE), Some(&Program::this()));
    let restored = StateMachine::restore(&machine.snapshot()).unwrap();
    assert_eq!((&restored, restored.digest()), (&machine, machine.digest()));

    run(&mut machine, vec![ForgetMember { node: NODE }]);
    assert_eq!(machine.state().programs.get(NODE), None);
}

#[test]
fn a_job_keeps_its_kind() {
    let three = JobKind::of_sequence(3).unwrap();
    let SubmitJob { documents, options, .. } = submit(1, &[1]) else { unreachable!() };
    let mut machine = StateMachine::empty();
    run(&mut machine, vec![add(1, Retention::Keep), submit(1, &[1])]);

    let command = three.submit(job(2), documents.clone(), options);
    assert_eq!(command.level(), SEQUENCES);
    run(&mut machine, vec![command.clone()]);
    let kinds: Vec<JobKind> = machine.state().jobs.values().map(|job| job.kind).collect();
    assert_eq!(kinds, [JobKind::Words, three]);
    let restored = StateMachine::restore(&machine.snapshot()).unwrap();
    assert_eq!((&restored, restored.digest()), (&machine, machine.digest()));

    assert_eq!(run(&mut machine, vec![command]), Outcome::Done);
    let other = JobKind::Words.submit(job(2), documents, options);
    assert_eq!(run(&mut machine, vec![other]), Outcome::Rejected(Rejection::OtherRequest));
}

#[test]
fn the_origin_of_a_text_is_stored() {
    let AddDocument { id, name, blocks, retention } = add(1, Retention::Keep) else { unreachable!() };
    let (kind, encoding) = ("plain text".to_owned(), Some("windows-1251".to_owned()));
    let origin =
        Origin { kind, encoding, is_guess: true, reader: 1, words_by_space: Some(5), characters: None };
    let text = |origin: &Origin| AddText {
        id,
        name: name.clone(),
        blocks: blocks.clone(),
        retention,
        origin: origin.clone(),
    };
    let mut machine = StateMachine::empty();
    let endless = Origin { kind: "x".repeat(limits::ORIGIN_BYTES_MAX + 1), ..origin.clone() };
    assert!(matches!(run(&mut machine, vec![text(&endless)]), Outcome::Rejected(Rejection::Invalid(_))));
    assert_eq!(run(&mut machine, vec![text(&origin)]), Outcome::Done);
    assert_eq!(machine.state().documents[&id].origin, Some(origin));
    let restored = StateMachine::restore(&machine.snapshot()).unwrap();
    assert_eq!((&restored, restored.digest()), (&machine, machine.digest()));
}

#[test]
fn a_command_has_the_version_that_it_needs_and_no_other() {
    let stamped = |command| Stamped { at: Time::ZERO, by: ME, command };
    let (old, new) = (stamped(Expire), stamped(RaiseLevel { level: PROGRAMS }));
    assert_eq!((old.encode()[0], new.encode()[0]), (5, 6));
    assert_eq!(Stamped::decode(&new.encode()), Ok(new.clone()));
    assert_eq!(Stamped::decode(&encode(5, &new)), Err(DecodeError::Malformed));
    assert_eq!(Stamped::decode(&encode(13, &new)), Err(DecodeError::Version { ours: 12, theirs: 13 }));
}

fn origin_with_characters() -> Origin {
    let characters = Some(words::CharacterCounts { with_spaces: 30, without_spaces: 26 });
    Origin {
        kind: "x".to_owned(),
        encoding: None,
        is_guess: true,
        reader: 3,
        words_by_space: Some(5),
        characters,
    }
}

#[test]
fn an_origin_without_characters_has_the_released_encoding() {
    for words_by_space in [None, Some(0), Some(u64::MAX)] {
        let origin = Origin { words_by_space, characters: None, ..origin_with_characters() };
        let released = encode(7, &("x", None::<String>, true, 3u16, words_by_space));
        assert_eq!(encode(7, &origin), released);
        assert_eq!(base::codec::decode(7, &released, 100), Ok(origin));
    }
    assert_eq!(encode(8, &origin_with_characters()), [8, 1, b'x', 0, 1, 3, 2, 1, 5, 30, 26]);
}

#[test]
fn characters_are_stored_only_from_their_level_on() {
    let AddDocument { id, name, blocks, retention } = add(1, Retention::Keep) else { unreachable!() };
    let origin = origin_with_characters();
    let command = AddText { id, name, blocks, retention, origin };
    let stamped = Stamped { at: Time::ZERO, by: ME, command: command.clone() };
    assert_eq!(Stamped::decode(&encode(6, &stamped)), Err(DecodeError::Malformed));
    assert_eq!(Stamped::decode(&encode(8, &stamped)), Ok(stamped));

    let mut machine = StateMachine::default();
    let early = run(&mut machine, vec![RaiseLevel { level: SEQUENCES }, command.clone()]);
    assert!(matches!(early, Outcome::Rejected(Rejection::Invalid(_))));
    assert_eq!(run(&mut machine, vec![RaiseLevel { level: RETENTION }, command]), Outcome::Done);
    machine.convert_alone(ME);
    let restored = StateMachine::restore(&machine.snapshot()).unwrap();
    assert_eq!(restored.state().documents[&id].origin, Some(origin_with_characters()));
    assert_eq!(restored.digest(), machine.digest());
}
