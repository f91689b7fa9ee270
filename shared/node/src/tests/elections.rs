//! The report of an election: who voted, whether the leader handed over, and the terms in the log.

use super::keys::put;
use crate::api::{Reply, Request, What};
use crate::state_machine::Condition;
use crate::testing::Cluster;
use crate::wire::session::Kind;
use base::ids::NodeId;
use base::time::Duration;

#[test]
fn every_member_learns_who_voted_and_where_the_term_began() {
    for seed in 0..5 {
        let (mut cluster, servers) = Cluster::of_servers(seed, 5);
        let (former, tab) = (cluster.leader().expect("a leader"), cluster.start(Kind::Tab));
        cluster.wait("the tab has joined", |cluster| cluster.is_settled(5, 6));
        cluster.ask(former, put("key", "value", Condition::Any)).expect("stored");
        let before = cluster.status(former).last;
        cluster.crash(former);
        cluster.wait("another leader", |cluster| cluster.leader().is_some_and(|leader| leader != former));
        cluster.run_for(Duration::from_secs(1));

        let (leader, view) = (cluster.leader().expect("a leader"), cluster.node(tab).cluster_view());
        let votes = view.votes.clone().expect("the leader has reported its votes");
        assert_eq!((votes.term, votes.asked.len(), votes.granted.len()), (view.term, 4, 2), "{votes:?}");
        let is_voter = |node: &_| servers.contains(node) && ![former, leader].contains(node);
        assert!(votes.granted.iter().chain(&votes.late).all(is_voter), "{votes:?}");
        assert_eq!(cluster.node(leader).cluster_view().votes, Some(votes));
        let terms = [0, 1].map(|later| view.term_at(before.index.get() + later));
        assert_eq!(terms, [Some(before.term.get()), Some(view.term)]);
        assert!(!cluster.told_by(leader).iter().any(|what| matches!(what, What::LeaderHandsOver { .. })));
    }
}

#[test]
fn voters_tell_a_handover_from_a_loss() {
    let (mut cluster, servers) = Cluster::of_servers(7, 3);
    let (former, next) = (cluster.leader().expect("a leader"), cluster.follower());
    cluster.ask(former, Request::Transfer { to: Some(next) }).expect("it hands over");
    cluster.run_for(Duration::from_secs(1));
    for server in servers {
        let told = cluster.told_by(server);
        let lost = told.iter().rposition(|what| matches!(what, What::LeaderLost { .. })).expect("a change");
        assert!(matches!(told[lost - 1], What::LeaderHandsOver { node, .. } if *node == former), "{told:?}");
    }
}

#[test]
fn a_newcomer_can_ask_which_voters_are_missing() {
    let (mut cluster, servers) = Cluster::of_servers(8, 3);
    let names = |cluster: &Cluster| {
        let mut names = [1, 2].map(|at| cluster.node(servers[at]).introduction().name.clone());
        names.sort();
        names
    };
    let expected = names(&cluster);
    servers[1..].iter().for_each(|server| cluster.crash(*server));
    let newcomer = cluster.start(Kind::Tab);
    cluster.run_for(Duration::from_secs(4));
    let Ok(Reply::Answers(answers)) = cluster.ask(newcomer, Request::AskMembers) else {
        panic!("no answers")
    };
    let mut missing: Vec<String> = answers.into_iter().flat_map(|answer| answer.view.missing).collect();
    missing.sort();
    assert_eq!(missing, expected);
}

/// Two servers that follow a tab.
fn led_by_tab(seed: u64) -> (Cluster, NodeId) {
    let (mut cluster, _) = Cluster::of_servers(seed, 2);
    let tab = cluster.start(Kind::Tab);
    cluster.wait("the tab votes", |cluster| cluster.is_settled(3, 3));
    cluster.ask(tab, Request::Transfer { to: Some(tab) }).expect("it takes the lead");
    cluster.run_for(Duration::from_secs(1));
    (cluster, tab)
}

#[test]
fn a_tab_keeps_the_lead_if_it_pauses_for_less_than_a_second() {
    for seed in 0..5 {
        let (mut cluster, tab) = led_by_tab(seed);
        let term = cluster.status(tab).term;
        cluster.freeze(tab);
        cluster.run_for(Duration::from_millis(900));
        cluster.thaw_with_inputs_first(tab);
        cluster.run_for(Duration::from_secs(3));
        assert_eq!((cluster.leader(), cluster.status(tab).term), (Some(tab), term), "seed {seed}");
    }
}

#[test]
fn a_closed_tab_is_replaced_at_once_and_a_frozen_one_after_two_seconds() {
    for (is_closed, millis) in [(true, 200), (false, 2_200)] {
        let (mut cluster, tab) = led_by_tab(1);
        if is_closed {
            cluster.crash(tab);
        } else {
            cluster.freeze(tab);
        }
        cluster.run_for(Duration::from_millis(millis));
        assert!(cluster.running().any(|node| node != tab && cluster.status(node).is_leader()), "{millis} ms");
    }
}
