//! The core's crates as one dependency, under the paths that released programs import.

pub use ::node::{self, block, compute, naming, program, recording, state_machine, storage, wire};
pub use base::{backoff, codec, codec::in_place, histogram, ids, limits, rng, time};
pub use {raft, words};
