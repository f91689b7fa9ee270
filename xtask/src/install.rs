//! `cargo xtask install` and `cargo xtask tag`: a program with its page, from this folder and from afar.

use crate::page;
use crate::step::{Step, note};
use crate::workspace::{Workspace, check, output_of};
use anyhow::{Context, bail};

/// `arguments` are those of `cargo install`, such as `--root DIR`.
pub fn install(workspace: &Workspace, arguments: &[String]) -> anyhow::Result<()> {
    let mut cargo = page::cargo_with_page(workspace, &["install", "--locked", "--path", "relay/wordraft"])?;
    let step = Step::begin("Install", "the program, with the page embedded");
    check(cargo.args(arguments))?;
    step.done();
    Ok(())
}

/// Tags this version. The tagged commit has the page, which no branch has: `cargo install --git` needs no more than Rust.
pub fn tag(workspace: &Workspace) -> anyhow::Result<()> {
    let git = |arguments: &[&str]| {
        let mut command = workspace.command("git");
        command.args(arguments).env("GIT_INDEX_FILE", workspace.target().join("tag.index"));
        output_of(&mut command).with_context(|| format!("git {} failed", arguments.join(" ")))
    };
    if output_of(workspace.command("git").args(["status", "--porcelain"])).is_none_or(|it| !it.is_empty()) {
        bail!("there are changes that are not committed: a tag names a commit");
    }
    let name = concat!("v", env!("CARGO_PKG_VERSION"));
    if !git(&["tag", "--list", name])?.is_empty() {
        bail!("{name} is there already; the version stands in Cargo.toml");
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
