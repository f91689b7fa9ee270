//! Builds the page (Wasm modules and assets) into `dist/`, and installs the Wasm target if it is missing.

use crate::workspace::{AS_FOR_TESTS, Step, Workspace, check, note};
use crate::{apt, os};
use anyhow::Context;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;
use wasm_build::{
    DEBIAN_PACKAGES, PAGE_VARIABLE, RELEASE_PROFILE, RELEASE_TOOL, Site, WASM_TARGET, WasmTarget,
};

/// The profile of the page that `run`, the first tier of tests and trunk share.
const DEV_PROFILE: &str = "dev";

/// Finds a toolchain that compiles to Wasm, or installs one.
pub fn ensure_target(workspace: &Workspace) -> anyhow::Result<WasmTarget> {
    if let Ok(target) = WasmTarget::find() {
        return Ok(target);
    }
    let step = Step::begin("Wasm target", "the page needs Rust's standard library for WebAssembly");
    let _ = workspace.command("rustup").args(["target", "add", WASM_TARGET]).status();
    if cfg!(target_os = "linux")
        && let Err(advice) = WasmTarget::find()
    {
        note("rustup could not add it; using Debian's compiler, which builds it from source");
        apt::install(workspace, &DEBIAN_PACKAGES, "a few hundred megabytes").context(advice)?;
    }
    step.done();
    Ok(WasmTarget::find()?)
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
pub fn build(workspace: &Workspace) -> anyhow::Result<WasmTarget> {
    build_sites(workspace, RELEASE_PROFILE, &Site::ALL)
}

/// Builds the page without optimisation.
pub fn build_dev(workspace: &Workspace, sites: &[Site]) -> anyhow::Result<()> {
    build_sites(workspace, DEV_PROFILE, sites).map(drop)
}

/// Writes `target/site`, from the page in `dist/`.
pub fn write_site(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    let site = workspace.emptied("site")?;
    let tool = os::exe(&workspace.target().join("debug/page"));
    check(workspace.command(tool).args(["site", "dist"]).arg(&site))?;
    Ok(site)
}

fn assembled(workspace: &Workspace, profile: &str) -> PathBuf {
    workspace.target().join(format!("{profile}-files"))
}

fn build_sites(workspace: &Workspace, profile: &str, sites: &[Site]) -> anyhow::Result<WasmTarget> {
    let target = ensure_target(workspace)?;
    let mut tool = workspace.native(&["build", AS_FOR_TESTS, "--quiet", "--bin", "page"]);
    check(tool.args(RELEASE_TOOL.iter().filter(|_| profile == RELEASE_PROFILE)))?;
    let (built, dist) = (assembled(workspace, profile), workspace.root().join("dist"));
    for site in sites {
        let step = Step::begin("Page", &format!("compiling the {} to Wasm, into dist/", site.name()));
        for arguments in site.builds(profile) {
            check(&mut workspace.wasm_cargo(&target, &arguments))
                .context("the page's code could not be built")?;
        }
        assemble(workspace, profile, *site, &built).context("the page's files could not be assembled")?;
        mirror(&built, &dist).with_context(|| format!("cannot write {}", dist.display()))?;
        step.done();
    }
    Ok(target)
}

/// Turns the compiled modules of a site into its files under `built`, unless those are up to date.
fn assemble(workspace: &Workspace, profile: &str, site: Site, built: &Path) -> anyhow::Result<()> {
    let modules =
        workspace.target().join(WASM_TARGET).join(if profile == DEV_PROFILE { "debug" } else { profile });
    let tool = os::exe(&workspace.target().join("debug/page"));
    let folder = if site == Site::Lab { built.join("lab") } else { built.to_owned() };
    let sources = ["index.html", "web-peer", "web-peer/lab"].map(|source| workspace.root().join(source));
    let compiled = site.modules(profile).into_iter().map(|name| modules.join(name).with_extension("wasm"));
    let mut inputs = compiled.chain(sources).chain([tool.clone()]);
    if inputs.all(|input| modified(&input) < modified(&folder.join("index.html"))) {
        return Ok(());
    }
    // The application's folder contains the lab's, which stays.
    for file in files_in(&folder) {
        std::fs::remove_file(file)?;
    }
    check(workspace.command(tool).arg(site.name()).arg(modules).arg(built))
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
    // A browser that finds index.html must find its files too.
    let mut entries = std::fs::read_dir(from)?.collect::<io::Result<Vec<_>>>()?;
    entries.sort_by_key(|entry| entry.file_name() == "index.html");
    for entry in entries {
        let (source, target) = (entry.path(), to.join(entry.file_name()));
        if source.is_dir() {
            mirror(&source, &target)?;
        } else if std::fs::read(&source)? != std::fs::read(&target).unwrap_or_default() {
            std::fs::copy(&source, &target)?;
        }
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
        let found = Site::ALL.map(|site| site.builds(RELEASE_PROFILE).into_iter().any(has_mutations));
        assert_eq!(found, [false, true]);
    }

    #[test]
    fn no_layer_of_the_page_imports_a_higher_one() {
        const LAYERS: [&str; 5] = ["browser", "state", "widgets", "charts", "views"];
        let page = Workspace::find(false).unwrap().root().join("web-peer/src/page");
        assert_eq!(page.read_dir().unwrap().count(), LAYERS.len() + 1, "all but mod.rs belongs into a layer");

        for (height, layer) in LAYERS.iter().enumerate() {
            let mut pending = vec![page.join(layer)];
            while let Some(path) = pending.pop() {
                if path.is_dir() {
                    pending.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
                    continue;
                }

                // Every path that leaves a layer must name the other one, or this test would miss it.
                let source = std::fs::read_to_string(&path).unwrap();
                assert!(!source.contains("super::super"), "{}: begin with crate::page", path.display());
                for imported in source.split("crate::page::").skip(1) {
                    let is_allowed = LAYERS[..=height].iter().any(|lower| imported.starts_with(lower));
                    assert!(is_allowed, "{} imports {imported:.30}", path.display());
                }
            }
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
        mirror(&from, &to).unwrap();
        let read = |name: &str| std::fs::read_to_string(to.join(name)).ok();
        let found = ["same", "other", "old", "inner/deep"].map(read);
        assert_eq!(found.each_ref().map(Option::as_deref), [Some("1"), Some("2"), None, Some("4")]);
        assert_eq!(std::fs::metadata(to.join("same")).unwrap().modified().unwrap(), before);
        std::fs::remove_dir_all(&home).unwrap();
    }
}
