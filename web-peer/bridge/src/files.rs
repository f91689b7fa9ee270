//! The protocol between the page and the worker that reads and writes files.

use crate::import::Group;
use node::state_machine::{FIELD_NAME_BYTES_MAX, Job, Origin, TextFields};
use serde::{Deserialize, Serialize};
use tables::{Cell, Format, Sheet};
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
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TextOfFile {
    pub name: String,
    /// How many earlier texts of its file have this name.
    pub namesakes: usize,
    pub origin: Origin,
    /// Warnings about content that is missing or may be wrong.
    pub notes: Vec<String>,
    /// Whether the encoding is a guess, or some bytes are not valid in it. The user may then choose another.
    pub is_encoding_doubtful: bool,
    /// Sample words that would differ in another encoding.
    pub foreign: Vec<String>,
    /// Such as the sender of an e-mail.
    pub fields: TextFields,
    /// The label of the table from which it was read.
    pub table: Option<String>,
    /// The encoded labels of a transcript.
    pub labels: Option<Vec<u8>>,
    /// Whether a downloaded room counted it only once together with an earlier text of this file.
    pub may_be_copy: bool,
    /// Its title, if it was a word list of a downloaded room.
    pub word_list: Option<String>,
    /// Set if it was a hand-in of a downloaded room.
    pub hand_in: Option<catalogue::DownloadedHandIn>,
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

/// A header as the name of a field. A survey's headers are whole questions.
pub fn field_name(header: &str) -> String {
    let name =
        header.replace(['=', '<', '>', '!', '&', ','], " ").split_whitespace().collect::<Vec<_>>().join(" ");
    if name.len() <= FIELD_NAME_BYTES_MAX {
        return name;
    }
    // The questions of a grid differ only at their ends.
    let half = (FIELD_NAME_BYTES_MAX - "…".len()) / 2;
    format!(
        "{}…{}",
        &name[..name.floor_char_boundary(half)],
        &name[name.ceil_char_boundary(name.len() - half)..]
    )
}
