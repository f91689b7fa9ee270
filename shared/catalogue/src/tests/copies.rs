use super::*;
use rows::labels::Label;

/// Has twenty words.
const LONG: &str = "a b c d e f g h i j k l m n o p q r s t";

fn add(room: &mut Room, name: &str, words: &str, file: Option<&str>, fields: &[(&str, &str)]) -> DocumentId {
    let file = file.map(|path| Hash::of(path.as_bytes()));
    let placement = Placement::File { file, intent: Intent::Add(InDoubt::KeepBoth) };
    room.upload(name, words, placement, typed(fields)).upload.unwrap().0
}

fn are_copies(room: &Room, texts: [DocumentId; 2]) -> bool {
    let [one, other] = texts.map(|text| room.catalogue.identity(text).and_then(|identity| identity.copies));
    one.is_some() && one == other
}

#[test]
fn a_short_text_from_another_known_place_is_no_copy() {
    for (words, files, expected) in [
        ("yes", [Some("7a/answer"), Some("7b/answer")], false),
        ("yes", [Some("7a/answer"), Some("7a/answer")], true),
        ("yes", [Some("7a/answer"), None], true),
        (LONG, [Some("old/answer"), Some("new/answer")], true),
    ] {
        let mut room = Room::new();
        let texts = files.map(|file| add(&mut room, "answer", words, file, &[]));
        assert_eq!(are_copies(&room, texts), expected, "{words} from {files:?}");
    }
}

#[test]
fn only_the_author_tells_equal_texts_apart() {
    for (field, expected) in [("Author", false), ("year", true)] {
        let mut room = Room::new();
        let texts = ["1", "2"].map(|value| add(&mut room, "essay", LONG, None, &[(field, value)]));
        assert_eq!(are_copies(&room, texts), expected, "{field}");
    }
}

#[test]
fn a_name_without_folders_is_a_copy_of_only_one_of_two_files() {
    let mut room = Room::new();
    let [x, bare, y] = ["x/a", "a", "y/a"].map(|name| add(&mut room, name, LONG, None, &[]));
    assert!(are_copies(&room, [x, bare]));
    assert!(!are_copies(&room, [bare, y]));
}

#[test]
fn copies_that_get_other_authors_both_count() {
    let mut room = Room::new();
    let [first, second, third] = [(); 3].map(|()| add(&mut room, "essay", LONG, None, &[]));
    for (text, author) in [(first, "Ada"), (second, "Ben"), (third, "Ben")] {
        room.set(text, &[(AUTHOR, author)]);
    }
    assert!(!are_copies(&room, [first, second]));
    assert!(are_copies(&room, [second, third]));
}

#[test]
fn two_columns_of_one_file_are_neither_copies_nor_versions() {
    let mut room = Room::new();
    let texts = [("a", "yes"), ("b", "yes"), ("c", "no")].map(|(column, words)| {
        let placement =
            Placement::File { file: Some(Hash::of(b"t.csv")), intent: Intent::Follow(InDoubt::Ask) };
        let table = Some(Box::new(Label::new("t.csv", None, column)));
        let planned = room.plan("t.csv", words, &Upload { table, ..Upload::new(placement, Fields::new()) });
        room.commit(planned.unwrap()).unwrap().upload.unwrap().0
    });
    assert_eq!(room.counted().len(), 3);
    assert!(!are_copies(&room, [texts[0], texts[1]]));
}
