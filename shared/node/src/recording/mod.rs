//! The flight recorder: deterministic record and replay of a node.
//!
//! A node is a function of its initial state and inputs. [`Recorder`] writes both, and with each input a fingerprint of
//! all earlier output. [`Reader`] parses the file, [`Replay`] feeds it to a new node and compares the fingerprints, and
//! [`Transcriber`] produces a readable transcript.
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
#[cfg(test)]
mod tests;
mod transcript;

pub use frames::MAGIC;
pub use transcript::{Topic, Transcriber, TranscriptLine};

use crate::state_machine::STATE_VERSION;
use crate::wire::PEER_VERSION;
use crate::wire::session::Profile;
use crate::{Input, Inspection, Node, NodeConfig, NodeError, Ready, Stored};
use base::ids::NodeId;
use base::limits;
use base::rng::Seed;
use base::time::Time;
use serde::de::DeserializeOwned;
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
    #[error("the recording reached its size limit; the node kept running")]
    Limit,
    #[error("the disk was too slow for the recording; the node kept running")]
    DiskTooSlow,
    #[error("the recording could not be written any more; the node kept running")]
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
struct OutputHasher(blake3::Hasher);

impl OutputHasher {
    fn add(&mut self, ready: &Ready) {
        base::codec::hash(&mut self.0, ready);
    }

    fn so_far(&self) -> Fingerprint {
        Fingerprint(first_bytes(self.0.finalize()))
    }
}

fn first_bytes(hash: blake3::Hash) -> [u8; 8] {
    let [a, b, c, d, e, f, g, h, ..] = *hash.as_bytes();
    [a, b, c, d, e, f, g, h]
}

/// Encodes a recording. It does no IO: the caller appends the returned bytes to the file.
#[derive(Debug)]
pub struct Recorder {
    fingerprint: OutputHasher,
    bytes: u64,
    bytes_max: u64,
    ended: bool,
}

/// The reason why a recording cannot start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StartError {
    #[error("the node's data takes {bytes} bytes, more than the recording's limit of {bytes_max}")]
    StoreTooLarge { bytes: u64, bytes_max: u64 },
}

impl Recorder {
    /// Starts a recording, which ends before the first input that would exceed `bytes_max`.
    pub fn begin(start: &Start, bytes_max: u64) -> Result<(Recorder, Vec<u8>), StartError> {
        let begin = frames::encode(start);
        let start_bytes = frames::body_bytes(&begin);
        let file = [MAGIC, &frames::encode(&Maker::this_program()), &begin].concat();
        let bytes = file.len() as u64;
        let start_max = limits::RECORDING_START_BYTES_MAX;
        if bytes > bytes_max || start_bytes > start_max {
            return Err(StartError::StoreTooLarge { bytes, bytes_max: bytes_max.min(start_max as u64) });
        }
        Ok((Recorder { fingerprint: OutputHasher::default(), bytes, bytes_max, ended: false }, file))
    }

    /// Call this before the node handles `input`. Returns no bytes once the recording has ended.
    pub fn input(&mut self, at: Time, input: &Input) -> Vec<u8> {
        if self.ended {
            return Vec::new();
        }
        let record = Record::Input { before: self.fingerprint.so_far(), at, input };
        let frame = frames::encode(&record);
        let bytes = self.bytes + frame.len() as u64;
        if bytes > self.bytes_max || frames::body_bytes(&frame) > limits::RECORD_BYTES_MAX {
            return self.end(End::Limit);
        }
        self.bytes = bytes;
        frame
    }

    /// Call this after the node has handled an input.
    pub fn output(&mut self, ready: &Ready) {
        if !self.ended {
            self.fingerprint.add(ready);
        }
    }

    /// Returns the end record, or no bytes if the recording has already ended.
    pub fn end(&mut self, why: End) -> Vec<u8> {
        if std::mem::replace(&mut self.ended, true) {
            return Vec::new();
        }
        ending(Some(self.fingerprint.so_far()), why)
    }

    pub fn has_ended(&self) -> bool {
        self.ended
    }
}

/// The end record for a file whose writer failed or could not keep up.
pub fn broken_off(why: End) -> Vec<u8> {
    ending(None, why)
}

fn ending(before: Option<Fingerprint>, why: End) -> Vec<u8> {
    let record: Record = Record::End { before, why };
    frames::encode(&record)
}

/// The first frame holds only version numbers.
const MAKER_BYTES_MAX: usize = 1024;

#[derive(Debug, Default)]
pub struct Reader {
    /// The buffered input, consumed up to `read`.
    bytes: Vec<u8>,
    read: usize,
    /// The file offset of `bytes[read]`.
    position: u64,
}

/// An error in parsing a recording, which is untrusted input.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    #[error("this is not a wordraft recording, or it is from another version")]
    NoRecording,
    #[error(
        "the recording was made by {theirs}, and this is {ours}: replay it with the program that made it"
    )]
    OtherProgram { theirs: Maker, ours: Maker },
    #[error("the recording ends before the node's start")]
    NoStart,
    #[error("the recording is damaged at byte {position}")]
    Damaged { position: u64 },
    #[error(
        "the record at byte {position} is not understood: another build of this program made the recording"
    )]
    NotUnderstood { position: u64 },
}

/// The data after the last complete record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rest {
    Nothing,
    /// A truncated record of this many bytes.
    Cut(u64),
}

impl Reader {
    pub fn push(&mut self, bytes: &[u8]) {
        self.bytes.drain(..self.read);
        self.read = 0;
        self.bytes.extend_from_slice(bytes);
    }

    /// Parses the header. `None`: push more bytes.
    pub fn start(&mut self) -> Result<Option<Start>, ReadError> {
        if self.position == 0 {
            let waiting = self.waiting();
            let beginning = &waiting[..waiting.len().min(MAGIC.len())];
            if !MAGIC.starts_with(beginning) {
                return Err(ReadError::NoRecording);
            }
            if beginning.len() < MAGIC.len() {
                return Ok(None);
            }
            self.advance(MAGIC.len());
        }
        if self.position == MAGIC.len() as u64 {
            let Some(theirs) = self.next::<Maker>(MAKER_BYTES_MAX)? else { return Ok(None) };
            let ours = Maker::this_program();
            if theirs != ours {
                return Err(ReadError::OtherProgram { theirs, ours });
            }
        }
        self.next(limits::RECORDING_START_BYTES_MAX)
    }

    /// Parses the next record after the header. `None`: push more bytes.
    pub fn record(&mut self) -> Result<Option<Record>, ReadError> {
        self.next(limits::RECORD_BYTES_MAX)
    }

    /// Call this at the end of the file.
    pub fn rest(&self) -> Rest {
        match self.waiting().len() {
            0 => Rest::Nothing,
            bytes => Rest::Cut(bytes as u64),
        }
    }

    fn waiting(&self) -> &[u8] {
        &self.bytes[self.read..]
    }

    fn advance(&mut self, bytes: usize) {
        self.read += bytes;
        self.position += bytes as u64;
    }

    fn next<T: DeserializeOwned>(&mut self, bytes_max: usize) -> Result<Option<T>, ReadError> {
        let position = self.position;
        let frame = frames::first(self.waiting(), bytes_max);
        let Some((body, bytes)) = frame.map_err(|frames::Damaged| ReadError::Damaged { position })? else {
            return Ok(None);
        };
        let Ok(value) = postcard::from_bytes_exact(body) else {
            return Err(ReadError::NotUnderstood { position });
        };
        self.advance(bytes);
        Ok(Some(value))
    }
}

/// A node that is replaying a recording.
#[derive(Debug)]
pub struct Replay {
    node: Node,
    ready: Ready,
    fingerprint: OutputHasher,
    inputs: u64,
}

/// The replayed output differs from the recorded output.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("after input {inputs} the node has put out {replayed}, and when it was recorded {recorded}")]
pub struct Divergence {
    /// The number of inputs replayed. The last one diverged.
    pub inputs: u64,
    pub recorded: Fingerprint,
    pub replayed: Fingerprint,
}

impl Replay {
    pub fn new(start: Start) -> Result<Replay, NodeError> {
        let node = start.node()?;
        Ok(Replay { node, ready: Ready::default(), fingerprint: OutputHasher::default(), inputs: 0 })
    }

    /// Checks that the output so far matches the recording.
    pub fn compare(&self, recorded: Fingerprint) -> Result<(), Divergence> {
        let replayed = self.fingerprint();
        if replayed == recorded {
            return Ok(());
        }
        Err(Divergence { inputs: self.inputs, recorded, replayed })
    }

    /// Handles the next input and returns its output.
    pub fn step(&mut self, at: Time, input: Input) -> &Ready {
        self.inputs += 1;
        self.node.handle(at, input, &mut self.ready);
        self.fingerprint.add(&self.ready);
        &self.ready
    }

    /// The node, and its output for the last input.
    pub fn state(&self) -> (&Node, &Ready) {
        (&self.node, &self.ready)
    }

    pub fn inspect(&self) -> Inspection {
        self.node.inspect()
    }

    pub fn fingerprint(&self) -> Fingerprint {
        self.fingerprint.so_far()
    }

    pub fn inputs(&self) -> u64 {
        self.inputs
    }
}
