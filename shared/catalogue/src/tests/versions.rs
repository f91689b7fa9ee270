use super::*;

const BY_NAME: Placement = Placement::File { file: None, intent: Intent::Replace };

fn file(path: &str) -> Placement {
    Placement::File { file: Some(Hash::of(path.as_bytes())), intent: Intent::Follow(InDoubt::Ask) }
}

#[test]
fn a_correction_replaces_its_namesake_and_keeps_the_typed_fields() {
    let mut room = Room::new();
    let first = room.add("a.txt", "teh");
    room.set(first, &[("code", "7")]);

    let report = room.upload("a.txt", "the", BY_NAME, typed(&[("year", "1999")]));
    assert_eq!(report.replaced, [first]);
    assert_eq!(room.counted(), ["a.txt: the code=7 year=1999"]);
}

#[test]
fn an_empty_value_keeps_a_field_from_being_passed_on() {
    let mut room = Room::new();
    room.upload("a.txt", "one", BY_NAME, typed(&[("email", "a@b.example")]));
    room.upload("a.txt", "two", BY_NAME, typed(&[("Email", "")]));
    assert_eq!(room.counted(), ["a.txt: two"]);
}

#[test]
fn an_unchanged_text_keeps_its_id() {
    let mut room = Room::new();
    let first = room.add("a.txt", "same");
    let report = room.upload("a.txt", "same", BY_NAME, typed(&[("year", "1999")]));
    assert_eq!(report.upload, Some((first, Fate::Unchanged)));
    assert_eq!(room.counted(), ["a.txt: same year=1999"]);
}

#[test]
fn an_upload_without_replace_gets_its_own_id_and_retires_nothing() {
    let mut room = Room::new();
    room.add("a.txt", "same");
    let report = room.upload("a.txt", "same", Placement::ALONE, Fields::new());
    assert_eq!(room.counted().len(), 2);

    room.delete(report.upload.unwrap().0);
    assert_eq!(room.counted(), ["a.txt: same"]);
}

#[test]
fn deleting_the_current_version_revives_the_previous_one() {
    let mut room = Room::new();
    let ids = ["one", "two", "three"].map(|words| room.add("a.txt", words));
    room.delete(ids[1]);
    assert_eq!(room.counted(), ["a.txt: three"]);
    room.delete(ids[2]);
    assert_eq!(room.counted(), ["a.txt: one"]);
}

#[test]
fn an_earlier_version_can_be_restored_or_separated() {
    let mut room = Room::new();
    let ids = ["one", "two"].map(|words| room.add("a.txt", words));
    room.edit(Edit::MakeCurrent(vec![ids[0]])).unwrap();
    assert_eq!(room.counted(), ["a.txt: one"]);
    room.edit(Edit::Separate(vec![ids[1]])).unwrap();
    assert_eq!(room.counted(), ["a.txt: one", "a.txt: two"]);
}

#[test]
fn a_file_of_the_same_name_from_another_folder_replaces_nothing() {
    let mut room = Room::new();
    room.upload("notes.txt", "north", file("/north/notes.txt"), Fields::new());
    let report = room.upload("notes.txt", "south", file("/south/notes.txt"), Fields::new());
    assert_eq!(room.words_of(&report.kept), ["north"]);

    room.upload("notes.txt", "north, later", file("/north/notes.txt"), Fields::new());
    assert_eq!(room.counted(), ["notes.txt: north, later", "notes.txt: south"]);
}

#[test]
fn a_file_whose_given_fields_contradict_its_own_replaces_nothing() {
    let mut room = Room::new();
    room.upload("report.txt", "rain", file("/report.txt"), typed(&[("day", "Monday")]));
    room.upload("report.txt", "sun", file("/report.txt"), typed(&[("day", "Tuesday")]));
    room.upload("report.txt", "hail", file("/report.txt"), typed(&[("day", "Monday")]));
    assert_eq!(room.counted(), ["report.txt: hail day=Monday", "report.txt: sun day=Tuesday"]);

    assert_eq!(room.asked("report.txt", "fog", file("/report.txt")).len(), 2);
    let both =
        Placement::File { file: Some(Hash::of(b"/report.txt")), intent: Intent::Follow(InDoubt::KeepBoth) };
    assert_eq!(room.upload("report.txt", "fog", both, Fields::new()).replaced, []);
    let report = room.upload("report.txt", "mist", file("/report.txt"), Fields::new());
    assert_eq!(room.words_of(&report.replaced), ["fog"]);
}

#[test]
fn an_old_download_undoes_no_correction() {
    let mut room = Room::new();
    let first = room.add("a.txt", "teh");
    room.set(first, &[("year", "1815")]);
    room.add("a.txt", "the");

    assert_eq!(room.restore("a.txt", "teh", &[("year", "1851")]).upload, Some((first, Fate::Unchanged)));
    assert_eq!(room.counted(), ["a.txt: the year=1815"]);
}

#[test]
fn a_download_replaces_the_text_of_an_earlier_download() {
    let mut room = Room::new();
    room.restore("a", "Monday", &[]);
    room.restore("a", "Tuesday", &[]);
    assert_eq!(room.counted(), ["a: Tuesday"]);
}

#[test]
fn a_replacement_takes_only_the_text_of_its_own_file() {
    let mut room = Room::new();
    room.upload("notes", "north", file("/north/notes"), typed(&[("site", "N")]));
    room.upload("notes", "south", file("/south/notes"), typed(&[("site", "S")]));

    let replacing = Placement::File { file: Some(Hash::of(b"/north/notes")), intent: Intent::Replace };
    room.upload("notes", "later", replacing, Fields::new());
    assert_eq!(room.counted(), ["notes: later site=N", "notes: south site=S"]);
}

#[test]
fn a_corrected_author_is_still_the_same_one() {
    let mut room = Room::new();
    let read = || Origin::Read.of(values(&[("author", "Poe")]));
    let (id, _) = room.upload("Poe.txt", "one", file("/Poe.txt"), read()).upload.unwrap();
    room.set(id, &[("author", "Edgar Allan Poe")]);
    room.upload("Poe.txt", "two", file("/Poe.txt"), read());
    assert_eq!(room.counted(), ["Poe.txt: two author=Edgar Allan Poe"]);
}

#[test]
fn a_contributor_replaces_only_their_own_texts() {
    let mut room = Room::new();
    let teachers = room.add("a.txt", "model");
    room.member = (member(2), "Ada".to_owned());
    room.rights = Rights::Own(Some(member(2)));

    assert_eq!(room.upload("a.txt", "draft", BY_NAME, Fields::new()).kept, [teachers]);
    room.add("a.txt", "final");
    assert_eq!(room.counted(), ["a.txt: final", "a.txt: model"]);
    assert_eq!(room.edit(Edit::MakeCurrent(vec![teachers])), Err(Refusal::NotPermitted));
    assert_eq!(room.edit(Edit::KeepTrashFor { days: 0 }), Err(Refusal::NotPermitted));
    assert_eq!(room.edit(Edit::SetWordRules(words::Mode::Ascii)), Err(Refusal::NotPermitted));
}

#[test]
fn of_two_plans_for_one_name_the_second_conflicts() {
    let mut room = Room::new();
    let upload = Upload::new(BY_NAME, Fields::new());
    let [one, two, other] = [("a.txt", "one"), ("a.txt", "two"), ("b.txt", "other")]
        .map(|(name, words)| room.plan(name, words, &upload));

    assert!(room.commit(one.unwrap()).is_some());
    assert!(room.commit(two.unwrap()).is_none());
    assert!(room.commit(other.unwrap()).is_some());
}

#[test]
fn a_field_that_is_typed_during_a_replacement_makes_it_conflict() {
    let mut room = Room::new();
    let first = room.add("a.txt", "one");
    let planned = room.plan("a.txt", "two", &Upload::new(BY_NAME, Fields::new())).unwrap();
    room.set(first, &[("code", "7")]);
    assert!(room.commit(planned).is_none());
}

#[test]
fn fields_beyond_the_limit_stay_with_the_earlier_version() {
    let mut room = Room::new();
    let full: Values = (0..FIELDS_MAX).map(|number| (format!("f{number:03}"), "x".to_owned())).collect();
    room.upload("a.txt", "one", BY_NAME, Origin::Typed.of(full));
    let report = room.upload("a.txt", "two", BY_NAME, typed(&[("new", "y")]));
    assert_eq!(report.fields_left_behind, [format!("f{}", FIELDS_MAX - 1)]);
}

#[test]
fn a_correction_of_a_read_field_holds_until_another_value_is_read() {
    let mut room = Room::new();
    let read = |year| Origin::Read.of(values(&[("year", year)]));
    let (id, _) = room.upload("a.txt", "one", BY_NAME, read("1900")).upload.unwrap();
    room.set(id, &[("year", "1850")]);

    room.upload("a.txt", "two", BY_NAME, read("1900"));
    assert_eq!(room.counted(), ["a.txt: two year=1850"]);
    room.upload("a.txt", "three", BY_NAME, read("1901"));
    assert_eq!(room.counted(), ["a.txt: three year=1901"]);
}

#[test]
fn an_archive_can_return_to_its_earlier_content() {
    let mut room = Room::new();
    let upload = Upload { container: Container::Archive, ..Upload::new(BY_NAME, Fields::new()) };
    for words in ["one", "two", "one"] {
        let planned = room.plan("a.zip/a.txt", words, &upload).unwrap();
        room.commit(planned).unwrap();
    }
    assert_eq!(room.counted(), ["a.zip/a.txt: one"]);
}

#[test]
fn an_equal_file_from_another_folder_keeps_its_typed_fields_to_itself() {
    let mut room = Room::new();
    room.upload("answer.txt", "Yes", file("/a/answer.txt"), typed(&[("class", "7a")]));
    room.upload("answer.txt", "Yes", file("/b/answer.txt"), typed(&[("consent", "no")]));
    room.upload("answer.txt", "No", file("/a/answer.txt"), Fields::new());
    assert_eq!(room.counted(), ["answer.txt: No class=7a", "answer.txt: Yes consent=no"]);
}

#[test]
fn a_text_that_a_person_has_renamed_is_not_replaced_by_its_file() {
    let mut room = Room::new();
    let (id, _) = room.upload("out.txt", "rain", file("/out.txt"), Fields::new()).upload.unwrap();
    room.shelf.rename(id, "Monday");
    room.upload("out.txt", "rain", file("/out.txt"), Fields::new());
    assert_eq!(room.counted(), ["Monday: rain"]);

    assert_eq!(room.asked("out.txt", "sun", file("/out.txt")), [("rain".to_owned(), Evidence::SameFile)]);
}

#[test]
fn a_transcript_has_the_labels_of_its_latest_upload_until_it_is_deleted() {
    let mut room = Room::new();
    let mut add = |labels: &'static str| {
        let upload = Upload { labels: Some(labels.into()), ..Upload::new(BY_NAME, Fields::new()) };
        let planned = room.plan("a.txt", "Why?", &upload).unwrap();
        room.commit(planned).unwrap().upload.unwrap().0
    };
    let text = add("Mria:");
    assert_eq!(add("Mira:"), text);

    let labels = |room: &Room| room.catalogue.answer(&Query::Labels(text), &room.shelf);
    assert_eq!(labels(&room), Answer::Labels(Some("Mira:".into())));
    room.delete(text);
    assert_eq!(labels(&room), Answer::Labels(None));
    assert!(room.catalogue.transcripts().is_empty());
}

#[test]
fn a_download_brings_its_word_rules_only_into_a_managers_empty_room() {
    use words::Mode;
    let restored = |prepare: fn(&mut Room)| {
        let mut room = Room::new();
        prepare(&mut room);
        let upload =
            Upload { word_rules: Some(Mode::Unicode), ..Upload::new(Placement::ALONE, Fields::new()) };
        let planned = room.plan("a.txt", "sea", &upload).unwrap();
        room.commit(planned).unwrap();
        room.catalogue.word_rules()
    };

    assert_eq!(restored(|_| {}), Mode::Unicode);
    assert_eq!(restored(|room| _ = room.add("b.txt", "hill")), Mode::Words);
    assert_eq!(restored(|room| room.rights = Rights::Own(Some(member(2)))), Mode::Words);
    assert_eq!(restored(|room| _ = room.edit(Edit::SetWordRules(Mode::Ascii)).unwrap()), Mode::Ascii);
}
