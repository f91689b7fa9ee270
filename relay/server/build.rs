//! Embeds the manual.

use std::io;
use std::path::{Path, PathBuf};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    let out = PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets it"));
    embed_manual(&out)
}

/// Writes two Rust expressions, for texts and for pictures: each file's path below `/manual/`, with its content.
fn embed_manual(out: &Path) -> io::Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    println!("cargo::rerun-if-changed={}", root.join("docs").display());

    let mut texts = Vec::new();
    let mut pictures = String::new();
    for manual::File { address, source, text } in manual::files(&root)? {
        println!("cargo::rerun-if-changed={}", source.display());
        match text {
            Some(text) => texts.push((address, text)),
            None => pictures += &format!("({address:?}, include_bytes!({source:?})),"),
        }
    }
    std::fs::write(out.join("pictures.rs"), format!("[{pictures}]"))?;
    std::fs::write(out.join("manual.rs"), format!("{texts:?}"))
}
