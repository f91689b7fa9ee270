//! A suspended machine, process or page resumes without disrupting the cluster.

use super::requests::add_document;
use crate::testing::Cluster;
use crate::{Input, NodeConfig};
use base::limits;
use base::time::Duration;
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
