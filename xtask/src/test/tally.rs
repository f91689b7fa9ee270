//! Counts passed, failed and skipped tests, and times each step.

use super::costs::Costs;
use crate::apt::Declined;
use crate::background::Background;
use crate::os;
use crate::workspace::{Step, seconds};
use std::io::{BufRead as _, BufReader};
use std::ops::AddAssign;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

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

/// A test that passes more quickly is not listed.
const NOTABLE_TIME: Duration = Duration::from_secs(1);

struct Row {
    title: String,
    counts: Counts,
    duration: Duration,
}

pub struct Tally {
    started: Instant,
    rows: Vec<Row>,
    /// The first lines of each failed test's output.
    failures: Vec<String>,
    /// What did not run, and why.
    remarks: Vec<String>,
    costs: Costs,
}

impl Tally {
    pub fn new() -> Tally {
        Tally {
            started: Instant::now(),
            rows: Vec::new(),
            failures: Vec::new(),
            remarks: Vec::new(),
            costs: Costs::default(),
        }
    }

    /// Runs a check that counts as one test. A failure is printed and recorded, but does not stop the run.
    pub fn check<T>(&mut self, title: &str, why: &str, run: impl FnOnce() -> anyhow::Result<T>) -> Option<T> {
        let step = Step::begin(title, why);
        let outcome = run();
        match &outcome {
            Ok(_) => self.record(title, ONE_PASSED, step.elapsed()),
            Err(error) if error.is::<Declined>() => self.skip(title, &format!("{error:#}")),
            Err(error) => self.fail(title, error, step.elapsed()),
        }
        step.done();
        outcome.ok()
    }

    /// Runs a step that later steps depend on.
    pub fn must<T>(
        &mut self,
        title: &str,
        why: &str,
        run: impl FnOnce() -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        self.check(title, why, run).ok_or_else(|| anyhow::anyhow!("the steps after \"{title}\" did not run"))
    }

    /// Waits for a step that has run alongside others, and returns whether it succeeded.
    pub fn background(&mut self, title: &str, running: Background) -> bool {
        let step = Step::begin(title, "waiting for it; it has run alongside the steps above");
        let (title, outcome) = (format!("{title}, alongside"), running.finish());
        match &outcome {
            Ok(duration) => self.record(&title, ONE_PASSED, *duration),
            Err(error) => self.fail(&title, error, step.elapsed()),
        }
        step.done();
        outcome.is_ok()
    }

    /// Runs commands that print `test result:` lines, as libtest and wasm-bindgen-test do.
    pub fn tests(&mut self, title: &str, why: &str, commands: impl IntoIterator<Item = Command>) {
        let mut commands = commands.into_iter().peekable();
        if commands.peek().is_none() {
            return;
        }
        let (step, mut counts) = (Step::begin(title, why), Counts::default());
        for command in commands {
            let program = name_of(&command).unwrap_or_else(|| title.to_owned());
            eprintln!("    {program}");
            let result = self.run_tests(&program, command).unwrap_or_else(|error| {
                eprintln!("\nFAILED: {error}");
                ONE_FAILED
            });
            if result.failed > 0 {
                self.failures.push(format!("FAILED: {title}: {} in {program}", result.failed));
            }
            counts += result;
        }
        if counts.passed + counts.failed == 0 {
            self.fail(title, &anyhow::anyhow!("no test has run"), step.elapsed());
        } else {
            self.record(title, counts, step.elapsed());
        }
        step.done();
    }

    fn run_tests(&mut self, program: &str, mut command: Command) -> std::io::Result<Counts> {
        let started = Instant::now();
        let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn()?;
        let mut counts = Counts::default();
        if let Some(output) = child.stdout.take() {
            let mut wanted = 0;
            // Test output may not be valid UTF-8.
            for line in BufReader::new(output).split(b'\n') {
                let line = String::from_utf8_lossy(&line?).into_owned();
                if self.costs.add_passed_test(program, &line).is_none_or(|time| time >= NOTABLE_TIME) {
                    println!("{line}");
                }
                counts += counts_in(&line).unwrap_or_default();
                if line.starts_with("---- ") && line.ends_with(" stdout ----") {
                    wanted = FAILURE_LINES;
                }
                if wanted > 0 {
                    wanted -= 1;
                    self.failures.push(line.chars().take(FAILURE_COLUMNS).collect());
                }
            }
        }

        self.costs.add_program(program, os::processor_time_at_exit(&child), started.elapsed());
        let status = child.wait()?;
        // A runner that crashed prints no result line.
        if !status.success() && counts.failed == 0 {
            counts += ONE_FAILED;
        }
        Ok(counts)
    }

    pub fn skip(&mut self, title: &str, why: &str) {
        eprintln!("    skipped: {why}");
        self.remark(format!("Skipped {title}: {why}"));
        self.record(title, ONE_SKIPPED, Duration::ZERO);
    }

    /// Records the error that has ended the run.
    pub fn abort(&mut self, error: &anyhow::Error) {
        self.remark(format!("error: {error:#}"));
        if self.is_green() {
            self.record("Start", ONE_FAILED, Duration::ZERO);
        }
    }

    /// Adds a line below the table.
    pub fn remark(&mut self, line: String) {
        self.remarks.push(line);
    }

    fn fail(&mut self, title: &str, error: &anyhow::Error, duration: Duration) {
        let message = format!("FAILED: {title}: {error:#}");
        eprintln!("\n{message}");
        self.failures.extend(message.lines().take(1).map(str::to_owned));
        self.record(title, ONE_FAILED, duration);
    }

    fn record(&mut self, title: &str, counts: Counts, duration: Duration) {
        self.rows.push(Row { title: title.to_owned(), counts, duration });
    }

    pub fn is_green(&self) -> bool {
        self.total().failed == 0
    }

    fn total(&self) -> Counts {
        let mut total = Counts::default();
        self.rows.iter().for_each(|row| total += row.counts);
        total
    }

    /// Prints the costs, the failures and the table to standard error, and the totals to standard output.
    pub fn print(&self) {
        self.costs.report().iter().chain(&self.failures).for_each(|line| eprintln!("{line}"));
        eprintln!("\n{:<28}{:>8}{:>8}{:>8}  time", "step", "passed", "failed", "skipped");
        for Row { title, counts, duration } in &self.rows {
            let time = seconds(*duration);
            eprintln!("{title:<28}{:>8}{:>8}{:>8}  {time}", counts.passed, counts.failed, counts.skipped);
        }
        eprintln!("in {}\n", seconds(self.started.elapsed()));
        self.remarks.iter().for_each(|line| eprintln!("{line}"));
        let Counts { passed, failed, skipped } = self.total();
        if !self.rows.is_empty() {
            println!("{passed} passed, {failed} failed, {skipped} skipped");
        }
    }
}

/// Such as `wordraft/servers`: the package's folder, and the test program without its hash. `None` for cargo.
fn name_of(tests: &Command) -> Option<String> {
    let (program, _hash) = Path::new(tests.get_program()).file_stem()?.to_str()?.rsplit_once('-')?;
    Some(format!("{}/{program}", tests.get_current_dir()?.file_name()?.display()))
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
    #[cfg_attr(windows, ignore = "needs Unix: sh")]
    fn a_runner_that_crashes_without_a_result_counts_as_failed() {
        let mut crash = Command::new("sh");
        crash.args(["-c", "echo 'test result: ok. 2 passed; 0 failed; 0 ignored; 0 measured'; exit 7"]);
        assert_eq!(Tally::new().run_tests("sh", crash).unwrap(), Counts { passed: 2, failed: 1, skipped: 0 });
    }

    #[test]
    fn a_declined_installation_is_skipped_and_a_failed_one_fails() {
        let mut tally = Tally::new();
        let declined = anyhow::Error::new(Declined("apt-get install a".to_owned())).context("a is missing");
        assert_eq!(tally.check("Tools", "", || Err::<(), _>(declined)), None);
        assert_eq!(tally.total(), ONE_SKIPPED);
        let advice = "run `sudo apt-get install a` yourself, or add --yes to allow it";
        assert_eq!(tally.remarks[0].ends_with(advice), cfg!(target_os = "linux"));
        tally.check("Tools", "", || Err::<(), _>(anyhow::anyhow!("no network")));
        assert!(!tally.is_green());
    }

    #[test]
    #[cfg_attr(windows, ignore = "needs Unix: sh")]
    fn the_start_of_a_failed_tests_output_is_kept() {
        let mut tally = Tally::new();
        let mut tests = Command::new("sh");
        tests.args(["-c", "echo before; echo '---- a::b stdout ----'; seq 100"]);
        tally.run_tests("sh", tests).unwrap();
        assert_eq!(tally.failures.join(","), "---- a::b stdout ----,1,2,3,4,5,6,7");
    }
}
