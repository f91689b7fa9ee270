//! Why a question has no answer.

use search::QueryError;
use std::fmt::Display;
use std::ops::RangeInclusive;
use std::sync::Arc;
use words::CountError;

/// Why a question has no answer.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    /// Decides the HTTP status and the exit code.
    pub kind: ErrorKind,
    /// What is wrong.
    pub message: String,
    /// What to do about it.
    pub hint: &'static str,
    /// The storage's own error, which passes through the question unchanged.
    cause: Option<Arc<dyn std::error::Error + Send + Sync>>,
}

/// The classes of [`Error`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// A parameter is invalid.
    Invalid,
    /// A word or text that a parameter names does not exist.
    NotFound,
    /// The answer needs more memory than a server allows.
    TooLarge,
}

impl ErrorKind {
    /// Makes an error of this kind.
    pub fn error(self, message: impl Into<String>, hint: &'static str) -> Error {
        Error { kind: self, message: message.into(), hint, cause: None }
    }
}

impl Error {
    /// Wraps an error of the storage.
    pub fn of_storage(cause: impl std::error::Error + Send + Sync + 'static) -> Error {
        let error = ErrorKind::NotFound.error(cause.to_string(), "");
        Error { cause: Some(Arc::new(cause)), ..error }
    }

    /// The error of the storage, if this wraps one of that type.
    pub fn cause<E: std::error::Error + 'static>(&self) -> Option<&E> {
        self.cause.as_ref()?.downcast_ref()
    }

    /// Names what the error is about, such as one of several search patterns.
    pub fn about(self, subject: impl Display) -> Error {
        Error { message: format!("{subject}: {}", self.message), ..self }
    }
}

impl PartialEq for Error {
    fn eq(&self, other: &Error) -> bool {
        self.kind == other.kind && self.message == other.message && self.hint == other.hint
    }
}

impl Eq for Error {}

impl From<CountError> for Error {
    fn from(error: CountError) -> Error {
        ErrorKind::Invalid.error(error.to_string(), "search other texts, or use the mode whitespace")
    }
}

impl From<QueryError> for Error {
    fn from(error: QueryError) -> Error {
        let hint = match error {
            QueryError::NoWord => {
                "use one or more words. '*' matches any letters, '?' one letter, and '|' either side"
            }
            QueryError::TooLong { .. } => "search for a shorter phrase",
        };
        ErrorKind::Invalid.error(error.to_string(), hint)
    }
}

/// Checks that a numeric parameter is in its range.
pub fn check_range<T: PartialOrd + Display>(
    name: &str,
    value: T,
    range: RangeInclusive<T>,
) -> Result<(), Error> {
    if range.contains(&value) {
        return Ok(());
    }
    let message = format!("{name} must be between {} and {}, not {value}", range.start(), range.end());
    Err(ErrorKind::Invalid.error(message, "choose a number in this range"))
}
