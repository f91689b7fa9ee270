//! Followers whose disk loses acknowledged entries. See also bug 24 in `bugs`; `storms` checks for false positives.

use crate::kit::*;
use base::ids::NodeId;
use raft::*;

/// Three members whose logs have `commands` entries of clients, and one follower that is down.
fn with_one_down(commands: usize) -> (Cluster, NodeId, NodeId, NodeId) {
    let mut cluster = Cluster::new(3);
    let leader = cluster.elect();
    let [follower, other] = cluster.followers()[..] else { panic!("two follow") };
    (0..commands).for_each(|number| cluster.commit(&format!("{number}")));
    cluster.crash(follower);
    (cluster, leader, follower, other)
}

fn loss(cluster: &Cluster, leader: NodeId, peer: NodeId) -> Option<Loss> {
    cluster.status(leader).peers[&peer].loss
}

#[test]
fn lost_entries_are_reported_until_they_are_restored() {
    let (mut cluster, leader, follower, _) = with_one_down(20);
    let before = cluster.status(leader).last.index;
    cluster.nodes.get_mut(&follower).unwrap().disk.entries.truncate(8);
    cluster.restart(follower);
    cluster.run_until("the loss is noticed", |cluster| loss(cluster, leader, follower).is_some());
    let found = loss(&cluster, leader, follower).unwrap();
    assert_eq!((found.acknowledged, found.kept), (before, Index::new(8)));
    assert_eq!(
        cluster.with(leader, |raft, now| raft.transfer(now, follower)),
        Err(TransferError::CannotWin(follower))
    );
    cluster.run_until("it is restored", |cluster| loss(cluster, leader, follower).is_none());
    assert_eq!(cluster.status(leader).peers[&follower].matched, before);
    cluster.run_until("it knows what is committed", |cluster| cluster.has_applied(follower, "19"));
    assert_eq!(cluster.leader(), Some(leader), "nobody else was disturbed");
}

/// The follower's earlier acknowledgements are void, so a leader that needs it for a quorum waits until it catches up.
#[test]
fn until_then_it_counts_neither_for_commits_nor_for_reads() {
    let (mut cluster, leader, follower, other) = with_one_down(20);
    cluster.nodes.get_mut(&follower).unwrap().disk.entries.truncate(8);
    cluster.restart(follower);
    cluster.run_until("the loss is noticed", |cluster| loss(cluster, leader, follower).is_some());
    cluster.network.isolate(other, [leader, follower]);
    let commit = cluster.status(leader).commit;
    let token = ReadToken(1);
    cluster.checker.asked(token);
    cluster.with(leader, |raft, now| raft.read(now, token));
    cluster.propose(leader, "waits").unwrap();
    while loss(&cluster, leader, follower).is_some() {
        assert_eq!(cluster.status(leader).commit, commit);
        assert!(cluster.nodes[&leader].reads.is_empty());
        cluster.arrive_next();
    }
    cluster.run_until("both go on", |cluster| {
        cluster.has_applied(leader, "waits") && !cluster.nodes[&leader].reads.is_empty()
    });
}

/// The restored log extends past the acknowledged index, but its tail has since been replaced and must not be
/// committed.
#[test]
fn a_copy_from_before_its_end_was_replaced_commits_nothing_of_it() {
    let disks = [1, 2, 3].map(|number| (number, disk(&[1, 2, 3], &[1, 1, 3], 3)));
    let mut cluster = Cluster::from_disks(Config::default(), disks);
    cluster.crash(n(3));
    cluster.campaign(n(1));
    cluster.restart(n(3));
    cluster.run_until("everybody has its entry", |cluster| cluster.status(n(3)).commit.get() == 4);
    cluster.crash(n(3));
    let term = cluster.nodes[&n(3)].disk.hard_state;
    let copy = disk(&[1, 2, 3], &[1, 1, 2, 2, 2, 2], 2);
    cluster.nodes.get_mut(&n(3)).unwrap().disk = Stored { hard_state: term, ..copy };
    cluster.restart(n(3));
    cluster.run_until("the loss is noticed", |cluster| loss(cluster, n(1), n(3)).is_some());
    assert_eq!(loss(&cluster, n(1), n(3)).unwrap().kept, Index::new(2));
    cluster.commit("after");
    assert_eq!(cluster.applied(n(3)), cluster.applied(n(1)));
}

/// A healthy follower restarts unnoticed, and still learns the commit index from an idle leader.
#[test]
fn an_unnoticed_restart_is_not_reported_as_a_loss() {
    let (mut cluster, leader, follower, _) = with_one_down(3);
    cluster.restart(follower);
    cluster.run_until("it knows what is committed", |cluster| {
        assert_eq!(loss(cluster, leader, follower), None);
        cluster.has_applied(follower, "2")
    });
}

/// A delayed rejection triggers one log check. Duplicate responses to that check are ignored.
#[test]
fn late_rejections_and_duplicate_answers_are_not_reported_as_a_loss() {
    let mut cluster = Cluster::new(3);
    let leader = cluster.elect();
    let follower = cluster.followers()[0];
    ["one", "two", "three"].into_iter().for_each(|command| cluster.commit(command));
    cluster.settle();
    let term = cluster.status(leader).term;
    let refused = |previous, hint| Message::AppendResponse {
        term,
        outcome: AppendOutcome::Rejected { previous, hint },
    };
    cluster.step(leader, follower, refused(Index::new(4), Position::new(1, 1))).unwrap();
    // A response to a check that was never started is ignored.
    for number in [1 << 62, (1 << 62) + 1_000] {
        cluster.step(leader, follower, refused(Index::new(number), Position::new(1, 1))).unwrap();
        assert_eq!(loss(&cluster, leader, follower), None);
    }
    cluster.settle();
    assert_eq!(loss(&cluster, leader, follower), None);
    let answer = refused(Index::new((1 << 62) + 1), Position::new(1, 1));
    cluster.step(leader, follower, answer).unwrap();
    assert_eq!(loss(&cluster, leader, follower), None, "it was answered before");
}
