//! A text in which every word is different, counted and exported by one process, by a cluster, and by DuckDB.

use super::{microseconds_each, print_head};
use crate::wordraft::{Layout, Wordraft};
use others::figures::median;
use others::measure::run;
use others::python::{DUCKDB, Python};
use std::io::{BufWriter, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Instant;

/// Writes the same word list as `count --csv`, most frequent first.
const DUCKDB_SCRIPT: &str = r#"
import sys, duckdb
duckdb.execute("SET enable_progress_bar = false")
duckdb.sql("""
    SELECT word, count(*) AS n FROM (
        SELECT unnest(string_split(lower(line), ' ')) AS word
        FROM read_csv($1, columns = {'line': 'VARCHAR'}, header = false, auto_detect = false)
    ) WHERE word <> '' GROUP BY word ORDER BY n DESC, word
""", params=[sys.argv[1]]).write_csv(sys.argv[2])
"#;

pub async fn report(sizes: &[usize]) -> anyhow::Result<()> {
    print_head(
        sizes,
        "distinct words | `count --output`: µs | bytes | `words --output`: µs | bytes | DuckDB: µs | bytes \
         | cluster: µs | client MB | server MB",
    );
    let python =
        Python::new(&Path::new(&std::env::var_os("BENCH_TARGET").unwrap_or_default()).join("bench-peers"));
    for &size in sizes {
        python.ensure_package(DUCKDB)?;
        let folder = tempfile::tempdir()?;
        let (text, table) = (folder.path().join("words.txt"), folder.path().join("words.csv"));
        let mut out = BufWriter::new(std::fs::File::create(&text)?);
        for number in 0..size as u32 {
            let end = if number % 10 == 9 { '\n' } else { ' ' };
            write!(out, "w{:08x}{end}", number.wrapping_mul(0x9E37_79B1))?;
        }
        out.flush()?;
        let ours = |command: &str| {
            let mut wordraft = Command::new(testkit::wordraft_binary());
            cost_each(wordraft.args([command, "--local"]).arg(&text).arg("--output").arg(&table), size)
        };
        let duckdb = cost_each(python.script(DUCKDB_SCRIPT).arg(&text).arg(&table), size)?;
        let costs = [ours("count")?, ours("words")?, duckdb];
        let mut cluster = Wordraft::start(Layout::Apart).await;
        let (link, begun) = (cluster.link(cluster.leader().await), Instant::now());
        let mut words = Command::new(testkit::wordraft_binary());
        let client =
            run(words.args(["words", "--relay", &link]).arg(&text).arg("--output").arg(&table))?.0.peak_bytes;
        let time = microseconds_each(begun.elapsed(), size);
        let server = cluster.peaks()?.iter().map(|(_, peak)| *peak).max().unwrap_or_default();
        println!(
            "| {size} | {} | {time:.1} | {} | {} |",
            costs.join(" | "),
            client / 1_000_000,
            server / 1_000_000
        );
    }
    Ok(())
}

/// The median processor time and peak memory per word, as two columns. Short runs vary more, so they are repeated more often.
fn cost_each(command: &mut Command, words: usize) -> anyhow::Result<String> {
    command.stderr(Stdio::null());
    let runs = if words <= 1_000_000 { 9 } else { 3 };
    let costs = (0..runs).map(|_| run(command).map(|(cost, _)| (cost.cpu_seconds, cost.peak_bytes)));
    let (seconds, bytes): (Vec<f64>, Vec<u64>) = costs.collect::<Result<_, _>>()?;
    Ok(format!("{:.2} | {}", median(&seconds) * 1e6 / words as f64, median(&bytes) / words as u64))
}
