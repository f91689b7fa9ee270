//! The slow suites: what each needs, what can break it, and how long it takes.

use super::{Run, filters, first_tier, lints, packages, platforms};
use crate::test_tools as install;
use crate::workspace::{Workspace, check};
use crate::{api_clients, bench, compatibility, cross, page, tools, trunk};
use anyhow::ensure;
use std::fmt;
use wasm_build::{Part, WASM_TARGET};

/// The suites that run no code of ours.
pub const STATIC: [&str; 4] = ["lint", "compatibility", "documentation", "dependencies"];

/// The timeout for Wasm tests. The default of 20 s is too short for a busy machine.
const WASM_TEST_SECONDS: &str = "180";
/// The benchmark packages that have tests. Clippy checks the rest, whose dependencies take minutes to build.
const TESTED_BENCHMARKS: [&str; 4] = ["benches", "corpus", "others", "words"];

/// A suite whose tests take longer is split, since a slow machine has only minutes left for it in CI.
const SHARD_MINUTES_MAX: u64 = 2;

pub struct Suite {
    pub name: &'static str,
    /// The files and folders whose changes are most likely to break it.
    pub inputs: &'static [&'static str],
    /// On two cores after the first tier, with its installations and builds, but without its [`Page`].
    minutes: u64,
    install: &'static [fn(&Workspace) -> anyhow::Result<()>],
    steps: Steps,
}

/// The page that tests need in `dist/`. Each can stand in for those before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Page {
    None,
    /// That of the first tier.
    Unoptimised,
    /// The same, with the lab and the static site.
    Whole,
    Released,
}

impl Page {
    /// To build it after the first tier.
    fn minutes(self) -> u64 {
        match self {
            Page::None | Page::Unoptimised => 0,
            Page::Whole => 1,
            Page::Released => 12,
        }
    }

    fn build(self, workspace: &Workspace) -> anyhow::Result<()> {
        match self {
            Page::None => Ok(()),
            Page::Unoptimised => page::build_dev(workspace, &Part::WITHOUT_LAB),
            Page::Whole => {
                page::build_dev(workspace, &Part::ALL)?;
                page::write_site(workspace).map(drop)
            }
            Page::Released => page::build_site(workspace).map(drop),
        }
    }
}

enum Steps {
    /// The ignored tests that name this suite, and what they test.
    Tests(Page, &'static str),
    Other(fn(&mut Run) -> anyhow::Result<()>),
}

pub static SUITES: [Suite; 23] = [
    Suite {
        name: "lint",
        inputs: &[".github", "benches", "bindings", "ruff.toml", "xtask/compatibility"],
        minutes: 6,
        install: &[install::python_tools, install::javascript_tools],
        steps: Steps::Other(lints::all),
    },
    Suite {
        name: "compatibility",
        inputs: &["bindings", "xtask/compatibility"],
        minutes: 1,
        install: &[install::npm],
        steps: Steps::Other(compatibility),
    },
    Suite {
        name: "dependencies",
        inputs: &[".cargo/deny.toml", "Cargo.lock"],
        minutes: 1,
        install: &[|workspace| tools::CARGO_DENY.ensure(workspace)],
        steps: Steps::Other(lints::dependencies),
    },
    Suite {
        name: "documentation",
        inputs: &["bindings", "proofs", "relay", "shared", "web-peer", "xtask"],
        minutes: 2,
        install: &[],
        steps: Steps::Other(lints::documentation),
    },
    Suite {
        name: "simulator",
        inputs: &[
            "proofs/lab",
            "proofs/simulation",
            "proofs/simulator",
            "shared/broker",
            "shared/catalogue",
            "shared/node",
            "shared/raft",
            "shared/rooms",
            "shared/rows",
            "shared/session",
            "shared/store",
            "shared/stored/src/tables",
            "shared/uploads",
        ],
        minutes: 7,
        install: &[],
        steps: Steps::Other(simulator),
    },
    Suite {
        name: "model",
        inputs: &["proofs/model", "shared/broker", "shared/raft"],
        minutes: 4,
        install: &[],
        steps: Steps::Other(model),
    },
    Suite {
        name: "columnar",
        inputs: &[
            "shared/texts/src/readers/columnar",
            "shared/texts/src/readers/columnar.rs",
            "shared/texts/src/input/libzstd.rs",
            "shared/texts/src/records",
            "shared/texts/src/detection/share.rs",
        ],
        minutes: 5,
        install: &[],
        steps: Steps::Other(columnar),
    },
    Suite {
        name: "stems",
        inputs: &["Cargo.lock", "shared/questions/src/forms"],
        minutes: 1,
        install: &[install::snowball_data],
        steps: Steps::Tests(Page::None, "stemmers against Snowball's vocabularies"),
    },
    Suite {
        name: "calibration",
        inputs: &[
            "shared/questions/src/chance",
            "shared/questions/src/changes",
            "shared/questions/src/changes.rs",
            "shared/questions/src/trend",
            "shared/questions/src/trend.rs",
        ],
        minutes: 4,
        install: &[],
        steps: Steps::Other(calibration),
    },
    Suite {
        name: "rounds",
        inputs: &[
            "relay/relay",
            "relay/server",
            "relay/testkit",
            "relay/wordraft",
            "shared/broker",
            "shared/catalogue",
            "shared/node",
            "shared/session",
            "shared/store",
        ],
        minutes: 2,
        install: &[],
        steps: Steps::Tests(Page::None, "long tests with real processes"),
    },
    Suite {
        name: "rooms",
        inputs: &[
            "relay/server/src/room_host",
            "relay/wordraft/tests/servers/kept_rooms",
            "relay/wordraft/tests/servers/row_groups.rs",
            "shared/broker",
            "shared/node/src/data/blocks",
            "shared/rooms",
            "shared/store",
            "shared/stored/src/tables",
            "shared/uploads",
        ],
        minutes: 5,
        install: &[install::network_tools, install::faketime],
        steps: Steps::Tests(Page::None, "kept rooms through failures, mistakes and deletions"),
    },
    Suite {
        name: "operations",
        inputs: &[
            "docs/alerts.yaml",
            "packaging",
            "relay/relay",
            "relay/server",
            "relay/wordraft/tests/servers",
            "shared/api",
        ],
        minutes: 3,
        install: &[chromium, install::network_tools, install::promtool, install::faketime],
        steps: Steps::Tests(Page::Unoptimised, "proxies, certificates, bad networks, clocks and alerts"),
    },
    Suite {
        name: "api",
        inputs: &[
            "relay/server/src/api",
            "relay/server/src/http",
            "relay/wordraft/tests/api_clients",
            "shared/api",
            "shared/questions",
        ],
        minutes: 4,
        install: &[install::schemathesis, api_clients::install],
        steps: Steps::Tests(Page::None, "Schemathesis, and generated clients in Python, TypeScript and R"),
    },
    Suite {
        name: "trunk",
        inputs: &[
            "Trunk.toml",
            "index.html",
            "relay/server/src/http/origin.rs",
            "relay/wordraft/tests/browser/trunk.rs",
            "xtask/page",
            "xtask/src/trunk.rs",
        ],
        minutes: 4,
        install: &[chromium, tools::ensure],
        steps: Steps::Other(trunk),
    },
    Suite {
        name: "wasm",
        inputs: &["proofs/trials", "shared/words", "web-peer"],
        minutes: 7,
        install: &[chromium, tools::wasm_bindgen],
        steps: Steps::Other(wasm),
    },
    Suite {
        name: "released-page",
        inputs: &["Cargo.lock", "index.html", "proofs/lab", "web-peer", "xtask/page", "xtask/wasm-build"],
        minutes: 2,
        install: &[chromium, axe],
        steps: Steps::Tests(Page::Released, "its size, its parts, and the main paths"),
    },
    Suite {
        name: "browser",
        inputs: &["index.html", "proofs/lab", "relay/wordraft/tests/browser", "web-peer", "xtask/page"],
        minutes: 18,
        install: &[chromium, axe],
        steps: Steps::Tests(Page::Whole, "every view and the lab, with accessibility checks"),
    },
    Suite {
        name: "firefox",
        inputs: &[
            "index.html",
            "relay/wordraft/tests/browser/firefox.rs",
            "web-peer/site",
            "web-peer/src/worker",
        ],
        minutes: 2,
        install: &[install::firefox],
        steps: Steps::Tests(Page::Whole, "joining, counting, asking and reloading"),
    },
    Suite {
        name: "packages",
        inputs: &["bindings", "relay/local", "shared/api", "xtask/src/packages.rs"],
        minutes: 10,
        install: &[
            chromium,
            install::maturin,
            install::network_tools,
            install::python_tools,
            install::javascript_tools,
            tools::wasm_bindgen,
        ],
        steps: Steps::Other(packages::test),
    },
    Suite {
        name: "windows",
        inputs: &["Cargo.lock", "relay", "xtask"],
        minutes: 8,
        install: &[|workspace| cross::WINDOWS.install(workspace)],
        steps: Steps::Other(platforms::windows),
    },
    Suite {
        name: "macos",
        inputs: &["Cargo.lock", "relay", "xtask"],
        minutes: 3,
        install: &[|workspace| cross::MACOS.install(workspace)],
        steps: Steps::Other(platforms::macos),
    },
    Suite {
        name: "arm",
        inputs: &["proofs/trials", "shared/words"],
        minutes: 5,
        install: &[|workspace| cross::ARM.install(workspace)],
        steps: Steps::Other(platforms::arm),
    },
    Suite {
        name: "benchmarks",
        inputs: &["benches"],
        minutes: 2,
        install: &[],
        steps: Steps::Other(benchmarks),
    },
];

fn named(name: &str) -> Result<&'static Suite, String> {
    let suite = SUITES.iter().find(|suite| suite.name == name);
    suite.ok_or_else(|| format!("there is no suite \"{name}\"; choose from {}", names(&SUITES)))
}

/// The suites that run ignored tests.
pub fn with_ignored_tests() -> impl Iterator<Item = &'static str> {
    SUITES.iter().filter(|suite| matches!(suite.steps, Steps::Tests(..))).map(|suite| suite.name).chain([
        "calibration",
        "packages",
        "simulator",
        "trunk",
        "windows",
    ])
}

pub fn names<'a>(suites: impl IntoIterator<Item = &'a Suite>) -> String {
    suites.into_iter().map(|suite| suite.name).collect::<Vec<_>>().join(" ")
}

/// Installs what the suites need, and returns those that can run.
pub fn prepare(run: &mut Run, shards: impl Iterator<Item = Shard>) -> Vec<Shard> {
    let Run { workspace, tally, .. } = run;
    let is_ready = |Shard { suite, .. }: &Shard| {
        let install = || suite.install.iter().try_for_each(|install| install(workspace));
        let title = format!("Tools for {}", suite.name);
        suite.install.is_empty() || tally.check(&title, "installing what is missing", install).is_some()
    };
    shards.filter(is_ready).collect()
}

pub fn run_each(run: &mut Run, shards: impl Iterator<Item = Shard>) -> anyhow::Result<()> {
    let mut wanted: Vec<_> = shards.collect();
    for shard in prepare(run, wanted.clone().into_iter()) {
        shard.run(run)?;
        wanted.retain(|other| other.suite.name != shard.suite.name);
    }
    let missing = names(wanted.iter().map(|shard| shard.suite));
    ensure!(missing.is_empty(), "these suites lack their tools, and did not run: {missing}");
    Ok(())
}

impl Suite {
    pub fn shards(&'static self) -> impl Iterator<Item = Shard> {
        let count = match self.steps {
            Steps::Tests(..) => self.minutes.div_ceil(SHARD_MINUTES_MAX) as usize,
            Steps::Other(_) => 1,
        };
        (0..count).map(move |index| Shard { suite: self, index, count })
    }

    pub fn page(&self) -> Page {
        match self.steps {
            Steps::Tests(page, _) => page,
            Steps::Other(_) => Page::None,
        }
    }
}

/// A suite, or an equal share of its tests, such as `browser:2`.
#[derive(Clone, Copy)]
pub struct Shard {
    pub suite: &'static Suite,
    index: usize,
    count: usize,
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.count == 1 {
            f.write_str(self.suite.name)
        } else {
            write!(f, "{}:{}", self.suite.name, self.index + 1)
        }
    }
}

impl Shard {
    pub fn whole(suite: &'static Suite) -> Shard {
        Shard { suite, index: 0, count: 1 }
    }

    pub fn parse(argument: &str) -> Result<Shard, String> {
        let Some((name, number)) = argument.split_once(':') else { return named(argument).map(Shard::whole) };
        let suite = named(name)?;
        let shard = suite.shards().find(|shard| number.parse() == Ok(shard.index + 1));
        shard.ok_or_else(|| {
            format!("the suite {name} has the shards 1 to {}, not \"{number}\"", suite.shards().count())
        })
    }

    /// With its page, unless the one that is `built` will do.
    pub fn minutes(self, built: Page) -> u64 {
        let page = self.suite.page();
        let setup = if page > built { page.minutes() } else { 0 };
        setup + self.suite.minutes.div_ceil(self.count as u64)
    }

    pub fn run(self, run: &mut Run) -> anyhow::Result<()> {
        let (page, what) = match &self.suite.steps {
            Steps::Other(steps) => return steps(run),
            Steps::Tests(page, what) => (page, what),
        };
        let workspace = run.workspace;
        let programs = run.programs()?.shard(self.index, self.count);
        if *page != Page::None {
            run.page = run.page.max(*page);
            let title = if run.page == Page::Released { "Released page" } else { "Page" };
            run.tally.must(title, "unless it is up to date", || run.page.build(workspace))?;
        }

        let mut tests: Vec<_> = programs.ignored(workspace, Some(self.suite.name)).collect();
        if matches!(self.suite.name, "browser" | "released-page") {
            // The main paths again: the first tier has neither axe nor the released page.
            tests.extend(programs.ignored(workspace, None));
            let axe = install::axe(workspace)?;
            for command in &mut tests {
                command.env("AXE", &axe);
            }
        }
        run.tally.tests(&format!("Suite {self}"), what, tests);
        Ok(())
    }
}

fn chromium(workspace: &Workspace) -> anyhow::Result<()> {
    install::chromium(workspace).map(drop)
}

fn axe(workspace: &Workspace) -> anyhow::Result<()> {
    install::axe(workspace).map(drop)
}

fn compatibility(Run { workspace, tally, .. }: &mut Run) -> anyhow::Result<()> {
    let why = "the Python and npm packages offer everything that the last release did";
    tally.check("Compatibility", why, || compatibility::check(workspace));
    Ok(())
}

fn simulator(run: &mut Run) -> anyhow::Result<()> {
    let programs = run.programs()?;
    let Run { workspace, tally, .. } = run;
    tally.tests(
        "Many seeds",
        "the lab's lessons and Raft's mutations",
        programs.ignored(workspace, Some("simulator")),
    );
    tally.check("Simulator, 750 seeds", "every safety invariant is checked", || {
        first_tier::simulate(workspace, ["370", "150", "100", "100", "30"])
    });
    tally.check("Sabotage", "the simulator must detect each injected bug", || {
        first_tier::simulator(workspace, &["--sabotage", "all"])
    });
    Ok(())
}

fn model(Run { workspace, tally, .. }: &mut Run) -> anyhow::Result<()> {
    let tests = workspace.native(&["test", "--test", "consensus", "--test", "relays"]);
    tally.tests("Model checker", "every order of events of small clusters and three relays", [tests]);
    Ok(())
}

fn columnar(Run { workspace, tally, .. }: &mut Run) -> anyhow::Result<()> {
    let cargo = |verb| {
        workspace.cargo(&[
            verb,
            "--locked",
            "--package",
            "wordraft-texts",
            "--features",
            "columnar",
            "--tests",
        ])
    };
    let mut tests = cargo("test");
    filters::add(&mut tests, &[], &["columnar", "packed_text", "unpack"])?;
    tally.tests("Parquet and Arrow", "their readers, which the first tier leaves out", [tests]);
    tally.check("Clippy", "on those readers", || check(cargo("clippy").args(["--", "--deny", "warnings"])));
    Ok(())
}

/// The first tier does not optimise the questions, which would make this several times as slow.
fn calibration(Run { workspace, tally, .. }: &mut Run) -> anyhow::Result<()> {
    let optimised = "--config=profile.test.package.wordraft-questions.opt-level=1";
    let tasks = "--config=profile.test.package.wordraft-corpus.opt-level=1";
    let mut tests =
        workspace.cargo(&["test", "--locked", "--package", "wordraft-questions", "--lib", optimised, tasks]);
    filters::add(&mut tests, &["--ignored", "--nocapture"], &["chance::calibration::"])?;
    tally.tests("Calibration", "how often trends and changes claim something in noise", [tests]);
    Ok(())
}

fn trunk(run: &mut Run) -> anyhow::Result<()> {
    let programs = run.programs()?;
    let Run { workspace, tally, .. } = run;
    tally.must("Trunk", "it must produce the same files", || trunk::compare(workspace))?;

    let mut tests: Vec<_> = programs.ignored(workspace, Some("trunk")).collect();
    for command in &mut tests {
        trunk::prepare(workspace, command)?;
    }
    tally.tests("Trunk's server", "two tabs join a relay through it", tests);
    Ok(())
}

fn wasm(Run { workspace, tally, .. }: &mut Run) -> anyhow::Result<()> {
    let arguments = ["test", "--locked", "--lib", "--package", "web-peer", "--target", WASM_TARGET];
    page::ensure_target(workspace)?;
    let mut tests = workspace.cargo(&arguments);
    tests.envs(install::chromium(workspace)?.variables()).env("WASM_BINDGEN_TEST_TIMEOUT", WASM_TEST_SECONDS);
    tally.tests("Wasm tests", "in a headless Chromium", [tests]);
    Ok(())
}

fn benchmarks(run: &mut Run) -> anyhow::Result<()> {
    run.programs()?;
    let mut tests = bench::cargo(run.workspace, "test");
    tests.args(TESTED_BENCHMARKS.iter().flat_map(|package| ["--package", package]));
    run.tally.tests("Benchmarks", "testing that they work, without measuring", [tests]);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_input_exists() {
        let workspace = Workspace::find(false).unwrap();
        for input in SUITES.iter().flat_map(|suite| suite.inputs) {
            assert!(workspace.root().join(input).exists(), "{input}");
        }
    }

    #[test]
    fn ci_and_the_manual_name_the_suites() {
        let read = |file| std::fs::read_to_string(Workspace::find(false).unwrap().root().join(file)).unwrap();
        let workflow = read(".github/workflows/test.yml");
        for shard in SUITES.iter().flat_map(Suite::shards) {
            assert!(workflow.contains(&format!(" - {shard}\n")), "the workflow has no job for {shard}");
        }

        let manual = read("docs/testing.md");
        for Suite { name, minutes, .. } in &SUITES {
            assert!(
                manual.contains(&format!("\n| `{name}` | {minutes} |")),
                "{name} takes {minutes} minutes"
            );
        }
    }
}
