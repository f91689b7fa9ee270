//! What the packages for Python and JavaScript share, so that they cannot drift apart.
//!
//! A package turns a function call into a [`Call`], which runs [on files](Call::on_files) or [on a cluster](Call::on_cluster).
//! Either way the answer has the JSON of the HTTP API, and is flattened into a [`Table`]. The package itself only converts
//! values and sends HTTP requests. The tests are those of the packages.

mod call;
mod cluster;
mod files;
mod http;
mod table;
mod upload;

pub use call::Call;
pub use files::{Source, inputs};
pub use http::{Address, Http, Request, Response};
pub use table::{Counts, Rows, Table};

use local::ErrorKind;
use serde::{Deserialize, Serialize};

/// Why a call failed, in the terms of the HTTP API.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Error {
    pub code: String,
    pub message: String,
    /// What to do about it. May be empty.
    #[serde(default)]
    pub hint: String,
}

impl Error {
    fn new(code: &str, message: impl Into<String>, hint: impl Into<String>) -> Error {
        Error { code: code.to_owned(), message: message.into(), hint: hint.into() }
    }

    fn invalid(message: impl Into<String>, hint: impl Into<String>) -> Error {
        Error::new("bad_request", message, hint)
    }
}

impl From<local::Error> for Error {
    fn from(error: local::Error) -> Error {
        let code = match error.kind {
            ErrorKind::Invalid => "bad_request",
            ErrorKind::NoField | ErrorKind::NotFound => "not_found",
            ErrorKind::NotAllowed | ErrorKind::Failed => "unreadable_file",
            ErrorKind::Cancelled => "cancelled",
        };
        Error::new(code, error.message, error.hint)
    }
}

impl From<questions::Error> for Error {
    fn from(error: questions::Error) -> Error {
        local::Error::from(error).into()
    }
}
