//! What the page and its workers share: their messages, and the handling of failures. Each worker is a separate crate, so that
//! the page is compiled without the readers of files, and a change to a view rebuilds no worker but the node's.
//!
//! A message is a version byte and postcard in a `Uint8Array`, whose buffer is transferred rather than copied. Bulk
//! data travels as an [`Attachment`]. The version byte detects a page or worker that came from a stale cache.

pub mod answers;
pub mod counter;
pub mod dictionaries;
pub mod failure;
pub mod files;
pub mod import;
mod message;
mod node_worker;
pub mod on_demand;

pub use message::{Attachment, BUILDING, READY, fits, from_value, in_pieces, post, post_with, release};
pub use node_worker::*;
