//! Counts passed, failed and skipped tests, and times each step.

use crate::workspace::{Step, seconds};
use std::io::{BufRead as _, BufReader};
use std::ops::AddAssign;
use std::process::{Command, Stdio};
use std::time::Duration;

/// A step that runs no tests counts as one test.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Counts {
    passed: usize,
    failed: usize,
    skipped: usize,
}

const ONE_PASSED: Counts = Counts { passed: 1, failed: 0, skipped: 0 };
const ONE_FAILED: Counts = Counts { passed: 0, failed: 1, skipped: 0 };
const ONE_SKIPPED: Counts = Counts { passed: 0, failed: 0, skipped: 1 };

impl AddAssign for Counts {
    fn add_assign(&mut self, other: Counts) {
        self.passed += other.passed;
        self.failed += other.failed;
        self.skipped += other.skipped;
    }
}

/// How much of a failed test's output is repeated at the end, since CI systems may keep only the end of a log.
const FAILURE_LINES: usize = 8;
const FAILURE_COLUMNS: usize = 1000;

struct Row {
    title: String,
    counts: Counts,
    duration: Duration,
}

pub struct Tally {
    rows: Vec<Row>,
    /// The first lines of each failed test's output.
    failures: Vec<String>,
}

impl Tally {
    pub fn new() -> Tally {
        Tally { rows: Vec::new(), failures: Vec::new() }
    }

    /// Runs a check that counts as one test. A failure is printed and recorded, but does not stop the run.
    pub fn check<T>(&mut self, title: &str, why: &str, run: impl FnOnce() -> anyhow::Result<T>) -> Option<T> {
        match self.must(title, why, run) {
            Ok(value) => Some(value),
            Err(error) => {
                eprintln!("\nFAILED: {error:#}");
                None
            }
        }
    }

    /// Runs a step that later steps depend on, and returns its error.
    pub fn must<T>(
        &mut self,
        title: &str,
        why: &str,
        run: impl FnOnce() -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let step = Step::begin(title, why);
        let outcome = run();
        self.record(title, if outcome.is_ok() { ONE_PASSED } else { ONE_FAILED }, step);
        outcome
    }

    /// Runs a command that prints `test result:` lines, as libtest and wasm-bindgen-test do.
    pub fn tests(&mut self, title: &str, why: &str, command: Command) {
        let step = Step::begin(title, why);
        let counts = run_tests(command, &mut self.failures).unwrap_or_else(|error| {
            eprintln!("\nFAILED: {error}");
            ONE_FAILED
        });
        self.record(title, counts, step);
    }

    pub fn skip(&mut self, title: &str) {
        eprintln!("\n==> {title}: skipped, because a prerequisite is missing");
        self.rows.push(Row { title: title.to_owned(), counts: ONE_SKIPPED, duration: Duration::ZERO });
    }

    fn record(&mut self, title: &str, counts: Counts, step: Step) {
        self.rows.push(Row { title: title.to_owned(), counts, duration: step.elapsed() });
        step.done();
    }

    pub fn is_green(&self) -> bool {
        self.total().failed == 0
    }

    fn total(&self) -> Counts {
        let mut total = Counts::default();
        self.rows.iter().for_each(|row| total += row.counts);
        total
    }

    /// Prints the failures and the table to standard error, and the totals to standard output.
    pub fn print(&self) {
        self.failures.iter().for_each(|line| eprintln!("{line}"));
        eprintln!("\n{:<28}{:>8}{:>8}{:>8}  time", "step", "passed", "failed", "skipped");
        for Row { title, counts, duration } in &self.rows {
            let time = seconds(*duration);
            eprintln!("{title:<28}{:>8}{:>8}{:>8}  {time}", counts.passed, counts.failed, counts.skipped);
        }
        eprintln!("in {}\n", seconds(self.rows.iter().map(|row| row.duration).sum()));
        let Counts { passed, failed, skipped } = self.total();
        println!("{passed} passed, {failed} failed, {skipped} skipped");
    }
}

fn run_tests(mut command: Command, failures: &mut Vec<String>) -> std::io::Result<Counts> {
    let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn()?;
    let mut counts = Counts::default();
    if let Some(output) = child.stdout.take() {
        let mut wanted = 0;
        // Test output may not be valid UTF-8.
        for line in BufReader::new(output).split(b'\n') {
            let line = String::from_utf8_lossy(&line?).into_owned();
            println!("{line}");
            counts += counts_in(&line).unwrap_or_default();
            wanted = if line.starts_with("---- ") && line.ends_with(" stdout ----") {
                FAILURE_LINES
            } else {
                wanted
            };
            if wanted > 0 {
                wanted -= 1;
                failures.push(line.chars().take(FAILURE_COLUMNS).collect());
            }
        }
    }
    let status = child.wait()?;
    // A runner that crashed prints no result line.
    if !status.success() && counts.failed == 0 {
        counts += ONE_FAILED;
    }
    Ok(counts)
}

/// Parses `test result: ok. 3 passed; 0 failed; 1 ignored; 0 measured; …`.
fn counts_in(line: &str) -> Option<Counts> {
    let (_, numbers) = line.trim().strip_prefix("test result: ")?.split_once(". ")?;
    let number = |what: &str| {
        let part = numbers.split(';').find(|part| part.trim().ends_with(what))?;
        part.split_whitespace().next()?.parse().ok()
    };
    Some(Counts { passed: number(" passed")?, failed: number(" failed")?, skipped: number(" ignored")? })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_are_read_from_the_lines_of_both_runners() {
        let libtest = "test result: FAILED. 12 passed; 3 failed; 2 ignored; 0 measured; 7 filtered out; finished in 0.10s";
        assert_eq!(counts_in(libtest), Some(Counts { passed: 12, failed: 3, skipped: 2 }));
        let wasm = "    test result: ok. 1 passed; 0 failed; 0 ignored; 0 filtered out; finished in 0.01s";
        assert_eq!(counts_in(wasm), Some(ONE_PASSED));
        assert_eq!(counts_in("test words::tests::empty ... ok"), None);
        assert_eq!(counts_in("test result: "), None);
    }

    #[test]
    fn a_runner_that_crashes_without_a_result_counts_as_failed() {
        let mut crash = Command::new("sh");
        crash.args(["-c", "echo 'test result: ok. 2 passed; 0 failed; 0 ignored; 0 measured'; exit 7"]);
        assert_eq!(run_tests(crash, &mut Vec::new()).unwrap(), Counts { passed: 2, failed: 1, skipped: 0 });
    }

    #[test]
    fn the_start_of_a_failed_tests_output_is_kept() {
        let (mut tests, mut failures) = (Command::new("sh"), Vec::new());
        tests.args(["-c", "echo before; echo '---- a::b stdout ----'; seq 100"]);
        run_tests(tests, &mut failures).unwrap();
        assert_eq!(failures.join(","), "---- a::b stdout ----,1,2,3,4,5,6,7");
    }
}
