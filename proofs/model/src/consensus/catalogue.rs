//! The scenarios to explore. Each enables only a few kinds of event, to keep its state space small.

use super::scenario::{Budget, Scenario, disk};

const NOTHING: Budget = Budget {
    commands: 0,
    crashes: 0,
    slow_disks: 0,
    notices: 0,
    silences: 0,
    late_votes: 0,
    heartbeats: 0,
    reads: 0,
};

fn three() -> Scenario {
    Scenario::new(3, &[1, 2, 3])
}

/// Two candidates compete, with pre-votes and refusals delivered as separate events.
pub fn elections() -> Scenario {
    Scenario { pre_votes_travel: true, denials_travel: true, ..three().stand(&[1, 2]) }
}

/// Two candidates compete in one term, and the third member crashes, possibly before its vote is durable.
pub fn votes_and_a_crash() -> Scenario {
    three().stand(&[1, 2]).trouble(&[3]).budget(Budget { crashes: 1, slow_disks: 1, ..NOTHING })
}

/// Two successive leaders, a command, a crash.
pub fn replication() -> Scenario {
    three().stand(&[1]).stand(&[2, 3]).budget(Budget { commands: 1, crashes: 1, ..NOTHING })
}

/// Three successive leaders, so that an entry can be overwritten twice.
pub fn three_leaders() -> Scenario {
    three().stand(&[1]).stand(&[2]).stand(&[1, 3])
}

/// The first leader has a slow disk and may crash with writes pending. A second leader follows.
pub fn slow_leader() -> Scenario {
    three().stand(&[1]).stand(&[2]).trouble(&[1]).budget(Budget { crashes: 1, slow_disks: 1, ..NOTHING })
}

/// Like [`slow_leader`], but a follower has the slow disk.
pub fn slow_follower() -> Scenario {
    three().stand(&[1]).stand(&[2]).trouble(&[3]).budget(Budget { crashes: 1, slow_disks: 1, ..NOTHING })
}

/// From three voters to one, through a joint configuration, with a crash and another leader on the way.
pub fn joint_change() -> Scenario {
    three().stand(&[1]).stand(&[2]).budget(Budget { crashes: 1, ..NOTHING }).change_to(&[1])
}

/// One of two voters is replaced by a third member.
pub fn replacement() -> Scenario {
    let two = Scenario::new(3, &[1, 2]).stand(&[1, 2]).stand(&[2, 3]);
    two.budget(Budget { crashes: 1, ..NOTHING }).change_to(&[1, 3])
}

/// Two single-voter changes, proposed by either leader.
pub fn two_changes() -> Scenario {
    let scenario = three().stand(&[1]).stand(&[2]).change_to(&[1, 2]).change_to(&[1]);
    scenario.budget(Budget { crashes: 1, ..NOTHING })
}

/// Figure 3.7 of the dissertation (Figure 8 of the Raft paper), starting at (c), with one entry per append.
pub fn figure_8() -> Scenario {
    let voters = [1, 2, 3];
    let disks = vec![disk(&voters, &[1, 2], 3), disk(&voters, &[1], 3), disk(&voters, &[1, 3], 3)];
    let mut scenario = Scenario::from_disks(disks).stand(&[1]).stand(&[3]);
    scenario.config.max_append_bytes = 1;
    scenario
}

/// A read on either of two leaders, with the heartbeats that confirm it.
pub fn reads() -> Scenario {
    let scenario = Scenario { heartbeats_travel: true, ..three().stand(&[1]).stand(&[2]) };
    scenario.budget(Budget { reads: 1, ..NOTHING })
}

/// Leaders that lose their quorum, possibly false disconnect reports, and delayed vote requests.
pub fn doubts() -> Scenario {
    let scenario = three().stand(&[1, 2]).stand(&[2, 3]);
    scenario.budget(Budget { silences: 1, notices: 1, late_votes: 1, ..NOTHING })
}

/// The named scenarios that every test run explores.
pub fn all() -> Vec<(&'static str, Scenario)> {
    vec![
        ("elections", elections()),
        ("votes and a crash", votes_and_a_crash()),
        ("replication", replication()),
        ("three leaders", three_leaders()),
        ("slow leader", slow_leader()),
        ("slow follower", slow_follower()),
        ("joint change", joint_change()),
        ("replacement", replacement()),
        ("two changes", two_changes()),
        ("figure 8", figure_8()),
        ("reads", reads()),
        ("doubts", doubts()),
    ]
}

/// Scenarios that take minutes to hours, and gigabytes of memory.
pub fn large() -> Vec<(&'static str, Scenario)> {
    let refusals = |scenario: Scenario| Scenario { denials_travel: true, ..scenario };
    let longer = three_leaders().budget(Budget { commands: 1, crashes: 1, ..NOTHING });
    vec![
        ("three leaders, a command and a crash", longer),
        ("replication with refusals", refusals(replication())),
        ("joint change with refusals", refusals(joint_change())),
        ("elections and a crash", elections().budget(Budget { crashes: 1, ..NOTHING })),
    ]
}
