use super::*;

const ADD: Intent = Intent::Add(InDoubt::Ask);
const OPEN: Intent = Intent::Follow(InDoubt::Ask);

/// An empty `path` is unknown.
fn from(path: &str, intent: Intent) -> Placement {
    Placement::File { file: (!path.is_empty()).then(|| Hash::of(path.as_bytes())), intent }
}

fn long(word: &str) -> String {
    [word; identity::DISTINCTIVE_WORDS_MIN as usize].join(" ")
}

#[test]
fn evidence_leads_to_a_question() {
    // The name, the stored text's path, the upload's path and intent, and why it is asked.
    let cases = [
        ("a", "/x/a", "/x/a", ADD, Some(Evidence::SameFile)),
        ("a", "/x/a", "/x/a", OPEN, None),
        ("a", "/x/a", "/y/a", ADD, None),
        ("a", "/x/a", "/y/a", OPEN, None),
        ("class/a", "/x/class/a", "/y/class/a", OPEN, Some(Evidence::SameName)),
        ("a", "", "/y/a", OPEN, Some(Evidence::SameName)),
        ("a", "/x/a", "", OPEN, Some(Evidence::SameName)),
        ("a", "", "", ADD, Some(Evidence::SameName)),
    ];
    for (name, stored, path, intent, evidence) in cases {
        let mut room = Room::new();
        room.upload(name, "old", from(stored, ADD), Fields::new());
        let expected = Vec::from_iter(evidence.map(|evidence| ("old".to_owned(), evidence)));
        assert_eq!(
            room.asked(name, "new", from(path, intent)),
            expected,
            "{name} {stored} {path} {intent:?}"
        );
        assert_eq!(room.asked(name, "old", from(path, intent)), [], "an equal text needs no question");
    }
}

#[test]
fn after_keeping_both_the_file_is_that_of_the_later_text() {
    let mut room = Room::new();
    room.upload("a", "one", from("/a", ADD), typed(&[("grade", "A")]));
    room.upload("a", "two", from("/a", Intent::Add(InDoubt::KeepBoth)), Fields::new());
    room.upload("a", "three", from("/a", OPEN), Fields::new());
    assert_eq!(room.counted(), ["a: one grade=A", "a: three"]);
}

#[test]
fn a_replacement_is_refused_if_several_texts_may_be_meant() {
    let mut room = Room::new();
    let (north, _) = room.upload("a", "north", from("/north/a", ADD), Fields::new()).upload.unwrap();
    room.upload("a", "south", from("/south/a", ADD), Fields::new());
    for path in ["", "/east/a"] {
        assert_eq!(room.asked("a", "new", from(path, Intent::Replace)).len(), 2);
    }

    room.upload("a", "new", from("", Intent::ReplaceThis(north)), Fields::new());
    assert_eq!(room.counted(), ["a: new", "a: south"]);
}

#[test]
fn copies_are_one_candidate_and_are_replaced_together() {
    let mut room = Room::new();
    for path in ["/a", "/a", ""] {
        room.upload("a", "old", from(path, ADD), Fields::new());
    }
    assert_eq!(room.asked("a", "new", from("", OPEN)).len(), 1);

    room.upload("a", "new", from("", Intent::Replace), Fields::new());
    assert_eq!(room.counted(), ["a: new"]);
}

#[test]
fn a_moved_file_takes_its_source_along() {
    let mut room = Room::new();
    room.upload("a", &long("one"), from("/old/a", OPEN), typed(&[("grade", "A")]));
    room.upload("a", &long("one"), from("/new/a", OPEN), Fields::new());
    room.upload("a", "two", from("/new/a", OPEN), Fields::new());
    assert_eq!(room.counted(), ["a: two grade=A"]);
}

#[test]
fn a_replaced_text_is_followed_at_its_new_place() {
    let mut room = Room::new();
    room.upload("a", "one", from("/old/a", OPEN), Fields::new());
    room.upload("a", "two", from("/new/a", Intent::Replace), Fields::new());
    room.upload("a", "three", from("/new/a", OPEN), Fields::new());
    assert_eq!(room.counted(), ["a: three"]);
}

#[test]
fn of_two_first_uploads_of_one_name_the_second_is_asked() {
    let mut room = Room::new();
    let upload = Upload::new(from("", OPEN), Fields::new());
    let [one, two] = ["one", "two"].map(|words| room.plan("a", words, &upload).unwrap());
    assert!(room.commit(one).is_some());
    assert!(room.commit(two).is_none());
    assert_eq!(room.asked("a", "two", from("", OPEN)), [("one".to_owned(), Evidence::SameName)]);
}

#[test]
fn a_contributor_is_not_asked_about_the_texts_of_others() {
    let mut room = Room::new();
    room.add("a", "model");
    room.member = (member(2), "Ada".to_owned());
    room.rights = Rights::Own(Some(member(2)));
    assert_eq!(room.asked("a", "draft", from("", OPEN)), []);
}
