//! Members whose disks are full, for a while or for good.

use super::stories::{put_chunk, text_of_words, upload, with_servers};
use crate::BlockName;
use crate::api::{ErrorCode, Reply, Request};
use crate::state_machine::{Document, Retention};
use crate::testing::Cluster;
use base::ids::NodeId;
use base::time::Duration;
use bytes::Bytes;

fn holds_all(cluster: &Cluster, node: NodeId, document: &Document) -> bool {
    document.blocks.iter().all(|block| cluster.blocks_of(node).contains_key(&BlockName::of_ref(block)))
}

fn is_known_to_be_full(cluster: &Cluster, node: NodeId) -> bool {
    cluster.running().all(|other| cluster.node(other).env.health.full.contains(&node))
}

#[test]
fn texts_are_placed_on_members_with_space() {
    let (mut cluster, nodes) = with_servers(501, 4);
    let full = *nodes.iter().find(|node| Some(**node) != cluster.leader()).unwrap();
    cluster.fill(full, true);
    let first = upload(&mut cluster, nodes[0], &text_of_words(1, 20_000));
    cluster.wait("all to know", |cluster| is_known_to_be_full(cluster, full));
    let refused = cluster.refused_by(full);
    assert!(refused > 0);
    let second = upload(&mut cluster, nodes[0], &text_of_words(2, 20_000));
    assert_eq!(cluster.refused_by(full), refused, "it is not even asked");
    for document in [first, second] {
        assert!(nodes.iter().all(|node| *node == full || holds_all(&cluster, *node, &document)));
    }
}

#[test]
fn a_full_cluster_refuses_uploads_loses_nothing_and_recovers() {
    let (mut cluster, nodes) = with_servers(502, 3);
    let before = upload(&mut cluster, nodes[0], &text_of_words(3, 20_000));
    nodes.iter().for_each(|node| cluster.fill(*node, true));
    let open = Request::OpenUpload { name: "text".into(), retention: Retention::Keep, document: None };
    let Ok(Reply::UploadOpened { upload: id }) = cluster.ask(nodes[0], open) else { panic!("no upload") };
    let chunk = Bytes::from_static(b"one chunk too many");
    for _ in 0..3 {
        let request = put_chunk(&mut cluster, nodes[0], id, 0, chunk.clone());
        cluster.wait("an answer", |cluster| cluster.is_answered(request));
        let error = cluster.reply(request).unwrap().expect_err("there is no room");
        assert_eq!(error.code, ErrorCode::StorageFull);
        assert!(error.hint.contains("delete documents"), "{error:?}");
        cluster.run_for(Duration::from_secs(2));
    }
    assert!(nodes.iter().all(|node| holds_all(&cluster, *node, &before)));
    nodes.iter().for_each(|node| cluster.fill(*node, false));
    cluster.run_for(Duration::from_secs(20));
    let request = put_chunk(&mut cluster, nodes[0], id, 0, chunk);
    cluster.wait("an answer", |cluster| cluster.is_answered(request));
    assert_eq!(cluster.reply(request), Some(Ok(Reply::Done)));
}

#[test]
fn an_upload_is_not_refused_on_a_report_that_is_older_than_a_deletion() {
    let (mut cluster, nodes) = with_servers(505, 1);
    let node = nodes[0];
    cluster.config.store_bytes_max = 5 << 20;
    cluster.crash(node);
    cluster.restart(node);
    cluster.wait("the member", |cluster| cluster.is_settled(1, 1));
    let text = upload(&mut cluster, node, &text_of_words(6, 4_600_000));
    cluster.wait("its report", |cluster| is_known_to_be_full(cluster, node));
    let open = Request::OpenUpload { name: "text".into(), retention: Retention::Keep, document: None };
    let Ok(Reply::UploadOpened { upload: id }) = cluster.ask(node, open) else { panic!("no upload") };

    cluster.ask(node, Request::DeleteDocument { document: text.id }).unwrap();
    cluster.wait("the erasure", |cluster| cluster.blocks_of(node).is_empty());
    assert!(is_known_to_be_full(&cluster, node), "the report is out of date");
    let request = put_chunk(&mut cluster, node, id, 0, Bytes::from_static(b"it fits by now"));
    cluster.wait("an answer", |cluster| cluster.is_answered(request));
    assert_eq!(cluster.reply(request), Some(Ok(Reply::Done)));
}

#[test]
fn a_full_member_is_not_asked_again_and_again_and_gets_its_copies_when_it_has_space() {
    let (mut cluster, nodes) = with_servers(503, 3);
    let full = cluster.follower();
    cluster.fill(full, true);
    let document = upload(&mut cluster, nodes[0], &text_of_words(4, 20_000));
    cluster.run_for(Duration::from_secs(60));
    let refused = cluster.refused_by(full);
    cluster.run_for(Duration::from_secs(600));
    let more = cluster.refused_by(full) - refused;
    assert!((1..80).contains(&more), "tried {more} times in ten minutes, a few copies each time");
    cluster.fill(full, false);
    cluster.run_for(Duration::from_secs(120));
    cluster.wait("its copies", |cluster| holds_all(cluster, full, &document));
}

#[test]
fn a_member_respects_its_storage_limit() {
    let (mut cluster, nodes) = with_servers(504, 3);
    cluster.config.store_bytes_max = 5 << 20;
    let small = cluster.follower();
    cluster.crash(small);
    cluster.restart(small);
    cluster.config.store_bytes_max = base::limits::UNBOUNDED;
    cluster.wait("all members", |cluster| cluster.is_settled(3, 3));
    let text = text_of_words(5, 6_000_000);
    let at = *nodes.iter().find(|node| **node != small).unwrap();
    let document = upload(&mut cluster, at, &text);
    cluster.run_for(Duration::from_secs(60));
    let bytes: usize = cluster.blocks_of(small).values().map(Bytes::len).sum();
    assert!((3 << 20..=5 << 20).contains(&bytes), "{bytes}");
    assert!(nodes.iter().all(|node| *node == small || holds_all(&cluster, *node, &document)));
}
