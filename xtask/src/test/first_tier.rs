//! The first tier: the checks and tests that need only Rust and Chromium.
//!
//! Tests with processes mostly wait, so the page is built while they run.

use super::changes::Changes;
use super::programs::{self, Program, Programs};
use super::{Run, filters, lints};
use crate::background::{self, Background};
use crate::os::Priority;
use crate::workspace::{Workspace, check};
use crate::{page, test_tools};

/// The packages that only read texts and answer questions. Their changes do not affect how a cluster or a tab behaves.
const TEXT_CODE: [&str; 9] = [
    "bindings",
    "relay/local",
    "relay/wordraft/tests/commands",
    "shared/corpus",
    "shared/measures",
    "shared/questions",
    "shared/search",
    "shared/tables",
    "shared/texts",
];

pub fn run(run: &mut Run, changes: &Changes) -> anyhow::Result<()> {
    let workspace = run.workspace;
    let beyond_texts = changes.without(&TEXT_CODE);
    let affects_cluster = beyond_texts.affect("relay/wordraft");
    let affects_tabs = affects_cluster || beyond_texts.affect("web-peer") || changes.touch(&["web-peer"]);
    if !affects_cluster {
        run.tally.remark("Not affected, and not run: the tests of several servers.".to_owned());
    }
    if !affects_tabs {
        run.tally.remark("Not affected, and not run: the tests in Chromium.".to_owned());
    }

    // This may have to ask, which the build in the background cannot.
    page::ensure_target(workspace)?;
    let find_chromium =
        || run.tally.check("Chromium", "finding it and its driver", || test_tools::chromium(workspace));
    let chromium = affects_tabs.then(find_chromium).flatten();

    // The changed crates are the likeliest to fail. Tests with processes take minutes, so they stay with the others.
    let runs_first = |program: &Program| changes.are_in(&program.package) && !program.starts_processes();
    let mut changed = changes.package_names();
    changed.retain(|package| programs::is_in_first_tier(package));
    if !changed.is_empty() {
        let build = || Programs::build_only(workspace, &changed);
        let programs = run.tally.must("Build, changed", "the tests of the changed packages", build)?;
        run.tally.tests("Changed", &changed.join(", "), programs.regular(workspace, runs_first));
    }

    let programs = run.programs()?;
    run.tally.check("Format", "checking with rustfmt", || lints::format(workspace));
    let mut page = None;
    if chromium.is_some() {
        let build = background::xtask(workspace, &["page", "--dev"])?;
        page = Some(Background::start(workspace, "page-for-tests", build, Priority::Lowest)?);
    }

    let is_affected = |program: &Program| match program.name.as_str() {
        "servers" => affects_cluster,
        // Only the slow seeds ask questions, and no test here runs those.
        _ if ["proofs/lab", "proofs/simulator"].contains(&program.package.as_str()) => {
            beyond_texts.affect(&program.package) && !runs_first(program)
        }
        _ => changes.affect(&program.package) && !runs_first(program),
    };
    native_tests(run, &programs, is_affected);
    if !affects_cluster && changes.affect("relay/server") {
        let why = "questions define routes too";
        run.tally.tests("Released API", why, [programs.matching(workspace, "servers", "released_api::")?]);
    }
    run.tally.check("Filters", "each in docs/testing.md must match a test", || {
        filters::check_manual(workspace, &programs)
    });
    if changes.affect("proofs/simulator") {
        let seeds = ["38", "10", "5", "5", "2"];
        run.tally.check("Simulator", "the saved seeds and 60 others", || simulate(workspace, seeds));
    }

    let has_page = page.is_some_and(|page| run.tally.background("Page", page));
    if let Some(chromium) = chromium.filter(|_| has_page) {
        let tests = programs.ignored(workspace, None).map(|mut tests| {
            tests.envs(chromium.variables()).env_remove("AXE");
            tests
        });
        run.tally.tests("Tabs", "the main paths in real tabs; screenshots in target/screenshots", tests);
    }
    run.tally.tests("Examples", "those in the documentation", Programs::examples(workspace, changes));
    Ok(())
}

fn native_tests(run: &mut Run, programs: &Programs, is_affected: impl Fn(&Program) -> bool) {
    let tests = |processes| {
        let is_affected = &is_affected;
        programs.regular(run.workspace, move |program| {
            is_affected(program) && program.starts_processes() == processes
        })
    };
    let (processes, units) = (tests(true), tests(false));
    for test in programs.for_other_systems(&is_affected) {
        run.tally.remark(format!("Skipped on this system: {test}"));
    }
    run.tally.tests("Processes", "real servers and commands on real sockets", processes);
    run.tally.tests("Units", "functions, protocols and properties", units);
}

/// Runs the simulator that was built with the tests, which has debug assertions.
pub fn simulator(workspace: &Workspace, arguments: &[&str]) -> anyhow::Result<()> {
    check(workspace.command(workspace.target().join("debug/simulator")).args(arguments))
}

/// Runs the saved seeds, and so many others with one relay, with several, with an operator, with tables, and with slow links and disks.
pub fn simulate(
    workspace: &Workspace,
    [one_relay, several_relays, operator, tables, slow]: [&str; 5],
) -> anyhow::Result<()> {
    simulator(workspace, &["--saved", "--seeds", one_relay])?;
    simulator(workspace, &["--several-relays", "--seeds", several_relays])?;
    simulator(workspace, &["--operator", "--seeds", operator])?;
    simulator(workspace, &["--tables", "--seeds", tables])?;
    simulator(workspace, &["--slow", "--seeds", slow])
}
