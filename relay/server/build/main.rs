//! Embeds the stop word lists, the manual and, in release builds, the page.

mod manual;

use std::io;
use std::path::{Path, PathBuf};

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

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build");
    println!("cargo::rustc-check-cfg=cfg(embedded_page)");
    let out = PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets it"));
    if wasm_build::embeds_page()
        && let Err(error) = embed_page(&out)
    {
        wasm_build::fail(&error);
    }
    manual::write(&out)?;
    write_stop_words(&out)
}

/// Writes the lists as a Rust expression, so that the program contains only these languages.
fn write_stop_words(out: &Path) -> io::Result<()> {
    let mut lists = LANGUAGES.map(|(language, code)| {
        let words = stop_words::lookup(code).expect("the crate has this language");
        (language, words.join("\n"))
    });
    lists.sort();
    std::fs::write(out.join("stop_words.rs"), format!("{lists:?}"))
}

fn embed_page(out: &Path) -> io::Result<()> {
    let folder = wasm_build::Source::find()?.page(out)?;
    println!("cargo::rustc-cfg=embedded_page");
    let item = format!("#[derive(rust_embed::RustEmbed)] #[folder = {folder:?}] struct Page;");
    std::fs::write(out.join("page.rs"), item)
}
