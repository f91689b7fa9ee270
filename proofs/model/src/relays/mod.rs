//! Bounded model checking of three production [`Broker`](broker::Broker)s: which cluster owns their room, by the rules of
//! `docs/decisions/0001-founding-a-room.md`.
//!
//! A [`World`] holds the relays, their disks and links, and some [`Node`]s; an [`Action`] is a transition; a [`Scenario`] sets the bounds.
//!
//! # Order
//!
//! One decision takes about thirty writes and messages, which have too many orders. So the search is *delay-bounded*: disks and links
//! work in a fixed order until nothing is left to do, except that a few times, at any point, one of them stalls. All other events happen
//! in every order, whenever nothing is left to do or the rest has stalled.
//!
//! # Faults
//!
//! A link that is cut loses its messages, and each end notices that separately. A relay that crashes may or may not have finished its
//! write. It restarts at once but without links, which the others cannot distinguish from downtime.
//!
//! # Time
//!
//! All relays share a clock that advances in jumps. A disk may stall for minutes; a link only until it would time out.
//!
//! # Not modelled
//!
//! - Raft and stored data. A node is its claim and its profile, and hears its relay without delay.
//! - Members that move between relays or are suspended, and takeovers.
//! - A second room, the removal of relays, changing addresses, and clocks that differ.

mod action;
pub mod catalogue;
mod history;
mod member;
mod process;
mod properties;
mod scenario;
mod states;
mod world;

pub use action::Action;
pub use member::Node;
pub use scenario::{Budget, Scenario};
pub use world::World;

use crate::search::Search;
use stateright::{Model, Property};

const RELAYS: usize = 3;

impl Model for Scenario {
    type State = World;
    type Action = Action;

    fn init_states(&self) -> Vec<World> {
        vec![World::new(self)]
    }

    fn actions(&self, world: &World, actions: &mut Vec<Action>) {
        actions.extend(world.actions(self));
    }

    fn next_state(&self, world: &World, action: Action) -> Option<World> {
        world.after(self, action)
    }

    fn properties(&self) -> Vec<Property<Scenario>> {
        let goals = self.goals.iter().map(|&(name, goal)| Property::sometimes(name, goal));
        properties::all().into_iter().chain(goals).collect()
    }
}

impl Search for Scenario {
    /// More would only wait for each other at the table of relay states.
    fn threads() -> usize {
        1
    }

    fn summary(world: &World) -> String {
        world.to_string()
    }
}
