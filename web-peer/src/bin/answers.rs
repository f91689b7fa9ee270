//! The worker that answers questions without a server.

fn main() {
    web_peer::answers::run();
}
