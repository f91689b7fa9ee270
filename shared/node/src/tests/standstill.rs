//! A suspended machine, process or page resumes without disrupting the cluster.

use super::requests::add_document;
use crate::testing::Cluster;
use crate::{Input, NodeConfig};
use base::limits;
use base::time::{Duration, TimeoutScale};
use raft::Role;

/// The node distrusts its stale state before handling any input, with or without `Input::Woke`.
fn a_leader_that_slept_leads_no_more(config: NodeConfig) {
    for (seed, first) in (320..).zip([Input::Deadline, Input::Woke, Input::Deadline, Input::Woke]) {
        let (mut cluster, _) = Cluster::of_servers_with(config.clone(), seed, 3);
        let former = cluster.leader().expect("a leader");
        cluster.freeze(former);
        let is_another = |cluster: &Cluster| {
            cluster.running().any(|node| node != former && cluster.status(node).role == Role::Leader)
        };
        cluster.wait("another leader", is_another);
        let others: Vec<_> = cluster.running().filter(|node| *node != former).collect();
        let term = cluster.status(others[0]).term;
        cluster.run_for(limits::SUSPENSION_MIN);

        cluster.handle(former, first);
        assert_ne!(cluster.status(former).role, Role::Leader);
        cluster.thaw(former);
        let write = add_document(&mut cluster, former, "after the sleep");
        cluster.wait("an answer", |cluster| cluster.is_answered(write));
        cluster.reply(write).expect("answered").expect("stored");
        assert_eq!(cluster.status(former).term, term, "nobody was disturbed");
    }
}

#[test]
fn a_leader_that_slept_does_not_disrupt_its_successor() {
    a_leader_that_slept_leads_no_more(NodeConfig::default());
}

#[cfg(feature = "mutations")]
#[test]
fn without_its_doubts_it_would_lead_on() {
    let mut config = NodeConfig::default();
    config.raft.mutation = Some(raft::Mutation::LeaderNeverDoubts);
    assert!(std::panic::catch_unwind(|| a_leader_that_slept_leads_no_more(config)).is_err());
}

#[test]
fn a_follower_that_woke_waits_for_its_leader_before_campaigning() {
    let (mut cluster, _) = Cluster::of_servers(326, 3);
    let sleeper = cluster.follower();
    cluster.freeze(sleeper);
    cluster.run_for(limits::SUSPENSION_MIN * 2);
    cluster.handle(sleeper, Input::Woke);
    let role = cluster.status(sleeper).role;
    cluster.handle(sleeper, Input::Deadline);
    assert_eq!((role, cluster.status(sleeper).role), (Role::Follower, Role::Follower));
    cluster.thaw(sleeper);
    cluster.run_for(Duration::from_secs(1));
    assert_eq!(cluster.status(sleeper).leader, cluster.leader());
}

/// Stalls all servers together, as if they shared a process, and returns whether their leader survives it.
fn keeps_its_leader(config: NodeConfig, seed: u64, stall: Duration) -> bool {
    let (mut cluster, servers) = Cluster::of_servers_with(config, seed, 3);
    let leader = cluster.leader().expect("a leader");
    let term = cluster.status(leader).term;

    for server in &servers {
        cluster.freeze(*server);
    }
    cluster.run_for(stall);
    for server in &servers {
        cluster.handle(*server, Input::Deadline);
        cluster.thaw(*server);
    }

    cluster.run_for(Duration::from_secs(5));
    cluster.leader() == Some(leader) && cluster.status(leader).term == term
}

#[test]
fn servers_that_stall_together_keep_their_leader() {
    for millis in [310, 450, 700, 1200, 1900] {
        assert!(
            keeps_its_leader(NodeConfig::default(), millis, Duration::from_millis(millis)),
            "{millis} ms"
        );
    }
}

#[test]
fn scaled_timeouts_outlast_longer_stalls() {
    let stall = Duration::from_secs(6);
    let scaled = NodeConfig::with_timeout_scale(TimeoutScale::new(4).expect("in range"));
    assert!(keeps_its_leader(scaled, 327, stall));
    assert!(!keeps_its_leader(NodeConfig::default(), 327, stall));
}

#[test]
fn followers_that_keep_stalling_still_replace_a_silent_leader() {
    let (mut cluster, mut followers) = Cluster::of_servers(328, 3);
    let former = cluster.leader().expect("a leader");
    followers.retain(|server| *server != former);
    cluster.freeze(former);

    for _ in 0..12 {
        for follower in &followers {
            cluster.freeze(*follower);
        }
        cluster.run_for(Duration::from_millis(700));
        for follower in &followers {
            cluster.thaw(*follower);
        }
        cluster.run_for(Duration::from_millis(100));
    }
    assert!(followers.iter().any(|follower| cluster.status(*follower).role == Role::Leader));
}
