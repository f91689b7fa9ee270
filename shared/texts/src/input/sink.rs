//! Where extracted texts go.

use crate::input::encoding::DetectedEncoding;
use crate::input::{Kind, Labels, Refusal, Remark};
use base::ids::NodeId;
use rows::labels::Label;
use rows::{DownloadedTable, NewGroup};
use serde::{Deserialize, Serialize};
use std::io;

/// Receives texts as they are extracted: for each one `begin`, any number of `text` calls, then `end`.
///
/// Returning an error stops the extraction.
pub trait TextSink {
    /// Starts a text. `name` is the file's name, `archive/entry` for a file in an archive, or the name of a table row.
    fn begin(&mut self, name: &str, kind: Kind, container: Container) -> io::Result<()>;
    /// Appends to the current text. Plain UTF-8 files pass through unchanged, so a piece may end within a character or
    /// contain invalid bytes.
    fn text(&mut self, piece: &[u8]) -> io::Result<()>;
    /// Like [`TextSink::text`], for a piece that the sink may keep instead of copying it.
    fn owned_text(&mut self, piece: bytes::Bytes) -> io::Result<()> {
        self.text(&piece)
    }
    /// Appends rows to the current text, which is a table. Only [`Extraction::in_groups`](crate::Extraction::in_groups) leads to this call.
    fn rows(&mut self, _group: RowGroup) -> io::Result<()> {
        Err(io::Error::new(io::ErrorKind::Unsupported, "this sink does not take groups of rows"))
    }
    /// Reports a warning while the current text is being read. Further warnings come with its [`Metadata`].
    fn remark(&mut self, _remark: Remark) -> io::Result<()> {
        Ok(())
    }
    /// Completes the current text.
    fn end(&mut self, metadata: Metadata) -> io::Result<()>;
    /// Reports an archive entry that cannot be read. Discard its text if it has begun; extraction continues with the
    /// next entry.
    fn refused(&mut self, name: &str, why: Refusal) -> io::Result<()>;
}

/// How a text is related to the file that is being read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Container {
    /// The text is the file itself, and has its name.
    None,
    /// The text is inside an archive, a compressed file, a mailbox or a table. Other texts of the file can have the same name.
    Archive,
    /// The text is inside a room's download, and has the name that it had in the room.
    Download,
}

/// Some rows of a table.
#[derive(Debug)]
pub struct RowGroup {
    /// Their texts and columns.
    pub rows: NewGroup,
    /// The headers of the columns that have become texts.
    pub text_columns: Vec<String>,
    /// Set if the table comes from a room's download.
    pub downloaded: Option<DownloadedTable>,
}

/// The metadata of an extracted text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Metadata {
    /// The character encoding, for text-based formats. `None` for formats that define their own, such as .docx and PDF.
    pub encoding: Option<DetectedEncoding>,
    /// Warnings to show to the user.
    pub notes: Vec<Remark>,
    /// If the text is a table row: its other non-empty cells as (column name, value), in column order. An e-mail
    /// has `sender`, `date` and `subject`.
    pub fields: Vec<(String, String)>,
    /// Set if the text comes from a room's download.
    pub downloaded: Option<Box<DownloadedText>>,
    /// The members of archives in which it was found, innermost first. [`TextSink::refused`] would give them these names.
    pub members: Vec<String>,
}

/// What a room knew of a text besides its name and its fields.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DownloadedText {
    /// Set for a transcript.
    pub labels: Option<Labels>,
    /// Set if a pupil has handed it in.
    pub hand_in: Option<HandIn>,
    /// The label of the table from which it was read.
    pub table: Option<Label>,
    /// The title of the list, if it is a list of lemmas or frequencies.
    pub word_list: Option<String>,
    /// Whether it counts only once together with an equal text that precedes it.
    pub may_be_copy: bool,
    /// The name of the room's word rules, unless they were the standard ones.
    pub word_rules: Option<String>,
}

/// The round and the pupil of a text in a room's download.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HandIn {
    /// The round's name.
    pub round: String,
    /// Tells the round from others of that name. The rounds of release 0.4.0 have none.
    pub round_key: Option<u64>,
    /// The id of the pupil's browser.
    pub browser: NodeId,
    /// A digest of the name that the pupil typed.
    pub pupil: u64,
}

impl Metadata {
    /// The labels of a transcript, given the `remarks` that came while it was being read.
    pub fn labels<'a>(&'a self, remarks: &'a [Remark]) -> Option<&'a Labels> {
        remarks.iter().find_map(Remark::labels).or_else(|| self.downloaded.as_ref()?.labels.as_ref())
    }
}
