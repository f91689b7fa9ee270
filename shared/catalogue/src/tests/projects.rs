use super::*;
use crate::project::{Difference, Listing, Seen};
use base::time::Duration;

/// Stands for the content of a file that cannot be read.
const LOCKED: &str = "locked";

fn compare(room: &Room, files: &[(&str, &str)]) -> Difference {
    let mut listing = Listing::default();
    for (path, words) in files {
        let seen =
            if *words == LOCKED { Seen::Unavailable } else { Seen::Content(Hash::of(words.as_bytes())) };
        listing.files.insert((*path).to_owned(), seen);
    }
    listing.compare(&room.catalogue.files, Hash::of(b"options"), &|path| path.replace("e\u{301}", "é"))
}

/// Makes the room equal to a folder. Returns the paths that had to be read.
pub fn follow(room: &mut Room, files: &[(&str, &str)]) -> Vec<String> {
    let difference = compare(room, files);
    for edit in difference.edits() {
        room.edit(edit).unwrap();
    }
    for reading in &difference.unread {
        let (path, words) = files.iter().find(|(path, _)| *path == reading.path).unwrap();
        let placement = Placement::Project { reading: reading.clone(), part: String::new() };
        room.upload(path, words, placement, Fields::new());
        room.edit(Edit::FinishFile(reading.clone())).unwrap();
    }

    assert_eq!(compare(room, files), Difference::default());
    difference.unread.into_iter().map(|reading| reading.path).collect()
}

pub fn text_of(room: &Room, path: &str) -> DocumentId {
    match room.catalogue.answer(&Query::TextsOfFile(path.to_owned()), &room.shelf) {
        Answer::Texts(texts) => texts[0],
        other => panic!("{other:?}"),
    }
}

/// `a` has the code 1, and `b` the code 2.
pub fn coded_project() -> Room {
    let mut room = Room::new();
    follow(&mut room, &[("a", "ants"), ("b", "bees")]);
    room.set(text_of(&room, "a"), &[("code", "1")]);
    room.set(text_of(&room, "b"), &[("code", "2")]);
    room
}

#[test]
fn only_changed_files_are_read() {
    let mut room = coded_project();
    assert_eq!(follow(&mut room, &[("a", "ants"), ("b", "wasps"), ("c", "cats")]), ["b", "c"]);
    assert_eq!(room.counted(), ["a: ants code=1", "b: wasps code=2", "c: cats"]);
}

#[test]
fn a_missing_file_goes_to_the_trash_and_returns_with_its_fields_and_versions() {
    let mut room = coded_project();
    follow(&mut room, &[("a", "ants"), ("b", "wasps")]);
    let id = text_of(&room, "b");

    follow(&mut room, &[("a", "ants")]);
    assert_eq!(room.counted(), ["a: ants code=1"]);
    assert_eq!(room.trash().iter().map(|text| text.why).collect::<Vec<_>>(), [Why::FileMissing; 2]);

    assert!(follow(&mut room, &[("a", "ants"), ("b", "wasps")]).is_empty());
    assert_eq!(room.counted(), ["a: ants code=1", "b: wasps code=2"]);
    assert_eq!(room.words_of(&room.catalogue.versions_of(id)), ["bees", "wasps"]);
}

#[test]
fn files_that_swap_their_names_keep_their_fields() {
    let mut room = coded_project();
    follow(&mut room, &[("a", "bees"), ("b", "ants")]);
    assert_eq!(room.counted(), ["a: bees code=2", "b: ants code=1"]);
    assert!(room.trash().is_empty());
}

#[test]
fn a_copy_does_not_take_the_fields_of_its_edited_original() {
    let mut room = coded_project();
    follow(&mut room, &[("a", "more ants"), ("a copy", "ants"), ("b", "bees")]);
    assert_eq!(room.counted(), ["a copy: ants", "a: more ants code=1", "b: bees code=2"]);
}

#[test]
fn files_that_are_renamed_in_a_row_keep_their_fields() {
    let mut room = coded_project();
    follow(&mut room, &[("b", "ants"), ("c", "bees")]);
    assert_eq!(room.counted(), ["b: ants code=1", "c: bees code=2"]);
}

#[test]
fn a_swap_that_arrives_again_does_not_undo_itself() {
    let mut room = coded_project();
    let swapped = [("a", "bees"), ("b", "ants")];
    let swap = compare(&room, &swapped).edits().remove(0);
    room.edit(swap.clone()).unwrap();
    room.edit(swap.clone()).unwrap();
    assert_eq!(room.words_of(&[text_of(&room, "a")]), ["bees"]);

    follow(&mut room, &[("a", "wasps"), ("b", "ants")]);
    assert_eq!(room.edit(swap), Err(Refusal::FilesChanged));
    assert_eq!(room.counted(), ["a: wasps code=2", "b: ants code=1"]);
}

#[test]
fn a_file_that_is_overwritten_by_another_passes_on_nothing() {
    let mut room = coded_project();
    follow(&mut room, &[("a", "bees")]);
    assert_eq!(room.counted(), ["a: bees code=2"]);

    let overwritten = &room.trash()[0];
    assert_eq!(overwritten.why, Why::Overwritten);
    room.edit(Edit::Recover(vec![overwritten.id])).unwrap();
    assert_eq!(room.counted(), ["a: ants code=1", "a: bees code=2"]);
}

#[test]
fn a_file_that_may_have_moved_to_two_places_gives_its_fields_to_neither() {
    let mut room = coded_project();
    follow(&mut room, &[("a", "ants"), ("c", "bees"), ("d", "bees")]);
    assert_eq!(room.counted(), ["a: ants code=1", "c: bees", "d: bees"]);
}

#[test]
fn equal_files_keep_their_fields_when_their_folder_is_renamed() {
    let mut room = Room::new();
    follow(&mut room, &[("x/1/a", "yes"), ("x/2/a", "yes")]);
    room.set(text_of(&room, "x/2/a"), &[("code", "2")]);
    follow(&mut room, &[("y/1/a", "yes"), ("y/2/a", "yes")]);
    assert_eq!(room.counted(), ["y/1/a: yes", "y/2/a: yes code=2"]);
}

#[test]
fn a_new_empty_file_is_not_the_one_that_has_been_filled() {
    let mut room = Room::new();
    follow(&mut room, &[("a", "")]);
    room.set(text_of(&room, "a"), &[("code", "1")]);
    follow(&mut room, &[("a", "ants"), ("b", "")]);
    assert_eq!(room.counted(), ["a: ants code=1", "b: "]);
}

#[test]
fn namesakes_in_an_archive_keep_their_fields_when_one_of_them_goes() {
    for (container, name) in [(Container::Archive, "all.zip/essay"), (Container::Download, "essay")] {
        let mut room = Room::new();
        let read = |room: &mut Room, essays: &[&str]| {
            let content = Hash::of(essays.concat().as_bytes());
            let reading = Reading { path: "all.zip".to_owned(), content, options: content };
            let part = reading.part_of(name).to_owned();
            let placement = Placement::Project { reading: reading.clone(), part };
            let upload = Upload { container, ..Upload::new(placement, Fields::new()) };
            for words in essays {
                let planned = room.plan(name, words, &upload).unwrap();
                let (id, fate) = room.commit(planned).unwrap().upload.unwrap();
                if fate == Fate::Added {
                    room.set(id, &[("mark", words)]);
                }
            }
            room.edit(Edit::FinishFile(reading)).unwrap();
        };

        read(&mut room, &["hers", "his"]);
        let his = text_of_words(&room, "his");
        read(&mut room, &["his"]);
        assert_eq!(room.counted(), [format!("{name}: his mark=his")]);
        assert_eq!(room.catalogue.versions_of(his), [his]);
        assert_eq!(room.words_of(&[room.trash()[0].id]), ["hers"]);
    }
}

/// A project with one archive, whose texts have their parts as words.
fn archive(parts: &[&str]) -> (Room, Reading) {
    let mut room = Room::new();
    let reading = Reading { path: "all.zip".to_owned(), content: Hash::of(b""), options: Hash::of(b"") };
    for part in parts {
        let placement = Placement::Project { reading: reading.clone(), part: (*part).to_owned() };
        room.upload("renamed", part, placement, Fields::new());
    }
    (room, reading)
}

fn texts_of_member(room: &Room, reading: &Reading, member: &str) -> Answer {
    let query = Query::TextsOfMembers { path: reading.path.clone(), members: vec![reading.member(member)] };
    room.catalogue.answer(&query, &room.shelf)
}

#[test]
fn the_texts_of_a_member_are_known_by_their_records_and_not_by_their_names() {
    let (message, lookalike) = ("/d, message 1", "/d, message 2");
    let (mut room, reading) = archive(&[message, lookalike]);
    let [message, lookalike] = [message, lookalike].map(|part| text_of_words(&room, part));

    let records = [(message, "all.zip/d"), (lookalike, "all.zip/d, message 2")];
    room.edit(Edit::RecordMembers(records.map(|(text, name)| (text, vec![reading.member(name)])).into()))
        .unwrap();
    assert_eq!(texts_of_member(&room, &reading, "all.zip/d"), Answer::Texts(vec![message]));
}

#[test]
fn the_texts_of_an_earlier_release_are_found_in_their_members() {
    let (room, reading) =
        archive(&["/a.txt", "/a.txt.old", "/a.txt, copy", "/b.zip/c.txt", "/d.mbox, message 1"]);
    for (member, part) in
        [("/a.txt", "/a.txt"), ("/b.zip", "/b.zip/c.txt"), ("/d.mbox", "/d.mbox, message 1")]
    {
        assert_eq!(texts_of_member(&room, &reading, member), Answer::Texts(vec![text_of_words(&room, part)]));
    }
}

fn text_of_words(room: &Room, words: &str) -> DocumentId {
    *room.shelf.texts.iter().find(|(_, text)| text.words == words).unwrap().0
}

#[test]
fn a_name_in_another_normalisation_is_the_same_file() {
    let mut room = Room::new();
    follow(&mut room, &[("café", "one")]);
    room.set(text_of(&room, "café"), &[("code", "1")]);
    follow(&mut room, &[("cafe\u{301}", "two")]);
    assert_eq!(room.counted(), ["cafe\u{301}: two code=1"]);
}

#[test]
fn an_unreadable_file_or_an_empty_folder_keeps_its_texts() {
    let mut room = coded_project();
    follow(&mut room, &[("a", LOCKED), ("b", "wasps")]);
    follow(&mut room, &[]);
    assert_eq!(room.counted(), ["a: ants code=1", "b: wasps code=2"]);
}

#[test]
fn a_folder_that_cannot_be_listed_keeps_its_texts() {
    let mut room = Room::new();
    follow(&mut room, &[("a", "ants"), ("old/b", "bees")]);
    let listing = Listing {
        files: BTreeMap::from([("a".to_owned(), Seen::Content(Hash::of(b"ants")))]),
        closed_folders: vec!["old/".to_owned()],
    };
    assert_eq!(
        listing.compare(&room.catalogue.files, Hash::of(b"options"), &str::to_owned),
        Difference::default()
    );
}

#[test]
fn a_project_leaves_the_texts_of_others_alone() {
    let mut room = Room::new();
    room.add("a", "restored");
    follow(&mut room, &[("a", "ants"), ("b", "bees")]);
    follow(&mut room, &[("b", "bees")]);
    assert_eq!(room.counted(), ["a: restored", "b: bees"]);
}

#[test]
fn a_replacement_by_name_becomes_a_version_of_the_projects_text() {
    let mut room = coded_project();
    room.add("a", "mine");
    assert_eq!(room.counted(), ["a: mine code=1", "b: bees code=2"]);
    assert_eq!(room.words_of(&room.catalogue.versions_of(text_of(&room, "a"))), ["ants", "mine"]);
}

#[test]
fn the_trash_lists_all_versions_of_a_renamed_file_under_its_last_name() {
    let mut room = coded_project();
    follow(&mut room, &[("a", "ants"), ("b", "wasps")]);
    follow(&mut room, &[("a", "ants"), ("c", "wasps")]);
    follow(&mut room, &[("a", "ants")]);
    assert_eq!(room.trash().iter().map(|text| &text.name).collect::<Vec<_>>(), ["c", "c"]);
}

#[test]
fn the_sixth_earlier_version_goes_to_the_trash() {
    let mut room = Room::new();
    for draft in 0..EARLIER_VERSIONS_MAX + 2 {
        assert!(room.trash().is_empty());
        follow(&mut room, &[("a", &draft.to_string())]);
    }
    let trash = room.trash();
    assert_eq!((room.words_of(&[trash[0].id]), trash[0].why, trash.len()), (vec!["0"], Why::OldVersion, 1));
}

#[test]
fn a_deleted_text_returns_without_the_fields_of_a_version_in_the_trash() {
    let mut room = Room::new();
    follow(&mut room, &[("a", "first")]);
    room.set(text_of(&room, "a"), &[("consent", "yes")]);
    for draft in 0..=EARLIER_VERSIONS_MAX {
        follow(&mut room, &[("a", &draft.to_string())]);
    }
    for version in room.catalogue.versions_of(text_of(&room, "a")) {
        room.delete(version);
    }

    follow(&mut room, &[("a", "last")]);
    assert_eq!((room.counted(), room.trash().len()), (vec!["a: last".to_owned()], 1));
}

#[test]
fn the_trash_expires_after_its_period() {
    let mut room = coded_project();
    follow(&mut room, &[("a", "ants")]);
    let end = room.now() + Duration::from_hours(24 * u64::from(TRASH_DAYS_DEFAULT));
    assert!(room.catalogue.expired(Time::from_millis(end.as_millis() - 1)).is_empty());
    assert_eq!(room.catalogue.expired(end), [room.trash()[0].id]);

    room.edit(Edit::KeepTrashFor { days: 0 }).unwrap();
    assert_eq!(room.catalogue.expired(room.now()).len(), 1);
    assert_eq!(room.edit(Edit::KeepTrashFor { days: TRASH_DAYS_MAX + 1 }), Err(Refusal::PeriodTooLong));
}

#[test]
fn only_what_is_in_the_trash_can_be_erased_and_its_path_goes_with_it() {
    let mut room = coded_project();
    let [kept, missing] = ["a", "b"].map(|path| text_of(&room, path));
    follow(&mut room, &[("a", "ants")]);

    assert_eq!(room.edit(Edit::Erase(vec![missing, kept])), Err(Refusal::NotInTrash(kept)));
    room.edit(Edit::Erase(vec![missing])).unwrap();
    assert_eq!(room.shelf.texts.keys().collect::<Vec<_>>(), [&kept]);
    assert_eq!(room.catalogue.files.keys().collect::<Vec<_>>(), ["a"]);
}

#[test]
fn the_trash_makes_way_before_earlier_versions_and_current_texts_never_do() {
    let mut room = coded_project();
    room.add("loose", "draft");
    room.add("loose", "final");
    follow(&mut room, &[("a", "more ants")]);

    let expendable = room.catalogue.expendable(&room.shelf, u64::MAX);
    assert_eq!(room.words_of(&expendable), ["bees"]);
    room.edit(Edit::Erase(expendable)).unwrap();
    assert_eq!(room.words_of(&room.catalogue.expendable(&room.shelf, u64::MAX)), ["ants"]);
}

#[test]
fn a_text_that_is_being_counted_stays_out_of_the_trash() {
    let mut room = coded_project();
    let id = text_of(&room, "b");
    room.shelf.in_use.insert(id);
    assert_eq!(room.edit(Edit::MissFiles(vec!["b".to_owned()])), Err(Refusal::InUse(id)));
}

#[test]
fn a_room_follows_one_folder() {
    let mut room = Room::new();
    let folder =
        |path: &[u8]| Folder { path: Hash::of(path), computer: Hash::of(b"laptop"), options: Vec::new() };
    room.edit(Edit::Follow(folder(b"/a"))).unwrap();
    room.edit(Edit::Follow(folder(b"/a"))).unwrap();
    assert_eq!(room.edit(Edit::Follow(folder(b"/b"))), Err(Refusal::OtherFolder));
}

#[test]
fn moves_that_depend_on_each_other_stay_in_one_edit() {
    let count = 2 * BATCH_MAX;
    let rename = |from, to| Move { from, to, content: None };
    let mut moved: Vec<Move> = (0..count).map(|at| rename(format!("x{at}"), format!("y{at}"))).collect();
    moved.extend((0..count).map(|at| rename(format!("{at}"), format!("{}", at + 1))));
    let edits = Difference { moved, ..Difference::default() }.edits();

    let sizes: Vec<usize> =
        edits.iter().map(|edit| if let Edit::MoveFiles(moves) = edit { moves.len() } else { 0 }).collect();
    assert_eq!(sizes, [count, BATCH_MAX, BATCH_MAX]);
}

fn upload_file(room: &mut Room, path: &str, words: &str, fields: Fields) -> Report {
    let reading =
        Reading { path: path.to_owned(), content: Hash::of(words.as_bytes()), options: Hash::of(b"") };
    room.upload(path, words, Placement::Project { reading, part: String::new() }, fields)
}

#[test]
fn a_deleted_text_stays_out_until_its_file_changes() {
    let mut room = coded_project();
    room.delete(text_of(&room, "a"));
    assert!(!room.catalogue.files.contains_key("a"));

    assert!(upload_file(&mut room, "a", "ants", Fields::new()).is_withdrawn);
    assert_eq!(room.counted(), ["b: bees code=2"]);
    upload_file(&mut room, "c", "ants", Fields::new());
    upload_file(&mut room, "a", "wasps", Fields::new());
    assert_eq!(room.counted(), ["a: wasps", "b: bees code=2", "c: ants"]);
}

#[test]
fn a_long_deleted_text_stays_out_under_another_name() {
    let mut room = Room::new();
    let interview = "word ".repeat(20);
    upload_file(&mut room, "a", &interview, Fields::new());
    room.delete(text_of(&room, "a"));
    assert!(upload_file(&mut room, "renamed", &interview, Fields::new()).is_withdrawn);
}

#[test]
fn a_cleared_field_stays_cleared_until_another_value_is_read() {
    let mut room = Room::new();
    let read = |author| Origin::Read.of(values(&[("author", author)]));
    upload_file(&mut room, "a", "a tpyo", read("Realname"));
    room.set(text_of(&room, "a"), &[("author", "")]);

    for words in ["a typo", "no typo"] {
        upload_file(&mut room, "a", words, read("Realname"));
        assert_eq!(room.counted(), [format!("a: {words}")]);
    }
    upload_file(&mut room, "a", "the end", read("Alias"));
    assert_eq!(room.counted(), ["a: the end author=Alias"]);
}
