//! The doubts that a project leaves open in its room.

use super::projects::{coded_project, follow, text_of};
use super::*;
use crate::doubts::{Decision, DoubtKind, OpenDoubt};
use base::time::Duration;
use rows::{GroupRecord, TableRecord};

fn doubts(room: &Room) -> Vec<OpenDoubt> {
    match room.catalogue.answer(&Query::Doubts, &room.shelf) {
        Answer::Doubts(open) => open.doubts,
        other => panic!("{other:?}"),
    }
}

/// Each doubt as `name? candidate candidate`.
fn asked(room: &Room) -> Vec<String> {
    let line = |doubt: OpenDoubt| {
        doubt.candidates.iter().fold(format!("{}?", doubt.name), |line, (_, name)| format!("{line} {name}"))
    };
    doubts(room).into_iter().map(line).collect()
}

fn answer(room: &mut Room, decision: Decision) {
    room.edit(Edit::Answer { doubt: doubts(room)[0].id, decision }).unwrap();
}

fn expired_in_a_year(room: &Room) -> Vec<&str> {
    room.words_of(&room.catalogue.expired(room.now() + Duration::from_hours(24 * 365)))
}

#[test]
fn a_file_that_is_renamed_and_edited_gets_its_fields_once_somebody_says_so() {
    let mut room = coded_project();
    follow(&mut room, &[("b", "bees"), ("final", "more ants"), ("other", "a far longer text")]);
    assert_eq!(room.counted(), ["b: bees code=2", "final: more ants", "other: a far longer text"]);
    assert_eq!(asked(&room), ["a? final other"]);

    let successor = text_of(&room, "final");
    room.set(successor, &[("note", "late")]);
    answer(&mut room, Decision::Yes(Some(successor)));
    assert_eq!(room.counted()[1], "final: more ants code=1 note=late");
    assert_eq!(room.words_of(&room.catalogue.versions_of(successor)), ["ants", "more ants"]);
    assert!(doubts(&room).is_empty() && room.trash().is_empty() && !room.catalogue.files.contains_key("a"));
}

#[test]
fn a_text_in_doubt_neither_expires_nor_makes_way() {
    let mut room = coded_project();
    follow(&mut room, &[("b", "bees")]);
    assert_eq!((expired_in_a_year(&room), asked(&room)), (vec!["ants"], vec![]));

    follow(&mut room, &[("b", "bees"), ("c", "cats")]);
    assert!(expired_in_a_year(&room).is_empty());
    assert!(room.catalogue.expendable(&room.shelf, u64::MAX).is_empty());

    answer(&mut room, Decision::No);
    follow(&mut room, &[("b", "bees"), ("c", "cats"), ("d", "dogs")]);
    assert_eq!((expired_in_a_year(&room), asked(&room)), (vec!["ants"], vec![]));
    assert_eq!(room.counted(), ["b: bees code=2", "c: cats", "d: dogs"]);
}

#[test]
fn a_file_that_takes_the_name_of_a_deleted_one_gets_nothing_of_it() {
    let mut room = coded_project();
    follow(&mut room, &[("b", "bees")]);
    follow(&mut room, &[("a", "vines"), ("b", "bees")]);

    assert_eq!(room.counted(), ["a: vines", "b: bees code=2"]);
    assert_eq!(room.words_of(&[room.trash()[0].id]), ["ants"]);
    assert_eq!(asked(&room), ["a? a"]);

    // The deleted text does not come along when its namesake leaves and returns.
    follow(&mut room, &[("b", "bees")]);
    follow(&mut room, &[("a", "vines"), ("b", "bees")]);
    assert_eq!(room.counted(), ["a: vines", "b: bees code=2"]);
}

#[test]
fn a_file_that_returns_as_an_earlier_version_is_the_same_source() {
    let mut room = coded_project();
    follow(&mut room, &[("a", "more ants"), ("b", "bees")]);
    follow(&mut room, &[("b", "bees")]);
    follow(&mut room, &[("a", "ants"), ("b", "bees")]);
    assert_eq!(room.counted(), ["a: ants code=1", "b: bees code=2"]);
    assert!(doubts(&room).is_empty());
}

#[test]
fn nothing_is_asked_about_a_file_without_typed_fields_or_about_an_edit() {
    let mut room = coded_project();
    follow(&mut room, &[("a", "ants"), ("b", "bees"), ("c", "cats")]);
    follow(&mut room, &[("a", "ants"), ("b", "bees"), ("d", "dogs")]);
    follow(&mut room, &[("b", "wasps"), ("d", "dogs")]);
    assert!(doubts(&room).is_empty());
}

#[test]
fn a_doubt_ends_when_its_file_returns_or_its_text_is_erased() {
    let mut room = coded_project();
    follow(&mut room, &[("c", "cats")]);
    assert_eq!(asked(&room), ["a? c", "b? c"]);

    follow(&mut room, &[("a", "ants"), ("c", "cats")]);
    let doubt = doubts(&room)[0].id;
    room.edit(Edit::Erase(vec![doubt])).unwrap();
    assert!(room.catalogue.unsettled.is_empty());
    assert_eq!(room.edit(Edit::Answer { doubt, decision: Decision::No }), Err(Refusal::NoDoubt(doubt)));
}

#[test]
fn only_a_text_of_the_project_continues_a_missing_one() {
    let mut room = coded_project();
    let loose = room.add("loose", "ants");
    follow(&mut room, &[("b", "bees"), ("c", "cats")]);

    let doubt = doubts(&room)[0].id;
    for successor in [None, Some(loose)] {
        let decision = Decision::Yes(successor);
        assert_eq!(room.edit(Edit::Answer { doubt, decision }), Err(Refusal::NoSuccessor));
    }
}

fn reading(path: &str, content: &str) -> Reading {
    Reading { path: path.to_owned(), content: Hash::of(content.as_bytes()), options: Hash::of(b"") }
}

/// Plans a new table of the project, which has many of the rows of the table that it `resembles`.
fn plan_table(room: &mut Room, reading: &Reading, resembles: Option<DocumentId>) -> Planned {
    let (id, text) = room.new_text(&reading.path, "rows");
    let resemblance = Resemblance {
        compared: room.catalogue.shown_tables(),
        table: resembles,
        with_typed_rows: Vec::new(),
    };
    let version = TableVersion {
        table: id,
        earlier: None,
        record: record(),
        blocks: Vec::new(),
        folded: 0,
        home: Some(Home::Project { reading: reading.clone(), part: String::new(), resemblance }),
        has_other_rows: true,
        has_lost_rows: false,
    };
    let upload = Upload::new(Placement::Table(Box::new(version)), Fields::new());
    let plan =
        Planner::new(&room.catalogue, &room.shelf, room.rights).upload(text.as_text(id), &upload).unwrap();
    Planned { id, text, plan }
}

fn record() -> TableRecord {
    TableRecord { groups: vec![GroupRecord::default()], rows: 5, ..TableRecord::default() }
}

/// Returns the table if it was stored.
fn import(room: &mut Room, reading: &Reading, resembles: Option<DocumentId>) -> Option<DocumentId> {
    let planned = plan_table(room, reading, resembles);
    let (table, _) = room.commit(planned).unwrap().upload.unzip();
    if let Some(table) = table {
        let stored = StoredTable { manifest: DocumentId::from_bytes([9; 10]), record: record() };
        room.catalogue.set_table(table, stored, 0, &mut room.shelf);
    }
    room.edit(Edit::FinishFile(reading.clone())).unwrap();
    table
}

/// The file `first` has a table, and the file `second` waits beside that.
fn with_second_export() -> (Room, DocumentId) {
    let mut room = Room::new();
    let first = import(&mut room, &reading("first", "monday"), None).unwrap();
    assert_eq!(import(&mut room, &reading("second", "friday"), Some(first)), None);
    (room, first)
}

#[test]
fn a_second_export_waits_and_is_not_read_again_until_somebody_answers() {
    let (mut room, first) = with_second_export();
    assert_eq!(
        (asked(&room), doubts(&room)[0].kind),
        (vec!["second? first".to_owned()], DoubtKind::SecondExport)
    );
    assert_eq!(room.catalogue.identity(first).unwrap().waiting_tables, ["second"]);
    assert!(room.catalogue.files["second"].is_complete);

    answer(&mut room, Decision::No);
    assert!(!room.catalogue.files["second"].is_complete);
    assert!(import(&mut room, &reading("second", "friday"), Some(first)).is_some());
    assert!(room.catalogue.unsettled.is_empty() && room.catalogue.files["second"].is_complete);
}

#[test]
fn a_second_export_that_replaces_the_first_keeps_that_out() {
    let (mut room, first) = with_second_export();
    answer(&mut room, Decision::Yes(None));
    assert_eq!(room.catalogue.place_of(first).path(), Some("second"));

    // The upload that has raised the doubt may end only now.
    room.edit(Edit::FinishFile(reading("second", "friday"))).unwrap();
    assert!(!room.catalogue.files["second"].is_complete && room.trash().is_empty());
    assert!(plan_table(&mut room, &reading("first", "monday"), Some(first)).plan.report.is_withdrawn);
}

#[test]
fn a_second_export_continues_the_first_once_that_is_gone() {
    let (mut room, first) = with_second_export();
    room.edit(Edit::MissFiles(vec!["first".to_owned()])).unwrap();
    assert!(doubts(&room).is_empty() && !room.catalogue.files["second"].is_complete);

    assert_eq!(import(&mut room, &reading("second", "friday"), Some(first)), None);
    assert_eq!(room.catalogue.place_of(first).path(), Some("second"));
    assert!(
        doubts(&room).is_empty() && room.trash().is_empty() && !room.catalogue.files["second"].is_complete
    );
}

#[test]
fn nothing_remains_of_a_waiting_table_whose_file_is_gone() {
    let (mut room, _) = with_second_export();
    room.edit(Edit::MissFiles(vec!["second".to_owned()])).unwrap();
    assert!(room.catalogue.unsettled.is_empty() && !room.catalogue.files.contains_key("second"));
}

#[test]
fn of_two_exports_that_arrive_together_the_later_is_planned_again() {
    let mut room = Room::new();
    let late = plan_table(&mut room, &reading("second", "friday"), None);
    import(&mut room, &reading("first", "monday"), None).unwrap();
    assert_eq!(room.commit(late), None);
}

#[test]
fn the_changed_file_of_a_deleted_table_counts_only_if_somebody_says_so() {
    let mut room = Room::new();
    let table = import(&mut room, &reading("survey", "monday"), None).unwrap();
    room.delete(table);

    assert_eq!(import(&mut room, &reading("survey", "tuesday"), None), None);
    assert_eq!(doubts(&room)[0].kind, DoubtKind::DeletedTable);
    answer(&mut room, Decision::No);
    assert!(plan_table(&mut room, &reading("survey", "tuesday"), None).plan.report.is_withdrawn);

    assert_eq!(import(&mut room, &reading("survey", "friday"), None), None);
    answer(&mut room, Decision::Yes(None));
    assert!(import(&mut room, &reading("survey", "friday"), None).is_some());
}

#[test]
fn a_deleted_table_is_asked_about_under_a_new_name_and_before_any_rival() {
    let mut room = Room::new();
    let table = import(&mut room, &reading("survey", "monday"), None).unwrap();
    room.delete(table);
    let other = import(&mut room, &reading("other", "sunday"), None);

    assert_eq!(import(&mut room, &reading("renamed", "monday"), None), None);
    assert_eq!(import(&mut room, &reading("renamed", "friday"), other), None);
    assert_eq!(doubts(&room)[0].kind, DoubtKind::DeletedTable);
    answer(&mut room, Decision::Yes(None));
    assert_eq!(import(&mut room, &reading("renamed", "friday"), other), None);
    assert_eq!(doubts(&room)[0].kind, DoubtKind::SecondExport);
}

#[test]
fn of_two_exports_that_both_replace_the_first_only_the_later_counts() {
    let (mut room, first) = with_second_export();
    assert_eq!(import(&mut room, &reading("third", "sunday"), Some(first)), None);
    answer(&mut room, Decision::Yes(None));
    answer(&mut room, Decision::Yes(None));

    assert_eq!(room.catalogue.place_of(first).path(), Some("third"));
    assert_eq!(import(&mut room, &reading("second", "friday"), Some(first)), None);
    assert!(doubts(&room).is_empty());
}

#[test]
fn a_workbook_that_was_away_is_read_again_for_its_waiting_sheet() {
    let (mut room, first) = with_second_export();
    let workbook = reading("second", "friday");
    let sheet = Placement::Project { reading: workbook.clone(), part: "notes".to_owned() };
    room.upload("second/notes", "a text", sheet, Fields::new());
    room.edit(Edit::FinishFile(workbook)).unwrap();

    room.edit(Edit::MissFiles(vec!["second".to_owned()])).unwrap();
    assert!(room.catalogue.identity(first).unwrap().waiting_tables.is_empty());
    assert!(!room.catalogue.files["second"].is_complete);
}

#[test]
fn the_doubts_about_all_missing_files_can_be_dismissed_at_once() {
    let mut room = coded_project();
    follow(&mut room, &[("a", "more ants"), ("b", "bees")]);
    follow(&mut room, &[("c", "cats")]);
    assert!(expired_in_a_year(&room).is_empty());

    assert_eq!(room.edit(Edit::DismissMissing).unwrap().dismissed, 2);
    assert_eq!(expired_in_a_year(&room).len(), 3);
}
