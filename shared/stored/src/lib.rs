//! What answering a question about a cluster's texts takes, wherever it runs. A server, a tab and the simulator all
//! [select](Catalogue::select) texts and call [`answer()`]. Each supplies a [`Source`] of blocks, and waits for the counts that it is asked for.

mod answer;
mod archive;
pub mod browsing;
mod catalogue;
pub mod chosen;
mod cluster;
pub mod counts;
pub mod deletion;
mod inventory;
mod languages;
mod migrate;
mod results;
pub mod samples;
mod seen;
mod selected;
pub mod sides;
mod source;
pub mod survey;
pub mod tables;
pub mod views;

pub use answer::{answer, compare, count};
pub use archive::Archive;
pub use catalogue::{Catalogue, StoredList};
pub use cluster::joined;
pub use inventory::names_of;
pub use languages::stop_word_lists;
pub use results::{damaged, deleted_result, result_of, table_of};
pub use selected::{FindJob, Selected, Wanted};
pub use source::{Source, batches, digest_of, parts_of};
pub use uploads::Cluster;

use node::api::{ErrorCode, RequestError};

pub type ServiceResult<T> = Result<T, RequestError>;

pub fn request_error(code: ErrorCode, message: impl Into<String>, hint: &str) -> RequestError {
    RequestError { code, message: message.into(), hint: hint.to_owned() }
}

/// A question's error as a request's. One that the storage has raised comes out as it went in.
pub fn refused(error: corpus::Error) -> RequestError {
    let code = match error.kind {
        corpus::ErrorKind::Invalid => ErrorCode::BadRequest,
        corpus::ErrorKind::NotFound => ErrorCode::NotFound,
        corpus::ErrorKind::TooLarge => ErrorCode::TooLarge,
    };
    error.cause().cloned().unwrap_or_else(|| request_error(code, error.message, error.hint))
}
