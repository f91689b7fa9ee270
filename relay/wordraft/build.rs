//! Embeds the page in release builds, and keeps the program small. This is the last crate, so all others are compiled while the page is built.

use flate2::Compression;
use flate2::write::GzEncoder;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

/// Writes a Rust expression for `server::http::files::embed`.
fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets it"));
    fold_identical_code(&out)?;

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
        if entry.path().extension().is_some_and(|ending| ending == "br") {
            continue;
        }

        let copy = out.join(&path);
        let brotli = entry.path().with_added_extension("br");
        let form = if brotli.is_file() {
            fs::copy(brotli, &copy)?;
            "Brotli"
        } else {
            let mut gzip = GzEncoder::new(fs::File::create(&copy)?, Compression::best());
            io::copy(&mut fs::File::open(entry.path())?, &mut gzip)?;
            gzip.finish()?;
            "Gzip"
        };
        entries.push(format!("({path:?}, server::http::files::Packed::{form}(include_bytes!({copy:?})))"));
    }
    Ok(entries)
}

/// Makes the linker keep only one of several identical functions, if it can. The instances of generic functions are often identical.
///
/// LLD and gold have this option, but GNU ld rejects it. Only a trial tells which of them this compiler uses.
fn fold_identical_code(out: &Path) -> io::Result<()> {
    const FOLD: &str = "-Wl,--icf=all";
    let variable = |name| env::var(name).unwrap_or_default();
    let is_native_linux =
        variable("TARGET") == variable("HOST") && variable("CARGO_CFG_TARGET_OS") == "linux";
    if variable("PROFILE") != "release" || !is_native_linux || env::var_os("RUSTC_LINKER").is_some() {
        return Ok(());
    }

    let trial = out.join("trial.rs");
    fs::write(&trial, "fn main() {}")?;
    let mut rustc = Command::new(variable("RUSTC"));
    rustc.args(variable("CARGO_ENCODED_RUSTFLAGS").split_terminator('\x1f'));
    rustc.arg(format!("-Clink-arg={FOLD}")).arg(trial).current_dir(out);
    if rustc.output()?.status.success() {
        println!("cargo::rustc-link-arg-bins={FOLD}");
    }
    Ok(())
}
