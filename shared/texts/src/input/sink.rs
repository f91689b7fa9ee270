//! Where extracted texts go.

use crate::input::encoding::DetectedEncoding;
use crate::input::{Kind, Refusal, Remark};
use rows::NewGroup;
use std::io;

/// Receives texts as they are extracted: for each one `begin`, any number of `text` calls, then `end`.
///
/// Returning an error stops the extraction.
pub trait TextSink {
    /// Starts a text. `name` is the file's name, `archive/entry` for a file in an archive, or the name of a table row.
    fn begin(&mut self, name: &str, kind: Kind) -> io::Result<()>;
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

/// Some rows of a table.
#[derive(Debug)]
pub struct RowGroup {
    /// Their texts and columns.
    pub rows: NewGroup,
    /// The headers of the columns that have become texts.
    pub text_columns: Vec<String>,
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
}
