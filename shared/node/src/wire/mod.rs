//! The wire protocols: [`session`] between a node and its relay, and [`peer`] between members.
//!
//! [`identity`] and [`invitation`] authenticate; [`link`], [`fragment`] and [`host`] parse links. [`outbox`] queues outgoing frames,
//! and [`cutter`] splits them into [`pieces`].
//!
//! Every encoded value is a version byte followed by postcard. Decoders never panic: they reject unknown versions, trailing
//! bytes and oversized input with a typed error.

pub mod cutter;
pub mod fragment;
pub mod host;
pub mod identity;
pub mod invitation;
pub mod link;
pub mod minute;
pub mod outbox;
pub mod peer;
pub mod pieces;
pub mod session;
mod session2;
mod session3;

#[doc(hidden)] // The released paths.
pub use base::codec::{DecodeError, decode, decode_in_place, encode, encoded_bytes};

/// Version of the frames between a node and its relay.
pub const SESSION_VERSION: u8 = 4;

/// The first session version with [`pieces`] and keep-alives.
pub const PIECES_SINCE: u8 = 3;

/// The oldest supported session version, assumed if a node specifies none.
pub const SESSION_VERSION_MIN: u8 = session2::VERSION;

/// Version of the frames between members.
pub const PEER_VERSION: u8 = 4;
