//! Counting on a cluster beside `wordraft count --local`: how long it takes, and what each process takes in memory.

use crate::wordraft::{Layout, Wordraft};
use anyhow::{Context, ensure};
use others::figures::{median, percentile};
use others::measure::{self, Cost};
use serde_json::{Value, json};
use std::path::Path;
use std::process::Command;
use std::time::Instant;
use tempfile::NamedTempFile;
use testkit::cli::wordraft_binary;

const MODES: [&str; 3] = ["unicode", "whitespace", "ascii"];
const MEGABYTE: u64 = 1_000_000;

/// Different words to choose from: about as many as the King James Bible has, and as many as there are.
const VOCABULARIES: [(&str, &[&str]); 2] = [("30,000 words", &["--words", "30000"]), ("all words", &[])];

/// Sizes of texts in megabytes. One of 0 leaves its part out.
pub struct Options {
    pub rounds: usize,
    pub stored: usize,
    pub uploaded: usize,
    pub streamed: usize,
}

pub async fn report(options: &Options) -> anyhow::Result<()> {
    if options.stored > 0 {
        for vocabulary in VOCABULARIES {
            stored(options.stored as u64 * MEGABYTE, vocabulary, options.rounds).await?;
        }
    }
    if options.uploaded > 0 {
        for (layout, processes) in [(Layout::Hosted, "one process"), (Layout::Within, "three processes")] {
            uploaded(layout, processes, options.uploaded as u64 * MEGABYTE, options.rounds).await?;
        }
    }
    if options.streamed > 0 {
        streamed(options.streamed as u64 * MEGABYTE).await?;
    }
    Ok(())
}

/// Two members with one counting thread each count a text that both have stored; `--local` counts it on two threads. Each
/// round has its own text and counts it once in each mode, so no partial is cached.
async fn stored(bytes: u64, (vocabulary, words): (&str, &[&str]), rounds: usize) -> anyhow::Result<()> {
    let mut cluster = Wordraft::start_with(Layout::Apart, 2, &["--threads", "1"]).await;
    cluster.complete().await;
    let mut seconds = MODES.map(|_| Vec::new());
    for round in 0..rounds {
        let text = sample(bytes, words, round).await?;
        let room = cluster.member(round % 2).room();
        let document = store(&text, &cluster.link(round % 2)).await?;
        for (mode, seconds) in MODES.iter().zip(&mut seconds) {
            let (local, expected) = local(text.path(), mode).await?;
            let job = json!({ "documents": [document], "mode": mode });
            let begun = Instant::now();
            let job = room.post_json("jobs", &job).await?.ok().json();
            let path = format!("jobs/{}", job["id"].as_str().context("a job has an id")?);
            // The stream of its events ends with the job.
            room.get(&format!("{path}/events")).await?.ok();
            seconds.push((local.wall_seconds, begun.elapsed().as_secs_f64()));
            agree(&room.get(&path).await?.ok().json()["result"], &expected)?;
        }
        room.delete(&format!("documents/{document}")).await?.ok();
    }
    println!("\n{} MB of {vocabulary} stored on two members, one counting thread each:\n", bytes / MEGABYTE);
    println!("| mode | `--local`, 2 threads, s | cluster s | local / cluster | lowest | highest |");
    println!("|---|--:|--:|--:|--:|--:|");
    MODES.iter().zip(&seconds).for_each(|(mode, seconds)| print(mode, seconds));
    print_peaks(&cluster.peaks()?);
    Ok(())
}

/// `wordraft count FILE` with three members, from its start to its end.
async fn uploaded(layout: Layout, processes: &str, bytes: u64, rounds: usize) -> anyhow::Result<()> {
    let mut cluster = Wordraft::start(layout).await;
    cluster.complete().await;
    let (mut seconds, mut client_peak) = (Vec::new(), 0);
    for round in 0..rounds {
        let text = sample(bytes, &[], round).await?;
        let (local, expected) = local(text.path(), MODES[0]).await?;
        let mut count = Command::new(wordraft_binary());
        count.args(["count", "--json", "--mode", MODES[0], "--relay", &cluster.link(0)]).arg(text.path());
        let (cost, counted) = run(count).await?;
        agree(&serde_json::from_str(&counted)?, &expected)?;
        seconds.push((local.wall_seconds, cost.wall_seconds));
        client_peak = cost.peak_bytes.max(client_peak);
    }
    println!("\n{} MB uploaded to three members in {processes}, and counted:\n", bytes / MEGABYTE);
    println!("| mode | `--local`, 2 threads, s | cluster s | local / cluster | lowest | highest |");
    println!("|---|--:|--:|--:|--:|--:|");
    print(MODES[0], &seconds);
    print_peaks(&[cluster.peaks()?, vec![("client".to_owned(), client_peak)]].concat());
    Ok(())
}

/// A text that is nowhere as a whole, from a pipe.
async fn streamed(bytes: u64) -> anyhow::Result<()> {
    let mut cluster = Wordraft::start(Layout::Within).await;
    cluster.complete().await;
    let pipe = r#""$0" sample --bytes "$1" | "$0" count --json --relay "$2" -"#;
    let mut command = Command::new("sh");
    command.args(["-c", pipe]).arg(wordraft_binary()).args([&bytes.to_string(), &cluster.link(0)]);
    let (cost, counted) = run(command).await?;
    let counted: Value = serde_json::from_str(&counted)?;
    ensure!(counted["bytes"] == bytes, "{bytes} bytes were sent, and counted: {counted}");
    println!(
        "\n{} MB from a pipe to three members, and counted: {:.0} s\n",
        bytes / MEGABYTE,
        cost.wall_seconds
    );
    print_peaks(&[cluster.peaks()?, vec![("client".to_owned(), cost.peak_bytes)]].concat());
    Ok(())
}

/// On a thread of its own, so that a connection which is closed meanwhile is not taken for an open one.
async fn run(mut command: Command) -> anyhow::Result<(Cost, String)> {
    tokio::task::spawn_blocking(move || measure::run(&mut command)).await?
}

/// The id of the text on the cluster.
pub async fn store(text: &NamedTempFile, link: &str) -> anyhow::Result<String> {
    let mut add = Command::new(wordraft_binary());
    add.args(["documents", "add", "--json", "--relay", link]).arg(text.path());
    let added: Value = serde_json::from_str(&run(add).await?.1)?;
    Ok(added["documents"][0]["id"].as_str().context("a document has an id")?.to_owned())
}

async fn sample(bytes: u64, words: &[&str], seed: usize) -> anyhow::Result<NamedTempFile> {
    let text = NamedTempFile::new()?;
    let mut sample = Command::new(wordraft_binary());
    sample.args(["sample", "--bytes", &bytes.to_string(), "--seed", &seed.to_string()]).args(words);
    sample.stdout(text.reopen()?);
    let status = tokio::task::spawn_blocking(move || sample.status()).await??;
    ensure!(status.success(), "no sample: {status}");
    Ok(text)
}

async fn local(text: &Path, mode: &str) -> anyhow::Result<(Cost, Value)> {
    let mut count = Command::new(wordraft_binary());
    count.args(["count", "--local", "--threads", "2", "--json", "--mode", mode]).arg(text);
    let (cost, counted) = run(count).await?;
    Ok((cost, serde_json::from_str(&counted)?))
}

fn agree(ours: &Value, expected: &Value) -> anyhow::Result<()> {
    for key in ["bytes", "lines", "total", "unique", "top"] {
        ensure!(ours[key] == expected[key], "{key}: {}, but {} with --local", ours[key], expected[key]);
    }
    Ok(())
}

/// `seconds`: of `--local` and of the cluster, in each round.
fn print(mode: &str, seconds: &[(f64, f64)]) {
    let (local, cluster): (Vec<f64>, Vec<f64>) = seconds.iter().copied().unzip();
    let ratios: Vec<f64> = seconds.iter().map(|(local, cluster)| local / cluster).collect();
    println!(
        "| `{mode}` | {:.2} | {:.2} | {:.2} | {:.2} | {:.2} |",
        median(&local),
        median(&cluster),
        median(&ratios),
        percentile(&ratios, 1),
        percentile(&ratios, 100),
    );
}

fn print_peaks(peaks: &[(String, u64)]) {
    let peaks: Vec<String> =
        peaks.iter().map(|(name, bytes)| format!("{name} {:.0} MB", *bytes as f64 / 1e6)).collect();
    println!("\nPeak of memory: {}", peaks.join(", "));
}
