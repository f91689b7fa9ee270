//! The worker that connects the tabs of one browser, on the static site.

fn main() {
    web_peer::tab_relay::run();
}
