//! Tests of rooms whose cluster has stored nothing.

use super::*;
use session::frames::Kind;
use session::program::Level;

/// A room that `x` has founded, as the only voter of cluster 1.
fn unused() -> Scene {
    let mut scene = Scene::new();
    scene.enter_as('x', fresh(1), server('x', "")).founded('x');
    scene.expect(&["x < welcome, founder of 1, present []", "x < it is recorded"]);
    scene.profile('x', server('x', "x"));
    scene
}

#[test]
fn a_lone_visitor_does_not_lock_a_room_and_follows_the_next_cluster() {
    let mut scene = unused();
    scene.leave('x').enter_as('y', fresh(2), server('y', "")).founded('y');
    scene.expect(&["y < welcome, founder of 2, present []", "y < it is recorded"]);
    scene
        .enter_as('x', member(1), server('x', "x"))
        .expect(&["x < welcome, follows y into 2, present [y]", "y < x joined"]);
}

#[test]
fn members_that_never_got_an_entry_do_not_keep_the_room_when_its_founder_leaves() {
    let mut scene = unused();
    scene.enter_as('y', fresh(2), server('y', "")).skip();
    scene.leave('x').expect(&["y < x left", "y cut: Founding"]);
    scene.enter_as('y', member(1), server('y', "")).expect(&["y refused: Founding"]);
    scene.enter_as('z', fresh(3), server('z', "")).expect(&["z < welcome, founder of 3, present []"]);
}

#[test]
fn a_cluster_that_may_have_stored_data_keeps_its_room() {
    let mut scene = unused();
    scene.say('x', ClientFrame::Reserve).expect(&["record 1", "x < Reserved"]);
    scene.say('x', ClientFrame::Reserve).expect(&[]);
    let refused = format!("refused: {:?}", Refusal::OtherCluster { node: cluster(7), room: cluster(1) });
    scene.enter_as('a', member(7), server('a', "a")).expect(&[&format!("a {refused}")]);
    scene.leave('x').enter_as('a', member(7), server('a', "a")).expect(&[&format!("a {refused}")]);
    scene.enter_as('y', fresh(2), server('y', "")).expect(&["y < welcome, member of 1, present []"]);
}

#[test]
fn one_server_with_data_gets_the_room_back_from_a_cluster_without() {
    let mut scene = unused();
    let waits = format!("a refused: {:?}", Refusal::Outnumbered { room: cluster(1) });
    scene.enter_as('a', member(7), server('a', "abc")).expect(&[&waits, "record 7", "x cut: Founding"]);
    // Neither time nor its absence gives the room away again.
    scene.wait(SLEEP_MAX * 2).enter_as('x', member(1), server('x', "x")).expect(&["x refused: Founding"]);
    scene.enter_as('a', member(7), server('a', "abc")).enter_as('x', member(1), server('x', "x")).expect(&[
        "a < welcome, member of 7, present []",
        "a < x joined",
        "x < welcome, follows a into 7, present [a]",
    ]);
}

const DELAY: Duration = Duration::from_secs(2);

/// A relay that may replace a lost one, and whose own node has just founded cluster 1.
fn replaced() -> Scene {
    let config = Config { founding_delay: DELAY, ..Config::new(relay(0)) };
    let mut scene = Scene::of(vec![Broker::new(config, Records::default(), START)]);
    scene.enter_as('x', fresh(1), server('x', "")).founded('x');
    scene.expect(&["x < welcome, founder of 1, present []"]);
    scene
}

#[test]
fn a_new_relay_confirms_a_founding_only_if_no_server_with_data_has_returned() {
    replaced().wait(DELAY).expect(&["x < it is recorded"]);
    let mut scene = replaced();
    scene.enter_as('a', member(7), server('a', "abc")).skip();
    scene.wait(DELAY).expect(&["record 7", "x cut: Founding"]);
}

#[test]
fn a_majority_that_returns_in_time_outranks_a_single_server_of_another_cluster() {
    let mut scene = replaced();
    scene.enter_as('s', member(5), server('s', "stu")).enter_as('a', member(7), server('a', "abc")).skip();
    scene.enter_as('b', member(7), server('b', "abc")).wait(DELAY).expect(&[
        "record 7",
        "b < welcome, member of 7, present []",
        "x cut: Founding",
    ]);
}

/// A browser may still have what it stored when another relay had this address.
#[test]
fn a_tab_of_an_ended_cluster_soon_joins_as_a_new_member() {
    let mut scene = unused();
    let tab = || Profile { kind: Kind::Tab, ..server('t', "uvt") };
    for _ in 0..5 {
        scene.enter_as('t', member(7), tab());
        scene.expect(&[&format!("t refused: {:?}", Refusal::Outnumbered { room: cluster(1) })]);
    }
    let other = Refusal::OtherCluster { node: cluster(7), room: cluster(1) };
    scene.enter_as('t', member(7), tab()).expect(&[&format!("t refused: {other:?}")]);
}

#[test]
fn the_level_of_a_cluster_that_has_to_go_is_not_that_of_the_room() {
    let mut scene = unused();
    scene.enter_as('a', member(7), server('a', "a")).log.clear();
    let newest = Profile { level: Level::NEWEST, ..server('x', "x") };
    scene.enter_as('x', member(1), newest.clone());
    scene.profile('x', newest.clone());
    let room = |scene: &Scene| scene.brokers[0].rooms[&RoomName::default()].level;
    assert_eq!(room(&scene), Level::FIRST);
    scene.profile('x', server('x', "a"));
    scene.profile('x', newest);
    assert_eq!(room(&scene), Level::NEWEST, "it speaks of the room's cluster again");
}
