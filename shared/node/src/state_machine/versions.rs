//! The versioned encodings of commands and snapshots.
//!
//! Each starts with the version of the level that it needs, so a program stops at data that it cannot understand. Commands
//! only gain variants at the end, so one type decodes all versions. Older snapshots are converted. Their maps are read and written as
//! lists of pairs, which have the same encoding and need less code in the page.

use super::command::Stamped;
use super::state::{Origin, State};
use crate::program::Level;
use base::codec::{self, DecodeError};
use base::limits;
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

impl State {
    /// Encodes a snapshot in the version of the cluster's level.
    pub fn encode(&self) -> Vec<u8> {
        match self.programs.level() {
            Level::FIRST => version5::encode(self),
            Level::PROGRAMS => version6::encode(self),
            Level::SEQUENCES => version7::encode(self),
            level => codec::encode(version(level), self),
        }
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<State, DecodeError> {
        match known(*bytes.first().ok_or(DecodeError::Empty)?)? {
            version5::VERSION => version5::decode(bytes),
            version6::VERSION => version6::decode(bytes),
            version7::VERSION => version7::decode(bytes),
            theirs => {
                let state: State = codec::decode(theirs, bytes, limits::RAFT_SNAPSHOT_BYTES_MAX)?;
                // At another level it would be written in another version.
                let is_of_its_level = version(state.programs.level()) == theirs;
                if is_of_its_level { Ok(state) } else { Err(DecodeError::Malformed) }
            }
        }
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

/// Snapshots as wordraft 0.1.0 writes them. Frozen.
mod version5 {
    use super::version6::{Job, jobs, jobs_without_kinds};
    use crate::block::BlockRef;
    use crate::state_machine::quarantine::Quarantined;
    use crate::state_machine::{self, Key, MemberRecord, Sessions, State, Version};
    use crate::steps::{Map, map_of};
    use base::codec::{self, DecodeError};
    use base::ids::{DocumentId, JobId, NodeId};
    use base::limits;
    use base::time::Time;
    use bytes::Bytes;
    use serde::Deserialize;
    use std::collections::BTreeMap;

    pub const VERSION: u8 = 5;

    #[derive(Deserialize)]
    struct Snapshot {
        documents: Vec<(DocumentId, Document)>,
        removed: Map<DocumentId, Time>,
        jobs: Vec<(JobId, Job)>,
        members: BTreeMap<NodeId, MemberRecord>,
        quarantined: Quarantined,
        keys: Keys,
        sessions: Sessions,
        now: Time,
    }

    #[derive(Deserialize)]
    struct Keys {
        entries: Vec<(Key, Entry)>,
        version: Version,
    }

    #[derive(Deserialize)]
    struct Entry {
        value: Bytes,
        version: Version,
        expires_at: Option<Time>,
    }

    impl From<Keys> for state_machine::Keys {
        fn from(Keys { entries, version }: Keys) -> state_machine::Keys {
            let entries = entries.into_iter().map(|(key, Entry { value, version, expires_at })| {
                (key, state_machine::Entry { value, version, expires_at, flags: 0, by: None })
            });
            state_machine::Keys::of(map_of(entries), version)
        }
    }

    #[derive(Deserialize)]
    struct Document {
        id: DocumentId,
        name: String,
        bytes: u64,
        blocks: Vec<BlockRef>,
        added_at: Time,
        expires_at: Option<Time>,
    }

    impl From<Document> for state_machine::Document {
        fn from(document: Document) -> state_machine::Document {
            let Document { id, name, bytes, blocks, added_at, expires_at } = document;
            state_machine::Document { id, name, bytes, blocks, added_at, expires_at, origin: None, by: None }
        }
    }

    pub fn encode(state: &State) -> Vec<u8> {
        let State { documents, removed, jobs, members, quarantined, keys, sessions, now, .. } = state;
        let documents: Vec<_> =
            documents.iter().map(|(id, document)| (id, document.without_origin())).collect();
        let entries: Vec<_> =
            keys.entries().iter().map(|(key, entry)| (key, entry.without_flags())).collect();
        let (keys, jobs) = ((entries, keys.version()), jobs_without_kinds(jobs));
        codec::encode(VERSION, &(documents, removed, jobs, members, quarantined, keys, sessions, now))
    }

    pub fn decode(bytes: &[u8]) -> Result<State, DecodeError> {
        let Snapshot { documents, removed, jobs, members, quarantined, keys, sessions, now } =
            codec::decode(VERSION, bytes, limits::RAFT_SNAPSHOT_BYTES_MAX)?;
        let documents = map_of(documents.into_iter().map(|(id, document)| (id, document.into())));
        let (jobs, keys) = (self::jobs(jobs), keys.into());
        let rest = State::default();
        Ok(State { documents, removed, jobs, members, quarantined, keys, sessions, now, ..rest })
    }
}

/// Snapshots of [`Level::PROGRAMS`], in which every job counts words. Frozen.
mod version6 {
    use super::version7::{Document, Keys, documents, documents_without_authors, keys_without_authors};
    use crate::state_machine::quarantine::Quarantined;
    use crate::state_machine::{
        self, JobKind, JobOptions, JobState, MemberRecord, Programs, Sessions, State,
    };
    use crate::steps::{Map, map_of};
    use base::codec::{self, DecodeError};
    use base::ids::{DocumentId, JobId, NodeId};
    use base::limits;
    use base::time::Time;
    use serde::{Deserialize, Serialize};
    use std::collections::BTreeMap;

    pub const VERSION: u8 = 6;

    #[derive(Deserialize)]
    struct Snapshot {
        documents: Vec<(DocumentId, Document)>,
        removed: Map<DocumentId, Time>,
        jobs: Vec<(JobId, Job)>,
        members: BTreeMap<NodeId, MemberRecord>,
        quarantined: Quarantined,
        keys: Keys,
        sessions: Sessions,
        now: Time,
        programs: Programs,
    }

    #[derive(Deserialize)]
    pub struct Job {
        id: JobId,
        documents: Vec<DocumentId>,
        options: JobOptions,
        submitted_at: Time,
        state: JobState,
    }

    pub fn jobs(jobs: Vec<(JobId, Job)>) -> Map<JobId, state_machine::Job> {
        let job = |(_, Job { id, documents, options, submitted_at, state })| {
            let kind = JobKind::Words;
            (id, state_machine::Job { id, documents, options, submitted_at, state, kind, by: None })
        };
        map_of(jobs.into_iter().map(job))
    }

    pub fn jobs_without_kinds(jobs: &BTreeMap<JobId, state_machine::Job>) -> impl Serialize {
        jobs.iter().map(|(id, job)| (*id, job.without_kind())).collect::<Vec<_>>()
    }

    pub fn encode(state: &State) -> Vec<u8> {
        let State {
            documents,
            removed,
            jobs,
            members,
            quarantined,
            keys,
            sessions,
            now,
            programs,
            fields: _,
            policies: _,
        } = state;
        let (documents, jobs) = (documents_without_authors(documents), jobs_without_kinds(jobs));
        let keys = keys_without_authors(keys);
        let snapshot = (documents, removed, jobs, members, quarantined, keys, sessions, now, programs);
        codec::encode(VERSION, &snapshot)
    }

    pub fn decode(bytes: &[u8]) -> Result<State, DecodeError> {
        let Snapshot { documents, removed, jobs, members, quarantined, keys, sessions, now, programs } =
            codec::decode(VERSION, bytes, limits::RAFT_SNAPSHOT_BYTES_MAX)?;
        let (documents, jobs, keys) = (self::documents(documents), self::jobs(jobs), keys.into());
        let rest = State::default();
        Ok(State { documents, removed, jobs, members, quarantined, keys, sessions, now, programs, ..rest })
    }
}

/// Snapshots of [`Level::SEQUENCES`], in which nothing has an author. Frozen.
mod version7 {
    use crate::block::BlockRef;
    use crate::state_machine::quarantine::Quarantined;
    use crate::state_machine::{
        self, Fields, JobKind, JobOptions, JobState, Key, MemberRecord, Origin, Programs, Sessions, State,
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

    pub const VERSION: u8 = 7;

    #[derive(Deserialize)]
    struct Snapshot {
        documents: Vec<(DocumentId, Document)>,
        removed: Map<DocumentId, Time>,
        jobs: Vec<(JobId, Job)>,
        members: BTreeMap<NodeId, MemberRecord>,
        quarantined: Quarantined,
        keys: Keys,
        sessions: Sessions,
        now: Time,
        programs: Programs,
        fields: Fields,
    }

    #[derive(Deserialize)]
    pub struct Document {
        id: DocumentId,
        name: String,
        bytes: u64,
        blocks: Vec<BlockRef>,
        added_at: Time,
        expires_at: Option<Time>,
        origin: Option<Origin>,
    }

    #[derive(Deserialize)]
    struct Job {
        id: JobId,
        documents: Vec<DocumentId>,
        options: JobOptions,
        submitted_at: Time,
        state: JobState,
        kind: JobKind,
    }

    #[derive(Deserialize)]
    pub struct Keys {
        entries: Vec<(Key, Entry)>,
        version: Version,
    }

    #[derive(Deserialize)]
    struct Entry {
        value: Bytes,
        version: Version,
        expires_at: Option<Time>,
        flags: u32,
    }

    impl From<Keys> for state_machine::Keys {
        fn from(Keys { entries, version }: Keys) -> state_machine::Keys {
            let entry = |(key, Entry { value, version, expires_at, flags })| {
                (key, state_machine::Entry { value, version, expires_at, flags, by: None })
            };
            state_machine::Keys::of(map_of(entries.into_iter().map(entry)), version)
        }
    }

    pub fn keys_without_authors(keys: &state_machine::Keys) -> impl Serialize {
        let entries = keys.entries().iter().map(|(key, entry)| (key, entry.without_author()));
        (entries.collect::<Vec<_>>(), keys.version())
    }

    pub fn documents(documents: Vec<(DocumentId, Document)>) -> Map<DocumentId, state_machine::Document> {
        let document = |(_, Document { id, name, bytes, blocks, added_at, expires_at, origin })| {
            let by = None;
            (id, state_machine::Document { id, name, bytes, blocks, added_at, expires_at, origin, by })
        };
        map_of(documents.into_iter().map(document))
    }

    pub fn documents_without_authors(
        documents: &BTreeMap<DocumentId, state_machine::Document>,
    ) -> impl Serialize {
        documents.iter().map(|(id, document)| (*id, document.without_author())).collect::<Vec<_>>()
    }

    pub fn encode(state: &State) -> Vec<u8> {
        let State {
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
            policies: _,
        } = state;
        let documents = documents_without_authors(documents);
        let jobs: Vec<_> = jobs.iter().map(|(id, job)| (*id, job.without_author())).collect();
        let keys = keys_without_authors(keys);
        let snapshot =
            (documents, removed, jobs, members, quarantined, keys, sessions, now, programs, fields);
        codec::encode(VERSION, &snapshot)
    }

    pub fn decode(bytes: &[u8]) -> Result<State, DecodeError> {
        let Snapshot {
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
        } = codec::decode(VERSION, bytes, limits::RAFT_SNAPSHOT_BYTES_MAX)?;
        let job = |(_, Job { id, documents, options, submitted_at, state, kind })| {
            (id, state_machine::Job { id, documents, options, submitted_at, state, kind, by: None })
        };
        let (documents, jobs) = (self::documents(documents), map_of(jobs.into_iter().map(job)));
        let keys = keys.into();
        Ok(State {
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
            ..State::default()
        })
    }
}
