//! The backup file format: [`MAGIC`] and a version byte, then records.
//!
//! A record has a kind (1 byte), a length (4 bytes, little-endian) and content. Blocks come first, then the state in
//! pieces, the manifest, and the seal: a hash chain over all earlier records. A truncated file has no seal, and a
//! failed backup ends with the reason instead.
//!
//! In version 2, kept rooms come before the main room. Each has its blocks, state and manifest, and then a record with its name.

use base::ids::{ClusterId, Hash, JobId, RoomName};
use base::limits;
use bytes::{Bytes, BytesMut};
use node::block::BlockRef;
use node::state_machine::{Job, JobState, StateMachine};
use raft::Index;
use relay::broker::RoomLinks;
use rooms::Label;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufReader, Read, Seek};

const MAGIC: &[u8; 15] = b"wordraft backup";

/// All future releases must be able to read these versions. A backup without kept rooms has the first.
const FIRST_VERSION: u8 = 1;
const VERSION: u8 = 2;

const HEADER_BYTES: usize = MAGIC.len() + 1;

const RECORD_HEADER_BYTES: usize = 5;

/// The largest content of a record.
pub(super) const RECORD_BYTES_MAX: usize = limits::BLOCK_BYTES_MAX;

/// A summary of a backup's contents.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    pub cluster: Option<ClusterId>,
    /// The last log entry applied to the state.
    pub index: Index,
    /// The digest of the state, as members report it.
    pub digest: String,
    pub keys: u64,
    pub texts: u64,
    pub results: u64,
    /// The program that wrote it.
    pub program: String,
    /// Data that no member had at the time of the backup.
    #[serde(default, skip_serializing_if = "Missing::is_empty")]
    pub missing: Missing,
    /// The kept rooms that the backup has, too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rooms: Vec<RoomName>,
    /// The kept rooms that it lacks, in whole or in part.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub incomplete_rooms: Vec<RoomName>,
    /// The rooms that had been deleted. Their links stay revoked after a restore.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub deleted_rooms: BTreeSet<RoomName>,
    /// The invitations that had been revoked. They stay so after a restore.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub revoked_links: BTreeMap<RoomName, RoomLinks>,
}

/// Texts (by name) and job results with missing blocks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Missing {
    pub texts: Vec<String>,
    pub results: Vec<JobId>,
}

impl Missing {
    pub fn of(machine: &StateMachine, is_present: impl Fn(&BlockRef) -> bool) -> Missing {
        let jobs = &machine.state().jobs;
        let texts = machine.all_texts().filter(|document| !document.blocks.iter().all(&is_present));
        let is_incomplete = |job: &&Job| matches!(&job.state, JobState::Done(result) if !result.table.iter().all(&is_present));
        Missing {
            texts: texts.map(|document| machine.shown_text(document).name.clone()).collect(),
            results: jobs.values().filter(is_incomplete).map(|job| job.id).collect(),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.texts.is_empty() && self.results.is_empty()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Record {
    /// A block of a text or table, with its hash.
    Block(Hash, Bytes),
    /// The next piece of the state.
    State(Bytes),
    Manifest(Manifest),
    /// The records since the previous room belong to this one.
    Room(RoomName, Label),
}

/// Kinds of records.
const BLOCK: u8 = 1;
const STATE: u8 = 2;
const MANIFEST: u8 = 3;
const SEAL: u8 = 4;
/// Replaces the seal of a failed backup, and holds the reason.
const FAILURE: u8 = 5;
const ROOM: u8 = 6;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    #[error("it is not a wordraft backup")]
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

/// Finds the main room's manifest, and skips all other content unchecked.
pub(super) fn find_manifest(file: impl Read + Seek) -> Result<Manifest, ReadError> {
    let mut file = BufReader::new(file);
    let mut header = Vec::new();
    (&mut file).take(HEADER_BYTES as u64).read_to_end(&mut header).map_err(|_| ReadError::Damaged)?;
    let mut reader = Reader::default();
    reader.push(&header);
    reader.record()?;

    let json = last_manifest(&mut file).map_err(|_| ReadError::Damaged)?;
    serde_json::from_slice(&json).map_err(|_| ReadError::Damaged)
}

/// The content of the last manifest before the seal.
fn last_manifest(file: &mut BufReader<impl Read + Seek>) -> io::Result<Vec<u8>> {
    let mut manifest = Vec::new();
    loop {
        let mut front = [0; RECORD_HEADER_BYTES];
        file.read_exact(&mut front)?;
        let [kind, length @ ..] = front;
        let length = u32::from_le_bytes(length);
        match kind {
            SEAL => return Ok(manifest),
            MANIFEST if length as usize <= RECORD_BYTES_MAX => {
                manifest.resize(length as usize, 0);
                file.read_exact(&mut manifest)?;
            }
            BLOCK | STATE | ROOM => file.seek_relative(length.into())?,
            _ => return Err(io::ErrorKind::InvalidData.into()),
        }
    }
}

/// Adds a record to the hash chain, which begins with the hash of the file's header.
fn extend(chain: &mut Hash, front: &[u8; RECORD_HEADER_BYTES], content: Hash) {
    *chain = Hash::of(&[&chain.as_bytes()[..], front, content.as_bytes()].concat());
}

/// Encodes records.
#[derive(Debug)]
pub(super) struct Writer {
    chain: Hash,
}

impl Writer {
    /// Also returns the file header.
    pub fn new(has_rooms: bool) -> (Writer, Bytes) {
        let header = [&MAGIC[..], &[if has_rooms { VERSION } else { FIRST_VERSION }]].concat();
        (Writer { chain: Hash::of(&header) }, header.into())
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

    pub fn room(&mut self, room: &RoomName, record: &Label) -> [Bytes; 2] {
        let text = Bytes::from(serde_json::to_vec(&(room, record)).unwrap_or_default());
        self.record(ROOM, Hash::of(&text), text)
    }

    pub fn seal(&mut self) -> [Bytes; 2] {
        let seal = Bytes::copy_from_slice(self.chain.as_bytes());
        self.record(SEAL, Hash::of(&seal), seal)
    }

    pub fn failure(&mut self, why: String) -> [Bytes; 2] {
        let why = Bytes::from(why);
        self.record(FAILURE, Hash::of(&why), why)
    }

    fn record(&mut self, kind: u8, hash: Hash, content: Bytes) -> [Bytes; 2] {
        let mut front = [kind; RECORD_HEADER_BYTES];
        front[1..].copy_from_slice(&(content.len() as u32).to_le_bytes());
        extend(&mut self.chain, &front, hash);
        [Bytes::copy_from_slice(&front), content]
    }
}

/// An incremental decoder. The records are unverified until [`Reader::finish`] succeeds.
#[derive(Debug, Default)]
pub struct Reader {
    unread: BytesMut,
    chain: Option<Hash>,
    is_sealed: bool,
}

impl Reader {
    pub fn push(&mut self, bytes: &[u8]) {
        self.unread.extend_from_slice(bytes);
    }

    /// The next record, or `None` if more input is needed.
    pub fn record(&mut self) -> Result<Option<Record>, ReadError> {
        let Some(chain) = &mut self.chain else { return self.begin() };
        if self.is_sealed && !self.unread.is_empty() {
            return Err(ReadError::Damaged);
        }
        let Some(&front) = self.unread.first_chunk::<RECORD_HEADER_BYTES>() else { return Ok(None) };
        let [kind, length @ ..] = front;
        let length = u32::from_le_bytes(length) as usize;
        if length > RECORD_BYTES_MAX {
            return Err(ReadError::Damaged);
        }
        if self.unread.len() < RECORD_HEADER_BYTES + length {
            self.unread.reserve(RECORD_HEADER_BYTES + length - self.unread.len());
            return Ok(None);
        }
        let content =
            self.unread.split_to(RECORD_HEADER_BYTES + length).freeze().slice(RECORD_HEADER_BYTES..);
        let (before, hash) = (*chain, Hash::of(&content));
        extend(chain, &front, hash);
        match kind {
            BLOCK => Ok(Some(Record::Block(hash, content))),
            STATE => Ok(Some(Record::State(content))),
            MANIFEST => serde_json::from_slice(&content)
                .map(Record::Manifest)
                .map(Some)
                .map_err(|_| ReadError::Damaged),
            ROOM => serde_json::from_slice(&content)
                .map(|(room, record)| Some(Record::Room(room, record)))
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
            FIRST_VERSION..=VERSION => self.chain = Some(Hash::of(&header)),
            theirs => return Err(ReadError::Version { theirs }),
        }
        self.record()
    }

    /// Checks, at the end of the input, that the file was complete.
    pub fn finish(&self) -> Result<(), ReadError> {
        match self.is_sealed && self.unread.is_empty() {
            true => Ok(()),
            false if self.chain.is_none() && self.unread.is_empty() => Err(ReadError::Foreign),
            false => Err(ReadError::CutOff),
        }
    }
}
