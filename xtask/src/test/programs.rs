//! The compiled test programs, and which of their tests belong to which suite.
//!
//! A test that needs more than Rust is ignored, and its reason ends with the command that runs it:
//! `#[ignore = "needs Firefox: cargo xtask test firefox"]`. That is the only place that assigns it to a suite.
//! A test that cannot run on this system is ignored too, with a reason that starts with "needs Linux" or "needs Unix".
//!
//! We start the programs ourselves, because cargo would wait for the builds that run meanwhile.

use super::changes::Changes;
use super::{costs, filters, suites};
use crate::workspace::{Workspace, printed_by};
use anyhow::{Context as _, ensure};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Packages whose dependencies are slow to build. The suites `model` and `packages` test them, through their `tests` folders only.
pub const SLOW_PACKAGES: [&str; 3] =
    ["--exclude=model", "--exclude=wordraft-python", "--exclude=wordraft-javascript"];
const BUILD: [&str; 4] = ["test", "--no-run", "--tests", "--message-format=json-render-diagnostics"];
const COMMAND: &str = "cargo xtask test";
/// More threads than a small machine has cores, because tests with processes mostly wait.
const PROCESS_THREADS: &str = "4";

#[derive(Clone)]
pub struct Programs(Vec<Program>);

#[derive(Clone)]
pub struct Program {
    /// The package's folder, relative to the root.
    pub package: String,
    pub name: String,
    is_integration_test: bool,
    has_tests: bool,
    path: PathBuf,
    /// The ignored tests that a suite runs, by its name. `None` is the first tier.
    suites: BTreeMap<Option<&'static str>, Vec<String>>,
    /// The tests that need another system, each with its reason.
    for_other_systems: Vec<String>,
}

impl Programs {
    pub fn build(workspace: &Workspace) -> anyhow::Result<Programs> {
        let Programs(programs) = Programs::built_by(workspace, workspace.native(&BUILD).args(SLOW_PACKAGES))?;
        for suite in suites::with_ignored_tests().map(Some).chain([None]) {
            let has_tests = programs.iter().any(|program| program.suites.contains_key(&suite));
            ensure!(has_tests, "no ignored test names `{COMMAND} {}`", suite.unwrap_or_default());
        }
        Ok(Programs(programs))
    }

    /// Only the tests of these packages. In a full build, cargo would put them off until it has compiled the packages' dependents.
    pub fn build_only(workspace: &Workspace, packages: &[&str]) -> anyhow::Result<Programs> {
        Programs::built_by(workspace, workspace.cargo(&BUILD).args(selection_of(packages)))
    }

    fn built_by(workspace: &Workspace, cargo: &mut Command) -> anyhow::Result<Programs> {
        let output = cargo.stderr(Stdio::inherit()).output().context("cannot start cargo")?;
        ensure!(output.status.success(), "cargo ended with {}", output.status);

        let mut programs = Vec::new();
        for line in String::from_utf8_lossy(&output.stdout).lines() {
            let message: Value = serde_json::from_str(line).unwrap_or_default();
            if message["profile"]["test"] == true {
                programs.push(Program::read(workspace, &message)?);
            }
        }

        programs.sort_by(|one, other| (&one.package, &one.name).cmp(&(&other.package, &other.name)));
        Ok(Programs(programs))
    }

    pub fn regular(&self, workspace: &Workspace, is_wanted: impl Fn(&Program) -> bool) -> Vec<Command> {
        self.0
            .iter()
            .filter(|program| program.has_tests && is_wanted(program))
            .map(|program| program.regular(workspace))
            .collect()
    }

    /// The names of the tests that need another system, each with its program and its reason.
    pub fn for_other_systems(&self, is_wanted: impl Fn(&Program) -> bool) -> impl Iterator<Item = String> {
        self.0.iter().filter(move |program| is_wanted(program)).flat_map(|program| {
            program.for_other_systems.iter().map(|test| format!("{}::{test}", program.name))
        })
    }

    /// The tests of one program whose names contain `filter`.
    pub fn matching(&self, workspace: &Workspace, name: &str, filter: &str) -> anyhow::Result<Command> {
        let program = self.0.iter().find(|program| program.name == name);
        let mut command =
            program.with_context(|| format!("there is no test program {name}"))?.command(workspace);
        filters::check(command.arg(filter), &[filter])?;
        Ok(command)
    }

    /// Keeps every `count`th ignored test, beginning with the one at `index`.
    pub fn shard(mut self, index: usize, count: usize) -> Programs {
        for program in &mut self.0 {
            for tests in program.suites.values_mut() {
                *tests = tests.drain(..).skip(index).step_by(count).collect();
            }
            // Without names, a program would run all its ignored tests.
            program.suites.retain(|_, tests| !tests.is_empty());
        }
        self
    }

    /// The ignored tests of a slow suite, or of the first tier.
    pub fn ignored(
        &self,
        workspace: &Workspace,
        suite: Option<&'static str>,
    ) -> impl Iterator<Item = Command> {
        self.0.iter().filter_map(move |program| {
            let mut command = program.command(workspace);
            command.args(["--exact", "--ignored"]).args(program.suites.get(&suite)?);
            Some(command)
        })
    }

    /// The examples in the documentation of the affected packages.
    pub fn examples(workspace: &Workspace, changes: &Changes) -> Option<Command> {
        let mut cargo = workspace.native(&["test", "--doc", "--no-fail-fast", "--quiet"]);
        cargo.args(SLOW_PACKAGES);
        changes.touch(&["bindings/shared", "proofs", "relay", "shared"]).then_some(cargo)
    }
}

impl Program {
    fn read(workspace: &Workspace, built: &Value) -> anyhow::Result<Program> {
        let text = |value: &Value| value.as_str().map(str::to_owned).context("cargo's messages have changed");
        let mut program = Program {
            package: super::changes::folder_of(workspace, Path::new(&text(&built["manifest_path"])?)),
            name: text(&built["target"]["name"])?,
            is_integration_test: built["target"]["kind"][0] == "test",
            has_tests: false,
            path: text(&built["executable"])?.into(),
            suites: BTreeMap::new(),
            for_other_systems: Vec::new(),
        };
        let listed = printed_by(workspace.command(&program.path).args(["--list", "--ignored"]))?;
        program.has_tests = printed_by(workspace.command(&program.path).arg("--list"))?.contains(": test");
        let names: Vec<_> = listed.lines().filter_map(|line| line.strip_suffix(": test")).collect();
        if !names.is_empty() {
            // The list has no reasons. Asking for ignored tests by name prints them, and runs nothing.
            let mut reasons = workspace.command(&program.path);
            reasons.args(["--format=pretty", "--color=never", "--exact"]).args(names);
            let reasons = printed_by(&mut reasons)?;
            program.suites = suites_in(&reasons)?;
            // Shards need the same order in every run.
            program.suites.values_mut().for_each(|tests| tests.sort());
            program.for_other_systems = for_other_systems_in(&reasons);
        }
        Ok(program)
    }

    /// The tests that `cargo test` would run. Those that are only run by hand are reported as skipped.
    fn regular(&self, workspace: &Workspace) -> Command {
        let mut command = self.command(workspace);
        command.arg("--exact").args(self.suites.values().flatten().flat_map(|name| ["--skip", name]));
        command
    }

    pub fn starts_processes(&self) -> bool {
        self.package == "relay/wordraft" && self.is_integration_test
    }

    fn command(&self, workspace: &Workspace) -> Command {
        let folder = workspace.root().join(&self.package);
        let mut command = workspace.command(&self.path);
        command.current_dir(&folder).env("CARGO_MANIFEST_DIR", folder);
        if self.starts_processes() {
            command.env("CARGO_BIN_EXE_wordraft", workspace.program());
            command.args(["--test-threads", if self.name == "browser" { "1" } else { PROCESS_THREADS }]);
        }
        costs::report_times(&mut command);
        command
    }
}

/// Whether the first tier builds this package's tests.
pub fn is_in_first_tier(package: &str) -> bool {
    !package.starts_with("web-") && !SLOW_PACKAGES.contains(&format!("--exclude={package}").as_str())
}

/// Selects these packages, with the features that [`Workspace::native`] gives them.
fn selection_of<'a>(packages: &[&'a str]) -> Vec<&'a str> {
    let mut arguments = vec!["--locked", "--no-default-features", "--package", "features"];
    arguments.extend(packages.iter().flat_map(|package| ["--package", package]));
    arguments
}

/// Parses lines such as `test a::b ... ignored, needs Firefox: cargo xtask test firefox`.
fn ignored_in(output: &str) -> impl Iterator<Item = (&str, &str)> {
    output.lines().filter_map(|line| line.strip_prefix("test ")?.split_once(" ... ignored, "))
}

fn for_other_systems_in(output: &str) -> Vec<String> {
    let names_system = |reason: &str| reason.starts_with("needs Linux") || reason.starts_with("needs Unix");
    ignored_in(output)
        .filter(|(_, reason)| names_system(reason) && !reason.contains(COMMAND))
        .map(|(name, reason)| format!("{name} ({reason})"))
        .collect()
}

fn suites_in(output: &str) -> anyhow::Result<BTreeMap<Option<&'static str>, Vec<String>>> {
    let mut found = BTreeMap::<_, Vec<_>>::new();
    for (name, reason) in ignored_in(output) {
        let Some((_, suite)) = reason.split_once(COMMAND) else { continue };
        let known = |suite| {
            let known = suites::with_ignored_tests().find(|known| *known == suite);
            known.with_context(|| format!("the test {name}: no suite \"{suite}\" runs ignored tests"))
        };
        let suite = Some(suite.trim()).filter(|suite| !suite.is_empty()).map(known).transpose()?;
        found.entry(suite).or_default().push(name.to_owned());
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn the_reason_of_an_ignored_test_names_its_suite() {
        let output = "running 4 tests\n\
                      test a::one ... ignored, needs Chromium: cargo xtask test\n\
                      test a::two ... ignored, needs Firefox: cargo xtask test firefox\n\
                      test a::three ... ignored, it makes a store: cargo xtask store COMMIT\n\
                      test a::four ... ignored\n";
        let expected = [(None, vec!["a::one".to_owned()]), (Some("firefox"), vec!["a::two".to_owned()])];
        assert_eq!(suites_in(output).unwrap(), expected.into());
    }

    #[test]
    fn tests_for_other_systems_are_named() {
        let output = "test a::one ... ignored, needs Chromium: cargo xtask test\n\
                      test a::two ... ignored, needs Linux: /proc\n\
                      test a::three ... ignored, needs Unix signals\n";
        assert_eq!(
            for_other_systems_in(output),
            ["a::two (needs Linux: /proc)", "a::three (needs Unix signals)"]
        );
    }

    #[test]
    fn a_test_that_no_suite_would_run_is_an_error() {
        for suite in ["frefox", "lint"] {
            let error =
                suites_in(&format!("test a::b ... ignored, slow: cargo xtask test {suite}")).unwrap_err();
            assert!(error.to_string().starts_with("the test a::b: "), "{error}");
        }
    }

    #[test]
    fn each_test_is_in_exactly_one_shard() {
        let programs = Programs(vec![Program {
            package: String::new(),
            name: String::new(),
            is_integration_test: true,
            has_tests: true,
            path: PathBuf::new(),
            suites: [(None, ["a", "b", "c"].map(String::from).to_vec())].into(),
            for_other_systems: Vec::new(),
        }]);
        let tests =
            |index, count| Some(programs.clone().shard(index, count).0[0].suites.get(&None)?.concat());
        assert_eq!([tests(0, 2).unwrap(), tests(1, 2).unwrap()], ["ac", "b"]);
        assert_eq!(tests(3, 4), None);
    }

    /// A dependency with other features is compiled again, and so is everything that uses it.
    #[test]
    fn the_program_and_the_tests_share_their_dependencies() {
        let workspace = Workspace::find(false).unwrap();
        let features = |edges| {
            let mut tree = workspace.native(&["tree", "--prefix=none", "--format={p} {f}", "--edges", edges]);
            let tree = printed_by(tree.args(SLOW_PACKAGES)).unwrap().replace(" (*)", "");
            // Our own crates have a path in brackets.
            let is_ours = |line: &str| line.split('(').skip(1).any(|rest| Path::new(rest).is_absolute());
            tree.lines().filter(|line| !is_ours(line)).map(str::to_owned).collect::<Vec<_>>()
        };
        let of_tests = features("normal,build,dev");
        let mut changed = features("normal,build");
        changed.retain(|line| !of_tests.contains(line));
        assert!(
            changed.is_empty(),
            "add the dev-dependency that changes them to relay/testkit: {changed:#?}"
        );
    }

    #[test]
    fn the_tests_of_a_changed_package_share_their_crates_with_the_full_build() {
        let workspace = Workspace::find(false).unwrap();
        let crates = |cargo: &mut Command| -> BTreeSet<String> {
            let tree = printed_by(cargo.args(["--prefix=none", "--format={p} {f}"])).unwrap();
            tree.replace(" (*)", "").lines().map(str::to_owned).collect()
        };

        let whole = crates(workspace.native(&["tree"]).args(SLOW_PACKAGES));
        let alone = crates(workspace.cargo(&["tree"]).args(selection_of(&[])));
        let changed = &alone - &whole;
        assert!(changed.is_empty(), "xtask/features needs the packages that add features to {changed:#?}");
    }
}
