//! The versioned encodings of commands and snapshots.
//!
//! Each starts with the version of the level that it needs, so a program stops at data that it cannot understand. Commands
//! only gain variants at the end, so one type decodes all versions. Older snapshots are converted. Their maps are read and written as
//! lists of pairs, which have the same encoding and need less code in the page.

use super::command::Stamped;
use super::state::{Origin, State};
use super::texts::Trashed;
use crate::program::Level;
use crate::steps::Map;
use base::codec::{self, DecodeError};
use base::ids::DocumentId;
use base::limits;
use catalogue::Catalogue;
use serde::{Deserialize, Serialize};
use words::CharacterCounts;

/// Version of commands and snapshots at the newest level.
pub const STATE_VERSION: u8 = version(Level::NEWEST);

/// The first level came with version 5.
pub(super) const fn version(level: Level) -> u8 {
    level.get() + 4
}

/// Checks that this program can decode the version.
fn known(version: u8) -> Result<u8, DecodeError> {
    match (self::version(Level::FIRST)..=STATE_VERSION).contains(&version) {
        true => Ok(version),
        false => Err(DecodeError::Version { ours: STATE_VERSION, theirs: version }),
    }
}

impl Stamped {
    pub fn encode(&self) -> Vec<u8> {
        codec::encode(version(self.command.level()), self)
    }

    pub fn decode(bytes: &[u8]) -> Result<Stamped, DecodeError> {
        let theirs = known(*bytes.first().ok_or(DecodeError::Empty)?)?;
        let stamped: Stamped = codec::decode(theirs, bytes, limits::COMMAND_BYTES_MAX)?;
        // All programs must reject a mislabelled command, because older ones cannot decode it.
        if version(stamped.command.level()) == theirs { Ok(stamped) } else { Err(DecodeError::Malformed) }
    }
}

/// What a snapshot has after the [`State`], from [`Level::CATALOGUE`] on.
pub(super) type Private = (Map<DocumentId, Trashed>, Catalogue);

impl State {
    /// Encodes a snapshot in the version of the cluster's level. It lacks the trash and the catalogue, which
    /// [`StateMachine::snapshot`](super::StateMachine::snapshot) includes. Whoever loads it derives the versions from the fields again.
    pub fn encode(&self) -> Vec<u8> {
        self.encode_with(&Map::default(), &Catalogue::default())
    }

    pub(super) fn encode_with(&self, trash: &Map<DocumentId, Trashed>, catalogue: &Catalogue) -> Vec<u8> {
        match self.programs.level() {
            Level::FIRST => earlier::encode_5(self),
            Level::PROGRAMS => earlier::encode_6(self),
            Level::SEQUENCES => earlier::encode_7(self),
            level if level < Level::CATALOGUE => codec::encode(version(level), self),
            level => codec::encode(version(level), &(self, trash, catalogue)),
        }
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<(State, Private), DecodeError> {
        let theirs = known(*bytes.first().ok_or(DecodeError::Empty)?)?;
        let alone = |state: State| (state, Private::default());
        let (state, private) = match theirs {
            5 => return earlier::decode_5(bytes).map(alone),
            6 => return earlier::decode_6(bytes).map(alone),
            7 => return earlier::decode_7(bytes).map(alone),
            8..=10 => alone(codec::decode(theirs, bytes, limits::RAFT_SNAPSHOT_BYTES_MAX)?),
            _ => codec::decode(theirs, bytes, limits::RAFT_SNAPSHOT_BYTES_MAX)?,
        };

        // At another level it would be written in another version.
        let is_of_its_level = version(state.programs.level()) == theirs;
        if is_of_its_level { Ok((state, private)) } else { Err(DecodeError::Malformed) }
    }
}

/// The encoding of an [`Origin`].
#[derive(Serialize, Deserialize)]
pub(super) struct StoredOrigin(String, Option<String>, bool, u16, StoredCounts);

/// Postcard encodes the first two variants like the `Option<u64>` that versions 6 and 7 have here, so a document
/// without character counts has the same bytes and digest in every program.
#[derive(Serialize, Deserialize)]
enum StoredCounts {
    None,
    Words(u64),
    /// Since [`Level::RETENTION`].
    WithCharacters(Option<u64>, CharacterCounts),
}

impl From<Origin> for StoredOrigin {
    fn from(Origin { kind, encoding, is_guess, reader, words_by_space, characters }: Origin) -> StoredOrigin {
        let counts = match characters {
            None => words_by_space.map_or(StoredCounts::None, StoredCounts::Words),
            Some(characters) => StoredCounts::WithCharacters(words_by_space, characters),
        };
        StoredOrigin(kind, encoding, is_guess, reader, counts)
    }
}

impl From<StoredOrigin> for Origin {
    fn from(StoredOrigin(kind, encoding, is_guess, reader, counts): StoredOrigin) -> Origin {
        let (words_by_space, characters) = match counts {
            StoredCounts::None => (None, None),
            StoredCounts::Words(words) => (Some(words), None),
            StoredCounts::WithCharacters(words, characters) => (words, Some(characters)),
        };
        Origin { kind, encoding, is_guess, reader, words_by_space, characters }
    }
}

/// Snapshots of the versions 5 to 7. Frozen.
///
/// Each version only adds fields at the ends of records. Postcard writes a struct or a tuple as its fields, so the versions share
/// their types.
mod earlier {
    use crate::block::BlockRef;
    use crate::state_machine::{
        self, JobKind, JobOptions, JobState, Key, Keys, MemberRecord, Origin, Quarantined, Sessions, State,
        Version,
    };
    use crate::steps::{Map, map_of};
    use base::codec::{self, DecodeError};
    use base::ids::{DocumentId, JobId, NodeId};
    use base::limits;
    use base::time::Time;
    use bytes::Bytes;
    use serde::{Deserialize, Serialize};
    use std::collections::BTreeMap;

    /// As wordraft 0.1.0 writes it.
    type Version5 = Snapshot<Absent, Absent, Absent>;
    /// At [`Level::PROGRAMS`](super::Level::PROGRAMS), where every job counts words. The programs follow it.
    type Version6 = Snapshot<Option<Origin>, Absent, u32>;
    /// At [`Level::SEQUENCES`](super::Level::SEQUENCES), where nothing has an author. The programs and the fields follow it.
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

    pub fn decode_5(bytes: &[u8]) -> Result<State, DecodeError> {
        codec::decode(5, bytes, limits::RAFT_SNAPSHOT_BYTES_MAX).map(Version5::into_state)
    }

    pub fn decode_6(bytes: &[u8]) -> Result<State, DecodeError> {
        let (snapshot, programs) = codec::decode(6, bytes, limits::RAFT_SNAPSHOT_BYTES_MAX)?;
        Ok(State { programs, ..Version6::into_state(snapshot) })
    }

    pub fn decode_7(bytes: &[u8]) -> Result<State, DecodeError> {
        let (snapshot, programs, fields) = codec::decode(7, bytes, limits::RAFT_SNAPSHOT_BYTES_MAX)?;
        Ok(State { programs, fields, ..Version7::into_state(snapshot) })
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
        let (origin, by) = (origin.into(), None);
        (id, state_machine::Document { id, name, bytes, blocks, added_at, expires_at, origin, by })
    }

    fn job((_, old): (JobId, Job<impl Into<JobKind>>)) -> (JobId, state_machine::Job) {
        let Job { id, documents, options, submitted_at, state, kind } = old;
        let (kind, by) = (kind.into(), None);
        (id, state_machine::Job { id, documents, options, submitted_at, state, kind, by })
    }

    fn entry((key, old): (Key, Entry<impl Into<u32>>)) -> (Key, state_machine::Entry) {
        let Entry { value, version, expires_at, flags } = old;
        (key, state_machine::Entry { value, version, expires_at, flags: flags.into(), by: None })
    }

    pub fn encode_5(state: &State) -> Vec<u8> {
        let State { documents, removed, jobs, members, quarantined, keys, sessions, now, .. } = state;
        let documents: Vec<_> =
            documents.iter().map(|(id, document)| (id, document.without_origin())).collect();
        let entries: Vec<_> =
            keys.entries().iter().map(|(key, entry)| (key, entry.without_flags())).collect();
        let (keys, jobs) = ((entries, keys.version()), jobs_without_kinds(jobs));
        codec::encode(5, &(documents, removed, jobs, members, quarantined, keys, sessions, now))
    }

    pub fn encode_6(state: &State) -> Vec<u8> {
        codec::encode(6, &without_authors(state, jobs_without_kinds(&state.jobs)))
    }

    pub fn encode_7(state: &State) -> Vec<u8> {
        let jobs: Vec<_> = state.jobs.iter().map(|(id, job)| (*id, job.without_author())).collect();
        codec::encode(7, &(without_authors(state, jobs), &state.fields))
    }

    /// What the versions 6 and 7 have in common.
    fn without_authors(state: &State, jobs: impl Serialize) -> impl Serialize {
        let State { documents, removed, members, quarantined, keys, sessions, now, programs, .. } = state;
        let (documents, keys) = (documents_without_authors(documents), keys_without_authors(keys));
        (documents, removed, jobs, members, quarantined, keys, sessions, now, programs)
    }

    fn documents_without_authors(all: &BTreeMap<DocumentId, state_machine::Document>) -> impl Serialize {
        all.iter().map(|(id, document)| (*id, document.without_author())).collect::<Vec<_>>()
    }

    fn jobs_without_kinds(jobs: &BTreeMap<JobId, state_machine::Job>) -> impl Serialize {
        jobs.iter().map(|(id, job)| (*id, job.without_kind())).collect::<Vec<_>>()
    }

    fn keys_without_authors(keys: &Keys) -> impl Serialize {
        let entries = keys.entries().iter().map(|(key, entry)| (key, entry.without_author()));
        (entries.collect::<Vec<_>>(), keys.version())
    }
}
