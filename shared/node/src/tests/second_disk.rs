//! With two servers only one votes, but its acknowledged writes survive its loss.

use super::keys::put;
use super::requests::add_document;
use crate::api::trouble::ONE_SERVER_VOTES;
use crate::founding::RecoveredState;
use crate::state_machine::Condition;
use crate::testing::Cluster;
use base::ids::{Kind, NodeId};
use base::time::Duration;

/// Two servers that have been together for a while, the voter first.
fn two_servers(seed: u64) -> (Cluster, NodeId, NodeId) {
    let (mut cluster, servers) = Cluster::of_servers(seed, 2);
    cluster.run_for(Duration::from_secs(3));
    let voter = cluster.leader().expect("a leader");
    let other = servers.into_iter().find(|server| *server != voter).expect("two");
    (cluster, voter, other)
}

fn write(cluster: &mut Cluster, at: NodeId, name: &str) {
    let write = add_document(cluster, at, name);
    cluster.wait("an answer", |cluster| cluster.is_answered(write));
    cluster.reply(write).expect("answered").expect("stored");
}

#[test]
fn writes_of_a_lone_voter_survive_the_loss_of_its_disk() {
    for seed in 600..620 {
        let (mut cluster, voter, other) = two_servers(seed);
        write(&mut cluster, voter, "kept");
        cluster.crash(voter);
        cluster.wipe(voter);
        cluster.crash(other);
        let mut left = None;
        cluster.edit_disk(other, |disk| left = RecoveredState::read(disk).ok());
        let left = left.expect("a log that this program can read").machine;
        assert!(left.state().documents.values().any(|document| document.name == "kept"), "seed {seed}");
    }
}

#[test]
fn two_servers_get_a_warning_that_a_third_is_missing() {
    let (mut cluster, voter, _) = two_servers(621);
    assert_eq!(cluster.node(voter).cluster_view().warning.as_deref(), Some(ONE_SERVER_VOTES));
    cluster.start(Kind::Server);
    cluster.wait("three voters", |cluster| cluster.is_settled(3, 3));
    assert_eq!(cluster.node(voter).cluster_view().warning, None);
}

#[test]
fn a_lone_voter_waits_for_no_disk_that_does_not_keep_up() {
    let (mut cluster, voter, other) = two_servers(620);
    type Happens = fn(&mut Cluster, NodeId);
    let troubles: [(Happens, Happens); 3] = [
        (Cluster::hang_disk, Cluster::heal_disk),
        (Cluster::freeze, Cluster::thaw),
        (Cluster::crash, Cluster::restart),
    ];
    for (number, (begin, end)) in troubles.into_iter().enumerate() {
        begin(&mut cluster, other);
        let begun = cluster.now;
        cluster.ask(voter, put(&format!("key-{number}"), "value", Condition::Any)).expect("stored");
        assert!(cluster.now.since(begun) < Duration::from_millis(700), "{:?}", cluster.now.since(begun));
        end(&mut cluster, other);
        cluster.run_for(Duration::from_secs(15));
    }
}
