//! The manifests switch off what a crate has no use for, to save time. This test fails when a crate begins to use it.

use crate::workspace::{Workspace, printed_by};
use serde_json::Value;
use std::path::Path;

fn packages() -> Vec<Value> {
    let mut cargo = Workspace::find(false).unwrap().cargo(&["metadata", "--no-deps", "--format-version=1"]);
    let metadata: Value = serde_json::from_str(&printed_by(&mut cargo).unwrap()).unwrap();
    metadata["packages"].as_array().unwrap().clone()
}

/// The contents of the files in the package's `src`.
fn sources_of(package: &Value) -> Vec<String> {
    let mut pending = vec![Path::new(package["manifest_path"].as_str().unwrap()).with_file_name("src")];
    let mut sources = Vec::new();
    while let Some(path) = pending.pop() {
        if path.is_dir() {
            pending.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension() == Some("rs".as_ref()) && !path.ends_with(file!()) {
            sources.push(std::fs::read_to_string(path).unwrap());
        }
    }
    sources
}

/// Whether a comment includes a file, or has a block of code that is not marked as text.
fn has_examples(source: &str) -> bool {
    let comments = source
        .lines()
        .map(str::trim)
        .filter_map(|line| line.strip_prefix("///").or(line.strip_prefix("//!")));
    let fences = comments.filter_map(|comment| comment.trim().strip_prefix("```"));
    let mut opening_fences = fences.step_by(2);
    source.contains("doc = include_str!") || opening_fences.any(|language| language != "text")
}

#[test]
fn every_unit_test_and_example_is_run() {
    for package in packages() {
        let name = &package["name"];
        let sources = sources_of(&package);
        let mut targets = package["targets"].as_array().unwrap().clone();
        targets.retain(|target| target["kind"][0] != "test");

        let has_tests = sources.iter().any(|source| source.contains("#[cfg(test)]"));
        assert!(
            !has_tests || targets.iter().any(|target| target["test"] == true),
            "{name} has `test = false`"
        );

        let library = targets.iter().find(|target| target["kind"][0] == "lib");
        let skips_examples = library.is_some_and(|library| library["doctest"] == false);
        let has_examples = sources.iter().any(|source| has_examples(source));
        assert!(!(has_examples && skips_examples), "{name} has examples, and `doctest = false`");

        let manifest = Path::new(package["manifest_path"].as_str().unwrap());
        let readme = std::fs::read_to_string(manifest.with_file_name("README.md")).unwrap_or_default();
        let runs_readme =
            sources.iter().any(|source| source.contains(r#"doc = include_str!("../README.md")"#));
        assert!(
            !readme.contains("```rust") || runs_readme,
            "the examples in the README of {name} are not run"
        );
    }
}
