//! What the packages for Python and JavaScript share, so that they cannot drift apart.
//!
//! A package turns a function call into a [`Call`], which runs [on files](Call::on_files) or [on a cluster](Call::on_cluster).
//! Either way the answer has the JSON of the HTTP API, and is flattened into a [`Table`]. The package itself only converts
//! values, and supplies the IO of [`api::client`]. Most tests are those of the packages.

mod call;
mod cluster;
mod files;
mod host;
mod partial;
mod table;
mod upload;

pub use api::Error;
pub use call::Call;
pub use files::{Source, inputs};
pub use host::{Address, HostRequest, broken, header_map, header_pairs, lease, seconds};
pub use partial::PartialCount;
pub use table::{Counts, Rows, Table};

use api::code;
use local::ErrorKind;

/// Describes a failure with local files in the terms of the HTTP API.
pub fn file_error(error: impl Into<local::Error>) -> Error {
    let local::Error { kind, message, hint } = error.into();
    let code = match kind {
        ErrorKind::Invalid => code::BAD_REQUEST,
        ErrorKind::NoField | ErrorKind::NotFound => code::NOT_FOUND,
        ErrorKind::NotAllowed | ErrorKind::Failed => code::UNREADABLE_FILE,
        ErrorKind::Cancelled => "cancelled",
    };
    Error::new(code, message, hint)
}
