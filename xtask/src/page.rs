//! Builds the page (Wasm modules and assets) into `dist/`, and installs the Wasm target if it is missing.

use crate::apt;
use crate::workspace::{NATIVE, Step, Workspace, check, note};
use anyhow::{Context, bail};
use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::process::Command;
use std::time::SystemTime;
use wasm_build::{DEBIAN_PACKAGES, PAGE_VARIABLE, RELEASE_PROFILE, WASM_TARGET, WasmTarget, build_modules};

/// Finds a toolchain that compiles to Wasm, or installs one.
pub fn ensure_target(workspace: &Workspace) -> anyhow::Result<WasmTarget> {
    if let Ok(target) = WasmTarget::find() {
        return Ok(target);
    }
    let step = Step::begin("Wasm target", "the page needs Rust's standard library for WebAssembly");
    let _ = workspace.command("rustup").args(["target", "add", WASM_TARGET]).status();
    if let Err(advice) = WasmTarget::find() {
        note("rustup could not add it; using Debian's compiler, which builds it from source");
        apt::install(workspace, &DEBIAN_PACKAGES, "a few hundred megabytes").context(advice)?;
    }
    step.done();
    Ok(WasmTarget::find()?)
}

/// Cargo for a release build that embeds `dist/`. Left to the build script, the page would be compiled once per profile.
pub fn cargo_with_page(workspace: &Workspace, arguments: &[&str]) -> anyhow::Result<Command> {
    let mut cargo = workspace.cargo(arguments);
    if std::env::var_os(PAGE_VARIABLE).is_none() {
        build(workspace)?;
        cargo.env(PAGE_VARIABLE, "dist");
    }
    Ok(cargo)
}

/// Builds the page as it is released.
pub fn build(workspace: &Workspace) -> anyhow::Result<WasmTarget> {
    build_with_profile(workspace, RELEASE_PROFILE)
}

pub fn build_with_profile(workspace: &Workspace, profile: &str) -> anyhow::Result<WasmTarget> {
    let target = ensure_target(workspace)?;
    fetch(workspace, &target)?;
    let step = Step::begin("Page", "compiling the application and its workers to Wasm, into dist/");
    let builder = std::thread::scope(|scope| {
        // In parallel, because the last steps of the page's build leave processors idle.
        let features = if profile == RELEASE_PROFILE { "--features=page/release" } else { "--features=" };
        let builder =
            scope.spawn(move || check(workspace.cargo(&["build", "--bin", "page", features]).args(NATIVE)));
        for arguments in build_modules(profile) {
            check(workspace.wasm_cargo(&target, &arguments).arg("--offline"))?;
        }
        builder.join().expect("it does not panic")
    });
    builder.context("the page's code could not be built")?;
    let (modules, tool) =
        (workspace.target().join(WASM_TARGET).join(profile), workspace.target().join("debug/page"));
    let name = format!("{profile}-files");
    let built = workspace.target().join(&name);
    // The tool writes index.html last, so an interrupted run does not count.
    let sources = ["index.html", "web-peer", "web-peer/lab"].map(|source| workspace.root().join(source));
    let mut inputs = sources.iter().chain([&modules, &tool]);
    if inputs.any(|input| modified(input) >= modified(&built.join("index.html"))) {
        check(workspace.command(&tool).arg(&modules).arg(workspace.emptied(&name)?))
            .context("the page's files could not be assembled")?;
    }
    let dist = workspace.root().join("dist");
    mirror(&built, &dist).with_context(|| format!("cannot write {}", dist.display()))?;
    step.done();
    Ok(target)
}

/// The time of the last change to a file, or to the files directly in a folder.
fn modified(path: &Path) -> Option<SystemTime> {
    let entries = std::fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path());
    // Cargo rewrites its dependency files on every run.
    let entries = entries.filter(|file| file.extension().is_some_and(|extension| extension != "d"));
    let files = entries.chain([path.to_owned()]).filter(|file| file.is_file());
    files.filter_map(|file| file.metadata().ok()?.modified().ok()).max()
}

/// Checks that trunk, which serves the page during development, produces the same file names as [`build`].
pub fn compare_with_trunk(workspace: &Workspace, target: &WasmTarget) -> anyhow::Result<()> {
    let mut trunk = workspace.command("trunk");
    target.prepare(&mut trunk);
    let built = workspace.emptied("trunk-files")?;
    // Trunk takes NO_COLOR=1, as many set it, for a wrong value of its option.
    trunk.env_remove("NO_COLOR").args(["build", "--release", "--offline=true", "--locked=true", "--dist"]);
    check(trunk.arg(&built))?;
    let (theirs, mut ours) = (names_in(&built)?, names_in(&workspace.root().join("dist"))?);
    // Trunk neither compresses files nor splits the application, and the lab has its own index.html.
    ours.retain(|name| !name.ends_with(".br") && !name.starts_with("app-") && name != "lab");
    if theirs != ours {
        bail!("trunk and `cargo xtask page` produce different files\n  trunk: {theirs:?}\n  page:  {ours:?}");
    }
    Ok(())
}

/// The file names in a folder, without their content hashes.
fn names_in(directory: &Path) -> io::Result<BTreeSet<String>> {
    let name = |entry: io::Result<std::fs::DirEntry>| {
        let name = entry?.file_name().to_string_lossy().into_owned();
        Ok(match name.split_once('-') {
            Some((stem, rest)) => {
                format!("{stem}{}", rest.trim_start_matches(|it: char| it.is_ascii_hexdigit()))
            }
            None => name,
        })
    };
    std::fs::read_dir(directory)?.map(name).collect()
}

/// Makes `to` a copy of `from`. Unchanged files keep their timestamps, so that a server that embeds them is not recompiled.
fn mirror(from: &Path, to: &Path) -> io::Result<()> {
    std::fs::create_dir_all(to)?;
    for entry in std::fs::read_dir(to)? {
        let entry = entry?;
        if !from.join(entry.file_name()).exists() {
            match entry.file_type()?.is_dir() {
                true => std::fs::remove_dir_all(entry.path())?,
                false => std::fs::remove_file(entry.path())?,
            }
        }
    }
    for entry in std::fs::read_dir(from)? {
        let entry = entry?;
        let (source, target) = (entry.path(), to.join(entry.file_name()));
        if source.is_dir() {
            mirror(&source, &target)?;
        } else if std::fs::read(&source)? != std::fs::read(&target).unwrap_or_default() {
            std::fs::copy(&source, &target)?;
        }
    }
    Ok(())
}

/// Downloads all dependencies, so that later steps work offline.
fn fetch(workspace: &Workspace, target: &WasmTarget) -> anyhow::Result<()> {
    let native = workspace.cargo(&["fetch", "--locked"]);
    // When it is built from source, the standard library has its own dependencies.
    let wasm = workspace.wasm_cargo(target, &["fetch", "--locked", "--target", WASM_TARGET]);
    for mut command in [native, wasm] {
        check(&mut command).context(
            "the dependencies could not be fetched. Is crates.io (or your mirror) reachable, and is Cargo.lock current?",
        )?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_lab_can_break_rules() {
        let has_mutations = |build: Vec<&str>| {
            let packages = build.windows(2).filter(|pair| pair[0] == "--package").flatten();
            let mut tree = Command::new(wasm_build::current_cargo());
            tree.args(["tree", "--locked", "--target", WASM_TARGET, "--edges", "normal", "--format", "{f}"]);
            let output = tree.args(packages).output().unwrap();
            assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
            String::from_utf8_lossy(&output.stdout).contains("mutations")
        };
        assert_eq!(build_modules(RELEASE_PROFILE).map(has_mutations), [false, true]);
    }

    #[test]
    fn a_mirror_changes_only_what_differs() {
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
        mirror(&from, &to).unwrap();
        let read = |name: &str| std::fs::read_to_string(to.join(name)).ok();
        let found = ["same", "other", "old", "inner/deep"].map(read);
        assert_eq!(found.each_ref().map(Option::as_deref), [Some("1"), Some("2"), None, Some("4")]);
        assert_eq!(std::fs::metadata(to.join("same")).unwrap().modified().unwrap(), before);
        std::fs::remove_dir_all(&home).unwrap();
    }
}
