//! Embeds the page in release builds. This is the last crate, so all others are compiled while the page is built.

use flate2::Compression;
use flate2::write::GzEncoder;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Writes a Rust expression for `server::http::files::embed`.
fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    let out = PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets it"));

    let mut entries = Vec::new();
    if wasm_build::embeds_page() {
        match wasm_build::Source::find().and_then(|source| source.page(&out)) {
            Ok(page) => entries = compress(&page, "", &out.join("compressed"))?,
            Err(error) => wasm_build::fail(&error),
        }
    }

    entries.sort();
    fs::write(out.join("page.rs"), format!("[{}]", entries.join(",")))
}

/// Returns the entries of the files below `folder`, whose paths in the page begin with `prefix`.
fn compress(folder: &Path, prefix: &str, out: &Path) -> io::Result<Vec<String>> {
    fs::create_dir_all(out.join(prefix))?;
    let mut entries = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let path = format!("{prefix}{}", entry.file_name().display());
        if entry.path().is_dir() {
            entries.extend(compress(&entry.path(), &format!("{path}/"), out)?);
            continue;
        }

        let copy = out.join(&path);
        let mut gzip = GzEncoder::new(fs::File::create(&copy)?, Compression::best());
        io::copy(&mut fs::File::open(entry.path())?, &mut gzip)?;
        gzip.finish()?;
        entries.push(format!("({path:?}, include_bytes!({copy:?}))"));
    }
    Ok(entries)
}
