//! What a caller wants of a file, and the state of reading it.

use super::Name;
use super::markup::HtmlReader;
use super::preview::PreviewedText;
use crate::input::encoding::DetectedEncoding;
use crate::input::source::{ReadAt, Seekable};
use crate::input::unpack::{Budget, LargeFilePermit, check_size, load_beginning};
use crate::input::workers::Workers;
use crate::input::{Container, Refusal, Remark, Share, TextSink};
use encoding_rs::Encoding;
use std::cell::{Cell, RefCell};
use std::io::Read;
use std::sync::Arc;

/// What a user says a text is, where the readers would otherwise guess.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Genre {
    /// An interview or a play. Only its speech is counted, however its speakers are labelled.
    Transcript,
    /// No transcript. Its labels and times are counted too.
    Prose,
}

impl Genre {
    /// Its name in options and parameters.
    pub const fn as_str(self) -> &'static str {
        match self {
            Genre::Transcript => "transcript",
            Genre::Prose => "prose",
        }
    }

    /// The one with this name.
    pub fn named(name: &str) -> Option<Genre> {
        [Genre::Transcript, Genre::Prose].into_iter().find(|genre| genre.as_str() == name)
    }
}

pub struct Request<'a> {
    pub encoding: Option<&'static Encoding>,
    pub column: Option<Name>,
    pub by_row: bool,
    pub genre: Option<Genre>,
    /// Whether rows are passed on in groups.
    pub in_groups: bool,
    pub sheet: Option<Name>,
    /// Where the tables of the current text go, and how many of their rows.
    pub preview: Option<(&'a RefCell<PreviewedText>, usize)>,
    /// The input, if it allows random access.
    pub file: Option<Arc<dyn ReadAt>>,
    pub workers: Workers<'a>,
    pub memory_max: Option<u64>,
    pub share: Share,
    pub read_html: HtmlReader,
}

impl Request<'_> {
    /// The warnings for a file that is read as one text. `others` lists its columns.
    pub fn unused(&self, is_column_used: bool, others: String, has_sheets: bool) -> Vec<Remark> {
        let column = match &self.column {
            Some(column) if !is_column_used => {
                Some(Remark::ColumnNotUsed { name: column.to_string(), others })
            }
            Some(_) if self.by_row && self.preview.is_none() => Some(Remark::RowsNotUsed),
            _ => None,
        };
        column
            .into_iter()
            .chain((self.sheet.is_some() && !has_sheets).then_some(Remark::SheetNotUsed))
            .collect()
    }

    pub fn unused_encoding(&self, used: &Cell<Option<DetectedEncoding>>) -> Option<Remark> {
        (self.encoding.is_some() && used.get().is_none()).then_some(Remark::EncodingNotUsed)
    }
}

/// The state of one call to [`read`](crate::read), shared by all files nested in the input.
pub struct Reader<'a> {
    pub request: &'a Request<'a>,
    pub texts: &'a mut dyn TextSink,
    pub budget: Budget,
    /// The number of archives and compression layers around the current file.
    pub depth: usize,
    /// Acquired for the first large file, and held until the whole input has been read.
    pub permit: Option<LargeFilePermit>,
}

impl Reader<'_> {
    /// What the current file is inside of.
    pub fn container(&self) -> Container {
        if self.depth == 0 { Container::None } else { Container::Archive }
    }

    /// Loads `file`, unless it is the input itself and that allows random access.
    pub fn seekable(&mut self, file: &mut dyn Read, bytes_max: u64) -> Result<Seekable, Refusal> {
        let Some(input) = self.request.file.clone().filter(|_| self.depth == 0) else {
            let bytes = load_beginning(file, &mut self.permit, bytes_max)?;
            check_size("document", bytes.len(), bytes_max)?;
            return Ok(bytes.into());
        };
        self.budget.credit(input.size());
        Ok(Seekable::new(input))
    }
}
