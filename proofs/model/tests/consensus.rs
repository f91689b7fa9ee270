//! Checks that all properties hold within the bounds, and that the checker catches injected bugs.
//!
//! `BOUNDS=large cargo test --release -p model -- --nocapture` explores more, for minutes or hours.

use model::consensus::catalogue;
use model::search::{Search, has_large_bounds};
use raft::Mutation;

#[test]
fn no_order_of_events_breaks_a_rule() {
    let mut scenarios = catalogue::all();
    if has_large_bounds() {
        scenarios.extend(catalogue::large());
    }
    let states = scenarios.into_iter().map(|(name, mut scenario)| {
        // Disable log checks: their unique ids would make the state space infinite, and these disks lose nothing.
        scenario.config.mutation = Some(Mutation::LossGoesUnnoticed);
        scenario.check(name)
    });
    let states: usize = states.sum();
    eprintln!("{states} states in all");
}

#[test]
fn rules_that_are_switched_off_are_noticed() {
    use catalogue::*;
    let rules = [
        (Mutation::VoteNotPersisted, votes_and_a_crash()),
        (Mutation::VoteForAnyLog, replication()),
        (Mutation::HalfIsMajority, replacement()),
        (Mutation::AppendNotPersisted, slow_follower()),
        (Mutation::LeaderCountsUnwritten, slow_leader()),
        (Mutation::CommitPriorTerm, figure_8()),
        (Mutation::KeepConflictingTail, replication()),
        (Mutation::OldTermsAnswer, three_leaders()),
        (Mutation::ChangeBeforeOwnCommit, two_changes()),
        (Mutation::JointIgnoresOutgoing, joint_change()),
        (Mutation::ReadWithoutRound, reads()),
        (Mutation::ReadBeforeOwnCommit, reads()),
        (Mutation::AnyAnswerConfirmsReads, reads()),
    ];
    let mut missed = Vec::new();
    for (mutation, mut scenario) in rules {
        scenario.config.mutation = Some(mutation);
        if !scenario.detects(mutation) {
            missed.push(mutation);
        }
    }
    assert!(missed.is_empty(), "not noticed: {missed:?}");
}
