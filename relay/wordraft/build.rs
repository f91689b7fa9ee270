//! Embeds the page in release builds, and keeps them small. This is the last crate, so all others are compiled while the page is built.

use flate2::Compression;
use flate2::write::GzEncoder;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

/// Options of the linker that each save megabytes.
const SMALLER_LINKS: [&str; 2] = [
    // Keeps one of several identical functions, as the instances of generic ones often are. GNU ld lacks this.
    "-Wl,--icf=all",
    // Stores relocations as bitmaps. This needs glibc 2.36.
    "-Wl,-z,pack-relative-relocs",
];

/// Writes a Rust expression for `server::http::files::embed`.
fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets it"));
    shrink_program(&out)?;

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

/// Passes those of [`SMALLER_LINKS`] to the linker that work on this machine. Only a trial tells which linker and C library it has.
fn shrink_program(out: &Path) -> io::Result<()> {
    let variable = |name| env::var(name).unwrap_or_default();
    // Packages name a linker, and have to run on older systems than this one.
    let is_for_this_machine = variable("TARGET") == variable("HOST") && env::var_os("RUSTC_LINKER").is_none();
    if variable("PROFILE") != "release" || !variable("TARGET").ends_with("linux-gnu") || !is_for_this_machine
    {
        return Ok(());
    }

    let trial = out.join("trial");
    let source = trial.with_extension("rs");
    fs::write(&source, "fn main() {}")?;
    for option in SMALLER_LINKS {
        let mut rustc = Command::new(variable("RUSTC"));
        rustc.args(variable("CARGO_ENCODED_RUSTFLAGS").split_terminator('\x1f'));
        rustc.arg(format!("-Clink-arg={option}")).arg(&source).arg("-o").arg(&trial);

        let succeeds = |command: &mut Command| command.output().is_ok_and(|output| output.status.success());
        if succeeds(&mut rustc) && succeeds(&mut Command::new(&trial)) {
            println!("cargo::rustc-link-arg-bins={option}");
        }
    }
    Ok(())
}
