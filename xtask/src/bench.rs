//! `cargo xtask bench`: compares wordraft with other programs. The benchmarks are a separate workspace, built on demand.

use crate::packages::Wheel;
use crate::test_tools;
use crate::workspace::{Workspace, check};
use crate::{apt, page, released};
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
const DATABASES: [&str; 4] = ["chdb==4.6.0", "chdb-core==26.11.1", "duckdb==2.0.1", "pyarrow==27.0.0"];
const DASK: &str = "distributed==2026.11.0";
/// Folders under `target`, because /tmp may be in memory.
const CORPORA: &str = "bench-corpora";
const DATA: &str = "bench-data";

/// Cargo for the benchmarks' workspace, with the main target folder.
pub fn cargo(workspace: &Workspace, subcommand: &str) -> Command {
    let mut command = workspace.cargo(&[subcommand]);
    command.args(["--locked", "--manifest-path", MANIFEST, "--target-dir"]).arg(workspace.target());
    command
}

/// Runs a benchmark. Returns false if its name is unknown.
pub fn bench(workspace: &Workspace, arguments: &[String]) -> anyhow::Result<bool> {
    let Some((name, options)) = arguments.split_first() else { return Ok(false) };
    let begins_with = |option: &str| options.first().is_some_and(|first| first == option);
    match name.as_str() {
        "raft" => check(cargo(workspace, "run").args(["--release", "--"]).args(arguments))?,
        "size" => size(workspace)?,
        "writes" if begins_with("--tabs") => tabs(workspace, &options[1..])?,
        "cluster" => check(clusters(workspace)?.args(arguments))?,
        "questions" => {
            let text = download(workspace, "english", u64::MAX)?;
            check(clusters(workspace)?.args(arguments).env("TEXT", text))?;
        }
        "failover" => {
            test_tools::network_tools(workspace)?;
            test_tools::chromium(workspace)?;
            servers(workspace, arguments)?;
        }
        "growth" | "writes" => servers(workspace, arguments)?,
        "words" if begins_with("--equal") => {
            check(harness(workspace, "words").arg("equal").arg(folder(workspace, CORPORA)?))?;
        }
        "corpus" => corpus(workspace, options)?,
        "browser" => browser(workspace, options)?,
        "interfaces" => interfaces(workspace, options)?,
        "python" => python(workspace, options)?,
        "scale" => scale(workspace, options)?,
        "site" => site(workspace, options)?,
        "tables" => tables(workspace, options)?,
        "storage" => {
            check(harness(workspace, "storage").args(options).env("TMPDIR", folder(workspace, DATA)?))?
        }
        "words" if begins_with("--forms") => forms(workspace, &options[1..])?,
        "words" => {
            // The other options are those of the engine's benchmark.
            if options.is_empty() || begins_with("--rounds") && options.len() == 2 {
                forms(workspace, options)?;
            }
            words(workspace, options)?;
        }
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

/// Compares wordraft with ClickHouse, DuckDB and ripgrep, on English in the forms of real corpora.
fn forms(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    if workspace.which("rg").is_none() {
        apt::install(workspace, &["ripgrep"], "2 megabytes")
            .context("this benchmark needs ripgrep: put `rg` on PATH")?;
    }
    let text = download(workspace, "english", 80_000_000)?;
    test_tools::from_pypi(workspace, "forms-peers", &DATABASES)?;
    let mut python = workspace.command(workspace.tools().join("forms-peers/bin/python"));
    python.arg("benches/python/forms.py").arg(program(workspace)?).arg(text);
    check(python.arg(workspace.emptied("bench-forms")?).args(options))
}

/// Compares a relay with ClickHouse and DuckDB, on a table that is stored row by row.
fn tables(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    let text = download(workspace, "english", 45_000_000)?;
    test_tools::from_pypi(workspace, "forms-peers", &DATABASES)?;
    let mut python = workspace.command(workspace.tools().join("forms-peers/bin/python"));
    python.arg("benches/python/tables.py").arg(program(workspace)?).arg(text);
    check(python.args(options).env("TMPDIR", folder(workspace, DATA)?))
}

fn words(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    let mut command = cargo(workspace, "run");
    command.args(["--release", "--package", "words", "--"]).env("WORDRAFT", program(workspace)?);
    check(command.args(options).env("BENCH_TARGET", workspace.target()))
}

fn corpus(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    let mut command = harness(workspace, "corpus");
    check(
        command.args(options).env("WORDRAFT", program(workspace)?).env("BENCH_TARGET", workspace.target()),
    )?;
    // The peers are installed now, which this test needs.
    let mut test = cargo(workspace, "test");
    test.args(["--profile", "clients", "--package", "corpus", "--test", "same_answers", "--", "--ignored"]);
    check(test.env("WORDRAFT", program(workspace)?).env("BENCH_TARGET", workspace.target()))
}

/// Downloads so many bytes of a corpus, and returns their file.
fn download(workspace: &Workspace, corpus: &str, bytes: u64) -> anyhow::Result<PathBuf> {
    let directory = folder(workspace, CORPORA)?;
    check(harness(workspace, "words").args(["corpus", corpus]).arg(&directory).arg(bytes.to_string()))?;
    Ok(directory.join(corpus).with_extension("txt"))
}

/// Compares the Python package with the command line and with other packages, in one process and on Dask.
fn python(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    const PEERS: [&str; 4] = [DASK, "nltk==3.10.4", "polars==2.1.0", "scikit-learn==1.9.1"];
    let text = download(workspace, "english", 100_000_000)?;
    test_tools::from_pypi(workspace, "python-peers", &PEERS)?;
    Wheel::Optimised.build(workspace)?;
    let installed = workspace.emptied("bench-wheel")?;
    Wheel::Optimised.install(workspace, &installed)?;
    let program = program(workspace)?;
    ["benches/python/count.py", "benches/python/on_dask.py"].into_iter().try_for_each(|script| {
        let mut python = workspace.command(workspace.tools().join("python-peers/bin/python"));
        check(python.arg(script).arg(&program).arg(&text).args(options).env("PYTHONPATH", &installed))
    })
}

/// Times every question through the command, HTTP, the Python package and a tab.
fn interfaces(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    let text = download(workspace, "english", 100_000_000)?;
    let chromium = test_tools::chromium(workspace)?;
    Wheel::Optimised.build(workspace)?;
    let installed = workspace.emptied("bench-wheel")?;
    Wheel::Optimised.install(workspace, &installed)?;
    let build = ["build", "--release", "--locked", "--package", "wordraft"];
    check(&mut page::cargo_with_page(workspace, &build)?)?;

    let mut python = workspace.command("python3");
    python.arg("benches/python/interfaces.py").args([workspace.target().join("release/wordraft"), text]);
    python.args(options).envs(chromium.variables()).env("PYTHONPATH", &installed);
    check(python.env("TMPDIR", folder(workspace, DATA)?))
}

/// Measures what more members gain. The latest release is a peer here, so both programs are built as `cargo install` does.
fn scale(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    let text = download(workspace, "english", 60_000_000)?;
    let chromium = test_tools::chromium(workspace)?;
    test_tools::from_pypi(workspace, "scale-peers", &[DASK])?;
    let released = released::latest_program(workspace)?;

    // In one build, the program would get the simulator's deliberate bugs.
    check(&mut page::cargo_with_page(
        workspace,
        &["build", "--release", "--locked", "--package", "wordraft"],
    )?)?;
    check(&mut workspace.cargo(&["build", "--release", "--locked", "--package", "simulator"]))?;

    let built = workspace.target().join("release");
    let mut python = workspace.command(workspace.tools().join("scale-peers/bin/python"));
    python.arg("benches/python/scale.py").args([
        built.join("wordraft"),
        released,
        built.join("simulator"),
        text,
    ]);
    python.arg(workspace.target().join("scale.svg")).args(options);
    check(python.envs(chromium.variables()).env("TMPDIR", folder(workspace, DATA)?))
}

/// Compares searches on the static site with the same commands on one native thread.
fn site(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    let text = download(workspace, "english", 100_000_000)?;
    let chromium = test_tools::chromium(workspace)?;
    let build = ["build", "--release", "--locked", "--package", "wordraft"];
    check(&mut page::cargo_with_page(workspace, &build)?)?;
    let site = page::write_site(workspace)?;

    let mut python = workspace.command("python3");
    python.arg("benches/python/search.py").args([workspace.target().join("release/wordraft"), site, text]);
    check(python.args(options).envs(chromium.variables()).env("TMPDIR", folder(workspace, DATA)?))
}

/// Compares a counting worker of the page with native code, by running a browser test on real corpora.
fn browser(workspace: &Workspace, options: &[String]) -> anyhow::Result<()> {
    let rounds = match options {
        [] => "20",
        [name, rounds] if name == "--rounds" => rounds,
        _ => bail!("the only option is --rounds N"),
    };
    let chromium = test_tools::chromium(workspace)?;
    let texts = TASK_CORPORA.iter().map(|corpus| download(workspace, corpus, TASK_BYTES));
    let texts = texts.collect::<anyhow::Result<Vec<_>>>()?;
    let mut test =
        page::cargo_with_page(workspace, &["test", "--release", "--locked", "--package", "wordraft"])?;
    test.args(["--test", "browser", "--", "--include-ignored", "--nocapture", "counter::"])
        .env("ROUNDS", rounds);
    test.env("TEXTS", std::env::join_paths(texts)?);
    check(test.envs(chromium.variables()))
}

/// Runs a package with a profile that builds quickly, which is enough for one that only starts other programs.
fn harness(workspace: &Workspace, package: &str) -> Command {
    let mut command = cargo(workspace, "run");
    command.args(["--profile", "clients", "--package", package, "--"]);
    command
}

fn folder(workspace: &Workspace, name: &str) -> anyhow::Result<PathBuf> {
    let folder = workspace.target().join(name);
    std::fs::create_dir_all(&folder)?;
    Ok(folder)
}

fn clusters(workspace: &Workspace) -> anyhow::Result<Command> {
    let mut command = harness(workspace, "clusters");
    command.env("WORDRAFT", program(workspace)?).env("TMPDIR", folder(workspace, DATA)?);
    Ok(command)
}

/// Builds wordraft with the profile `dist`, since the other programs are fully optimised too.
fn program(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    let build = ["build", "--profile", "dist", "--locked", "--package", "wordraft"];
    check(&mut page::cargo_with_page(workspace, &build)?)?;
    Ok(workspace.target().join("dist/wordraft"))
}

fn size(workspace: &Workspace) -> anyhow::Result<()> {
    page::build(workspace)?;
    let mut build = workspace.cargo(&["build", "--locked", "--manifest-path", MANIFEST]);
    build.args(["--profile", "size", "--target", WASM_TARGET, "--target-dir"]).arg(workspace.target());
    check(build.args(SIZE_PACKAGES.iter().flat_map(|package| ["--package", package])))?;
    let built = workspace.target().join(WASM_TARGET).join("size");
    let modules = SIZE_PACKAGES.map(|package| built.join(package.replace('-', "_")).with_extension("wasm"));
    let dist = workspace.root().join("dist");
    check(cargo(workspace, "run").args(["--release", "--", "size"]).args(modules).arg(dist))
}
