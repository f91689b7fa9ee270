//! The scenarios to explore. Each enables only a few kinds of event, to keep its state space small.

use super::action::Action::{Connect, Link, Reserve, Wait};
use super::member::Place::{Hosted, Remote, Tab};
use super::member::{Node, RECOVERED, Session, cluster};
use super::scenario::{Budget, MINUTES, SECONDS, Scenario};

const NO_FAULTS: Budget =
    Budget { stalls: 0, connects: 2, cuts: 0, crashes: 0, wipes: 0, recoveries: 0, deletions: 0, leaves: 0 };

const VOTERS: &[u8] = &[1, 2, 3];

/// The empty nodes of two relays compete, from before the first link.
pub fn first_start() -> Scenario {
    Scenario::new(&[Node::empty(1, Hosted, 0), Node::empty(2, Hosted, 2)])
        .bounds(Budget { stalls: 1, ..NO_FAULTS }, &[SECONDS])
        .goal("the first node founds the room", |_, world| world.is_kept_everywhere(cluster(1)))
        .goal("the second node founds the room", |_, world| world.is_kept_everywhere(cluster(2)))
}

/// Like [`first_start`], with relays that have linked already, and a second stall so that two proposals overlap.
pub fn competing_founders() -> Scenario {
    first_start().linked().bounds(Budget { stalls: 2, ..NO_FAULTS }, &[])
}

/// Like [`competing_founders`], but a relay crashes during a decision.
pub fn founders_and_a_crash() -> Scenario {
    competing_founders().bounds(Budget { stalls: 1, connects: 1, crashes: 1, ..NO_FAULTS }, &[])
}

/// A backup is restored on one machine, and the others are empty.
pub fn restore() -> Scenario {
    let nodes = [Node::empty(1, Hosted, 0).of(&[1]), Node::empty(2, Hosted, 2)];
    Scenario { restored: vec![cluster(1)], ..Scenario::new(&nodes) }
        .bounds(Budget { stalls: 1, ..NO_FAULTS }, &[SECONDS])
        .goal("all relays have it", |_, world| world.is_kept_everywhere(cluster(1)))
}

pub fn restore_and_a_crash() -> Scenario {
    restore().bounds(Budget { stalls: 1, connects: 1, crashes: 1, ..NO_FAULTS }, &[])
}

/// A backup is restored on two machines, which makes two clusters.
pub fn restore_twice() -> Scenario {
    let nodes =
        [Node::empty(1, Hosted, 0).of(&[1]), Node::empty(2, Hosted, 1).of(&[2]), Node::empty(3, Hosted, 2)];
    Scenario { restored: vec![cluster(1), cluster(2)], ..Scenario::new(&nodes) }
        .bounds(Budget { stalls: 1, ..NO_FAULTS }, &[SECONDS])
        .goal("one is refused", |_, world| world.nodes.iter().any(|node| node.session == Session::Stopped))
}

/// A relay loses its disk before, while or after the room is reserved.
pub fn lost_disk() -> Scenario {
    Scenario::new(&[Node::empty(1, Hosted, 1), Node::empty(2, Hosted, 0)])
        .linked()
        .then(&[Connect(0)])
        .bounds(Budget { stalls: 1, wipes: 1, ..NO_FAULTS }, &[])
        .goal("the new relay has the cluster", |_, world| {
            world.left.wipes == 0 && world.is_kept_everywhere(cluster(1))
        })
}

/// Like [`lost_disk`], but the relay returns with a `--join` that names only itself.
pub fn own_link() -> Scenario {
    Scenario { join_after_wipe: &[0], ..lost_disk() }
        .bounds(Budget { cuts: 1, wipes: 1, ..NO_FAULTS }, &[SECONDS])
}

/// An operator recovers one machine, although the other two are alive.
pub fn mistaken_recovery() -> Scenario {
    Scenario::new(&[Node::empty(1, Hosted, 0).of(VOTERS), Node::empty(2, Hosted, 1).of(VOTERS)])
        .linked()
        .then(&[Connect(0), Connect(1)])
        .bounds(Budget { stalls: 1, connects: 0, cuts: 1, crashes: 1, recoveries: 1, ..NO_FAULTS }, &[])
        .goal("all relays report two clusters", |_, world| world.reports_two_clusters())
}

/// An operator has recovered a node's folder. The other two voters are connected, until one's relay crashes.
pub fn successor() -> Scenario {
    let node = |number, relay| Node::empty(number, Remote, relay).of(VOTERS);
    Scenario::new(&[node(1, 0).recovered(), node(2, 1), node(3, 2)])
        .linked()
        .then(&[Connect(1), Connect(2)])
        .bounds(Budget { stalls: 1, crashes: 1, ..NO_FAULTS }, &[SECONDS])
        .goal("the successor gets the room", |_, world| world.is_kept_everywhere(RECOVERED))
        .goal("the successor withdraws", |_, world| world.nodes[0].session == Session::Stopped)
}

/// A cluster has grown from one relay to two. The third is started on the folder of a recovered node.
pub fn successor_at_a_new_relay() -> Scenario {
    let nodes = [Node::empty(1, Hosted, 0).of(&[1]), Node::empty(2, Hosted, 2).of(&[1]).recovered()];
    Scenario { joins: [&[], &[0], &[0]], ..Scenario::new(&nodes) }
        .then(&[Link(0, 1)])
        .bounds(Budget { stalls: 1, ..NO_FAULTS }, &[SECONDS])
        .goal("the successor withdraws", |_, world| world.nodes[1].session == Session::Stopped)
}

/// All relays are new, and a cluster has been founded. Then one of three voters of the room's earlier cluster returns.
pub fn returning_server() -> Scenario {
    Scenario::new(&[Node::empty(4, Hosted, 0), Node::empty(1, Remote, 0).of(VOTERS)])
        .linked()
        .then(&[Connect(0)])
        .bounds(Budget { stalls: 1, cuts: 1, ..NO_FAULTS }, &[SECONDS])
        .goal("the server gets the room", |_, world| world.is_kept_everywhere(cluster(1)))
        .goal("a client writes first", |_, world| world.is_kept_everywhere(cluster(4)))
}

/// A cluster has stored nothing when its relay is cut off, and the others found the room again.
pub fn empty_and_cut_off() -> Scenario {
    Scenario::new(&[Node::empty(1, Hosted, 0), Node::empty(2, Hosted, 1)])
        .linked()
        .then(&[Connect(0)])
        .bounds(Budget { cuts: 2, ..NO_FAULTS }, &[MINUTES])
        .goal("the second node founds the room again", |_, world| world.is_kept_everywhere(cluster(2)))
}

/// A tab has a cluster in memory, and another tab wants the room at another relay.
pub fn in_memory() -> Scenario {
    Scenario::new(&[Node::empty(1, Tab, 0), Node::empty(2, Tab, 1)])
        .linked()
        .then(&[Connect(0), Reserve(0), Wait(SECONDS)])
        .bounds(Budget { stalls: 1, cuts: 2, ..NO_FAULTS }, &[MINUTES])
        .goal("the second tab founds the room again", |_, world| world.nodes[1].is_served())
}

/// Like [`in_memory`], but the first tab disconnects, and returns while the room is being freed.
pub fn returning_tab() -> Scenario {
    in_memory().bounds(Budget { stalls: 1, leaves: 1, ..NO_FAULTS }, &[SECONDS])
}

/// A room is deleted while links are cut.
pub fn deletion() -> Scenario {
    Scenario::new(&[Node::empty(1, Hosted, 1).of(&[1])])
        .linked()
        .then(&[Connect(0)])
        .bounds(Budget { stalls: 1, connects: 0, cuts: 1, deletions: 1, ..NO_FAULTS }, &[])
        .goal("all relays have deleted it", |_, world| world.is_deleted_everywhere())
}

/// The relay that deletes a room loses its disk before, while or after that is decided.
pub fn deletion_and_a_lost_disk() -> Scenario {
    deletion().bounds(Budget { stalls: 1, connects: 0, wipes: 1, deletions: 1, ..NO_FAULTS }, &[])
}

/// Two relays delete a room at once, and a relay crashes.
pub fn competing_deletions() -> Scenario {
    Scenario { deleting: &[0, 2], ..deletion() }
        .bounds(Budget { stalls: 1, connects: 0, crashes: 1, deletions: 2, ..NO_FAULTS }, &[])
}

/// A room is deleted while a recovered node asks for it.
pub fn deletion_and_a_successor() -> Scenario {
    let nodes = vec![Node::empty(1, Hosted, 1).of(VOTERS), Node::empty(2, Remote, 2).of(VOTERS).recovered()];
    Scenario { nodes, ..deletion() }
        .bounds(Budget { stalls: 1, connects: 1, deletions: 1, ..NO_FAULTS }, &[SECONDS])
        .goal("the successor comes first", |_, world| world.is_kept_everywhere(RECOVERED))
}

pub fn all() -> Vec<(&'static str, Scenario)> {
    vec![
        ("first start", first_start()),
        ("competing founders", competing_founders()),
        ("founders and a crash", founders_and_a_crash()),
        ("restore", restore()),
        ("restore and a crash", restore_and_a_crash()),
        ("restore twice", restore_twice()),
        ("lost disk", lost_disk()),
        ("own link", own_link()),
        ("mistaken recovery", mistaken_recovery()),
        ("successor", successor()),
        ("successor at a new relay", successor_at_a_new_relay()),
        ("returning server", returning_server()),
        ("empty and cut off", empty_and_cut_off()),
        ("in memory", in_memory()),
        ("returning tab", returning_tab()),
        ("deletion", deletion()),
        ("deletion and a lost disk", deletion_and_a_lost_disk()),
        ("competing deletions", competing_deletions()),
        ("deletion and a successor", deletion_and_a_successor()),
    ]
}

/// Bounds that take minutes.
pub fn large() -> Vec<(&'static str, Scenario)> {
    let with = |scenario: Scenario, budget| scenario.bounds(budget, &[SECONDS]);
    vec![
        ("founders and a cut", with(competing_founders(), Budget { stalls: 1, cuts: 1, ..NO_FAULTS })),
        ("restore, a crash and a wait", with(restore(), Budget { stalls: 1, crashes: 1, ..NO_FAULTS })),
        ("own link and a stall", with(own_link(), Budget { stalls: 1, wipes: 1, ..NO_FAULTS })),
        ("successor and two stalls", with(successor(), Budget { stalls: 2, leaves: 1, ..NO_FAULTS })),
    ]
}
