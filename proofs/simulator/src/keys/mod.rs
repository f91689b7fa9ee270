//! The key-value workload and its checks.
//!
//! Clients put, compare-and-swap, delete and read a few keys at random members, one request at a time. After a timeout
//! the outcome stays unknown. Watchers receive all changes.
//!
//! [`VersionCheck`](version_check::VersionCheck) checks each reply immediately. At the end, the
//! [`History`](history::History) must be linearizable, and the cluster's state must match the changes.

mod clients;
mod history;
mod version_check;

pub use clients::{Clients, Turn};
pub use history::Judgement;

use node::state_machine::Key;

/// Few, to cause contention.
const KEYS: usize = 4;

/// Every value of this one has a time to live.
const EXPIRING: usize = KEYS - 1;

fn key(number: usize) -> Key {
    format!("key-{number}").parse().expect("short, and not empty")
}
