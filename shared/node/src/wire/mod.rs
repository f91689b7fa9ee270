//! What travels: the relay's session frames ([`session`]), the frames between members ([`peer`]), the identity behind
//! both ([`identity`]), what a room's links allow ([`invitation`]), and the encoding they share. In which order and
//! [`pieces`] frames go out is decided in [`outbox`] and [`cutter`]. What only links have is in [`fragment`], whom they lead
//! to in [`host`].
//!
//! Every encoded value starts with one byte, the version of its protocol; the rest is postcard. A decoder refuses
//! other versions, leftover bytes and anything over its limit with a typed error, and never panics.

pub mod cutter;
pub mod fragment;
pub mod host;
pub mod identity;
pub mod invitation;
pub mod minute;
pub mod outbox;
pub mod peer;
pub mod pieces;
pub mod session;
mod session2;
mod session3;

/// Version of the frames between a node and its relay.
pub const SESSION_VERSION: u8 = 4;

/// The first version of these frames whose speakers know [`pieces`] and signs of life.
pub const PIECES_SINCE: u8 = 3;

/// The oldest version of these frames that is still spoken: what a node speaks that names none.
pub const SESSION_VERSION_MIN: u8 = session2::VERSION;

/// Version of the frames between members.
pub const PEER_VERSION: u8 = 4;
