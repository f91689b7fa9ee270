//! The worker that runs a tab's node, and the one that connects the tabs of the static site.
//!
//! The site needs both at once, and as one module they load the code that they share only once.

use web_peer::{tab_relay, worker};

fn main() {
    match tab_relay::channel() {
        Some(channel) => tab_relay::run(channel),
        None => worker::run(),
    }
}
