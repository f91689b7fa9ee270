//! Checks that the rules for a room's owner hold within the bounds, and that the checker catches injected bugs.

use broker::Mutation;
use model::relays::catalogue::*;
use model::search::{Search, has_large_bounds};

#[test]
fn no_order_of_events_breaks_a_rule() {
    let scenarios = all().into_iter().chain(if has_large_bounds() { large() } else { Vec::new() });
    let states: usize = scenarios.map(|(name, scenario)| scenario.check(name)).sum();
    eprintln!("{states} states in all");
}

#[test]
fn rules_that_are_switched_off_are_noticed() {
    let rules = [
        (Mutation::AdoptsAnySuccessor, mistaken_recovery()),
        (Mutation::LinksUnrecorded, restore()),
        (Mutation::ServesUnsettled, returning_server()),
        (Mutation::ServesUnsettled, empty_and_cut_off()),
        (Mutation::ServesUnsettled, in_memory()),
        (Mutation::OwnLinkFounds, own_link()),
        (Mutation::FoundsUnasked, restore_twice()),
        (Mutation::ConfirmsUnrecorded, competing_founders()),
        (Mutation::DeletesAlone, deletion()),
    ];
    let mut missed = Vec::new();
    for (mutation, mut scenario) in rules {
        scenario.mutation = Some(mutation);
        if !scenario.detects(mutation) {
            missed.push(mutation);
        }
    }
    assert!(missed.is_empty(), "not noticed: {missed:?}");
}
