//! Compares the Python and npm packages with the listings of the last release in `xtask/compatibility`, and records a new release.
//!
//! The commands, their answers and the HTTP API are compared by ordinary tests, whose names contain [`TESTS`].

mod listing;

use crate::test::filters;
use crate::workspace::{self, Workspace, note, output_of, printed_by};
use anyhow::{Error, ensure};
use listing::Listing;
use std::path::PathBuf;

const TESTS: &str = "of_the_last_release_are_kept";

/// Fails if the Python package or the npm package no longer offers what the last release did.
pub fn check(workspace: &Workspace) -> anyhow::Result<()> {
    let results = [python(workspace, None), javascript(workspace, None)];
    let errors: Vec<String> =
        results.into_iter().filter_map(Result::err).map(|it| format!("{it:#}")).collect();
    ensure!(errors.is_empty(), "{}", errors.join("\n\n"));
    Ok(())
}

/// Fails unless the product's code is that of `commit`. The tests may be newer.
pub fn ensure_checked_out(workspace: &Workspace, commit: &str) -> anyhow::Result<()> {
    let mut diff = workspace.command("git");
    diff.args(["diff", "--quiet", commit, "--", "shared", "relay", "bindings"]);
    diff.args([":!*/tests/*", ":!relay/testkit"]);
    ensure!(
        output_of(&mut diff).is_some(),
        "the source code is not that of {commit}: check that commit out, and try again"
    );
    Ok(())
}

/// Replaces all listings with those of `commit`, which must be checked out, and must not break the previous release.
pub fn record(workspace: &Workspace, commit: &str) -> anyhow::Result<()> {
    ensure_checked_out(workspace, commit)?;
    let mut tests = workspace.native(&["test", "--bins", "--test", "servers", "--test", "commands"]);
    filters::add(&mut tests, &[], &[TESTS])?;
    workspace::check(tests.env(listing::RECORD, commit))?;
    python(workspace, Some(commit))?;
    javascript(workspace, Some(commit))?;
    note("the listings are in xtask/compatibility");
    Ok(())
}

fn file(workspace: &Workspace, name: &str) -> PathBuf {
    workspace.root().join("xtask/compatibility").join(name)
}

fn python(workspace: &Workspace, commit: Option<&str>) -> anyhow::Result<()> {
    let mut python = crate::test_tools::python(workspace);
    python.arg("-B").arg(file(workspace, "exports.py")).env("PYTHONPATH", "bindings/python");
    Listing::parse(&printed_by(&mut python)?)
        .guard(&file(workspace, "python.txt"), commit)
        .map_err(Error::msg)
}

fn javascript(workspace: &Workspace, commit: Option<&str>) -> anyhow::Result<()> {
    let mut node = workspace.command("node");
    node.arg(file(workspace, "exports.mjs")).arg("bindings/javascript");
    node.arg(workspace.emptied("compatibility/javascript")?);
    Listing::parse(&printed_by(&mut node)?)
        .guard(&file(workspace, "javascript.txt"), commit)
        .map_err(Error::msg)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removals_and_new_restrictions_are_breaks() {
        let released = Listing::parse("# A comment.\nget\n  ! requires KEY\n  --stale\nls\n  --all\n");
        for (today, expected) in [
            ("ls\n  --all\nget\n  --stale\n  --new\nput\n  ! requires KEY", &[][..]),
            ("get\n  ! requires KEY\nls\n  --all", &["removed or changed: get --stale"]),
            ("get\n  --stale", &["removed or changed: ls"]),
            ("get\n  --stale\nls\n  --all\n  ! requires DIR", &["new restriction: ls requires DIR"]),
        ] {
            assert_eq!(Listing::parse(today).breaks(&released), expected, "{today}");
        }
    }
}
