//! An idle class is quiet, and still up to date.

use super::keys::put;
use crate::state_machine::Condition;
use crate::testing::Cluster;
use crate::wire::session::Eligibility;
use base::ids::{Kind, NodeId};
use base::time::Duration;

/// Returns the teacher's server, and the pupils' tabs.
pub(super) fn class_of(size: usize) -> (Cluster, NodeId, Vec<NodeId>) {
    let (mut cluster, servers) = Cluster::of_servers(1201, 1);
    let mut pupils = Vec::new();
    for _ in 0..size {
        let pupil = cluster.start(Kind::Tab);
        cluster.wait("its admission", |cluster| cluster.node(pupil).cluster().is_some());
        cluster.relink(pupil, |profile| profile.eligibility = Eligibility::Never);
        pupils.push(pupil);
    }
    cluster.wait("the class", |cluster| cluster.is_settled(1, size + 1));
    cluster.run_for(Duration::from_secs(5));
    (cluster, servers[0], pupils)
}

#[test]
fn the_traffic_of_an_idle_member_does_not_grow_with_its_class() {
    const SECONDS: u64 = 20;
    let [small, large] = [4, 32].map(|size| {
        let (mut cluster, ..) = class_of(size);
        let before = cluster.forwarded_bytes();
        cluster.run_for(Duration::from_secs(SECONDS));
        (cluster.forwarded_bytes() - before) / SECONDS / size as u64
    });
    assert!(0 < large && large <= small && small < 150, "{small} and {large} bytes a second");
}

#[test]
fn a_member_that_has_missed_a_change_of_status_gets_it_in_its_turn() {
    let (mut cluster, teacher, pupils) = class_of(4);
    let deaf = pupils[0];
    let knows = |cluster: &Cluster, node| {
        cluster.node(node).gossip.statuses[&teacher].commit == cluster.status(teacher).commit.get()
    };
    cluster.link = Box::new(move |_, to| to != deaf);
    cluster.ask(teacher, put("key", "value", Condition::Any)).unwrap();
    cluster.run_for(Duration::from_secs(1));
    assert!(knows(&cluster, pupils[1]) && !knows(&cluster, deaf));

    cluster.link = Box::new(|_, _| true);
    cluster.run_for(4 * cluster.config.gossip_idle_interval);
    assert!(knows(&cluster, deaf));
}

#[test]
fn only_a_frozen_learner_counts_as_unresponsive() {
    let (mut cluster, teacher, pupils) = class_of(2);
    cluster.freeze(pupils[0]);
    cluster.run_for(Duration::from_secs(5));
    assert_eq!(cluster.node(teacher).env.health.unresponsive, [pupils[0]].into());
}
