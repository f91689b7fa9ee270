//! The judgement of safety, while servers are replaced, cut off or have wrong clocks.

use super::keys::put;
use super::stories::{put_chunk, text_of_words, upload};
use super::texts;
use crate::BlockName;
use crate::api::{ErrorCode, ProblemCode, Reply, Request};
use crate::safety::{Joining, Outage, RelayFacts, Risk};
use crate::state_machine::{Condition, Document, MemberPolicy, Retention};
use crate::testing::Cluster;
use base::ids::{Kind, NodeId};
use base::time::Duration;

fn risks(cluster: &Cluster, asked: NodeId, outage: Outage, node: NodeId) -> Vec<Risk> {
    cluster.node(asked).safety().risks(outage, &[node].into(), &[])
}

fn problems(cluster: &Cluster, node: NodeId) -> Vec<ProblemCode> {
    cluster.node(node).cluster_view().problems.iter().map(|problem| problem.code).collect()
}

fn is_whole(cluster: &Cluster, document: &Document) -> bool {
    let is_held = |name| cluster.running().any(|node| cluster.blocks_of(node).contains_key(&name));
    document.blocks.iter().map(BlockName::of_ref).all(is_held)
}

/// Waits until the server may be wiped, and starts an empty one in its place.
fn replace(cluster: &mut Cluster, old: NodeId) -> NodeId {
    cluster.wait("permission to wipe it", |cluster| risks(cluster, old, Outage::Wipe, old).is_empty());
    cluster.crash(old);
    cluster.start(Kind::Server)
}

#[test]
fn servers_that_are_replaced_as_soon_as_that_is_safe_lose_no_text() {
    let (mut cluster, nodes) = Cluster::of_servers(1101, 3);
    let document = upload(&mut cluster, nodes[0], &text_of_words(1, 20_000));
    for old in nodes {
        cluster.wait("permission", |cluster| risks(cluster, old, Outage::Wipe, old).is_empty());
        let has_all = |node| {
            document.blocks.iter().all(|it| cluster.blocks_of(node).contains_key(&BlockName::of_ref(it)))
        };
        assert!(cluster.running().all(has_all));
        let new = replace(&mut cluster, old);
        cluster.wait("it to be ready", |cluster| cluster.node(new).measures().joining.is_none());
        assert!(cluster.status(new).membership.is_voter(new));
        assert_eq!(cluster.blocks_of(new).len(), document.blocks.len());
    }
}

#[test]
fn a_new_server_approves_nothing_before_it_knows_the_cluster() {
    let (mut cluster, nodes) = Cluster::of_servers(1109, 3);
    let new = replace(&mut cluster, nodes[0]);
    cluster.wait("its first approval", |cluster| risks(cluster, new, Outage::Wipe, nodes[1]).is_empty());
    assert!(cluster.is_settled(3, 4) && cluster.status(new).membership.is_voter(new));
}

#[test]
fn learners_that_are_about_to_have_the_majority_may_not_stop_together() {
    let (mut cluster, nodes) = Cluster::of_servers(1110, 1);
    let learners = [(); 2].map(|()| cluster.start(Kind::Server));
    cluster.run_for(cluster.config.autopilot.stable_after / 2);
    assert!(cluster.is_settled(1, 3));
    let of_both = cluster.node(nodes[0]).safety().risks(Outage::Stop, &learners.into(), &[]);
    assert_eq!(of_both, [Risk::NoMajority { left: 1, needed: 2 }]);
    assert_eq!(risks(&cluster, nodes[0], Outage::Stop, learners[0]), []);
}

#[test]
fn no_learner_may_be_wiped_while_a_sole_voter_is_about_to_promote_some() {
    let (mut cluster, nodes) = Cluster::of_servers(1111, 1);
    let learners = [(); 2].map(|()| cluster.start(Kind::Server));
    cluster.run_for(cluster.config.autopilot.stable_after / 2);
    assert_eq!(risks(&cluster, nodes[0], Outage::Wipe, learners[0]), [Risk::CatchingUp]);

    cluster.wait("permission", |cluster| risks(cluster, nodes[0], Outage::Wipe, learners[0]).is_empty());
    assert_eq!(cluster.status(nodes[0]).membership.voters.len(), 3);
}

#[test]
fn copies_that_cannot_be_made_lower_the_tolerance() {
    let (mut cluster, nodes) = Cluster::of_servers(1102, 3);
    upload(&mut cluster, nodes[0], &text_of_words(2, 20_000));
    let full = [nodes[1], nodes[2]].map(|old| {
        let new = replace(&mut cluster, old);
        cluster.fill(new, true);
        cluster.wait("its vote", |cluster| cluster.status(new).membership.is_voter(new));
        new
    });
    cluster.run_for(Duration::from_secs(10));
    for asked in cluster.running() {
        let quorum = cluster.node(asked).cluster_view().quorum;
        assert_eq!((quorum.online, quorum.can_lose, quorum.machines_can_lose), (3, 0, 0));
        assert!(problems(&cluster, asked).contains(&ProblemCode::CopiesMissing));
        assert_eq!(risks(&cluster, asked, Outage::Stop, nodes[0]), [Risk::OnlyCopies]);
        assert_eq!(risks(&cluster, asked, Outage::Stop, full[0]), []);
        assert!(matches!(risks(&cluster, asked, Outage::Wipe, full[0])[..], [Risk::CopiesMissing { .. }]));
    }
    assert_eq!(cluster.node(full[1]).measures().joining, Some(Joining::Copies));
    assert_eq!(cluster.node(nodes[0]).measures().joining, None, "a load balancer keeps using it");
}

#[test]
fn an_unreachable_voter_adds_no_fault_tolerance() {
    let (mut cluster, nodes) = Cluster::of_servers(1103, 3);
    let (leader, cut) = (cluster.leader().expect("a leader"), cluster.follower());
    let third = *nodes.iter().find(|node| ![leader, cut].contains(node)).expect("three servers");
    cluster.link = Box::new(move |from, to| ![(leader, cut), (cut, leader)].contains(&(from, to)));
    cluster.run_for(Duration::from_secs(5));
    let quorum = cluster.node(third).cluster_view().quorum;
    assert_eq!((quorum.online, quorum.can_lose), (3, 0));
    assert_eq!(risks(&cluster, third, Outage::Stop, third), [Risk::NoMajority { left: 1, needed: 2 }]);
    assert_eq!(risks(&cluster, third, Outage::Stop, cut), []);
}

#[test]
fn an_upload_that_outlasts_two_of_its_holders_is_committed_with_enough_copies() {
    let (mut cluster, nodes) = Cluster::of_servers(1104, 3);
    let open = Request::OpenUpload { name: "long".into(), retention: Retention::Keep, document: None };
    let Ok(Reply::UploadOpened { upload }) = cluster.ask(nodes[0], open) else { panic!("no upload") };
    let chunk = put_chunk(&mut cluster, nodes[0], upload, 0, "a rose is a rose".into());
    cluster.wait("the chunk", |cluster| cluster.is_answered(chunk));
    for old in [nodes[1], nodes[2]] {
        let new = replace(&mut cluster, old);
        cluster.wait("it to be ready", |cluster| cluster.node(new).measures().joining.is_none());
    }
    let finished = cluster.ask(nodes[0], Request::FinishUpload { upload, origin: None });
    let Ok(Reply::Document(document)) = finished else { panic!("{finished:?}") };
    cluster.crash(nodes[0]);
    assert!(is_whole(&cluster, &document));
}

#[test]
fn an_upload_that_is_held_until_there_are_three_voters_is_committed_with_their_copies() {
    let (mut cluster, nodes) = Cluster::of_servers(1112, 1);
    cluster.ask(nodes[0], Request::HoldWrites { held: true }).unwrap();
    let upload = texts::open(&mut cluster, nodes[0]);
    texts::stored(&mut cluster, nodes[0], upload, 0, b"a rose is a rose");
    let finish = Request::FinishUpload { upload, origin: None };
    assert_eq!(cluster.ask(nodes[0], finish.clone()).unwrap_err().code, ErrorCode::NoQuorum);

    let finish = cluster.request(nodes[0], finish);
    cluster.start(Kind::Server);
    cluster.start(Kind::Server);
    cluster.wait("three voters", |cluster| cluster.is_settled(3, 3));
    cluster.ask(nodes[0], Request::HoldWrites { held: false }).unwrap();
    cluster.wait("the text", |cluster| cluster.is_answered(finish));
    let Some(Ok(Reply::Document(document))) = cluster.reply(finish) else { panic!("no text") };
    cluster.crash(nodes[0]);
    assert!(is_whole(&cluster, &document));
}

#[test]
fn a_relay_may_go_if_most_relays_and_the_certificate_authority_remain() {
    let (mut cluster, nodes) = Cluster::of_servers(1105, 3);
    cluster.run_for(Duration::from_secs(2));
    let other = RelayFacts { votes: true, ..RelayFacts::default() };
    let (away, issuer) = (RelayFacts::default(), RelayFacts { has_authority: true, ..other });
    let own = RelayFacts { is_affected: true, ..issuer };
    for (outage, relays, expected) in [
        (Outage::Wipe, &[own, issuer, other][..], &[][..]),
        (Outage::Stop, &[own, other, other], &[]),
        (Outage::Wipe, &[own, other, other], &[Risk::OnlyAuthority]),
        (Outage::Stop, &[own, other, away], &[Risk::NoRelayMajority { left: 1, relays: 3 }]),
        (Outage::Stop, &[own], &[Risk::NoRelayMajority { left: 0, relays: 1 }]),
        (Outage::Wipe, &[issuer], &[]),
        (
            Outage::Wipe,
            &[RelayFacts { has_other_cluster: true, ..own }, issuer, other],
            &[Risk::OtherCluster],
        ),
    ] {
        assert_eq!(cluster.node(nodes[0]).safety().risks(outage, &[].into(), relays), expected, "{relays:?}");
    }
}

#[test]
fn an_exclusion_that_leaves_one_voter_is_a_problem() {
    let (mut cluster, nodes) = Cluster::of_servers(1106, 3);
    cluster.run_for(Duration::from_secs(2));
    let (leader, node) = (cluster.leader().expect("a leader"), cluster.follower());
    cluster.ask(leader, Request::SetPolicy { node, policy: Some(MemberPolicy::NonVoter) }).expect("set");
    cluster.wait("one voter", |cluster| cluster.is_settled(1, 3));
    assert_eq!(problems(&cluster, nodes[0]), [ProblemCode::VotersExcluded]);
}

#[test]
fn a_server_with_a_wrong_clock_is_the_last_choice_for_leader() {
    for place in 0..3 {
        let (mut cluster, nodes) = Cluster::of_servers(1107, 3);
        let wrong = nodes[place];
        cluster.ahead.insert(wrong, Duration::from_secs(2 * 60 * 60));
        cluster.run_for(Duration::from_secs(5));
        for _ in 0..4 {
            let asked = cluster.follower();
            cluster.ask(asked, Request::Transfer { to: None }).expect("a transfer");
            cluster.run_for(Duration::from_millis(100));
            assert_ne!(cluster.leader(), Some(wrong), "after a transfer");
        }
        let leader = cluster.leader().expect("a leader");
        cluster.ask(leader, Request::Leave { returns: true }).expect("a handover");
        assert_ne!(cluster.leader(), Some(wrong), "after a handover");
    }
}

#[test]
fn a_cluster_without_a_disk_acknowledges_nothing_without_its_relay() {
    let mut cluster = Cluster::new(1108);
    let tab = cluster.start(Kind::Tab);
    cluster.show(tab, |profile| profile.durable = false);
    cluster.ask(tab, put("key", "before", Condition::Any)).expect("stored");
    cluster.disconnect(tab);
    cluster.ask(tab, put("key", "cut off", Condition::Any)).expect_err("the room may go to others");
    cluster.connect(tab);
    cluster.ask(tab, put("key", "after", Condition::Any)).expect("stored");
}
