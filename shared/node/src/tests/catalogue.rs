//! Commits of the catalogue, its trash, and its level.

use super::levels::{old_cluster, old_text};
use super::stories::{text_of_words, with_servers};
use super::texts::holders;
use crate::RequestId;
use crate::api::{ErrorCode, Reply, Request, RequestError};
use crate::state_machine::migrate::levels::LOCALITY;
use crate::state_machine::{
    Call, Command, Document, KeyChange, Retention, Sequence, SessionId, StateMachine, TextFields,
};
use crate::testing::Cluster;
use crate::wire::invitation::Permission;
use base::ids::{DocumentId, Hash, NodeId, UploadId};
use base::limits;
use base::time::Duration;
use bytes::Bytes;
use catalogue::identity::Intent;
use catalogue::migrate::REPLACED_BY;
use catalogue::{Answer, Edit, Fate, Origin, Placement, Pupil, Query, Reading, Rights, RoundKey, Upload};

/// The manual's promise for an erasure.
pub(super) const MINUTE: Duration = Duration::from_secs(60);

fn by_name(fields: &[(&str, &str)]) -> Upload {
    let values = fields.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
    Upload::new(Placement::File { file: None, intent: Intent::Replace }, Origin::Typed.of(values.collect()))
}

fn of_project(path: &str, words: &[u8]) -> Upload {
    let reading = Reading { path: path.to_owned(), content: Hash::of(words), options: Hash::of(b"") };
    Upload::new(Placement::Project { reading, part: String::new() }, Default::default())
}

/// Stores the chunks of an upload, without finishing it.
fn begin(
    cluster: &mut Cluster,
    at: NodeId,
    name: &str,
    words: &[u8],
    details: Upload,
) -> Result<UploadId, RequestError> {
    let open = Request::OpenUpload { name: name.into(), retention: Retention::Keep, document: None };
    let Ok(Reply::UploadOpened { upload }) = cluster.ask(at, open) else { panic!("no upload") };
    cluster.ask(at, Request::DescribeUpload { upload, details: Box::new(details), rights: Rights::All })?;

    for (position, bytes) in (0..).zip(words.chunks(100_000)) {
        let bytes = Bytes::copy_from_slice(bytes);
        cluster.ask(at, Request::UploadChunk { upload, position, hash: Hash::of(&bytes), bytes })?;
    }
    Ok(upload)
}

pub(super) fn store(
    cluster: &mut Cluster,
    at: NodeId,
    name: &str,
    words: &[u8],
    details: Upload,
) -> Result<Document, RequestError> {
    let upload = begin(cluster, at, name, words, details)?;
    match cluster.ask(at, Request::FinishUpload { upload, origin: None })? {
        Reply::Placed { document, .. } => Ok(*document),
        other => panic!("{other:?}"),
    }
}

pub(super) fn edit(cluster: &mut Cluster, at: NodeId, edit: Edit) -> Result<Reply, RequestError> {
    cluster.ask(at, Request::Edit { edit: Box::new(edit), rights: Rights::All })
}

fn set_field(cluster: &mut Cluster, at: NodeId, text: DocumentId, name: &str, value: &str) {
    let texts = [(text, [(name.to_owned(), value.to_owned())].into())].into();
    cluster.ask(at, Request::SetFields { texts }).unwrap();
}

/// The texts that count at a node, each as its name and its fields.
fn counted(cluster: &Cluster, at: NodeId) -> Vec<String> {
    let state = cluster.node(at).state();
    let mut lines = Vec::new();
    for text in state.documents.values().filter(|text| state.catalogue.is_current(text.id)) {
        let mut line = text.name.clone();
        for (name, value) in state.fields.of(text.id) {
            line = format!("{line} {name}={value}");
        }
        lines.push(line);
    }
    lines.sort();
    lines
}

fn trash(cluster: &mut Cluster, at: NodeId) -> Vec<DocumentId> {
    match cluster.ask(at, Request::ReadCatalogue { query: Query::Trash { after: None } }) {
        Ok(Reply::Catalogue(Answer::Trash(page))) => page.texts.iter().map(|text| text.id).collect(),
        other => panic!("{other:?}"),
    }
}

/// Whether a member's log, snapshot or blocks have these bytes.
pub(super) fn is_on_disk(cluster: &mut Cluster, node: NodeId, marker: &str) -> bool {
    let mut files: Vec<Bytes> = cluster.blocks_of(node).values().cloned().collect();
    cluster.edit_disk(node, |stored| {
        files.extend(stored.snapshot.iter().map(|snapshot| snapshot.data.clone()));
        for entry in &stored.entries {
            if let raft::Payload::Command(bytes) = &entry.payload {
                files.push(bytes.clone());
            }
        }
    });
    files.iter().any(|file| file.windows(marker.len()).any(|part| part == marker.as_bytes()))
}

#[test]
fn a_word_list_is_no_version_of_a_text_with_its_title_and_stays_a_list_when_renamed() {
    let (mut cluster, nodes) = with_servers(899, 1);
    store(&mut cluster, nodes[0], "verbs", b"We go.", by_name(&[])).unwrap();
    let details = Upload { word_list: Some("verbs".to_owned()), ..by_name(&[]) };
    let list = store(&mut cluster, nodes[0], "verbs", b"go -> went", details).unwrap();
    assert_eq!(list.word_list(), Some("verbs"));

    cluster.ask(nodes[0], Request::RenameDocument { document: list.id, name: "forms".into() }).unwrap();
    assert_eq!(cluster.node(nodes[0]).state().documents[&list.id].word_list(), Some("forms"));
    assert_eq!(counted(&cluster, nodes[0]), ["[wordraft word list] forms", "verbs"]);
}

#[test]
fn the_number_of_texts_leaves_out_earlier_versions_copies_word_lists_and_the_trash() {
    let (mut cluster, nodes) = with_servers(898, 1);
    let at = nodes[0];
    let alone = || Upload::new(Placement::ALONE, Default::default());
    store(&mut cluster, at, "essay", b"draft", by_name(&[])).unwrap();
    store(&mut cluster, at, "essay", b"corrected", by_name(&[])).unwrap();
    store(&mut cluster, at, "letter", b"Dear Ash", alone()).unwrap();
    store(&mut cluster, at, "letter", b"Dear Ash", alone()).unwrap();
    store(&mut cluster, at, "verbs", b"go -> went", Upload { word_list: Some("verbs".into()), ..alone() })
        .unwrap();
    store(&mut cluster, at, "note", b"a note", of_project("note", b"a note")).unwrap();
    edit(&mut cluster, at, Edit::MissFiles(vec!["note".into()])).unwrap();

    let machine = cluster.node(at).machine();
    assert_eq!((machine.count_texts(), machine.count_stored()), (2, 5));
}

#[test]
fn replacements_at_three_members_at_once_always_leave_one_version_with_its_field() {
    let (mut cluster, nodes) = with_servers(900, 3);
    store(&mut cluster, nodes[0], "essay", b"draft", by_name(&[("class", "7b")])).unwrap();
    cluster.run_for(Duration::from_secs(1));

    let mut uploads = Vec::new();
    for (node, words) in nodes.iter().zip([&b"one"[..], b"two", b"three"]) {
        uploads.push((*node, begin(&mut cluster, *node, "essay", words, by_name(&[])).unwrap()));
    }
    let finish = |(node, upload)| cluster.request(node, Request::FinishUpload { upload, origin: None });
    let requests: Vec<RequestId> = uploads.into_iter().map(finish).collect();
    cluster.wait("all answers", |cluster| {
        for node in &nodes {
            assert_eq!(counted(cluster, *node), ["essay class=7b"]);
        }
        requests.iter().all(|request| cluster.is_answered(*request))
    });

    assert!(requests.into_iter().all(|request| matches!(cluster.reply(request), Some(Ok(_)))));
    cluster.wait("four versions", |cluster| cluster.node(nodes[0]).state().documents.len() == 4);
}

#[test]
fn an_unchanged_text_keeps_its_id_and_its_blocks() {
    let (mut cluster, nodes) = with_servers(901, 3);
    let first = store(&mut cluster, nodes[0], "essay", b"same", by_name(&[])).unwrap();
    let upload = begin(&mut cluster, nodes[1], "essay", b"same", by_name(&[])).unwrap();
    let reply = cluster.ask(nodes[1], Request::FinishUpload { upload, origin: None });
    let Ok(Reply::Placed { report, .. }) = reply else { panic!("{reply:?}") };
    assert_eq!(report.upload, Some((first.id, Fate::Unchanged)));

    cluster.run_for(10 * MINUTE);
    assert_eq!(holders(&cluster, Hash::of(b"same")).len(), 3);
}

#[test]
fn the_trash_keeps_and_repairs_its_blocks_and_is_erased_after_its_period() {
    let (mut cluster, nodes) = with_servers(902, 3);
    let text = store(&mut cluster, nodes[0], "a", b"quokka", of_project("a", b"quokka")).unwrap();
    edit(&mut cluster, nodes[0], Edit::MissFiles(vec!["a".into()])).unwrap();
    assert!(counted(&cluster, nodes[0]).is_empty());

    cluster.rot(nodes[1], crate::BlockName::Content(Hash::of(b"quokka")));
    cluster.skip(Duration::from_hours(29 * 24));
    cluster.run_for(10 * MINUTE);
    assert_eq!(trash(&mut cluster, nodes[0]), [text.id]);
    assert!(nodes.iter().all(|node| is_on_disk(&mut cluster, *node, "quokka")));

    cluster.skip(Duration::from_hours(24));
    cluster.run_for(2 * MINUTE);
    assert!(trash(&mut cluster, nodes[0]).is_empty());
    assert!(nodes.iter().all(|node| !is_on_disk(&mut cluster, *node, "quokka")));
}

/// `docs/storage.md` lists these places.
#[test]
fn whatever_a_person_removes_leaves_every_disk_within_a_minute() {
    type Removal = fn(&mut Cluster, NodeId, DocumentId);
    let erase: Removal = |cluster, at, text| {
        edit(cluster, at, Edit::MissFiles(vec!["zqpath".into()])).unwrap();
        edit(cluster, at, Edit::Erase(vec![text])).unwrap();
    };
    let delete: Removal = |cluster, at, document| {
        cluster.ask(at, Request::DeleteDocument { document }).unwrap();
    };
    let keep_no_trash: Removal = |cluster, at, _| {
        edit(cluster, at, Edit::KeepTrashFor { days: 0 }).unwrap();
        edit(cluster, at, Edit::MissFiles(vec!["zqpath".into()])).unwrap();
    };
    let rename: Removal = |cluster, at, document| {
        cluster.ask(at, Request::RenameDocument { document, name: "anonymous".into() }).unwrap();
    };
    let move_file: Removal = |cluster, at, _| {
        let file = catalogue::Move { from: "zqpath".into(), to: "anonymous".into(), content: None };
        edit(cluster, at, Edit::MoveFiles(vec![file])).unwrap();
    };
    let clear_field: Removal = |cluster, at, text| set_field(cluster, at, text, "zqfield", "");
    let change_field: Removal = |cluster, at, text| set_field(cluster, at, text, "zqfield", "other");

    let all = ["zqname", "zqpath", "zqwords", "zqfield", "zqvalue"];
    for (remove, markers) in [
        (erase, &all[..]),
        (delete, &all),
        (keep_no_trash, &all),
        (rename, &["zqname"]),
        (move_file, &["zqpath"]),
        (clear_field, &["zqfield", "zqvalue"]),
        (change_field, &["zqvalue"]),
    ] {
        let (mut cluster, nodes) = with_servers(903, 3);
        let text = store(&mut cluster, nodes[0], "zqname", b"zqwords", of_project("zqpath", b"")).unwrap();
        set_field(&mut cluster, nodes[0], text.id, "zqfield", "zqvalue");
        cluster.run_for(MINUTE);
        assert!(all.iter().all(|marker| is_on_disk(&mut cluster, nodes[1], marker)));

        remove(&mut cluster, nodes[0], text.id);
        cluster.run_for(MINUTE);
        for (node, marker) in nodes.iter().flat_map(|node| markers.iter().map(move |marker| (node, marker))) {
            assert!(!is_on_disk(&mut cluster, *node, marker), "{marker} of {markers:?}");
        }
    }
}

pub(super) fn saved_answers(cluster: &mut Cluster, at: NodeId) -> Vec<Document> {
    let Ok(Reply::Documents(answers)) = cluster.ask(at, Request::ListSavedAnswers) else { panic!("no list") };
    answers
}

pub(super) fn save_answer(
    cluster: &mut Cluster,
    at: NodeId,
    figures: &str,
    texts: &[DocumentId],
) -> Result<Document, RequestError> {
    let details = Upload::new(Placement::SavedAnswer { texts: texts.to_vec() }, Default::default());
    let upload = begin(cluster, at, "saved answer", figures.as_bytes(), details)?;
    match cluster.ask(at, Request::FinishUpload { upload, origin: None })? {
        Reply::Document(answer) => Ok(*answer),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_saved_answer_is_no_text_and_leaves_every_disk_within_a_minute_of_its_deletion() {
    let (mut cluster, nodes) = with_servers(904, 3);
    let answer = save_answer(&mut cluster, nodes[0], "zqphrase", &[]).unwrap();
    cluster.run_for(10 * MINUTE);
    assert!(nodes.iter().all(|node| is_on_disk(&mut cluster, *node, "zqphrase")));
    assert_eq!(cluster.ask(nodes[1], Request::ListDocuments), Ok(Reply::Documents(Vec::new())));
    assert_eq!(saved_answers(&mut cluster, nodes[1]), std::slice::from_ref(&answer));

    let restored = StateMachine::restore(&cluster.node(nodes[1]).machine().snapshot()).unwrap();
    assert_eq!(Vec::from_iter(restored.saved_answers()), [&answer]);

    let delete = Request::DeleteTexts { ids: vec![answer.id], rows: Vec::new(), keeps_results: false };
    cluster.ask(nodes[0], delete).unwrap();
    cluster.run_for(MINUTE);
    assert_eq!(saved_answers(&mut cluster, nodes[1]), []);
    assert!(nodes.iter().all(|node| !is_on_disk(&mut cluster, *node, "zqphrase")));
}

#[test]
fn saved_answers_and_their_texts_are_limited() {
    let (mut cluster, nodes) = with_servers(906, 1);
    let too_many = vec![DocumentId::from_bytes([1; 10]); limits::SAVED_ANSWER_TEXTS_MAX + 1];
    assert!(save_answer(&mut cluster, nodes[0], "{}", &too_many).unwrap_err().message.contains("at most"));

    for _ in 0..limits::SAVED_ANSWERS_MAX {
        save_answer(&mut cluster, nodes[0], "{}", &[]).unwrap();
    }
    assert!(save_answer(&mut cluster, nodes[0], "{}", &[]).unwrap_err().message.contains("delete some"));
}

#[test]
fn a_full_room_erases_its_trash_for_a_manager_whose_text_can_fit_but_not_for_a_pupil() {
    let mut config = Cluster::new(0).config;
    config.store_bytes_max = 5 << 20;
    let (mut cluster, nodes) = Cluster::of_servers_with(config, 905, 1);
    let at = nodes[0];
    let [old, new] = [1, 2].map(|seed| text_of_words(seed, 3_000_000));
    let text = store(&mut cluster, at, "a", &old, of_project("a", &old)).unwrap();
    edit(&mut cluster, at, Edit::MissFiles(vec!["a".into()])).unwrap();
    edit(&mut cluster, at, Edit::OpenRound { name: "Monday".into(), key: RoundKey(1) }).unwrap();

    let hand_in =
        Upload::new(Placement::HandIn { round: 1, pupil: Pupil::new(at, "Ana") }, Default::default());
    assert_eq!(store(&mut cluster, at, "b", &new, hand_in).unwrap_err().code, ErrorCode::StorageFull);
    let of_size = |bytes| Upload { bytes: Some(bytes), ..by_name(&[]) };
    assert_eq!(
        store(&mut cluster, at, "b", &new, of_size(1 << 30)).unwrap_err().code,
        ErrorCode::StorageFull
    );
    assert_eq!(trash(&mut cluster, at), [text.id]);

    store(&mut cluster, at, "b", &new, of_size(new.len() as u64)).unwrap();
    assert!(trash(&mut cluster, at).is_empty());
}

#[test]
fn a_failing_disk_does_not_cost_the_trash() {
    let (mut cluster, nodes) = with_servers(905, 1);
    let at = nodes[0];
    let old = text_of_words(1, 10_000);
    let text = store(&mut cluster, at, "a", &old, of_project("a", &old)).unwrap();
    edit(&mut cluster, at, Edit::MissFiles(vec!["a".into()])).unwrap();
    cluster.make_read_only(at);

    // By the second upload, the store reports that it has no space.
    for _ in 0..2 {
        let refusal = store(&mut cluster, at, "b", b"new", Upload { bytes: Some(3), ..by_name(&[]) });
        cluster.run_for(Duration::from_secs(2));
        assert_eq!(
            (refusal.unwrap_err().code, trash(&mut cluster, at)),
            (ErrorCode::StorageFull, vec![text.id])
        );
    }
}

#[test]
fn the_chunks_of_a_failed_upload_do_not_cost_the_trash() {
    let mut config = Cluster::new(0).config;
    config.store_bytes_max = 5 << 20;
    let (mut cluster, nodes) = Cluster::of_servers_with(config, 905, 1);
    let at = nodes[0];
    let old = text_of_words(1, 1_000_000);
    let text = store(&mut cluster, at, "a", &old, of_project("a", &old)).unwrap();
    edit(&mut cluster, at, Edit::MissFiles(vec!["a".into()])).unwrap();

    let of_size = |bytes| Upload { bytes: Some(bytes), ..by_name(&[]) };
    let upload = begin(&mut cluster, at, "b", &text_of_words(2, 3_500_000), of_size(1 << 30)).unwrap();
    cluster.ask(at, Request::AbortUpload { upload }).unwrap();

    let small = text_of_words(3, 900_000);
    let refusal = store(&mut cluster, at, "c", &small, of_size(small.len() as u64)).unwrap_err();
    assert_eq!((refusal.code, trash(&mut cluster, at)), (ErrorCode::StorageFull, vec![text.id]));
}

#[test]
fn a_contributor_replaces_only_their_own_texts_and_cannot_reach_the_trash() {
    let (mut cluster, nodes) = with_servers(906, 3);
    let pupil = cluster.follower();
    let teacher = nodes.into_iter().find(|node| *node != pupil).unwrap();
    cluster.relink(pupil, |profile| profile.permission = Permission::Contribute);
    cluster.run_for(Duration::from_secs(5));
    store(&mut cluster, teacher, "essay", b"model", by_name(&[("by", "teacher")])).unwrap();

    for words in [&b"draft"[..], b"final"] {
        store(&mut cluster, pupil, "essay", words, by_name(&[])).unwrap();
    }
    assert_eq!(counted(&cluster, pupil), ["essay", "essay by=teacher"]);
    let refused = edit(&mut cluster, pupil, Edit::KeepTrashFor { days: 0 }).unwrap_err();
    assert_eq!(refused.code, ErrorCode::NotPermitted);
}

#[test]
fn versions_and_hand_ins_of_release_0_4_are_continued_after_the_conversion() {
    let [draft, second, essay] = [1, 2, 3].map(|number| DocumentId::from_bytes([number; 10]));
    let call = |number| Call {
        session: SessionId::FIRST,
        sequence: Sequence::new(number),
        lowest_open: Sequence::new(0),
    };
    let field = |name: &str, value: &str| TextFields::from([(name.to_owned(), value.to_owned())]);
    let texts = [
        (draft, field(REPLACED_BY, &second.to_string())),
        (second, field("year", "1850")),
        (essay, field("round", "Monday")),
    ];
    let round = r#"{"number":1,"name":"Monday","state":"open"}"#;
    let commands = vec![
        Command::RaiseLevel { level: LOCALITY },
        old_text(draft, "letter"),
        old_text(second, "letter"),
        old_text(essay, "essay"),
        Command::OpenSession,
        Command::SetFields { call: call(1), texts: texts.into() },
        Command::ChangeKey {
            call: call(2),
            change: KeyChange::put("wordraft/rounds/1".parse().unwrap(), round.into()),
        },
    ];
    let (mut cluster, nodes) = old_cluster(907, commands);
    nodes.iter().for_each(|node| cluster.restart(*node));
    let at = nodes[0];
    cluster.wait("a leader", |cluster| cluster.is_settled(3, 3));
    let third = store(&mut cluster, at, "letter", b"three", by_name(&[])).unwrap();

    let catalogue = cluster.node(at).env.machine.catalogue();
    assert_eq!(catalogue.versions_of(draft), [draft, second, third.id]);
    assert!(matches!(catalogue.place_of(essay), catalogue::Place::HandIn { round: 1, .. }));
    assert!(counted(&cluster, at).contains(&"letter year=1850".to_owned()));
}
