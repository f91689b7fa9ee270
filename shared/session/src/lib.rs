//! The protocol between a node and its relay: its [`frames`], and the [`program`] levels that members report in it.
//!
//! [`identity`] and [`invitation`] authenticate, and [`lineage`] identifies invitations; [`link`], [`fragment`] and [`host`] parse links. [`outbox`] queues outgoing frames,
//! and [`cutter`] splits them into [`pieces`].
//!
//! Every encoded value is a version byte followed by postcard. Decoders never panic: they reject unknown versions, trailing
//! bytes and oversized input with a typed error.

pub mod cutter;
pub mod fragment;
pub mod frames;
pub mod host;
pub mod identity;
pub mod invitation;
pub mod lineage;
pub mod link;
pub mod minute;
pub mod outbox;
pub mod pieces;
pub mod program;

/// Version of the frames between a node and its relay.
pub const SESSION_VERSION: u8 = 4;
