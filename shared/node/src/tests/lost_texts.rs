//! Texts with parts that no connected member has, either lost or only offline.

use super::stories::{assert_exact, job, result, submit, text_of_words, upload, with_servers};
use crate::BlockName;
use crate::api::{ClusterView, Reply, Request, TroubleCode};
use crate::program::Level;
use crate::state_machine::{Document, JobState, Retention};
use crate::testing::Cluster;
use base::ids::{Hash, NodeId};
use base::time::Duration;
use words::Mode;

/// A text in a cluster of three, each of which has a copy.
fn stored(seed: u64) -> (Cluster, Vec<NodeId>, Vec<u8>, Document) {
    let (mut cluster, nodes) = with_servers(seed, 3);
    cluster.wait("the newest level", |cluster| {
        cluster.running().all(|node| cluster.node(node).state().programs.level() == Level::NEWEST)
    });
    let text = text_of_words(seed, 20_000);
    let document = upload(&mut cluster, nodes[0], &text);
    (cluster, nodes, text, document)
}

/// Corrupts the first block on these members, and lets them detect it.
fn lose_first_block(cluster: &mut Cluster, document: &Document, nodes: &[NodeId]) {
    let block = document.blocks[0];
    nodes.iter().for_each(|node| cluster.rot(*node, BlockName::of_ref(&block)));
    for node in nodes {
        cluster.ask(*node, Request::ReadBlock { block }).expect_err("nobody has it whole");
    }
}

fn view(cluster: &mut Cluster, at: NodeId) -> ClusterView {
    match cluster.ask(at, Request::Cluster) {
        Ok(Reply::Cluster(view)) => *view,
        other => panic!("{other:?}"),
    }
}

fn has_trouble(cluster: &Cluster, kind: Option<TroubleCode>) -> bool {
    cluster.running().all(|node| cluster.node(node).diagnosis().map(|trouble| trouble.code()) == kind)
}

#[test]
fn an_incomplete_text_is_named_and_its_counts_fail() {
    let (mut cluster, nodes, _, document) = stored(530);
    let whole = upload(&mut cluster, nodes[0], &text_of_words(7, 5_000));
    lose_first_block(&mut cluster, &document, &nodes);
    let id = submit(&mut cluster, nodes[1], &[whole.id, document.id], Mode::Unicode);
    cluster.wait("the end of the count", |cluster| {
        job(cluster, nodes[2], id).is_some_and(|job| job.state != JobState::Running)
    });
    let stored = job(&cluster, nodes[2], id).expect("waited for");
    assert!(
        format!("{:?}", stored.state).contains(&document.id.to_string()),
        "the name would outlast the text"
    );
    match stored.shown(cluster.node(nodes[2]).state()).state {
        JobState::Failed { reason, .. } => assert!(reason.contains("the text \"text\" are lost"), "{reason}"),
        other => panic!("{other:?}"),
    }
    cluster.wait("everybody to know", |cluster| has_trouble(cluster, Some(TroubleCode::TextsLost)));
    for node in &nodes {
        let view = view(&mut cluster, *node);
        let [text] = &view.incomplete[..] else { panic!("{view:?}") };
        assert_eq!((text.document, text.missing, text.lost), (document.id, 1, 1));
        assert!(view.trouble.is_some_and(|trouble| trouble.contains("\"text\"")));
        assert_eq!(cluster.node(*node).measures().texts_lost, 1);
    }
    cluster.ask(nodes[1], Request::DeleteDocument { document: document.id }).expect("deleted");
    cluster.wait("no trouble", |cluster| has_trouble(cluster, None));
}

#[test]
fn a_text_of_which_only_an_absent_member_has_a_part_is_waited_for() {
    let (mut cluster, nodes, text, document) = stored(531);
    let absent = cluster.follower();
    let name = cluster.node(nodes[0]).state().members[&absent].name.clone();
    cluster.crash(absent);
    let here: Vec<NodeId> = nodes.iter().copied().filter(|node| *node != absent).collect();
    lose_first_block(&mut cluster, &document, &here);
    let id = submit(&mut cluster, here[0], &[document.id], Mode::Unicode);
    cluster.wait("everybody to know", |cluster| has_trouble(cluster, Some(TroubleCode::TextsUnavailable)));
    cluster.run_for(Duration::from_secs(60));
    for node in &here {
        let (view, job) = (view(&mut cluster, *node), job(&cluster, *node, id).expect("a job"));
        assert_eq!((view.waiting_for(&job), job.state), (vec![name.clone()], JobState::Running));
        let measures = cluster.node(*node).measures();
        assert_eq!((measures.texts_lost, measures.texts_unavailable), (0, 1));
    }
    cluster.restart(absent);
    let result = result(&mut cluster, here[0], id);
    assert_exact(&mut cluster, here[1], &result, Mode::Unicode, &[&text]);
    cluster.wait("no trouble", |cluster| has_trouble(cluster, None));
}

/// It had no time to say what it holds.
#[test]
fn a_member_that_leaves_right_after_an_upload_may_have_the_text() {
    let (mut cluster, nodes, ..) = stored(532);
    let absent = cluster.follower();
    let document = upload(&mut cluster, nodes[0], &text_of_words(8, 5_000));
    cluster.crash(absent);
    let here: Vec<NodeId> = nodes.iter().copied().filter(|node| *node != absent).collect();
    lose_first_block(&mut cluster, &document, &here);
    cluster.wait("some trouble", |cluster| !has_trouble(cluster, None));
    cluster.wait("everybody to know", |cluster| has_trouble(cluster, Some(TroubleCode::TextsUnavailable)));
}

/// On a busy machine, the input that adds a text can be the first one after a scan for losses became due.
#[test]
fn a_text_that_is_added_during_a_scan_is_not_lost() {
    let (mut cluster, nodes) = with_servers(539, 1);
    let only = nodes[0];
    cluster.run_for(Duration::from_secs(2));
    upload(&mut cluster, only, b"this text schedules the scan");
    let open = Request::OpenUpload { name: "late".into(), retention: Retention::Keep, document: None };
    let Ok(Reply::UploadOpened { upload }) = cluster.ask(only, open) else { panic!("no upload") };
    let bytes = bytes::Bytes::from_static(b"a rose");
    cluster
        .ask(only, Request::UploadChunk { upload, position: 0, hash: Hash::of(&bytes), bytes })
        .expect("stored");
    let finish = cluster.request(only, Request::FinishUpload { upload, origin: None });
    cluster.freeze(only);
    cluster.run_for(Duration::from_millis(550));
    cluster.thaw_with_inputs_first(only);
    cluster.wait("the text", |cluster| cluster.is_answered(finish));
    let Some(Ok(Reply::Document(document))) = cluster.reply(finish) else { panic!("no text") };
    assert_eq!(view(&mut cluster, only).incomplete, []);
    let id = submit(&mut cluster, only, &[document.id], Mode::Unicode);
    cluster.wait("the count", |cluster| {
        job(cluster, only, id).is_some_and(|job| matches!(job.state, JobState::Done(_)))
    });
}
