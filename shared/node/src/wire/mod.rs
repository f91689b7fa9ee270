//! The wire protocols: [`peer`] between members, and [`session`] between a node and its relay, from the crate of that name.

pub mod peer;
pub mod proof;

pub use ::session::{
    SESSION_VERSION, cutter, fragment, frames as session, host, identity, invitation, lineage, link, minute,
    outbox, pieces,
};

/// Version of the frames between members.
pub const PEER_VERSION: u8 = 4;
