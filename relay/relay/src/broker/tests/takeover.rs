//! Tests of the takeover after most voters are permanently lost.

use super::*;
use raft::{Index, Position, Term};
use std::collections::BTreeSet;

#[test]
fn who_is_left_of_a_cluster_without_a_disk_may_found_it_anew() {
    let mut scene = Scene::new();
    scene.enter('A', fresh(1)).founded('A').enter('B', fresh(2)).enter('C', fresh(3)).enter('D', fresh(4));
    let voters: BTreeSet<NodeId> = ['A', 'B', 'C'].map(node).into();
    // Each candidate comes with the length of its log.
    let ask = |scene: &mut Scene, former: u8, candidates: &[(char, u64)]| {
        for (who, last) in candidates {
            let last = Position { term: Term::new(1), index: Index::new(*last) };
            let candidate = TakeoverCandidate { last, cluster: cluster(*who as u8), voters: voters.clone() };
            scene.broker.request_takeover(scene.links[who].0, cluster(former), candidate);
        }
        let room = RoomName::default();
        if let Some((cluster, by)) = scene.broker.decide_takeover(&room) {
            scene.broker.announce_takeover(&room, cluster, by);
        }
        scene.read();
    };
    scene.leave('A').log.clear();
    ask(&mut scene, 1, &[('C', 5)]);
    scene.expect(&[]);
    // The timeout of an earlier suspension must not end this one.
    let before = scene.links[&'B'].0;
    assert!(scene.broker.fell_silent(before));
    scene.leave('B').enter('B', member(1));
    let asleep = scene.links[&'B'].0;
    assert!(scene.broker.fell_silent(asleep));
    scene.leave('B').broker.give_up(&RoomName::default(), before);
    scene.log.clear();
    ask(&mut scene, 1, &[('C', 5)]);
    scene.expect(&[]);
    scene.broker.give_up(&RoomName::default(), asleep);
    ask(&mut scene, 2, &[('C', 5)]);
    scene.expect(&[]);
    ask(&mut scene, 1, &[('C', 5), ('D', 4)]);
    let offered = format!("{:?}", RelayFrame::Succeeded { cluster: cluster(b'C'), by: node('C') });
    scene.expect(&[&format!("C < {offered}"), &format!("D < {offered}")]);
    // A member that was disconnected at that moment missed the announcement, even if it is the founder.
    scene.leave('C').enter('C', member(1)).leave('D').log.clear();
    scene.enter('D', member(1)).expect(&[
        "C < D joined",
        "D < welcome, member of 1, present [C]",
        &format!("D < {offered}"),
    ]);
    scene.leave('D').enter('D', member(b'C')).expect(&[
        "C < D left",
        "C < D joined",
        "D < welcome, member of 67, present [C]",
    ]);

    let mut scene = Scene::with_rooms([(RoomName::default(), cluster(1))]);
    scene.enter('C', member(1)).log.clear();
    ask(&mut scene, 1, &[('C', 5)]);
    scene.expect(&[]);
}

/// The candidate was suspended while the lost voter was replaced.
#[test]
fn no_takeover_while_a_voter_has_a_leader() {
    let mut scene = Scene::new();
    scene.enter('A', fresh(1)).founded('A').enter('B', fresh(2)).enter('C', fresh(3)).leave('A').log.clear();
    let last = Position { term: Term::new(1), index: Index::new(5) };
    let candidate = || TakeoverCandidate { last, cluster: cluster(9), voters: [node('A')].into() };
    for (votes, candidates) in [(true, None), (false, Some((cluster(9), node('B'))))] {
        scene.broker.profile(scene.links[&'C'].0, Profile { votes, ..profile('C') });
        assert!(scene.broker.request_takeover(scene.links[&'B'].0, cluster(1), candidate()));
        assert_eq!(scene.broker.decide_takeover(&RoomName::default()), candidates);
    }
}
