//! What the tests cost: the processor time of each test program, and the tests that took longest.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::process::Command;
use std::time::Duration;

const SLOWEST_TESTS: usize = 15;

#[derive(Default)]
pub struct Costs {
    /// By name. A program can run in several steps.
    programs: BTreeMap<String, ProgramCost>,
    tests: Vec<TestCost>,
}

#[derive(Default)]
struct ProgramCost {
    /// `None` if this system does not tell.
    processor: Option<Duration>,
    elapsed: Duration,
}

struct TestCost {
    name: String,
    elapsed: Duration,
}

/// Makes a test program print how long each test took. The runner has this option on stable Rust too, behind the variable.
pub fn report_times(tests: &mut Command) {
    tests.env("RUSTC_BOOTSTRAP", "1").args(["-Zunstable-options", "--report-time"]);
}

impl Costs {
    pub fn add_program(&mut self, program: &str, processor: Option<Duration>, elapsed: Duration) {
        let cost = self.programs.entry(program.to_owned()).or_default();
        cost.processor = processor.map(|time| time + cost.processor.unwrap_or_default());
        cost.elapsed += elapsed;
    }

    /// Takes a line such as `test a::b ... ok <0.125s>`, and returns its time. Ignores all other lines.
    pub fn add_passed_test(&mut self, program: &str, line: &str) -> Option<Duration> {
        let (test, time) = line.strip_prefix("test ")?.split_once(" ... ok <")?;
        let elapsed = Duration::try_from_secs_f64(time.strip_suffix("s>")?.parse().ok()?).ok()?;
        self.tests.push(TestCost { name: format!("{program} {test}"), elapsed });
        Some(elapsed)
    }

    /// The lines of two tables, each with the most expensive first.
    pub fn report(&self) -> Vec<String> {
        let mut lines = Vec::new();
        let seconds = |time: Duration| format!("{:.1} s", time.as_secs_f64());

        let mut programs: Vec<_> = self.programs.iter().collect();
        programs.sort_by_key(|(_, cost)| Reverse((cost.processor, cost.elapsed)));
        if !programs.is_empty() {
            lines.push("\nprocessor  elapsed  test program, with its servers and commands".to_owned());
        }
        for (name, cost) in programs {
            let processor = cost.processor.map_or("-".to_owned(), seconds);
            lines.push(format!("{processor:>9}{:>9}  {name}", seconds(cost.elapsed)));
        }

        let mut tests: Vec<_> = self.tests.iter().collect();
        tests.sort_by_key(|test| Reverse(test.elapsed));
        if !tests.is_empty() {
            lines.push("\n  elapsed  slowest tests".to_owned());
        }
        for test in tests.into_iter().take(SLOWEST_TESTS) {
            lines.push(format!("{:>9}  {}", seconds(test.elapsed), test.name));
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_most_expensive_programs_and_tests_come_first() {
        let mut costs = Costs::default();
        for (program, processor) in [("node", 3), ("servers", 2), ("servers", 2)] {
            costs.add_program(program, Some(Duration::from_secs(processor)), Duration::from_secs(5));
        }
        for line in
            ["test a ... ok <0.100s>", "test b ... ok <2.000s>", "test c ... ignored", "running 3 tests"]
        {
            costs.add_passed_test("node", line);
        }

        let report = costs.report();
        assert_eq!(report[1..3], ["    4.0 s   10.0 s  servers", "    3.0 s    5.0 s  node"]);
        assert_eq!(report[4..], ["    2.0 s  node b", "    0.1 s  node a"]);
    }

    #[test]
    fn this_runner_reports_its_times() {
        let mut tests = Command::new(std::env::current_exe().unwrap());
        report_times(tests.arg("the_most_expensive_programs"));
        let output = crate::workspace::printed_by(&mut tests).unwrap();
        assert!(output.lines().any(|line| Costs::default().add_passed_test("", line).is_some()), "{output}");
    }
}
