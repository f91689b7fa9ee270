//! Compares wordraft with other programs on the same work, in the same run. Methods and results are in
//! `docs/benchmarks.md`.

pub mod allocations;
pub mod raft;
pub mod size;
