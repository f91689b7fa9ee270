//! What a front (HTTP, and whichever comes next) asks of a node: typed calls, each with the one answer that fits it.
//!
//! They hold at most a few chunks of a text and one block of a table at a time, however large those are.

mod beside;
mod chosen;
mod cluster;
mod compare;
mod conditions;
mod documents;
mod fields;
mod files;
mod frequencies;
mod hidden;
mod jobs;
mod keys;
mod names;
mod one_text;
mod report;
mod search;
mod sides;
mod state;
mod table;
mod upload;
mod whole;
mod words;

pub use self::search::{Beside, FoundLines, Varieties};
pub use chosen::Stored;
pub use files::{SMALL_TEXTS_AT_ONCE, Taken, TakenText};
pub use frequencies::Frequencies;
pub use hidden::{Hidden, stop_lists};
pub use keys::{CacheChange, KeyChanges, KeyConflict, KeyPage, KeyPut};
pub use names::{by_name, some_of};
pub use report::report;
pub use whole::Whole;
pub use words::{Found, Order, Place, Selection, deleted_result, result_of};

use node::api::{ErrorCode, RequestError};

pub type ServiceResult<T> = Result<T, RequestError>;

/// The node gave another kind of answer than the request has.
fn unexpected_reply() -> RequestError {
    RequestError {
        code: ErrorCode::Internal,
        message: "the node answered something else than was asked".to_owned(),
        hint: "this is a defect of wordraft: please report it".to_owned(),
    }
}
