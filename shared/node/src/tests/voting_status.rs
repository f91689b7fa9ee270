//! The voting status shown to a member matches the autopilot's decision and its reason.

use crate::api::{Reply, Request};
use crate::testing::Cluster;
use crate::wire::session::Eligibility;
use crate::{NoVote, VotingStatus};
use base::ids::{Kind, NodeId};
use base::time::Duration;

fn voting_status(cluster: &mut Cluster, node: NodeId) -> VotingStatus {
    let Ok(Reply::Cluster(view)) = cluster.ask(node, Request::Cluster) else { panic!("no view") };
    let member = view.members.iter().find(|member| member.node == node).expect("it knows itself");
    VotingStatus::of(member, &view)
}

#[test]
fn every_reason_has_its_time() {
    let mut cluster = Cluster::new(900);
    let join = |cluster: &mut Cluster, kind, durable| {
        let node = cluster.start(kind);
        cluster.show(node, |profile| profile.durable = durable);
        cluster.run_for(Duration::from_secs(4));
        node
    };
    let server = join(&mut cluster, Kind::Server, true);
    assert_eq!(voting_status(&mut cluster, server), VotingStatus::Leads);
    let tab = join(&mut cluster, Kind::Tab, true);
    assert_eq!(voting_status(&mut cluster, tab), VotingStatus::Helps(NoVote::TooFew));
    let phone = join(&mut cluster, Kind::Tab, false);
    assert_eq!(voting_status(&mut cluster, phone), VotingStatus::Helps(NoVote::NoDisk));
    assert_eq!(
        voting_status(&mut cluster, tab),
        VotingStatus::Helps(NoVote::TooFew),
        "a phone is no help to it"
    );

    let second = join(&mut cluster, Kind::Tab, true);
    assert_eq!([tab, second].map(|tab| voting_status(&mut cluster, tab)), [VotingStatus::Votes; 2]);
    let third = join(&mut cluster, Kind::Tab, true);
    let enough = VotingStatus::Helps(NoVote::Enough { servers: 1, tabs: 2 });
    assert_eq!(voting_status(&mut cluster, third), enough);

    cluster.show(second, |profile| profile.hidden = true);
    cluster.run_for(Duration::from_secs(10));
    assert_eq!(voting_status(&mut cluster, third), VotingStatus::Votes);
    assert_eq!(voting_status(&mut cluster, second), VotingStatus::Helps(NoVote::Hidden));

    let newcomer = cluster.start(Kind::Tab);
    assert_eq!(voting_status(&mut cluster, newcomer), VotingStatus::Helps(NoVote::New));
}

#[test]
fn only_tabs_and_servers_after_the_fifth_are_on_trial() {
    let mut cluster = Cluster::new(902);
    let join = |cluster: &mut Cluster, kind| {
        let node = cluster.start(kind);
        cluster.show(node, |profile| profile.eligibility = Eligibility::AfterTrial);
        cluster.run_for(Duration::from_secs(4));
        node
    };
    let on_trial = |minutes: u64| VotingStatus::Helps(NoVote::OnTrial(Duration::from_secs(minutes * 60)));
    let [_, second, tab] = [Kind::Server, Kind::Server, Kind::Tab].map(|kind| join(&mut cluster, kind));
    assert_eq!(voting_status(&mut cluster, second), VotingStatus::Helps(NoVote::TooFew));
    assert_eq!(voting_status(&mut cluster, tab), on_trial(2));

    let servers = [Kind::Server; 5].map(|kind| join(&mut cluster, kind));
    let [votes, waits] = [VotingStatus::Votes, on_trial(120)];
    assert_eq!(servers.map(|node| voting_status(&mut cluster, node)), [votes, votes, votes, waits, waits]);
}

#[test]
fn no_member_keeps_the_status_new() {
    for (servers, tabs) in (0..=4).flat_map(|servers| (1..=4).map(move |tabs| (servers, tabs))) {
        let mut cluster = Cluster::new(901);
        let kinds = [vec![Kind::Server; servers], vec![Kind::Tab; tabs]].concat();
        let nodes: Vec<NodeId> = kinds.into_iter().map(|kind| cluster.start(kind)).collect();
        cluster.run_for(Duration::from_secs(10));
        for node in nodes {
            let voting_status = voting_status(&mut cluster, node);
            assert_ne!(voting_status, VotingStatus::Helps(NoVote::New), "{servers} servers, {tabs} tabs");
        }
    }
}
