use super::*;
use crate::migrate::{Conversion, REPLACED_BY, TABLE};

/// Stores a text as release 0.4.0 did.
fn store(room: &mut Room, name: &str, words: &str, pairs: &[(&str, &str)]) -> DocumentId {
    let (id, text) = room.new_text(name, words);
    room.shelf.texts.insert(id, Stored { values: values(pairs), ..text });
    id
}

fn replace(room: &mut Room, old: DocumentId, new: DocumentId) {
    room.shelf.get_mut(old).values.insert(REPLACED_BY.to_owned(), new.to_string());
}

#[test]
fn a_chain_of_successors_becomes_one_source_in_any_order_of_ids() {
    for order in [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]] {
        let mut room = Room::of_earlier_level();
        let ids = ["x", "y", "z"].map(|words| store(&mut room, "a.txt", words, &[]));
        let chain = order.map(|at| ids[at]);
        replace(&mut room, chain[0], chain[1]);
        replace(&mut room, chain[1], chain[2]);

        room.convert();
        assert_eq!(room.catalogue.versions_of(ids[0]), chain);
        assert_eq!(room.counted().len(), 1);
    }
}

#[test]
fn texts_that_replace_each_other_leave_one_that_counts() {
    let mut room = Room::of_earlier_level();
    let ids = ["x", "y"].map(|words| store(&mut room, "a.txt", words, &[]));
    replace(&mut room, ids[0], ids[1]);
    replace(&mut room, ids[1], ids[0]);
    room.convert();
    assert_eq!((room.counted().len(), room.shelf.texts.len()), (1, 2));
}

#[test]
fn a_large_room_is_converted_in_steps_and_its_rows_stay_as_they_are() {
    let mut room = Room::of_earlier_level();
    let first = store(&mut room, "a.txt", "old", &[]);
    for row in 0..2_000 {
        store(&mut room, &format!("t.csv, row {row}"), "cell", &[(TABLE, "t.csv")]);
    }
    let last = store(&mut room, "a.txt", "new", &[]);
    replace(&mut room, last, first);

    room.catalogue.convert_more(&mut room.shelf);
    assert_ne!(room.catalogue.conversion(), Conversion::Complete);
    room.convert();
    assert_eq!(room.catalogue.versions_of(first), [last, first]);
    assert_eq!((room.catalogue.entries.len(), room.counted().len()), (2, 2_001));
}

#[test]
fn rounds_hand_ins_and_a_projects_files_are_recognised() {
    let mut room = Room::of_earlier_level();
    let round = Round { number: 3, key: None, name: r#"The "\" test"#.to_owned(), state: RoundState::Closed };
    room.catalogue.convert_round(br#"{"number":3,"name":"The \"\\\" test","state":"closed"}"#);
    room.member = (member(9), "Ada".to_owned());
    let essay = store(&mut room, "essay", "hers", &[("round", &round.name)]);
    room.member = (member(1), FOLDER.to_owned());
    let letter = store(&mut room, "letters/a.txt", "dear", &[]);

    room.convert();
    assert_eq!(room.catalogue.rounds[&3], round);
    assert_eq!(
        *room.catalogue.place_of(essay),
        Place::HandIn { round: 3, pupil: Pupil::new(member(9), "Ada") }
    );
    assert_eq!(room.catalogue.place_of(letter).path(), Some("letters/a.txt"));
}

#[test]
fn fields_of_unknown_origin_are_passed_on_with_a_report() {
    let mut room = Room::of_earlier_level();
    store(&mut room, "a.txt", "old", &[("year", "1999")]);
    room.convert();

    let report =
        room.upload("a.txt", "new", Placement::File { file: None, intent: Intent::Replace }, Fields::new());
    assert_eq!(report.guessed_fields, ["year"]);
    assert_eq!(room.counted(), ["a.txt: new year=1999"]);
}

#[test]
fn a_client_joins_and_separates_versions_by_their_field() {
    let mut room = Room::of_level_7();
    let [old, new] = ["old", "new"].map(|words| store(&mut room, "a.txt", words, &[]));
    room.set(old, &[(REPLACED_BY, &new.to_string())]);
    assert_eq!(room.counted(), ["a.txt: new"]);
    room.set(old, &[(REPLACED_BY, "")]);
    assert_eq!(room.counted(), ["a.txt: new", "a.txt: old"]);
}

#[test]
fn setting_a_successor_retires_no_text_that_was_not_named() {
    let mut room = Room::of_level_7();
    let [teachers, first, second] = ["model", "one", "two"].map(|name| store(&mut room, name, "", &[]));
    for successor in [teachers, second] {
        room.set(first, &[(REPLACED_BY, &successor.to_string())]);
    }
    assert_eq!(room.catalogue.versions_of(second), [first, second]);
    assert!(room.catalogue.is_current(teachers));
}

#[test]
fn the_texts_of_a_projects_archive_keep_their_fields_without_its_record() {
    let mut room = Room::of_earlier_level();
    room.member = (member(1), FOLDER.to_owned());
    store(&mut room, "a.zip/m.txt", "words", &[("code", "7")]);
    room.convert();

    room.edit(Edit::MissFiles(vec!["a.zip/m.txt".to_owned()])).unwrap();
    let reading = Reading { path: "a.zip".to_owned(), content: Hash::of(b"zip"), options: Hash::of(b"") };
    room.upload(
        "a.zip/m.txt",
        "words",
        Placement::Project { reading, part: "/m.txt".to_owned() },
        Fields::new(),
    );
    assert_eq!(room.counted(), ["a.zip/m.txt: words code=7"]);
    assert_eq!(room.catalogue.files.keys().collect::<Vec<_>>(), ["a.zip"]);
}

#[test]
fn a_projects_text_that_was_renamed_is_still_replaced_by_its_file() {
    let mut room = Room::of_earlier_level();
    room.member = (member(1), FOLDER.to_owned());
    let id = store(&mut room, "Anna's letter", "draft", &[("code", "7")]);
    room.convert();

    let reading = Reading { path: "a.txt".to_owned(), content: Hash::of(b"draft"), options: Hash::of(b"") };
    room.edit(Edit::Adopt { reading: reading.clone(), texts: vec![id] }).unwrap();
    room.upload("a.txt", "final", Placement::Project { reading, part: String::new() }, Fields::new());
    assert_eq!(room.counted(), ["a.txt: final code=7"]);
}
