//! Bugs that other implementations shipped, each pinned by a story that fails when its rule is taken out.
//!
//! 1. A configuration change before the first commit of the leader's own term: two disjoint quorums.
//! 2. A configuration that takes effect when it commits, not when it is appended.
//! 3. A cluster that stays in the joint configuration.
//! 4. Pre-vote and check-quorum together: no leader can be elected.
//! 5. A long log of a low term and a short log of a high term.
//! 6. A leader that reaches a majority only through one member; links that work in one direction.
//! 7. A disk that hangs while heartbeats continue; a process that stands still.
//! 8. A stale read after a pause.
//! 9. A read before the leader's first commit of its own term.
//! 10. A commit without a quorum, from a clever sort.
//! 11. A commit of an earlier term (Figure 8 of the paper).
//! 12. A snapshot that keeps a conflicting entry, or an old configuration.
//! 13. A follower behind an idle log that was compacted completely.
//! 14. Late and duplicated answers; the same index in another term.
//! 15. Acknowledgements of the storage that come out of order.
//! 16. A learner whose vote is needed.
//! 17. A removed leader that continues to lead; a lost last message.
//! 18. A leadership transfer to a dead member that stops writes.
//! 19. Uncommitted bytes that are never subtracted. Here they are the difference of two sums over the log, not a counter.
//! 20. Elections that never end. Election timeouts are one to two times the minimum, and a vote for a leader holds for one.
//! 21. A member that lost its disk and keeps its id. Here a lost log also means a new key, and with it a new id.
//! 22. An autopilot that removes voters until one is left.
//! 23. A retry that is applied twice.
//! 24. A follower that lost acknowledged entries and never catches up.
//!
//! 22 and 23 concern whole nodes: `shared/src/node/tests/bugs.rs`.

mod commits;
mod configurations;
mod elections;
mod reads;
mod snapshots;
mod stalls;

use raft::Config;

/// A bug's number, its regression test, and the mutations that must make the test fail.
macro_rules! bugs {
    ($($number:literal $file:ident::$story:ident without [$($rule:ident),+];)*) => {
        $(#[test]
        fn $story() {
            $file::$story(Config::default());
        })*

        #[cfg(feature = "mutations")]
        const STORIES: &[(u8, &str, fn(Config), &[raft::Mutation])] = &[
            $(($number, stringify!($story), $file::$story, &[$(raft::Mutation::$rule),+]),)*
        ];
    };
}

bugs! {
    1 configurations::a_change_before_the_own_term_commit_would_make_two_disjoint_quorums without [ChangeBeforeOwnCommit];
    2 configurations::a_configuration_counts_from_the_log_and_not_from_its_commit without [ConfigurationAtCommit];
    3 configurations::a_new_leader_leaves_the_joint_configuration_of_the_old_one without [JointLeftByItsLeaderOnly];
    4 elections::pre_vote_and_check_quorum_together_still_elect without [LowTermsGetNoAnswer];
    5 elections::a_long_log_of_a_low_term_and_a_short_log_of_a_high_term_find_a_leader without [RefusalTeachesNothing];
    6 elections::a_leader_that_reaches_only_the_bridge_makes_way_for_it without [LeaderNeverDoubts];
    6 elections::a_leader_that_everybody_hears_and_that_hears_nobody_makes_way without [LeaderNeverDoubts];
    7 stalls::a_leader_whose_disk_hangs_makes_way without [DiskStallIgnored];
    7 stalls::a_disk_that_hangs_is_not_forgiven_for_newer_writes without [DiskStallIgnored];
    7 stalls::a_paused_leader_checks_its_quorum_before_any_input without [PauseGoesUnnoticed];
    8 reads::a_late_answer_to_an_earlier_round_confirms_no_later_read without [AnyAnswerConfirmsReads];
    8 reads::reads_after_a_pause_are_refused_not_answered_stale without [ReadWithoutRound];
    9 reads::a_fresh_leader_answers_nothing_before_it_knows_what_is_committed without [ReadBeforeOwnCommit];
    10 commits::half_of_four_commits_nothing without [CommitWithoutSlowest];
    10 commits::half_of_four_elects_nobody without [HalfIsMajority];
    11 commits::an_entry_of_an_earlier_term_does_not_commit_by_being_counted without [CommitPriorTerm];
    12 snapshots::a_snapshot_replaces_a_conflicting_tail_and_the_configuration
        without [SnapshotKeepsConflictingTail, SnapshotKeepsMembership];
    13 snapshots::a_follower_behind_an_idle_log_that_is_purged_whole without [IdleLogSendsNoSnapshot];
    14 commits::a_late_or_doubled_answer_takes_nothing_back without [MatchedMovesBack, StaleRejectionCounts];
    14 commits::an_acknowledgement_of_an_earlier_term_counts_for_nothing without [OldTermsAnswer];
    15 commits::an_acknowledgement_of_a_write_says_nothing_about_what_came_to_its_place without [OldWritesCountForNew];
    16 elections::a_learner_votes_when_it_is_asked without [LearnersDoNotVote];
    16 elections::a_learner_whose_log_is_the_newest_stands_when_its_vote_is_needed without [LearnersNeverStand];
    17 configurations::a_removed_leader_hands_over_once_its_removal_is_committed without [RemovedLeaderStays];
    17 configurations::the_last_message_to_a_removed_member_may_be_lost without [FarewellForgotten];
    17 configurations::the_notice_of_a_removal_is_repeated_until_it_is_answered without [FarewellForgotten];
    17 configurations::a_new_leader_tells_whom_the_old_one_could_not_tell without [FarewellForgotten];
    18 stalls::a_dead_target_stops_proposals_for_one_election_timeout_at_most without [TransferNeverEnds];
    19 commits::uncommitted_bytes_are_bounded_and_come_free_again without [UncommittedNeverFreed];
    20 elections::ticks_do_not_restart_the_election_timer without [PatienceDrawnAtEveryTick];
    20 elections::members_in_lockstep_still_elect without [TiesRepeat];
    21 elections::a_wiped_member_is_no_quorum_of_its_own without [EmptyDiskIsCluster];
    24 commits::a_follower_that_has_lost_acknowledged_entries_gets_them_again without [LossGoesUnnoticed];
}

/// Prints each failure, so that a reader can check that the test fails for the intended reason.
#[cfg(feature = "mutations")]
#[test]
fn every_story_fails_when_its_rule_is_taken_out() {
    let mut passed = Vec::new();
    for (number, name, story, rules) in STORIES {
        for rule in *rules {
            let config = Config { mutation: Some(*rule), ..Config::default() };
            match std::panic::catch_unwind(|| story(config)) {
                Ok(()) => passed.push((name, rule)),
                Err(reason) => println!("{number:>2} {name}\n   without {rule:?}: {}", first_line(&*reason)),
            }
        }
    }
    assert!(passed.is_empty(), "passed without their rules: {passed:#?}");
}

#[cfg(feature = "mutations")]
fn first_line(reason: &(dyn std::any::Any + Send)) -> &str {
    let text = reason.downcast_ref::<String>().map(String::as_str);
    text.or_else(|| reason.downcast_ref::<&str>().copied()).unwrap_or("?").lines().next().unwrap_or_default()
}
