//! Writes the licences of a package's dependencies, which most of them require in every binary copy.
//!
//! cargo-about finds the licence of each crate. It leaves out notices, and the licences of bundled libraries and data, so we add those files.
//! `xtask/notices` has the notices that the crates themselves lack.

use crate::tools;
use crate::workspace::{Step, Workspace, check, printed_by};
use anyhow::{Context as _, ensure};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

pub const FILE: &str = "LICENSE-THIRD-PARTY.txt";
/// Our own licences.
pub const OWN: [&str; 2] = ["LICENSE-APACHE", "LICENSE-MIT"];
/// The packages of the page.
pub const PAGE: &str = "web-*";
/// The packages of the program, which contains the page.
pub const PROGRAM: [&str; 2] = ["wordraft", PAGE];

const SETTINGS: &str = ".cargo/about.toml";
const PREFACE: &str = "wordraft is built with the following software, under these licences and notices.\n\
                       It also contains Rust's standard library (MIT or Apache-2.0).\n";

/// The name of a file with a notice or a licence contains one of these.
const NOTICE_NAMES: [&str; 6] = ["COPYING", "COPYRIGHT", "LICENCE", "LICENSE", "NOTICE", "license-"];

/// Where a crate has its own licences, among which cargo-about chooses.
const USUAL_FILES: [&str; 4] = ["LICENSE", "LICENSE-APACHE", "LICENSE-MIT", "UNLICENSE"];

/// Work that crates contain without its notice.
struct Bundled {
    title: &'static str,
    /// The crates and versions for which the notice was compared with its source.
    crates: &'static [&'static str],
    notice: &'static str,
}

const BUNDLED: [Bundled; 3] = [
    // The sections of ICU 78's `LICENSE` that cover the dictionaries.
    Bundled {
        title: "ICU's dictionaries",
        crates: &["icu_segmenter_data v2.3.0"],
        notice: include_str!("../notices/icu-dictionaries.txt"),
    },
    Bundled {
        title: "Stopwords ISO",
        crates: &["stop-words v0.9.0", "stop-words v0.10.2"],
        notice: include_str!("../notices/stopwords-iso.txt"),
    },
    // From the npm package swagger-ui-dist 5.32.6: `NOTICE`, `swagger-ui-bundle.js.LICENSE.txt` and the comment in `swagger-ui.css`.
    Bundled {
        title: "Swagger UI and its libraries",
        crates: &["utoipa-swagger-ui-vendored v0.2.0"],
        notice: include_str!("../notices/swagger-ui.txt"),
    },
];

/// Each text, with the crates that it belongs to.
type Texts = BTreeMap<String, BTreeSet<String>>;

/// Writes [`FILE`] into `folder`, for these packages of the workspace.
pub fn write(workspace: &Workspace, packages: &[&str], folder: &Path) -> anyhow::Result<()> {
    let texts = texts_of(&report(workspace)?, &dependencies(workspace, packages)?)?;
    let mut sections: Vec<String> = Vec::new();
    for (text, crates) in texts {
        let rule = "=".repeat(80);
        sections.push(format!("\n{rule}\n{}\n{rule}\n\n{text}\n", Vec::from_iter(crates).join("\n")));
    }

    sections.sort();
    let file = folder.join(FILE);
    fs::write(&file, PREFACE.to_owned() + &sections.concat())
        .with_context(|| format!("cannot write {}", file.display()))
}

/// Fails unless the installed package in `folder` has our licences and those of its dependencies.
pub fn check_package(workspace: &Workspace, folder: &Path) -> anyhow::Result<()> {
    check_own(workspace, folder)?;
    let texts = fs::read_to_string(folder.join(FILE)).unwrap_or_default();
    for holder in ["Gene Diaz", "Martin Porter", "Nara Institute of Science", "Unicode, Inc."] {
        ensure!(texts.contains(holder), "{} lacks the notice of {holder} in {FILE}", folder.display());
    }
    Ok(())
}

pub fn check_own(workspace: &Workspace, folder: &Path) -> anyhow::Result<()> {
    for file in OWN {
        let text = fs::read(workspace.root().join(file))?;
        let has_text = fs::read(folder.join(file)).is_ok_and(|found| found == text);
        ensure!(has_text, "{} lacks the text of {file}", folder.display());
    }
    Ok(())
}

/// cargo-about's findings for the whole workspace. They are kept until the dependencies or the settings change.
fn report(workspace: &Workspace) -> anyhow::Result<Value> {
    let report = workspace.target().join("licences.json");
    let kept_inputs = report.with_extension("inputs");
    let inputs =
        [fs::read(workspace.root().join("Cargo.lock"))?, fs::read(workspace.root().join(SETTINGS))?].concat();

    if !fs::read(&kept_inputs).is_ok_and(|kept| kept == inputs) {
        tools::CARGO_ABOUT.ensure(workspace)?;
        let step = Step::begin("Licences", "those of all dependencies");
        // Offline, the result depends only on the crates' own files.
        check(&mut workspace.cargo(&["fetch", "--locked"]))?;
        let mut about = workspace.command("cargo-about");
        about.args(["generate", "--frozen", "--workspace", "--fail", "--format=json", "--config", SETTINGS]);
        check(about.arg("--output-file").arg(&report))?;
        fs::write(kept_inputs, inputs)?;
        step.done();
    }
    Ok(serde_json::from_slice(&fs::read(report)?)?)
}

/// Such as `serde v1.0.0`, for all systems. Those of build scripts count, since they supply data such as the stop lists.
fn dependencies(workspace: &Workspace, packages: &[&str]) -> anyhow::Result<BTreeSet<String>> {
    let mut tree = workspace.cargo(&[
        "tree",
        "--locked",
        "--target=all",
        "--edges=normal,build,no-proc-macro",
        "--prefix=none",
    ]);
    let tree = printed_by(tree.args(packages.iter().flat_map(|package| ["--package", package])))?;

    // Brackets follow our own crates, and those that were listed before.
    Ok(tree.lines().filter(|line| !line.is_empty() && !line.contains('(')).map(str::to_owned).collect())
}

fn texts_of(report: &Value, wanted: &BTreeSet<String>) -> anyhow::Result<Texts> {
    let string =
        |value: &Value| value.as_str().map(str::to_owned).context("cargo-about's report has changed");
    let mut texts = Texts::new();
    let mut add = |text: &str, name| texts.entry(text.trim().replace('\r', "")).or_default().insert(name);
    let mut missing = wanted.clone();

    for licence in report["licenses"].as_array().into_iter().flatten() {
        for user in licence["used_by"].as_array().into_iter().flatten().map(|user| &user["crate"]) {
            let name = format!("{} v{}", string(&user["name"])?, string(&user["version"])?);
            if !wanted.contains(&name) {
                continue;
            }
            missing.remove(&name);
            add(&string(&licence["text"])?, format!("{name} ({})", string(&licence["id"])?));

            // If it has recognised no file, cargo-about gives the licence's template, which lacks the copyright.
            let covered = if licence["source_path"].is_null() { &[][..] } else { &USUAL_FILES };
            let folder = PathBuf::from(string(&user["manifest_path"])?).with_file_name("");
            for path in notices_in(&folder, Path::new(""))? {
                if !covered.iter().any(|file| path.with_extension("").as_os_str().eq_ignore_ascii_case(file))
                {
                    add(
                        &String::from_utf8_lossy(&fs::read(folder.join(&path))?),
                        format!("{name}: {}", path.display()),
                    );
                }
            }
        }
    }

    for Bundled { title, crates, notice } in BUNDLED {
        for name in crates.iter().filter(|name| wanted.contains(**name)) {
            add(notice, format!("{name}: {title}"));
        }
    }
    ensure!(missing.is_empty(), "cargo-about has found no licence for {missing:?}");
    Ok(texts)
}

/// The notices and licences below the folder `inner` of a crate.
fn notices_in(root: &Path, inner: &Path) -> std::io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(root.join(inner))? {
        let entry = entry?;
        let path = inner.join(entry.file_name());
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.file_type()?.is_dir() {
            found.extend(notices_in(root, &path)?);
        } else if NOTICE_NAMES.iter().any(|part| name.contains(part)) {
            found.push(path);
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// The notices for the dependencies of these packages, if no crate had a licence file.
    fn notices_for(packages: &[&str]) -> String {
        let wanted = dependencies(&Workspace::find(false).unwrap(), packages).unwrap();
        let manifest = Path::new(env!("CARGO_MANIFEST_DIR")).join("features/Cargo.toml");
        let users = wanted.iter().map(|name| {
            let (name, version) = name.split_once(" v").unwrap();
            json!({ "crate": { "name": name, "version": version, "manifest_path": manifest } })
        });
        let report = json!({ "licenses": [{ "id": "MIT", "text": "", "used_by": Vec::from_iter(users) }] });
        texts_of(&report, &wanted).unwrap().into_keys().collect()
    }

    #[test]
    fn bundled_work_is_credited_in_the_packages_that_contain_it() {
        let data = ["Google Inc.", "TaBE Project", "Academia", "NAIST", "Brian Eugene Wilson", "Gene Diaz"];
        let swagger_ui = ["SmartBear", "DOMPurify"];

        let program = notices_for(&PROGRAM);
        for holder in data.iter().chain(&swagger_ui) {
            assert!(program.contains(holder), "the program lacks the notice of {holder}");
        }

        let page = notices_for(&[PAGE]);
        assert_eq!(data.map(|holder| page.contains(holder)), [true; 6]);
        assert_eq!(swagger_ui.map(|holder| page.contains(holder)), [false; 2]);
    }

    /// Another version of a crate may bundle other work.
    #[test]
    fn the_notices_are_for_the_versions_in_use() {
        let used = dependencies(&Workspace::find(false).unwrap(), &PROGRAM).unwrap();
        for Bundled { title, crates, .. } in BUNDLED {
            for name in crates {
                assert!(used.contains(*name), "{name} is no longer used: renew the notice of {title}");
            }
        }
    }
}
