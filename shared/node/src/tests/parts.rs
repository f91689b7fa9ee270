//! Every idle tab counts a part of every job, and none can hold it up or spoil it.

use super::stories::{assert_exact, put_chunk, result, submit, text_of_words};
use crate::api::{Reply, Request};
use crate::compute::faulty::FaultyCounter;
use crate::program::Level;
use crate::state_machine::{JobResult, Retention};
use crate::testing::Cluster;
use crate::wire::invitation::Permission;
use crate::wire::session::Eligibility;
use base::ids::{DocumentId, Kind, NodeId};
use base::time::Duration;
use bytes::Bytes;
use words::Mode;

struct Room {
    cluster: Cluster,
    server: NodeId,
    tabs: Vec<NodeId>,
    texts: u64,
}

impl Room {
    fn new(servers: usize, tabs: usize, permission: Permission) -> Room {
        let (mut cluster, nodes) = Cluster::of_servers(1500, servers);
        let mut join = |_| {
            let tab = cluster.start(Kind::Tab);
            cluster.wait("its admission", |cluster| cluster.node(tab).cluster().is_some());
            cluster.relink(tab, |profile| {
                profile.eligibility = Eligibility::Never;
                profile.permission = permission;
            });
            tab
        };
        let tabs = (0..tabs).map(&mut join).collect();
        cluster.wait("the level", |cluster| cluster.node(nodes[0]).state().programs.level() == Level::NEWEST);
        cluster.run_for(Duration::from_secs(5));
        Room { cluster, server: nodes[0], tabs, texts: 0 }
    }

    fn add(&mut self, text: &[u8], retention: Retention) -> DocumentId {
        let Room { cluster, server, .. } = self;
        let open = Request::OpenUpload { name: "text".into(), retention, document: None };
        let Ok(Reply::UploadOpened { upload }) = cluster.ask(*server, open) else { panic!("no upload") };
        for (position, chunk) in (0..).zip(text.chunks(300_000)) {
            let request = put_chunk(cluster, *server, upload, position, Bytes::copy_from_slice(chunk));
            cluster.wait("the chunk", |cluster| cluster.is_answered(request));
        }
        match cluster.ask(*server, Request::FinishUpload { upload, origin: None }) {
            Ok(Reply::Document(text)) => text.id,
            other => panic!("{other:?}"),
        }
    }

    /// Counts new texts of these sizes, and checks the result.
    fn count(&mut self, sizes: &[usize], meanwhile: impl FnOnce(&mut Cluster)) -> JobResult {
        let texts: Vec<Vec<u8>> =
            (self.texts..).zip(sizes).map(|(seed, size)| text_of_words(seed, *size)).collect();
        self.texts += sizes.len() as u64;
        let ids: Vec<_> = texts.iter().map(|text| self.add(text, Retention::Keep)).collect();

        let id = submit(&mut self.cluster, self.server, &ids, Mode::Words);
        meanwhile(&mut self.cluster);
        let result = result(&mut self.cluster, self.server, id);
        let texts: Vec<&[u8]> = texts.iter().map(Vec::as_slice).collect();
        assert_exact(&mut self.cluster, self.server, &result, Mode::Words, &texts);
        result
    }

    fn bytes_of_tabs(&self, result: &JobResult) -> Vec<u64> {
        let bytes = |tab: &NodeId| result.workers.iter().find(|it| it.node == *tab).map_or(0, |it| it.bytes);
        self.tabs.iter().map(bytes).collect()
    }
}

#[test]
fn each_tab_counts_a_part_of_one_text_or_many_and_is_sent_no_more() {
    let many = vec![900; 100];
    for servers in [1, 5] {
        let mut room = Room::new(servers, 7, Permission::Manage);
        for sizes in [&[20_000][..], &[1_000_000], &[200_000; 8], &[3_000; 30], &many] {
            let result = room.count(sizes, |_| {});
            let bytes = room.bytes_of_tabs(&result);
            assert!(!bytes.contains(&0) && bytes.iter().sum::<u64>() <= 256_000, "{sizes:?}: {bytes:?}");
        }

        for tab in &room.tabs {
            let held: usize = room.cluster.blocks_of(*tab).values().map(Bytes::len).sum();
            assert!(held < 250_000, "{held}");
        }
    }
}

#[test]
fn neither_a_hidden_tab_nor_a_tiny_job_gets_parts() {
    let mut room = Room::new(1, 2, Permission::Manage);
    let tiny = room.count(&[19_000], |_| {});
    assert_eq!(room.bytes_of_tabs(&tiny), [0, 0]);

    room.cluster.show(room.tabs[0], |profile| profile.hidden = true);
    let large = room.count(&[100_000], |_| {});
    assert!(matches!(room.bytes_of_tabs(&large)[..], [0, (1..)]));
}

#[test]
fn a_tab_that_freezes_or_closes_at_any_moment_costs_a_fraction_of_a_second() {
    let mut room = Room::new(3, 2, Permission::Manage);
    let tab = room.tabs[0];
    let mut counted_by_it = 0;
    for millis in 0..30 {
        let result = room.count(&[50_000], |cluster| {
            cluster.run_for(Duration::from_millis(millis));
            if millis % 2 == 0 { cluster.freeze(tab) } else { cluster.disconnect(tab) }
        });
        assert!(result.micros < 300_000, "{} µs after {millis} ms", result.micros);
        counted_by_it += usize::from(room.bytes_of_tabs(&result)[0] > 0);

        if millis % 2 == 0 {
            room.cluster.thaw(tab)
        } else {
            room.cluster.connect(tab)
        }
        room.cluster.run_for(Duration::from_secs(2));
    }
    assert!((1..30).contains(&counted_by_it), "{counted_by_it}");
}

#[test]
fn the_part_of_an_invited_tab_counts_only_if_a_server_finds_the_same() {
    let mut room = Room::new(1, 2, Permission::Contribute);
    room.cluster.liars.insert(room.tabs[0], FaultyCounter(0));
    let result = room.count(&[100_000], |_| {});
    assert!(matches!(room.bytes_of_tabs(&result)[..], [0, (1..)]));
}

#[test]
fn an_invited_tab_gets_no_part_of_a_private_text() {
    let mut room = Room::new(1, 1, Permission::Contribute);
    let text = room.add(&text_of_words(1, 100_000), Retention::Transient);
    let id = submit(&mut room.cluster, room.server, &[text], Mode::Words);
    result(&mut room.cluster, room.server, id);
    assert!(room.cluster.blocks_of(room.tabs[0]).is_empty());
}

#[test]
fn a_tab_that_stays_late_is_waited_for_less_and_less_often() {
    let mut room = Room::new(1, 1, Permission::Manage);
    let tab = room.tabs[0];
    let mut waits = Vec::new();
    for _ in 0..6 {
        let result = room.count(&[50_000], |cluster| cluster.freeze(tab));
        waits.push(result.micros >= 150_000);
        room.cluster.thaw(tab);
        room.cluster.run_for(Duration::from_millis(100));
    }
    assert_eq!(waits[..3], [true, true, false], "{waits:?}");

    room.cluster.run_for(Duration::from_secs(30));
    let result = room.count(&[50_000], |_| {});
    assert!(room.bytes_of_tabs(&result)[0] > 0);
}
