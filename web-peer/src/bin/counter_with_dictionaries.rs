//! A worker that counts texts of languages without spaces between words, too: several times as large.

fn main() {
    words::load_dictionaries();
    web_peer::counter::run();
}
