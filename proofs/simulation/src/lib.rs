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
pub const CORE_DIGEST: &str = "b4978d7346bba50194957c823aed4e86020d78d234a7d3f87d6582d0b42bb1d4";
