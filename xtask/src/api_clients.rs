//! Installs the generators and runtimes for the tests of generated API clients, in `target/tools/api-clients`.

use crate::apt;
use crate::workspace::{Workspace, check, note, output_of};
use anyhow::Context as _;
use std::path::Path;

/// `openapi-generator-cli` generates the R client, and runs on Java.
const PYTHON_PACKAGES: [&str; 5] = [
    "openapi-python-client==0.29.1",
    "httpx==0.28.1",
    "ruff==0.17.8",
    "mypy==2.5.0",
    "openapi-generator-cli==7.26.0",
];

const NPM_PACKAGES: [&str; 4] =
    ["openapi-typescript@7.13.0", "openapi-fetch@0.17.0", "typescript@5.9.3", "@types/node@20.19.0"];

/// The packages that the generated R client imports.
const R_PACKAGES: [&str; 6] = ["base64enc", "httr", "jsonlite", "R6", "rlang", "stringr"];

/// Returns quickly if everything is present.
pub fn install(workspace: &Workspace) -> anyhow::Result<()> {
    runtimes(workspace)?;
    let home = workspace.tools().join("api-clients");
    let installed = home.join("packages.txt");
    let wanted = [PYTHON_PACKAGES.join("\n"), NPM_PACKAGES.join("\n")].join("\n");
    if std::fs::read_to_string(&installed).is_ok_and(|found| found == wanted) {
        return Ok(());
    }
    note("installing the client generators from PyPI and npm: a minute, once");
    generators(workspace, &home)?;
    // The tests find the other programs through this link.
    crate::tools::link(workspace, &home, "openapi-python-client")?;
    Ok(std::fs::write(installed, wanted)?)
}

/// Installs whichever of Python's venv, npm, Java and R are missing, from the distribution.
fn runtimes(workspace: &Workspace) -> anyhow::Result<()> {
    let works =
        |program: &str, arguments: &[&str]| output_of(workspace.command(program).args(arguments)).is_some();
    let mut missing = Vec::new();
    if !works("python3", &["-c", "import ensurepip"]) {
        missing.push("python3-venv".to_owned());
    }
    for (program, package) in [("npm", "npm"), ("java", "default-jre-headless")] {
        if workspace.which(program).is_none() {
            missing.push(package.to_owned());
        }
    }
    if !works("Rscript", &["-e", &R_PACKAGES.map(|name| format!("library({name})")).join(";")]) {
        missing.push("r-base-core".to_owned());
        missing.extend(R_PACKAGES.map(|name| format!("r-cran-{}", name.to_lowercase())));
    }
    if missing.is_empty() {
        return Ok(());
    }
    let missing: Vec<&str> = missing.iter().map(String::as_str).collect();
    apt::install(workspace, &missing, "up to a few hundred megabytes")
        .with_context(|| format!("the tests of generated clients need the packages {}", missing.join(" ")))
}

fn generators(workspace: &Workspace, home: &Path) -> anyhow::Result<()> {
    check(workspace.command("python3").args(["-m", "venv", "--clear"]).arg(home))?;
    let mut pip = workspace.command(home.join("bin/pip"));
    check(pip.args(["install", "--quiet", "--disable-pip-version-check"]).args(PYTHON_PACKAGES))
        .context("the client generators could not be installed. Is PyPI (or your mirror) reachable?")?;
    let mut npm = workspace.command("npm");
    npm.args(["install", "--silent", "--no-save", "--ignore-scripts", "--no-audit", "--no-fund", "--prefix"]);
    check(npm.arg(home).args(NPM_PACKAGES))
        .context("openapi-typescript could not be installed. Is the npm registry reachable?")
}
