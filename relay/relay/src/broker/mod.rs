//! Drives the [`Broker`] in a real relay: authentication, queues, timers and the records on disk.

pub mod capture;
pub mod faults;
mod handshake;
pub mod hub;
pub mod mailbox;
pub mod rooms;

pub use ::broker::*;
pub use handshake::{Caller, Gate, checked, decode};
