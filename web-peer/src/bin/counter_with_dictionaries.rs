//! A counting worker with dictionaries for languages written without spaces. It is several times as large.

fn main() {
    words::load_dictionaries();
    web_peer::counter::run();
}
