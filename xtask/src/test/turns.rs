//! One machine cannot run all slow suites for every commit, so they take turns: each run of CI continues where the last one ended.

use super::Run;
use super::suites::{self, SUITES, Shard, Suite};
use crate::workspace::{Workspace, output_of};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// CI's hour, less a reserve for suites that take longer than expected.
const CI_TIME: Duration = Duration::from_mins(57);
/// How long CI takes before the turns, on a machine that needs [`Shard::minutes`] for them.
const CI_TIME_BEFORE: Duration = Duration::from_mins(25);
/// The suites that `.ci/run` always runs.
const ALWAYS: [&str; 2] = ["lint", "compatibility"];

/// Runs shards until the next one would not fit. Only a shard that would not even fit as the first is passed over.
pub fn run(run: &mut Run, elapsed: Duration) -> anyhow::Result<()> {
    let started = Instant::now();
    let bookmark = bookmark(run.workspace);
    let saved = std::fs::read_to_string(&bookmark).unwrap_or_default();
    let (shards, too_long): (Vec<Shard>, Vec<Shard>) = in_turn(saved.trim(), commit_number(run.workspace))
        .into_iter()
        .partition(|shard| fits(shard.minutes(), elapsed, Duration::ZERO));
    if !too_long.is_empty() {
        run.tally.remark(format!("Too long for an hour on this machine: {}", command_for(&too_long)));
    }

    for (position, shard) in shards.iter().enumerate() {
        if position > 0 && !fits(shard.minutes(), elapsed, started.elapsed()) {
            run.tally.remark(format!("Next in turn: {}", command_for(&shards[position..])));
            break;
        }

        // A shard that fails stays first, so that another run cannot pass by avoiding it.
        save(&bookmark, *shard)?;
        suites::run_each(run, [*shard].into_iter())?;
        if !run.tally.is_green() {
            break;
        }
        save(&bookmark, shards[(position + 1) % shards.len()])?;
    }
    Ok(())
}

fn command_for(shards: &[Shard]) -> String {
    let names: Vec<String> = shards.iter().map(Shard::to_string).collect();
    format!("cargo xtask test {}", names.join(" "))
}

/// The file that names the next shard. It is outside the clone, which CI makes afresh.
fn bookmark(workspace: &Workspace) -> PathBuf {
    let cache = std::env::var_os("XDG_CACHE_HOME").map(PathBuf::from);
    let cache = cache.or_else(|| Some(std::env::home_dir()?.join(".cache")));
    cache.unwrap_or_else(|| workspace.target().to_owned()).join("wordraft-next-suite")
}

fn save(bookmark: &Path, next: Shard) -> std::io::Result<()> {
    if let Some(folder) = bookmark.parent() {
        std::fs::create_dir_all(folder)?;
    }
    std::fs::write(bookmark, format!("{next}\n"))
}

/// The first digits of the commit's hash.
fn commit_number(workspace: &Workspace) -> usize {
    let hash = output_of(workspace.command("git").args(["rev-parse", "HEAD"]));
    hash.and_then(|hash| usize::from_str_radix(hash.get(..6)?, 16).ok()).unwrap_or(0)
}

/// All shards, beginning with `next`. On a new machine the commit decides, so that each is equally likely to come first.
fn in_turn(next: &str, commit: usize) -> Vec<Shard> {
    let suites = SUITES.iter().filter(|suite| !ALWAYS.contains(&suite.name));
    let mut shards: Vec<Shard> = suites.flat_map(Suite::shards).collect();
    let first = shards.iter().position(|shard| shard.to_string() == next).unwrap_or(commit % shards.len());
    shards.rotate_left(first);
    shards
}

/// A machine that was slow `before` the suites will be as slow in them.
fn fits(minutes: u64, before: Duration, since: Duration) -> bool {
    let slowness = before.div_duration_f64(CI_TIME_BEFORE).max(1.0);
    before + since + Duration::from_mins(minutes).mul_f64(slowness) <= CI_TIME
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn every_suite_runs_even_if_only_one_shard_fits_each_time() {
        let script = std::fs::read_to_string(Workspace::find(false).unwrap().root().join(".ci/run")).unwrap();
        assert!(script.contains(&format!("cargo xtask test {}\n", ALWAYS.join(" "))));

        let all: BTreeSet<String> =
            SUITES.iter().flat_map(Suite::shards).map(|shard| shard.to_string()).collect();
        let mut have_run = BTreeSet::from(ALWAYS.map(String::from));
        let mut next = String::new();
        for _ in ALWAYS.len()..all.len() {
            let shards = in_turn(&next, 7);
            have_run.insert(shards[0].to_string());
            next = shards[1].to_string();
        }
        assert_eq!(have_run, all);
    }

    #[test]
    fn every_shard_fits_into_the_hour_on_a_fast_machine() {
        for shard in in_turn("", 0) {
            assert!(fits(shard.minutes(), CI_TIME_BEFORE, Duration::ZERO), "{shard}");
        }
    }

    #[test]
    fn a_slow_machine_starts_fewer_suites() {
        let spare = (CI_TIME - CI_TIME_BEFORE).as_secs() / 60;
        assert!(fits(spare, CI_TIME_BEFORE, Duration::ZERO));
        assert!(!fits(spare, CI_TIME_BEFORE, Duration::from_mins(1)));
        assert!(!fits(spare - 2, CI_TIME_BEFORE + Duration::from_mins(2), Duration::ZERO));
    }
}
