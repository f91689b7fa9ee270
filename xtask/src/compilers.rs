//! `cargo xtask compilers`: checks that counts do not depend on the compiler.
//!
//! Each Rust release has its own Unicode tables, which the counter must not use. Two builds therefore count the same text,
//! which contains every letter.

use crate::apt;
use crate::workspace::{Step, Workspace, check, note, output_of};
use anyhow::{Context, bail};
use std::ffi::OsString;
use std::fmt::Write;
use std::path::{Path, PathBuf};

/// Debian's compiler for browsers, which is newer than its usual one.
const PACKAGE: &str = "rustc-web";
const BUILD: [&str; 6] = ["build", "--locked", "--package", "wordraft-words", "--example", "count_file"];

pub fn compare(workspace: &Workspace) -> anyhow::Result<()> {
    let step = Step::begin("Compilers", "builds from different compilers must count alike");
    let ours = std::env::var_os("RUSTC").unwrap_or_else(|| "rustc".into());
    let theirs = second_compiler(workspace)?;
    let (our_version, their_version) = (version(workspace, &ours)?, version(workspace, theirs.as_os_str())?);
    if our_version == their_version {
        bail!("both compilers are {our_version}; the comparison needs two versions");
    }
    // Compilers cannot share build artefacts.
    let apart = workspace.target().join("second-compiler");
    std::fs::create_dir_all(&apart)?;
    check(&mut workspace.cargo(&BUILD))?;
    check(workspace.cargo(&BUILD).env("RUSTC", &theirs).env("CARGO_TARGET_DIR", &apart))?;

    let text = apart.join("characters.txt");
    std::fs::write(&text, characters())?;
    let our_count = counted(workspace, workspace.target(), &text)?;
    let their_count = counted(workspace, &apart, &text)?;
    if our_count != their_count {
        bail!(
            "{} has different counts.\n\n{our_version}:\n{our_count}\n\n{their_version}:\n{their_count}",
            text.display()
        );
    }
    note(&format!("{our_version} and {their_version} agree:\n{our_count}"));
    step.done();
    Ok(())
}

fn second_compiler(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    if let Some(found) = installed(workspace) {
        return Ok(found);
    }
    apt::install(workspace, &[PACKAGE], "a few hundred megabytes")
        .with_context(|| format!("the comparison needs the compiler in Debian's package {PACKAGE}"))?;
    installed(workspace).with_context(|| format!("{PACKAGE} is installed, but has no rustc"))
}

fn installed(workspace: &Workspace) -> Option<PathBuf> {
    let files = output_of(workspace.command("dpkg").args(["--listfiles", PACKAGE]))?;
    let mut compilers = files.lines().map(Path::new).filter(|path| path.ends_with("bin/rustc"));
    compilers.find(|path| path.is_file()).map(Path::to_owned)
}

fn version(workspace: &Workspace, rustc: impl Into<OsString>) -> anyhow::Result<String> {
    output_of(workspace.command(rustc).arg("--version")).context("rustc --version failed")
}

fn counted(workspace: &Workspace, target: &Path, text: &Path) -> anyhow::Result<String> {
    let program = target.join("debug/examples/count_file");
    output_of(workspace.command(program).arg(text)).context("the example count_file has failed")
}

/// The first two Unicode planes, which contain all letters except rare ideographs. Each character appears alone, inside a word,
/// and next to a sigma, whose lower case depends on its neighbours.
fn characters() -> String {
    let mut text = String::new();
    for character in '\0'..='\u{1ffff}' {
        let _infallible =
            writeln!(text, "{character} a{character}b {character}Σ aΣ{character} aΣ{character}a");
    }
    text
}
