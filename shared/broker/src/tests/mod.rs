//! Transcript tests: each drives the broker, and checks what every connection receives.

mod links;
mod mesh;
mod reservation;
mod scene;
mod takeover;

use crate::room::{ARRIVAL_MAX, RETURN_MAX, SLEEP_MAX};
use crate::*;
use base::limits;
use scene::*;
use session::frames::{Claim, Profile};
use session::invitation::Permission;
use session::program::{Level, Program};

#[test]
fn the_first_in_a_room_founds_it_and_others_wait_for_its_disk() {
    let mut scene = Scene::new();
    scene.enter('a', fresh(1)).expect(&["a < welcome, founder of 1, present []"]);
    scene.enter('b', fresh(2)).expect(&["b refused: Founding"]);
    scene.founded('a').expect(&["a < it is recorded"]);
    scene.founded('a').expect(&[]);
    scene.enter('b', fresh(2)).expect(&["a < b joined", "b < welcome, member of 1, present [a]"]);
}

#[test]
fn a_founder_that_leaves_too_early_leaves_an_unfounded_room() {
    let mut scene = Scene::new();
    scene.enter('a', fresh(1)).leave('a').expect(&["a < welcome, founder of 1, present []"]);
    scene.enter('b', fresh(2)).expect(&["b < welcome, founder of 2, present []"]);
    scene.stores_data('b').expect(&["b < it is recorded", "record 2", "b < Reserved"]);
    scene.enter('a', member(1)).expect(&["a < welcome, follows b into 2, present [b]", "b < a joined"]);
}

#[test]
fn a_member_restores_its_cluster_at_a_relay_that_has_forgotten_it() {
    let mut scene = Scene::new();
    scene.enter('a', member(7)).expect(&["record 7", "a < welcome, member of 7, present []"]);
    scene.enter('b', member(7)).expect(&["a < b joined", "b < welcome, member of 7, present [a]"]);
}

#[test]
fn a_recorded_room_keeps_its_cluster_when_everybody_has_left() {
    let mut scene = Scene::with(records(3, Stage::Kept));
    scene.enter('a', fresh(1)).leave('a').enter('b', fresh(2));
    scene.expect(&["a < welcome, member of 3, present []", "b < welcome, member of 3, present []"]);
}

#[test]
fn a_cluster_without_a_disk_ends_with_its_last_member() {
    let mut scene = Scene::new();
    scene.enter('g', fresh(1)).expect(&["g refused: Founding"]);
    scene.enter('A', fresh(2)).stores_data('A').enter('g', fresh(1)).log.clear();
    scene.leave('A').expect(&["g < A left", "g cut: Founding"]);
    assert!(scene.brokers[0].rooms.is_empty() && scene.brokers[0].connections.is_empty());
    scene.enter('B', fresh(3)).expect(&["B < welcome, founder of 3, present []"]);
}

#[test]
fn a_cluster_without_a_disk_waits_for_members_that_sleep() {
    let mut scene = Scene::new();
    scene.enter('A', fresh(1)).stores_data('A').log.clear();
    scene.time_out('A').enter('B', fresh(2)).expect(&["B refused: Deserted"]);
    scene.enter('A', member(1)).expect(&["A < welcome, member of 1, present []"]);
    scene.time_out('A').wait(SLEEP_MAX);
    scene.enter('B', fresh(2)).expect(&["B < welcome, founder of 2, present []"]);
}

#[test]
fn a_cluster_without_a_disk_outlives_its_relay() {
    let mut scene = Scene::new();
    scene.enter('A', fresh(1)).stores_data('A').brokers[0].shut_down();
    let records = scene.leave('A').brokers[0].ledger.unsaved().clone();
    let again = || Scene::with(records.clone());

    let mut scene = again();
    scene.enter('B', fresh(2)).expect(&["B refused: Deserted"]);
    scene.enter('A', member(1)).enter('B', fresh(2)).expect(&[
        "A < welcome, member of 1, present []",
        "A < B joined",
        "B < welcome, member of 1, present [A]",
    ]);

    again().wait(RETURN_MAX).enter('B', fresh(2)).expect(&["B < welcome, founder of 2, present []"]);
}

#[test]
fn a_voter_with_a_disk_has_the_room_remembered() {
    let mut scene = Scene::new();
    scene.enter('A', fresh(1)).stores_data('A').skip();
    scene.enter('b', fresh(2)).expect(&["A < b joined", "b < welcome, member of 1, present [A]"]);
    scene.profile('b', Profile { votes: true, ..profile('b') }).expect(&["record 1", "A < b is b and shown"]);
    scene.leave('A').leave('b').enter('C', fresh(3)).log.clear();
    scene.enter('b', member(1)).expect(&["C < b joined", "b < welcome, member of 1, present [C]"]);
}

#[test]
fn a_successor_takes_the_room_once_the_majority_of_before_is_gone() {
    let mut scene = Scene::with(records(3, Stage::Kept));
    let voters = || ['a', 'b', 'c'].map(node).into();
    let successor =
        |former| Claim::Successor { cluster: cluster(former + 1), former: cluster(former), voters: voters() };
    scene.enter('b', member(3)).enter('c', member(3)).enter('d', fresh(1)).log.clear();
    scene
        .enter('a', successor(3))
        .expect(&[&format!("a refused: {:?}", Refusal::NotLost { room: cluster(3) })]);
    scene.leave('c').skip().enter('a', successor(3));
    scene.expect(&["a refused: Founding"]).wait(ARRIVAL_MAX);
    let pupil = Profile { permission: Permission::Contribute, ..profile('a') };
    scene.enter_as('a', successor(3), pupil);
    assert!(scene.log.contains("only those who manage"), "{}", std::mem::take(&mut scene.log));
    scene.log.clear();
    let cut = Refusal::OtherCluster { node: cluster(3), room: cluster(4) };
    scene.enter('a', successor(3)).expect(&[
        "record 4",
        "a < welcome, member of 4, present []",
        &format!("b cut: {cut:?}"),
        &format!("d cut: {cut:?}"),
    ]);
    scene.enter('b', member(3)).expect(&[&format!("b refused: {cut:?}")]);
    let late = Refusal::OtherCluster { node: cluster(8), room: cluster(4) };
    scene.enter('c', successor(7)).expect(&[&format!("c refused: {late:?}")]);
    scene.leave('a').enter('a', successor(3)).expect(&["a < welcome, member of 4, present []"]);
}

#[test]
fn members_that_a_leader_keeps_out_are_cut_and_refused() {
    let mut scene = Scene::new();
    scene.enter('a', fresh(1)).stores_data('a').enter('b', member(1));
    let pupil = Profile { permission: Permission::Contribute, ..profile('c') };
    scene.enter_as('c', member(1), pupil).skip();
    let block = |blocked: &str| ClientFrame::Block(blocked.chars().map(node).collect());
    scene.say('c', block("b")).expect(&[]);
    scene.say('a', block("b")).expect(&["a < b left", "b cut: Blocked", "c < b left"]);
    scene.enter('b', member(1)).expect(&["b refused: Blocked"]);
    scene.say('a', block("")).enter('b', member(1));
    assert!(scene.log.contains("b < welcome"), "{}", scene.log);
}

#[test]
fn a_program_below_the_floor_is_refused_by_every_room() {
    let program = Program { version: "0.4.0".to_owned(), from: Level::FIRST, to: Level::FIRST.next() };
    let old = Profile { program: program.clone(), ..profile('b') };
    let refusal = Refusal::Level { room: Level::FLOOR, program };
    assert!(refusal.is_for_old_nodes() && !refusal.is_temporary(), "a tab reloads, and a server stops");
    let refused = format!("b refused: {refusal:?}");

    let mut scene = Scene::new();
    scene.enter_as('b', fresh(2), old.clone()).expect(&[&refused]);
    scene.enter('a', member(1)).skip();
    scene.enter_as('b', member(1), old).expect(&[&refused]);
}

#[test]
fn an_identity_connects_once_at_a_time() {
    let mut scene = Scene::new();
    scene.enter('a', member(1)).log.clear();
    scene.enter('a', member(1)).expect(&["a refused: AlreadyConnected"]);
    scene.leave('a').enter('a', member(1)).expect(&["a < welcome, member of 1, present []"]);
}

#[test]
fn the_end_of_a_former_connection_does_not_touch_the_present_one() {
    let mut scene = Scene::new();
    scene.enter('a', member(1)).enter('b', member(1));
    let former = scene.links[&'b'].0;
    scene.leave('b').enter('b', member(1)).log.clear();
    scene.brokers[0].leave(former);
    scene.brokers[0].route(former, node('a'), Class::Control, Frame::default());
    scene.read().expect(&[]);
    scene.send('b', 'a', Class::Control, 3).read().expect(&["a < 3 bytes from b"]);
}

#[test]
fn frames_go_to_one_node_of_the_same_room() {
    let mut scene = Scene::new();
    scene.enter('a', member(1)).enter('b', member(1)).enter('c', member(1));
    scene.room = "attic".parse().unwrap();
    scene.enter('d', member(2)).log.clear();
    scene.send('a', 'b', Class::Bulk, 5).send('a', 'b', Class::Control, 2).read();
    scene.expect(&["b < 2 bytes from a", "b < 5 bytes from a"]);
    scene.send('a', 'd', Class::Control, 9).send('a', 'x', Class::Control, 9).read().expect(&[]);
}

#[test]
fn presence_changes_are_broadcast_at_once() {
    let mut scene = Scene::new();
    scene.enter('a', member(1)).enter('b', member(1)).log.clear();
    scene.frozen('b', true).expect(&["a < b is b and hidden"]);
    scene.frozen('b', true).expect(&[]);
    scene.frozen('b', false).expect(&["a < b is b and shown"]);
    let renamed = Profile { name: "Bea".to_owned(), ..profile('b') };
    scene.profile('b', renamed.clone());
    scene.profile('b', renamed);
    scene.read().expect(&["a < b is Bea and shown"]);
    scene.leave('b').expect(&["a < b left"]);
}

#[test]
fn a_later_profile_cannot_add_a_disk() {
    let mut scene = Scene::new();
    scene.enter('a', member(1)).enter('b', member(1)).log.clear();
    let in_memory = Profile { durable: false, ..profile('b') };
    scene.profile('b', in_memory);
    scene.read().expect(&["a < b is b and shown"]);
    scene.profile('b', profile('b'));
    scene.read().expect(&[]);
}

#[test]
fn a_slow_reader_loses_bulk_and_is_cut_when_control_does_not_fit() {
    let mut scene = Scene::new();
    scene.enter('a', member(1)).enter('b', member(1)).enter('c', member(1)).log.clear();
    let megabyte = 1 << 20;
    for _ in 0..40 {
        scene.send('a', 'b', Class::Bulk, megabyte);
    }
    let waiting = std::iter::from_fn(|| scene.links[&'b'].1.take()).count();
    assert_eq!(waiting, 31, "as many as fit below the limit");

    for _ in 0..15 {
        scene.send('a', 'b', Class::Control, megabyte);
    }
    assert!(scene.links[&'b'].1.refusal().is_none());
    scene.send('a', 'b', Class::Control, megabyte);
    let (_, link, _) = scene.links.remove(&'b').unwrap();
    assert_eq!(link.refusal(), Some(Refusal::TooSlow));
    scene.read().expect(&["a < b left", "c < b left"]);
    scene.enter('b', member(1)).expect(&[
        "a < b joined",
        "b < welcome, member of 1, present [ac]",
        "c < b joined",
    ]);
    let forwarded_bytes = (31 + 15) * megabyte as u64;
    let traffic = Traffic { rooms: 1, connections: 3, forwarded_bytes, dropped_frames: 9, slow_readers: 1 };
    assert_eq!(scene.brokers[0].traffic(), traffic);
}

#[test]
fn rooms_and_members_are_bounded() {
    let mut scene = Scene::new();
    for number in 0..limits::ROOM_MEMBERS_MAX {
        let mut id = [0; 10];
        id[..2].copy_from_slice(&(number as u16).to_be_bytes());
        scene.admit(NodeId::from_bytes(id), member(1), profile('x'), &FakeLink::default()).expect("a place");
    }
    scene.skip().enter('z', member(1)).expect(&["z refused: RoomFull { members_max: 256 }"]);

    for number in 1..limits::ROOMS_MAX {
        scene.room = format!("room-{number}").parse().unwrap();
        scene.admit(node('a'), member(1), profile('a'), &FakeLink::default()).expect("a room");
    }
    scene.room = "one-more".parse().unwrap();
    scene.skip().enter('z', member(1)).expect(&["z refused: TooManyRooms { rooms_max: 1024 }"]);
}

#[test]
fn an_unfounded_room_is_forgotten_with_its_last_visitor() {
    let mut scene = Scene::new();
    for number in 0..=limits::ROOMS_MAX {
        scene.room = format!("room-{number}").parse().unwrap();
        scene.enter('a', fresh(1)).leave('a');
    }
    assert!(scene.brokers[0].rooms.is_empty() && scene.brokers[0].connections.is_empty());
}

#[test]
fn all_members_are_notified_when_the_relay_stops() {
    let mut scene = Scene::new();
    scene.enter('a', member(1)).enter('b', member(1)).log.clear();
    scene.brokers[0].shut_down();
    scene.read().expect(&["a cut: ShuttingDown", "b cut: ShuttingDown"]);
    // A node admitted now would find the room unfounded.
    scene.enter('c', fresh(2)).expect(&["c refused: ShuttingDown"]);
}
