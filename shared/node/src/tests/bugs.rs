//! Bugs known from other implementations that concern the node rather than the Raft core. Each has a test that must fail
//! when the protecting rule is disabled. The list is in `shared/raft/tests/raft/bugs/mod.rs`.

use super::{absences, autopilot, keys};
use crate::NodeConfig;

/// A bug's number, its test, and the mutation under which the test must fail.
macro_rules! bugs {
    ($($number:literal $file:ident::$story:ident without $rule:ident;)*) => {
        $(#[test]
        fn $story() {
            $file::$story(NodeConfig::default());
        })*

        #[cfg(feature = "mutations")]
        const STORIES: &[(u8, &str, fn(NodeConfig), crate::Mutation)] =
            &[$(($number, stringify!($story), $file::$story, crate::Mutation::$rule),)*];
    };
}

bugs! {
    22 autopilot::five_that_die_one_after_the_other_never_leave_fewer_than_three_voters without VotersShrinkToOne;
    22 absences::a_cluster_that_loses_one_after_the_other_never_has_fewer_than_three_voters without VotersShrinkToOne;
    22 autopilot::one_pass_prunes_a_minority_at_most without MajoritiesArePruned;
    22 autopilot::a_rolling_restart_changes_no_voter without AbsentVotersArePruned;
    23 keys::a_change_is_applied_once_through_a_leader_that_dies_before_it_answers without RetryIsAnotherCall;
}

/// Prints each failure, so that a reader can check its cause.
#[cfg(feature = "mutations")]
#[test]
fn every_story_fails_when_its_rule_is_taken_out() {
    for (number, name, story, rule) in STORIES {
        println!("{number} {name} without {rule:?}:");
        let config = NodeConfig { mutation: Some(*rule), ..NodeConfig::default() };
        assert!(std::panic::catch_unwind(|| story(config)).is_err(), "{name} passed without {rule:?}");
    }
}
