//! Many small texts are counted in packs, with the same result as one by one.

use super::stories::{assert_exact, result, text_of_words, upload, wait_for_the_middle, with_servers};
use crate::api::{Reply, Request};
use crate::compute::faulty::FaultyCounter;
use crate::program::Level;
use crate::state_machine::{JobKind, JobOptions};
use crate::testing::Cluster;
use base::ids::{DocumentId, JobId, NodeId};
use words::{Mode, NgramCounter, NgramLength, Summary, Table};

const TEXTS: u64 = 200;

/// Small texts that would run into each other if they were joined, with a few empty and large ones in between.
fn stored(seed: u64, servers: usize) -> (Cluster, Vec<NodeId>, Vec<Vec<u8>>, Vec<DocumentId>) {
    let (mut cluster, nodes) = with_servers(seed, servers);
    cluster.config.task_bytes = 100_000;
    for node in &nodes {
        cluster.poke(*node, |node| node.env.config.task_bytes = 100_000);
    }
    cluster.wait("the level", |cluster| cluster.node(nodes[0]).state().programs.level() == Level::NEWEST);
    let text = |number| match number % 50 {
        7 => Vec::new(),
        8 => text_of_words(number, 3000),
        9 => b"a dis-\ntant distant shore, half-\nway".to_vec(),
        10 => b"dis-\ntant".to_vec(),
        _ => text_of_words(number, 10 + 3 * number as usize).trim_ascii_end().to_vec(),
    };
    let texts: Vec<Vec<u8>> = (0..TEXTS).map(text).collect();
    let ids = texts.iter().map(|text| upload(&mut cluster, nodes[0], text).id).collect();
    (cluster, nodes, texts, ids)
}

fn submit(
    cluster: &mut Cluster,
    at: NodeId,
    ids: &[DocumentId],
    kind: JobKind,
    options: JobOptions,
) -> JobId {
    match cluster.ask(
        at,
        Request::SubmitJob { job: None, documents: ids.to_vec(), options, kind, left_out: Vec::new() },
    ) {
        Ok(Reply::Job(job)) => job.id,
        other => panic!("{other:?}"),
    }
}

const OPTIONS: JobOptions = JobOptions { mode: Mode::Words, top: 20, verify: 1 };

#[test]
fn packs_give_each_text_its_own_totals() {
    let (mut cluster, nodes, texts, ids) = stored(901, 5);
    let texts: Vec<&[u8]> = texts.iter().map(Vec::as_slice).collect();
    // The repeated mode is answered from receipts.
    for mode in Mode::ALL.into_iter().chain([Mode::Words]) {
        let id = submit(&mut cluster, nodes[1], &ids, JobKind::Words, JobOptions { mode, ..OPTIONS });
        let result = result(&mut cluster, nodes[1], id);
        assert_exact(&mut cluster, nodes[1], &result, mode, &texts);
        let tasks: u32 = result.workers.iter().map(|share| share.tasks).sum();
        assert!((8..64).contains(&tasks), "{tasks} tasks");
    }

    let length = NgramLength::new(3).unwrap();
    let id = submit(&mut cluster, nodes[1], &ids, JobKind::Sequences(length), OPTIONS);
    let result = result(&mut cluster, nodes[1], id);
    let count = |text: &&[u8]| {
        let mut ngrams = NgramCounter::new(Mode::Words, length, usize::MAX);
        ngrams.count(text).and_then(|()| ngrams.close()).unwrap()
    };
    let tables: Vec<Table> = texts.iter().map(count).collect();
    assert_eq!(result.summary, Summary::of(&Table::merge(Mode::Words, &tables), 20));
    assert_eq!(result.documents, tables.iter().map(Table::totals).collect::<Vec<_>>());
}

#[test]
fn packs_survive_a_lost_leader_and_a_faulty_member() {
    let (mut cluster, _, texts, ids) = stored(902, 5);
    let texts: Vec<&[u8]> = texts.iter().map(Vec::as_slice).collect();
    let (leader, at) = (cluster.leader().unwrap(), cluster.follower());
    let liar = cluster.running().find(|node| ![leader, at].contains(node)).unwrap();
    cluster.liars.insert(liar, FaultyCounter(0));
    let id = submit(&mut cluster, at, &ids, JobKind::Words, JobOptions { verify: 3, ..OPTIONS });
    wait_for_the_middle(&mut cluster, id);
    cluster.crash(leader);
    let result = result(&mut cluster, at, id);
    assert_exact(&mut cluster, at, &result, Mode::Words, &texts);
    assert!(cluster.node(at).state().quarantined.contains(liar));
}
