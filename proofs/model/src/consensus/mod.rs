//! Bounded model checking of the production [`Raft`](raft::Raft) code. It explores every order of events in a
//! small cluster, and checks the safety properties of Figure 3.2 of Ongaro's dissertation in each state.
//!
//! There is no separate specification that could drift from the code. A [`World`] holds real members, their disks, the
//! network and the [`History`]; an [`Action`] is a transition; a [`Scenario`] sets the bounds. `stateright` searches
//! the state graph.
//!
//! # Faults
//!
//! A sent message stays in the network, so it may arrive at any time, in any order, repeatedly or never. A disk may
//! become slow, so that messages are processed while writes are pending. A member may crash, losing its pending writes.
//! It restarts immediately, since its peers cannot distinguish downtime from delay.
//!
//! # Time
//!
//! Each member has an independent clock that advances only in jumps: to the next heartbeat (one microsecond), past the
//! prompt delay (microseconds), or past an election timeout (hours). Every timestamp is therefore either recent or
//! expired, which is all that the fingerprint records. Election timeouts, failed quorum checks and `late` vote requests
//! are such jumps, and can occur at any point.
//!
//! # Not modelled
//!
//! - Snapshots, log compaction, requested leadership transfers, priorities and pausing individual peers. The simulator
//!   covers these.
//! - Randomized timeouts. Instead, any timer may fire next.
//! - Drivers that skip a `persist` or send too early. The drivers have their own tests.
//! - Responses from a term older than the receiver's durable term. Raft rejects them without changing state.
//!
//! States are deduplicated by Raft's fingerprint, disks, pending writes, messages, history and remaining budget.

mod action;
pub mod catalogue;
mod history;
mod member;
mod scenario;
mod world;

pub use action::Action;
pub use history::{History, Rule};
pub use scenario::{Budget, Scenario, disk, n};
pub use world::World;

use crate::search::Search;
use stateright::{Model, Property};

impl Search for Scenario {}

impl Model for Scenario {
    type State = World;
    type Action = Action;

    fn init_states(&self) -> Vec<World> {
        vec![World::new(self)]
    }

    fn actions(&self, world: &World, actions: &mut Vec<Action>) {
        world.actions(self, actions);
    }

    fn next_state(&self, world: &World, action: Action) -> Option<World> {
        world.after(self, &action).filter(|next| next != world)
    }

    fn within_boundary(&self, world: &World) -> bool {
        world.is_within(self)
    }

    fn properties(&self) -> Vec<Property<Scenario>> {
        vec![
            Property::<Scenario>::always("election safety", |_, world| world.keeps(Rule::ElectionSafety)),
            Property::<Scenario>::always("log matching", |_, world| world.logs_match()),
            Property::<Scenario>::always("leader completeness", |_, world| world.leaders_are_complete()),
            Property::<Scenario>::always("state machine safety", |_, world| {
                world.keeps(Rule::StateMachineSafety)
            }),
            Property::<Scenario>::always("no stale read", |_, world| world.keeps(Rule::NoStaleRead)),
            Property::<Scenario>::always("disk and memory agree", |_, world| world.disks_agree()),
            Property::<Scenario>::always("honest members obey", |_, world| {
                world.keeps(Rule::HonestMembersObey)
            }),
            Property::<Scenario>::always("no panic", |_, world| world.keeps(Rule::NoPanic)),
            // Reachability checks, so that the safety properties do not hold vacuously.
            Property::<Scenario>::sometimes("leaders follow each other", |scenario, world| {
                world.history().leaders() >= scenario.stands.len()
            }),
            Property::<Scenario>::sometimes("commands are committed", |scenario, world| {
                world.history().commands() >= usize::from(scenario.budget.commands)
            }),
            Property::<Scenario>::sometimes("the configuration is changed", |scenario, world| {
                scenario.changes.is_empty() || world.history().has_changed_membership()
            }),
            Property::<Scenario>::sometimes("everything happened", |_, world| {
                world.left() == Budget::default()
            }),
        ]
    }
}
