//! Writes the stop word lists as a Rust expression, so that programs contain only these languages.

use std::path::PathBuf;

/// Languages and their codes. Those up to Swedish use the short lists of the Snowball project (BSD), Turkish uses PostgreSQL's, and
/// the rest use those lists of Stopwords ISO (MIT) that contain only function words.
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

fn main() -> std::io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    let out = PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets it"));
    let mut lists = LANGUAGES.map(|(language, code)| {
        let words = stop_words::lookup(code).expect("the crate has this language");
        (language, words.join("\n"))
    });
    lists.sort();
    std::fs::write(out.join("stop_words.rs"), format!("{lists:?}"))
}
