//! A member comes back with an old copy of its log, or with a part of it. Its cluster repairs that, and says so.

use super::keys::put;
use crate::api::What;
use crate::state_machine::Condition;
use crate::testing::Cluster;
use base::ids::NodeId;
use base::time::Duration;

/// Three servers with 20 keys. One that follows is down, and its disk has lost the end of its log.
fn with_a_short_log(seed: u64) -> (Cluster, NodeId) {
    let (mut cluster, _) = Cluster::of_servers(seed, 3);
    let (leader, victim) = (cluster.leader().expect("a leader"), cluster.follower());
    for number in 0..20 {
        cluster.ask(leader, put(&format!("key-{number}"), "value", Condition::Any)).expect("stored");
    }
    cluster.run_for(Duration::from_secs(1));
    cluster.crash(victim);
    cluster.edit_disk(victim, |disk| disk.entries.truncate(disk.entries.len() - 10));
    (cluster, victim)
}

fn is_said_by(cluster: &Cluster, node: NodeId, victim: NodeId) -> bool {
    let is_said = |what: &&What| matches!(what, What::EntriesLost { node, entries, .. } if *node == victim && *entries >= 10);
    cluster.told_by(node).iter().any(is_said)
}

#[test]
fn a_member_with_a_short_log_votes_again_when_it_has_everything() {
    for seed in 900..905 {
        let (mut cluster, victim) = with_a_short_log(seed);
        let leader = cluster.leader().expect("a leader");
        cluster.restart(victim);
        cluster.wait("it loses its vote", |cluster| !cluster.status(leader).membership.is_voter(victim));
        let asked = cluster.now;
        cluster.ask(leader, put("meanwhile", "value", Condition::Any)).expect("stored");
        assert!(cluster.now.since(asked) < Duration::from_millis(100), "no write waits for it");
        cluster.wait("three voters", |cluster| cluster.is_settled(3, 3));
        cluster.run_for(Duration::from_secs(1));
        assert_eq!(cluster.leader(), Some(leader), "nobody was elected");
        assert_eq!(cluster.node(victim).inspect().digest, cluster.node(leader).inspect().digest);
        for node in cluster.running().collect::<Vec<_>>() {
            assert!(is_said_by(&cluster, node, victim), "on the time line");
            assert_eq!(cluster.node(node).measures().lost_entries, 1);
            let view = cluster.node(node).cluster_view();
            let named: Vec<NodeId> = view
                .members
                .iter()
                .filter(|member| member.lost_entries.is_some())
                .map(|member| member.node)
                .collect();
            assert_eq!(named, [victim]);
            assert!(view.warning.is_some_and(|warning| warning.contains("log entries")));
        }
        cluster.skip(Duration::from_secs(24 * 60 * 60));
        cluster.run_for(Duration::from_secs(5));
        assert_eq!(cluster.node(victim).cluster_view().warning, None, "a day later");
    }
}

#[test]
fn members_that_only_were_away_have_lost_nothing() {
    let (mut cluster, nodes) = Cluster::of_servers(920, 3);
    for round in 0..12 {
        let node = nodes[round % nodes.len()];
        cluster.crash(node);
        cluster.wait("a leader", |cluster| cluster.leader().is_some());
        let leader = cluster.leader().expect("a leader");
        cluster.ask(leader, put("key", format!("{round}"), Condition::Any)).expect("stored");
        cluster.restart(node);
        cluster.wait("three voters", |cluster| cluster.is_settled(3, 3));
    }
    assert!(nodes.iter().all(|node| cluster.node(*node).measures().lost_entries == 0));
}
