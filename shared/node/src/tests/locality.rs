//! Texts stay where they are, and are counted once.

use super::stories::{assert_exact, result, submit, upload, wait_for_the_middle};
use crate::api::{ProblemCode, Reply, Request, TroubleCode};
use crate::compute::faulty::FaultyCounter;
use crate::compute::server::listing;
use crate::program::Level;
use crate::state_machine::{Document, JobKind, JobOptions, JobResult};
use crate::testing::Cluster;
use crate::{BlockName, NodeConfig};
use base::ids::{DocumentId, NodeId};
use base::rng::Rng;
use base::time::Duration;
use words::{Mode, count_all};

const MODE: Mode = Mode::Words;

/// Thousands of different words. Some are hyphenated at a line end, and only some of those also occur whole.
fn text(seed: u64, words: usize) -> Vec<u8> {
    let mut rng = Rng::from_u64(seed);
    let mut text = Vec::new();
    for _ in 0..words {
        let letters = [(); 3].map(|()| b'a' + rng.below(20) as u8);
        let hyphen: &[u8] = if rng.below(50) == 0 { b"-\n" } else { b"" };
        text.extend([&letters[..1], hyphen, &letters[1..], b" "].concat());
    }
    text
}

struct Room {
    cluster: Cluster,
    nodes: Vec<NodeId>,
    texts: Vec<Vec<u8>>,
    documents: Vec<Document>,
}

impl Room {
    /// Texts with these numbers of words.
    fn new(seed: u64, servers: usize, lengths: &[usize]) -> Room {
        let config = NodeConfig { task_bytes: 12_000, range_bytes: 20_000, ..NodeConfig::default() };
        let (mut cluster, nodes) = Cluster::of_servers_with(config, seed, servers);
        cluster.wait("the level", |cluster| cluster.node(nodes[0]).state().programs.level() == Level::NEWEST);
        let texts: Vec<Vec<u8>> = (seed..).zip(lengths).map(|(seed, words)| text(seed, *words)).collect();
        let documents = texts.iter().map(|text| upload(&mut cluster, nodes[0], text)).collect();
        cluster.run_for(Duration::from_millis(100));
        Room { cluster, nodes, texts, documents }
    }

    fn ids(&self, which: &[usize]) -> Vec<DocumentId> {
        which.iter().map(|at| self.documents[*at].id).collect()
    }

    /// Also checks the result.
    fn count(&mut self, which: &[usize]) -> JobResult {
        let ids = self.ids(which);
        let id = submit(&mut self.cluster, self.nodes[0], &ids, MODE);
        let result = result(&mut self.cluster, self.nodes[0], id);
        let texts: Vec<&[u8]> = which.iter().map(|at| &self.texts[*at][..]).collect();
        assert_exact(&mut self.cluster, self.nodes[0], &result, MODE, &texts);
        result
    }

    /// The text of each chunk that was read since the last call.
    fn texts_read(&mut self) -> Vec<usize> {
        let text_of = |name| {
            self.documents
                .iter()
                .position(|text| text.blocks.iter().any(|block| BlockName::of_ref(block) == name))
        };
        self.cluster.take_reads().into_iter().filter_map(text_of).collect()
    }

    fn survey(&self, which: &[usize], words: Option<&[Vec<u8>]>) -> Request {
        let texts: Vec<_> =
            which.iter().map(|at| (self.documents[*at].id, self.documents[*at].blocks.len())).collect();
        listing::request(MODE, words, &texts, 20_000)
    }

    fn check_findings(&self, which: &[usize], reply: Reply) {
        let Reply::Findings(findings) = reply else { panic!("{reply:?}") };
        for (number, at) in (0..).zip(which) {
            let words = listing::words_of(MODE, number, &findings).unwrap();
            let expected = count_all(MODE, [&self.texts[*at]]).unwrap();
            assert!(words.total == expected.totals().total && words.table == expected, "text {at}");
        }
    }

    fn check_survey(&mut self, which: &[usize]) {
        let reply = self.cluster.ask(self.nodes[0], self.survey(which, None)).unwrap();
        self.check_findings(which, reply);
    }

    fn stored(&self, is_wanted: impl Fn(&BlockName) -> bool) -> Vec<(NodeId, BlockName)> {
        let all = self
            .nodes
            .iter()
            .flat_map(|node| self.cluster.blocks_of(*node).keys().map(|name| (*node, *name)));
        all.filter(|(_, name)| is_wanted(name)).collect()
    }
}

#[test]
fn reducers_rejoin_hyphenated_words_without_fetching_whole_partials() {
    let mut room = Room::new(1301, 5, &[20_000, 2_000, 100, 0, 9_000, 50]);
    let result = room.count(&[0, 1, 2, 3, 4, 5]);
    assert!(result.ranges.len() > 4 && result.workers.len() == 5, "{:?}", result.workers);
    let tasks: u32 = result.workers.iter().map(|share| share.tasks).sum();
    assert_eq!(room.stored(|name| matches!(name, BlockName::Partial(_))).len(), tasks as usize);
}

#[test]
fn a_count_reads_only_the_texts_that_were_never_counted() {
    for lengths in [[9_000, 3_000, 100, 50, 1_000], [300, 200, 100, 50, 20]] {
        let mut room = Room::new(1302, 5, &lengths);
        let first = room.count(&[0, 1, 2, 3]);
        room.texts_read();

        // Its ranges may be joined, so its blocks can differ.
        assert_eq!(room.count(&[3, 2, 1, 0]).summary, first.summary);
        let read = room.cluster.take_reads();
        assert!(
            read.iter().all(|name| first.table.iter().any(|block| BlockName::of_ref(block) == *name)),
            "{read:?}"
        );

        room.count(&[0, 1, 4, 2, 3]);
        assert_eq!(room.texts_read(), vec![4; room.documents[4].blocks.len()]);

        room.count(&[1, 3]);
        room.count(&[1, 3, 3]);
        room.check_survey(&[0, 1, 2, 3, 4]);
        assert_eq!(room.texts_read(), [0usize; 0]);
    }
}

#[test]
fn a_job_whose_base_is_damaged_everywhere_starts_over() {
    let mut room = Room::new(1303, 3, &[9_000, 500]);
    let block = BlockName::of_ref(&room.count(&[0]).table[0]);
    for (node, name) in room.stored(|name| *name == block) {
        room.cluster.rot(node, name);
    }
    room.count(&[0, 1]);
}

#[test]
fn no_count_builds_on_the_work_of_a_member_that_was_caught_even_after_its_pardon() {
    let mut room = Room::new(1304, 3, &[9_000, 500]);
    let at = room.nodes[0];
    room.cluster.liars.insert(room.nodes[1], FaultyCounter(0));
    let spoilt = submit(&mut room.cluster, at, &[room.documents[0].id], MODE);
    let spoilt = result(&mut room.cluster, at, spoilt);

    let options = JobOptions { mode: MODE, top: 1, verify: 3 };
    room.cluster
        .ask(
            at,
            Request::SubmitJob {
                job: None,
                documents: room.ids(&[1]),
                options,
                kind: JobKind::Words,
                left_out: Vec::new(),
            },
        )
        .unwrap();
    room.cluster
        .wait("the quarantine", |cluster| cluster.node(at).state().quarantined.contains(room.nodes[1]));
    room.cluster.liars.clear();
    room.cluster.ask(at, Request::Pardon { node: room.nodes[1] }).unwrap();
    assert_ne!(room.count(&[0]).table, spoilt.table);
    room.check_survey(&[0, 1]);
}

#[test]
fn a_new_leader_counts_nothing_again() {
    let mut room = Room::new(1305, 3, &[150_000]);
    let leader = room.cluster.leader().unwrap();
    let id = submit(&mut room.cluster, leader, &[room.documents[0].id], MODE);
    wait_for_the_middle(&mut room.cluster, id);
    room.cluster.ask(leader, Request::Transfer { to: None }).unwrap();
    let result = result(&mut room.cluster, leader, id);
    assert_exact(&mut room.cluster, leader, &result, MODE, &[&room.texts[0]]);
    assert_eq!(room.texts_read().len(), room.documents[0].blocks.len());
}

#[test]
fn a_survey_survives_a_server_that_dies_or_freezes() {
    for stop in [Cluster::crash, Cluster::freeze] {
        let mut room = Room::new(1306, 5, &[20_000, 2_000, 100]);
        room.count(&[0, 1, 2]);
        room.texts_read();
        let request = room.cluster.request(room.cluster.leader().unwrap(), room.survey(&[0, 1, 2], None));
        let follower = room.cluster.follower();
        stop(&mut room.cluster, follower);

        room.cluster.wait("the findings", |cluster| cluster.is_answered(request));
        let reply = room.cluster.reply(request).unwrap().unwrap();
        room.check_findings(&[0, 1, 2], reply);
        assert!(!room.texts_read().is_empty(), "others have made its tables again");
    }
}

#[test]
fn the_tasks_of_a_survey_end_when_its_client_leaves_or_its_server_dies() {
    for is_crash in [false, true] {
        let mut room = Room::new(1311, 5, &[20_000, 2_000, 100]);
        let asker = room.cluster.follower();
        room.cluster.endless_tasks = Some(Vec::new());
        let request = room.cluster.request(asker, room.survey(&[0, 1, 2], None));
        room.cluster.run_for(Duration::from_secs(5));
        assert!(room.cluster.endless_tasks.iter().flatten().any(|(node, _)| *node != asker));

        if is_crash {
            room.cluster.crash(asker);
        } else {
            room.cluster.handle(asker, crate::Input::Abandoned { id: request });
        }
        room.cluster.run_for(Duration::from_secs(1));
        assert!(room.cluster.endless_tasks.iter().flatten().all(|(node, _)| is_crash && *node == asker));
    }
}

#[test]
fn a_lookup_finds_few_words_and_many() {
    let mut room = Room::new(1307, 1, &[5_500]);
    let expected = count_all(MODE, [&room.texts[0]]).unwrap();
    for step in [1, 7, 900] {
        let words: Vec<Vec<u8>> = expected.iter().map(|(word, _)| word).step_by(step).collect();
        let Ok(Reply::Findings(findings)) = room.cluster.ask(room.nodes[0], room.survey(&[0], Some(&words)))
        else {
            panic!()
        };
        let found = listing::words_of(MODE, 0, &findings).unwrap();
        assert_eq!(found.total, expected.totals().total);
        assert!(
            found
                .table
                .iter()
                .filter(|(word, _)| words.binary_search(word).is_ok())
                .eq(expected.iter().step_by(step))
        );
    }
}

#[test]
fn damaged_word_tables_are_made_again() {
    let mut room = Room::new(1308, 1, &[2_000, 50]);
    room.check_survey(&[0, 1]);
    for (node, name) in room.stored(|name| matches!(name, BlockName::Receipt(_))) {
        room.cluster.rot(node, name);
    }
    let chunks = room.texts_read().len();
    room.check_survey(&[0, 1]);
    room.check_survey(&[0, 1]);
    assert_eq!(room.texts_read().len(), chunks);
}

#[test]
fn word_tables_are_erased_with_their_text_and_those_of_long_texts_stay() {
    let mut room = Room::new(1309, 3, &[4_000, 4_000, 50]);
    let is_cached = |name: &BlockName| !matches!(name, BlockName::Content(_));
    room.check_survey(&[0]);
    let of_the_first = room.stored(is_cached);
    room.count(&[1, 2]);

    for document in room.ids(&[1, 2]) {
        room.cluster.ask(room.nodes[0], Request::DeleteDocument { document }).unwrap();
    }
    room.cluster.run_for(Duration::from_secs(5));
    assert!(!of_the_first.is_empty());
    assert_eq!(room.stored(is_cached), of_the_first);
}

#[test]
fn deleting_a_short_text_erases_its_table_and_keeps_those_on_the_same_shelf() {
    let mut room = Room::new(1321, 1, &[20; 400]);
    let all: Vec<usize> = (0..400).collect();
    room.check_survey(&all);
    room.texts_read();

    let (deleted, kept) = all.split_at(100);
    for (number, document) in room.ids(deleted).into_iter().enumerate() {
        room.cluster.ask(room.nodes[0], Request::DeleteDocument { document }).unwrap();
        if number % 25 == 0 {
            room.check_survey(kept);
        }
    }
    room.cluster.wait("the erasure", |cluster| !cluster.node(room.nodes[0]).chores().is_erasing);

    let stored: Vec<u8> = room.cluster.blocks_of(room.nodes[0]).values().flatten().copied().collect();
    let is_shelved = |at: &usize| {
        let chunk = room.documents[*at].blocks[0].hash;
        stored.windows(32).any(|bytes| bytes == chunk.as_bytes())
    };
    assert!(!deleted.iter().any(is_shelved) && kept.iter().step_by(30).all(is_shelved));
    room.check_survey(kept);
    assert_eq!(room.texts_read(), [0usize; 0]);
}

#[test]
fn a_survey_that_never_ends_is_cancelled_for_an_erasure() {
    let mut room = Room::new(1324, 1, &[20; 3]);
    room.check_survey(&[0, 1, 2]);
    room.cluster.endless_tasks = Some(Vec::new());
    room.cluster.request(room.nodes[0], room.survey(&[1, 2], None));
    room.cluster.ask(room.nodes[0], Request::DeleteDocument { document: room.documents[0].id }).unwrap();

    let is_surveying = |room: &Room| room.cluster.endless_tasks.iter().flatten().next().is_some();
    room.cluster.run_for(Duration::from_secs(15));
    assert!(is_surveying(&room));
    room.cluster.run_for(Duration::from_secs(10));
    assert!(!is_surveying(&room));
}

#[test]
fn a_stalled_disk_is_named_and_avoided_until_it_answers() {
    for is_leader in [false, true] {
        let mut room = Room::new(1322, 3, &[2_000; 9]);
        let all: Vec<usize> = (0..9).collect();
        let stalled = if is_leader { room.cluster.leader().unwrap() } else { room.cluster.follower() };
        room.nodes.sort_by_key(|node| *node == stalled);
        let at = room.nodes[0];
        room.cluster.hang_blocks(stalled);

        let began_at = room.cluster.now;
        room.cluster.ask(at, room.survey(&all, None)).unwrap();
        room.cluster.run_for(Duration::from_secs(1));
        room.check_survey(&all);
        room.count(&all);
        upload(&mut room.cluster, at, b"stored without it");
        assert!(room.cluster.now.since(began_at) < Duration::from_secs(12));

        assert_ne!(room.cluster.leader(), Some(stalled));
        assert_eq!(room.cluster.node(stalled).measures().trouble, Some(TroubleCode::DiskStalled));
        let view = room.cluster.node(at).cluster_view();
        let named: Vec<_> = view.problems.iter().map(|problem| (problem.code, problem.member)).collect();
        assert_eq!((named, view.quorum.can_lose), (vec![(ProblemCode::DiskStalled, Some(stalled))], 0));

        room.cluster.heal_disk(stalled);
        room.cluster.wait("its copies to count again", |cluster| {
            let view = cluster.node(at).cluster_view();
            view.problems.is_empty() && view.quorum.can_lose == 1
        });
    }
}

#[test]
fn a_count_waits_for_the_disks_if_most_have_stalled() {
    let mut room = Room::new(1323, 3, &[2_000]);
    room.nodes.clone().into_iter().for_each(|node| room.cluster.hang_blocks(node));
    let id = submit(&mut room.cluster, room.nodes[0], &[room.documents[0].id], MODE);
    room.cluster.run_for(Duration::from_secs(15));
    room.nodes.clone().into_iter().for_each(|node| room.cluster.heal_disk(node));
    let result = result(&mut room.cluster, room.nodes[0], id);
    assert_exact(&mut room.cluster, room.nodes[0], &result, MODE, &[&room.texts[0]]);
}

#[test]
fn a_frozen_server_delays_only_the_first_ranges_that_are_copied_to_it() {
    let mut room = Room::new(1320, 3, &[20_000, 9_000]);
    room.cluster.freeze(room.nodes[2]);
    room.cluster.run_for(Duration::from_secs(4));

    let first = room.count(&[0]);
    assert!(
        first.ranges.len() > 4 && first.micros < 5_000_000,
        "{} ranges in {} µs",
        first.ranges.len(),
        first.micros
    );
    let second = room.count(&[1]);
    assert!(second.micros < 1_000_000, "{} µs of simulated time", second.micros);
}
