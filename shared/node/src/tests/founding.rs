//! Clusters that begin with the state of another.

use super::requests::add_document;
use crate::api::{Consistency, Reply, Request};
use crate::founding::{RecoveredState, founder};
use crate::state_machine::KeyChange;
use crate::testing::Cluster;
use crate::{NodeConfig, PersistOp};
use base::ids::{Kind, NodeId};
use base::time::Duration;

fn put(cluster: &mut Cluster, node: NodeId, value: &'static str) -> u64 {
    let change = KeyChange::put("k".parse().unwrap(), value.into());
    let Ok(Reply::KeyPut { version, .. }) = cluster.ask(node, Request::ChangeKey { change }) else {
        panic!("{value} was not put")
    };
    version.get()
}

fn get(cluster: &mut Cluster, node: NodeId) -> Option<bytes::Bytes> {
    let request = Request::GetKey { key: "k".parse().unwrap(), consistency: Consistency::Linearizable };
    match cluster.ask(node, request) {
        Ok(Reply::Key(view)) => view.value,
        other => panic!("{other:?}"),
    }
}

#[test]
fn one_survivor_recovers_the_cluster_and_others_join_it() {
    let (mut cluster, nodes) = Cluster::of_servers(901, 3);
    let survivor = nodes[0];
    let version = put(&mut cluster, survivor, "before");
    let document = add_document(&mut cluster, survivor, "a text");
    cluster.wait("a document", |cluster| cluster.is_answered(document));
    let terms = cluster.status(survivor).term;
    nodes.iter().for_each(|node| cluster.crash(*node));

    cluster.edit_disk(survivor, |disk| {
        let RecoveredState { machine, last, membership } = RecoveredState::read(disk).unwrap();
        assert_eq!(membership.all_voters(), nodes.iter().copied().collect());
        let [PersistOp::Cluster(_), raft @ ..] =
            founder(survivor, base::ids::ClusterId::from_bytes([9; 10]), machine, last)
        else {
            panic!("the cluster comes first")
        };
        for operation in raft {
            let PersistOp::Raft(operation) = operation else { panic!("{operation:?}") };
            disk.apply(operation);
        }
    });
    cluster.restart(survivor);
    cluster.wait("a leader", |cluster| cluster.leader() == Some(survivor));
    assert!(cluster.status(survivor).term > terms, "nobody voted in this term before");
    assert_eq!(get(&mut cluster, survivor), Some("before".into()));
    assert_eq!(cluster.node(survivor).state().documents.len(), 1);

    let joining = [Kind::Server, Kind::Tab].map(|kind| cluster.start(kind));
    cluster.wait("three voters", |cluster| cluster.is_settled(3, 3));
    assert!(put(&mut cluster, joining[0], "after") > version + base::limits::VERSIONS_SKIPPED);
    cluster.crash(survivor);
    cluster.wait("another leader", |cluster| cluster.leader().is_some_and(|leader| leader != survivor));
    assert_eq!(get(&mut cluster, joining[1]), Some("after".into()));
}

#[test]
fn the_whole_state_is_as_it_was_after_the_last_acknowledged_change() {
    let (mut cluster, nodes) = Cluster::of_servers(902, 3);
    let follower = cluster.follower();
    put(&mut cluster, nodes[0], "acknowledged");
    let Ok(Reply::State { applied, snapshot }) = cluster.ask(follower, Request::TakeState) else {
        panic!("no state")
    };
    let machine = crate::state_machine::StateMachine::restore(&snapshot).unwrap();
    let entry = machine.state().keys.get(&"k".parse().unwrap(), machine.state().now).cloned();
    assert_eq!(entry.map(|entry| entry.value), Some("acknowledged".into()));
    let seen = cluster.node(follower).inspect();
    assert_eq!((applied, machine.digest()), (seen.applied, seen.digest));
}

/// The room may still be given to another cluster, and with it everything that was acknowledged.
fn nothing_is_stored_before_the_room_is_reserved(config: NodeConfig) {
    let (mut cluster, nodes) = Cluster::of_servers_with(config, 903, 3);
    cluster.withhold_room(true);
    let changes = nodes.iter().map(|node| {
        let change = KeyChange::put("k".parse().unwrap(), "early".into());
        (*node, Request::ChangeKey { change })
    });
    let changes: Vec<_> = changes.map(|(node, change)| cluster.request(node, change)).collect();
    cluster.run_for(Duration::from_secs(3));
    assert!(nodes.iter().all(|node| cluster.node(*node).state().is_unused()));
    cluster.withhold_room(false);
    for change in changes {
        cluster.wait("an answer", |cluster| cluster.is_answered(change));
        assert!(cluster.reply(change).expect("waited for").is_ok());
    }
}

#[test]
fn a_leader_has_the_room_reserved_before_it_stores_anything() {
    nothing_is_stored_before_the_room_is_reserved(NodeConfig::default());
}

#[cfg(feature = "mutations")]
#[test]
fn storing_without_a_reservation_is_detected() {
    let mutation = Some(crate::Mutation::StoresUnreserved);
    let config = NodeConfig { mutation, ..NodeConfig::default() };
    assert!(std::panic::catch_unwind(|| nothing_is_stored_before_the_room_is_reserved(config)).is_err());
}

#[test]
fn the_only_member_of_an_unused_cluster_joins_another_and_stays_there() {
    let (mut cluster, nodes) = Cluster::of_servers(904, 3);
    put(&mut cluster, nodes[0], "kept");
    let unused = cluster.start_elsewhere(Kind::Server);
    cluster.connect(unused);
    cluster.wait("four members", |cluster| cluster.is_settled(3, 4));
    assert_eq!(cluster.node(unused).cluster(), cluster.node(nodes[0]).cluster());
    assert_eq!(get(&mut cluster, unused), Some("kept".into()));

    cluster.crash(unused);
    cluster.restart(unused);
    cluster.wait("four members again", |cluster| cluster.is_settled(3, 4));
    assert_eq!(get(&mut cluster, unused), Some("kept".into()));
    // It may vote there, too.
    cluster.crash(nodes[0]);
    cluster.wait("its vote", |cluster| {
        cluster.leader().is_some_and(|leader| cluster.status(leader).membership.is_voter(unused))
    });
    put(&mut cluster, unused, "changed");
}

#[test]
fn a_founder_that_loses_its_room_before_its_first_write_joins_the_other_cluster() {
    let (mut cluster, nodes) = Cluster::of_servers(910, 3);
    put(&mut cluster, nodes[0], "kept");
    let founder = cluster.start_elsewhere_with(Kind::Server, |cluster, node| {
        cluster.hang_disk(node);
        cluster.wait("a cluster of its own", |cluster| cluster.node(node).cluster().is_some());
    });
    cluster.connect(founder);
    cluster.run_for(Duration::from_millis(100));

    cluster.heal_disk(founder);
    cluster.wait("four members", |cluster| cluster.is_settled(3, 4));
    assert_eq!(get(&mut cluster, founder), Some("kept".into()));
}
