//! Voter selection and availability when members fail or restart, in sequence or together.

use super::requests::add_document;
use crate::NodeConfig;
use crate::api::{Reply, Request};
use crate::testing::Cluster;
use base::ids::{Kind, NodeId};
use base::time::Duration;

/// Steps through `duration`, checking every member's active voters at each step.
fn live(cluster: &mut Cluster, duration: Duration) {
    let until = cluster.now + duration;
    while cluster.now < until {
        cluster.run_for(Duration::from_millis(20));
        for node in cluster.running() {
            let voters = cluster.status(node).membership.voters.len();
            assert!(voters >= 3, "{voters} voters are left");
        }
    }
}

/// Bug 22, first half: autopilots that follow every loss go from five to three to one, and then a single loss is the end.
pub fn a_cluster_that_loses_one_after_the_other_never_has_fewer_than_three_voters(config: NodeConfig) {
    for seed in 400..404 {
        let (mut cluster, _) = Cluster::of_servers_with(config.clone(), seed, 5);
        let mut dead = Vec::new();
        for expected in [3, 3, 3] {
            let victim = cluster.follower();
            cluster.crash(victim);
            dead.push(victim);
            live(&mut cluster, Duration::from_secs(40));
            let leader = cluster.leader().expect("a majority of the voters is there");
            let voters = &cluster.status(leader).membership.voters;
            assert_eq!(voters.len(), expected, "after {} losses", dead.len());
            cluster.ask(leader, Request::ListDocuments).expect("it goes on");
        }
        // Two of three voters are online; the next failure loses the quorum.
        let last = cluster.follower();
        cluster.crash(last);
        live(&mut cluster, Duration::from_secs(40));
        assert_eq!(cluster.leader(), None);
        cluster.restart(last);
        cluster.wait("the cluster again", |cluster| cluster.leader().is_some());
        for node in dead {
            cluster.restart(node);
        }
        cluster.wait("everybody", |cluster| cluster.is_settled(5, 5));
    }
}

#[test]
fn five_survive_losing_two_at_once_and_prune_no_more_than_two() {
    let (mut cluster, nodes) = Cluster::of_servers(410, 5);
    let leader = cluster.leader().expect("a leader");
    let victims: Vec<NodeId> = nodes.into_iter().filter(|node| *node != leader).take(2).collect();
    for victim in &victims {
        cluster.crash(*victim);
    }
    live(&mut cluster, Duration::from_secs(40));
    let leader = cluster.leader().expect("three of five");
    assert_eq!(cluster.status(leader).membership.voters.len(), 3);
    for victim in victims {
        cluster.restart(victim);
    }
    cluster.wait("all five", |cluster| cluster.is_settled(5, 5));
}

/// Bug 22, second half: a rolling restart, in which never more than one is away, must not lose the cluster.
#[test]
fn a_rolling_restart_of_five_keeps_the_cluster_whatever_its_pace() {
    let millis = Duration::from_millis;
    // Downtime and uptime per member: below and above the timeouts for voters and learners, and no uptime at all.
    let paces = [
        (millis(50), millis(50)),
        (millis(500), millis(10)),
        (millis(2_900), millis(100)),
        (millis(3_300), millis(100)),
        (millis(3_300), millis(5_000)),
        (millis(35_000), millis(500)),
    ];
    for (seed, (away, back)) in (420..).zip(paces) {
        let (mut cluster, nodes) = Cluster::of_servers(seed, 5);
        let mut names = Vec::new();
        for node in &nodes {
            cluster.crash(*node);
            live(&mut cluster, away);
            let asked = *nodes.iter().find(|other| *other != node).expect("five");
            let name = format!("{node:?}");
            let write = add_document(&mut cluster, asked, &name);
            cluster.wait("an answer", |cluster| cluster.is_answered(write));
            cluster.reply(write).expect("answered").unwrap_or_else(|error| panic!("{away:?}: {error:?}"));
            names.push(name);
            cluster.restart(*node);
            live(&mut cluster, back);
        }
        cluster.wait("everybody", |cluster| cluster.is_settled(5, 5));
        let Ok(Reply::Documents(documents)) = cluster.ask(nodes[0], Request::ListDocuments) else {
            panic!("an answer")
        };
        assert!(names.iter().all(|name| documents.iter().any(|document| document.name == *name)));
    }
}

/// Bug 21: a node that lost its disk but kept its id could found a second cluster, or vote twice in a term. It must
/// return with a new id, and even with the old one it cannot form a quorum alone.
#[test]
fn a_wiped_node_is_not_its_own_quorum_and_rejoins_as_a_new_member() {
    let (mut cluster, nodes) = Cluster::of_servers(430, 3);
    let victim = cluster.follower();
    let leader = cluster.leader().expect("a leader");
    let write = add_document(&mut cluster, leader, "kept");
    cluster.wait("an answer", |cluster| cluster.is_answered(write));
    cluster.crash(victim);
    cluster.wipe(victim);
    let fresh = cluster.start(Kind::Server);
    assert_ne!(fresh, victim);
    cluster.wait("the new one to vote", |cluster| {
        let leader = cluster.leader().expect("a leader");
        let membership = &cluster.status(leader).membership;
        membership.is_voter(fresh) && !membership.is_voter(victim) && membership.voters.len() == 3
    });
    let Ok(Reply::Documents(documents)) = cluster.ask(fresh, Request::ListDocuments) else {
        panic!("an answer")
    };
    assert_eq!(documents.len(), 1);

    // With its old id, an empty disk and no other member online.
    for node in nodes.into_iter().chain([fresh]).filter(|node| *node != victim) {
        cluster.crash(node);
    }
    cluster.restart(victim);
    cluster.run_for(Duration::from_secs(10));
    assert!(!cluster.status(victim).is_leader());
    assert!(cluster.status(victim).membership.voters.is_empty());
}
