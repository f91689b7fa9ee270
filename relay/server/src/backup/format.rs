//! The file: [`MAGIC`] and a version, then records.
//!
//! A record is its kind in a byte, its length in four (little-endian), and its content. Blocks come first, then the state in pieces,
//! the manifest, and the seal: a hash over the kinds, lengths and hashes of all that comes before. What breaks off has no seal, or
//! says in the end why.

use base::ids::{ClusterId, Hash, JobId};
use base::limits;
use bytes::{Bytes, BytesMut};
use node::block::BlockRef;
use node::state_machine::{Job, JobState, State};
use raft::Index;
use serde::{Deserialize, Serialize};

const MAGIC: &[u8; 15] = b"wordraft backup";

/// Later ones have to read this one for ever.
const VERSION: u8 = 1;

const HEADER_BYTES: usize = MAGIC.len() + 1;

const FRONT_BYTES: usize = 5;

/// Of one record's content.
pub(super) const RECORD_BYTES_MAX: usize = limits::BLOCK_BYTES_MAX;

/// What the state is, for people and programs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    pub cluster: Option<ClusterId>,
    /// The entry of the log after which the state is this one.
    pub index: Index,
    /// Of the state, as members show it.
    pub digest: String,
    pub keys: u64,
    pub texts: u64,
    pub results: u64,
    /// The program that wrote it.
    pub program: String,
    /// What no member had when it was taken.
    #[serde(default, skip_serializing_if = "Missing::is_empty")]
    pub missing: Missing,
}

/// Texts, by name, and results of jobs of which some blocks are missing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Missing {
    pub texts: Vec<String>,
    pub results: Vec<JobId>,
}

impl Missing {
    /// Of a state, where these blocks are there.
    pub fn of(State { documents, jobs, .. }: &State, is_there: impl Fn(&BlockRef) -> bool) -> Missing {
        let texts = documents.values().filter(|document| !document.blocks.iter().all(&is_there));
        let is_incomplete =
            |job: &&Job| matches!(&job.state, JobState::Done(result) if !result.table.iter().all(&is_there));
        Missing {
            texts: texts.map(|document| document.name.clone()).collect(),
            results: jobs.values().filter(is_incomplete).map(|job| job.id).collect(),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.texts.is_empty() && self.results.is_empty()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Record {
    /// A piece of a text or of a table, with the hash that names it.
    Block(Hash, Bytes),
    /// The next piece of the state.
    State(Bytes),
    Manifest(Manifest),
}

/// Kinds of records.
const BLOCK: u8 = 1;
const STATE: u8 = 2;
const MANIFEST: u8 = 3;
const SEAL: u8 = 4;
/// In the place of a seal: why there is none.
const FAILURE: u8 = 5;

/// Why a file is no backup to rely on.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    #[error("it is no backup of wordraft")]
    Foreign,
    #[error("it has version {theirs}, and this program reads up to {VERSION}: use a later program")]
    Version { theirs: u8 },
    #[error("it is damaged")]
    Damaged,
    #[error("it is cut off")]
    CutOff,
    #[error("it was never finished: {0}")]
    Unfinished(String),
}

/// Hash over what came so far.
#[derive(Clone, Copy, Debug)]
struct Chain(Hash);

impl Chain {
    fn new(header: &[u8]) -> Chain {
        Chain(Hash::of(header))
    }

    fn add(&mut self, front: &[u8; FRONT_BYTES], content: Hash) {
        let link = [&self.0.as_bytes()[..], front, content.as_bytes()].concat();
        self.0 = Hash::of(&link);
    }
}

/// Puts records together.
#[derive(Debug)]
pub(super) struct Writer {
    chain: Chain,
}

impl Writer {
    /// With what the file begins with.
    pub fn new() -> (Writer, Bytes) {
        let header = [&MAGIC[..], &[VERSION]].concat();
        (Writer { chain: Chain::new(&header) }, header.into())
    }

    pub fn block(&mut self, name: Hash, block: Bytes) -> [Bytes; 2] {
        self.record(BLOCK, name, block)
    }

    pub fn state(&mut self, piece: Bytes) -> [Bytes; 2] {
        self.record(STATE, Hash::of(&piece), piece)
    }

    pub fn manifest(&mut self, manifest: &Manifest) -> [Bytes; 2] {
        let text = Bytes::from(serde_json::to_vec(manifest).unwrap_or_default());
        self.record(MANIFEST, Hash::of(&text), text)
    }

    pub fn seal(mut self) -> [Bytes; 2] {
        let seal = Bytes::copy_from_slice(self.chain.0.as_bytes());
        self.record(SEAL, Hash::of(&seal), seal)
    }

    /// Instead of the seal.
    pub fn failure(mut self, why: String) -> [Bytes; 2] {
        let why = Bytes::from(why);
        self.record(FAILURE, Hash::of(&why), why)
    }

    fn record(&mut self, kind: u8, hash: Hash, content: Bytes) -> [Bytes; 2] {
        let mut front = [kind; FRONT_BYTES];
        front[1..].copy_from_slice(&(content.len() as u32).to_le_bytes());
        self.chain.add(&front, hash);
        [Bytes::copy_from_slice(&front), content]
    }
}

/// Takes a file apart as it comes. Only after [`Reader::finish`] is it known whether all of it was right.
#[derive(Debug, Default)]
pub struct Reader {
    unread: BytesMut,
    chain: Option<Chain>,
    is_sealed: bool,
}

impl Reader {
    pub fn push(&mut self, bytes: &[u8]) {
        self.unread.extend_from_slice(bytes);
    }

    /// `None`: more has to come.
    pub fn record(&mut self) -> Result<Option<Record>, ReadError> {
        let Some(chain) = &mut self.chain else { return self.begin() };
        if self.is_sealed && !self.unread.is_empty() {
            return Err(ReadError::Damaged);
        }
        let Some(&front) = self.unread.first_chunk::<FRONT_BYTES>() else { return Ok(None) };
        let [kind, length @ ..] = front;
        let length = u32::from_le_bytes(length) as usize;
        if length > RECORD_BYTES_MAX {
            return Err(ReadError::Damaged);
        }
        if self.unread.len() < FRONT_BYTES + length {
            self.unread.reserve(FRONT_BYTES + length - self.unread.len());
            return Ok(None);
        }
        let content = self.unread.split_to(FRONT_BYTES + length).freeze().slice(FRONT_BYTES..);
        let (before, hash) = (chain.0, Hash::of(&content));
        chain.add(&front, hash);
        match kind {
            BLOCK => Ok(Some(Record::Block(hash, content))),
            STATE => Ok(Some(Record::State(content))),
            MANIFEST => serde_json::from_slice(&content)
                .map(Record::Manifest)
                .map(Some)
                .map_err(|_| ReadError::Damaged),
            SEAL if content[..] == before.as_bytes()[..] => {
                self.is_sealed = true;
                self.record()
            }
            FAILURE => Err(ReadError::Unfinished(String::from_utf8_lossy(&content).into_owned())),
            _ => Err(ReadError::Damaged),
        }
    }

    fn begin(&mut self) -> Result<Option<Record>, ReadError> {
        if !MAGIC.starts_with(&self.unread[..self.unread.len().min(MAGIC.len())]) {
            return Err(ReadError::Foreign);
        }
        if self.unread.len() < HEADER_BYTES {
            return Ok(None);
        }
        let header = self.unread.split_to(HEADER_BYTES);
        match header[MAGIC.len()] {
            VERSION => self.chain = Some(Chain::new(&header)),
            theirs => return Err(ReadError::Version { theirs }),
        }
        self.record()
    }

    /// Nothing more comes.
    pub fn finish(&self) -> Result<(), ReadError> {
        match self.is_sealed && self.unread.is_empty() {
            true => Ok(()),
            false if self.chain.is_none() && self.unread.is_empty() => Err(ReadError::Foreign),
            false => Err(ReadError::CutOff),
        }
    }
}
