//! The catalogue's records. The order of their fields and variants is part of the snapshot format.

use crate::texts::digest;
use crate::{Origin, StoredTable};
use base::ids::{DocumentId, Hash, NodeId};
use base::time::Time;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What is known of a text. One without an entry is a loose source of its own, whose fields are of unknown origin.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    pub source: SourceId,
    /// By the names of its fields. Those that are missing here are of unknown origin.
    pub origins: BTreeMap<String, Origin>,
    /// Since when it is in the trash, and why.
    pub trashed: Option<(Time, Why)>,
    /// Set if it is a table.
    pub table: Option<Box<StoredTable>>,
    /// Set if it is a transcript: what the reader has left out of it, in the reader's encoding.
    pub labels: Option<Bytes>,
}

/// Why the program has removed a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Why {
    /// Its file is no longer in the project's folder.
    FileMissing,
    /// Its archive or table no longer has it, or has been stored again.
    LeftFile,
    /// Another file was renamed to its file's name.
    Overwritten,
    /// Its file has too many later versions.
    OldVersion,
}

/// It never leaves the catalogue, so a counter suffices.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SourceId(pub(crate) u64);

/// Something that has versions, of which one counts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Source {
    pub place: Place,
    /// Never empty. The last that is not in the trash is the current one.
    pub versions: Vec<DocumentId>,
    /// In a project: the [reading](Reading::mark) of its file that last had this text.
    pub seen_in: Option<u64>,
}

/// Where a source's next version will come from.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Place {
    /// Only its name is known.
    Loose,
    /// A file on someone's computer, by the digest of its absolute path.
    File(Hash),
    /// A file of the project. `part` tells the texts of an archive or a table apart.
    Project {
        path: String,
        part: String,
    },
    HandIn {
        round: u32,
        pupil: Pupil,
    },
}

impl Place {
    /// The path of its file in the project.
    pub fn path(&self) -> Option<&str> {
        match self {
            Place::Project { path, .. } => Some(path),
            Place::Loose | Place::File(_) | Place::HandIn { .. } => None,
        }
    }
}

/// Pupils share computers, so a browser's key alone does not say who hands in.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Pupil {
    /// Derived from the browser's secret key.
    pub browser: NodeId,
    /// A digest of the name.
    pub name: u64,
}

impl Pupil {
    pub(crate) const FIRST: Pupil = Pupil { browser: NodeId::from_bytes([0; 10]), name: 0 };

    /// Capitals and spaces in the name make no difference.
    pub fn new(browser: NodeId, name: &str) -> Pupil {
        Pupil { browser, name: digest(&folded(name)) }
    }

    pub fn is_same_name(one: &str, other: &str) -> bool {
        folded(one) == folded(other)
    }
}

fn folded(name: &str) -> String {
    name.to_lowercase().replace(char::is_whitespace, "")
}

/// A file of the project that has texts in the room or in its trash.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct File {
    /// The digest of its bytes. `None` if an earlier release has stored it.
    pub content: Option<Hash>,
    /// The digest of the options with which it was read.
    pub options: Option<Hash>,
    /// Whether the room has exactly the texts that these give. Otherwise it must be read again.
    pub is_complete: bool,
    pub is_missing: bool,
}

/// One state of a project's file, and how it is read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reading {
    pub path: String,
    pub content: Hash,
    pub options: Hash,
}

/// A member of a project's file, such as a file in an archive or a message in a mailbox. It stays the same when the file is renamed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Member(u64);

impl Member {
    pub(crate) fn at(part: &str) -> Member {
        Member(digest(&part))
    }
}

impl Reading {
    /// The member that the reader calls by this name.
    pub fn member(&self, name: &str) -> Member {
        Member::at(self.part_of(name))
    }

    pub(crate) fn mark(&self) -> u64 {
        digest(self)
    }
}

/// The folder that a room follows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Folder {
    /// The digest of its absolute path.
    pub path: Hash,
    /// The digest of its computer's name. Two people's folders can have the same path.
    pub computer: Hash,
    /// How its files are read, as on the command line.
    pub options: Vec<String>,
}

/// A round of hand-ins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Round {
    /// From 1.
    pub number: u32,
    /// `None` if it was opened below the catalogue's level.
    pub key: Option<RoundKey>,
    pub name: String,
    pub state: RoundState,
}

/// A random part of a round's links. After a backup is restored, another round can get its number, but not this.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoundKey(pub u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RoundState {
    Open,
    Closed,
    Revealed,
}
