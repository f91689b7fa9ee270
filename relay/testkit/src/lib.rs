//! Real processes and real browser tabs for wordraft's integration tests.
//!
//! Everything listens on port 0 or on a [reserved port](reserve_port), keeps its data in a directory of its own, and ends
//! when its handle is dropped. When a test panics, each process that it started prints the end of its log. Tests wait for
//! what they can observe ([`wait::until`]), never for a time to pass. To act in the middle of something, they hold it at a
//! [`Gate`].

pub mod archive;
pub mod browser;
pub mod cli;
pub mod cluster;
pub mod gate;
pub mod http;
pub mod line;
pub mod machine;
pub mod network;
pub mod node;
pub mod os;
pub mod png;
pub mod port;
pub mod process;
pub mod relay;
pub mod text;
mod timeouts;
pub mod wait;

pub use browser::{Browser, Tab};
pub use cli::{Finished, wordraft, wordraft_binary};
pub use cluster::Cluster;
pub use gate::{Gate, Hold};
pub use http::{Answer, Http};
pub use line::SlowLine;
pub use machine::Machine;
pub use network::Network;
pub use node::TestNode;
pub use port::reserve_port;
pub use process::Process;
pub use relay::TestRelay;
pub use text::Text;
pub use timeouts::{timeout_scale, timeout_variable, use_default_timeouts};
pub use wait::until;

use std::path::PathBuf;
// These two are dependencies only for their features: see Cargo.toml.
use {proptest as _, rqrr as _};

/// The program that cargo built for these tests: `target/PROFILE/wordraft`.
fn built_program() -> PathBuf {
    let path = std::env::var_os("CARGO_BIN_EXE_wordraft");
    path.expect("cargo and xtask name the program when they run the tests of `wordraft`").into()
}

fn target_directory() -> PathBuf {
    built_program().ancestors().nth(2).expect("cargo puts programs into TARGET/PROFILE").to_owned()
}

pub fn screenshots() -> PathBuf {
    target_directory().join("screenshots")
}

/// Where `cargo xtask site` writes the static site.
pub fn site() -> PathBuf {
    target_directory().join("site")
}
