//! The lab: real nodes play a [`Scene`], with exact delays and no random faults. docs/lab.md describes the language.
//!
//! Only the election timeouts are random, and the scene's seed determines them. The same text therefore gives the same
//! [`Run`], byte for byte, natively and as Wasm.

mod actions;
mod clients;
mod condition;
pub mod lessons;
mod relay;
pub mod rules;
mod run;
mod scene;
mod setup;
pub mod simulated;
mod verdict;
mod words;
mod world;

pub use run::Run;
pub use scene::{MILLIS_MAX, Scene, SceneError};
pub use verdict::Verdict;

/// Identifies the core's behaviour in links that hand in a run.
pub fn core() -> &'static str {
    &simulation::CORE_DIGEST[..8]
}
