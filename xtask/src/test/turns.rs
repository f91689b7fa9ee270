//! One machine cannot run all slow suites for every commit, so they take turns.
//!
//! The shards wait in a queue, which outlasts a run of CI. One that has passed goes to the end. One that has failed, or for which there was
//! no time, keeps its place, and so it soon comes first.

use super::Run;
use super::suites::{self, Page, SUITES, Shard, Suite};
use crate::workspace::{Workspace, output_of};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// CI's hour, less a reserve for suites that take longer than expected.
const CI_TIME: Duration = Duration::from_mins(55);
/// A warm run may take this long for the first shard in the queue, which no later run would have more time for.
const CI_TIME_MAX: Duration = Duration::from_mins(75);
/// How long a cold run takes before the turns, on a machine that needs [`Shard::minutes`] for them.
const COLD_START: Duration = Duration::from_mins(25);
/// The same with a kept build folder.
const WARM_START: Duration = Duration::from_mins(19);
/// The suites that `.ci/run` always runs.
const ALWAYS: [&str; 2] = ["lint", "compatibility"];

/// The part of a run before the turns.
#[derive(Clone, Copy)]
pub struct Start {
    pub elapsed: Duration,
    /// Whether it had the build folder of an earlier run.
    pub is_warm: bool,
}

impl Start {
    /// A machine that was slow before the turns will be as slow in them.
    fn estimate(self, shard: Shard, built: Page) -> Duration {
        let usual = if self.is_warm { WARM_START } else { COLD_START };
        Duration::from_mins(shard.minutes(built)).mul_f64(self.elapsed.div_duration_f64(usual).max(1.0))
    }

    /// The position of the first `waiting` shard that fits, after so much time was `spent` on others.
    fn next(self, waiting: &[Shard], spent: Duration, built: Page) -> Option<usize> {
        let limit = if self.is_warm && spent.is_zero() { CI_TIME_MAX } else { CI_TIME };
        waiting.iter().position(|shard| self.elapsed + spent + self.estimate(*shard, built) <= limit)
    }
}

pub fn run(run: &mut Run, start: Start) -> anyhow::Result<()> {
    let file = queue_file(run.workspace);
    let mut waiting =
        queue(&std::fs::read_to_string(&file).unwrap_or_default(), commit_number(run.workspace));
    let mut passed = Vec::new();
    let mut spent = Duration::ZERO;

    while let Some(position) = start.next(&waiting, spent, run.page) {
        // If it fails, it stays first, so that another run cannot pass by avoiding it.
        waiting[..=position].rotate_right(1);
        save(&file, &waiting, &passed)?;

        let started = Instant::now();
        suites::run_each(run, [waiting[0]].into_iter())?;
        run.page = reusable(run.page);
        if !run.tally.is_green() {
            break;
        }
        spent += started.elapsed();
        passed.push(waiting.remove(0));
    }

    if !waiting.is_empty() {
        run.tally.remark(format!("Next in turn: cargo xtask test {}", names_of(&waiting)));
    }
    Ok(save(&file, &waiting, &passed)?)
}

/// Later shards do not use the released page. If one failed only there, it would pass in the next run, where it comes first.
fn reusable(built: Page) -> Page {
    if built == Page::Released { Page::None } else { built }
}

fn names_of(shards: &[Shard]) -> String {
    shards.iter().map(Shard::to_string).collect::<Vec<_>>().join(" ")
}

/// It is outside the clone, which CI makes afresh, and outside the build folder, which it sometimes deletes.
fn queue_file(workspace: &Workspace) -> PathBuf {
    let cache = std::env::var_os("XDG_CACHE_HOME").map(PathBuf::from);
    let cache = cache.or_else(|| Some(std::env::home_dir()?.join(".cache")));
    cache.unwrap_or_else(|| workspace.target().to_owned()).join("wordraft-ci/queue")
}

fn save(file: &Path, waiting: &[Shard], passed: &[Shard]) -> std::io::Result<()> {
    if let Some(folder) = file.parent() {
        std::fs::create_dir_all(folder)?;
    }
    std::fs::write(file, names_of(&[waiting, passed].concat()) + "\n")
}

/// The first digits of the commit's hash.
fn commit_number(workspace: &Workspace) -> usize {
    let hash = output_of(workspace.command("git").args(["rev-parse", "HEAD"]));
    hash.and_then(|hash| usize::from_str_radix(hash.get(..6)?, 16).ok()).unwrap_or(0)
}

/// All shards in the `saved` order, after those that are new. On a new machine the commit decides, so that each is equally likely to come first.
fn queue(saved: &str, commit: usize) -> Vec<Shard> {
    let suites = SUITES.iter().filter(|suite| !ALWAYS.contains(&suite.name));
    let mut shards: Vec<Shard> = suites.flat_map(Suite::shards).collect();
    let first = commit % shards.len();
    shards.rotate_left(first);
    shards.sort_by_key(|shard| saved.split_whitespace().position(|name| name == shard.to_string()));
    shards
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    const RUNS_MAX: usize = 40;

    #[derive(Debug, Default)]
    struct Forecast {
        /// Until the last shard that ever runs has had its turn.
        runs: usize,
        longest_run: Duration,
        left_out: BTreeSet<String>,
    }

    /// The worst case over all commits, if each shard takes its estimated time.
    fn forecast(start: Start) -> Forecast {
        let mut forecast = Forecast::default();
        for commit in 0..queue("", 0).len() {
            let mut waiting = queue("", commit);
            let mut unseen: BTreeSet<String> = waiting.iter().map(Shard::to_string).collect();
            for number in 1..=RUNS_MAX {
                let mut passed = Vec::new();
                let mut spent = Duration::ZERO;
                let mut built = Page::None;
                while let Some(position) = start.next(&waiting, spent, built) {
                    let shard = waiting.remove(position);
                    spent += start.estimate(shard, built);
                    built = reusable(built.max(shard.suite.page()));
                    if unseen.remove(&shard.to_string()) {
                        forecast.runs = forecast.runs.max(number);
                    }
                    passed.push(shard);
                }
                waiting.extend(passed);
                forecast.longest_run = forecast.longest_run.max(start.elapsed + spent);
            }
            forecast.left_out.extend(unseen);
        }
        println!("after {} minutes, warm: {}: {forecast:?}", start.elapsed.as_secs() / 60, start.is_warm);
        forecast
    }

    #[test]
    fn every_shard_has_its_turn_within_ten_hours() {
        let script = std::fs::read_to_string(Workspace::find(false).unwrap().root().join(".ci/run")).unwrap();
        assert!(script.contains(&format!("cargo xtask test {}\n", ALWAYS.join(" "))));

        for (elapsed, is_warm) in [(WARM_START, true), (COLD_START, false)] {
            let forecast = forecast(Start { elapsed, is_warm });
            assert!(forecast.runs <= 10 && forecast.left_out.is_empty() && forecast.longest_run <= CI_TIME);
        }
    }

    #[test]
    fn at_half_the_speed_a_cold_run_keeps_to_the_hour_and_warm_runs_leave_nothing_out() {
        assert!(forecast(Start { elapsed: 2 * COLD_START, is_warm: false }).longest_run <= CI_TIME);
        assert!(forecast(Start { elapsed: 2 * WARM_START, is_warm: true }).left_out.is_empty());
    }

    #[test]
    fn the_saved_order_is_kept_and_a_new_shard_comes_first() {
        let saved = names_of(&queue("", 3));
        assert_eq!(names_of(&queue(&saved, 8)), saved);
        assert_eq!(queue(&saved.replace("model", "removed"), 8)[0].to_string(), "model");
    }
}
