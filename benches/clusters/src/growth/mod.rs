//! The cost per unit while texts, keys, members and distinct words grow tenfold at a time.

mod keys;
mod members;
mod texts;
mod words;

use others::figures::{milliseconds, percentile};
use std::time::Duration;

/// The largest size of each kind. Zero skips it.
pub struct Options {
    pub texts: usize,
    pub text_bytes: usize,
    pub keys: usize,
    pub members: usize,
    pub words: usize,
}

pub async fn report(options: &Options) -> anyhow::Result<()> {
    let up_to =
        |max: usize, sizes: &[usize]| sizes.iter().copied().filter(|size| *size <= max).collect::<Vec<_>>();
    // First, because a process inherits the peak memory of the one that starts it.
    words::report(&up_to(options.words, &[10_000, 100_000, 1_000_000, 20_000_000])).await?;
    texts::report(&up_to(options.texts, &[100, 1000, 10_000, 100_000]), options.text_bytes).await?;
    keys::report(&up_to(options.keys, &[10_000, 100_000, 1_000_000])).await?;
    members::report(&up_to(options.members, &[3, 30, 120])).await
}

/// Prints the head of a table, unless it has no rows. Columns are separated by `|`.
fn print_head(sizes: &[usize], columns: &str) {
    if !sizes.is_empty() {
        println!("\n| {columns} |\n|{}", "--:|".repeat(columns.split('|').count()));
    }
}

/// The 99th percentile and the maximum in milliseconds, as two columns.
fn waits(waits: &[Duration]) -> String {
    [99, 100].map(|share| format!("{:.0}", milliseconds(percentile(waits, share)))).join(" | ")
}

fn microseconds_each(time: Duration, units: usize) -> f64 {
    time.as_secs_f64() * 1e6 / units as f64
}
