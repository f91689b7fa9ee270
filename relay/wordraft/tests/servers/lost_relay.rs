//! The relay's process or machine goes, and the other members go on.

use crate::kit::{self, TIMEOUT, TestRelay};
use base::ids::NodeId;
use node::api::{ClusterView, Consistency, Event, Happening, Reply, Request, What};
use node::state_machine::KeyChange;
use server::driver::{NodeHandle, NodeOptions, RelayAddress, start_node};
use server::host;
use std::path::Path;
use tempfile::TempDir;
use testkit::{Http, until};

async fn member(relay: &RelayAddress, name: &str) -> (NodeHandle, TempDir) {
    let directory = tempfile::tempdir().unwrap();
    (start_in(directory.path(), relay, name).await, directory)
}

async fn start_in(folder: &Path, relay: &RelayAddress, name: &str) -> NodeHandle {
    let options = NodeOptions {
        relay: relay.clone(),
        domain: None,
        data: Some(folder.to_owned()),
        name: Some(name.to_owned()),
        http: None,
        threads: Some(1),
        record: None,
        voter: true,
        config: kit::config(),
    };
    start_node(options).await.unwrap()
}

async fn view(node: &NodeHandle) -> ClusterView {
    match node.request(Request::Cluster).await {
        Ok(Reply::Cluster(view)) => *view,
        other => panic!("{other:?}"),
    }
}

/// A relay with a node, and two more members; all three vote.
async fn three_voters() -> (TestRelay, [(NodeHandle, TempDir); 2]) {
    let relay = TestRelay::start(1).await;
    let others = [member(&relay.address(), "Cellar").await, member(&relay.address(), "Attic").await];
    until("three voters", TIMEOUT, async || {
        let view = view(&relay.relay.nodes[0]).await;
        if view.quorum.voters == 3 && view.quorum.online == 3 { Ok(()) } else { Err(view.quorum) }
    })
    .await;
    (relay, others)
}

/// The value of the key, once this node can tell.
async fn wait_for_value(node: &NodeHandle) -> String {
    until("the value", TIMEOUT, async || {
        let key = "colour".parse().unwrap();
        match node.request(Request::GetKey { key, consistency: Consistency::Linearizable }).await {
            Ok(Reply::Key(view)) => view.value.ok_or("there is no such key".to_owned()),
            other => Err(format!("{other:?}")),
        }
    })
    .await
    .escape_ascii()
    .to_string()
}

#[tokio::test]
async fn a_new_relay_gives_its_room_to_members_that_have_data() {
    let (relay, others) = three_voters().await;
    let change = KeyChange::put("colour".parse().unwrap(), "red".into());
    others[0].0.request(Request::ChangeKey { change }).await.unwrap();
    let address = relay.relay.addr;
    relay.relay.shutdown().await;
    drop(relay.directory);

    let home = tempfile::tempdir().unwrap();
    let options = |nodes| {
        let mut options = kit::options(nodes, home.path());
        options.listen = address;
        options
    };
    let relay = host::start(options(1)).await.unwrap();
    assert_eq!(wait_for_value(&relay.nodes[0]).await, "red");
    let cluster = view(&others[0].0).await.cluster;
    assert_eq!(view(&relay.nodes[0]).await.cluster, cluster);

    // It remembers whose the room is, and its node who it is.
    let id = relay.nodes[0].id();
    relay.shutdown().await;
    let relay = host::start(options(1)).await.unwrap();
    assert_eq!(relay.nodes[0].id(), id);
    assert_eq!(wait_for_value(&relay.nodes[0]).await, "red");
    relay.shutdown().await;
    for (node, _) in &others {
        node.shutdown().await;
    }
}

/// One of three voters is back, and clients keep asking.
#[tokio::test]
async fn nothing_is_read_or_stored_in_a_new_room_while_a_server_with_data_waits_for_the_others() {
    let (relay, others) = three_voters().await;
    let change = KeyChange::put("colour".parse().unwrap(), "red".into());
    others[0].0.request(Request::ChangeKey { change }).await.unwrap();
    let (address, way) = (relay.relay.addr, relay.address());
    relay.relay.shutdown().await;
    let [(first, _first_home), (second, second_home)] = others;
    second.shutdown().await;

    let home = tempfile::tempdir().unwrap();
    let mut options = kit::options(1, home.path());
    options.listen = address;
    let new = host::start(options).await.unwrap();
    let room = Http::new(&format!("http://{address}/api/v1/rooms/lobby"));
    let (read, write, backup) =
        tokio::join!(room.get("kv/colour"), room.put("kv/colour", "blue"), room.get("backup"));
    for refused in [read, write, backup].map(Result::unwrap) {
        assert_eq!(refused.status, 503, "{}", refused.text());
    }

    let second = start_in(second_home.path(), &way, "Attic").await;
    assert_eq!(wait_for_value(&new.nodes[0]).await, "red");
    new.shutdown().await;
    for node in [first, second] {
        node.shutdown().await;
    }
}

/// Nobody is elected once the relay is gone.
#[tokio::test]
async fn a_relay_that_stops_hands_leadership_over_first() {
    let (stopped, elected) = elections_while_the_leader_stops().await;
    assert!(elected.iter().any(|leader| *leader != stopped), "{elected:?}");
}

async fn elections_while_the_leader_stops() -> (NodeId, Vec<NodeId>) {
    let (relay, others) = three_voters().await;
    let hosted = relay.relay.nodes[0].id();
    until("the relay's node to lead", TIMEOUT, async || {
        let leader = view(&relay.relay.nodes[0]).await.leader;
        if leader == Some(hosted) {
            return Ok(());
        }
        let _not_now = others[0].0.request(Request::Transfer { to: Some(hosted) }).await;
        Err(leader)
    })
    .await;
    let mut events: Vec<_> = others.iter().map(|(node, _)| node.events()).collect();
    relay.relay.shutdown().await;
    // A node has published all its events when it has stopped.
    for (node, _) in &others {
        node.shutdown().await;
    }
    let happenings = events.iter_mut().flat_map(|events| std::iter::from_fn(|| events.try_recv().ok()));
    let elected = happenings.filter_map(|event| match event {
        Event::Happened(Happening { what: What::LeaderElected { node, .. }, .. }) => Some(node),
        _ => None,
    });
    (hosted, elected.collect())
}

#[tokio::test]
async fn a_new_relay_without_nodes_serves_members_that_have_data() {
    let (relay, others) = three_voters().await;
    let change = KeyChange::put("colour".parse().unwrap(), "red".into());
    others[0].0.request(Request::ChangeKey { change }).await.unwrap();
    let address = relay.relay.addr;
    relay.relay.shutdown().await;

    let home = tempfile::tempdir().unwrap();
    for nodes in [0, 1] {
        let mut options = kit::options(nodes, home.path());
        options.listen = address;
        let relay = host::start(options).await.unwrap();
        let room = Http::new(&format!("http://{address}/api/v1/rooms/lobby"));
        until("the value", TIMEOUT, async || match room.get("kv/colour").await {
            Ok(answer) if answer.status == 200 && answer.text() == "red" => Ok(()),
            other => Err(format!("{other:?}")),
        })
        .await;
        relay.shutdown().await;
    }
    for (node, _) in &others {
        node.shutdown().await;
    }
}
