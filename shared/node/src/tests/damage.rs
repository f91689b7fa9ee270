//! Corrupt blocks are detected, never counted or served, and repaired from replicas.

use super::stories::{assert_exact, result, submit, text_of_words, upload, with_servers};
use crate::BlockName;
use crate::api::{ClusterView, Reply, Request, What};
use crate::testing::Cluster;
use base::ids::NodeId;
use base::time::Duration;
use bytes::Bytes;
use std::collections::BTreeMap;
use words::Mode;

/// Damages all blocks of this kind on these members; says how many.
fn rot(cluster: &mut Cluster, nodes: &[NodeId], which: impl Fn(&BlockName) -> bool) -> usize {
    let mut damaged = 0;
    for node in nodes {
        let names: Vec<BlockName> = cluster.blocks_of(*node).keys().copied().filter(&which).collect();
        damaged += names.len();
        names.into_iter().for_each(|name| cluster.rot(*node, name));
    }
    damaged
}

fn is_partial(name: &BlockName) -> bool {
    matches!(name, BlockName::Partial(_))
}

fn view(cluster: &mut Cluster, at: NodeId) -> ClusterView {
    match cluster.ask(at, Request::Cluster) {
        Ok(Reply::Cluster(view)) => *view,
        other => panic!("{other:?}"),
    }
}

#[test]
fn the_scrub_finds_and_repairs_unread_damaged_blocks() {
    let (mut cluster, nodes) = with_servers(401, 4);
    cluster.config.scrub_period = Duration::from_secs(20);
    let victim = cluster.follower();
    cluster.crash(victim);
    cluster.restart(victim);
    let document = upload(&mut cluster, victim, &text_of_words(1, 20_000));
    let whole = cluster.blocks_of(victim).clone();
    let damaged = rot(&mut cluster, &[victim], |_| true) as u64;
    assert!(damaged > 3 && cluster.blocks_of(victim) != &whole, "{damaged}");

    cluster.run_for(Duration::from_secs(60));
    let names = document.blocks.iter().map(BlockName::of_ref);
    let held: BTreeMap<BlockName, Bytes> =
        names.filter_map(|name| Some((name, whole.get(&name)?.clone()))).collect();
    cluster.wait("three whole copies of everything", |cluster| {
        held.iter().all(|(name, bytes)| {
            let is_whole = |node: &&NodeId| cluster.blocks_of(**node).get(name) == Some(bytes);
            nodes.iter().filter(is_whole).count() >= 3
        })
    });
    let other = *nodes.iter().find(|node| **node != victim).unwrap();
    cluster.run_for(Duration::from_secs(30));
    let view = view(&mut cluster, other);
    let store = view.members.iter().find(|member| member.node == victim).unwrap().store;
    assert_eq!(store.damaged, damaged, "{store:?}");
    assert!(store.repaired <= damaged && store.scrubbed_at.is_some(), "{store:?}");
    for node in [victim, other] {
        let told: u64 = (cluster.told_by(node).into_iter())
            .map(|what| match what {
                What::BlocksDamaged { node, blocks, .. } if *node == victim => *blocks,
                _ => 0,
            })
            .sum();
        assert_eq!(told, damaged, "on the time line of {node:?}");
    }
}

#[test]
fn damaged_chunks_are_not_counted() {
    for seed in 0..4 {
        let (mut cluster, nodes) = with_servers(410 + seed, 3);
        let text = text_of_words(seed, 60_000);
        let document = upload(&mut cluster, nodes[0], &text);
        assert!(rot(&mut cluster, &nodes[..2], |_| true) > 50);
        let id = submit(&mut cluster, nodes[1], &[document.id], Mode::Unicode);
        let result = result(&mut cluster, nodes[1], id);
        assert_exact(&mut cluster, nodes[2], &result, Mode::Unicode, &[&text]);
        let found: u64 = view(&mut cluster, nodes[0]).members.iter().map(|member| member.store.damaged).sum();
        assert!(found > 0, "seed {seed}: nobody tried to count what was damaged");
    }
}

#[test]
fn damaged_chunks_and_tables_are_not_given_out() {
    let (mut cluster, nodes) = with_servers(420, 3);
    let document = upload(&mut cluster, nodes[0], &text_of_words(5, 20_000));
    let id = submit(&mut cluster, nodes[0], &[document.id], Mode::Ascii);
    let result = result(&mut cluster, nodes[0], id);
    cluster.run_for(Duration::from_secs(5));
    rot(&mut cluster, &nodes[1..], |_| true);
    for block in document.blocks.iter().chain(&result.table) {
        for node in &nodes {
            match cluster.ask(*node, Request::ReadBlock { block: *block }) {
                Ok(Reply::Block(bytes)) => assert_eq!(base::ids::Hash::of(&bytes), block.hash),
                other => panic!("{other:?}"),
            }
        }
    }
    cluster.run_for(Duration::from_secs(10));
    let names: Vec<BlockName> = document.blocks.iter().chain(&result.table).map(BlockName::of_ref).collect();
    let whole = cluster.blocks_of(nodes[0]).clone();
    for node in &nodes {
        assert!(names.iter().all(|name| cluster.blocks_of(*node).get(name) == whole.get(name)), "{node:?}");
    }
}

/// Also by members that never had the text of a damaged partial.
#[test]
fn damaged_partials_are_counted_again() {
    for seed in 0..4 {
        let (mut cluster, nodes) = with_servers(430 + seed, 5);
        let text = text_of_words(seed, 60_000);
        let document = upload(&mut cluster, nodes[0], &text);
        let first = submit(&mut cluster, nodes[0], &[document.id], Mode::Whitespace);
        let first = result(&mut cluster, nodes[0], first);
        assert!(rot(&mut cluster, &nodes, is_partial) > 5);
        rot(&mut cluster, &nodes[3..], |_| true);
        let second = submit(&mut cluster, nodes[1], &[document.id], Mode::Whitespace);
        let second = result(&mut cluster, nodes[1], second);
        assert_exact(&mut cluster, nodes[2], &second, Mode::Whitespace, &[&text]);
        assert_eq!((first.summary, first.table), (second.summary, second.table));
    }
}
