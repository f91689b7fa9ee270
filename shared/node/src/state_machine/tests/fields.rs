use super::*;
use std::collections::BTreeMap;

/// `sequence`: each change has its own place in the session.
fn set(sequence: u64, changes: &[(u8, &str, &str)]) -> Command {
    let mut texts: BTreeMap<DocumentId, TextFields> = BTreeMap::new();
    for (n, name, value) in changes {
        texts.entry(document(*n)).or_default().insert((*name).to_owned(), (*value).to_owned());
    }
    SetFields { call: call(sequence), texts }
}

fn call(sequence: u64) -> Call {
    Call { session: SessionId::FIRST, sequence: Sequence::new(sequence), lowest_open: Sequence::new(0) }
}

fn store() -> StateMachine {
    let mut machine = StateMachine::empty();
    run(&mut machine, vec![add(1, Retention::Keep), add(2, Retention::Keep), OpenSession]);
    machine
}

fn shown(machine: &StateMachine) -> String {
    let fields = machine.state().fields.all().iter();
    fields.map(|(id, fields)| format!("{}{fields:?}", id.as_bytes()[0])).collect()
}

#[test]
fn fields_are_set_individually_and_deleted_with_their_text() {
    let mut machine = store();
    let first = set(1, &[(1, "author", "Ada"), (2, "author", "Bo"), (2, "year", "1813")]);
    run(&mut machine, vec![first.clone()]);
    assert_eq!(shown(&machine), r#"1{"author": "Ada"}2{"author": "Bo", "year": "1813"}"#);
    run(&mut machine, vec![set(2, &[(1, "author", ""), (2, "year", "1814")])]);
    run(&mut machine, vec![first]);
    assert_eq!(shown(&machine), r#"2{"author": "Bo", "year": "1814"}"#, "a second copy that comes late");
    let restored = StateMachine::restore(&machine.snapshot()).unwrap();
    assert_eq!((&restored, restored.digest()), (&machine, machine.digest()));
    run(&mut machine, vec![set(3, &[(2, "author", ""), (2, "year", "")])]);
    assert_eq!(shown(&machine), "");
    run(&mut machine, vec![set(4, &[(2, "author", "Bo")]), DeleteDocument { id: document(2) }]);
    assert_eq!(shown(&machine), "");
}

#[test]
fn fields_that_cannot_be_are_refused_and_nothing_is_changed() {
    let mut machine = store();
    let long = "x".repeat(FIELD_VALUE_BYTES_MAX + 1);
    let long_name = "x".repeat(FIELD_NAME_BYTES_MAX + 1);
    let invalid = [
        ("", "a"),
        (" side", "a"),
        ("a\tb", "c"),
        (&*long_name, "c"),
        ("author", "two\nlines"),
        ("author", &*long),
    ];
    for (sequence, (name, value)) in (1..).zip(invalid) {
        let outcome = run(&mut machine, vec![set(sequence, &[(1, "side", "left"), (2, name, value)])]);
        assert!(matches!(outcome, Outcome::Rejected(Rejection::Invalid(_))), "{name:?}: {outcome:?}");
    }
    let unknown = run(&mut machine, vec![set(98, &[(1, "side", "left"), (7, "side", "left")])]);
    assert_eq!(unknown, Outcome::Rejected(Rejection::NoDocument(document(7))));
    let names: Vec<String> = (0..=FIELDS_MAX).map(|n| n.to_string()).collect();
    let many: Vec<(u8, &str, &str)> = names.iter().map(|name| (1, name.as_str(), "x")).collect();
    assert!(matches!(run(&mut machine, vec![set(99, &many)]), Outcome::Rejected(Rejection::Invalid(_))));
    assert_eq!(shown(&machine), "");
}

#[test]
fn entries_below_level_8_keep_their_limits_of_fields() {
    let names: Vec<String> = (0..FIELDS_MAX).map(|n| n.to_string()).collect();
    let many: Vec<(u8, &str, &str)> = names.iter().map(|name| (1, name.as_str(), "x")).collect();
    let question = "x".repeat(65);

    for fields in [&many[..33], &many, &[(1, "Food & drink, 1=bad", "x")], &[(1, question.as_str(), "x")]] {
        let mut early = StateMachine::default();
        run(
            &mut early,
            vec![RaiseLevel { level: migrate::levels::CATALOGUE }, add(1, Retention::Keep), OpenSession],
        );
        let outcome = run(&mut early, vec![set(1, fields)]);
        assert!(matches!(outcome, Outcome::Rejected(Rejection::Invalid(_))), "{fields:?}: {outcome:?}");

        let mut current = store();
        run(&mut current, vec![set(1, fields)]);
        assert_eq!(current.state().fields.of(document(1)).len(), fields.len());
    }
}

#[test]
fn changed_fields_are_reported_to_watchers() {
    let mut machine = store();
    let (at, mut changes) = (machine.state().now, Vec::new());
    let said = set(1, &[(1, "author", "Ada"), (2, "author", "Bo")]);
    for command in [said.clone(), said, set(2, &[(1, "", "c")])] {
        machine.apply(Stamped { at, by: ME, command }, &mut changes);
    }
    assert_eq!(changes, [Change::DocumentsDescribed(vec![document(1), document(2)])]);
}

#[test]
fn a_renamed_text_keeps_its_fields_and_ignores_late_duplicates() {
    let mut machine = store();
    let rename = |sequence, n, name: &str| RenameDocument {
        call: call(sequence),
        id: document(n),
        name: name.to_owned(),
    };
    let first = rename(2, 1, "Draft");
    assert_eq!(first.level(), migrate::levels::KEPT_RESULTS);
    run(&mut machine, vec![set(1, &[(1, "author", "Ada")]), first.clone(), rename(3, 1, "Essay"), first]);
    for (sequence, name) in (4..).zip(["", " ", "two\nlines", &"x".repeat(1025)]) {
        let outcome = run(&mut machine, vec![rename(sequence, 1, name)]);
        assert!(matches!(outcome, Outcome::Rejected(Rejection::Invalid(_))), "{name:?}: {outcome:?}");
    }
    let unknown = run(&mut machine, vec![rename(9, 7, "Poem")]);
    assert_eq!(unknown, Outcome::Rejected(Rejection::NoDocument(document(7))));
    assert_eq!(machine.state().documents.get(&document(1)).unwrap().name, "Essay");
    assert_eq!(shown(&machine), r#"1{"author": "Ada"}"#);
    assert_eq!(StateMachine::restore(&machine.snapshot()).unwrap(), machine);
}
