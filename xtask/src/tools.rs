//! Installs pinned versions of Rust tools into `target/tools`.
//!
//! Compiling a tool takes minutes, so it is the last resort, after the PATH, cargo-binstall and conda-forge.

use crate::os;
use crate::workspace::{Step, Workspace, check, note, output_of};
use anyhow::{Context, bail};
use std::path::Path;
use std::process::Command;

const TRUNK: Tool = Tool {
    arguments: &["--no-default-features"],
    // The oldest version that Trunk.toml accepts. Unlike 0.22, it is on conda-forge, which saves minutes of compiling.
    ..Tool::new(&["trunk"], "0.21.14", "it serves and rebuilds the page during development")
};

pub const CARGO_ABOUT: Tool = Tool {
    // These two compare the files of all crates with all known licences.
    arguments: &[
        "--features=cli",
        "--config=profile.release.package.spdx.opt-level=2",
        "--config=profile.release.package.regex-automata.opt-level=2",
    ],
    ..Tool::new(&["cargo-about"], "0.9.3", "it collects the licences of the dependencies")
};
pub const CARGO_DEB: Tool = Tool::new(&["cargo-deb"], "3.8.0", "it builds the Debian package");
pub const CARGO_DENY: Tool = Tool::new(&["cargo-deny"], "0.19.0", "it checks the dependencies");
pub const CARGO_FUZZ: Tool = Tool::new(&["cargo-fuzz"], "0.13.2", "it instruments programs for libFuzzer");
pub const GECKODRIVER: Tool = Tool::new(&["geckodriver"], "0.37.1", "it drives Firefox");
const ACTIONLINT: Tool = Tool::new(&["actionlint"], "1.7.12", "it checks the workflows for GitHub");

pub struct Tool<'a> {
    /// The name on crates.io and conda-forge.
    package: &'a str,
    programs: &'a [&'a str],
    version: &'a str,
    /// Extra arguments for `cargo install`.
    arguments: &'a [&'a str],
    why: &'a str,
}

/// Installs the tools that develop and test the page. A newer Trunk on the PATH is used as it is.
pub fn ensure(workspace: &Workspace) -> anyhow::Result<()> {
    let trunk = version_of(&mut workspace.command(TRUNK.package));
    if !trunk.is_some_and(|version| is_at_least(&version, TRUNK.version)) {
        TRUNK.ensure(workspace)?;
    }
    wasm_bindgen(workspace)
}

pub fn wasm_bindgen(workspace: &Workspace) -> anyhow::Result<()> {
    let wasm_bindgen = Tool {
        package: "wasm-bindgen-cli",
        programs: &["wasm-bindgen", "wasm-bindgen-test-runner"],
        version: &locked_version(workspace.root(), "wasm-bindgen")?,
        arguments: &[],
        why: "it generates JavaScript bindings, and runs the Wasm tests",
    };
    wasm_bindgen.ensure(workspace)
}

/// Accepts any version on the PATH. It is written in Go, so cargo cannot compile it.
pub fn actionlint(workspace: &Workspace) -> anyhow::Result<()> {
    if workspace.which(ACTIONLINT.package).is_some() {
        return Ok(());
    }
    let step = Step::begin(&format!("{} {}", ACTIONLINT.package, ACTIONLINT.version), ACTIONLINT.why);
    conda_forge(workspace, &ACTIONLINT).context(
        "`actionlint` is not on PATH, and micromamba could not install it from conda-forge.\n  \
         Download it from https://github.com/rhysd/actionlint/releases",
    )?;
    step.done();
    Ok(())
}

impl<'a> Tool<'a> {
    /// A tool whose package is named after its first program.
    const fn new(programs: &'a [&'a str], version: &'a str, why: &'a str) -> Tool<'a> {
        Tool { package: programs[0], programs, version, arguments: &[], why }
    }

    /// Installs the tool, unless this exact version is present.
    pub fn ensure(&self, workspace: &Workspace) -> anyhow::Result<()> {
        let is_present =
            || self.programs.iter().all(|program| has_version(&mut workspace.command(program), self.version));
        if is_present() {
            return Ok(());
        }
        let title = format!("{} {}", self.package, self.version);
        let step = Step::begin(&title, self.why);
        if ![binstall, conda_forge].iter().any(|download| download(workspace, self).is_some() && is_present())
        {
            note(&format!("compiling it into {} (a few minutes, once)", workspace.tools().display()));
            compile(workspace, self)?;
        }
        if !is_present() {
            bail!("{title} was installed in {}, but does not start", workspace.tools().display());
        }
        step.done();
        Ok(())
    }
}

pub fn has_version(program: &mut Command, version: &str) -> bool {
    version_of(program).is_some_and(|found| found == version)
}

fn version_of(program: &mut Command) -> Option<String> {
    output_of(program.arg("--version"))?.split_whitespace().nth(1).map(str::to_owned)
}

/// A pre-release is never new enough, as in Cargo's and Trunk's requirements.
fn is_at_least(version: &str, oldest: &str) -> bool {
    let numbers =
        |version: &str| version.split('.').map(|part| part.parse().ok()).collect::<Option<Vec<u32>>>();
    numbers(version) >= numbers(oldest)
}

fn binstall(workspace: &Workspace, tool: &Tool) -> Option<()> {
    workspace.which("cargo-binstall")?;
    note("looking for a prebuilt program with cargo-binstall");
    let mut command =
        workspace.cargo(&["binstall", "--no-confirm", "--strategies", "crate-meta-data,quick-install"]);
    command.arg("--root").arg(workspace.tools()).arg(format!("{}@{}", tool.package, tool.version));
    check(&mut command).ok()
}

fn conda_forge(workspace: &Workspace, tool: &Tool) -> Option<()> {
    let mut command = workspace.command(workspace.which("micromamba")?);
    note("looking for a prebuilt program on conda-forge");
    let prefix = workspace.tools().join(tool.package);
    command.args(["create", "--yes", "--override-channels", "--channel", "conda-forge", "--prefix"]);
    output_of(command.arg(&prefix).arg(format!("{}=={}", tool.package, tool.version)))?;
    tool.programs.iter().try_for_each(|program| link(workspace, &prefix, program).ok())
}

/// Links a program of a conda or Python environment into the tools' folder, replacing an earlier version.
pub fn link(workspace: &Workspace, prefix: &Path, program: &str) -> std::io::Result<()> {
    let folder = workspace.tools().join("bin");
    std::fs::create_dir_all(&folder)?;
    // On Windows, each kind of package has its own folder for programs.
    let places = ["bin", "Scripts", "Library/bin"].map(|place| os::exe(&prefix.join(place).join(program)));
    let original = places.iter().find(|path| path.is_file()).unwrap_or(&places[0]);
    let link = os::exe(&folder.join(program));
    let _ = std::fs::remove_file(&link);
    os::link_file(original, link)
}

fn compile(workspace: &Workspace, tool: &Tool) -> anyhow::Result<()> {
    // A persistent build folder lets an interrupted build resume.
    let build = workspace.target().join("tools-build").join(tool.package);
    let mut command =
        workspace.cargo(&["install", "--locked", "--force", tool.package, "--version", tool.version]);
    command.args(tool.arguments).arg("--root").arg(workspace.tools()).arg("--target-dir").arg(&build);
    // Optimising the tools would double their build time, and save only a second per run.
    command
        .env("CARGO_PROFILE_RELEASE_OPT_LEVEL", "0")
        .env("CARGO_PROFILE_RELEASE_LTO", "off")
        .env("CARGO_PROFILE_RELEASE_CODEGEN_UNITS", "16")
        .env("CARGO_PROFILE_RELEASE_DEBUG", "0");
    check(&mut command).with_context(|| {
        format!(
            "{} {} could not be installed. Is crates.io (or your mirror) reachable?\n  \
             You can also put this exact version on PATH",
            tool.package, tool.version
        )
    })?;
    // Best effort: this only frees disk space.
    let _ = std::fs::remove_dir_all(&build);
    Ok(())
}

/// The version in Cargo.lock, so that a tool always matches its library.
pub fn locked_version(root: &Path, package: &str) -> anyhow::Result<String> {
    let path = root.join("Cargo.lock");
    let lock = std::fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;
    version_in_lock(&lock, package).with_context(|| format!("Cargo.lock does not contain {package}"))
}

fn version_in_lock(lock: &str, package: &str) -> Option<String> {
    let wanted = format!("name = \"{package}\"");
    let mut lines = lock.lines().skip_while(|line| *line != wanted).skip(1);
    let version = lines.next()?.strip_prefix("version = \"")?.strip_suffix('"')?;
    Some(version.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trunk_accepts_the_versions_that_we_leave_in_place() {
        let requirement = format!("trunk-version = \">={}\"", TRUNK.version);
        assert!(include_str!("../../Trunk.toml").contains(&requirement));

        let versions = ["0.21.9", "0.21.14", "0.22.0-beta.1", "0.22.1", "1.0.0"];
        assert_eq!(versions.map(|version| is_at_least(version, "0.21.14")), [false, true, false, true, true]);
    }

    #[test]
    fn the_version_of_a_package_is_read_from_the_lock_file() {
        let lock = "[[package]]\nname = \"wasm-bindgen\"\nversion = \"0.2.129\"\n\n\
                    [[package]]\nname = \"wasm-bindgen-futures\"\nversion = \"0.4.79\"\n";
        assert_eq!(version_in_lock(lock, "wasm-bindgen").as_deref(), Some("0.2.129"));
        assert_eq!(version_in_lock(lock, "wasm-bindgen-futures").as_deref(), Some("0.4.79"));
        assert_eq!(version_in_lock(lock, "wasm"), None);
    }
}
