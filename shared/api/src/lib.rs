//! The HTTP API as the server, the command line, the page and the packages share it.
//!
//! - The JSON types. They are separate from the node's, so that either can change without the other. Names of fields and variants
//!   are a promise to the programs that read them: fields may be added, but none is renamed or removed.
//! - [`Error`], which every failure of a request becomes.
//! - [`client`] has the rules for failover, retries, uploads, watches and locks. A program supplies only its IO.
//!
//! The answers to questions are in the crate `questions`. The cluster's status is in the server, since it shows the node's own types.

mod answers;
pub mod client;
mod documents;
mod error;
pub mod idempotency;
mod jobs;
mod keys;
pub mod migrate;
pub mod naming;
mod project;
mod rooms;
mod rounds;
mod safety;
mod tables;
mod trash;

pub use answers::SharedAnswer;
pub use base::WORD_LIST_PREFIX;
pub use documents::*;
pub use error::*;
pub use jobs::*;
pub use keys::*;
pub use project::*;
pub use rooms::*;
pub use rounds::*;
pub use safety::*;
pub use tables::*;
pub use trash::*;

/// The longest path below a room, with its query. A URL has at most 65,534 bytes.
pub const PATH_BYTES_MAX: usize = 65_200;
