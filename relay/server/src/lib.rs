//! The server: it runs nodes on this machine, and serves the HTTP API, the page and memcached's protocol.
//!
//! From the bottom up:
//!
//! - [`driver`] runs a node: files, threads, timers, and the connection to a relay.
//! - [`intake`] extracts texts from files.
//! - [`service`] wraps a node's requests in typed calls, and [`api`] has their JSON.
//! - [`backup`] and [`recovery`] make a new cluster from a file, or from one server's data.
//! - [`http`] and [`memcached`] serve clients, [`socket`] serves members, and `mesh` links to other relays.
//! - [`host`] runs a relay, `room_host` its nodes, and [`standalone`] a single node.
//!
//! Each module that logs names its target in a constant `LOG`. Operators filter by targets, so they stay when code moves.

#![cfg_attr(
    windows,
    allow(clippy::result_large_err, reason = "paths are larger there, in errors at startup")
)]

pub mod api;
pub mod backup;
mod budget;
pub mod driver;
mod event_log;
mod fair_semaphore;
mod fair_share;
pub mod host;
pub mod http;
pub mod intake;
mod keep_alive;
mod listener;
mod long_work;
pub mod machine;
pub mod memcached;
mod memory;
mod mesh;
pub mod one_time_link;
pub mod person;
mod quotas;
pub mod recovery;
mod room_host;
mod secret;
pub mod service;
pub mod socket;
pub mod standalone;
