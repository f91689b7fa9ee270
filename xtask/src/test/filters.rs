//! A filter that matches no test is an error. Rust's test runner would report success, as it does after a test has been renamed.

use super::programs::Programs;
use crate::workspace::{Workspace, printed_by, shown};
use anyhow::ensure;
use std::process::{Command, Stdio};

/// Completes a `cargo test` command with the runner's options and filters. This builds the tests, in order to list them.
pub fn add(cargo: &mut Command, options: &[&str], filters: &[&str]) -> anyhow::Result<()> {
    check(cargo.arg("--").args(options).args(filters), filters)
}

/// Fails unless each filter matches one of the tests that the command would run.
pub fn check(tests: &Command, filters: &[&str]) -> anyhow::Result<()> {
    let listed = printed_by(copy_of(tests).arg("--list").stderr(Stdio::inherit()))?;
    for filter in filters {
        let mut names = listed.lines().filter_map(|line| line.strip_suffix(": test"));
        ensure!(
            names.any(|name| name.contains(filter)),
            "the filter \"{filter}\" matches no test in {}",
            shown(tests)
        );
    }
    Ok(())
}

/// Checks the manual's table of longer runs, which has entries such as `servers failover::`.
pub fn check_manual(workspace: &Workspace, programs: &Programs) -> anyhow::Result<()> {
    let manual = std::fs::read_to_string(workspace.root().join("docs/testing.md"))?;
    let mut checked = 0;
    for code in manual.split('`').skip(1).step_by(2) {
        if let Some((program @ ("servers" | "browser"), filter)) = code.split_once(' ') {
            programs.matching(workspace, program, filter)?;
            checked += 1;
        }
    }
    ensure!(checked > 0, "docs/testing.md has no table of longer runs");
    Ok(())
}

fn copy_of(command: &Command) -> Command {
    let mut copy = Command::new(command.get_program());
    copy.args(command.get_args());
    if let Some(folder) = command.get_current_dir() {
        copy.current_dir(folder);
    }
    for (name, value) in command.get_envs() {
        match value {
            Some(value) => copy.env(name, value),
            None => copy.env_remove(name),
        };
    }
    copy
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_filter_must_match_a_test() {
        let tests = Command::new(std::env::current_exe().unwrap());
        check(&tests, &["filters::", "must_match"]).unwrap();

        let error = check(&tests, &["filters::", "cluster::nobody"]).unwrap_err();
        assert!(error.to_string().starts_with("the filter \"cluster::nobody\" matches no test"), "{error}");
    }
}
