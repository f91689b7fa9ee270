//! The protocol between the page and the worker that reads and writes files.

use crate::import::Group;
use node::state_machine::Job;
use serde::{Deserialize, Serialize};
use tables::{Cell, Format, Sheet};
use uploads::{Extracted, Part};
use words::CharacterCounts;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ToFiles {
    /// Reads the attached file.
    Read {
        name: String,
        /// The encoding, if the user specified one.
        encoding: Option<String>,
        /// A [`Choice`] as JSON. Without one, a table is answered by [`FromFiles::Preview`].
        choice: Option<String>,
    },
    /// Exports a finished job's table, attached as CSV. Answered by [`FromFiles::Table`].
    Write { form: Format, job: Box<Job>, texts: TextsOfJob },
    /// Writes a workbook, and how it was made. Answered by [`FromFiles::Table`].
    WriteSheet(OwnedSheet, Vec<[String; 2]>),
    /// Like `Read`, but the rows of a table arrive as [`FromFiles::Rows`], followed by an empty text.
    ReadGroups { name: String, encoding: Option<String>, choice: Option<String> },
}

/// A [`Sheet`] that can be kept for a later click, and sent to this worker.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OwnedSheet {
    pub name: String,
    head: Vec<String>,
    rows: Vec<Vec<Cell>>,
}

impl From<Sheet<'_>> for OwnedSheet {
    fn from(Sheet { name, head, rows }: Sheet<'_>) -> OwnedSheet {
        OwnedSheet { name: name.to_owned(), head: head.into_iter().map(str::to_owned).collect(), rows }
    }
}

impl OwnedSheet {
    /// Appends rows that have its columns.
    pub fn extend(&mut self, rows: Vec<Vec<Cell>>) {
        self.rows.extend(rows);
    }

    /// Drops the rows after so many cells, and returns their number.
    pub fn keep_cells(&mut self, cells: usize) -> usize {
        let kept = self.rows.len().min(cells / self.head.len().max(1));
        self.rows.drain(kept..).count()
    }

    /// Moves the rows into a sheet without a name.
    pub fn take(&mut self) -> Sheet<'_> {
        Sheet {
            name: "",
            rows: std::mem::take(&mut self.rows),
            head: self.head.iter().map(String::as_str).collect(),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum FromFiles {
    /// One text of the file, attached as UTF-8.
    Text(TextOfFile),
    /// The file, or a file inside an archive, is unreadable.
    Refused(RefusedFile),
    /// The last message for this file.
    Done,
    /// The exported file is attached.
    Table,
    Crashed,
    /// The file is a table: its `texts::Preview` as JSON.
    Preview(String),
    /// The group is attached.
    Rows(Group),
    /// So many bytes of a long table have been read for its preview.
    Progress(u64),
    /// The file is a room's download with tables, which only [`ToFiles::ReadGroups`] yields.
    HasTables,
    /// The page revokes this object URL once it has stored the rows before it. The worker waits for that.
    BatchEnd {
        url: String,
    },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TextOfFile {
    pub part: Part,
    pub read: Extracted,
    /// Whether the encoding is a guess, or some bytes are not valid in it. The user may then choose another.
    pub is_encoding_doubtful: bool,
    /// Sample words that would differ in another encoding.
    pub foreign: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RefusedFile {
    pub name: String,
    pub message: String,
    pub hint: String,
    /// The file can be read if the user specifies its encoding.
    pub wants_encoding: bool,
}

/// What the page knows about a job's texts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TextsOfJob {
    pub names: Vec<String>,
    /// `None` unless it is known for every text.
    pub words_by_space: Option<u64>,
    /// One entry per text.
    pub characters: Vec<Option<CharacterCounts>>,
}

/// How the user wants a table or a transcript to be read. The default is all cells as one text.
///
/// It travels as JSON, so that the page's first download needs no code for it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Choice {
    pub sheet: Option<String>,
    pub column: Option<String>,
    pub by_row: bool,
    /// The columns that are not wanted as fields.
    pub left_out: Vec<String>,
    /// If set, no other columns become fields. Further sheets can have columns that the user has not seen.
    pub only: Option<Vec<String>>,
    /// The name of a `texts::Genre`.
    #[serde(default)]
    pub genre: Option<String>,
}
