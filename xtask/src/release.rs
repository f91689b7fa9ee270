//! `cargo xtask release`: builds the packages, installs each in an empty folder and tries it, and collects them in `target/publish`.

pub mod debian;
mod trial;

use crate::cross::{self, Target};
use crate::dist;
use crate::packages::{self, Wheel};
use crate::test_tools::{python, venv_program};
use crate::workspace::{Step, Workspace, check, note, printed_by};
use anyhow::{Context as _, ensure};
use std::path::{Path, PathBuf};
use trial::Installation;

/// The system that builds the packages that are the same everywhere, and can build archives for [`FOREIGN`].
const MAIN: Target = Target("x86_64-unknown-linux-gnu");
const FOREIGN: [Target; 4] = [cross::STATIC, cross::ARM, cross::STATIC_ARM, cross::WINDOWS];

/// Parses `--target TRIPLE…`.
pub fn further_targets(arguments: &[String]) -> Result<Vec<Target>, String> {
    let target = |pair: &[String]| {
        FOREIGN.into_iter().find(|target| pair == ["--target", target.0]).ok_or_else(|| {
            format!("the only options are --target {}", FOREIGN.map(|target| target.0).join(" and --target "))
        })
    };
    arguments.chunks(2).map(target).collect()
}

pub fn release(workspace: &Workspace, further: &[Target]) -> anyhow::Result<()> {
    let host = Target::host(workspace)?;
    ensure!(further.is_empty() || host == MAIN, "--target works only on x86-64 Linux");
    let mut targets = [&[host], further].concat();
    for (with_glibc, without) in [(MAIN, cross::STATIC), (cross::ARM, cross::STATIC_ARM)] {
        if targets.contains(&with_glibc) && !targets.contains(&without) {
            targets.push(without);
        }
    }

    // Any questions come before the long builds.
    targets.iter().try_for_each(|target| target.install(workspace))?;
    let publish = workspace.emptied("publish")?;
    workspace.emptied("package")?;

    let mut files = Vec::new();
    for target in targets {
        files.extend(program(workspace, target)?);
    }
    Wheel::Optimised.build(workspace)?;
    files.push(try_python(workspace, file_ending(&packages::folder(workspace), ".whl")?)?);
    if host == MAIN {
        files.push(try_python(workspace, packages::source_distribution(workspace)?)?);
        packages::npm(workspace)?;
        files.push(try_npm(workspace, packages::npm_file(workspace))?);
    }

    let mut sums = String::new();
    for file in &files {
        dist::copy_into(file, &publish)?;
        sums += &dist::checksum(workspace, file)?;
    }
    std::fs::write(publish.join("SHA256SUMS"), &sums)?;
    println!("\nThe release is in {}:\n{sums}", publish.display());
    Ok(())
}

/// Builds and tries the archive and the Debian package.
pub fn program(workspace: &Workspace, target: Target) -> anyhow::Result<Vec<PathBuf>> {
    let dist::Built { archive, debian_package } = dist::dist(workspace, target)?;
    let try_program = |folder: &Path, program: &Path| {
        Installation { folder, command: &|| target.command(workspace, &folder.join(program)) }
            .try_out("localhost")
    };
    in_empty_folder(workspace, &archive, |folder| {
        let module = if target.is_windows() { "zipfile" } else { "tarfile" };
        check(python(workspace).args(["-m", module, "--extract"]).args([&archive, folder]))?;
        try_program(folder, &Path::new(&dist::name(target)).join(target.program_name()))
    })?;
    if let Some(package) = &debian_package {
        in_empty_folder(workspace, package, |folder| {
            check(workspace.command("dpkg-deb").arg("--extract").args([package, folder]))?;
            try_program(folder, Path::new("usr/bin/wordraft"))
        })?;
    }
    Ok([archive].into_iter().chain(debian_package).collect())
}

fn try_python(workspace: &Workspace, package: PathBuf) -> anyhow::Result<PathBuf> {
    in_empty_folder(workspace, &package, |folder| {
        let mut pip = workspace.command(venv_program(workspace, "maturin", "pip"));
        pip.args(["install", "--quiet", "--disable-pip-version-check", "--no-cache-dir", "--target"]);
        // An unoptimised build shows as well whether the source distribution is complete.
        pip.env("MATURIN_PEP517_ARGS", "--profile dev")
            .env("CARGO_TARGET_DIR", workspace.target().join("sdist"));
        check(pip.args([folder, &package]))?;
        let script = "import wordraft; print(wordraft.count({'a': 'Sea, sail, sea'})[0]['count'])";
        let count = printed_by(python(workspace).args(["-S", "-c", script]).current_dir(folder))?;
        ensure!(count == "2", "it counts {count} instead of 2");
        Ok(())
    })?;
    Ok(package)
}

fn try_npm(workspace: &Workspace, package: PathBuf) -> anyhow::Result<PathBuf> {
    in_empty_folder(workspace, &package, |folder| {
        let install = ["install", "--silent", "--offline", "--no-audit", "--no-fund", "--prefix"];
        check(workspace.command("npm").args(install).args([folder, &package]))?;
        let script = "import { count } from 'wordraft'; console.log(`${(await count({ text: 'Sea, sail, sea' }))[0].count}`)";
        let count = printed_by(
            workspace.command("node").args(["--input-type=module", "--eval", script]).current_dir(folder),
        )?;
        ensure!(count == "2", "it counts {count} instead of 2");
        Ok(())
    })?;
    Ok(package)
}

fn in_empty_folder(
    workspace: &Workspace,
    package: &Path,
    trial: impl FnOnce(&Path) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let name = package.file_name().unwrap_or_default().to_string_lossy();
    let step = Step::begin(&name, "installing it in an empty folder, and trying it");
    let folder = workspace.emptied(&format!("package-trials/{name}"))?;
    trial(&folder).with_context(|| format!("{name} does not work in {}", folder.display()))?;
    note("it works");
    step.done();
    Ok(())
}

/// A file in `folder` whose name ends like this.
pub fn file_ending(folder: &Path, ending: &str) -> anyhow::Result<PathBuf> {
    let mut files = folder.read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
    let found = files.find(|path| path.to_string_lossy().ends_with(ending));
    found.with_context(|| format!("{} has no file *{ending}", folder.display()))
}
