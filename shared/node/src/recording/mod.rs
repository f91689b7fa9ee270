//! The flight recorder: deterministic record and replay of a node.
//!
//! A node is a function of its initial state and inputs. [`Recorder`] writes both, and with each input a fingerprint of
//! all earlier output. [`Reader`] parses the file, [`Replay`] feeds it to a new node and compares the fingerprints, and
//! [`Teller`] produces a readable transcript.
//!
//! # File format
//!
//! [`MAGIC`], then frames: the body's length (4 bytes, little-endian), its complement, the first 8 bytes of the body's
//! BLAKE3 hash, and the body in postcard. The first body is a [`Maker`], the second a [`Start`], and the rest are
//! [`Record`]s. Each input is written before it is handled, so the file includes the one that crashes a node. A killed
//! process leaves at most one truncated frame; a complete recording ends with [`Record::End`].
//!
//! A recording contains texts, values and names. It has no private keys or room secret, which a node never sees.

mod frames;
mod reader;
mod recorder;
mod replay;
mod telling;
#[cfg(test)]
mod tests;

pub use frames::MAGIC;
pub use reader::{ReadError, Reader, Rest};
pub use recorder::{Recorder, StartError, broken_off};
pub use replay::{Divergence, Replay};
pub use telling::{Teller, Told, Topic};

use crate::state_machine::STATE_VERSION;
use crate::wire::PEER_VERSION;
use crate::wire::session::Profile;
use crate::{Input, Node, NodeConfig, NodeError, Ready, Stored};
use base::ids::NodeId;
use base::rng::Seed;
use base::time::Time;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The program version that made a recording. Only the same version can read the rest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Maker {
    pub program: String,
    pub peer_version: u8,
    pub state_version: u8,
}

impl Maker {
    pub fn this_program() -> Maker {
        Maker {
            program: env!("CARGO_PKG_VERSION").to_owned(),
            peer_version: PEER_VERSION,
            state_version: STATE_VERSION,
        }
    }
}

impl fmt::Display for Maker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Maker { program, peer_version, state_version } = self;
        write!(f, "wordraft {program:?} (peers' protocol {peer_version}, state {state_version})")
    }
}

/// A node's initial state.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Start {
    pub me: NodeId,
    pub profile: Profile,
    pub config: NodeConfig,
    pub stored: Stored,
    pub seed: Seed,
    pub at: Time,
}

impl Start {
    pub fn node(self) -> Result<Node, NodeError> {
        let Start { me, profile, config, stored, seed, at } = self;
        Node::new(me, profile, config, stored, seed, at)
    }
}

/// An entry of a recording. `before` is the fingerprint of all earlier output.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Record<I = Input> {
    Input {
        before: Fingerprint,
        at: Time,
        input: I,
    },
    /// `before` is `None` if the file writer ended the recording, rather than the recorder.
    End {
        before: Option<Fingerprint>,
        why: End,
    },
}

/// The reason why a recording ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum End {
    #[error("the node stopped")]
    NodeStopped,
    #[error("the recording had reached its limit of size; the node went on")]
    Limit,
    #[error("the disk was too slow for the recording; the node went on")]
    DiskTooSlow,
    #[error("the recording could not be written any more; the node went on")]
    DiskFailed,
}

/// A truncated BLAKE3 hash of a node's entire output so far.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fingerprint([u8; 8]);

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", u64::from_be_bytes(self.0))
    }
}

impl fmt::Debug for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[derive(Clone, Debug, Default)]
struct Fingerprinting(blake3::Hasher);

impl Fingerprinting {
    fn add(&mut self, ready: &Ready) {
        postcard::to_io(ready, &mut self.0)
            .expect("postcard writes every answer of a node, and a hash takes all");
    }

    fn so_far(&self) -> Fingerprint {
        Fingerprint(first_bytes(self.0.finalize()))
    }
}

fn first_bytes(hash: blake3::Hash) -> [u8; 8] {
    let [a, b, c, d, e, f, g, h, ..] = *hash.as_bytes();
    [a, b, c, d, e, f, g, h]
}
