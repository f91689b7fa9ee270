//! What can go wrong: errors end a call, refused files are left out of it, and notes only warn.

use std::io;

/// Why a call has no result.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    /// The class of the error.
    pub kind: ErrorKind,
    /// The cause.
    pub message: String,
    /// What to do about it. May be empty.
    pub hint: String,
}

/// The classes of [`Error`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// A parameter is invalid.
    Invalid,
    /// No text has the field that a question groups by.
    NoField,
    /// A file or word does not exist.
    NotFound,
    /// A file may not be read.
    NotAllowed,
    /// The callback of [`Files::with_progress`](crate::Files::with_progress) stopped the call.
    Cancelled,
    /// Reading or counting failed.
    Failed,
}

impl Error {
    /// Makes an error.
    pub fn new(kind: ErrorKind, message: impl Into<String>, hint: impl Into<String>) -> Error {
        Error { kind, message: message.into(), hint: hint.into() }
    }

    /// Reading the file or stream called `name` failed.
    pub fn input(name: &str, error: &io::Error) -> Error {
        let (kind, hint) = match error.kind() {
            io::ErrorKind::NotFound => (ErrorKind::NotFound, "check the path"),
            io::ErrorKind::PermissionDenied => (ErrorKind::NotAllowed, "check its permissions with ls -l"),
            io::ErrorKind::IsADirectory => (ErrorKind::Failed, "name a file in it"),
            _ => (ErrorKind::Failed, "try again, or copy it to another disk first"),
        };
        Error::new(kind, format!("{name} cannot be read: {error}"), hint)
    }

    pub(crate) fn failed(message: String) -> Error {
        Error::new(ErrorKind::Failed, message, "")
    }

    pub(crate) fn uncountable(name: &str, error: impl std::fmt::Display) -> Error {
        Error::failed(format!("{name} cannot be counted: {error}"))
    }
}

impl From<questions::Error> for Error {
    fn from(error: questions::Error) -> Error {
        let kind = match error.kind {
            questions::ErrorKind::Invalid => ErrorKind::Invalid,
            questions::ErrorKind::NotFound => ErrorKind::NotFound,
            questions::ErrorKind::TooLarge => ErrorKind::Failed,
        };
        error.cause().cloned().unwrap_or_else(|| Error::new(kind, error.message, error.hint))
    }
}

/// A file without readable text, such as a picture or a damaged document.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refused {
    /// Its path, or `archive/entry`.
    pub name: String,
    /// Why it cannot be read.
    pub message: String,
    /// What to do about it.
    pub hint: String,
}

impl Refused {
    pub(crate) fn new(name: &str, why: &texts::Refusal) -> Refused {
        Refused { name: name.to_owned(), message: why.to_string(), hint: why.hint().to_owned() }
    }
}

/// A warning that a result may not be what the user wanted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Note {
    /// A text's encoding was detected from its content.
    #[error("{name} was read as {encoding}, which is a guess; if words look wrong, set the encoding")]
    GuessedEncoding {
        /// The text.
        name: String,
        /// The encoding.
        encoding: &'static str,
    },
    /// The reader has a warning about a text.
    #[error("{name}: {note}")]
    Reader {
        /// The text.
        name: String,
        /// The warning.
        note: texts::Remark,
    },
    /// A path does not match [`Settings::fields`](crate::Settings::fields).
    #[error("{0}: its name does not match the pattern of fields")]
    NoFields(String),
    /// Any other warning, as a sentence: that the parts of saved web pages were skipped, for example.
    #[error("{0}")]
    Other(String),
}
