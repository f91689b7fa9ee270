//! `cargo xtask packages`: builds the crates, the Python packages and the npm package into `target/package`.

use crate::cross::{self, Target};
use crate::workspace::{Step, Workspace, check, note};
use crate::{dist, licences, page, test_tools, tools};
use anyhow::{Context, ensure};
use std::path::{Path, PathBuf};
use wasm_build::{RELEASE_PROFILE, WASM_TARGET};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// They are published because the libraries need them, but promise nothing.
pub const INTERNAL_CRATES: [&str; 2] = ["wordraft-catalogue", "wordraft-rows"];

/// All that would go to crates.io.
pub fn published() -> impl Iterator<Item = &'static str> {
    CRATES.into_iter().chain(INTERNAL_CRATES)
}

/// The libraries that are offered.
pub const CRATES: [&str; 14] = [
    "wordraft-base",
    "wordraft-corpus",
    "wordraft-local",
    "wordraft-measures",
    "wordraft-node",
    "wordraft-questions",
    "wordraft-raft",
    "wordraft-raft-driver",
    "wordraft-search",
    "wordraft-session",
    "wordraft-store",
    "wordraft-tables",
    "wordraft-texts",
    "wordraft-words",
];

const NPM_FILES: [&str; 5] = ["package.json", "README.md", "LICENSE-APACHE", "LICENSE-MIT", "lib"];

/// How the wheel is built. The two kinds have separate folders, so that nobody installs a slow one by mistake.
#[derive(Clone, Copy)]
pub enum Wheel {
    Optimised,
    ForTests,
}

impl Wheel {
    fn folder(self, workspace: &Workspace) -> PathBuf {
        match self {
            Wheel::Optimised => folder(workspace),
            Wheel::ForTests => workspace.target().join("test-wheel"),
        }
    }

    pub fn build(self, workspace: &Workspace) -> anyhow::Result<()> {
        prepare_python(workspace)?;
        let step = Step::begin("Wheel", "one for Python 3.10 and later");
        let mut maturin = workspace.command(test_tools::venv_program(workspace, "maturin", "maturin"));
        maturin.args(["build", "--manifest-path", "bindings/python/Cargo.toml", "--strip"]);
        if let Wheel::ForTests = self {
            // With the profile `test`, cargo would build a test program. These settings give our crates its assertions.
            maturin.args(["--profile", "dev"]);
            for check in ["debug-assertions", "overflow-checks"] {
                maturin.arg("--config").arg(format!("profile.dev.{check}=true"));
                maturin.arg("--config").arg(format!("profile.dev.package.\"*\".{check}=false"));
            }
        } else if let host = Target::host(workspace)?
            && host.has_glibc()
        {
            host.install(workspace)?;
            maturin.args(["--zig", "--compatibility", "manylinux2014"]).envs(cross::zig(workspace));
        }
        check(maturin.arg("--out").arg(self.folder(workspace)))?;
        step.done();
        Ok(())
    }

    /// Installs the wheel, and nothing else, into a folder.
    pub fn install(self, workspace: &Workspace, into: &Path) -> anyhow::Result<()> {
        let mut pip = workspace.command(test_tools::venv_program(workspace, "maturin", "pip"));
        pip.args(["install", "--quiet", "--disable-pip-version-check", "--no-index", "--find-links"]);
        check(pip.arg(self.folder(workspace)).arg("--target").arg(into).arg(format!("wordraft=={VERSION}")))
    }
}

pub fn build(workspace: &Workspace) -> anyhow::Result<()> {
    crates(workspace)?;
    Wheel::Optimised.build(workspace)?;
    source_distribution(workspace)?;
    npm(workspace)
}

/// The Python package's source, with the crates that it needs.
pub fn source_distribution(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    prepare_python(workspace)?;
    let mut maturin = workspace.command(test_tools::venv_program(workspace, "maturin", "maturin"));
    check(
        maturin
            .args(["sdist", "--manifest-path", "bindings/python/Cargo.toml", "--out"])
            .arg(folder(workspace)),
    )?;
    Ok(folder(workspace).join(format!("wordraft-{VERSION}.tar.gz")))
}

/// maturin takes licence files only from the package's own folder, where Git ignores this one.
fn prepare_python(workspace: &Workspace) -> anyhow::Result<()> {
    test_tools::maturin(workspace)?;
    licences::write(workspace, &["wordraft-python"], &workspace.root().join("bindings/python"))
}

pub fn folder(workspace: &Workspace) -> PathBuf {
    workspace.target().join("package")
}

pub fn crate_file(workspace: &Workspace, name: &str) -> PathBuf {
    folder(workspace).join(format!("{name}-{VERSION}.crate"))
}

pub fn npm_file(workspace: &Workspace) -> PathBuf {
    folder(workspace).join(format!("wordraft-{VERSION}.tgz"))
}

/// Cargo's own verification would compile the dependencies once per crate. The tests check all crates together.
pub fn crates(workspace: &Workspace) -> anyhow::Result<()> {
    let step = Step::begin("Crates", "as crates.io would get them");
    let mut cargo = workspace.cargo(&["package", "--locked", "--allow-dirty", "--no-verify"]);
    check(cargo.args(published().flat_map(|name| ["--package", name])))?;
    step.done();
    Ok(())
}

pub fn npm(workspace: &Workspace) -> anyhow::Result<()> {
    page::ensure_target(workspace)?;
    tools::wasm_bindgen(workspace)?;
    test_tools::npm(workspace)?;
    let step = Step::begin("npm package", "Wasm for browsers and Node");
    let build = ["build", "--locked", "--lib", "--target", WASM_TARGET, "--profile", RELEASE_PROFILE];
    // Selecting a worker too keeps most features of the dependencies, so that those of the released page are reused.
    let packages = ["--package", "wordraft-javascript", "--package", "web-answers"];
    check(workspace.cargo(&build).args(packages))?;

    let staged = workspace.emptied("npm-package")?;
    for file in NPM_FILES {
        dist::copy_into(&workspace.root().join("bindings/javascript").join(file), &staged)?;
    }
    licences::write(workspace, &["wordraft-javascript"], &staged)?;
    let mut bindgen = workspace.command("wasm-bindgen");
    bindgen.args(["--target", "web", "--out-name", "wordraft", "--no-typescript", "--remove-name-section"]);
    bindgen.args(["--experimental-reset-state-function", "--out-dir"]).arg(staged.join("wasm"));
    check(
        bindgen
            .arg(workspace.target().join(WASM_TARGET).join(RELEASE_PROFILE).join("wordraft_javascript.wasm")),
    )?;

    std::fs::create_dir_all(folder(workspace)).context("cannot create the folder for packages")?;
    let mut npm = workspace.command("npm");
    check(npm.current_dir(&staged).args(["pack", "--silent", "--pack-destination"]).arg(folder(workspace)))?;
    ensure!(
        npm_file(workspace).is_file(),
        "set the version in bindings/javascript/package.json to {VERSION}"
    );
    note(&npm_file(workspace).display().to_string());
    step.done();
    Ok(())
}
