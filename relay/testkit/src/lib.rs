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

/// Cargo's directory for this build, found from where the running test lies: `target/debug/deps/test-0123`.
fn build_directory() -> PathBuf {
    let test = std::env::current_exe().expect("a running test has a path");
    test.ancestors().nth(2).expect("cargo puts tests into PROFILE/deps").to_owned()
}

pub fn screenshots() -> PathBuf {
    build_directory().with_file_name("screenshots")
}

/// Where `cargo xtask site` writes the static site.
pub fn site() -> PathBuf {
    build_directory().with_file_name("site")
}
