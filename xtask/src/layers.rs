//! Checks that imports go in one direction where a crate has layers.

use crate::workspace::Workspace;
use std::path::{Path, PathBuf};

/// The files of a layer, without its tests, which may use the whole crate.
fn sources(folder: &Path, layer: &str) -> Vec<(PathBuf, String)> {
    let mut sources = Vec::new();
    let mut pending = vec![folder.join(layer), folder.join(layer).with_extension("rs")];
    while let Some(path) = pending.pop() {
        if path.file_stem().is_some_and(|name| name == "tests") {
            continue;
        }

        if path.is_dir() {
            pending.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
        } else if path.exists() {
            let source = std::fs::read_to_string(&path).unwrap();
            let lines = source.lines().take_while(|line| !line.ends_with("mod tests {"));
            let code = lines.filter(|line| !line.trim_start().starts_with("//")).collect();
            sources.push((path, code));
        }
    }
    sources
}

/// `prefix` is the path of the `folder` in its crate. Only the files named in `others` may be outside the layers.
fn check(folder: &str, prefix: &str, layers: &[&str], others: &[&str]) {
    let folder = Workspace::find(false).unwrap().root().join(folder);
    for entry in folder.read_dir().unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_stem().unwrap().to_str().unwrap();
        assert!(layers.contains(&name) || others.contains(&name), "{name} belongs into a layer");
    }

    for (height, layer) in layers.iter().enumerate() {
        for (path, code) in sources(&folder, layer) {
            // Every path that leaves a layer must name the other one, or this test would miss it.
            let is_root = path.parent() == Some(&folder);
            let leaves_layer = code.contains(if is_root { "super::" } else { "super::super" });
            assert!(!leaves_layer, "{}: begin with {prefix}", path.display());

            for imported in code.split(prefix).skip(1) {
                let is_allowed = layers[..=height].iter().any(|lower| imported.starts_with(lower));
                assert!(is_allowed, "{} imports {imported:.30}", path.display());
            }
        }
    }
}

#[test]
fn no_layer_of_the_page_imports_a_higher_one() {
    check(
        "web-peer/src/page",
        "crate::page::",
        &["browser", "state", "widgets", "charts", "views"],
        &["mod"],
    );
}

#[test]
fn no_layer_of_the_text_readers_imports_a_higher_one() {
    let others = ["lib", "internal", "testing", "tests", "hostile_tests"];
    check("shared/texts/src", "crate::", &["input", "records", "readers", "detection"], &others);
}

#[test]
fn no_question_knows_how_or_where_its_texts_are_stored() {
    let root = Workspace::find(false).unwrap().root().to_owned();
    let forbidden = [
        "storage",
        "rows::",
        "numbering",
        "survey",
        "holder",
        "word_table",
        "wordtable",
        "row_group",
        "rowlist",
    ];
    let is_for_tests = |path: &Path| {
        path.iter().any(|part| ["testing", "testing.rs", "calibration.rs"].iter().any(|it| part == *it))
    };

    let questions = sources(&root.join("shared/questions"), "src");
    assert!(questions.len() > 30);
    for (path, code) in questions.iter().filter(|(path, _)| !is_for_tests(path.strip_prefix(&root).unwrap()))
    {
        let named = forbidden.iter().find(|word| code.to_lowercase().contains(**word));
        assert_eq!(named, None, "{}", path.display());
    }

    for (package, unknown) in
        [("questions", &["rows", "node", "stored"][..]), ("corpus", &["questions", "node", "stored"])]
    {
        let manifest = std::fs::read_to_string(root.join("shared").join(package).join("Cargo.toml")).unwrap();
        let dependencies = manifest.split("[dev-dependencies]").next().unwrap();
        let mut names = dependencies.lines().filter_map(|line| line.split(['.', ' ']).next());
        assert_eq!(names.find(|name| unknown.contains(name)), None, "{package}");
    }
}
