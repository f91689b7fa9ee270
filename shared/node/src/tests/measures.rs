//! A node's metrics match the actual events.

use crate::api::Request;
use crate::state_machine::KeyChange;
use crate::testing::Cluster;
use crate::{Input, Measures};
use base::ids::{DocumentId, NodeId};
use base::time::Duration;

fn measures(cluster: &Cluster, node: NodeId) -> Measures {
    cluster.node(node).measures()
}

fn change() -> Request {
    Request::ChangeKey { change: KeyChange::put("k".parse().unwrap(), "v".into()) }
}

#[test]
fn every_member_counts_committed_events_and_a_restart_counts_none_twice() {
    let (mut cluster, nodes) = Cluster::of_servers(210, 3);
    let before = nodes.clone().into_iter().map(|node| measures(&cluster, node)).collect::<Vec<_>>();
    let changes = 20;
    for _ in 0..changes {
        cluster.ask(nodes[0], change()).expect("a healthy cluster");
    }
    cluster.run_for(Duration::from_secs(1));
    for (node, before) in nodes.iter().zip(before) {
        let now = measures(&cluster, *node);
        assert!(now.committed - before.committed >= changes && now.committed == now.applied, "{now:?}");
        assert_eq!((now.pending, now.failed, now.has_leader), (0, 0, true));
    }

    let follower = cluster.follower();
    cluster.crash(follower);
    cluster.restart(follower);
    cluster.wait("the follower again", |cluster| measures(cluster, follower).has_leader);
    let again = measures(&cluster, follower);
    assert!(again.applied < changes, "its disk had them: {again:?}");
    assert_eq!(again.leader_changes, 1, "the first that it hears of in this run");
}

#[test]
fn a_leader_change_is_counted_once_and_a_lost_connection_not_at_all() {
    let (mut cluster, _) = Cluster::of_servers(211, 3);
    let witness = cluster.follower();
    let before = measures(&cluster, witness).leader_changes;
    cluster.disconnect(witness);
    cluster.run_for(Duration::from_millis(100));
    cluster.connect(witness);
    cluster.run_for(Duration::from_secs(1));
    assert_eq!(measures(&cluster, witness).leader_changes, before);
    let former = cluster.leader().expect("a leader");
    cluster.crash(former);
    cluster.wait("another", |cluster| cluster.leader().is_some_and(|leader| leader != former));
    cluster.run_for(Duration::from_secs(1));
    let elections = cluster.status(witness).term;
    assert_eq!(measures(&cluster, witness).leader_changes, before + 1, "{elections}");
}

#[test]
fn the_leader_times_only_connected_voters() {
    let (mut cluster, _) = Cluster::of_servers(212, 3);
    let (leader, away) = (cluster.leader().expect("a leader"), cluster.follower());
    cluster.run_for(Duration::from_secs(1));
    let before = measures(&cluster, leader).round_trips;
    assert!(before.count() >= 20, "two voters, and a heartbeat every 60 ms: {before:?}");
    cluster.crash(away);
    cluster.run_for(Duration::from_secs(2));
    cluster.restart(away);
    cluster.run_for(Duration::from_secs(1));
    let after = measures(&cluster, leader).round_trips;
    assert!(after.count() > before.count());
    assert!(after.sum() < Duration::from_secs(1), "nobody waited for two seconds: {after:?}");
    assert_eq!(measures(&cluster, away).round_trips.count(), 0);
}

#[test]
fn abandoned_changes_count_as_failed_and_refused_ones_do_not() {
    let (mut cluster, nodes) = Cluster::of_servers(213, 3);
    let survivor = cluster.follower();
    let unknown = DocumentId::from_bytes([9; 10]);
    cluster.ask(survivor, Request::DeleteDocument { document: unknown }).expect_err("there is none");
    assert_eq!(measures(&cluster, survivor).failed, 0);
    for node in nodes.into_iter().filter(|node| *node != survivor) {
        cluster.crash(node);
    }
    let patient = cluster.request(survivor, change());
    let impatient = cluster.request(survivor, change());
    cluster.run_for(Duration::from_secs(1));
    let without = measures(&cluster, survivor);
    assert_eq!((without.has_leader, without.pending, without.failed), (false, 2, 0));
    assert!(without.quorum.online * 2 < without.quorum.voters, "{without:?}");
    cluster.handle(survivor, Input::Abandoned { id: impatient });
    assert_eq!(measures(&cluster, survivor).failed, 1);
    cluster.wait("the end of time_max", |cluster| cluster.is_answered(patient));
    let given_up = measures(&cluster, survivor);
    assert_eq!((given_up.pending, given_up.failed), (0, 2));
}
