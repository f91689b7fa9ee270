//! The steps by which the page has a table stored. It starts a [worker for answers](crate::answers) of its own for them, whose memory is
//! freed when it ends. Such a worker also does the [`RowTask`]s.

use base::ids::DocumentId;
use catalogue::identity::{Doubt, Intent};
use node::state_machine::{Origin, TextFields};
use rows::DownloadedTable;
use rows::labels::Label;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
pub enum Step {
    Begin(TableFile),
    /// The group comes with this message.
    Add(Group),
    /// Commits the table.
    Finish(Origin),
    /// Erases what was stored of it.
    Abandon,
    /// A [`RowTask`]. It travels as JSON, so that the page's first download needs no code for it.
    Task(String),
}

#[derive(Serialize, Deserialize)]
pub enum Done {
    Taken,
    Abandoned,
    Stored {
        table: DocumentId,
        notes: Vec<String>,
    },
    /// The table was not stored.
    InDoubt(Doubt),
    /// The rows that a [`RowTask`] has found, as a JSON list of `api::DocumentView` or of ids.
    Rows(String),
}

/// Work on stored rows that needs the columns of their tables.
#[derive(Serialize, Deserialize)]
pub enum RowTask {
    /// Finds the rows that these cells of a sheet may name, with their earlier versions.
    Find(Vec<String>),
    /// Lists the ids that a deletion of these rows takes, in its order. They include all earlier versions, also those in the trash.
    WithVersions(Vec<DocumentId>),
    /// Sets fields. An empty value removes one.
    Describe(Vec<(DocumentId, TextFields)>),
    /// Lets an earlier version count instead of the current one.
    Restore { row: DocumentId, is_manager: bool },
}

#[derive(Serialize, Deserialize)]
pub struct TableFile {
    pub name: String,
    pub label: Label,
    /// The headers of the columns that become its texts.
    pub text_columns: Vec<String>,
    pub intent: Intent,
    /// Others replace only their own tables.
    pub is_manager: bool,
    pub rows_max: usize,
    /// Set if it comes from a room's download.
    pub downloaded: Option<DownloadedTable>,
}

/// Describes an attachment that has the encoded texts of some rows, followed by their encoded columns.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Group {
    /// The name of their table.
    pub name: String,
    /// How many earlier texts and tables of the file have this name.
    pub namesakes: usize,
    /// The headers of the columns that have become texts.
    pub text_columns: Vec<String>,
    pub rows: usize,
    pub text_bytes: u32,
    /// Set if their table comes from a room's download.
    pub downloaded: Option<DownloadedTable>,
}
