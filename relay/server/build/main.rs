//! Embeds the manual and, in release builds, the page.

mod manual;

use std::io;
use std::path::{Path, PathBuf};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build");
    println!("cargo::rustc-check-cfg=cfg(embedded_page)");
    let out = PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets it"));
    if wasm_build::embeds_page()
        && let Err(error) = embed_page(&out)
    {
        wasm_build::fail(&error);
    }
    manual::write(&out)
}

fn embed_page(out: &Path) -> io::Result<()> {
    let folder = wasm_build::Source::find()?.page(out)?;
    println!("cargo::rustc-cfg=embedded_page");
    let item = format!("#[derive(rust_embed::RustEmbed)] #[folder = {folder:?}] struct Page;");
    std::fs::write(out.join("page.rs"), item)
}
