//! The crates `wordraft-relay` and `wordraft-server` as one library, under the paths that released programs import.

pub use ::server::*;
pub use wordraft_relay::broker::{faults as chaos, hub, rooms};
pub use wordraft_relay::os::allow_open_files;
pub use wordraft_relay::{broker, discovery, entrance, tls};

pub mod server {
    pub use ::server::{host as relay, socket, standalone as node};
}
