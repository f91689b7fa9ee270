//! Nodes erase and scrub even if they run for less than a minute at a time.

use super::keys::put;
use super::stories::{result, submit, text_of_words, upload, with_servers};
use super::texts::{finish, holders, open, stored};
use crate::api::{ErrorCode, Reply, Request};
use crate::state_machine::{Condition, Retention};
use crate::testing::Cluster;
use base::ids::{Hash, Kind, NodeId};
use base::time::Duration;
use words::Mode;

const VISIT: Duration = Duration::from_secs(40);

fn restart_after(cluster: &mut Cluster, nodes: &[NodeId], pause: Duration) {
    for node in nodes {
        cluster.crash(*node);
    }
    cluster.skip(pause);
    for node in nodes {
        cluster.restart(*node);
    }
    cluster.wait("a leader", |cluster| cluster.leader().is_some());
}

#[test]
fn a_deleted_text_leaves_no_block_or_word_even_on_a_member_that_was_away() {
    let (mut cluster, nodes) = with_servers(801, 3);
    let text = upload(&mut cluster, nodes[0], "quokka ".repeat(2_000).as_bytes());
    let job = submit(&mut cluster, nodes[0], &[text.id], Mode::Unicode);
    result(&mut cluster, nodes[0], job);
    let has_word = |cluster: &mut Cluster, node| {
        let mut log = String::new();
        cluster.edit_disk(node, |stored| log = format!("{stored:?}"));
        log.contains("quokka")
    };
    assert!(has_word(&mut cluster, nodes[0]));
    restart_after(&mut cluster, &nodes, Duration::ZERO);

    cluster.crash(nodes[2]);
    cluster.ask(nodes[0], Request::DeleteDocument { document: text.id }).unwrap();
    cluster.run_for(VISIT);
    cluster.restart(nodes[2]);
    cluster.run_for(VISIT);
    for node in nodes {
        assert_eq!(cluster.blocks_of(node).keys().next(), None);
        assert!(!has_word(&mut cluster, node) && !cluster.node(node).chores().is_erasing);
    }
}

#[test]
fn the_readers_of_each_deleted_text_have_a_second_and_more_deletions_do_not_put_off_its_erasure() {
    let (mut cluster, nodes) = with_servers(805, 3);
    let texts: Vec<_> =
        (0..20).map(|n| upload(&mut cluster, nodes[0], format!("text {n}").as_bytes())).collect();
    // The deletion of a result starts a sweep at once.
    let job = submit(&mut cluster, nodes[0], &[texts[3].id], Mode::Unicode);
    result(&mut cluster, nodes[0], job);

    for (number, text) in texts.iter().enumerate() {
        cluster.ask(nodes[0], Request::DeleteDocument { document: text.id }).unwrap();
        cluster.run_for(Duration::from_secs(1));

        let mut can_read = |block| cluster.ask(nodes[0], Request::ReadBlock { block }).is_ok();
        assert!(can_read(text.blocks[0]), "{number}");
        assert!(number < 6 || !can_read(texts[number - 6].blocks[0]), "{number}");
    }
}

#[test]
fn a_restart_keeps_the_chunks_of_a_running_upload_and_frees_those_of_an_ended_one() {
    let (mut cluster, nodes) = with_servers(802, 3);
    let running = open(&mut cluster, nodes[0]);
    stored(&mut cluster, nodes[0], running, 0, b"running");
    let ended = open(&mut cluster, nodes[1]);
    stored(&mut cluster, nodes[1], ended, 0, b"ended");

    restart_after(&mut cluster, &nodes[1..], Duration::ZERO);
    cluster.run_for(VISIT);
    assert_eq!(holders(&cluster, Hash::of(b"ended")), [nodes[0]]);
    assert_eq!(holders(&cluster, Hash::of(b"running")).len(), 3);
    assert_eq!(finish(&mut cluster, nodes[0], running).bytes, 7);
}

#[test]
fn leftovers_wait_quietly_for_an_entry_that_the_only_voter_cannot_write() {
    let (mut cluster, nodes) = with_servers(805, 1);
    cluster.start(Kind::Tab);
    let ended = open(&mut cluster, nodes[0]);
    stored(&mut cluster, nodes[0], ended, 0, b"ended");
    restart_after(&mut cluster, &nodes, Duration::ZERO);
    cluster.run_for(Duration::from_secs(2));

    cluster.hang_disk(nodes[0]);
    cluster.request(nodes[0], put("key", "value", Condition::Any));
    let before = cluster.forwarded_bytes();
    cluster.run_for(VISIT);
    let forwarded = cluster.forwarded_bytes() - before;
    assert!(forwarded < 100_000, "{forwarded} bytes");
    assert!(holders(&cluster, Hash::of(b"ended")).contains(&nodes[0]));

    cluster.heal_disk(nodes[0]);
    cluster.run_for(VISIT);
    assert!(!holders(&cluster, Hash::of(b"ended")).contains(&nodes[0]));
}

#[test]
fn a_slow_upload_under_the_id_of_a_deleted_text_is_not_acknowledged_without_its_chunks() {
    let (mut cluster, nodes) = with_servers(803, 1);
    let document = upload(&mut cluster, nodes[0], b"words").id;
    cluster.ask(nodes[0], Request::DeleteDocument { document }).unwrap();
    let again =
        Request::OpenUpload { name: "text".into(), retention: Retention::Keep, document: Some(document) };
    let Ok(Reply::UploadOpened { upload }) = cluster.ask(nodes[0], again) else { panic!("no upload") };
    for _ in 0..20 {
        stored(&mut cluster, nodes[0], upload, 0, b"words");
        cluster.run_for(VISIT);
    }
    super::stories::upload(&mut cluster, nodes[0], b"a later write");

    let refused = cluster.ask(nodes[0], Request::FinishUpload { upload, origin: None });
    assert_eq!(refused.unwrap_err().code, ErrorCode::NotFound);
}

#[test]
fn the_scrub_reads_the_share_of_the_blocks_that_has_become_due_while_the_node_was_off() {
    let (mut cluster, nodes) = with_servers(804, 1);
    let blocks = upload(&mut cluster, nodes[0], &text_of_words(1, 40_000)).blocks.len() as u64;
    cluster.run_for(2 * VISIT);
    for (hours, due) in [(0, 0), (12, blocks / 2), (7 * 24, blocks), (0, 0)] {
        restart_after(&mut cluster, &nodes, Duration::from_hours(hours));
        cluster.run_for(VISIT);
        let scrubbed = cluster.node(nodes[0]).measures().store.scrubbed;
        assert!(scrubbed.abs_diff(due) <= 1, "{scrubbed} of {blocks} after {hours} hours");
    }
}
