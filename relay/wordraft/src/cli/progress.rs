//! Progress on the standard error: bars on a terminal, nothing in a pipe.

use super::size::show;
use api::Stage;
use api::client::JobEvent;
use indicatif::{HumanDuration, ProgressBar, ProgressStyle};
use std::time::Duration;

const TICK: Duration = Duration::from_millis(120);

/// A progress bar over bytes, or a spinner if the total is unknown.
pub fn bytes(what: &str, total: Option<u64>) -> ProgressBar {
    let (bar, template) = match total {
        Some(total) => (
            ProgressBar::new(total),
            "{prefix:<10} {bar:32} {bytes:>11} of {total_bytes}  {bytes_per_sec}  {msg}",
        ),
        None => (ProgressBar::new_spinner(), "{prefix:<10} {spinner} {bytes:>11}  {bytes_per_sec}  {msg}"),
    };
    bar.set_style(style(template));
    bar.set_prefix(what.to_owned());
    bar.enable_steady_tick(TICK);
    bar
}

/// Counts the rows of an answer that arrives in pages.
pub fn rows(unit: &str) -> ProgressBar {
    let bar = ProgressBar::new_spinner();
    bar.set_style(style(&format!("searching  {{spinner}} {{human_pos}} {unit}")));
    bar.enable_steady_tick(TICK);
    bar
}

pub fn job() -> ProgressBar {
    let template = "{prefix:<10} {bar:32} {bytes:>11} of {total_bytes}  {wide_msg}";
    bytes("waiting", Some(0)).with_style(style(template))
}

pub fn show_job(bar: &ProgressBar, update: &JobEvent) {
    let JobEvent::Progress(progress) = update else { return };
    bar.set_length(progress.bytes);
    bar.set_position(progress.bytes_done);
    bar.set_prefix(match progress.stage {
        Stage::Waiting => "waiting",
        Stage::Counting => "counting",
        Stage::Reducing => "merging",
        Stage::Committing => "storing",
    });
    let workers =
        progress.workers.iter().filter(|worker| worker.running > 0 || worker.tasks_done > 0).count();
    let again = match progress.reassigned {
        0 => String::new(),
        tasks => format!(", {tasks} tasks given to others"),
    };
    let lacking = match progress.lacking {
        0 => String::new(),
        members => format!(", {members} more members are needed to verify it"),
    };
    let speed = match progress.seconds_left {
        Some(seconds) if progress.stage == Stage::Counting => {
            let left = HumanDuration(Duration::from_secs(seconds.into()));
            format!("{}/s, {left} left, ", show(progress.bytes_per_second))
        }
        _ => String::new(),
    };
    let tasks = format!("{} of {} tasks", progress.tasks_done, progress.tasks);
    bar.set_message(format!("{speed}{workers} workers, {tasks}{again}{lacking}"));
}

fn style(template: &str) -> ProgressStyle {
    let style = ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar());
    style.progress_chars("━╾─")
}
