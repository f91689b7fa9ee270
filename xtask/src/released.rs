//! Builds earlier releases from the Git history, to test upgrades and old stores.

use crate::test_tools;
use crate::workspace::{Step, Workspace, check, note};
use anyhow::{Context, bail};
use std::path::PathBuf;
use std::process::Stdio;

/// The latest commit that counts as released.
const LATEST: &str = "603609b";

/// Repeatedly upgrades a cluster from the latest release to the working tree.
pub fn upgrade_test(workspace: &Workspace, arguments: &[String]) -> anyhow::Result<()> {
    let rounds = match arguments {
        [] => "20",
        [flag, rounds] if flag == "--rounds" && rounds.parse::<u32>().is_ok() => rounds,
        _ => bail!("the only option is --rounds N"),
    };
    let released = program(workspace, LATEST)?;
    let chromium = test_tools::chromium(workspace)?;
    let test =
        ["test", "--release", "--locked", "--package", "wordraft", "--test", "browser", "--test", "servers"];
    let mut command = crate::page::cargo_with_page(workspace, &test)?;
    let step = Step::begin("Upgrades", "a rolling upgrade from the latest release, under load");
    command
        .args(["--", "--include-ignored", "--nocapture", "upgrade::", "is_upgraded_to_three"])
        .env("RELEASED", released)
        .env("ROUNDS", rounds);
    check(command.env("CHROMIUM", chromium.browser).env("CHROMEDRIVER", chromium.driver))?;
    step.done();
    Ok(())
}

/// Saves small stores written by a release, as fixtures for the compatibility test.
pub fn keep_store(workspace: &Workspace, arguments: &[String]) -> anyhow::Result<()> {
    let [commit] = arguments else { bail!("store takes the commit of a release") };
    let released = program(workspace, commit)?;
    let chromium = test_tools::chromium(workspace)?;
    let step =
        Step::begin("Stores", "texts, counts and keys, as servers and a tab of this release store them");
    for (kind, test) in [("servers", "servers"), ("tabs", "browser")] {
        let store = workspace.root().join(format!("relay/wordraft/tests/stores/{kind}/{commit}.tar.xz"));
        let mut command = workspace.cargo(&["test", "--locked", "--package", "wordraft", "--test", test]);
        command
            .args(["--", "--ignored", "stores::a_store_is_made"])
            .env("RELEASED", &released)
            .env("STORE", &store);
        check(command.env("CHROMIUM", &chromium.browser).env("CHROMEDRIVER", &chromium.driver))?;
        note(&store.display().to_string());
    }
    step.done();
    Ok(())
}

/// Builds the program and page of `commit`, unless they are cached.
fn program(workspace: &Workspace, commit: &str) -> anyhow::Result<PathBuf> {
    let source = workspace.target().join("released").join(commit);
    let program = source.join("target/release/wordraft");
    if program.is_file() {
        return Ok(program);
    }
    let step = Step::begin("Release", &format!("the program of commit {commit}, from this repository"));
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
        std::os::unix::fs::symlink(workspace.tools(), tools)?;
    }
    for arguments in [&["xtask", "page"][..], &["build", "--release", "--locked"]] {
        let mut cargo = workspace.cargo(arguments);
        cargo.env_remove("CARGO_TARGET_DIR").env(wasm_build::PAGE_VARIABLE, "dist");
        check(cargo.current_dir(&source))?;
    }
    step.done();
    Ok(program)
}
