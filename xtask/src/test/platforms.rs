//! The suites for the systems that CI does not run on.

use super::lints::DENY_WARNINGS;
use super::programs::SLOW_PACKAGES;
use super::{Run, filters};
use crate::cross::{self, ARM, MACOS, Target, WINDOWS};
use crate::workspace::{NATIVE, Workspace, check};
use std::process::Command;

pub fn windows(run: &mut Run) -> anyhow::Result<()> {
    let programs = run.programs()?;
    let Run { workspace, tally, .. } = run;
    tally.check("Clippy, Windows", "the program, xtask and all tests", || clippy(workspace, WINDOWS));
    tally.must("Program for Windows", "with MinGW", || {
        check(WINDOWS.cargo(workspace, "build").args(NATIVE).args(["--bin", "wordraft"]))
    })?;
    let program = workspace.target().join(WINDOWS.0).join("debug").join(WINDOWS.program_name());
    let with_wine = |mut tests: Command| {
        tests.envs(cross::wine(workspace)).env("WINDOWS_PROGRAM", &program);
        tests
    };
    let tests = programs.ignored(workspace, Some("windows")).map(with_wine);
    tally.tests("Under Wine", "the same tables, and a Windows node in a Linux cluster", tests);
    Ok(())
}

pub fn arm(Run { workspace, tally, .. }: &mut Run) -> anyhow::Result<()> {
    let mut tests = ARM.cargo(workspace, "test");
    tests.args([
        "--locked",
        "--lib",
        "--package",
        "wordraft-words",
        "--package",
        "trials",
        "--profile",
        "dev",
    ]);
    filters::add(&mut tests, &[], &["engine::", "random_texts_have_one_table_each"])?;
    tally.tests("ARM64", "the NEON engine must give the digests of x86-64", [tests]);
    Ok(())
}

pub fn macos(Run { workspace, tally, .. }: &mut Run) -> anyhow::Result<()> {
    tally.check("Clippy, macOS", "linking would need Apple's SDK", || clippy(workspace, MACOS));
    Ok(())
}

fn clippy(workspace: &Workspace, target: Target) -> anyhow::Result<()> {
    check(
        target
            .cargo(workspace, "clippy")
            .args(NATIVE)
            .args(SLOW_PACKAGES)
            .arg("--all-targets")
            .args(DENY_WARNINGS),
    )
}
