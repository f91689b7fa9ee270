//! The relay: it carries frames between the members of a room, because browser tabs cannot connect to each other.
//!
//! - [`broker`] has rooms, routing, presence and queues. It never looks inside a frame.
//! - [`entrance`] finds the addresses at which others reach the relay, and [`discovery`] announces them by mDNS.
//! - [`tls`] provides certificates, and decides which authorities a client trusts.
//! - [`os`] wraps the system calls that the relay and the server share, and [`system_user`] finds out who is connected on loopback.
//!
//! Each module that logs names its target in a constant `LOG`. Operators filter by targets, so they stay when code moves.

#![cfg_attr(
    windows,
    allow(clippy::result_large_err, reason = "paths are larger there, in errors at startup")
)]

pub mod broker;
pub mod discovery;
pub mod entrance;
pub mod os;
pub mod system_user;
pub mod tls;
