use super::*;
use crate::chosen::AllFields;
use crate::samples::document;
use base::ids::{JobId, NodeId};
use base::time::Time;
use catalogue::{HandedIn, Identity};
use node::api::Event;
use node::state_machine::{Author, JobKind, JobOptions, TextFields};
use words::Mode;

const ADA: NodeId = NodeId::from_bytes([1; 10]);
const BOB: NodeId = NodeId::from_bytes([2; 10]);

fn id(number: u8) -> DocumentId {
    DocumentId::from_bytes([number; 10])
}

/// Ada has added every text, and each has a field.
fn room(is_revealed: bool) -> Arc<Catalogue> {
    let long = "word ".repeat(10_000);
    let texts = [
        (1, "novel", long.as_str()),
        (2, "counted", "temporary"),
        (3, "draft", "earlier"),
        (5, "note", "current"),
        (7, "essay", "handed in"),
        (9, "letter", "short"),
    ];
    let by = Some(Author { id: ADA, name: "Ada".to_owned() });
    let texts = texts.map(|(id, name, text)| Document { by: by.clone(), ..document(id, name, text) });
    let fields = texts.iter().map(|text| (text.id, TextFields::from([("about".into(), text.name.clone())])));

    let hand_in = Some(HandedIn { round: 1, pupil: 1, is_revealed });
    let identities = [
        (id(3), Identity { replaced_by: Some(id(5)), ..Identity::default() }),
        (id(7), Identity { hand_in, ..Identity::default() }),
    ];
    Arc::new(Catalogue {
        fields: Arc::new(fields.collect::<AllFields>()),
        identities: Arc::new(Identities(identities.into())),
        texts: texts.to_vec(),
        ..Catalogue::default()
    })
}

fn names(catalogue: &Catalogue) -> Vec<&str> {
    let mut names: Vec<&str> = catalogue.texts.iter().map(|text| text.name.as_str()).collect();
    names.sort_unstable();
    names
}

fn job(texts: &[u8], by: NodeId) -> Job {
    Job {
        left_out: Default::default(),
        id: JobId::from_bytes([1; 10]),
        documents: texts.iter().copied().map(id).collect(),
        options: JobOptions { mode: Mode::default(), top: 10, verify: 1 },
        submitted_at: Time::from_millis(100),
        state: JobState::Running,
        kind: JobKind::Words,
        by: Some(Author { id: by, name: String::new() }),
    }
}

#[test]
fn each_link_sees_its_own_part_of_a_room() {
    for (sight, expected) in [
        (Sight::Manager, &["counted", "draft", "essay", "letter", "note", "novel"][..]),
        (Sight::Contributor(ADA), &["counted", "draft", "letter", "note", "novel"]),
        (Sight::Contributor(BOB), &["letter", "note", "novel"]),
        (Sight::Reader, &["letter", "note", "novel"]),
        (Sight::Viewer, &["Short texts", "novel"]),
    ] {
        let seen = room(false).seen_with(sight);
        assert_eq!(names(&seen), expected, "{sight:?}");

        let described = seen.fields.values().map(|fields| fields["about"].as_str());
        assert!(described.clone().all(|name| expected.contains(&name)), "{sight:?}");
        assert!(described.clone().any(|name| name == "novel"), "{sight:?}");
    }
}

#[test]
fn a_revealed_round_appears_for_readers_and_is_one_text_for_viewers() {
    let [before, after] = [false, true].map(|is_revealed| room(is_revealed).seen_with(Sight::Reader));
    let events = after.events_since(&before);
    assert!(
        matches!(&events[..], [Event::DocumentAdded(text), Event::Identities(_), Event::Fields(_)] if text.name == "essay"),
        "{events:?}"
    );
    assert_eq!(before.events_since(&after), [Event::DocumentRemoved(id(7))]);
    assert_eq!(names(&room(true).seen_with(Sight::Viewer)), ["Round 1", "Short texts", "novel"]);
}

#[test]
fn a_viewer_cannot_select_within_a_pool() {
    let seen = room(true).seen_with(Sight::Viewer);
    for which in ["note", "about=note", &id(5).to_string(), "essay"] {
        assert!(seen.choose(which, Stored::Once).is_err(), "{which}");
    }
    let pool = seen.choose("Short texts", Stored::Once).unwrap().texts.remove(0);
    assert_eq!(seen.stored_ids(&[pool.id, id(1)]), [id(5), id(9), id(1)]);
}

#[test]
fn a_job_is_seen_only_with_all_its_texts() {
    let deleted = 11;
    for (sight, texts, expected) in [
        (Sight::Reader, &[1, 5][..], Some(2)),
        (Sight::Reader, &[1, 7], None),
        (Sight::Reader, &[3], None),
        (Sight::Reader, &[deleted], None),
        (Sight::Contributor(BOB), &[2], None),
        (Sight::Contributor(ADA), &[deleted], Some(1)),
        (Sight::Viewer, &[1], Some(1)),
        (Sight::Viewer, &[1, 5], None),
        (Sight::Viewer, &[9, 1, 5], Some(2)),
        (Sight::Viewer, &[9, 1, 5, 7], None),
    ] {
        let seen = room(false).seen_with(sight).job(job(texts, ADA), sight);
        assert_eq!(seen.map(|job| job.documents.len()), expected, "{sight:?} {texts:?}");
    }
}
