//! Managers choose who votes, and keep members out.

use crate::api::{ErrorCode, Reply, Request};
use crate::program::Level;
use crate::state_machine::{KeyChange, MemberPolicy};
use crate::testing::Cluster;
use crate::wire::session::Eligibility;
use base::ids::NodeId;
use base::time::Duration;

pub(super) fn at_newest_level(seed: u64, servers: usize) -> Cluster {
    let (mut cluster, _) = Cluster::of_servers(seed, servers);
    let is_newest =
        |cluster: &Cluster, node| cluster.node(node).env.machine.state().programs.level() == Level::NEWEST;
    cluster.wait("policies", |cluster| cluster.running().all(|node| is_newest(cluster, node)));
    cluster
}

fn set(cluster: &mut Cluster, by: NodeId, node: NodeId, policy: Option<MemberPolicy>) {
    assert_eq!(cluster.ask(by, Request::SetPolicy { node, policy }), Ok(Reply::Done));
}

fn votes(cluster: &Cluster, node: NodeId) -> bool {
    let leader = cluster.leader().expect("a leader");
    cluster.status(leader).membership.is_voter(node)
}

#[test]
fn a_leader_that_is_not_to_vote_hands_over_and_votes_again_once_it_may() {
    let mut cluster = at_newest_level(340, 4);
    let (leader, follower) = (cluster.leader().expect("a leader"), cluster.follower());
    set(&mut cluster, follower, leader, Some(MemberPolicy::NonVoter));
    cluster.wait("another leader, without its vote", |cluster| {
        cluster.leader().is_some_and(|new| new != leader) && !votes(cluster, leader)
    });
    cluster.wait("the fourth server as a voter", |cluster| cluster.is_settled(3, 4));
    cluster.run_for(Duration::from_secs(30));
    assert!(!votes(&cluster, leader));
    set(&mut cluster, follower, leader, Some(MemberPolicy::Voter));
    cluster.wait("its vote", |cluster| cluster.leader().is_some() && votes(cluster, leader));
}

#[test]
fn a_single_voter_gives_its_vote_to_another_server() {
    let mut cluster = at_newest_level(341, 2);
    let leader = cluster.leader().expect("a leader");
    let other = cluster.running().find(|node| *node != leader).expect("another server");
    set(&mut cluster, other, leader, Some(MemberPolicy::NonVoter));
    cluster.wait("the other one as the leader", |cluster| cluster.leader() == Some(other));
    assert!(!votes(&cluster, leader));
}

#[test]
fn a_blocked_member_is_disconnected_until_it_is_unblocked() {
    let mut cluster = at_newest_level(342, 4);
    let (leader, blocked) = (cluster.leader().expect("a leader"), cluster.follower());
    set(&mut cluster, leader, blocked, Some(MemberPolicy::Blocked));
    let is_member = |cluster: &Cluster| cluster.status(leader).membership.contains(blocked);
    cluster.wait("a cluster without it", |cluster| !is_member(cluster));
    cluster.connect(blocked);
    cluster.run_for(Duration::from_secs(5));
    assert!(!is_member(&cluster) && cluster.leader() == Some(leader));
    let Ok(Reply::Cluster(view)) = cluster.ask(leader, Request::Cluster) else { panic!("no view") };
    assert_eq!(view.blocked.iter().map(|member| member.node).collect::<Vec<_>>(), [blocked]);
    set(&mut cluster, leader, blocked, None);
    cluster.run_for(Duration::from_secs(1));
    cluster.connect(blocked);
    cluster.wait("all four", |cluster| cluster.is_settled(3, 4));
}

#[test]
fn a_lone_voter_that_is_blocked_stays_until_another_can_vote() {
    let mut cluster = at_newest_level(343, 2);
    let leader = cluster.leader().expect("a leader");
    let other = cluster.running().find(|node| *node != leader).expect("another server");
    set(&mut cluster, other, leader, Some(MemberPolicy::Blocked));
    cluster.wait("the other one as the leader", |cluster| cluster.leader() == Some(other));
    let is_member = |cluster: &Cluster| cluster.status(other).membership.contains(leader);
    cluster.wait("a cluster without it", |cluster| !is_member(cluster));
    let key = KeyChange::put("colour".parse().expect("a key"), "red".into());
    assert!(cluster.ask(other, Request::ChangeKey { change: key }).is_ok(), "writes continue");
}

#[test]
fn two_of_three_voters_that_are_blocked_together_leave_a_cluster_that_works() {
    let mut cluster = at_newest_level(344, 3);
    let leader = cluster.leader().expect("a leader");
    let others: Vec<NodeId> = cluster.running().filter(|node| *node != leader).collect();
    for node in &others {
        let request = Request::SetPolicy { node: *node, policy: Some(MemberPolicy::Blocked) };
        cluster.request(leader, request);
    }
    cluster.wait("a cluster of one", |cluster| {
        let membership = &cluster.status(leader).membership;
        membership.members().len() == 1 && cluster.leader() == Some(leader)
    });
    let change = KeyChange::put("colour".parse().expect("a key"), "red".into());
    assert!(cluster.ask(leader, Request::ChangeKey { change }).is_ok(), "writes continue");
}

#[test]
fn an_invited_member_is_not_chosen_as_a_voter() {
    let mut cluster = at_newest_level(345, 3);
    let (leader, pupil) = (cluster.leader().expect("a leader"), cluster.follower());
    cluster.relink(pupil, |profile| profile.eligibility = Eligibility::Never);
    cluster.run_for(Duration::from_secs(1));
    let request = Request::SetPolicy { node: pupil, policy: Some(MemberPolicy::Voter) };
    let error = cluster.ask(leader, request).expect_err("it never votes");
    assert_eq!(error.code, ErrorCode::Conflict, "{error:?}");
}
