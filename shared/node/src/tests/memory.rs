//! Diskless members are learners and workers. They vote and hold replicas only if no member has a disk.

use super::autopilot::plan_with;
use super::requests::add_document;
use super::stories::{assert_exact, result, submit, text_of_words, upload};
use crate::api::{Reply, Request, What};
use crate::testing::Cluster;
use crate::{BlockName, NodeConfig};
use base::ids::{Hash, Kind, NodeId};
use base::time::Duration;
use words::Mode;

/// A tab that has its log and blocks in memory.
fn start_in_memory(cluster: &mut Cluster) -> NodeId {
    let node = cluster.start(Kind::Tab);
    cluster.show(node, |profile| profile.durable = false);
    node
}

fn wait_for_voters(cluster: &mut Cluster, expected: &[NodeId]) {
    cluster.wait("these to vote and no others", |cluster| {
        cluster.leader().is_some_and(|leader| {
            let status = cluster.status(leader);
            status.is_settled() && status.membership.voters.iter().eq(expected)
        })
    });
}

fn memory_votes_only_where_nobody_has_a_disk(config: NodeConfig) {
    let table = [
        ("M+L M+l M+l", "M+v M+v M+v"),
        ("M+L M+v M~v M+l", ""),
        ("M+L M+v M5v M+l", "M+v M+v M5l M+v"),
        // One or more members with a disk have joined.
        ("M+L S*l", ""),
        ("M+L S+l", "M+l S+v"),
        ("M+L T+l", "M+l T+v"),
        ("M+L M+v M+v S+l", "M+l M+l M+l S+v"),
        ("M+L M+v M+v S+l T+l S+l", "M+l M+l M+l S+v T+v S+v"),
        // Members with a disk are online, or were.
        ("S+L M+l M+l M+l M+l", ""),
        ("S+L T+l M+l T+l M+l", "S+v T+v M+l T+v M+l"),
        ("S+L S+v S5v M+l M+l", ""),
        // Earlier programs let both vote.
        ("S+L M+v M+v", "S+v M+l M+l"),
        ("S+L S+v S5v M+v M+v", "S+v S+v S5v M+l M+l"),
        ("M+L M+v M+v M+v S5v M+l", ""),
    ];
    for (before, after) in table {
        assert_eq!(plan_with(&config, before, &[]), after, "after {before}");
    }
    assert_eq!(plan_with(&config, "M+L M+v S5v M+l", &[2]), "M+v M+v S5. M+v", "it will not be back");
}

/// A diskless tab founds the room. Its acknowledged writes become durable once a server joins.
fn a_server_takes_over_what_was_in_memory(config: NodeConfig) {
    let mut cluster = Cluster::new(500);
    cluster.config = config;
    let founder = start_in_memory(&mut cluster);
    wait_for_voters(&mut cluster, &[founder]);
    let text = text_of_words(500, 20_000);
    let document = upload(&mut cluster, founder, &text);
    let tabs = [founder, start_in_memory(&mut cluster), start_in_memory(&mut cluster)];
    cluster.wait("three tabs to vote", |cluster| cluster.is_settled(3, 3));
    let server = cluster.start(Kind::Server);
    wait_for_voters(&mut cluster, &[server]);
    cluster.wait("the text on the disk", |cluster| {
        let blocks = cluster.blocks_of(server);
        document.blocks.iter().all(|block| blocks.contains_key(&BlockName::Content(block.hash)))
    });
    for tab in tabs {
        cluster.crash(tab);
    }
    let job = submit(&mut cluster, server, &[document.id], Mode::Unicode);
    let result = result(&mut cluster, server, job);
    assert_exact(&mut cluster, server, &result, Mode::Unicode, &[&text]);
}

/// Three servers on one machine: a tab elsewhere would be the better place for a copy, if it had a disk.
fn a_text_is_on_disks_before_it_is_acknowledged(config: NodeConfig) {
    let (mut cluster, servers) = Cluster::of_servers_with(config, 501, 3);
    for server in &servers {
        cluster.show(*server, |profile| profile.domain = 1);
    }
    let tabs: Vec<NodeId> = (0..4).map(|_| start_in_memory(&mut cluster)).collect();
    cluster.wait("the tabs to be members", |cluster| cluster.is_settled(3, 7));
    for (seed, at) in (0..).zip([servers[0], tabs[0]]) {
        let document = upload(&mut cluster, at, &text_of_words(seed, 5_000));
        for block in document.blocks {
            let holds =
                |server: &&NodeId| cluster.blocks_of(**server).contains_key(&BlockName::Content(block.hash));
            assert_eq!(servers.iter().filter(holds).count(), 3, "{:?}", block.hash);
        }
    }
    // A tab's results are replicated to disks too.
    let text = text_of_words(9, 5_000);
    let document = upload(&mut cluster, tabs[1], &text);
    let job = submit(&mut cluster, tabs[1], &[document.id], Mode::Unicode);
    let table = result(&mut cluster, tabs[1], job).table;
    let on_disks = |hash: Hash| {
        servers.iter().all(|server| cluster.blocks_of(*server).contains_key(&BlockName::Content(hash)))
    };
    assert!(table.iter().all(|block| on_disks(block.hash)));
}

#[test]
fn a_diskless_member_neither_votes_nor_stores_if_others_have_disks() {
    memory_votes_only_where_nobody_has_a_disk(NodeConfig::default());
    a_server_takes_over_what_was_in_memory(NodeConfig::default());
    a_text_is_on_disks_before_it_is_acknowledged(NodeConfig::default());
}

/// While the only server is offline nothing is committed, and it resumes where it stopped.
#[test]
fn memory_does_not_take_the_place_of_a_disk_that_is_away() {
    let (mut cluster, servers) = Cluster::of_servers(502, 1);
    let tabs: Vec<NodeId> = (0..4).map(|_| start_in_memory(&mut cluster)).collect();
    cluster.wait("the tabs to be members", |cluster| cluster.is_settled(1, 5));
    let write = add_document(&mut cluster, tabs[0], "kept");
    cluster.wait("an answer", |cluster| cluster.is_answered(write));
    cluster.crash(servers[0]);
    cluster.run_for(Duration::from_secs(60));
    assert_eq!(cluster.leader(), None);
    for tab in tabs {
        cluster.crash(tab);
    }
    cluster.restart(servers[0]);
    cluster.wait("a leader", |cluster| cluster.leader().is_some());
    let Ok(Reply::Documents(documents)) = cluster.ask(servers[0], Request::ListDocuments) else {
        panic!("an answer")
    };
    assert_eq!(documents.len(), 1);
}

/// A new leader has never seen the former one, which may have a disk like itself: three voters do not become one.
#[test]
fn tabs_with_a_disk_keep_their_votes_when_their_leader_leaves() {
    let mut cluster = Cluster::new(503);
    for _ in 0..3 {
        cluster.start(Kind::Tab);
    }
    cluster.wait("three voters", |cluster| cluster.is_settled(3, 3));
    let former = cluster.leader().expect("a leader");
    cluster.crash(former);
    cluster.run_for(Duration::from_secs(40));
    let leader = cluster.leader().expect("two of three are there");
    assert_eq!(cluster.status(leader).membership.voters.len(), 3);
}

/// A tab that returns without its state is a new member, and the old one is removed.
#[test]
fn a_diskless_member_returns_with_a_new_id() {
    let (mut cluster, _) = Cluster::of_servers(504, 1);
    let tab = start_in_memory(&mut cluster);
    cluster.wait("the tab to be a member", |cluster| cluster.is_settled(1, 2));
    cluster.crash(tab);
    let again = start_in_memory(&mut cluster);
    cluster.run_for(Duration::from_secs(40));
    let membership = &cluster.status(again).membership;
    assert!(membership.contains(again) && !membership.contains(tab));
}

#[cfg(feature = "mutations")]
#[test]
fn each_rule_is_missed() {
    use crate::Mutation::{MemoryKeeps, MemoryVotes};
    let stories: [(fn(NodeConfig), _); 3] = [
        (memory_votes_only_where_nobody_has_a_disk, MemoryVotes),
        (a_server_takes_over_what_was_in_memory, MemoryVotes),
        (a_text_is_on_disks_before_it_is_acknowledged, MemoryKeeps),
    ];
    for (story, rule) in stories {
        let config = NodeConfig { mutation: Some(rule), ..NodeConfig::default() };
        assert!(std::panic::catch_unwind(|| story(config)).is_err(), "passed with {rule:?}");
    }
}

/// Closes tabs for good: what they had is lost, and they do not come back.
fn close(cluster: &mut Cluster, tabs: &[NodeId]) {
    for tab in tabs {
        cluster.crash(*tab);
    }
}

/// Of two phones the first one leaves, which had the only vote.
#[test]
fn a_diskless_survivor_takes_over_with_all_acknowledged_writes() {
    let mut cluster = Cluster::new(505);
    let founder = start_in_memory(&mut cluster);
    wait_for_voters(&mut cluster, &[founder]);
    let second = start_in_memory(&mut cluster);
    cluster.wait("the second one to be a member", |cluster| cluster.is_settled(1, 2));
    cluster.run_for(Duration::from_secs(3));
    let text = text_of_words(505, 20_000);
    let document = upload(&mut cluster, founder, &text);
    let kept = add_document(&mut cluster, founder, "the last one");
    cluster.wait("an answer", |cluster| cluster.is_answered(kept));
    close(&mut cluster, &[founder]);
    cluster.run_for(Duration::from_secs(5));
    let remedy = cluster.node(second).cluster_view().remedy.expect("there is trouble");
    assert!(remedy.contains("the remaining members continue"), "{remedy}");
    wait_for_voters(&mut cluster, &[second]);
    let Ok(Reply::Documents(documents)) = cluster.ask(second, Request::ListDocuments) else {
        panic!("an answer")
    };
    assert_eq!(documents.len(), 2);
    let job = submit(&mut cluster, second, &[document.id], Mode::Unicode);
    let result = result(&mut cluster, second, job);
    assert_exact(&mut cluster, second, &result, Mode::Unicode, &[&text]);
}

/// Two of three voters among five tabs close at once. The others' texts survive the takeover, and a server that connects
/// in the meantime is admitted.
#[test]
fn all_diskless_survivors_follow_one_of_them() {
    let mut cluster = Cluster::new(506);
    let tabs: Vec<NodeId> = (0..5).map(|_| start_in_memory(&mut cluster)).collect();
    cluster.wait("all to be members", |cluster| cluster.is_settled(5, 5));
    let text = text_of_words(506, 20_000);
    let document = upload(&mut cluster, tabs[0], &text);
    cluster.run_for(Duration::from_secs(1));
    close(&mut cluster, &tabs[..3]);
    let server = cluster.start(Kind::Server);
    cluster.run_for(Duration::from_secs(20));
    assert_eq!(cluster.leader(), None, "the others may be on their way back");
    wait_for_voters(&mut cluster, &[server]);
    let told = cluster.told_by(tabs[3]).into_iter().filter(|what| matches!(what, What::FoundedAnew { .. }));
    assert_eq!(told.count(), 1);
    let holds = |node: NodeId, cluster: &Cluster| {
        let blocks = cluster.blocks_of(node);
        document.blocks.iter().all(|block| blocks.contains_key(&BlockName::Content(block.hash)))
    };
    if holds(tabs[3], &cluster) || holds(tabs[4], &cluster) {
        let job = submit(&mut cluster, server, &[document.id], Mode::Unicode);
        let result = result(&mut cluster, server, job);
        assert_exact(&mut cluster, server, &result, Mode::Unicode, &[&text]);
    }
}

/// The new founder is closed too, before it has replicated anything.
#[test]
fn the_former_state_is_kept_until_the_successor_has_it() {
    let mut cluster = Cluster::new(508);
    let tabs: Vec<NodeId> = (0..5).map(|_| start_in_memory(&mut cluster)).collect();
    cluster.wait("all to be members", |cluster| cluster.is_settled(5, 5));
    let kept = add_document(&mut cluster, tabs[0], "kept");
    cluster.wait("an answer", |cluster| cluster.is_answered(kept));
    cluster.run_for(Duration::from_secs(1));
    close(&mut cluster, &tabs[..3]);
    let former = cluster.node(tabs[3]).cluster();
    let follows = |cluster: &Cluster, tab: NodeId| cluster.node(tab).cluster() != former;
    cluster.wait("a successor", |cluster| tabs[3..].iter().any(|tab| follows(cluster, *tab)));
    let founded = |what: &&What| matches!(what, What::FoundedAnew { .. });
    let by = tabs[3..].iter().find_map(|tab| match cluster.told_by(*tab).into_iter().find(founded)? {
        What::FoundedAnew { node, .. } => Some(*node),
        _ => None,
    });
    let (by, left) = match by.expect("somebody") {
        by if by == tabs[3] => (by, tabs[4]),
        by => (by, tabs[3]),
    };
    cluster.link = Box::new(|_, _| false);
    cluster.run_for(Duration::from_millis(10));
    close(&mut cluster, &[by]);
    cluster.link = Box::new(|_, _| true);
    wait_for_voters(&mut cluster, &[left]);
    let Ok(Reply::Documents(documents)) = cluster.ask(left, Request::ListDocuments) else {
        panic!("an answer")
    };
    assert_eq!(documents.len(), 1);
}

/// Broken connections do not count as lost voters, however long they last.
#[test]
fn voters_that_have_a_disk_are_waited_for() {
    let mut cluster = Cluster::new(507);
    let tabs: Vec<NodeId> = (0..3).map(|_| cluster.start(Kind::Tab)).collect();
    cluster.wait("three voters", |cluster| cluster.is_settled(3, 3));
    let before = cluster.node(tabs[0]).cluster();
    close(&mut cluster, &tabs[1..]);
    cluster.run_for(Duration::from_secs(120));
    assert_eq!((cluster.leader(), cluster.node(tabs[0]).cluster()), (None, before));
}
