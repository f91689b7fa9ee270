//! `cargo xtask compilers TOOLCHAIN`: checks that counts do not depend on the compiler.
//!
//! Each Rust release has its own Unicode tables, which the counter must not use. Two builds therefore count the same text,
//! which contains every letter.

use crate::workspace::{Step, Workspace, check, note, output_of, printed_by};
use anyhow::{Context, bail};
use std::ffi::OsString;
use std::fmt::Write;
use std::path::Path;

const BUILD: [&str; 6] = ["build", "--locked", "--package", "wordraft-words", "--example", "count_file"];

/// `toolchain` is rustup's name for the second compiler, such as `beta`.
pub fn compare(workspace: &Workspace, toolchain: &str) -> anyhow::Result<()> {
    let step = Step::begin("Compilers", "builds from different compilers must count alike");
    let ours = std::env::var_os("RUSTC").unwrap_or_else(|| "rustc".into());
    let theirs = printed_by(workspace.command("rustup").args(["which", "--toolchain", toolchain, "rustc"]))?;
    let (our_version, their_version) = (version(workspace, &ours)?, version(workspace, &theirs)?);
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
