//! The worker that answers questions, with dictionaries for languages written without spaces.

fn main() {
    words::load_dictionaries();
    web_peer::answers::run();
}
