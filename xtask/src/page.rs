//! Builds the page (Wasm modules and assets) into `dist/`, and installs the Wasm target if it is missing.

use crate::workspace::{AS_FOR_TESTS, Step, Workspace, check};
use crate::{dist, licences, os};
use anyhow::Context;
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;
use wasm_build::{DEV_PROFILE, PAGE_VARIABLE, Part, RELEASE_PROFILE, RELEASE_TOOL, WASM_TARGET};

/// The loader of a worker that has yet to be built.
pub const WAITING_LOADER: &str = "web-peer/building.js";

/// The sources of files, by their paths in a folder.
type Files = BTreeMap<PathBuf, PathBuf>;

/// Installs the standard library for Wasm, unless the compiler has it.
pub fn ensure_target(workspace: &Workspace) -> anyhow::Result<()> {
    let Err(advice) = wasm_build::check_target() else { return Ok(()) };

    let step = Step::begin("Wasm target", "the page needs Rust's standard library for WebAssembly");
    check(workspace.command("rustup").args(["target", "add", WASM_TARGET])).context(advice)?;
    step.done();
    Ok(())
}

/// Cargo for a release build that embeds `dist/`. Left to the build script, the page would be compiled once per profile.
pub fn cargo_with_page(workspace: &Workspace, arguments: &[&str]) -> anyhow::Result<Command> {
    embedded_by(workspace, workspace.cargo(arguments))
}

/// Like [`cargo_with_page`], for a command that is cargo or starts it.
pub fn embedded_by(workspace: &Workspace, mut cargo: Command) -> anyhow::Result<Command> {
    if std::env::var_os(PAGE_VARIABLE).is_none() {
        build(workspace)?;
        cargo.env(PAGE_VARIABLE, "dist");
    }
    Ok(cargo)
}

/// Builds the page as it is released.
pub fn build(workspace: &Workspace) -> anyhow::Result<()> {
    build_parts(workspace, RELEASE_PROFILE, &Part::ALL)
}

/// Builds parts of the page without optimisation. Without [`Part::Workers`], the page waits for a later build when it needs one.
pub fn build_dev(workspace: &Workspace, parts: &[Part]) -> anyhow::Result<()> {
    build_parts(workspace, DEV_PROFILE, parts)
}

/// Lets tabs stop waiting for workers that will not be built.
pub fn remove_waiting_loaders(workspace: &Workspace) -> io::Result<()> {
    let waiting = std::fs::read(workspace.root().join(WAITING_LOADER))?;
    for loader in worker_loaders().map(|name| workspace.root().join("dist").join(name)) {
        if std::fs::read(&loader).is_ok_and(|script| script == waiting) {
            std::fs::remove_file(loader)?;
        }
    }
    Ok(())
}

fn worker_loaders() -> impl Iterator<Item = PathBuf> {
    Part::Workers.modules(DEV_PROFILE).iter().map(|worker| format!("{worker}_loader.js").into())
}

/// Writes `target/site`, from the page in `dist/`.
pub fn write_site(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    let site = workspace.emptied("site")?;
    check(workspace.command(assembler(workspace)).args(["site", "dist"]).arg(&site))?;
    Ok(site)
}

/// Builds the site as it is published.
pub fn build_site(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    build(workspace)?;
    let site = write_site(workspace)?;
    licences::write(workspace, &[licences::PAGE], &site)?;
    for own in licences::OWN {
        dist::copy_into(&workspace.root().join(own), &site)?;
    }
    licences::check_package(workspace, &site)?;
    Ok(site)
}

fn assembler(workspace: &Workspace) -> PathBuf {
    os::exe(&workspace.target().join("debug/page"))
}

/// Builds `xtask/page` for the page of this profile, and returns its path.
pub fn build_assembler(workspace: &Workspace, profile: &str) -> anyhow::Result<PathBuf> {
    let mut cargo = workspace.native(&["build", AS_FOR_TESTS, "--quiet", "--bin", "page"]);
    if profile == RELEASE_PROFILE {
        cargo.args(RELEASE_TOOL);
    }
    check(&mut cargo)?;
    Ok(assembler(workspace))
}

fn build_parts(workspace: &Workspace, profile: &str, parts: &[Part]) -> anyhow::Result<()> {
    ensure_target(workspace)?;
    let names: Vec<&str> = parts.iter().map(|part| part.name()).collect();
    let step = Step::begin("Page", &format!("compiling to Wasm, into dist/: {}", names.join(", ")));
    // `cargo xtask run` may still be building the workers when the tests begin.
    std::fs::create_dir_all(workspace.target())?;
    let lock = std::fs::File::create(workspace.target().join("page.lock"))?;
    lock.lock().context("cannot wait for other builds of the page")?;

    wasm_build::compile_and_assemble(
        parts,
        |part| {
            check(&mut workspace.cargo(&part.build(profile))).context("the page's code could not be built")
        },
        |part| assemble(workspace, profile, part).context("the page's files could not be assembled"),
    )?;

    // A lab of an earlier build still works, but earlier workers might not understand this application.
    let files_of = |part| files_below(&workspace.target().join(assembled(profile, part)));
    let mut files = files_of(Part::Application);
    files.extend(files_of(Part::Lab));
    if parts.contains(&Part::Workers) {
        files.extend(files_of(Part::Workers));
    } else {
        files.extend(worker_loaders().map(|name| (name, workspace.root().join(WAITING_LOADER))));
    }

    let dist = workspace.root().join("dist");
    mirror(&files, &dist).with_context(|| format!("cannot write {}", dist.display()))?;
    step.done();
    Ok(())
}

/// The folder in `target` with the files of a part.
fn assembled(profile: &str, part: Part) -> String {
    format!("{profile}-parts/{}", part.name())
}

/// Turns the compiled modules of a part into its files, unless those are up to date.
fn assemble(workspace: &Workspace, profile: &str, part: Part) -> anyhow::Result<()> {
    let tool = build_assembler(workspace, profile)?;
    let modules = workspace.target().join(WASM_TARGET).join(profile);
    let folder = assembled(profile, part);
    let done = workspace.target().join(&folder).with_extension("done");

    let sources = ["index.html", "web-peer", "web-peer/lab"].map(|source| workspace.root().join(source));
    let compiled = part.modules(profile).iter().map(|name| modules.join(name).with_extension("wasm"));
    let mut inputs = compiled.chain(sources).chain([tool.clone()]);
    if inputs.all(|input| modified(&input) < modified(&done)) {
        return Ok(());
    }

    check(workspace.command(tool).arg(part.name()).arg(modules).arg(workspace.emptied(&folder)?))?;
    Ok(std::fs::write(done, "\n")?)
}

fn files_in(folder: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).filter(|path| path.is_file())
}

/// The time of the last change to a file, or to the files directly in a folder.
fn modified(path: &Path) -> Option<SystemTime> {
    let files = files_in(path).chain(path.is_file().then(|| path.to_owned()));
    files.filter_map(|file| file.metadata().ok()?.modified().ok()).max()
}

fn files_below(folder: &Path) -> Files {
    let mut files = Files::new();
    for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
        let name = PathBuf::from(entry.file_name());
        if entry.path().is_dir() {
            files.extend(
                files_below(&entry.path()).into_iter().map(|(path, source)| (name.join(path), source)),
            );
        } else {
            files.insert(name, entry.path());
        }
    }
    files
}

/// Gives `to` these files and no others. Unchanged ones keep their timestamps, so that a program that embeds them is not recompiled.
fn mirror(files: &Files, to: &Path) -> io::Result<()> {
    // A relay may be serving the folder. A browser that finds a page or a loader must find what that refers to, and no half of a file.
    let mut paths: Vec<&PathBuf> = files.keys().collect();
    paths.sort_by_key(|path| (path.ends_with("index.html"), path.to_string_lossy().contains("_loader")));
    for path in paths {
        let content = std::fs::read(&files[path])?;
        let copy = to.join(path);
        if !std::fs::read(&copy).is_ok_and(|known| known == content) {
            let unfinished = copy.with_added_extension("tmp");
            std::fs::create_dir_all(copy.parent().unwrap_or(to))?;
            std::fs::write(&unfinished, content)?;
            std::fs::rename(unfinished, copy)?;
        }
    }

    for (path, copy) in files_below(to) {
        if !files.contains_key(&path) {
            std::fs::remove_file(copy)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workspace::printed_by;
    use std::collections::BTreeSet;

    /// Each with its version and features.
    fn crates_of(part: Part, profile: &str) -> BTreeSet<String> {
        let mut selection = part.build(profile);
        selection
            .retain(|argument| argument.starts_with("--package=") || argument.starts_with("--features="));
        crates_in(&selection)
    }

    fn crates_in(selection: &[&str]) -> BTreeSet<String> {
        let mut tree = Workspace::find(false).unwrap().cargo(&["tree", "--locked", "--target", WASM_TARGET]);
        tree.args(["--edges=normal,build", "--prefix=none", "--format={p} {f}"]).args(selection);
        printed_by(&mut tree)
            .unwrap()
            .lines()
            .map(|line| line.trim_end_matches("(*)").trim().to_owned())
            .filter(|line| !line.is_empty())
            .collect()
    }

    #[test]
    fn only_the_lab_can_break_rules() {
        for part in Part::ALL {
            let has_mutations =
                crates_of(part, RELEASE_PROFILE).iter().any(|line| line.contains("mutations"));
            assert_eq!(has_mutations, part == Part::Lab, "{part:?}");
        }
    }

    /// A crate with other features is compiled again, and so is everything that uses it.
    #[test]
    fn the_workers_add_the_pdf_reader_and_share_the_other_crates_of_the_application() {
        for (profile, expected) in [(DEV_PROFILE, &["wordraft-texts"][..]), (RELEASE_PROFILE, &[])] {
            let changed = &crates_of(Part::Application, profile) - &crates_of(Part::Workers, profile);
            let names: Vec<&str> = changed.iter().filter_map(|line| line.split(' ').next()).collect();
            assert_eq!(names, expected, "{profile}");
        }
    }

    #[test]
    fn the_modules_that_trunk_builds_share_their_crates() {
        let index = include_str!("../../index.html");
        assert_eq!(index.matches("rel=\"rust\"").count(), index.matches("\"bridge/trunk\"").count());

        let mut workers = crates_of(Part::Workers, DEV_PROFILE);
        workers.retain(|line| !line.starts_with("web-bridge "));
        for package in ["web-peer", "web-counter", "web-files", "web-answers"] {
            let changed = &crates_in(&["--package", package, "--features=bridge/trunk"]) - &workers;
            let names: Vec<&str> = changed.iter().filter_map(|line| line.split(' ').next()).collect();
            assert_eq!(names, ["web-bridge"], "{package}");
        }
    }

    #[test]
    fn a_mirror_updates_only_changed_files() {
        let home = std::env::temp_dir().join(format!("wordraft-mirror-{}", std::process::id()));
        let (from, to) = (home.join("from"), home.join("to"));
        for (directory, files) in
            [(&from, [("same", "1"), ("other", "2")]), (&to, [("same", "1"), ("old", "3")])]
        {
            std::fs::create_dir_all(directory.join("inner")).unwrap();
            files.iter().for_each(|(name, text)| std::fs::write(directory.join(name), text).unwrap());
        }
        std::fs::write(from.join("inner/deep"), "4").unwrap();
        let before = std::fs::metadata(to.join("same")).unwrap().modified().unwrap();
        mirror(&files_below(&from), &to).unwrap();
        let read = |name: &str| std::fs::read_to_string(to.join(name)).ok();
        let found = ["same", "other", "old", "inner/deep"].map(read);
        assert_eq!(found.each_ref().map(Option::as_deref), [Some("1"), Some("2"), None, Some("4")]);
        assert_eq!(std::fs::metadata(to.join("same")).unwrap().modified().unwrap(), before);
        std::fs::remove_dir_all(&home).unwrap();
    }
}
