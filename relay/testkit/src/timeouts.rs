//! The servers of a test run with scaled timeouts, so that a busy machine does not look like a failure.

use std::cell::Cell;

/// Elections begin after 1.2 s of silence, and connections end after 16 s.
const SCALE: u32 = 4;

thread_local! {
    /// Each test has its own thread.
    static CURRENT: Cell<u32> = const { Cell::new(SCALE) };
}

/// The `--timeout-scale` of the servers that this thread starts.
pub fn timeout_scale() -> u32 {
    CURRENT.get()
}

/// The same for a command's environment.
pub fn timeout_variable() -> [(&'static str, String); 1] {
    [("WORDRAFT_TIMEOUT_SCALE", timeout_scale().to_string())]
}

/// For benchmarks, and for tests of failure detection. Call it before starting a server.
pub fn use_default_timeouts() {
    CURRENT.set(1);
}
