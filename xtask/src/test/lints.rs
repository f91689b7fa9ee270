//! Checks that run no code: format, linters, type checkers, documentation and dependencies.

use super::Run;
use crate::workspace::{Workspace, check};
use crate::{bench, fuzz, page, test_tools, tools};
use std::process::Command;
use wasm_build::WASM_TARGET;

pub const DENY_WARNINGS: [&str; 3] = ["--", "-D", "warnings"];
const WASM: [&str; 7] =
    ["--locked", "--package", "web-*", "--package", "wordraft-javascript", "--target", WASM_TARGET];

pub fn format(workspace: &Workspace) -> anyhow::Result<()> {
    check(&mut workspace.cargo(&["fmt", "--check", "--all"]))?;
    check(&mut workspace.cargo(&["fmt", "--check", "--all", "--manifest-path", bench::MANIFEST]))?;
    check(&mut workspace.cargo(&["fmt", "--check", "--manifest-path", fuzz::MANIFEST]))
}

/// The page's code compiles only for its own target, so this takes two calls.
pub fn clippy(workspace: &Workspace) -> anyhow::Result<()> {
    check(workspace.native(&["clippy", "--all-targets", "--keep-going"]).args(DENY_WARNINGS))?;
    page::ensure_target(workspace)?;
    check(workspace.cargo(&["clippy", "--all-targets", "--keep-going"]).args(WASM).args(DENY_WARNINGS))
}

/// Not in the first tier: it takes minutes, and the new lints of a later Rust would fail a newcomer's first run.
pub fn rust(run: &mut Run) {
    run.tally.check("Clippy", "warnings are errors", || clippy(run.workspace));
}

pub fn all(run: &mut Run) -> anyhow::Result<()> {
    rust(run);

    let Run { workspace, tally, .. } = run;
    tally.check("Python", "checking with ruff and mypy", || python(workspace));
    tally.check("JavaScript", "checking with Biome and tsc", || javascript(workspace));
    if let Err(error) = tools::actionlint(workspace) {
        tally.skip("Workflows", &format!("{error:#}"));
    } else {
        tally.check("Workflows", "checking with actionlint", || check(&mut workspace.command("actionlint")));
    }
    tally.check("Clippy, benchmarks", "they are a separate workspace", || {
        check(bench::cargo(workspace, "clippy").args(["--workspace", "--all-targets"]).args(DENY_WARNINGS))
    });
    Ok(())
}

fn python(workspace: &Workspace) -> anyhow::Result<()> {
    let tool = |name| workspace.command(test_tools::python_tool(workspace, name));
    check(tool("ruff").args(["format", "--check", "--no-cache"]))?;
    check(tool("ruff").args(["check", "--no-cache"]))?;
    let mut mypy = tool("mypy");
    mypy.args(["--strict", "--cache-dir"]).arg(workspace.target().join("mypy"));
    mypy.args(["bindings/python/wordraft", "xtask/compatibility"]);
    let benchmarks = ["forms", "interfaces", "on_dask", "scale", "search", "tables"];
    check(mypy.args(benchmarks.map(|name| format!("benches/python/{name}.py"))))
}

fn javascript(workspace: &Workspace) -> anyhow::Result<()> {
    const SERVICE_WORKER: &str = "web-peer/site/offline.js";
    let tool = |name| workspace.command(test_tools::javascript_tool(workspace, name));
    let (biome, package) = (["ci", "--error-on-warnings"], workspace.root().join("bindings/javascript"));
    check(tool("biome").args(biome).current_dir(&package))?;
    check(tool("biome").args(biome).arg("--config-path").arg(package).args([
        "xtask/compatibility/exports.mjs",
        "web-peer/translation.js",
        SERVICE_WORKER,
        page::WAITING_LOADER,
    ]))?;
    check(tool("tsc").args(super::packages::TSC).args([
        "--allowJs",
        "--checkJs",
        "--lib",
        "es2022,webworker",
        SERVICE_WORKER,
        page::WAITING_LOADER,
    ]))?;
    check(tool("tsc").args(super::packages::TSC).arg("bindings/javascript/lib/index.d.ts"))
}

pub fn documentation(run: &mut Run) -> anyhow::Result<()> {
    let Run { workspace, tally, .. } = run;
    // Private items are included, so that links to them resolve.
    let arguments = ["doc", "--no-deps", "--document-private-items"];
    let document = |cargo: &mut Command| {
        check(cargo.env("RUSTDOCFLAGS", "-D warnings -A rustdoc::private-intra-doc-links"))
    };
    tally.check("Documentation", "all links must resolve", || {
        document(&mut workspace.native(&arguments))?;
        page::ensure_target(workspace)?;
        document(workspace.cargo(&arguments).args(WASM))
    });
    Ok(())
}

pub fn dependencies(Run { workspace, tally, .. }: &mut Run) -> anyhow::Result<()> {
    let why = "cargo-deny checks for duplicate versions, licences and sources";
    tally.check("Dependencies", why, || deny(workspace, &["bans", "licenses", "sources"]));
    if fetch_advisories(workspace).is_ok() {
        let why = "no dependency has a known vulnerability";
        tally.check("Advisories", why, || deny(workspace, &["--disable-fetch", "advisories"]));
    } else {
        tally.skip("Advisories", "RustSec's database is unreachable");
    }
    Ok(())
}

fn deny(workspace: &Workspace, checks: &[&str]) -> anyhow::Result<()> {
    let mut deny = workspace.command("cargo-deny");
    deny.env("ADVISORY_CACHE", workspace.tools());
    check(deny.args(["--locked", "--workspace", "check", "--deny", "warnings"]).args(checks))
}

/// Fetches RustSec's database, or the clone that `ADVISORY_DB` names. As a separate step, it tells an offline machine from a finding.
fn fetch_advisories(workspace: &Workspace) -> anyhow::Result<()> {
    let source = match std::env::var_os("ADVISORY_DB") {
        Some(clone) => std::path::absolute(clone)?.into_os_string(),
        None => "https://github.com/RustSec/advisory-db".into(),
    };
    // cargo-deny derives this name from the URL.
    let folder = workspace.tools().join("advisory-db-3157b0e258782691");
    std::fs::create_dir_all(&folder)?;
    let git = |arguments: &[&str]| check(workspace.command("git").current_dir(&folder).args(arguments));
    git(&["init", "--quiet"])?;
    git(&["fetch", "--quiet", "--depth", "1", &source.to_string_lossy(), "HEAD"])?;
    git(&["reset", "--quiet", "--hard", "FETCH_HEAD"])
}
