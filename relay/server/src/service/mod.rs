//! A node's requests as typed async calls, for the HTTP API and the memcached port.
//!
//! They hold at most a few chunks of a text and one block of a table at a time, however large those are.
//!
//! A handle has its client's [sight](node::sight::Sight), and these calls return only what that client sees. Those that read the whole
//! room are private to this module.

mod answers;
mod archive;
mod attempts;
mod cluster;
mod counts;
mod deletion;
mod edits;
mod fields;
mod files;
mod hold;
mod imports;
mod keys;
mod listing;
mod new_file;
mod report;
mod requests;
mod rounds;
mod row_tables;
mod seen_events;
mod snapshots;
mod source;
mod table;
mod tables;
mod upload;
mod word_lists;

pub(crate) use attempts::{Attempts, DamagedResults};
pub use corpus::selection::some_of;
pub use files::{StoredFile, StoredText};
pub(crate) use hold::Hold;
pub use keys::{CacheChange, KeyChanges, KeyConflict, KeyPage, KeyPut};
pub(crate) use listing::CatalogueCache;
pub use local::{stop_list, stop_lists};
pub use new_file::NewFile;
pub use questions::fields::value_of;
pub(crate) use report::complete_report;
pub use report::report;
pub(crate) use rounds::HandIn;
pub(crate) use row_tables::row_table_bytes;
pub use search::collation::{compare_names as by_name, name_key as sort_key};
pub(crate) use seen_events::SeenEvents;
pub(crate) use snapshots::{Snapshot, SnapshotName};
pub(crate) use source::Admitted;
pub use source::{Blocking, StoredCount};
pub use stored::chosen::Stored;
pub(crate) use stored::request_error;
pub use stored::{Selected, ServiceResult, result_of};
pub use table::StoredTable;
pub(crate) use tables::keep_tables_tidy;

use node::api::{ErrorCode, RequestError};
use uploads::unexpected_reply;

pub(crate) fn defect(message: impl Into<String>) -> RequestError {
    request_error(ErrorCode::Internal, message, "this is a bug in wordraft: please report it")
}

/// Turns `NotFound` into `None`.
pub(crate) fn if_found<T>(result: ServiceResult<T>) -> ServiceResult<Option<T>> {
    match result {
        Err(RequestError { code: ErrorCode::NotFound, .. }) => Ok(None),
        result => result.map(Some),
    }
}

/// Unpacks the one reply that a request can have.
macro_rules! unpack {
    ($reply:expr, $pattern:pat => $value:expr) => {
        if let $pattern = $reply { Ok($value) } else { Err(super::unexpected_reply()) }
    };
}
use unpack;
