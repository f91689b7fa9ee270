//! A linearizability checker for key-value histories. A history is linearizable if some sequential order explains every
//! answer, with each operation taking effect between its call and its answer.
//!
//! It uses the search of Wing and Gong ("Testing and Verifying Concurrent Objects", 1993) with Lowe's memoisation
//! ("Testing for linearizability", 2017). Keys are checked separately, since linearizability is a local property
//! (Herlihy and Wing).
//!
//! An unanswered operation takes effect at most once, at any time after its call. Omit operations that are known to
//! have had no effect. Unanswered reads carry no information.

mod key;
mod search;
mod violation;

pub use key::{Answer, Condition, Request, State};
pub use violation::Violation;

use std::collections::BTreeMap;

/// A timestamp of the history's single clock, in any unit.
pub type Moment = u64;

/// A client's request and its response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    pub client: u32,
    pub key: String,
    pub called_at: Moment,
    pub request: Request,
    /// `None` if the outcome is unknown.
    pub answered: Option<(Moment, Answer)>,
}

/// Why a history is not known to be linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unproven {
    /// No order explains it.
    Violation(Box<Violation>),
    /// The search for this key reached its step limit.
    TooHard { key: String, steps: usize },
}

impl std::fmt::Display for Unproven {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Unproven::Violation(violation) => violation.fmt(f),
            Unproven::TooHard { key, steps } => write!(f, "key {key:?}: no verdict after {steps} steps"),
        }
    }
}

impl std::error::Error for Unproven {}

/// Steps of the search for one key. Histories of real runs take little more than one for each operation.
pub const STEPS_MAX: usize = 20_000_000;

/// Checks a history in which all keys are initially absent.
pub fn check(history: &[Operation]) -> Result<(), Unproven> {
    check_within(history, STEPS_MAX)
}

/// Like [`check`], with a limit of `steps_max` search steps per key.
pub fn check_within(history: &[Operation], steps_max: usize) -> Result<(), Unproven> {
    let mut keys: BTreeMap<&str, Vec<&Operation>> = BTreeMap::new();
    for operation in history {
        keys.entry(&operation.key).or_default().push(operation);
    }
    keys.into_iter().try_for_each(|(key, operations)| violation::judge(key, &operations, steps_max))
}
