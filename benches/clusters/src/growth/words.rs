//! A text in which every word is different, counted and exported by one process, by a cluster, and by DuckDB.

use super::{microseconds_each, print_head};
use crate::wordraft::{Layout, Wordraft};
use others::measure::{Cost, run};
use others::python::{DUCKDB, Python};
use std::io::{BufWriter, Write as _};
use std::path::Path;
use std::process::Command;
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
            run(wordraft.args([command, "--local"]).arg(&text).arg("--output").arg(&table))
        };
        let costs =
            [ours("count")?, ours("words")?, run(python.script(DUCKDB_SCRIPT).arg(&text).arg(&table))?];
        let each = |(Cost { cpu_seconds, peak_bytes, .. }, _): (Cost, _)| {
            format!("{:.2} | {}", cpu_seconds * 1e6 / size as f64, peak_bytes / size as u64)
        };
        let mut cluster = Wordraft::start(Layout::Apart).await;
        let (link, begun) = (cluster.link(cluster.leader().await), Instant::now());
        let mut words = Command::new(testkit::wordraft_binary());
        let client =
            run(words.args(["words", "--relay", &link]).arg(&text).arg("--output").arg(&table))?.0.peak_bytes;
        let time = microseconds_each(begun.elapsed(), size);
        let server = cluster.peaks()?.iter().map(|(_, peak)| *peak).max().unwrap_or_default();
        println!(
            "| {size} | {} | {time:.1} | {} | {} |",
            costs.map(each).join(" | "),
            client / 1_000_000,
            server / 1_000_000
        );
    }
    Ok(())
}
