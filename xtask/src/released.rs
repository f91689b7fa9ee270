//! Builds earlier releases from the Git history, to test upgrades and old stores.

use crate::release::file_ending;
use crate::test::filters;
use crate::workspace::{Step, Workspace, check, note};
use crate::{compatibility, os, test_tools};
use anyhow::{Context, bail};
use std::path::PathBuf;
use std::process::Stdio;

/// The latest commit that counts as released.
const LATEST: &str = "73bc5475";

/// Release 0.5.0, the last that `--level-max` can keep below level 7.
const WITH_OLD_LEVELS: &str = "73bc5475";
const OLD_LEVEL_TESTS: &str = "stores::migrate::";

/// Repeatedly upgrades a cluster from the latest release to the working tree.
pub fn upgrade_test(workspace: &Workspace, arguments: &[String]) -> anyhow::Result<()> {
    let rounds = match arguments {
        [] => "20",
        [flag, rounds] if flag == "--rounds" && rounds.parse::<u32>().is_ok() => rounds,
        _ => bail!("the only option is --rounds N"),
    };
    let released = latest_program(workspace)?;
    let chromium = test_tools::chromium(workspace)?;
    let test =
        ["test", "--release", "--locked", "--package", "wordraft", "--test", "browser", "--test", "servers"];
    let mut command = crate::page::cargo_with_page(workspace, &test)?;
    let step = Step::begin("Upgrades", "a rolling upgrade from the latest release, under load");
    filters::add(&mut command, &["--include-ignored", "--nocapture"], &["upgrade::", "upgraded"])?;
    command.env("RELEASED", released).env("ROUNDS", rounds);
    check(command.envs(chromium.variables()))?;
    step.done();
    Ok(())
}

/// Has a release's own code write samples of its formats, as fixtures for the compatibility tests.
pub fn keep_store(workspace: &Workspace, commit: &str) -> anyhow::Result<()> {
    compatibility::ensure_checked_out(workspace, commit)?;
    let released = program(workspace, commit)?;
    let chromium = test_tools::chromium(workspace)?;
    let step =
        Step::begin("Stores", "texts, counts and keys, as servers and a tab of this release store them");
    for test in ["servers", "browser"] {
        let mut command = workspace.native(&["test", "--test", test]);
        filters::add(&mut command, &["--ignored", "--skip", OLD_LEVEL_TESTS], &["a_store_is_made"])?;
        command.env("RELEASED", &released).env("RELEASE", commit);
        check(command.envs(chromium.variables()))?;
    }
    note("relay/wordraft/tests/stores");

    // These two samples are written by libraries, which is why the release must be checked out.
    for (test, variable, sample) in [
        ("released", "RELEASE", format!("proofs/simulator/released/{commit}.txt")),
        ("stores", "STORE", format!("relay/raft-driver/tests/stores/{commit}.log")),
    ] {
        let mut cargo = workspace.native(&["test", "--test", test]);
        check(cargo.args(["--", "--ignored"]).env(variable, workspace.root().join(&sample)))?;
        note(&sample);
    }
    step.done();
    Ok(())
}

/// Has release 0.5.0 write the samples that the tests of the conversion open.
pub fn keep_old_levels(workspace: &Workspace) -> anyhow::Result<()> {
    let released = program(workspace, WITH_OLD_LEVELS)?;
    let step = Step::begin("Stores", "clusters that have stopped at levels 1 to 6");
    let mut command = workspace.native(&["test", "--test", "servers"]);
    filters::add(&mut command, &["--ignored"], &[OLD_LEVEL_TESTS])?;
    check(command.env("RELEASED", released).env("RELEASE", WITH_OLD_LEVELS))?;
    note("relay/wordraft/tests/stores/migrate");
    step.done();
    Ok(())
}

fn source(workspace: &Workspace, commit: &str) -> PathBuf {
    workspace.target().join("released").join(commit)
}

/// Builds the latest release, unless that has been done.
pub fn latest_program(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    program(workspace, LATEST)
}

/// Builds the program and page of `commit`, unless they are cached.
fn program(workspace: &Workspace, commit: &str) -> anyhow::Result<PathBuf> {
    let source = source(workspace, commit);
    let program = os::exe(&source.join("target/release/wordraft"));
    if program.is_file() {
        return Ok(program);
    }
    let step = Step::begin("Release", &format!("the program of commit {commit}, from this repository"));
    unpack(workspace, commit)?;
    for arguments in [&["xtask", "page"][..], &["build", "--release", "--locked"]] {
        let mut cargo = workspace.cargo(arguments);
        cargo.env_remove("CARGO_TARGET_DIR").env(wasm_build::PAGE_VARIABLE, "dist");
        check(cargo.current_dir(&source))?;
    }
    step.done();
    Ok(program)
}

/// Builds the Debian package of the latest release with that release's own xtask, unless it is cached.
pub fn debian_package(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    let source = source(workspace, LATEST);
    let built = || file_ending(&source.join("target/package"), ".deb");
    if built().is_err() {
        unpack(workspace, LATEST)?;
        let mut dist = workspace.cargo(&["xtask", "dist"]);
        // An upgrade depends neither on optimisation nor on the page.
        let page = workspace.emptied("released/page")?;
        std::fs::write(page.join("index.html"), "")?;
        for (setting, value) in [("OPT_LEVEL", "0"), ("LTO", "off"), ("CODEGEN_UNITS", "16")] {
            dist.env(format!("CARGO_PROFILE_DIST_{setting}"), value);
        }
        check(dist.env_remove("CARGO_TARGET_DIR").env(wasm_build::PAGE_VARIABLE, page).current_dir(&source))?;
    }
    built()
}

fn unpack(workspace: &Workspace, commit: &str) -> anyhow::Result<()> {
    let source = source(workspace, commit);
    std::fs::create_dir_all(&source).with_context(|| format!("cannot create {}", source.display()))?;
    let mut archive = workspace.command("git");
    let mut archive =
        archive.args(["archive", commit]).stdout(Stdio::piped()).spawn().context("cannot start git")?;
    let files = archive.stdout.take().context("git has no output")?;
    check(workspace.command("tar").args(["-x", "-C"]).arg(&source).stdin(files))?;
    if !archive.wait()?.success() {
        bail!("commit {commit} was not found: fetch the whole history (git fetch --unshallow)");
    }
    // Share our tools with that build.
    let tools = source.join("target/tools");
    if workspace.tools().is_dir() && !tools.exists() {
        std::fs::create_dir_all(source.join("target"))?;
        os::link_folder(workspace.tools(), tools)?;
    }
    Ok(())
}
