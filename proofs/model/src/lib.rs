//! Bounded model checking of production code, with `stateright`. See `docs/model-checking.md`.

pub mod consensus;
pub mod relays;
pub mod search;
