//! Runs production nodes in one thread, on virtual time, and checks Raft's invariants after every input.
//!
//! [`Engine`] holds the members with their disks, clocks and processes. A [`Scenario`] supplies the rest: the network, the
//! relays, the clients and the faults. The simulator draws those from a seed, and the lab takes them from a scene.

pub mod checker;
mod clock;
pub mod disk;
mod durability_check;
mod engine;
pub mod local_clock;
pub mod member;
mod scenario;
pub mod task_blocks;

pub use engine::{Due, Engine, START};
pub use scenario::Scenario;

/// Identifies the core's behaviour: the hash of all outputs in the simulator's pinned run, whose test prints a new value.
pub const CORE_DIGEST: &str = "3676cdbbbe78a3ff8e7aa6084543d96b488defea430f708b49966e1b4f44e303";
