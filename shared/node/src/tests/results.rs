//! Results take space until it is needed for something else.

use super::stories::{assert_exact, job, result, submit, upload};
use crate::program::Level;
use crate::state_machine::{Deletion, JobState};
use crate::testing::Cluster;
use crate::{BlockName, NodeConfig};
use base::ids::{JobId, NodeId};
use base::time::Duration;
use bytes::Bytes;
use words::Mode;

const STORE_BYTES: u64 = 12 << 20;

/// No word comes twice, so its table is about as long as the text.
fn distinct_words(number: u32, bytes: usize) -> Vec<u8> {
    let words = (0_u32..).map(|word| word.wrapping_mul(2_654_435_761) ^ number);
    let mut text: Vec<u8> =
        words.take(bytes / 9).flat_map(|word| format!("{word:08x} ").into_bytes()).collect();
    text.truncate(bytes);
    text
}

fn cluster(seed: u64) -> (Cluster, Vec<NodeId>) {
    let config = NodeConfig { store_bytes_max: STORE_BYTES, ..NodeConfig::default() };
    let (mut cluster, nodes) = Cluster::of_servers_with(config, seed, 3);
    cluster.wait("the newest level", |cluster| {
        cluster.running().all(|node| cluster.node(node).state().programs.level() == Level::NEWEST)
    });
    (cluster, nodes)
}

fn is_deleted(cluster: &Cluster, at: NodeId, id: JobId) -> bool {
    match job(cluster, at, id).expect("a job that is remembered").state {
        JobState::Deleted(deleted) => deleted.why == Deletion::ForSpace,
        JobState::Done(_) => false,
        other => panic!("{other:?}"),
    }
}

#[test]
fn the_oldest_results_are_evicted_to_stay_within_the_limit() {
    let (mut cluster, nodes) = cluster(520);
    let mut jobs = Vec::new();
    for number in 0..7 {
        let text = distinct_words(number, 1_000_000);
        let document = upload(&mut cluster, nodes[0], &text);
        let id = submit(&mut cluster, nodes[1], &[document.id], Mode::Whitespace);
        let result = result(&mut cluster, nodes[1], id);
        assert_exact(&mut cluster, nodes[2], &result, Mode::Whitespace, &[&text]);
        jobs.push(id);
        cluster.run_for(Duration::from_secs(20));
        for node in &nodes {
            let held: usize = cluster.blocks_of(*node).values().map(Bytes::len).sum();
            assert!(held as u64 <= STORE_BYTES, "{held} bytes after {number} texts");
        }
    }
    let deleted: Vec<bool> = jobs.iter().map(|id| is_deleted(&cluster, nodes[0], *id)).collect();
    assert!(deleted[0] && !deleted[6] && deleted.is_sorted_by(|one, next| one >= next), "{deleted:?}");
}

#[test]
fn the_tables_of_a_deleted_text_leave_the_disks() {
    let (mut cluster, nodes) = cluster(521);
    let text = distinct_words(1, 50_000);
    let document = upload(&mut cluster, nodes[0], &text);
    let id = submit(&mut cluster, nodes[0], &[document.id], Mode::Whitespace);
    let table = result(&mut cluster, nodes[0], id).table;
    let held = |cluster: &Cluster, node: &NodeId| {
        table.iter().any(|block| cluster.blocks_of(*node).contains_key(&BlockName::of_ref(block)))
    };
    assert!(nodes.iter().all(|node| held(&cluster, node)));
    cluster.ask(nodes[1], crate::api::Request::DeleteDocument { document: document.id }).expect("deleted");
    cluster.wait("free disks", |cluster| !nodes.iter().any(|node| held(cluster, node)));
}
