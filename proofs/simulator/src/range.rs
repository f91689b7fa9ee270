//! Many seeds at once, on several threads.

use crate::last_lines;
use simulator::{Options, Verdict, run};
use std::io::{IsTerminal, Write};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// Intervals of progress reports, on a terminal and in a log.
const PROGRESS_SHOWN: Duration = Duration::from_secs(2);
const PROGRESS_KEPT: Duration = Duration::from_secs(60);

/// Of the transcript of a run that failed.
const LINES_SHOWN: usize = 40;

#[derive(Default)]
pub struct Outcome {
    pub total: Verdict,
    pub seeds: u64,
    pub failed: Vec<u64>,
}

struct Progress {
    outcome: Outcome,
    began: Instant,
    told: Instant,
}

/// Runs all `seeds` with the other options of `mode`, and says at once which of them failed.
pub fn run_all(seeds: &[u64], mode: Options, jobs: usize) -> Outcome {
    let next = AtomicUsize::new(0);
    let now = Instant::now();
    let progress = Mutex::new(Progress { outcome: Outcome::default(), began: now, told: now });
    std::thread::scope(|scope| {
        for _ in 0..jobs {
            scope.spawn(|| {
                while let Some(&seed) = seeds.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let options = Options { seed, ..mode };
                    let verdict = run(options);
                    let mut progress = progress.lock().expect("the lock is not poisoned");
                    progress.add(options, &verdict, seeds.len());
                }
            });
        }
    });
    let Progress { outcome, began, .. } = progress.into_inner().expect("the lock is not poisoned");
    println!("{}", outcome.total);
    println!("{:.1} seeds a second", outcome.seeds as f64 / began.elapsed().as_secs_f64());
    outcome
}

impl Progress {
    fn add(&mut self, options: Options, verdict: &Verdict, seeds: usize) {
        let seed = options.seed;
        let outcome = &mut self.outcome;
        outcome.total.add(verdict);
        outcome.seeds += 1;
        if verdict.violation.is_some() {
            outcome.failed.push(seed);
            let again = run(Options { transcript: true, ..options });
            println!("{}", last_lines(&again.transcript, LINES_SHOWN));
            let flag = match options {
                Options { operator: true, .. } => " --operator",
                Options { several_relays: true, .. } => " --several-relays",
                Options { slow: true, .. } => " --slow",
                _ => "",
            };
            let tables = if options.tables { " --tables" } else { "" };
            println!("seed {seed}: {verdict}\n  cargo xtask sim --seed {seed}{flag}{tables}");
        }
        let interval = if std::io::stderr().is_terminal() { PROGRESS_SHOWN } else { PROGRESS_KEPT };
        if self.told.elapsed() >= interval {
            self.told = Instant::now();
            let speed = outcome.seeds as f64 / self.began.elapsed().as_secs_f64();
            let _nobody_reads_it = writeln!(
                std::io::stderr(),
                "{} of {seeds} seeds, {} failed, {speed:.0} a second",
                outcome.seeds,
                outcome.failed.len()
            );
        }
    }
}
