//! The crate's error type. Its messages and hints are shown to users, after the file's name.

use base::limits;
use std::io;

/// Why a file cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    /// The file contains no text: it is an image or a scan, for example.
    #[error("it is {what}, which contains no text")]
    NoText {
        /// A description, such as "a picture (PNG)".
        what: &'static str,
    },
    /// The format is recognised but not supported.
    #[error("it is {what}, which is not supported")]
    Unread {
        /// A description, such as "an archive (RAR)".
        what: &'static str,
        /// How to convert the file.
        hint: &'static str,
    },
    /// The file is encrypted.
    #[error("it is password-protected")]
    Locked,
    /// The file is corrupt or truncated.
    #[error("it is not a valid {what}: {why}")]
    Damaged {
        /// The expected format.
        what: &'static str,
        /// The parser's error.
        why: String,
    },
    /// The file exceeds a size limit.
    #[error("it exceeds {max}, the limit for one {what}")]
    TooLarge {
        /// The kind of file that the limit applies to.
        what: &'static str,
        /// The limit, with its unit.
        max: String,
    },
    /// The text is full of NULs, as UTF-16 without a byte order mark is. Set [`Options::encoding`](crate::Options::encoding).
    #[error("its text is full of NUL characters, so its encoding may be UTF-16")]
    FullOfNuls,
    /// The table lacks the requested column.
    #[error("it has no column \"{name}\"; its columns are {others}")]
    NoColumn {
        /// The requested name.
        name: String,
        /// The table's first columns, separated by commas.
        others: String,
    },
    /// The workbook lacks the requested sheet.
    #[error("it has no sheet \"{name}\"; its sheets are {others}")]
    NoSheet {
        /// The requested name.
        name: String,
        /// The first sheets, separated by commas.
        others: String,
    },
    /// No row has a text in the requested column.
    #[error("this column is empty in all its rows")]
    EmptyColumn,
    /// The table has too many rows to make a text of each.
    #[error("more than {max} of its rows have a text")]
    TooManyRows {
        /// The limit.
        max: usize,
    },
    /// A large table failed after some of its rows had been passed on as texts.
    #[error("{cause}. Its first {rows} rows had been read by then")]
    Halfway {
        /// The number of those rows.
        rows: usize,
        /// Why the others cannot be read.
        cause: Box<Refusal>,
    },
    /// Reading the input or writing to the sink failed.
    #[error("{0}")]
    Io(#[from] io::Error),
}

impl Refusal {
    /// Creates a [`Refusal::Damaged`] from a format's name and a parser's error.
    pub fn damaged(what: &'static str, why: impl ToString) -> Refusal {
        Refusal::Damaged { what, why: why.to_string() }
    }

    /// Suggests what the user can do about the error.
    pub fn hint(&self) -> &'static str {
        match self {
            Refusal::NoText { what: BINARY } => {
                "leave it out, or if it is a text in UTF-16, set the encoding (--encoding on the command line)"
            }
            Refusal::NoText { .. } => "leave it out, or if it is a scan, run text recognition (OCR) first",
            Refusal::Unread { hint, .. } => hint,
            Refusal::Locked => "open it, save it without a password, and use that file",
            Refusal::Damaged { .. } => {
                "open it in the program that made it and save it again, or download a new copy"
            }
            Refusal::TooLarge { what: "file", .. } => "unpack it yourself, and add the texts that you need",
            Refusal::TooLarge { what: crate::input::unpack::WINDOW, .. } => {
                "unpack it first, or count it on your own computer, where the limit is higher"
            }
            Refusal::TooLarge { what: "Parquet page" | "batch of rows", .. } => {
                "save it with fewer rows in each row group or batch, or count it on your own computer, where the limit is higher"
            }
            Refusal::TooLarge { .. } => {
                "split it into smaller files. For an archive, add the unpacked folder"
            }
            Refusal::FullOfNuls => {
                "set the encoding to utf-16le or utf-16be (--encoding on the command line)"
            }
            Refusal::NoColumn { .. } => "choose one of these columns",
            Refusal::NoSheet { .. } => "choose one of these sheets",
            Refusal::EmptyColumn => "choose another column",
            Refusal::TooManyRows { .. } => "split the table, or read all rows as one text",
            Refusal::Halfway { cause, .. } => cause.hint(),
            Refusal::Io(_) => "check that the file still exists and is readable",
        }
    }
}

/// Describes a file whose format is unknown, and whose bytes do not look like text.
pub const BINARY: &str = "a binary file";

pub const SAVE_AS_DOCX: &str = "open it in a word processor, and save it as .docx";

/// Recovers a refusal that a `Read` adapter has wrapped, so that the rest of an archive is still read.
pub fn unwrapped(error: io::Error) -> Refusal {
    error.downcast().unwrap_or_else(Refusal::Io)
}

pub fn record_too_large(what: &'static str) -> Refusal {
    Refusal::TooLarge { what, max: format!("{} MB", limits::TEXT_RECORD_BYTES_MAX >> 20) }
}
