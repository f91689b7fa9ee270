//! The versioned encodings of commands and snapshots.
//!
//! Each starts with the version of the level that it needs, so a program stops at data that it cannot understand. Commands
//! only gain variants at the end, so one type decodes all versions. Older snapshots are decoded in [`migrate`].

use super::command::Stamped;
use super::migrate;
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
    /// Encodes a snapshot.
    ///
    /// # Panics
    ///
    /// If the state has not reached [`Level::FLOOR`], since no other member could decode the snapshot.
    pub fn encode(&self) -> Vec<u8> {
        let level = self.programs.level();
        assert!(level >= Level::FLOOR, "snapshots wait for the conversion");
        let mut bytes = codec::encode(version(level), self);
        migrate::cut_snapshot(&mut bytes, level);
        bytes
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<State, DecodeError> {
        let theirs = known(*bytes.first().ok_or(DecodeError::Empty)?)?;
        let state: State = match theirs {
            STATE_VERSION => codec::decode(theirs, bytes, limits::RAFT_SNAPSHOT_BYTES_MAX)?,
            _ => migrate::decode_snapshot(theirs, bytes)?,
        };

        // At another level it would be written in another version.
        if version(state.programs.level()) == theirs { Ok(state) } else { Err(DecodeError::Malformed) }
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
