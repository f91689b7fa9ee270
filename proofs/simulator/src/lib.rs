//! Deterministic simulation of whole clusters.
//!
//! This third driver runs the production `Node` on virtual time. Its network and disks lose, delay, duplicate and
//! reorder, and members crash, freeze, leave and join. The seed determines everything, so every run is reproducible.
//!
//! A run has two phases. First, a workload runs under faults, and [`simulation::checker`] tests the invariants after every input.
//! Then the faults end, and the cluster must converge, respond, and still have everything that it acknowledged.
//!
//! Mutation tests validate the simulator: [`Sabotage`] breaks one rule, which a stated number of seeds must detect.

mod doubts;
mod faults;
mod faulty;
mod kept;
mod keys;
mod library;
mod memory;
mod network;
mod old_disks;
mod operator;
pub mod pinned;
mod procedures;
mod relays;
mod sabotage;
mod slow_link;
#[cfg_attr(target_family = "wasm", path = "stored_clients/absent.rs")]
mod stored_clients;
mod stores;
mod targeted_crash;
mod transcript;
mod workload;
mod world;

pub use procedures::Procedure;
pub use sabotage::Sabotage;
pub use world::tracing::{Traced, TracedRun};
pub use world::{Options, Recording, Verdict, run};

/// Seeds that failed once, from `proofs/simulator/seeds.txt`: a seed in each line, and why it is kept.
pub fn saved_seeds() -> Vec<u64> {
    let lines = include_str!("../seeds.txt").lines();
    let seeds = lines.map(|line| line.split('#').next().unwrap_or_default().trim());
    seeds.filter(|seed| !seed.is_empty()).map(|seed| seed.parse().expect("a number in seeds.txt")).collect()
}
