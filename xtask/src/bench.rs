//! `cargo xtask bench`: compares wordraft with other programs. The benchmarks are a separate workspace, built on demand.

use crate::packages::Wheel;
use crate::test_tools;
use crate::workspace::{Workspace, check};
use crate::{apt, page};
use anyhow::{Context, bail};
use std::path::PathBuf;
use std::process::Command;
use wasm_build::WASM_TARGET;

pub const MANIFEST: &str = "benches/Cargo.toml";
/// Packages whose size as a Wasm module is measured.
const SIZE_PACKAGES: [&str; 2] = ["size-core", "size-raft-rs"];
/// The typical size of one counting task.
const TASK_BYTES: u64 = 8 << 20;
const TASK_CORPORA: [&str; 3] = ["kjv", "english", "languages"];

/// Cargo for the benchmarks' workspace, with the main target folder.
pub fn cargo(workspace: &Workspace, subcommand: &str) -> Command {
    let mut command = workspace.cargo(&[subcommand]);
    command.args(["--locked", "--manifest-path", MANIFEST, "--target-dir"]).arg(workspace.target());
    command
}

/// Runs a benchmark. Returns false if its name is unknown.
pub fn bench(workspace: &Workspace, arguments: &[String]) -> anyhow::Result<bool> {
    match arguments.first().map(String::as_str) {
        Some("raft") => check(cargo(workspace, "run").args(["--release", "--"]).args(arguments))?,
        Some("size") => size(workspace)?,
        Some("writes") if arguments.get(1).is_some_and(|option| option == "--tabs") => {
            tabs(workspace, &arguments[2..])?;
        }
        Some("cluster") => check(clusters(workspace)?.args(arguments))?,
        Some("questions") => questions(workspace, arguments)?,
        Some("failover") => {
            test_tools::network_tools(workspace)?;
            test_tools::chromium(workspace)?;
            servers(workspace, arguments)?;
        }
        Some("growth" | "writes") => servers(workspace, arguments)?,
        Some("words") if arguments.get(1).is_some_and(|option| option == "--equal") => {
            let (mut words, directory) = texts(workspace)?;
            check(words.arg("equal").arg(directory))?;
        }
        Some("corpus") => corpus(workspace, &arguments[1..])?,
        Some("browser") => browser(workspace, &arguments[1..])?,
        Some("python") => python(workspace, &arguments[1..])?,
        Some("storage") => storage(workspace, &arguments[1..])?,
        Some("words") => words(workspace, &arguments[1..])?,
        _ => return Ok(false),
    }
    Ok(true)
}

fn servers(workspace: &Workspace, arguments: &[String]) -> anyhow::Result<()> {
    if workspace.which("etcd").is_none() {
        apt::install(workspace, &["etcd-server"], "tens of megabytes")
            .context("this benchmark needs etcd: install etcd-server, or put `etcd` on PATH")?;
    }
    check(clusters(workspace)?.args(arguments).env("BENCH_TARGET", workspace.target()))
}

/// A cluster of tabs, with the page as it is released.
fn tabs(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    let chromium = test_tools::chromium(workspace)?;
    let mut command = clusters(workspace)?;
    check(command.arg("tabs").args(options).envs(chromium.variables()))
}

fn words(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    let mut command = with_wordraft(workspace, &["--release", "--package", "words"])?;
    check(command.args(options).env("BENCH_TARGET", workspace.target()))
}

/// The harness only starts other programs, so a profile that builds quickly is enough.
fn corpus(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    let mut command = with_wordraft(workspace, &["--profile", "clients", "--package", "corpus"])?;
    check(command.args(options).env("BENCH_TARGET", workspace.target()))?;
    // The peers are installed now, which this test needs.
    let mut test = cargo(workspace, "test");
    test.args(["--profile", "clients", "--package", "corpus", "--test", "same_answers", "--", "--ignored"]);
    check(test.env("WORDRAFT", program(workspace)?).env("BENCH_TARGET", workspace.target()))
}

/// Returns the command that downloads corpora, and their folder.
fn texts(workspace: &Workspace) -> anyhow::Result<(Command, PathBuf)> {
    let directory = workspace.target().join("bench-corpora");
    std::fs::create_dir_all(&directory)?;
    let mut command = cargo(workspace, "run");
    command.args(["--profile", "clients", "--package", "words", "--"]);
    Ok((command, directory))
}

/// Measures questions about English texts stored in a cluster.
fn questions(workspace: &Workspace, arguments: &[String]) -> anyhow::Result<()> {
    let (mut words, directory) = texts(workspace)?;
    check(words.args(["corpus", "english"]).arg(&directory).arg(u64::MAX.to_string()))?;
    check(clusters(workspace)?.args(arguments).env("TEXT", directory.join("english.txt")))
}

/// Compares the Python package with the command line and with other packages, on 100 MB of English.
fn python(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    const PEERS: [&str; 3] = ["nltk==3.10.4", "polars==2.1.0", "scikit-learn==1.9.1"];
    let (mut words, directory) = texts(workspace)?;
    check(words.args(["corpus", "english"]).arg(&directory).arg("100000000"))?;
    test_tools::from_pypi(workspace, "python-peers", &PEERS)?;
    Wheel::Optimised.build(workspace)?;
    let installed = workspace.emptied("bench-wheel")?;
    Wheel::Optimised.install(workspace, &installed)?;
    let mut python = workspace.command(workspace.tools().join("python-peers/bin/python"));
    python.arg("benches/python/count.py").arg(program(workspace)?).arg(directory.join("english.txt"));
    check(python.args(options).env("PYTHONPATH", installed))
}

/// Compares a counting worker of the page with native code, by running a browser test on real corpora.
fn browser(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    let rounds = match options {
        [] => "20",
        [name, rounds] if name == "--rounds" => rounds,
        _ => bail!("the only option is --rounds N"),
    };
    let chromium = test_tools::chromium(workspace)?;
    let mut made = Vec::new();
    for corpus in TASK_CORPORA {
        let (mut words, directory) = texts(workspace)?;
        check(words.args(["corpus", corpus]).arg(&directory).arg(TASK_BYTES.to_string()))?;
        made.push(directory.join(corpus).with_extension("txt"));
    }
    let mut test =
        page::cargo_with_page(workspace, &["test", "--release", "--locked", "--package", "wordraft"])?;
    test.args(["--test", "browser", "--", "--include-ignored", "--nocapture", "counter::"])
        .env("ROUNDS", rounds);
    test.env("TEXTS", std::env::join_paths(made)?);
    check(test.envs(chromium.variables()))
}

fn storage(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    let mut command = cargo(workspace, "run");
    command.args(["--profile", "clients", "--package", "storage", "--"]).args(options);
    check(command.env("TMPDIR", data(workspace)?))
}

/// A folder for benchmark data. It is under `target`, because /tmp may be in memory.
fn data(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    let data = workspace.target().join("bench-data");
    std::fs::create_dir_all(&data)?;
    Ok(data)
}

fn clusters(workspace: &Workspace) -> anyhow::Result<Command> {
    let mut command = with_wordraft(workspace, &["--profile", "clients", "--package", "clusters"])?;
    command.env("TMPDIR", data(workspace)?);
    Ok(command)
}

/// Builds wordraft with the profile `dist`, since the other programs are fully optimised too.
fn program(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    let build = ["build", "--profile", "dist", "--locked", "--package", "wordraft"];
    check(&mut page::cargo_with_page(workspace, &build)?)?;
    Ok(workspace.target().join("dist/wordraft"))
}

/// A command that runs a benchmark against wordraft.
fn with_wordraft(workspace: &Workspace, package: &[&str]) -> anyhow::Result<Command> {
    let mut command = cargo(workspace, "run");
    command.args(package).arg("--").env("WORDRAFT", program(workspace)?);
    Ok(command)
}

fn size(workspace: &Workspace) -> anyhow::Result<()> {
    let target = page::build(workspace)?;
    let mut build = workspace.wasm_cargo(&target, &["build", "--locked", "--manifest-path", MANIFEST]);
    build.args(["--profile", "size", "--target", WASM_TARGET, "--target-dir"]).arg(workspace.target());
    check(build.args(SIZE_PACKAGES.iter().flat_map(|package| ["--package", package])))?;
    let built = workspace.target().join(WASM_TARGET).join("size");
    let modules = SIZE_PACKAGES.map(|package| built.join(package.replace('-', "_")).with_extension("wasm"));
    check(
        cargo(workspace, "run")
            .args(["--release", "--", "size"])
            .args(modules)
            .arg(workspace.root().join("dist")),
    )
}
