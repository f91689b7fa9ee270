//! The program carries lists of stop words. A release program carries the page, too: it is built anew when the page was.

use std::path::Path;

const PAGE: &str = "../../dist";

/// Languages with their codes. The first ones have the short lists of the Snowball project (BSD), Turkish that of PostgreSQL, and the
/// others those of Stopwords ISO (MIT), as far as they keep to words that say little.
const LANGUAGES: [(&str, &str); 27] = [
    ("danish", "da"),
    ("dutch", "nl"),
    ("english", "en"),
    ("finnish", "fi"),
    ("french", "fr"),
    ("german", "de"),
    ("hungarian", "hu"),
    ("italian", "it"),
    ("norwegian", "no"),
    ("portuguese", "pt"),
    ("russian", "ru"),
    ("spanish", "es"),
    ("swedish", "sv"),
    ("turkish", "tr"),
    ("afrikaans", "af"),
    ("croatian", "hr"),
    ("czech", "cs"),
    ("estonian", "et"),
    ("galician", "gl"),
    ("hindi", "hi"),
    ("irish", "ga"),
    ("japanese", "ja"),
    ("latin", "la"),
    ("latvian", "lv"),
    ("polish", "pl"),
    ("slovak", "sk"),
    ("ukrainian", "uk"),
];

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    write_stop_words();
    check_page();
}

/// As an expression of Rust: only these lists get into the program, each as one text.
fn write_stop_words() {
    let mut lists = LANGUAGES.map(|(language, code)| {
        let words = stop_words::lookup(code).expect("the crate has this language");
        (language, words.join("\n"))
    });
    lists.sort();
    let folder = std::env::var_os("OUT_DIR").expect("cargo names a folder");
    std::fs::write(Path::new(&folder).join("stop_words.rs"), format!("{lists:?}"))
        .expect("it can be written to");
}

fn check_page() {
    let is_release = std::env::var("PROFILE").is_ok_and(|profile| profile == "release");
    if !is_release || std::env::var_os("CARGO_FEATURE_PAGE").is_none() {
        return;
    }
    println!("cargo::rerun-if-changed={PAGE}");
    if !Path::new(PAGE).join("index.html").is_file() {
        println!(
            "cargo::error=the page that this program carries is not built. In a clone of the repository, `cargo xtask install` \
             builds and installs both. With `cargo install --git`, name a release, which has its page: `--tag vVERSION`. \
             `--no-default-features` leaves the page out"
        );
    }
}
