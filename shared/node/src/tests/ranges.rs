//! Tables that are too large for one reducer.

use super::stories::{assert_exact, result, submit, upload};
use crate::api::Request;
use crate::safety::{Outage, Risk};
use crate::state_machine::{JobResult, MemberPolicy};
use crate::testing::Cluster;
use base::ids::{JobId, Kind, NodeId};
use base::time::Duration;
use words::Mode;

/// Many distinct words, so that the table has split points.
fn text(seed: u32, words: u32) -> Vec<u8> {
    let word = |n: u32| {
        format!("{:x}{}", (n + seed).wrapping_mul(0x9e37_79b9) >> 20, [" ", "\n"][(n % 9 / 8) as usize])
    };
    (0..words).map(word).collect::<String>().into_bytes()
}

fn with_servers(seed: u64, count: usize) -> (Cluster, Vec<NodeId>) {
    let mut cluster = Cluster::new(seed);
    cluster.config.task_bytes = 2_000;
    cluster.config.range_bytes = 20_000;
    let nodes: Vec<NodeId> = (0..count).map(|_| cluster.start(Kind::Server)).collect();
    let voters = count - usize::from(count.is_multiple_of(2));
    cluster.wait("every server to be a member", |cluster| cluster.is_settled(voters, count));
    (cluster, nodes)
}

/// Some ranges of the table are reduced, but not all.
fn wait_for_some_ranges(cluster: &mut Cluster, id: JobId) {
    cluster.wait("some ranges", |cluster| {
        let Some(leader) = cluster.leader() else { return false };
        cluster.node(leader).data.ranges_done(id).is_some_and(|(done, ranges)| done > 1 && done < ranges)
    });
}

fn count(cluster: &mut Cluster, at: NodeId, text: &[u8]) -> JobResult {
    let document = upload(cluster, at, text);
    let id = submit(cluster, at, &[document.id], Mode::Unicode);
    result(cluster, at, id)
}

#[test]
fn no_machine_may_be_wiped_while_a_count_has_ranges_on_former_voters() {
    let (mut cluster, nodes) = with_servers(1111, 4);
    let (leader, follower) = (cluster.leader().expect("a leader"), cluster.follower());
    let document = upload(&mut cluster, nodes[0], &text(0, 20_000));
    cluster.run_for(Duration::from_secs(5));
    let id = submit(&mut cluster, leader, &[document.id], Mode::Unicode);
    wait_for_some_ranges(&mut cluster, id);
    cluster.freeze(follower);
    let exclusion = Request::SetPolicy { node: follower, policy: Some(MemberPolicy::NonVoter) };
    cluster.ask(leader, exclusion).expect("set");
    cluster.run_for(Duration::from_secs(2));
    assert!(cluster.node(leader).data.ranges_done(id).is_some(), "the count has ended");
    let risks =
        |cluster: &Cluster| cluster.node(leader).safety().risks(Outage::Wipe, &[follower].into(), &[]);
    assert_eq!(risks(&cluster), [Risk::CopiesUncounted]);
    cluster.thaw(follower);
    result(&mut cluster, leader, id);
    cluster.wait("permission", |cluster| risks(cluster).is_empty());
}

#[test]
fn a_table_in_ranges_does_not_depend_on_its_reducers() {
    let text = text(0, 20_000);
    let mut results = Vec::new();
    for (seed, servers) in [(300, 2), (301, 3), (302, 5)] {
        let (mut cluster, nodes) = with_servers(seed, servers);
        let result = count(&mut cluster, nodes[0], &text);
        assert!(result.ranges.len() > 4, "{:?}", result.ranges);
        assert_exact(&mut cluster, nodes[1], &result, Mode::Unicode, &[&text]);
        results.push((result.summary, result.table, result.ranges));
    }
    assert_eq!(results[0], results[1]);
    assert_eq!(results[0], results[2]);
}

#[test]
fn a_small_table_has_one_range() {
    let (mut cluster, nodes) = with_servers(310, 3);
    let text = text(0, 300);
    let result = count(&mut cluster, nodes[0], &text);
    assert_eq!(result.ranges.len(), 1);
    assert_exact(&mut cluster, nodes[0], &result, Mode::Unicode, &[&text]);
}

#[test]
fn each_document_has_its_part_of_the_whole() {
    let (mut cluster, nodes) = with_servers(320, 3);
    let texts = [text(0, 8_000), Vec::new(), text(5_000, 8_000), b"one tw".to_vec(), b"o three".to_vec()];
    let ids: Vec<_> = texts.iter().map(|text| upload(&mut cluster, nodes[0], text).id).collect();
    let id = submit(&mut cluster, nodes[1], &ids, Mode::Whitespace);
    let result = result(&mut cluster, nodes[2], id);
    assert!(result.ranges.len() > 2);
    let texts: Vec<&[u8]> = texts.iter().map(Vec::as_slice).collect();
    assert_exact(&mut cluster, nodes[2], &result, Mode::Whitespace, &texts);
}

#[test]
fn reducers_die_in_the_middle() {
    for seed in 0..3 {
        let (mut cluster, nodes) = with_servers(330 + seed, 4);
        let text = text(seed as u32, 20_000);
        let document = upload(&mut cluster, nodes[0], &text);
        let id = submit(&mut cluster, nodes[0], &[document.id], Mode::Unicode);
        wait_for_some_ranges(&mut cluster, id);
        let leader = cluster.leader().unwrap();
        cluster.crash(cluster.follower());
        let result = result(&mut cluster, leader, id);
        assert_exact(&mut cluster, leader, &result, Mode::Unicode, &[&text]);
    }
}

#[test]
fn the_leader_dies_among_the_ranges() {
    for seed in 0..3 {
        let (mut cluster, nodes) = with_servers(340 + seed, 5);
        let text = text(seed as u32, 20_000);
        let document = upload(&mut cluster, nodes[0], &text);
        let id = submit(&mut cluster, nodes[0], &[document.id], Mode::Ascii);
        wait_for_some_ranges(&mut cluster, id);
        let at = cluster.follower();
        cluster.crash(cluster.leader().unwrap());
        let result = result(&mut cluster, at, id);
        assert_exact(&mut cluster, at, &result, Mode::Ascii, &[&text]);
    }
}
