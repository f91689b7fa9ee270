//! Tests of several relays.

use super::*;
use session::frames::Attempt;

const ALL: [&str; 3] = ["0", "1", "2"];

/// A relay at the address of its index.
fn started(id: u8, index: usize, join: &[&str], records: Records) -> Broker {
    let config = Config { join: join.iter().map(|it| (*it).to_owned()).collect(), ..Config::new(relay(id)) };
    let mut broker = Broker::new(config, records, START);
    broker.set_address(Some(index.to_string()), None);
    broker.reached(&index.to_string(), relay(id));
    broker
}

fn three_apart() -> Scene {
    Scene::of((0..3).map(|index| started(index as u8, index, &ALL, Records::default())).collect())
}

fn three() -> Scene {
    let mut scene = three_apart();
    scene.link(0, 1).link(0, 2).link(1, 2);
    scene
}

/// Three relays with the voters `a`, `b` and `c` of cluster 1, which has stored something.
pub fn running() -> Scene {
    let mut scene = three();
    for (at, who) in "abc".chars().enumerate() {
        scene.at(at).enter_as(who, member(1), server(who, "abc"));
    }
    scene.skip();
    scene
}

impl Scene {
    fn link(&mut self, one: usize, other: usize) -> &mut Scene {
        self.dial(one, other);
        let id = self.brokers[one].config.me;
        self.brokers[other].reached(&one.to_string(), id);
        self.read()
    }

    /// Connects two relays, without delivering a message yet.
    fn dial(&mut self, one: usize, other: usize) -> &mut Scene {
        let queues = [FakeLink::default(), FakeLink::default()];
        for (side, (here, there)) in [(one, other), (other, one)].into_iter().enumerate() {
            let id = self.brokers[there].config.me;
            let connection = self.brokers[here].link(id, side == 0, queues[side].clone()).unwrap();
            self.wires.insert((there, here), (queues[1 - side].clone(), connection));
        }
        let id = self.brokers[other].config.me;
        self.brokers[one].reached(&other.to_string(), id);
        self
    }

    fn restart(&mut self, index: usize) -> &mut Scene {
        let records = self.kill(index).brokers[index].ledger.unsaved().clone();
        self.brokers[index] = started(index as u8, index, &ALL, records);
        self
    }

    fn clusters(&self) -> Vec<Option<ClusterId>> {
        self.brokers.iter().map(|broker| broker.cluster_of(&self.room)).collect()
    }

    fn cut(&mut self, one: usize, other: usize) -> &mut Scene {
        for (here, there) in [(one, other), (other, one)] {
            let id = self.brokers[there].config.me;
            self.brokers[here].unlink(id, self.wires.remove(&(there, here)).unwrap().1);
        }
        self.read()
    }

    /// Ends a relay's links, and forgets its members.
    fn kill(&mut self, index: usize) -> &mut Scene {
        self.links.retain(|_, (_, _, at)| *at != index);
        let others: Vec<usize> =
            self.wires.keys().filter(|(from, _)| *from == index).map(|(_, to)| *to).collect();
        others.into_iter().fold(self, |scene, other| scene.cut(index, other))
    }

    fn states(&self, index: usize) -> Vec<RelayState> {
        self.brokers[index].mesh_status(&self.room).relays.iter().map(|relay| relay.state).collect()
    }
}

#[test]
fn nothing_is_founded_before_all_relays_of_the_first_start_are_linked() {
    let mut scene = three_apart();
    scene.link(0, 1).enter_as('a', fresh(1), server('a', "")).expect(&["a refused: Founding"]);
    assert_eq!(scene.brokers[0].mesh_status(&scene.room).unreached, ["2"]);
    scene.link(0, 2).link(1, 2).enter_as('a', fresh(1), server('a', ""));
    scene
        .at(1)
        .enter_as('b', fresh(2), server('b', ""))
        .founded('a')
        .enter_as('b', fresh(2), server('b', ""))
        .expect(&[
            "a < welcome, founder of 1, present []",
            "b refused: Founding",
            "a < it is recorded",
            "a < b joined",
            "b < welcome, member of 1, present [a]",
        ]);
}

#[test]
fn a_relay_is_not_alone_between_reaching_another_and_its_first_report() {
    let mut scene = Scene::of(vec![started(0, 0, &["1"], Records::default())]);
    scene.brokers[0].reached("1", relay(1));
    scene.enter('a', fresh(1)).expect(&["a refused: Founding"]);
}

#[test]
fn of_two_proposals_at_the_same_time_one_wins_everywhere() {
    let mut scene = three();
    for (index, broker) in scene.brokers.iter_mut().enumerate() {
        broker.propose(&RoomName::default(), Some(Owner::new(cluster(index as u8), Stage::Kept)));
    }
    let owners: Vec<_> = scene.read().brokers.iter().map(|it| it.cluster_of(&RoomName::default())).collect();
    assert!(owners[0].is_some() && owners.iter().all(|owner| *owner == owners[0]), "{owners:?}");
}

#[test]
fn a_majority_of_the_relays_founds_and_reserves_a_room_and_a_minority_does_not() {
    let mut scene = three();
    scene.cut(2, 0).cut(2, 1).at(2).enter_as('c', fresh(3), server('c', "")).expect(&["c refused: Founding"]);
    scene.at(0).enter_as('a', fresh(1), server('a', "a")).founded('a').skip();
    // A cluster that may not write must not answer reads either.
    scene.cut(0, 1).expect(&["a cut: Founding"]);
    scene.enter_as('a', member(1), server('a', "a")).expect(&["a refused: Founding"]);
    scene.link(0, 2).enter_as('a', member(1), server('a', "a")).skip();
    scene.say('a', ClientFrame::Reserve).expect(&["record 1", "a < Reserved"]);
}

#[test]
fn a_relay_with_an_empty_disk_votes_only_after_hearing_from_all_peers_that_may_know_more() {
    let mut scene = three();
    scene.cut(2, 0).cut(2, 1).enter('a', member(1)).kill(0).kill(1).skip();
    scene.brokers[1] = started(7, 1, &["2"], Records::default());
    for at in [1, 2] {
        scene.at(at).enter('x', fresh(2)).expect(&["x refused: Founding"]);
    }
    scene.link(1, 2);
    for at in [1, 2] {
        scene.at(at).enter('x', fresh(2)).expect(&["x refused: Founding"]);
    }
    scene
        .link(0, 1)
        .link(0, 2)
        .skip()
        .enter('x', fresh(2))
        .expect(&["x < welcome, member of 1, present [a]"]);
    assert_eq!(
        scene.states(0),
        [RelayState::Here, RelayState::Linked, RelayState::Linked],
        "the lost one is replaced"
    );
}

#[test]
fn frames_cross_one_link_and_no_relay_speaks_for_the_members_of_another() {
    let mut scene = running();
    scene.send('a', 'b', Class::Control, 3).read().expect(&["b < 3 bytes from a"]);
    let carry = |from, to| Message::Carry {
        room: RoomName::default(),
        from: node(from),
        to: node(to),
        class: Class::Control,
        frame: Frame::default(),
    };
    for forged in [carry('c', 'b'), carry('b', 'b'), carry('x', 'b'), carry('a', 'c')] {
        scene.wires[&(0, 1)].0.offer(Class::Control, forged);
    }
    scene.read().expect(&[]);
}

#[test]
fn the_voters_of_a_lost_relay_leave_at_once_and_its_other_members_can_move() {
    let mut scene = running();
    scene.attempt = Attempt::of_run(START);
    scene.at(0).enter('s', member(1)).enter('t', member(1)).leave('c').skip();
    scene.kill(0).expect(&["b < a left"]);
    scene.attempt.advance();
    scene.at(2).enter('s', member(1)).expect(&["b < s joined", "s < welcome, member of 1, present [bt]"]);
    scene.wait(Duration::from_secs(2)).expect(&["b < t left", "s < t left"]);
}

#[test]
fn a_later_connection_takes_the_seat_and_another_process_does_not() {
    let mut scene = three();
    scene.attempt = Attempt::of_run(START);
    scene.enter('t', member(1)).skip().attempt.advance();
    scene
        .at(1)
        .enter('t', member(1))
        .expect(&["t < welcome, member of 1, present []", "α cut: AlreadyConnected"]);
    scene.attempt = Attempt::of_run(START + TICK);
    for _ in 0..2 {
        scene.at(2).enter('t', member(1)).expect(&["t refused: AlreadyConnected"]).wait(limits::SILENCE_MAX);
    }
    scene.enter('t', member(1)).expect(&["t refused: InUse { name: \"t\" }"]);
    // A copy that was admitted during a partition gives way.
    scene.cut(1, 2).wait(Duration::from_secs(2)).enter('t', member(1)).skip();
    scene.link(1, 2).expect(&["t cut: AlreadyConnected"]);
}

#[test]
fn of_two_links_between_a_pair_the_one_from_the_lower_id_stays() {
    let mut broker = started(1, 1, &[], Records::default());
    let dialled_here = FakeLink::default();
    let first = broker.link(relay(0), true, dialled_here.clone()).unwrap();
    broker.link(relay(0), false, FakeLink::default()).unwrap();
    assert_eq!(dialled_here.refusal(), Some(Refusal::AlreadyConnected));
    broker.unlink(relay(0), first);
    assert_eq!(broker.link(relay(0), true, FakeLink::default()), Err(Refusal::AlreadyConnected));
}

#[test]
fn members_are_told_when_a_link_has_replaced_another() {
    let mut scene = running();
    scene.cut(0, 1).link(1, 0).skip();
    scene.link(0, 1).expect(&["a < b joined", "b < a joined"]);
    scene.wait(TICK).expect(&[]);
}

#[test]
fn all_members_are_told_of_a_dropped_frame_once_its_receiver_has_read_the_rest() {
    let mut scene = running();
    for _ in 0..2 {
        scene.send('a', 'b', Class::Bulk, limits::BULK_QUEUE_BYTES_MAX).settle();
    }
    scene.brokers[1].tick(scene.now);
    scene.read().expect(&[&format!("b < {} bytes from a", limits::BULK_QUEUE_BYTES_MAX)]);

    scene.wait(TICK).expect(&["a < b joined", "c < b joined"]);
    scene.wait(TICK).expect(&[]);
}

#[test]
fn the_members_of_a_relay_are_told_of_a_frame_that_its_link_has_dropped() {
    let mut scene = running();
    for _ in 0..2 {
        scene.send('a', 'b', Class::Bulk, limits::BULK_QUEUE_BYTES_MAX);
    }
    scene.brokers[0].tick(scene.now);
    scene.read().expect(&[&format!("b < {} bytes from a", limits::BULK_QUEUE_BYTES_MAX)]);
    scene.wait(TICK).expect(&["a < b joined"]);
}

#[test]
fn relays_with_different_clusters_keep_them_apart() {
    let apart = |index: usize| started(index as u8, index, &[], records(index as u8 + 1, Stage::Kept));
    let mut scene = Scene::of(vec![apart(0), apart(1)]);
    scene.enter('a', member(1)).at(1).enter('b', member(2)).skip();
    scene.link(0, 1).send('a', 'b', Class::Control, 1).read().expect(&[]);
    assert_eq!(scene.states(0), [RelayState::Here, RelayState::OtherCluster(cluster(2))]);
}

#[test]
fn a_new_relay_that_has_founded_alone_gives_way_to_the_cluster_with_data() {
    let mut scene = running();
    scene.kill(0).brokers[0] = started(7, 0, &[], Records::default());
    scene.at(0).enter_as('x', fresh(2), server('x', "")).founded('x').skip();
    scene.link(0, 1).expect(&["record 1", "x cut: Founding"]);
    scene.enter_as('x', member(2), server('x', "x"));
    assert!(scene.log.contains("x < welcome, follows b into 1"), "{}", scene.log);
}

#[test]
fn two_living_clusters_stay_reported_until_the_relays_of_one_are_emptied() {
    let mut scene = running();
    let mut recovered = scene.kill(0).brokers[0].ledger.unsaved().clone();
    recovered.recover(&RoomName::default(), cluster(9), cluster(1));
    scene.brokers[0] = started(0, 0, &ALL, recovered);
    scene.skip().link(0, 1).link(0, 2).expect(&[]);
    assert_eq!(scene.states(1)[0], RelayState::OtherCluster(cluster(9)));

    let rival = |scene: &Scene| scene.brokers[1].mesh_status(&scene.room).relays[0].rival;
    scene.restart(1);
    assert_eq!(rival(&scene), Some(cluster(9)), "before it has a link");
    scene.link(0, 1).link(1, 2).wait(Duration::from_secs(60));
    assert_eq!(scene.clusters(), [9, 1, 1].map(|number| Some(cluster(number))));
    let successor = Claim::Successor { cluster: cluster(9), former: cluster(1), voters: [node('a')].into() };
    scene.skip().at(1).enter('s', successor);
    scene.expect(&["s refused: Founding"]);
    scene.kill(0).wait(Duration::from_secs(8 * 24 * 60 * 60));
    assert_eq!(rival(&scene), Some(cluster(9)), "after a week");

    scene.brokers[0] = started(7, 0, &ALL, Records::default());
    scene.link(0, 1).link(0, 2);
    assert_eq!((rival(&scene), scene.clusters()), (None, vec![Some(cluster(1)); 3]));
}

#[test]
fn a_new_relay_with_a_recovered_node_does_not_take_the_room_from_a_living_cluster() {
    let first = started(0, 0, &[], records(1, Stage::Kept));
    let mut scene = Scene::of(vec![
        first,
        started(1, 1, &["0"], Records::default()),
        started(2, 2, &ALL, Records::default()),
    ]);
    scene.link(0, 1).enter_as('a', member(1), server('a', "a"));
    let successor = Claim::Successor { cluster: cluster(9), former: cluster(1), voters: [node('a')].into() };
    scene.at(2).enter_as('s', successor, server('s', "s")).link(2, 0).link(2, 1);
    assert_eq!(scene.clusters(), [Some(cluster(1)); 3]);
}

#[test]
fn relays_that_have_voted_for_a_successor_adopt_it() {
    let mut scene = running();
    scene.leave('a').leave('b').wait(ARRIVAL_MAX);
    let voters = ['a', 'b', 'c'].map(node).into();
    scene.at(0).enter('a', Claim::Successor { cluster: cluster(9), former: cluster(1), voters });
    assert_eq!(scene.clusters(), [Some(cluster(9)); 3]);
}

#[test]
fn a_restored_cluster_gets_the_room_although_empty_nodes_ask_first() {
    for restored in [&[0][..], &[2], &[0, 1, 2]] {
        let mut scene = three_apart();
        for &at in restored {
            scene.at(at).enter_as('r', member(10 + at as u8), server('r', "r"));
        }
        scene.link(0, 1).link(0, 2).link(1, 2).at(1).enter_as('x', fresh(1), server('x', ""));
        let clusters = scene.clusters();
        let is_restored = |at: &usize| clusters == [Some(cluster(10 + *at as u8)); 3];
        assert!(restored.iter().any(is_restored), "{restored:?}: {clusters:?}");
    }
}

#[test]
fn an_empty_relay_that_names_only_itself_founds_nothing_until_another_has_linked() {
    let mut scene =
        Scene::of((0..2).map(|index| started(index as u8, index, &["0"], Records::default())).collect());
    scene.wait(SLEEP_MAX).enter('a', fresh(1)).expect(&["a refused: Founding"]);
    scene.link(0, 1).enter('a', fresh(1)).expect(&["a < welcome, founder of 1, present []"]);

    let mut scene = Scene::of(vec![started(0, 0, &["0"], records(1, Stage::Kept))]);
    scene.room = "attic".parse().unwrap();
    scene.enter('a', fresh(2)).expect(&["a < welcome, founder of 2, present []"]);
}

#[test]
fn a_decision_that_a_lone_relay_makes_during_its_first_link_reaches_the_other() {
    let mut scene =
        Scene::of(vec![started(0, 0, &[], Records::default()), started(1, 1, &["0"], Records::default())]);
    scene.enter_as('a', fresh(1), server('a', ""));
    // The first relay has sent its report, and confirms the founding before the other's arrives.
    scene.dial(1, 0).founded('a');
    assert_eq!(scene.brokers[1].owner_of(&scene.room).map(|owner| owner.stage), Some(Stage::Unused));
}

#[test]
fn a_relay_that_is_cut_off_stops_a_cluster_without_a_disk_and_takes_it_back() {
    let mut scene = three();
    scene.enter('A', fresh(1)).stores_data('A').cut(0, 1).skip().cut(0, 2).expect(&["A cut: Deserted"]);
    scene.enter('A', member(1)).expect(&["A refused: Deserted"]);
    scene
        .link(0, 1)
        .link(0, 2)
        .wait(RETURN_MAX / 2)
        .at(1)
        .enter('B', fresh(2))
        .expect(&["B refused: Deserted"]);
    scene.at(0).enter('A', member(1)).expect(&["A < welcome, member of 1, present []"]);
}

#[test]
fn half_of_four_relays_may_not_remove_the_others() {
    let all = ["0", "1", "2", "3"];
    let mut scene =
        Scene::of((0..4).map(|index| started(index as u8, index, &all, Records::default())).collect());
    scene.link(0, 1).link(0, 2).link(0, 3).kill(3);
    assert!(scene.brokers[0].mesh_status(&scene.room).may_remove());
    assert!(!scene.kill(2).brokers[0].mesh_status(&RoomName::default()).may_remove());
}

#[test]
fn a_cluster_in_memory_outlives_its_relay_and_a_free_room_leaves_no_record() {
    let mut scene = three();
    scene.enter('A', fresh(1)).stores_data('A').kill(0).wait(Duration::from_secs(60)).skip();
    scene.at(1).enter('B', fresh(2)).expect(&["B refused: Deserted"]);
    scene.enter('A', member(1)).expect(&["A < welcome, member of 1, present []"]);
    scene.restart(0).link(0, 1).link(0, 2).leave('A').wait(RETURN_MAX);
    for broker in &scene.brokers {
        assert!(broker.rooms.is_empty() && !format!("{:?}", broker.ledger.unsaved()).contains("lobby"));
    }
}

#[test]
fn a_relay_that_misses_a_link_does_not_free_a_room_whose_members_it_cannot_see() {
    let mut scene = three();
    scene.enter_as('a', fresh(1), server('a', "a")).founded('a').skip();
    scene.cut(0, 1).wait(Duration::from_secs(600)).expect(&[]);
}

#[test]
fn a_member_that_is_blocked_at_one_relay_is_blocked_at_all() {
    let mut scene = running();
    scene.cut(0, 2).skip().say('a', ClientFrame::Block([node('c')].into()));
    scene.expect(&["b < c left", "c cut: Blocked"]);
}

#[test]
fn a_relay_is_removed_on_request_or_after_a_week_and_can_return() {
    let mut scene = running();
    assert!(!scene.brokers[0].remove_relay(relay(2)), "it is running");
    assert!(scene.kill(2).brokers[0].remove_relay(relay(2)));
    assert_eq!(scene.read().brokers[1].addresses(), ["0", "1"]);
    assert_eq!(scene.link(2, 0).link(2, 1).brokers[1].addresses(), ALL);
    scene.kill(2);
    for _ in 0..7 {
        assert_eq!(scene.brokers[1].addresses(), ALL);
        scene.wait(Duration::from_secs(24 * 60 * 60 + 1));
    }
    assert_eq!(scene.brokers[1].addresses(), ["0", "1"]);
}

#[test]
fn relays_that_share_an_address_do_not_remove_each_other_in_a_partition() {
    let mut scene = three();
    scene.brokers.iter_mut().for_each(|broker| broker.set_address(Some("shared".to_owned()), None));
    scene.read().cut(0, 1).cut(0, 2).cut(1, 2);
    for broker in &scene.brokers {
        let status = broker.mesh_status(&RoomName::default());
        assert_eq!((status.relays.len(), status.can_decide), (3, false));
    }
}

#[test]
fn a_member_gets_the_addresses_of_all_relays() {
    let mut scene = running();
    let link = FakeLink::default();
    scene.admit(node('x'), member(1), server('x', ""), &link).unwrap();

    let mut frames = std::iter::from_fn(|| link.take());
    assert!(frames.any(|frame| matches!(frame, RelayFrame::Relays(addresses) if addresses.len() == 3)));
}

#[test]
fn a_room_is_deleted_only_by_a_majority_and_a_relay_that_was_away_follows() {
    let mut scene = three();
    let room: RoomName = "class".parse().unwrap();
    scene.room = room.clone();
    scene.enter_as('a', member(1), server('a', "a"));
    let listings = |scene: &mut Scene| [0, 1, 2].map(|at| scene.read().brokers[at].listing(&room));
    scene.brokers[0].list_room(&room);
    assert_eq!(listings(&mut scene), [Listing::Listed; 3]);

    scene.cut(0, 2).cut(1, 2).brokers[2].delete_room(&room);
    assert_eq!(listings(&mut scene), [Listing::Listed; 3]);
    scene.brokers[1].delete_room(&room);
    assert_eq!(listings(&mut scene), [Listing::Deleted, Listing::Deleted, Listing::Listed]);
    assert_eq!(listings(scene.restart(0).link(0, 2)), [Listing::Deleted; 3]);

    assert!(scene.at(2).admit(node('b'), fresh(2), server('b', ""), &FakeLink::default()).is_err());
    assert_eq!(scene.clusters(), [None; 3]);
}
