//! Programs of earlier releases, built from the repository's own history: what an upgrade begins with.

use crate::test_tools;
use crate::workspace::{Step, Workspace, check, note};
use anyhow::{Context, bail};
use std::path::PathBuf;
use std::process::Stdio;

/// The latest commit that counts as released.
const LATEST: &str = "603609b";

/// Upgrades a cluster from the latest release to what is here, so many times.
pub fn upgrade_test(workspace: &Workspace, arguments: &[String]) -> anyhow::Result<()> {
    let rounds = match arguments {
        [] => "20",
        [flag, rounds] if flag == "--rounds" && rounds.parse::<u32>().is_ok() => rounds,
        _ => bail!("this takes --rounds N and nothing else"),
    };
    let released = program(workspace, LATEST)?;
    let chromium = test_tools::chromium(workspace)?;
    let test = ["test", "--release", "--locked", "--package", "wordraft", "--test", "browser"];
    let mut command = crate::page::cargo_with_page(workspace, &test)?;
    let step = Step::begin("Upgrades", "a cluster goes from the latest release to this program, under load");
    command
        .args(["--", "--ignored", "--nocapture", "upgrade::"])
        .env("RELEASED", released)
        .env("ROUNDS", rounds);
    check(command.env("CHROMIUM", chromium.browser).env("CHROMEDRIVER", chromium.driver))?;
    step.done();
    Ok(())
}

/// Keeps small stores of a release, made by its own program, for the test that opens all of them.
pub fn keep_store(workspace: &Workspace, arguments: &[String]) -> anyhow::Result<()> {
    let [commit] = arguments else { bail!("this takes the commit of a release") };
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

/// The program as this commit has it, with its page. It is built once.
fn program(workspace: &Workspace, commit: &str) -> anyhow::Result<PathBuf> {
    let source = workspace.target().join("released").join(commit);
    let program = source.join("target/release/wordraft");
    if program.is_file() {
        return Ok(program);
    }
    let step = Step::begin("Release", &format!("the program of commit {commit}, from this repository"));
    std::fs::create_dir_all(&source).with_context(|| format!("cannot make {}", source.display()))?;
    let mut archive = workspace.command("git");
    let mut archive =
        archive.args(["archive", commit]).stdout(Stdio::piped()).spawn().context("cannot start git")?;
    let files = archive.stdout.take().context("git has no output")?;
    check(workspace.command("tar").args(["-x", "-C"]).arg(&source).stdin(files))?;
    if !archive.wait()?.success() {
        bail!("commit {commit} is not here: fetch the whole history (git fetch --unshallow)");
    }
    // It has the same tools, or installs its own.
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
