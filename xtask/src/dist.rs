//! `cargo xtask dist`, `install` and `tag`: release builds with the page embedded, and their packages.

use crate::cross::Target;
use crate::test_tools::python;
use crate::workspace::{Step, Workspace, check, note, output_of, printed_by};
use crate::{licences, packages, page, tools};
use anyhow::{Context, bail};
use std::path::{Path, PathBuf};

const ARCHIVE_FILES: [&str; 8] = [
    "README.md",
    "ARCHITECTURE.md",
    "CONTRIBUTING.md",
    "CHANGELOG.md",
    "SECURITY.md",
    "docs",
    "LICENSE-MIT",
    "LICENSE-APACHE",
];
const LINUX_FILES: [&str; 5] = [
    "packaging/Dockerfile",
    "packaging/compose.yaml",
    "packaging/nginx.conf",
    "packaging/Caddyfile",
    "packaging/services",
];
const SHELLS: [(&str, &str); 3] =
    [("bash", "wordraft.bash"), ("zsh", "_wordraft"), ("fish", "wordraft.fish")];

/// The files that [`dist`] has made.
pub struct Built {
    pub archive: PathBuf,
    pub debian_package: Option<PathBuf>,
}

/// The name of the archive without its ending, and of the folder in it.
pub fn name(target: Target) -> String {
    format!("wordraft-{}-{}", env!("CARGO_PKG_VERSION"), target.0)
}

pub fn dist(workspace: &Workspace, target: Target) -> anyhow::Result<Built> {
    target.install(workspace)?;
    let package = packages::folder(workspace);
    let name = name(target);
    let directory = workspace.emptied(&format!("package/{name}"))?;
    // This can fail, so it comes before the long build.
    licences::write(workspace, &licences::PROGRAM, &directory)?;

    let program = program(workspace, target)?;
    fill(workspace, target, &program, &directory)?;
    // Python makes both kinds of archive on every system.
    let (module, ending) = if target.is_windows() { ("zipfile", "zip") } else { ("tarfile", "tar.gz") };
    let archive = package.join(format!("{name}.{ending}"));
    check(python(workspace).args(["-m", module, "--create"]).arg(&archive).arg(name).current_dir(&package))?;
    let has_dpkg = target.has_glibc() && workspace.which("dpkg").is_some();
    let debian_package = has_dpkg.then(|| debian_package(workspace, target, &directory)).transpose()?;
    for file in debian_package.iter().chain([&archive]) {
        std::fs::write(file.with_added_extension("sha256"), checksum(workspace, file)?)?;
        note(&format!("{} ({:.1} MB)", file.display(), file.metadata()?.len() as f64 / 1e6));
    }
    Ok(Built { archive, debian_package })
}

fn program(workspace: &Workspace, target: Target) -> anyhow::Result<PathBuf> {
    let mut build = page::embedded_by(workspace, target.cargo(workspace, "build"))?;
    let step = Step::begin("Program", &format!("for {}, with link-time optimisation", target.0));
    // Otherwise it would need the Visual C++ runtime, which Windows does not include.
    if target.0.ends_with("msvc") {
        build.args(["--config", &format!("target.{}.rustflags=['-Ctarget-feature=+crt-static']", target.0)]);
    }
    check(build.args(["--profile", "dist", "--locked", "--package", "wordraft"]))?;
    step.done();
    Ok(workspace.target().join(target.0).join("dist").join(target.program_name()))
}

/// Fills `directory` with the contents of the release archive.
fn fill(workspace: &Workspace, target: Target, program: &Path, directory: &Path) -> anyhow::Result<()> {
    copy_into(program, directory)?;
    for file in ARCHIVE_FILES.iter().chain(LINUX_FILES.iter().filter(|_| target.has_glibc())) {
        copy_into(&workspace.root().join(file), directory)?;
    }
    licences::check_package(workspace, directory)?;
    if target.is_windows() {
        return Ok(());
    }
    // The Dockerfile copies the empty `data` folder to set the owner of its volume.
    for inner in ["completions", "man"].into_iter().chain(target.has_glibc().then_some("data")) {
        std::fs::create_dir_all(directory.join(inner))?;
    }
    for (shell, file) in SHELLS {
        let script = printed_by(target.command(workspace, program).args(["completions", shell]))?;
        std::fs::write(directory.join("completions").join(file), script + "\n")?;
    }
    check(target.command(workspace, program).args(["man", "--dir"]).arg(directory.join("man")))
}

/// Copies a file or a folder into `folder`, following links.
pub fn copy_into(source: &Path, folder: &Path) -> anyhow::Result<()> {
    let copy = folder.join(source.file_name().context("the path has no name")?);
    if !source.is_dir() {
        return std::fs::copy(source, copy)
            .map(drop)
            .with_context(|| format!("cannot copy {}", source.display()));
    }
    std::fs::create_dir_all(&copy)?;
    source.read_dir()?.try_for_each(|entry| copy_into(&entry?.path(), &copy))
}

fn debian_package(workspace: &Workspace, target: Target, directory: &Path) -> anyhow::Result<PathBuf> {
    tools::CARGO_DEB.ensure(workspace)?;
    // `relay/wordraft/Cargo.toml` names this folder.
    let assets = workspace.emptied("package/wordraft")?;
    ["man", "completions", licences::FILE]
        .iter()
        .try_for_each(|inner| copy_into(&directory.join(inner), &assets))?;
    let mut command = workspace.cargo(&["deb", "--no-build", "--no-strip", "--package", "wordraft"]);
    command.args(["--target", target.0, "--profile", "dist", "--output"]).arg(packages::folder(workspace));
    Ok(printed_by(&mut command)?.lines().last().context("cargo-deb did not print the package's path")?.into())
}

/// A line as `sha256sum` prints it. That program is missing on Windows and macOS.
pub fn checksum(workspace: &Workspace, file: &Path) -> anyhow::Result<String> {
    let script = "import hashlib, sys; print(hashlib.sha256(open(sys.argv[1], 'rb').read()).hexdigest())";
    let sum = printed_by(python(workspace).args(["-c", script]).arg(file))?;
    Ok(format!("{sum}  {}\n", file.file_name().unwrap_or_default().display()))
}

/// Passes `arguments`, such as `--root DIR`, to `cargo install`.
pub fn install(workspace: &Workspace, arguments: &[String]) -> anyhow::Result<()> {
    let mut cargo = page::cargo_with_page(workspace, &["install", "--locked", "--path", "relay/wordraft"])?;
    let step = Step::begin("Install", "the program, with the page embedded");
    check(cargo.args(arguments))?;
    step.done();
    Ok(())
}

/// Tags this version. The tagged commit includes the built page, so installing a release does not need the Wasm target.
pub fn tag(workspace: &Workspace) -> anyhow::Result<()> {
    let git = |arguments: &[&str]| {
        let mut command = workspace.command("git");
        command.args(arguments).env("GIT_INDEX_FILE", workspace.target().join("tag.index"));
        output_of(&mut command).with_context(|| format!("git {} failed", arguments.join(" ")))
    };
    if output_of(workspace.command("git").args(["status", "--porcelain"])).is_none_or(|it| !it.is_empty()) {
        bail!("commit your changes before you tag");
    }
    let name = concat!("v", env!("CARGO_PKG_VERSION"));
    if !git(&["tag", "--list", name])?.is_empty() {
        bail!("tag {name} already exists; change the version in Cargo.toml");
    }
    page::build(workspace)?;
    git(&["read-tree", "HEAD"])?;
    git(&["add", "--force", "dist"])?;
    let page = git(&["write-tree", "--prefix=dist/"])?;
    git(&["read-tree", "HEAD"])?;
    git(&["read-tree", &format!("--prefix={}/", wasm_build::RELEASED_PAGE), &page])?;
    let tree = git(&["write-tree"])?;
    let message = format!("{name}, with its page");
    let commit = git(&["commit-tree", &tree, "-p", "HEAD", "-m", &message])?;
    git(&["tag", name, &commit])?;
    note(&format!("git push origin {name}    publishes it"));
    note(&format!("cargo install --locked --git URL --tag {name} wordraft    installs it"));
    Ok(())
}

#[cfg(test)]
mod tests {
    #[test]
    fn packages_optimise_every_crate_that_an_installation_does_not() {
        let overrides = |profile: &str| {
            let heading = format!("[profile.{profile}.package]");
            let lines = include_str!("../../Cargo.toml").lines().skip_while(move |line| *line != heading);
            lines.take_while(|line| !line.is_empty()).filter_map(|line| line.split_once(" = { opt-level = "))
        };

        assert!(overrides("release").count() > 0);
        for (name, _) in overrides("release") {
            assert!(overrides("dist").any(|undone| undone == (name, "3 }")), "{name}");
        }
    }
}
