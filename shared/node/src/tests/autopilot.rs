//! Table tests of the autopilot. A line such as `S+L S+v T+l T-l` gives each node's kind, link and role:
//!
//! - Kind: **S**erver, **T**ab, **H**idden tab, **M**emory-only tab, **N**ew tab, **I**nvited tab, **U**nnamed server,
//!   unnamed tab of a **P**upil, server **C**hosen or **E**xcluded by a manager, or observer (**G**).
//! - Link: `+` stable, `*` just connected, `m` online for minutes, `h` for hours, `!` online with lost log entries,
//!   `~` just disconnected, `5` offline for five seconds, `-` offline for long.
//! - Role: **L**eader, **v**oter, **l**earner, or `.` for a non-member.
//!
//! Servers with the same final digit share a machine. The expected line has the new roles, or is empty for no change.

use crate::NodeConfig;
use crate::membership::autopilot::{Candidate, Facts, Link, decide};
use crate::membership::machines::Machine;
use crate::state_machine::MemberPolicy;
use crate::wire::session::Eligibility;
use base::ids::{Kind, NodeId};
use base::limits;
use base::time::{Duration, Time};
use raft::Membership;
use std::collections::{BTreeMap, BTreeSet};

const NOW: Time = Time::from_millis(100_000_000);

fn node(number: usize) -> NodeId {
    let mut bytes = [0; 10];
    bytes[..2].copy_from_slice(&(number as u16 + 1).to_be_bytes());
    NodeId::from_bytes(bytes)
}

fn ago(duration: Duration) -> Time {
    Time::from_micros(NOW.as_micros() - duration.as_micros() as u64)
}

fn parse_candidate(node: NodeId, kind: u8, link: u8, machine: &[u8]) -> Candidate {
    let long_ago = ago(Duration::from_secs(100));
    Candidate {
        kind: if matches!(kind, b'S' | b'U' | b'C' | b'E') { Kind::Server } else { Kind::Tab },
        machine: match machine {
            [machine] => Machine::OfServers(u64::from(*machine)),
            _ => Machine::Of(node),
        },
        durable: kind != b'M',
        returned: kind != b'N',
        observer: kind == b'G',
        eligibility: match kind {
            b'I' => Eligibility::Never,
            b'U' | b'P' => Eligibility::AfterTrial,
            _ => Eligibility::AtOnce,
        },
        policy: match kind {
            b'C' => Some(MemberPolicy::Voter),
            b'E' => Some(MemberPolicy::NonVoter),
            _ => None,
        },
        present_since: Some(match link {
            b'm' => ago(Duration::from_secs(3 * 60)),
            b'h' => ago(Duration::from_secs(3 * 60 * 60)),
            _ => long_ago,
        }),
        incomplete: link == b'!',
        link: match link {
            b'+' | b'!' | b'm' | b'h' => Link::Online { since: long_ago },
            b'*' => Link::Online { since: ago(Duration::from_millis(500)) },
            b'~' => Link::Offline { since: ago(Duration::from_millis(500)) },
            b'5' => Link::Offline { since: ago(Duration::from_secs(5)) },
            _ => Link::Offline { since: long_ago },
        },
        caught_up_since: matches!(link, b'+' | b'*' | b'm' | b'h').then_some(long_ago),
        hidden_since: (kind == b'H').then_some(long_ago),
    }
}

fn plan(before: &str, unwanted: &[usize]) -> String {
    plan_with(&NodeConfig::default(), before, unwanted)
}

pub(super) fn plan_with(config: &NodeConfig, before: &str, unwanted: &[usize]) -> String {
    let mut membership = Membership::default();
    let mut candidates = BTreeMap::new();
    let mut leader = node(0);
    let words: Vec<&str> = before.split_whitespace().collect();
    for (number, word) in words.iter().enumerate() {
        let [kind, link, role, machine @ ..] = word.as_bytes() else { panic!("{word}") };
        match role {
            b'L' | b'v' => membership.voters.insert(node(number)),
            b'l' => membership.learners.insert(node(number)),
            _ => false,
        };
        if *role == b'L' {
            leader = node(number);
        }
        candidates.insert(node(number), parse_candidate(node(number), *kind, *link, machine));
    }
    let unwanted: BTreeSet<NodeId> = unwanted.iter().map(|number| node(*number)).collect();
    let facts = Facts {
        now: NOW,
        leader,
        membership: &membership,
        candidates: &candidates,
        unwanted: &unwanted,
        leaving: &BTreeSet::new(),
    };
    let Some(change) = decide(&facts, config) else { return String::new() };
    let role = |number: usize| match node(number) {
        node if change.voters.contains(&node) => 'v',
        node if change.learners.contains(&node) => 'l',
        _ => '.',
    };
    words
        .iter()
        .enumerate()
        .map(|(number, word)| format!("{}{}", &word[..2], role(number)))
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn no_machine_has_a_majority_where_three_can_share_the_votes() {
    check(&[
        // A relay with three nodes, and servers on separate machines.
        ("S+L1 S+v1 S+v1", ""),
        ("S+L1 S+v1 S+v1 S+l2", ""),
        ("S+L1 S+v1 S+v1 S+l2 S+l3", "S+v S+l S+l S+v S+v"),
        ("S+L1 S+l1 S+l1 S+v2 S+v3", ""),
        ("S+L1 S+v1 S+v1 S+l2 S+l3 S+l4", "S+v S+v S+l S+v S+v S+v"),
        // Tabs are fewer than the servers that vote.
        ("S+L1 S+v1 S+v1 S+l2 S+l3 T+l T+l T+l", "S+v S+l S+l S+v S+v T+v T+v T+l"),
        ("S+L1 S+v1 S+l2 S+l2 S+l3 S+l3", "S+v S+v S+v S+v S+v S+l"),
    ]);
}

#[test]
fn no_machine_takes_the_majority_while_another_is_offline() {
    check(&[
        ("S+L1 S+l1 S+l1 S+v2 S-v3", ""),
        ("S+L1 S+v1 S+v2 S+v2 S-v3", ""),
        // Tabs could be closed one by one, so it does not lose its vote to them either.
        ("S+L1 S+l1 S+l1 S+v2 S-v3 T+l T+l T+l", "S+v S+l S+l S+v S-v T+v T+v T+l"),
        ("S+L1 S+v1 S+l1 S+v2 S+v3 S-v4", "S+v S+l S+l S+v S+v S-."),
        ("S+L1 S+v1 S+l1 S+v2 S-v3 S-v4", "S+v S+l S+l S+v S-v S-."),
        // A new server takes its place, on the same machine or on another.
        ("S+L1 S+l1 S+v2 S-v3 S+l3", "S+v S+l S+v S-. S+v"),
        ("S+L1 S+l1 S+v2 S-v3 S+l4", "S+v S+l S+v S-. S+v"),
        ("S+L1 S+l1 S+l1 S+v2 S!v3", "S+v S+l S+l S+v S!l"),
        ("S+L1 S+l1 S+l1 S+v2 S!l3", ""),
        ("S+L1 S+v1 S+v2 S+v2 S!v3", "S+v S+l S+v S+l S!l"),
        // The third machine has never had a vote.
        ("S+L1 S+v1 S+v1 S+l2 S5l3", ""),
    ]);
    assert_eq!(plan("S+L1 S+l1 S+v2 S-v3", &[3]), "S+v S+v S+v S-.", "an operator removes the machine");
}

#[test]
fn invited_members_never_vote() {
    check(&[
        ("S+L I+l I+l I+l", ""),
        ("S+L S+v S+v I+l I+l", ""),
        ("S+L S+v S~v I+l I+l", ""),
        // It founded the room.
        ("I+L I+l I+l", ""),
        ("I+L T+l I+l", "I+l T+v I+l"),
        // A voter with a disk is not replaced by a diskless one.
        ("I+L M+l I+l", ""),
        // An earlier program gave them votes.
        ("I+L I+v I+v", ""),
        ("I+L I+v I+v T+l", "I+l I+l I+l T+v"),
        ("T+L I+v I+v", "T+v I+l I+l"),
    ]);
}

#[test]
fn tabs_that_no_operator_has_named_vote_after_a_trial() {
    check(&[
        ("S+L P+l P+l", ""),
        ("S+L Pml Pml", "S+v Pmv Pmv"),
        ("S+L S+v S+v Pml Pml", ""),
        ("S+L S+v S+v Phl Phl", "S+v S+v S+v Phv Phv"),
        ("S+L S+v S-v Pml", "S+v S+v S-. Pmv"),
    ]);
}

#[test]
fn five_servers_with_the_secret_vote_at_once_and_further_ones_after_a_trial() {
    check(&[
        ("S+L U+l U+l", "S+v U+v U+v"),
        ("S+L U+l U*l", ""),
        ("S+L S+v S+v U+l U+l", "S+v S+v S+v U+v U+v"),
        ("S+L U+l U+l U+l U+l U+l U+l", "S+v U+v U+v U+v U+v U+l U+l"),
        ("S+L U+v U+v U+v U+v Uml Uml", ""),
        ("S+L U+v U+v U+v U+v Uml T+l", ""),
        ("S+L U+v U+v U+v U+v Uhl Uhl", "S+v U+v U+v U+v U+v Uhv Uhv"),
        // Those that need no trial come first.
        ("S+L S+v S+v U+l U+l S+l S+l", "S+v S+v S+v U+l U+l S+v S+v"),
        ("S+L U+v U+v U+v U-v U+l", "S+v U+v U+v U+v U-. U+v"),
        ("T+L T+v T+v U+l", "T+v T+v T+l U+v"),
        // Servers that their machine keeps from voting do not count towards the five.
        ("S+L1 S+v1 S+v1 U+l2 U+l3 U+l4", "S+v S+v S+l U+v U+v U+v"),
    ]);
}

#[test]
fn managers_choose_the_voters() {
    check(&[
        ("S+L S+v S+v C+l E+l", "S+v S+v S+l C+v E+l"),
        ("S+L S+v S+v S+v S+v S+v S+v C+l", "S+v S+v S+v S+v S+v S+v S+l C+v"),
        ("S+L S+v S+v E+l E+l", ""),
    ]);
}

#[test]
fn a_member_that_lost_log_entries_does_not_vote() {
    check(&[
        ("S+L S+v S+v S!v S+v", "S+v S+v S+v S!l S+l"),
        ("S+L S+v S+v S!v S+v S+l", "S+v S+v S+v S!l S+v S+v"),
        // The other two keep their votes, so that neither acknowledges anything alone.
        ("S+L S!v S+v", "S+v S!l S+v"),
        ("S+L S!l S+v", ""),
        ("S+L S*l S+v", ""),
        ("S+L S+l S+v", "S+v S+v S+v"),
        ("S+L S!l S+l", ""),
        // The other one cannot be asked, so nothing is decided without it.
        ("S+L S!v S-v", ""),
    ]);
}

fn check(table: &[(&str, &str)]) {
    for (before, after) in table {
        assert_eq!(plan(before, &[]), *after, "after {before}");
    }
}

#[test]
fn strangers_become_learners_and_learners_voters() {
    check(&[
        ("S+L", ""),
        ("S+L S+.", "S+v S+l"),
        ("S+L T*. T+.", "S+v T*l T+l"),
        // Two voters need both; one and a learner do as well.
        ("S+L S+l", ""),
        ("S+L S+l S+l", "S+v S+v S+v"),
        // Not before it has stayed a while.
        ("S+L S+l S*l", ""),
        ("S+L S+v S+v S+l", ""),
        ("S+L S+v S+v S+l S+l", "S+v S+v S+v S+v S+v"),
        ("S+L G+l G+l", ""),
        // An earlier program may have given it a vote.
        ("S+L S+v G+v S+l", "S+v S+v G+l S+v"),
        // A sole voter is not replaced.
        ("T+L S+l", ""),
    ]);
}

#[test]
fn seven_vote_at_most() {
    check(&[("S+L S+l S+l S+l S+l S+l S+l S+l S+l", "S+v S+v S+v S+v S+v S+v S+v S+l S+l")]);
}

#[test]
fn a_full_room_prefers_connected_members() {
    let line = |voters: usize, gone: usize, strangers: usize, roles: [&str; 4]| {
        let [leader, voter, learner, stranger] = roles;
        let others = [vec![voter; voters - 1], vec![learner; gone], vec![stranger; strangers]].concat();
        [vec![leader], others].concat().join(" ")
    };
    let full = limits::ROOM_MEMBERS_MAX - 7;
    let before = ["S+L", "S+v", "T~l", "T+."];
    assert_eq!(plan(&line(7, full, 0, before), &[]), "", "all of them fit");
    let after = plan(&line(7, full, 9, before), &[]);
    let count = |what: &str| after.split(' ').filter(|word| *word == what).count();
    assert_eq!((count("S+v"), count("T+l"), count("T~l"), count("T~.")), (7, 9, full - 9, 9));
    assert_eq!(count("T+."), 0);
}

#[test]
fn servers_are_preferred_and_then_visible_tabs() {
    check(&[
        ("T+L T+v T+v S+l S+l S+l", "T+v T+v T+l S+v S+v S+v"),
        ("S+L S+v S+v T+l H+l T+l", "S+v S+v S+v T+v H+l T+v"),
        // Three servers allow at most two voting tabs.
        ("S+L S+v S+v T+v T+v T+l T+l", ""),
        ("S+L S+v S+v T+v H+v T+l T+l", "S+v S+v S+v T+v H+l T+v T+l"),
        ("S+L S+v S+v T+v T+v S+l S+l", "S+v S+v S+v T+v T+v S+v S+v"),
        ("S+L S+v S+v S+v T+l T+l T+l T+l", "S+v S+v S+v S+v T+v T+v T+v T+l"),
        // Its disk may end with a private window.
        ("S+L S+v S+v N+l T+l N+l T+l", "S+v S+v S+v N+l T+v N+l T+v"),
        ("S+L S+v S+v N+v T+v T+l", ""),
        // Without three servers there is nothing to anchor to.
        ("S+L T+l T+l T+l T+l", "S+v T+v T+v T+v T+v"),
    ]);
}

#[test]
fn dead_voters_are_swapped_or_demoted_and_never_below_three() {
    check(&[
        ("S+L S~v S+v S+l", ""),
        ("S+L S5v S+v S+l", "S+v S5l S+v S+v"),
        // Offline for so long that it is removed altogether.
        ("S+L S-v S+v S+l", "S+v S-. S+v S+v"),
        ("S+L S-v S+v", ""),
        ("S+L S5v S+v S+v S+v", "S+v S5l S+v S+v S+l"),
        ("S+L S5v S5v S+v S+v", "S+v S5l S5l S+v S+v"),
        ("S+L S+v S+v S+v S5v S5v S5v", "S+v S+v S+v S+l S5l S5l S5l"),
        // More than a minority is offline, so nothing changes.
        ("S+L S-v S-v", ""),
        ("S+L S-v S-v S+l S+l", ""),
    ]);
}

#[test]
fn dead_learners_are_removed_after_a_while() {
    check(&[("S+L S5l", ""), ("S+L S-l", "S+v S-."), ("S+L S-.", "")]);
}

#[test]
fn an_unwanted_member_is_dropped_unless_too_few_would_remain() {
    assert_eq!(plan("S+L S~v S+v S+l", &[1]), "S+v S~. S+v S+v");
    assert_eq!(plan("S+L S~v S+v", &[1]), "");
    assert_eq!(plan("S+L S~l S+l", &[1]), "S+v S~. S+l");
}

#[test]
fn three_servers_among_the_voters_always_form_a_majority() {
    for servers in 3..=9 {
        for tabs in 0..=9 {
            for voters in 1..=3 {
                let server = |number| {
                    if number == 0 {
                        "S+L"
                    } else if number < voters {
                        "S+v"
                    } else {
                        "S+l"
                    }
                };
                let words: Vec<&str> = (0..servers).map(server).chain((0..tabs).map(|_| "T+l")).collect();
                let before = words.join(" ");
                let after = plan(&before, &[]);
                let after = if after.is_empty() { before.replace('L', "v") } else { after };
                let count = |kind: &str| {
                    after.split(' ').filter(|word| word.starts_with(kind) && word.ends_with('v')).count()
                };
                let (servers, tabs) = (count("S"), count("T"));
                assert!((servers + tabs) % 2 == 1 && servers + tabs <= 7, "{after}");
                assert!(servers > tabs, "{after}");
            }
        }
    }
}

/// The number of voters after each failure, as the followers fail one by one and the autopilot runs in between.
fn voters_after_each_death(config: &NodeConfig) -> Vec<usize> {
    let mut members = "S+L S+v S+v S+v S+v".to_owned();
    let mut voters = Vec::new();
    while let Some(victim) = members.rfind("S+v") {
        members.replace_range(victim..victim + 3, "S5v");
        let after = plan_with(config, &members, &[]);
        if !after.is_empty() {
            members = after.replacen("S+v", "S+L", 1);
        }
        voters.push(members.matches(['v', 'L']).count());
    }
    voters
}

/// Bug 22 of `shared/raft/tests/raft/bugs`: 5 voters become 3, then 1, and the next failure is the last.
pub fn five_that_die_one_after_the_other_never_leave_fewer_than_three_voters(config: NodeConfig) {
    assert_eq!(voters_after_each_death(&config), [3, 3, 3, 3]);
}

/// The other half of bug 22: a restarted voter returns before it is replaced.
pub fn a_rolling_restart_changes_no_voter(config: NodeConfig) {
    let restarts = [
        "S+L S~v S+v S+l",
        "S+L S+v S~v S+l",
        "S+L S~v S+v S+v S+v S+l",
        "S+L S+v S~v S+v S+v S+l",
        "S+L S+v S+v S~v S+v S+l",
        "S+L S+v S+v S+v S~v S+l",
    ];
    for restart in restarts {
        assert_eq!(plan_with(&config, restart, &[]), "", "{restart}");
    }
}

#[test]
fn the_examples_of_the_document_hold() {
    // Servers, and how many of them and of twenty tabs vote (docs/autopilot.md).
    let table = [(0, (0, 7)), (1, (1, 6)), (2, (2, 5)), (3, (3, 2)), (4, (4, 3)), (5, (5, 2)), (7, (7, 0))];
    for (servers, expected) in table {
        let all = [vec!["S+l"; servers], vec!["T+l"; 20]].concat().join(" ");
        let after = plan(&all.replacen('l', "L", 1), &[]);
        let votes =
            |kind| after.split(' ').filter(|word| word.starts_with(kind) && word.ends_with('v')).count();
        assert_eq!((votes('S'), votes('T')), expected, "{servers} servers");
    }
    check(&[
        // All tabs are closed, one server dies, one tab is closed, one is hidden, two more servers come.
        ("S+L S+v S+v T5v T5v T5l", "S+v S+v S+v T5l T5l T5l"),
        ("S+L S+v S5v T+v T+v T+l T+l T+l", "S+v S+v S5l T+v T+v T+v T+v T+v"),
        ("S+L S+v S+v T5v T+v T+l", "S+v S+v S+v T5l T+v T+v"),
        ("S+L S+v S+v H+v T+v T+l", "S+v S+v S+v H+l T+v T+v"),
        ("S+L S+v S+v T+v T+v S+l S+l", "S+v S+v S+v T+v T+v S+v S+v"),
    ]);
}

pub fn one_pass_prunes_a_minority_at_most(config: NodeConfig) {
    for voters in [3, 5, 7] {
        for gone in 0..voters {
            let others = [vec!["S+v"; voters - 1 - gone], vec!["S-v"; gone]].concat();
            let before = [vec!["S+L"], others].concat().join(" ");
            let after = plan_with(&config, &before, &[]);
            if after.is_empty() {
                continue;
            }
            let count = |kind| after.split(' ').filter(|w| w.starts_with(kind) && w.ends_with('v')).count();
            let (live, dead) = (count("S+"), count("S-"));
            assert!(gone <= (voters - 1) / 2 && live + dead >= 3, "{before} -> {after}");
            // An online voter may be demoted to keep the number odd.
            assert!(voters - gone - live <= 1, "{before} -> {after}");
        }
    }
}
