//! `cargo xtask test`: the first tier, the part of it that a change can affect, or slow suites.
//!
//! The run continues after a failed check or test. It stops after a failed build, since later steps would repeat the error.

mod changes;
mod costs;
pub mod filters;
mod first_tier;
pub mod lints;
mod packages;
mod platforms;
mod programs;
mod suites;
mod tally;
mod turns;

use crate::workspace::{Workspace, check};
use crate::{page, test_tools};
use changes::Changes;
use programs::Programs;
use std::process::ExitCode;
use std::time::Duration;
use suites::{SUITES, Shard};
use tally::Tally;

/// The manual's pictures in `target/screenshots`. In `docs`, their names have no prefix.
const SCREENSHOTS: [&str; 6] = [
    "readme-answer.png",
    "readme-election.png",
    "manual-texts.png",
    "manual-concordance.png",
    "manual-invite.png",
    "manual-lab.png",
];

pub enum Selection {
    FirstTier,
    /// The first tier, then every slow suite.
    All,
    /// The tests that the changes since this commit can affect.
    Changed(String),
    Suites(Vec<Shard>),
    /// The slow suites whose turn it is in CI.
    Turn(turns::Start),
    /// Everything that runs no code.
    Static,
}

impl Selection {
    pub fn parse(arguments: &[String]) -> Result<Selection, String> {
        let mut arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
        Ok(match arguments[..] {
            [] => Selection::FirstTier,
            ["--all"] => Selection::All,
            ["--changed"] => Selection::Changed("HEAD".to_owned()),
            ["--changed", commit] if !commit.starts_with('-') => Selection::Changed(commit.to_owned()),
            ["--turn" | "--recent", "--elapsed", seconds] | ["--turn", "--elapsed", seconds, "--warm"] => {
                let seconds =
                    seconds.parse().map_err(|_| format!("--elapsed takes seconds, not \"{seconds}\""))?;
                Selection::Turn(turns::Start {
                    elapsed: Duration::from_secs(seconds),
                    is_warm: arguments.contains(&"--warm"),
                })
            }
            _ if arguments.iter().any(|argument| argument.starts_with('-')) => {
                return Err(format!("test does not take \"{}\"", arguments.join(" ")));
            }
            _ => {
                // The whole suite tests the page that users get. Only its shards save the time to build that.
                if arguments.contains(&"browser") {
                    arguments.retain(|name| *name != "released-page");
                    arguments.insert(0, "released-page");
                }
                Selection::Suites(arguments.into_iter().map(Shard::parse).collect::<Result<_, _>>()?)
            }
        })
    }
}

/// One call of `cargo xtask test`.
pub struct Run<'a> {
    workspace: &'a Workspace,
    tally: Tally,
    programs: Option<Programs>,
    /// Once a suite has built the released page, the later ones use it too.
    page: suites::Page,
}

impl Run<'_> {
    /// Builds the test programs, once.
    fn programs(&mut self) -> anyhow::Result<Programs> {
        if let Some(programs) = &self.programs {
            return Ok(programs.clone());
        }

        let programs =
            self.tally.must("Build", "the program and its tests", || Programs::build(self.workspace))?;
        Ok(self.programs.insert(programs).clone())
    }
}

pub fn test(workspace: &Workspace, selection: &Selection) -> ExitCode {
    let mut run = Run { workspace, tally: Tally::new(), programs: None, page: suites::Page::None };
    if let Err(error) = run_selection(&mut run, selection) {
        run.tally.abort(&error);
    }
    run.tally.print();
    if run.tally.is_green() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn run_selection(run: &mut Run, selection: &Selection) -> anyhow::Result<()> {
    match selection {
        Selection::FirstTier => {
            run.tally
                .remark(format!("Not run: {}. `cargo xtask test --all` adds them.", suites::names(&SUITES)));
            first_tier::run(run, &Changes::Everything)
        }
        Selection::All => {
            // Any questions come first, so that the rest can run unattended.
            let suites = suites::prepare(run, SUITES.iter().map(Shard::whole));
            first_tier::run(run, &Changes::Everything)?;
            suites.into_iter().try_for_each(|suite| suite.run(run))
        }
        Selection::Changed(commit) => {
            let changes = Changes::since(run.workspace, commit)?;
            let affected: Vec<_> = SUITES.iter().filter(|suite| changes.touch(suite.inputs)).collect();
            if !affected.is_empty() {
                run.tally.remark(format!(
                    "Slow suites that it can affect: cargo xtask test {}",
                    suites::names(affected)
                ));
            }
            first_tier::run(run, &changes)?;
            lints::rust(run);
            Ok(())
        }
        Selection::Suites(suites) => suites::run_each(run, suites.iter().copied()),
        Selection::Turn(start) => turns::run(run, *start),
        Selection::Static => {
            run.tally.check("Format", "checking with rustfmt", || lints::format(run.workspace));
            suites::run_each(
                run,
                SUITES.iter().filter(|suite| suites::STATIC.contains(&suite.name)).map(Shard::whole),
            )
        }
    }
}

/// Follows the README and the manual in Chromium, and copies the pictures that the tests take into `docs`.
pub fn screenshots(workspace: &Workspace) -> anyhow::Result<()> {
    let chromium = test_tools::chromium(workspace)?;
    page::build_dev(workspace, &wasm_build::Part::ALL)?;
    let mut test = workspace.native(&["test", "--test", "browser"]);
    filters::add(&mut test, &["--ignored", "--test-threads=1"], &["readme::", "manual::"])?;
    check(test.envs(chromium.variables()))?;
    for taken in SCREENSHOTS {
        let (_test, kept) = taken.split_once('-').expect("each has a prefix");
        std::fs::copy(
            workspace.target().join("screenshots").join(taken),
            workspace.root().join("docs").join(kept),
        )?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_whole_browser_suite_includes_the_released_page() {
        for (argument, first) in [("browser", "released-page"), ("browser:2", "browser:2")] {
            let selection = Selection::parse(&[argument.to_owned()]);
            assert!(matches!(selection, Ok(Selection::Suites(shards)) if shards[0].to_string() == first));
        }
    }

    #[test]
    fn no_argument_is_ignored() {
        let error =
            |line: &str| Selection::parse(&line.split(' ').map(str::to_owned).collect::<Vec<_>>()).err();
        assert_eq!(error("browser model"), None);
        assert_eq!(error("browser:7"), None);
        assert!(error("browser:99").unwrap().starts_with("the suite browser has the shards 1 to "));
        assert_eq!(error("--changed HEAD~2"), None);
        assert_eq!(error("--all browser").unwrap(), "test does not take \"--all browser\"");
        assert_eq!(error("--changed --all").unwrap(), "test does not take \"--changed --all\"");
        assert!(
            error("model brwser").unwrap().starts_with("there is no suite \"brwser\"; choose from lint ")
        );
    }
}
