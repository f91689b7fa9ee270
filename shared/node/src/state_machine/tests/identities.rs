//! The conversion to level 8 keeps which texts count.

use super::*;
use crate::identities::Identities;
use crate::program::Level;
use catalogue::migrate::{IMPORTING, REPLACED_BY, TABLE};
use std::collections::BTreeSet;

/// A room at level 7. Its texts are numbered from 0.
struct Room {
    machine: StateMachine,
    texts: u8,
    calls: u64,
}

impl Room {
    fn new() -> Room {
        let mut machine = StateMachine::default();
        run(&mut machine, vec![RaiseLevel { level: Level::FLOOR }, OpenSession]);
        Room { machine, texts: 0, calls: 0 }
    }

    fn add(&mut self, name: &str, content: &str, fields: &[(&str, &str)]) -> u8 {
        let number = self.texts;
        self.texts += 1;
        let blocks = vec![BlockRef { hash: Hash::of(content.as_bytes()), bytes: 1 }];
        let add =
            AddDocument { id: document(number), name: name.to_owned(), blocks, retention: Retention::Keep };
        run(&mut self.machine, vec![add]);
        assert_eq!(self.set(number, fields), Outcome::Done);
        number
    }

    fn set(&mut self, text: u8, fields: &[(&str, &str)]) -> Outcome {
        let sequence = Sequence::new(self.calls);
        self.calls += 1;
        let call = Call { session: SessionId::FIRST, sequence, lowest_open: sequence };
        let fields = fields.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        run(&mut self.machine, vec![SetFields { call, texts: [(document(text), fields)].into() }])
    }

    fn convert(&mut self) -> Identities {
        run(&mut self.machine, vec![RaiseLevel { level: Level::TEXTS }]);
        let restored = StateMachine::restore(&self.machine.snapshot()).unwrap();
        assert_eq!((&restored, restored.digest()), (&self.machine, self.machine.digest()));

        let mut names = self.machine.state().fields.all().values().flat_map(TextFields::keys);
        assert!(names.all(|name| !name.starts_with('[')));
        self.identities()
    }

    fn identities(&self) -> Identities {
        Identities((**self.machine.identities()).clone())
    }

    fn counted(&self) -> Vec<u8> {
        let state = self.machine.state();
        let identities = self.identities();
        let current: Vec<_> =
            state.documents.values().filter(|text| !identities.is_earlier(text.id)).collect();
        let copies = identities.redundant(&current, state.fields.all(), &BTreeSet::new());
        current.iter().filter(|text| !copies.contains(&text.id)).map(|text| text.id.as_bytes()[0]).collect()
    }
}

#[test]
fn a_snapshot_of_level_7_has_the_format_of_its_release() {
    let mut room = Room::new();
    room.add("a", "words", &[("year", "1850")]);
    let snapshot = room.machine.snapshot();
    assert_eq!(snapshot[0], 11);
    assert_eq!(StateMachine::restore(&snapshot).as_ref(), Ok(&room.machine));

    let in_slices = std::iter::repeat_with(|| room.machine.encode_slice(1)).flatten().next();
    assert_eq!(in_slices, Some((snapshot.clone(), Hash::of(&snapshot))));
}

#[test]
fn copies_stay_copies_and_a_later_one_joins_them() {
    let mut room = Room::new();
    for name in ["f/a", "f/b", "f/a", "b", "g/a"] {
        room.add(name, "the same", &[]);
    }
    room.convert();
    assert_eq!(room.counted(), [2, 3, 4]);

    room.add("f/a", "the same", &[]);
    assert_eq!(room.counted(), [3, 4, 5]);
    run(&mut room.machine, vec![DeleteDocument { id: document(5) }, DeleteDocument { id: document(2) }]);
    assert_eq!(room.counted(), [0, 3, 4]);
}

#[test]
fn equal_texts_from_different_sources_go_on_counting() {
    for (name, field, values, counted) in [
        ("Essay", "author", ["Chloe", "Dev"], 2),
        ("7", "wave", ["2023", "2024"], 2),
        ("7", TABLE, ["spring.csv, column a", "autumn.csv, column a"], 2),
        ("7", TABLE, ["spring.csv, column a", "data/spring.csv, column a"], 1),
        ("7", TABLE, ["spring.csv, column a", "spring.csv, column 2"], 1),
        ("emma.txt", "year", ["1851", "1815"], 1),
    ] {
        let mut room = Room::new();
        for value in values {
            room.add(name, "Good", &[("id", "7"), (field, value)]);
        }
        room.convert();
        assert_eq!(room.counted().len(), counted, "{values:?}");
    }
}

#[test]
fn single_rows_keep_their_table_and_their_versions() {
    const LABEL: &str = "t.csv, column text";
    let mut room = Room::new();
    let [old, removed, new] = [(1, "old"), (2, "gone"), (1, "new")]
        .map(|(row, words)| room.add(&format!("t.csv, row {row}"), words, &[(TABLE, LABEL)]));
    for text in [old, removed] {
        room.set(text, &[(REPLACED_BY, &document(new).to_string())]);
    }

    let identities = room.convert();
    assert_eq!(room.counted(), [new]);
    assert_eq!(identities.replaced_by(document(removed)), Some(document(new)));
    assert_eq!(
        identities.table(document(old)).map(|origin| origin.label.to_string()).as_deref(),
        Some(LABEL)
    );
}

#[test]
fn an_interrupted_import_stays_incomplete() {
    let mut room = Room::new();
    room.add("t.csv, row 1", "one", &[(IMPORTING, "9 t.csv, column text")]);
    room.add("t.csv, row 2", "two", &[]);
    room.add("Trench 2, row 3", "notes", &[]);

    let identities = room.convert();
    let is_incomplete = |text| identities.table(document(text)).map(|origin| origin.is_incomplete);
    assert_eq!([0, 1, 2].map(is_incomplete), [Some(true), Some(true), None]);
}

#[test]
fn a_name_makes_a_word_list_only_in_the_conversion() {
    let name = [base::WORD_LIST_PREFIX, "verbs"].concat();
    let mut room = Room::new();
    let early = room.add(&name, "go -> went", &[]);
    room.convert();
    let late = room.add(&name, "be -> was", &[]);

    let restored = StateMachine::restore(&room.machine.snapshot()).unwrap();
    let [early, late] = [early, late].map(|text| &restored.state().documents[&document(text)]);
    assert_eq!((&early.name, early.word_list()), (&name, Some("verbs")));
    assert_eq!((&late.name, &late.body), (&name, &Body::Text));
}

#[test]
fn a_late_command_with_a_reserved_field_is_refused() {
    let mut room = Room::new();
    let [old, new] = ["old", "new"].map(|words| room.add("a", words, &[]));
    room.convert();

    let outcome = room.set(old, &[(REPLACED_BY, &document(new).to_string())]);
    assert!(matches!(outcome, Outcome::Rejected(Rejection::Invalid(_))), "{outcome:?}");
    assert_eq!(room.counted(), [old, new]);
}
