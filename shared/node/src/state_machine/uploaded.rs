//! The upload that a commit turns into a stored text, table, word list or saved answer.

use super::{BlockRef, Command, Origin, Retention};
use base::ids::DocumentId;
use catalogue::TableVersion;
use serde::{Deserialize, Serialize};

/// The upload that a [commit](crate::state_machine::Command::Commit) ends.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Uploaded {
    New(NewText),
    /// The stored `text` has the same blocks, so the upload's own id is never used.
    Repeated {
        upload: DocumentId,
        text: DocumentId,
    },
    /// The text is the hidden manifest of a table, with all its blocks.
    Table(NewText, Box<TableVersion>),
    WordList {
        text: NewText,
        title: String,
    },
    SavedAnswer {
        figures: NewText,
        texts: Vec<DocumentId>,
    },
}

impl Uploaded {
    pub(crate) fn blocks(&self) -> &[BlockRef] {
        match self {
            Uploaded::New(new)
            | Uploaded::Table(new, _)
            | Uploaded::WordList { text: new, .. }
            | Uploaded::SavedAnswer { figures: new, .. } => &new.blocks,
            Uploaded::Repeated { .. } => &[],
        }
    }

    /// The text that it adds.
    pub(crate) fn new_text(&self) -> Option<DocumentId> {
        match self {
            Uploaded::New(text) | Uploaded::WordList { text, .. } => Some(text.id),
            Uploaded::Table(_, version) if version.earlier.is_none() => Some(version.table),
            Uploaded::Table(..) | Uploaded::Repeated { .. } | Uploaded::SavedAnswer { .. } => None,
        }
    }
}

/// A text whose blocks are stored.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NewText {
    pub id: DocumentId,
    pub name: String,
    pub blocks: Vec<BlockRef>,
    pub retention: Retention,
    pub origin: Option<Origin>,
}

impl NewText {
    /// The command that adds the text without an entry in the catalogue.
    pub(crate) fn into_command(self) -> Command {
        let NewText { id, name, blocks, retention, origin } = self;
        match origin {
            Some(origin) => Command::AddText { id, name, blocks, retention, origin },
            None => Command::AddDocument { id, name, blocks, retention },
        }
    }
}
