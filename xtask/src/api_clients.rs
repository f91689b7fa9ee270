//! Installs the generators and runtimes for the tests of generated API clients, in `target/tools/api-clients`.

use crate::workspace::{Workspace, output_of};
use crate::{apt, test_tools, tools};
use anyhow::Context as _;

const FOLDER: &str = "api-clients";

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
    test_tools::from_pypi(workspace, FOLDER, &PYTHON_PACKAGES)?;
    test_tools::from_npm(workspace, FOLDER, &NPM_PACKAGES)?;
    // The tests find the other programs through this link.
    Ok(tools::link(workspace, &workspace.tools().join(FOLDER), "openapi-python-client")?)
}

/// Installs Java and R if they are missing, from the distribution.
fn runtimes(workspace: &Workspace) -> anyhow::Result<()> {
    let mut missing = Vec::new();
    if workspace.which("java").is_none() {
        missing.push("default-jre-headless".to_owned());
    }
    let imports = R_PACKAGES.map(|name| format!("library({name})")).join(";");
    if output_of(workspace.command("Rscript").args(["-e", &imports])).is_none() {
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
