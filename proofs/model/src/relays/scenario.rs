//! The initial state of three relays and their nodes, and the bounds on its exploration.

use super::RELAYS;
use super::action::Action;
use super::member::Node;
use super::states::States;
use super::world::World;
use base::ids::ClusterId;
use base::time::Duration;
use broker::Mutation;
use std::sync::{Mutex, MutexGuard};

/// Longer than a proposal, the founding delay, and the wait for a room's first member.
pub const SECONDS: Duration = Duration::from_secs(3);

/// Longer than a room waits for members that have its cluster in memory.
pub const MINUTES: Duration = Duration::from_secs(6 * 60);

/// The relays that a `--join` names.
pub type Join = &'static [usize];

pub const ALL: Join = &[0, 1, 2];

/// A state that the search must reach, so that the properties do not hold vacuously.
pub type Goal = (&'static str, fn(&Scenario, &World) -> bool);

/// How many times each kind of event may occur. Links and reservations need no bound.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Budget {
    pub stalls: u8,
    /// Handshakes that have an effect. Without a bound, a room could be freed and claimed for ever while a link stalls.
    pub connects: u8,
    pub cuts: u8,
    pub crashes: u8,
    pub wipes: u8,
    pub recoveries: u8,
    pub deletions: u8,
    /// Nodes that disconnect by themselves.
    pub leaves: u8,
}

pub struct Scenario {
    pub joins: [Join; RELAYS],
    pub join_after_wipe: Join,
    pub nodes: Vec<Node>,
    /// Events that lead to the initial state. Disks and links finish their work after each.
    pub prelude: Vec<Action>,
    /// The jumps of the clock, in order.
    pub waits: &'static [Duration],
    pub budget: Budget,
    /// The relays that may be wiped or recovered.
    pub operated: &'static [usize],
    /// The relays at which the room may be deleted.
    pub deleting: &'static [usize],
    /// Clusters from a backup, if any. One of them must get the room.
    pub restored: Vec<ClusterId>,
    pub goals: Vec<Goal>,
    pub mutation: Option<Mutation>,
    pub(super) states: Mutex<States>,
}

impl Scenario {
    /// Three empty relays without links, which all have all three in `--join`.
    pub fn new(nodes: &[Node]) -> Scenario {
        Scenario {
            joins: [ALL; RELAYS],
            join_after_wipe: ALL,
            nodes: nodes.to_vec(),
            prelude: Vec::new(),
            waits: &[],
            budget: Budget::default(),
            operated: &[0],
            deleting: &[0],
            restored: Vec::new(),
            goals: Vec::new(),
            mutation: None,
            states: Mutex::default(),
        }
    }

    /// The relays have linked, and their founding delay is over.
    pub fn linked(self) -> Scenario {
        self.then(&[Action::Link(0, 1), Action::Link(0, 2), Action::Link(1, 2), Action::Wait(SECONDS)])
    }

    pub fn then(mut self, actions: &[Action]) -> Scenario {
        self.prelude.extend(actions);
        self
    }

    pub fn bounds(self, budget: Budget, waits: &'static [Duration]) -> Scenario {
        Scenario { budget, waits, ..self }
    }

    pub fn goal(mut self, name: &'static str, is_reached: fn(&Scenario, &World) -> bool) -> Scenario {
        self.goals.push((name, is_reached));
        self
    }

    pub(super) fn states(&self) -> MutexGuard<'_, States> {
        self.states.lock().expect("no broker has panicked")
    }
}
