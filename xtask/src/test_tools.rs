//! Finds or installs the external programs that tests need. Each function returns quickly if its tool is present.

use crate::workspace::{Workspace, check, note, output_of};
use crate::{apt, os};
use anyhow::Context;
use std::path::{Path, PathBuf};
use std::process::Command;

const BROWSERS: [&str; 4] = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];
const NO_BROWSER: &str = if cfg!(target_os = "linux") {
    "`chromium` (or google-chrome) and a `chromedriver` of the same version are not on PATH"
} else {
    "this needs Chrome, and on PATH a `chromedriver` of the same version \
     (see https://googlechromelabs.github.io/chrome-for-testing/)"
};

pub struct Chromium {
    pub browser: PathBuf,
    pub driver: PathBuf,
}

impl Chromium {
    /// The variables by which the tests find the two programs.
    pub fn variables(&self) -> [(&'static str, &Path); 2] {
        [("CHROMIUM", &self.browser), ("CHROMEDRIVER", &self.driver)]
    }
}

/// Finds Chromium and chromedriver, or installs them from the distribution.
pub fn chromium(workspace: &Workspace) -> anyhow::Result<Chromium> {
    if let Some(found) = find_chromium(workspace) {
        return Ok(found);
    }
    apt::install(workspace, &["chromium", "chromium-driver"], "a few hundred megabytes")
        .context(NO_BROWSER)?;
    find_chromium(workspace)
        .context("the packages are installed, but there is no chromium or chromedriver on PATH")
}

fn find_chromium(workspace: &Workspace) -> Option<Chromium> {
    let installed = || os::browser_places().into_iter().find(|path| path.is_file());
    let browser = BROWSERS.iter().find_map(|name| workspace.which(name)).or_else(installed)?;
    Some(Chromium { browser, driver: workspace.which("chromedriver")? })
}

/// Finds Firefox, or installs it from the distribution. Installs its driver.
pub fn firefox(workspace: &Workspace) -> anyhow::Result<()> {
    if ["firefox", "firefox-esr"].iter().all(|name| workspace.which(name).is_none()) {
        apt::install(workspace, &["firefox-esr"], "a hundred megabytes")
            .context("`firefox` is not on PATH")?;
    }
    crate::tools::GECKODRIVER.ensure(workspace)
}

/// Installs axe-core, the accessibility checker, and returns the path of its script.
pub fn axe(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    from_npm(workspace, "axe", &["axe-core@4.14.1"])?;
    Ok(workspace.tools().join("axe/node_modules/axe-core/axe.min.js"))
}

pub fn javascript_tools(workspace: &Workspace) -> anyhow::Result<()> {
    from_npm(workspace, "javascript", &["@biomejs/biome@2.6.11", "typescript@7.1.2"])
}

pub fn javascript_tool(workspace: &Workspace, program: &str) -> PathBuf {
    workspace.tools().join("javascript/node_modules/.bin").join(program)
}

pub fn npm(workspace: &Workspace) -> anyhow::Result<()> {
    if workspace.which("npm").is_some() {
        return Ok(());
    }
    apt::install(workspace, &["npm"], "a few hundred megabytes").context("`npm` is not on PATH")
}

/// Installs packages into `target/tools/NAME/node_modules`.
pub fn from_npm(workspace: &Workspace, name: &str, packages: &[&str]) -> anyhow::Result<()> {
    once(workspace, name, "npm.txt", packages, |home| {
        npm(workspace)?;
        note(&format!("installing {} with npm: a few seconds, once", packages.join(", ")));
        std::fs::create_dir_all(home)?;
        let mut npm = workspace.command("npm");
        npm.args([
            "install",
            "--silent",
            "--no-save",
            "--ignore-scripts",
            "--no-audit",
            "--no-fund",
            "--prefix",
        ]);
        check(npm.arg(home).args(packages)).context("the installation failed. Is the npm registry reachable?")
    })
}

/// The system's Python 3.
pub fn python(workspace: &Workspace) -> Command {
    workspace.command(os::PYTHON)
}

/// Installs packages into the virtual environment `target/tools/NAME`.
pub fn from_pypi(workspace: &Workspace, name: &str, packages: &[&str]) -> anyhow::Result<()> {
    once(workspace, name, "packages.txt", packages, |home| {
        note(&format!("installing {} from PyPI: half a minute, once", packages.join(", ")));
        if output_of(python(workspace).args(["-c", "import ensurepip"])).is_none() {
            apt::install(workspace, &["python3-venv"], "a few megabytes")
                .context("this needs Python 3 with its modules venv and ensurepip")?;
        }
        check(python(workspace).args(["-m", "venv", "--clear"]).arg(home))?;
        let mut pip = workspace.command(venv_program(workspace, name, "pip"));
        check(pip.args(["install", "--quiet", "--disable-pip-version-check"]).args(packages))
            .context("the installation failed. Is PyPI (or your mirror) reachable?")
    })
}

/// A program in the virtual environment `target/tools/VENV`.
pub fn venv_program(workspace: &Workspace, venv: &str, program: &str) -> PathBuf {
    os::exe(&workspace.tools().join(venv).join(os::VENV_PROGRAMS).join(program))
}

/// Calls `install` with the folder `target/tools/NAME`, unless the file `list` there names these packages.
fn once(
    workspace: &Workspace,
    name: &str,
    list: &str,
    packages: &[&str],
    install: impl FnOnce(&Path) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let home = workspace.tools().join(name);
    let (installed, wanted) = (home.join(list), packages.join("\n"));
    if std::fs::read_to_string(&installed).is_ok_and(|found| found == wanted) {
        return Ok(());
    }
    install(&home)?;
    Ok(std::fs::write(installed, wanted)?)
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

pub fn snowball_data(workspace: &Workspace) -> anyhow::Result<()> {
    if std::path::Path::new("/usr/share/snowball/data").is_dir() {
        return Ok(());
    }
    apt::install(workspace, &["snowball-data"], "30 megabytes")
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

/// Installs Schemathesis, which tests the API against its OpenAPI description.
pub fn schemathesis(workspace: &Workspace) -> anyhow::Result<()> {
    const NAME: &str = "schemathesis";
    // Hypothesis is pinned too, because the requests that a seed generates depend on its version.
    from_pypi(workspace, NAME, &["schemathesis==4.32.5", "hypothesis==6.177.1"])?;
    Ok(crate::tools::link(workspace, &workspace.tools().join(NAME), NAME)?)
}

pub fn maturin(workspace: &Workspace) -> anyhow::Result<()> {
    from_pypi(workspace, "maturin", &["maturin==1.17.1"])
}

/// Installs what checks and tests the Python package, and runs its notebook. These need Python 3.11.
pub fn python_tools(workspace: &Workspace) -> anyhow::Result<()> {
    const PACKAGES: [&str; 12] = [
        "dask==2026.11.0",
        "distributed==2026.11.0",
        "ipykernel==7.4.0",
        "matplotlib==3.11.2",
        "mypy==2.5.0",
        "nbclient==0.11.0",
        "pandas==3.1.2",
        "polars==2.1.0",
        "pyarrow==27.0.0",
        "pytest==9.2.0",
        "ruff==0.17.8",
        "scipy==1.17.1",
    ];
    from_pypi(workspace, "python", &PACKAGES)
}

pub fn python_tool(workspace: &Workspace, program: &str) -> PathBuf {
    venv_program(workspace, "python", program)
}
