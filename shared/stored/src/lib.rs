//! What answering a question about a cluster's texts takes, wherever it runs: selecting texts and counts, and reading their blocks as a
//! [`questions::Corpus`]. A server and a tab each supply the lists of texts and jobs, and a [`Source`] of blocks.

mod archive;
pub mod browsing;
mod catalogue;
pub mod chosen;
mod cluster;
mod corpus;
pub mod deletion;
mod languages;
mod migrate;
pub mod names;
mod results;
pub mod samples;
mod seen;
pub mod sides;
pub mod survey;
pub mod tables;
pub mod views;

pub use archive::Archive;
pub use catalogue::{Catalogue, Selected, StoredList};
pub use corpus::{CorpusError, Source, StoredCorpus, batches, parts_of};
pub use languages::stop_word_lists;
pub use results::{damaged, deleted_result, result_of, table_of};
pub use uploads::Cluster;

use node::api::{ErrorCode, RequestError};

pub type ServiceResult<T> = Result<T, RequestError>;

pub fn request_error(code: ErrorCode, message: impl Into<String>, hint: &str) -> RequestError {
    RequestError { code, message: message.into(), hint: hint.to_owned() }
}
