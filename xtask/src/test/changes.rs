//! Which files have changed, and which packages that can affect.

use crate::workspace::{Workspace, printed_by};
use anyhow::{Context as _, ensure};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::{MAIN_SEPARATOR, Path};

/// Files outside the packages that affect every one.
const SETTINGS: [&str; 4] = [".cargo", "Cargo.lock", "Cargo.toml", "rustfmt.toml"];
/// Files that are included or used outside their own package, and where.
const ALSO_USED_IN: [(&str, &str); 10] = [
    ("README.md", "web-peer"),
    ("index.html", "web-peer"),
    ("relay/wordraft/tests/commands/everyday.rs", "web-peer"),
    ("web-peer/example.txt", "relay/wordraft"),
    ("web-peer/src/example.rs", "relay/wordraft"),
    ("xtask/compatibility", "relay/wordraft"),
    ("xtask/src/compatibility/listing.rs", "relay/wordraft"),
    ("xtask/page", "web-peer"),
    ("xtask/src/example.rs", "web-peer"),
    ("xtask/src/page.rs", "web-peer"),
];
/// The package that embeds the documents as its manual.
const MANUAL: &str = "relay/server";

/// Packages are named by their folders, relative to the root.
#[derive(Clone)]
pub enum Changes {
    Everything,
    Files { files: Vec<String>, packages: Packages },
}

/// By their folders.
type Packages = BTreeMap<String, Package>;

#[derive(Clone)]
pub struct Package {
    name: String,
    /// The folders of the workspace's packages that it or its tests use.
    dependencies: Vec<String>,
}

impl Changes {
    /// The changes in the working tree since `commit`, with new files.
    pub fn since(workspace: &Workspace, commit: &str) -> anyhow::Result<Changes> {
        let git = |arguments: &[&str]| printed_by(workspace.command("git").args(arguments));
        let changed = git(&["diff", "-z", "--name-only", "--no-renames", commit, "--"])?;
        let new = git(&["ls-files", "-z", "--others", "--exclude-standard"])?;
        let files = changed.split('\0').chain(new.split('\0')).filter(|file| !file.is_empty());
        let users = ALSO_USED_IN.iter().filter(|(used, _)| files.clone().any(|file| is_in(file, &[used])));
        let files: Vec<String> =
            users.map(|(_, user)| *user).chain(files.clone()).map(str::to_owned).collect();
        ensure!(
            !files.is_empty(),
            "nothing has changed since {commit}. To test the last commit: cargo xtask test --changed HEAD~1"
        );
        let changes = Changes::Files { files, packages: packages(workspace)? };
        Ok(if changes.touch(&SETTINGS) { Changes::Everything } else { changes })
    }

    /// Whether a changed file is among these files or in these folders.
    pub fn touch(&self, paths: &[&str]) -> bool {
        match self {
            Changes::Everything => true,
            Changes::Files { files, .. } => files.iter().any(|file| is_in(file, paths)),
        }
    }

    pub fn without(&self, paths: &[&str]) -> Changes {
        let mut others = self.clone();
        if let Changes::Files { files, .. } = &mut others {
            files.retain(|file| !is_in(file, paths));
        }
        others
    }

    /// Whether the package or one that it depends on has changed.
    pub fn affect(&self, package: &str) -> bool {
        let Changes::Files { files, packages } = self else { return true };
        let mut needed = vec![package];
        let mut next = 0;
        while let Some(package) = needed.get(next).copied() {
            for dependency in packages.get(package).into_iter().flat_map(|package| &package.dependencies) {
                if !needed.contains(&dependency.as_str()) {
                    needed.push(dependency);
                }
            }
            next += 1;
        }
        needed.iter().any(|needed| self.are_in(needed))
            || package == MANUAL
                && files.iter().any(|file| self.owner_of(file).is_none() && is_document(file))
    }

    /// Whether the package's own files have changed. `Everything` is in no package.
    pub fn are_in(&self, package: &str) -> bool {
        let Changes::Files { files, .. } = self else { return false };
        files.iter().any(|file| self.owner_of(file) == Some(package))
    }

    /// The names of the packages whose own files have changed.
    pub fn package_names(&self) -> Vec<&str> {
        let Changes::Files { packages, .. } = self else { return Vec::new() };
        let changed = packages.iter().filter(|(folder, _)| self.are_in(folder));
        changed.map(|(_, package)| package.name.as_str()).collect()
    }

    fn owner_of(&self, file: &str) -> Option<&str> {
        let Changes::Files { packages, .. } = self else { return None };
        // Packages lie inside others, such as `shared/raft` in `shared`.
        let folders = packages.keys().map(String::as_str);
        folders.filter(|folder| is_in(file, &[folder])).max_by_key(|folder| folder.len())
    }
}

fn is_document(file: &str) -> bool {
    is_in(file, &["docs"]) || file.ends_with(".md")
}

fn is_in(file: &str, paths: &[&str]) -> bool {
    paths.iter().any(|path| Path::new(file).starts_with(path))
}

pub fn folder_of(workspace: &Workspace, manifest: &Path) -> String {
    let folder = manifest.parent().unwrap_or(manifest);
    folder.strip_prefix(workspace.root()).unwrap_or(folder).to_string_lossy().replace(MAIN_SEPARATOR, "/")
}

fn packages(workspace: &Workspace) -> anyhow::Result<Packages> {
    let metadata = printed_by(&mut workspace.cargo(&["metadata", "--no-deps", "--format-version=1"]))?;
    let metadata: Value = serde_json::from_str(&metadata)?;
    let package = |package: &Value| {
        let paths = package["dependencies"].as_array()?.iter().filter_map(|it| it["path"].as_str());
        let folders = paths.map(|path| folder_of(workspace, &Path::new(path).join("Cargo.toml")));
        let folder = folder_of(workspace, Path::new(package["manifest_path"].as_str()?));
        Some((
            folder,
            Package { name: package["name"].as_str()?.to_owned(), dependencies: folders.collect() },
        ))
    };
    let packages = metadata["packages"].as_array().and_then(|all| all.iter().map(package).collect());
    packages.context("cargo's metadata has changed")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn affected_by(file: &str) -> Vec<String> {
        let packages = packages(&Workspace::find(false).unwrap()).unwrap();
        let folders: Vec<_> = packages.keys().cloned().collect();
        let changes = Changes::Files { files: vec![file.to_owned()], packages };
        folders.into_iter().filter(|package| changes.affect(package)).collect()
    }

    #[test]
    fn a_change_affects_its_package_and_those_that_use_it() {
        let affected = affected_by("shared/questions/src/lib.rs");
        for package in ["shared/questions", "relay/server", "bindings/python", "web-peer"] {
            assert!(affected.iter().any(|it| it == package), "{package} is not in {affected:?}");
        }
        for package in ["shared/node", "shared/search", "proofs/simulation"] {
            assert!(!affected.iter().any(|it| it == package), "{package} is in {affected:?}");
        }
    }

    #[test]
    fn a_change_is_in_its_innermost_package() {
        let packages = packages(&Workspace::find(false).unwrap()).unwrap();
        let changes = Changes::Files { files: vec!["xtask/page/src/lib.rs".to_owned()], packages };
        assert_eq!(
            ["xtask/page", "xtask", "relay/server"].map(|it| changes.are_in(it)),
            [true, false, false]
        );
        assert_eq!(changes.package_names(), ["page"]);
    }

    #[test]
    fn documents_affect_only_the_manual() {
        assert_eq!(affected_by("docs/keys.md"), [MANUAL]);
        assert!(affected_by("packaging/Dockerfile").is_empty());
    }
}
