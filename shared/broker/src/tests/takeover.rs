//! Tests of the takeover after most voters are permanently lost.

use super::*;
use crate::takeover::CANDIDATES_WAIT;
use raft::{Index, Position, Term};

impl Scene {
    /// Each candidate comes with the length of its log.
    fn ask(&mut self, former: u8, voters: &str, candidates: &[(char, u64)]) -> &mut Scene {
        for &(who, last) in candidates {
            let last = Position { term: Term::new(1), index: Index::new(last) };
            let (former, cluster, voters) =
                (cluster(former), cluster(who as u8), voters.chars().map(node).collect());
            self.say(who, ClientFrame::Succeed { former, cluster, voters, last });
        }
        self.wait(CANDIDATES_WAIT)
    }
}

#[test]
fn a_survivor_of_a_diskless_cluster_may_take_over() {
    let mut scene = Scene::new();
    scene
        .enter('A', fresh(1))
        .stores_data('A')
        .enter('B', fresh(2))
        .enter('C', fresh(3))
        .enter('D', fresh(4));
    scene.leave('A').skip().ask(1, "ABC", &[('C', 5)]).expect(&[]);
    // The timeout of an earlier suspension must not end this one.
    scene.time_out('B').wait(SLEEP_MAX / 2).enter('B', member(1)).time_out('B').wait(SLEEP_MAX / 2).skip();
    scene.ask(1, "ABC", &[('C', 5)]).expect(&[]);
    scene.wait(SLEEP_MAX / 2).ask(2, "ABC", &[('C', 5)]).expect(&[]);
    let offered = succeeded(b'C', 'C');
    scene
        .ask(1, "ABC", &[('C', 5), ('D', 4)])
        .expect(&[&format!("C < {offered}"), &format!("D < {offered}")]);
    // A member that was disconnected at that moment missed the announcement, even if it is the founder.
    scene.leave('C').enter('C', member(1)).leave('D').log.clear();
    scene.enter('D', member(1)).expect(&["C < D joined", "D < welcome, follows C into 67, present [C]"]);
    scene.leave('D').enter('D', member(b'C')).expect(&[
        "C < D left",
        "C < D joined",
        "D < welcome, member of 67, present [C]",
    ]);

    Scene::with(records(1, Stage::Kept)).enter('C', member(1)).skip().ask(1, "ABC", &[('C', 5)]).expect(&[]);
}

/// The candidate was suspended while the lost voter was replaced.
#[test]
fn no_takeover_while_a_voter_has_a_leader() {
    let mut scene = Scene::new();
    scene
        .enter('A', fresh(1))
        .stores_data('A')
        .enter('B', fresh(2))
        .enter('C', fresh(3))
        .leave('A')
        .log
        .clear();
    for (votes, owner) in [(true, cluster(1)), (false, cluster(b'B'))] {
        scene.profile('C', Profile { votes, ..profile('C') }).ask(1, "A", &[('B', 5)]);
        assert_eq!(scene.brokers[0].cluster_of(&RoomName::default()), Some(owner));
    }
}
