use super::*;

fn open(room: &mut Room, name: &str) -> Result<Report, Refusal> {
    room.edit(Edit::OpenRound { name: name.to_owned(), key: RoundKey(7) })
}

/// All pupils share one computer.
fn hand_in(room: &mut Room, round: u32, pupil: &str, words: &str) -> Result<Report, Refusal> {
    room.member = (member(9), pupil.to_owned());
    let placement = Placement::HandIn { round, pupil: Pupil::new(member(9), pupil) };
    let planned = room.plan("essay", words, &Upload::new(placement, Fields::new()))?;
    Ok(room.commit(planned).unwrap())
}

fn handed_in(room: &Room, round: u32) -> Vec<&str> {
    let Answer::HandIns(texts) = room.catalogue.answer(&Query::HandIns { round }, &room.shelf) else {
        panic!()
    };
    let mut words = room.words_of(&texts.iter().map(|text| text.id).collect::<Vec<_>>());
    words.sort_unstable();
    words
}

#[test]
fn another_name_makes_another_pupil_and_drafts_stay_as_versions() {
    let mut room = Room::new();
    open(&mut room, "Monday").unwrap();
    hand_in(&mut room, 1, "Ada Lee", "draft").unwrap();
    hand_in(&mut room, 1, "Ben", "his").unwrap();
    let (id, _) = hand_in(&mut room, 1, "ada  lee", "final").unwrap().upload.unwrap();

    assert_eq!(handed_in(&room, 1), ["final", "his"]);
    assert_eq!(room.words_of(&room.catalogue.versions_of(id)), ["draft", "final"]);
}

#[test]
fn a_download_does_not_repeat_a_hand_in_whose_author_was_corrected() {
    let mut room = Room::new();
    open(&mut room, "Monday").unwrap();
    let (id, _) = hand_in(&mut room, 1, "Aad", "hers").unwrap().upload.unwrap();
    room.set(id, &[("author", "Ada")]);

    room.restore("essay", "hers", &[("author", "Aad"), ("round", "Monday")]);
    assert_eq!(room.counted(), ["essay: hers author=Ada round=Monday"]);
}

#[test]
fn each_round_has_its_own_texts() {
    let mut room = Room::new();
    for (number, name) in [(1, "Monday"), (2, "Tuesday")] {
        open(&mut room, name).unwrap();
        hand_in(&mut room, number, "Ada", "same").unwrap();
    }
    assert_eq!(
        room.counted(),
        ["essay: same author=Ada round=Monday", "essay: same author=Ada round=Tuesday"]
    );
}

#[test]
fn no_field_or_upload_puts_a_text_into_a_round() {
    let mut room = Room::new();
    open(&mut room, "Monday").unwrap();
    let (hers, _) = hand_in(&mut room, 1, "Ada", "hers").unwrap().upload.unwrap();

    let fields = typed(&[("round", "Monday"), ("author", "Ada")]);
    let (id, _) = room
        .upload("essay", "forged", Placement::File { file: None, intent: Intent::Replace }, fields)
        .upload
        .unwrap();
    let is_handed_in =
        |text| room.catalogue.identity(text).is_some_and(|identity| identity.hand_in.is_some());
    assert_eq!([hers, id].map(is_handed_in), [true, false]);
    assert_eq!(handed_in(&room, 1), ["hers"]);
}

#[test]
fn a_teachers_correction_of_a_name_outlasts_the_next_draft() {
    let mut room = Room::new();
    open(&mut room, "Monday").unwrap();
    let (id, _) = hand_in(&mut room, 1, "xX_ada", "draft").unwrap().upload.unwrap();
    room.set(id, &[("author", "Ada")]);
    hand_in(&mut room, 1, "xX_ada", "final").unwrap();
    assert_eq!(room.counted(), ["essay: final author=Ada round=Monday"]);
}

#[test]
fn a_text_is_a_pupils_own_only_by_her_browser_and_her_typed_or_corrected_name() {
    let mut room = Room::new();
    open(&mut room, "Monday").unwrap();
    let (hers, _) = hand_in(&mut room, 1, "Aad", "hers").unwrap().upload.unwrap();
    let (his, _) = hand_in(&mut room, 1, "Ben", "his").unwrap().upload.unwrap();
    let (misnamed, _) = hand_in(&mut room, 1, "Cem", "another").unwrap().upload.unwrap();
    room.set(hers, &[("author", "Ada")]);
    room.set(misnamed, &[("author", "Ben")]);

    let Answer::HandIns(mut texts) = room.catalogue.answer(&Query::HandIns { round: 1 }, &room.shelf) else {
        panic!()
    };
    texts.sort_by_key(|text| text.id == his);
    let own = |browser, name| {
        crate::HandIn::position_of(&Pupil::new(member(browser), name), &texts).map(|at| texts[at].id)
    };
    assert_eq!([own(9, "aad"), own(9, "Ada"), own(9, "Ben")], [Some(hers), Some(hers), Some(his)]);
    assert_eq!([own(9, "Dora"), own(8, "Ada"), own(8, "Ben")], [None; 3]);
}

#[test]
fn a_round_that_closes_during_a_hand_in_does_not_get_it() {
    let mut room = Room::new();
    open(&mut room, "Monday").unwrap();
    let placement = Placement::HandIn { round: 1, pupil: Pupil::new(member(9), "Ada") };
    let planned = room.plan("essay", "late", &Upload::new(placement, Fields::new())).unwrap();

    room.edit(Edit::SetRound { number: 1, state: RoundState::Closed }).unwrap();
    assert!(room.commit(planned).is_none());
    assert_eq!(hand_in(&mut room, 1, "Ada", "late"), Err(Refusal::RoundClosed));
    assert_eq!(hand_in(&mut room, 2, "Ada", "late"), Err(Refusal::NoRound));
}

#[test]
fn rounds_have_different_names_and_a_limit() {
    let mut room = Room::new();
    for number in 0..ROUNDS_MAX {
        open(&mut room, &format!("Day {number}")).unwrap();
    }
    assert_eq!(open(&mut room, "day 3"), Err(Refusal::RoundExists("day 3".to_owned())));
    assert_eq!(open(&mut room, "One more"), Err(Refusal::TooManyRounds));
}
