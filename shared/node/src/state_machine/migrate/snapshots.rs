//! Decodes the snapshots of versions 5 to 11.
//!
//! Each version only adds fields at the ends of records. Postcard writes a struct or a tuple as its fields, so the versions share
//! their types. Maps are read as lists of pairs, which have the same encoding and need less code in the page.

use crate::block::BlockRef;
use crate::program::Level;
use crate::state_machine::{
    self, Body, JobKind, JobOptions, JobState, Key, Keys, MemberRecord, Origin, Quarantined, STATE_VERSION,
    Sessions, State, Version,
};
use crate::steps::{Map, map_of};
use base::codec::{self, DecodeError};
use base::ids::{DocumentId, JobId, NodeId};
use base::limits::RAFT_SNAPSHOT_BYTES_MAX;
use base::time::Time;
use bytes::Bytes;
use serde::Deserialize;
use std::collections::BTreeMap;

/// The state before the first entry of a log, in version 5.
pub(crate) const EMPTY_SNAPSHOT: &[u8] = &[5, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];

/// Version 11 lacks the last three maps of the state, and the word rules. They are empty at its level, so each takes one zero.
pub(crate) const CUT_BYTES: usize = 4;

/// Gives an encoded state the format of its `level`, which members of an earlier release may have to read.
pub(crate) fn cut_snapshot(bytes: &mut Vec<u8>, level: Level) {
    if level < super::levels::IDENTITIES {
        bytes.truncate(bytes.len() - CUT_BYTES);
    }
}

/// Decodes a snapshot of this version, which is one of those below the current format.
pub(crate) fn decode_snapshot(version: u8, bytes: &[u8]) -> Result<State, DecodeError> {
    match version {
        5 => codec::decode(version, bytes, RAFT_SNAPSHOT_BYTES_MAX).map(Version5::into_state),
        6 => {
            let (snapshot, programs) = codec::decode(version, bytes, RAFT_SNAPSHOT_BYTES_MAX)?;
            Ok(State { programs, ..Version6::into_state(snapshot) })
        }
        7 => {
            let (snapshot, programs, fields) = codec::decode(version, bytes, RAFT_SNAPSHOT_BYTES_MAX)?;
            Ok(State { programs, fields, ..Version7::into_state(snapshot) })
        }
        // These lack only the trash and the catalogue.
        8..=10 => {
            let (
                documents,
                removed,
                jobs,
                members,
                quarantined,
                keys,
                sessions,
                now,
                programs,
                fields,
                policies,
            ) = codec::decode(version, bytes, RAFT_SNAPSHOT_BYTES_MAX)?;
            let first = State {
                documents,
                removed,
                jobs,
                members,
                quarantined,
                keys,
                sessions,
                now,
                ..State::default()
            };
            Ok(State { programs, fields, policies, ..first })
        }
        11 => codec::decode(version, &[bytes, &[0; CUT_BYTES]].concat(), RAFT_SNAPSHOT_BYTES_MAX),
        _ => Err(DecodeError::Version { ours: STATE_VERSION, theirs: version }),
    }
}

/// As wordraft 0.1.0 wrote it.
type Version5 = Snapshot<Absent, Absent, Absent>;
/// At [`PROGRAMS`](super::levels::PROGRAMS), where every job counts words. The programs follow it.
type Version6 = Snapshot<Option<Origin>, Absent, u32>;
/// At [`SEQUENCES`](super::levels::SEQUENCES), where nothing has an author. The programs and the fields follow it.
type Version7 = Snapshot<Option<Origin>, JobKind, u32>;

/// The parameters are the types of a document's origin, a job's kind and a key's flags.
#[derive(Deserialize)]
struct Snapshot<O, K, F> {
    documents: Vec<(DocumentId, Document<O>)>,
    removed: Map<DocumentId, Time>,
    jobs: Vec<(JobId, Job<K>)>,
    members: BTreeMap<NodeId, MemberRecord>,
    quarantined: Quarantined,
    keys: (Vec<(Key, Entry<F>)>, Version),
    sessions: Sessions,
    now: Time,
}

#[derive(Deserialize)]
struct Document<O> {
    id: DocumentId,
    name: String,
    bytes: u64,
    blocks: Vec<BlockRef>,
    added_at: Time,
    expires_at: Option<Time>,
    origin: O,
}

#[derive(Deserialize)]
struct Job<K> {
    id: JobId,
    documents: Vec<DocumentId>,
    options: JobOptions,
    submitted_at: Time,
    state: JobState,
    kind: K,
}

#[derive(Deserialize)]
struct Entry<F> {
    value: Bytes,
    version: Version,
    expires_at: Option<Time>,
    flags: F,
}

/// A field that a version lacks. It takes no bytes.
#[derive(Deserialize)]
struct Absent;

impl From<Absent> for Option<Origin> {
    fn from(_: Absent) -> Option<Origin> {
        None
    }
}

impl From<Absent> for JobKind {
    fn from(_: Absent) -> JobKind {
        JobKind::Words
    }
}

impl From<Absent> for u32 {
    fn from(_: Absent) -> u32 {
        0
    }
}

impl<O: Into<Option<Origin>>, K: Into<JobKind>, F: Into<u32>> Snapshot<O, K, F> {
    fn into_state(self) -> State {
        let Snapshot { documents, removed, jobs, members, quarantined, keys, sessions, now } = self;
        let documents = map_of(documents.into_iter().map(document));
        let jobs = map_of(jobs.into_iter().map(job));
        let keys = Keys::of(map_of(keys.0.into_iter().map(entry)), keys.1);
        State { documents, removed, jobs, members, quarantined, keys, sessions, now, ..State::default() }
    }
}

fn document(
    (_, old): (DocumentId, Document<impl Into<Option<Origin>>>),
) -> (DocumentId, state_machine::Document) {
    let Document { id, name, bytes, blocks, added_at, expires_at, origin } = old;
    let origin = origin.into();
    let body = Body::Text;
    (id, state_machine::Document { id, name, bytes, blocks, added_at, expires_at, origin, by: None, body })
}

fn job((_, old): (JobId, Job<impl Into<JobKind>>)) -> (JobId, state_machine::Job) {
    let Job { id, documents, options, submitted_at, state, kind } = old;
    let kind = kind.into();
    let left_out = state_machine::LeftOut::Nothing;
    (id, state_machine::Job { id, documents, options, submitted_at, state, kind, by: None, left_out })
}

fn entry((key, old): (Key, Entry<impl Into<u32>>)) -> (Key, state_machine::Entry) {
    let Entry { value, version, expires_at, flags } = old;
    (key, state_machine::Entry { value, version, expires_at, flags: flags.into(), by: None })
}
