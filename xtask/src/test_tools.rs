//! Finds or installs the external programs that tests need. Each function returns quickly if its tool is present.

use crate::apt;
use crate::workspace::{Step, Workspace, check, note, output_of};
use anyhow::Context;
use std::path::PathBuf;

/// Installs all tools in advance. Errors are ignored here: the step that needs a tool tries again, and reports them.
pub fn prefetch(workspace: &Workspace) {
    for install in [network_tools, promtool, faketime, schemathesis, axe] {
        let _ = install(workspace);
    }
    let _ = crate::api_clients::install(workspace);
    let _ = chromium(workspace);
}

const BROWSERS: [&str; 4] = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];

pub struct Chromium {
    pub browser: PathBuf,
    pub driver: PathBuf,
}

/// Finds Chromium and chromedriver, or installs them from the distribution.
pub fn chromium(workspace: &Workspace) -> anyhow::Result<Chromium> {
    if let Some(found) = find_chromium(workspace) {
        return Ok(found);
    }
    let step = Step::begin("Chromium", "installing the browser and its driver");
    apt::install(workspace, &["chromium", "chromium-driver"], "a few hundred megabytes").context(
        "Chromium and chromedriver are missing and could not be installed.\n  \
         On Debian: sudo apt-get install chromium chromium-driver\n  \
         Elsewhere: put `chromium` (or google-chrome) and a `chromedriver` of the same version on PATH",
    )?;
    let found = find_chromium(workspace)
        .context("the packages are installed, but there is no chromium or chromedriver on PATH")?;
    step.done();
    Ok(found)
}

fn find_chromium(workspace: &Workspace) -> Option<Chromium> {
    let browser = BROWSERS.iter().find_map(|name| workspace.which(name))?;
    Some(Chromium { browser, driver: workspace.which("chromedriver")? })
}

const AXE_VERSION: &str = "4.14.1";

/// Installs axe-core, the accessibility checker, where the tests expect it: in `target/tools/axe`.
pub fn axe(workspace: &Workspace) -> anyhow::Result<()> {
    let home = workspace.tools().join("axe");
    let manifest = home.join("node_modules/axe-core/package.json");
    let wanted = format!("\"version\": \"{AXE_VERSION}\"");
    if std::fs::read_to_string(manifest).is_ok_and(|found| found.contains(&wanted)) {
        return Ok(());
    }
    if workspace.which("npm").is_none() {
        apt::install(workspace, &["npm"], "a few hundred megabytes")
            .context("installing axe-core needs npm: put it on PATH")?;
    }
    note("installing it with npm: a few seconds, once");
    std::fs::create_dir_all(&home)?;
    let mut npm = workspace.command("npm");
    npm.args(["install", "--silent", "--no-save", "--ignore-scripts", "--no-audit", "--no-fund", "--prefix"]);
    check(npm.arg(&home).arg(format!("axe-core@{AXE_VERSION}")))
        .context("axe-core could not be installed. Is the npm registry reachable?")
}

const FAKETIME: &str = "libfaketimeMT.so.1";

pub fn faketime(workspace: &Workspace) -> anyhow::Result<()> {
    if workspace.which(FAKETIME).is_some() {
        return Ok(());
    }
    let path = format!("usr/lib/{}-linux-gnu/faketime/{FAKETIME}", std::env::consts::ARCH);
    apt::extract_program(workspace, "libfaketime", &path, "50 kilobytes").with_context(|| {
        format!("the test that sets a clock needs {FAKETIME} on the PATH; Debian has it in libfaketime")
    })
}

/// Programs that set up test networks, and their Debian packages.
const NETWORK_TOOLS: [(&str, &str); 4] =
    [("ip", "iproute2"), ("nft", "nftables"), ("nsenter", "util-linux"), ("unshare", "util-linux")];

/// Proxies and ACME servers: program, package, path in the package, download size.
const SERVERS: [(&str, &str, &str, &str); 4] = [
    ("nginx", "nginx", "usr/sbin/nginx", "half a megabyte"),
    ("caddy", "caddy", "usr/bin/caddy", "9 megabytes"),
    ("pebble", "pebble", "usr/bin/pebble", "3 megabytes"),
    ("pebble-challtestsrv", "pebble", "usr/bin/pebble-challtestsrv", "3 megabytes"),
];

pub fn network_tools(workspace: &Workspace) -> anyhow::Result<()> {
    for (program, package, path, size) in SERVERS {
        if workspace.which(program).is_none() {
            apt::extract_program(workspace, package, path, size)
                .with_context(|| format!("the tests of public relays need {program}: put it on PATH"))?;
        }
    }
    let mut missing: Vec<&str> = (NETWORK_TOOLS.iter())
        .filter(|(program, _)| workspace.which(program).is_none())
        .map(|(_, package)| *package)
        .collect();
    missing.dedup();
    if missing.is_empty() {
        return Ok(());
    }
    apt::install(workspace, &missing, "a megabyte")
        .with_context(|| format!("the network tests need the packages {}", missing.join(" ")))
}

/// Installs Prometheus' checker for metrics and alerts.
pub fn promtool(workspace: &Workspace) -> anyhow::Result<()> {
    if workspace.which("promtool").is_some() {
        return Ok(());
    }
    apt::extract_program(workspace, "prometheus", "usr/bin/promtool", "20 megabytes").context(
        "promtool is missing and could not be downloaded; the tests of metrics and alerts need it.\n  \
         Put it on PATH: it comes with Prometheus, in Debian with the package `prometheus`",
    )
}

/// Hypothesis is pinned too, because the requests that a seed generates depend on its version.
const PYTHON_PACKAGES: [&str; 2] = ["schemathesis==4.32.5", "hypothesis==6.177.1"];

const SCHEMATHESIS: &str = "schemathesis";

/// Installs Schemathesis, which tests the API against its OpenAPI description, in a virtual environment.
pub fn schemathesis(workspace: &Workspace) -> anyhow::Result<()> {
    let home = workspace.tools().join(SCHEMATHESIS);
    let installed = home.join("packages.txt");
    let wanted = PYTHON_PACKAGES.join("\n");
    if std::fs::read_to_string(&installed).is_ok_and(|found| found == wanted) {
        return Ok(());
    }
    note("installing it from PyPI: half a minute, once");
    let python = || workspace.command("python3");
    if output_of(python().args(["-c", "import ensurepip"])).is_none() {
        apt::install(workspace, &["python3-venv"], "a few megabytes")
            .context("schemathesis needs Python 3 with its modules venv and ensurepip")?;
    }
    check(python().args(["-m", "venv", "--clear"]).arg(&home))?;
    check(
        workspace
            .command(home.join("bin/pip"))
            .args(["install", "--quiet", "--disable-pip-version-check"])
            .args(PYTHON_PACKAGES),
    )
    .context("schemathesis could not be installed. Is PyPI (or your mirror) reachable?")?;
    crate::tools::link(workspace, &home, SCHEMATHESIS)?;
    std::fs::write(installed, wanted)?;
    Ok(())
}
