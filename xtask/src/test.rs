//! `cargo xtask test`: runs every check and test, as CI does, and times each step.
//!
//! The run continues after a failed check or test. It stops after a failed build, since later steps would repeat the error.

pub mod background;
mod packages;
mod tally;

use crate::packages::Wheel;
use crate::test_tools::{self, Chromium};
use crate::workspace::{NATIVE, Workspace, check, note};
use crate::{bench, fuzz, page, tools};
use anyhow::{Context as _, bail};
use background::Background;
use std::path::Path;
use std::process::{Command, ExitCode};
use tally::Tally;
use wasm_build::{WASM_TARGET, WasmTarget};

const SIMULATOR_SEEDS: &str = "400";
const SEVERAL_RELAYS_SEEDS: &str = "150";
/// More threads than a small machine has cores, because integration tests mostly wait.
const TEST_THREADS: &str = "4";
/// The timeout for Wasm tests. The default of 20 s is too short for a busy machine.
const WASM_TEST_SECONDS: &str = "180";
/// Integration tests that drive a browser run one at a time, after the others.
const BROWSER_TESTS: &str = "browser";
/// The benchmark packages that have tests. Clippy checks the rest, whose dependencies take minutes to build.
const TESTED_BENCHMARKS: [&str; 4] = ["benches", "corpus", "others", "words"];

pub fn test(workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let mut tally = Tally::new();
    if let Err(error) = run_all(workspace, &mut tally) {
        eprintln!("\nerror: {error:#}");
        eprintln!("The steps after this one did not run.");
    }
    Ok(verdict(&tally))
}

pub fn static_checks_only(workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let mut tally = Tally::new();
    static_checks(workspace, &mut tally, &page::ensure_target(workspace)?);
    Ok(verdict(&tally))
}

pub fn checks_in_background(workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let mut tally = Tally::new();
    static_checks(workspace, &mut tally, &page::ensure_target(workspace)?);
    build_native_packages(workspace, &mut tally);
    tally.check("Build the benchmarks' tests", "they are a separate workspace", || {
        check(benchmark_tests(workspace).arg("--no-run"))
    });
    Ok(verdict(&tally))
}

pub fn wasm_and_simulator_in_background(workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let (mut tally, target) = (Tally::new(), page::ensure_target(workspace)?);
    tally.check("Build the Wasm tests", "with the settings of the page", || {
        check(wasm_test_command(workspace, &target).arg("--no-run"))
    });
    tally.check("Build the npm package", "with the same", || crate::packages::npm(workspace));
    simulate(workspace, &mut tally);
    Ok(verdict(&tally))
}

pub fn packages_only(workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let mut tally = Tally::new();
    build_tests(workspace)?;
    build_native_packages(workspace, &mut tally);
    crate::packages::npm(workspace)?;
    packages::test(workspace, &mut tally, Some(&test_tools::chromium(workspace)?));
    Ok(verdict(&tally))
}

fn build_native_packages(workspace: &Workspace, tally: &mut Tally) {
    tally.check("Packages", "crates and wheel", || {
        crate::packages::crates(workspace)?;
        Wheel::ForTests.build(workspace)
    });
    tally.check("Packaged crates", "they must compile by themselves", || packages::crates(workspace));
}

fn verdict(tally: &Tally) -> ExitCode {
    tally.print();
    if tally.is_green() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn run_all(workspace: &Workspace, tally: &mut Tally) -> anyhow::Result<()> {
    let why = "the release build of the page, the tests, and the tools that they need";
    let (target, checks) = tally.must("Build", why, || build(workspace))?;
    let why = "the development build must produce the same files";
    tally.check("Trunk", why, || page::compare_with_trunk(workspace, &target));
    let why = "some tests need network namespaces, proxies or an ACME server";
    tally.check("Network tools", why, || test_tools::network_tools(workspace));
    tally.check("Promtool", "it checks the metrics and alerts", || test_tools::promtool(workspace));
    tally.check("Faketime", "a test sets the clock of a node", || test_tools::faketime(workspace));
    let why = "it tests the API against its description";
    tally.check("Schemathesis", why, || test_tools::schemathesis(workspace));
    tally.check("API clients", "tests generate and use them", || crate::api_clients::install(workspace));
    let chromium = tally.check("Chromium", "Wasm and browser tests need it and its driver", || {
        let chromium = test_tools::chromium(workspace)?;
        note(&format!("{} and {}", chromium.browser.display(), chromium.driver.display()));
        Ok(chromium)
    });
    tally.check("Axe", "it checks the page's accessibility", || test_tools::axe(workspace));
    tally.check("Firefox", "a browser test needs it and its driver", || test_tools::firefox(workspace));
    let wasm_and_simulator = Background::start(workspace, background::WASM_AND_SIMULATOR)?;
    native_tests(workspace, tally, chromium.as_ref())?;
    tally.check("Wasm builds and simulator", "waiting for them to finish", || wasm_and_simulator.finish());
    wasm_tests(workspace, tally, &target, chromium.as_ref());
    tally.check("Static checks and packages", "waiting for them to finish", || checks.finish());
    let mut examples = workspace.cargo(&["test", "--doc"]);
    examples.args(NATIVE);
    tally.tests("Documentation tests", "the examples in the documentation run", examples);
    packages::test(workspace, tally, chromium.as_ref());
    tally.tests("Benchmarks", "testing that they work, without measuring", benchmark_tests(workspace));
    Ok(())
}

/// Builds everything at once, because each build has long phases that use only one processor. Starts the static checks too.
fn build(workspace: &Workspace) -> anyhow::Result<(WasmTarget, Background)> {
    // This may run apt-get, which cannot run twice at the same time.
    page::ensure_target(workspace)?;
    std::thread::scope(|scope| {
        let page = scope.spawn(|| page::build(workspace));
        let tools = scope.spawn(|| tools::ensure(workspace));
        let tests = scope.spawn(|| build_tests(workspace));
        test_tools::prefetch(workspace);
        tools.join().expect("it does not panic")?;
        tests.join().expect("it does not panic")?;
        let checks = Background::start(workspace, background::CHECKS)?;
        Ok((page.join().expect("it does not panic")?, checks))
    })
}

/// Runs the simulator that was built with the tests, which has debug assertions enabled.
fn simulate(workspace: &Workspace, tally: &mut Tally) {
    let simulator = |arguments: &[&str]| {
        check(workspace.command(workspace.target().join("debug/simulator")).args(arguments))
    };
    tally.check("Simulator", "many seeds of faults, with every safety invariant checked", || {
        simulator(&["--saved", "--seeds", SIMULATOR_SEEDS])?;
        simulator(&["--several-relays", "--seeds", SEVERAL_RELAYS_SEEDS])
    });
    tally.check("Sabotage", "the simulator must detect each injected bug", || {
        simulator(&["--sabotage", "all"])
    });
}

fn static_checks(workspace: &Workspace, tally: &mut Tally, target: &WasmTarget) {
    let wasm =
        ["--locked", "--package", "web-*", "--package", "wordraft-javascript", "--target", WASM_TARGET];
    tally.check("Format", "checking with rustfmt", || {
        check(&mut workspace.cargo(&["fmt", "--all", "--check"]))?;
        check(&mut workspace.cargo(&["fmt", "--all", "--check", "--manifest-path", bench::MANIFEST]))?;
        check(&mut workspace.cargo(&["fmt", "--check", "--manifest-path", fuzz::MANIFEST]))
    });
    tally.check("Python", "checking with ruff", || ruff(workspace));
    tally.check("JavaScript", "checking with Biome", || biome(workspace));
    tally.check("Clippy, native", "warnings are errors", || clippy(workspace, &NATIVE));
    tally.check("Clippy, benchmarks", "they are a separate workspace", || {
        check(bench::cargo(workspace, "clippy").args([
            "--workspace",
            "--all-targets",
            "--",
            "-D",
            "warnings",
        ]))
    });
    // Clippy and rustdoc need a precompiled standard library.
    if matches!(target, WasmTarget::Installed) {
        let why = "the page's code compiles only for its own target";
        tally.check("Clippy, Wasm", why, || clippy(workspace, &wasm));
        tally.check("Documentation, Wasm", "all links must resolve", || document(workspace, &wasm));
    } else {
        tally.skip("Clippy, Wasm");
        tally.skip("Documentation, Wasm");
    }
    tally.check("Documentation, native", "all links must resolve", || document(workspace, &NATIVE));
    let why = "cargo-deny checks for duplicate versions, licences and sources";
    tally.check("Dependencies", why, || deny(workspace, &["bans", "licenses", "sources"]));
    if fetch_advisories(workspace).is_ok() {
        let why = "no dependency has a known vulnerability";
        tally.check("Advisories", why, || deny(workspace, &["--disable-fetch", "advisories"]));
    } else {
        tally.skip("Advisories");
    }
}

fn ruff(workspace: &Workspace) -> anyhow::Result<()> {
    test_tools::python_tools(workspace)?;
    let ruff = || workspace.command(test_tools::python_tool(workspace, "ruff"));
    check(ruff().args(["format", "--check", "--no-cache"]))?;
    check(ruff().args(["check", "--no-cache"]))
}

fn biome(workspace: &Workspace) -> anyhow::Result<()> {
    test_tools::javascript_tools(workspace)?;
    let mut biome = workspace.command(test_tools::javascript_tool(workspace, "biome"));
    check(biome.current_dir(workspace.root().join("bindings/javascript")).args(["ci", "--error-on-warnings"]))
}

fn deny(workspace: &Workspace, checks: &[&str]) -> anyhow::Result<()> {
    tools::CARGO_DENY.ensure(workspace)?;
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

fn clippy(workspace: &Workspace, packages: &[&str]) -> anyhow::Result<()> {
    check(workspace.cargo(&["clippy", "--all-targets"]).args(packages).args(["--", "-D", "warnings"]))
}

fn document(workspace: &Workspace, packages: &[&str]) -> anyhow::Result<()> {
    // Private items are included, so that links to them resolve.
    let mut command = workspace.cargo(&["doc", "--no-deps", "--document-private-items"]);
    check(command.args(packages).env("RUSTDOCFLAGS", "-D warnings -A rustdoc::private-intra-doc-links"))
}

fn build_tests(workspace: &Workspace) -> anyhow::Result<()> {
    check(workspace.cargo(&["test", "--no-run"]).args(NATIVE).args(["--lib", "--bins", "--tests"]))
}

fn native_tests(workspace: &Workspace, tally: &mut Tally, chromium: Option<&Chromium>) -> anyhow::Result<()> {
    let mut tests = native_test_command(workspace, |name| name != BROWSER_TESTS)?;
    tests.args(["--lib", "--bins"]).env("RUST_TEST_THREADS", TEST_THREADS);
    let why = "units, protocols, properties, small models, and real processes on real sockets";
    tally.tests("Tests", why, tests);
    match chromium {
        Some(chromium) => browser_tests(workspace, tally, chromium)?,
        None => tally.skip("Browser tests"),
    }
    Ok(())
}

/// The profile matches that of the other tests, so that compiled dependencies are reused.
fn benchmark_tests(workspace: &Workspace) -> Command {
    let mut benchmarks = bench::cargo(workspace, "test");
    benchmarks.env("CARGO_PROFILE_DEV_DEBUG", "false").env("CARGO_PROFILE_DEV_LTO", "off");
    benchmarks.args(TESTED_BENCHMARKS.iter().flat_map(|package| ["--package", package]));
    benchmarks
}

/// A command that runs the integration tests whose names pass the filter.
fn native_test_command(workspace: &Workspace, wanted: impl Fn(&str) -> bool) -> anyhow::Result<Command> {
    let mut command = workspace.cargo(&["test", "--no-fail-fast"]);
    command.args(NATIVE).args(integration_tests(workspace, wanted)?.iter().flat_map(|name| ["--test", name]));
    Ok(command)
}

/// It uses the page's profile, whose dependencies are already compiled.
fn wasm_test_command(workspace: &Workspace, target: &WasmTarget) -> Command {
    let mut command = workspace.wasm_cargo(target, &["test", "--locked", "--lib"]);
    command.args(["--profile", "page", "--package", "web-peer", "--target", WASM_TARGET]);
    command
}

fn wasm_tests(workspace: &Workspace, tally: &mut Tally, target: &WasmTarget, chromium: Option<&Chromium>) {
    let Some(chromium) = chromium else { return tally.skip("Wasm tests") };
    let mut tests = wasm_test_command(workspace, target);
    tests.env("CHROMEDRIVER", &chromium.driver).env("WASM_BINDGEN_TEST_TIMEOUT", WASM_TEST_SECONDS);
    tally.tests("Wasm tests", "in a headless Chromium", tests);
}

fn browser_tests(workspace: &Workspace, tally: &mut Tally, chromium: &Chromium) -> anyhow::Result<()> {
    let mut tests = native_test_command(workspace, |name| name == BROWSER_TESTS)?;
    // `page` shares dependencies with the procedural macros. Without it, cargo would recompile them and all that use them.
    tests.args(["--bin", "page", "--", "--nocapture", "--test-threads=1"]);
    tests.env("CHROMIUM", &chromium.browser).env("CHROMEDRIVER", &chromium.driver);
    let why = "real tabs and real servers; screenshots in target/screenshots";
    tally.tests("Browser tests", why, tests);
    Ok(())
}

/// Lists integration tests by name, because cargo has no option to exclude one.
fn integration_tests(workspace: &Workspace, wanted: impl Fn(&str) -> bool) -> anyhow::Result<Vec<String>> {
    let manifest = std::fs::read_to_string(workspace.root().join("Cargo.toml"))?;
    let members = members(&manifest).context("Cargo.toml lists no members")?;
    let mut names = Vec::new();
    for directory in members.map(|member| workspace.root().join(member).join("tests")) {
        if directory.is_dir() {
            names.extend(std::fs::read_dir(&directory)?.filter_map(|entry| test_name(&entry.ok()?.path())));
        }
    }
    names.retain(|name| wanted(name));
    names.sort();
    if let Some(pair) = names.windows(2).find(|pair| pair[0] == pair[1]) {
        bail!("two packages have an integration test named {}; rename one", pair[0]);
    }
    Ok(names)
}

fn members(manifest: &str) -> Option<impl Iterator<Item = &str>> {
    let (_, list) = manifest.split_once("\nmembers = [")?;
    Some(list.split_once(']')?.0.split('"').skip(1).step_by(2))
}

/// `tests/NAME.rs` and `tests/NAME/main.rs` are tests; other directories hold what tests share.
fn test_name(path: &Path) -> Option<String> {
    let is_test =
        path.extension().is_some_and(|extension| extension == "rs") || path.join("main.rs").is_file();
    is_test.then(|| path.file_stem()).flatten()?.to_str().map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_are_read_from_the_manifest() {
        let manifest =
            "[workspace]\nmembers = [\"shared\", \"shared/raft\"]\ndefault-members = [\"relay\"]\n";
        assert_eq!(members(manifest).unwrap().collect::<Vec<_>>(), ["shared", "shared/raft"]);
        assert!(members("[package]\n").is_none());
    }
}
