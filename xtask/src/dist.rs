//! `cargo xtask dist`, `install` and `tag`: release builds with the page embedded, and their packages.

use crate::workspace::{Step, Workspace, check, note, output_of};
use crate::{page, tools};
use anyhow::{Context, bail};
use std::path::{Path, PathBuf};

const ARCHIVE_FILES: [&str; 12] = [
    "README.md",
    "ARCHITECTURE.md",
    "CONTRIBUTING.md",
    "CHANGELOG.md",
    "docs",
    "LICENSE-MIT",
    "LICENSE-APACHE",
    "packaging/Dockerfile",
    "packaging/compose.yaml",
    "packaging/nginx.conf",
    "packaging/Caddyfile",
    "packaging/services",
];
const SHELLS: [(&str, &str); 3] =
    [("bash", "wordraft.bash"), ("zsh", "_wordraft"), ("fish", "wordraft.fish")];

pub fn dist(workspace: &Workspace) -> anyhow::Result<()> {
    let host = host(workspace)?;
    let program = program(workspace, &host)?;
    let package = workspace.target().join("package");
    let name = format!("wordraft-{}-{host}", env!("CARGO_PKG_VERSION"));
    let directory = workspace.emptied(&format!("package/{name}"))?;
    fill(workspace, &program, &directory)?;
    let archive = format!("{name}.tar.gz");
    check(workspace.command("tar").current_dir(&package).args(["-czf", &archive, &name]))?;
    finish(workspace, &package, &archive)?;
    if workspace.which("dpkg").is_some() {
        let deb = debian_package(workspace, &host, &directory, &package)?;
        finish(workspace, &package, &deb)?;
    }
    Ok(())
}

/// Builds the program, statically linked on Linux.
fn program(workspace: &Workspace, host: &str) -> anyhow::Result<PathBuf> {
    let mut build = page::cargo_with_page(
        workspace,
        &["build", "--profile", "dist", "--locked", "--package", "wordraft"],
    )?;
    let step = Step::begin("Program", "with link-time optimisation");
    // With an explicit target, the flags do not apply to build scripts and macros.
    build.args(["--target", host]);
    if host.ends_with("linux-gnu") {
        let flags = format!("CARGO_TARGET_{}_RUSTFLAGS", host.to_uppercase().replace('-', "_"));
        build.env(flags, "-C target-feature=+crt-static");
    }
    check(&mut build)?;
    step.done();
    Ok(workspace.target().join(host).join("dist/wordraft"))
}

/// Fills `directory` with the contents of the release archive.
fn fill(workspace: &Workspace, program: &Path, directory: &Path) -> anyhow::Result<()> {
    // The Dockerfile copies the empty `data` folder to set the owner of its volume.
    for inner in ["completions", "man", "data"] {
        std::fs::create_dir_all(directory.join(inner))?;
    }
    let copied = directory.join("wordraft");
    std::fs::copy(program, &copied).with_context(|| format!("cannot copy {}", program.display()))?;
    for file in ARCHIVE_FILES {
        check(workspace.command("cp").arg("-R").arg(workspace.root().join(file)).arg(directory))?;
    }
    for (shell, file) in SHELLS {
        let script = output_of(workspace.command(&copied).args(["completions", shell]))
            .with_context(|| format!("the program has no completions for {shell}"))?;
        std::fs::write(directory.join("completions").join(file), script + "\n")?;
    }
    check(workspace.command(&copied).args(["man", "--dir"]).arg(directory.join("man")))
}

/// cargo-deb takes its files from `directory`, as `relay/wordraft/Cargo.toml` says.
fn debian_package(
    workspace: &Workspace,
    host: &str,
    directory: &Path,
    package: &Path,
) -> anyhow::Result<String> {
    tools::CARGO_DEB.ensure(workspace)?;
    let unpacked = package.join("wordraft");
    let _ = std::fs::remove_file(&unpacked);
    std::os::unix::fs::symlink(directory, &unpacked)?;
    let mut command = workspace.cargo(&["deb", "--no-build", "--no-strip", "--package", "wordraft"]);
    command.args(["--target", host, "--profile", "dist", "--output"]).arg(package);
    let made = output_of(&mut command).with_context(|| {
        format!("{} failed; run it yourself to see why", crate::workspace::shown(&command))
    })?;
    let file = Path::new(made.lines().last().unwrap_or_default()).file_name();
    Ok(file.context("cargo-deb did not print the package's path")?.to_string_lossy().into_owned())
}

fn finish(workspace: &Workspace, package: &Path, file: &str) -> anyhow::Result<()> {
    let sum = output_of(workspace.command("sha256sum").current_dir(package).arg(file))
        .context("sha256sum failed")?;
    std::fs::write(package.join(format!("{file}.sha256")), format!("{sum}\n"))?;
    let bytes = std::fs::metadata(package.join(file))?.len();
    note(&format!("{} ({:.1} MB)", package.join(file).display(), bytes as f64 / 1e6));
    Ok(())
}

fn host(workspace: &Workspace) -> anyhow::Result<String> {
    let printed = output_of(workspace.command("rustc").arg("-vV")).context("rustc -vV failed")?;
    let host =
        printed.lines().find_map(|line| line.strip_prefix("host: ")).context("rustc -vV printed no host")?;
    Ok(host.to_owned())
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
