//! Many small texts on three servers: storing them and asking about them, while a client writes keys.

use super::{microseconds_each, print_head, waits};
use crate::client::Client;
use crate::wordraft::{Layout, Wordraft};
use anyhow::ensure;
use std::cell::Cell;
use std::io::{BufWriter, Write as _};
use std::time::{Duration, Instant};
use tempfile::NamedTempFile;

const QUESTIONS: [&[&str]; 5] = [
    &["words"],
    &["ngrams", "--documents", "year>0"],
    &["compare", "--stored", "year<1950"],
    &["find", "w1000"],
    &["frequencies", "w1000", "--by", "year"],
];
const VOCABULARY: f64 = 50_000.0;
const WRITE_INTERVAL: Duration = Duration::from_millis(10);

pub async fn report(sizes: &[usize], text_bytes: usize) -> anyhow::Result<()> {
    let columns = "texts | `add` | `words` | `ngrams` | `compare` | `find` | `frequencies --by` | new member \
                   | memory MB | p99 ms | longest ms | elections";
    print_head(sizes, columns);
    for &texts in sizes {
        let mut cluster = Wordraft::start(Layout::Apart).await;
        let (leader, term) = (cluster.leader().await, cluster.term().await?);
        let link = cluster.link((leader + 1) % 3);
        let file = table(texts, text_bytes)?;
        let add = ["documents", "add", &file.path().to_string_lossy(), "--rows", "--column", "text"];
        let mut times = vec![run(&link, &add).await.0];
        let (is_done, mut answers) = (Cell::new(false), Vec::new());
        let ask = async {
            for question in QUESTIONS {
                let (time, answer) = run(&link, question).await;
                times.push(time);
                answers.push(answer);
            }
            is_done.set(true);
        };
        let ((), took) = tokio::join!(ask, write_keys(cluster.client(leader), &is_done));
        let elections = cluster.term().await? - term;
        let memory = cluster.peaks()?.iter().map(|(_, peak)| peak / 1_000_000).max().unwrap_or_default();

        let begun = Instant::now();
        cluster.replace(leader).await?;
        cluster.leader().await;
        let answer = run(&cluster.link(leader), QUESTIONS[0]).await.1;
        ensure!(answer == answers[0], "the new member has another word list");
        times.push(begun.elapsed());
        let each: Vec<String> =
            times.iter().map(|time| format!("{:.0}", microseconds_each(*time, texts))).collect();
        println!("| {texts} | {} | {memory} | {} | {elections} |", each.join(" | "), waits(&took?));
    }
    Ok(())
}

async fn run(link: &str, arguments: &[&str]) -> (Duration, String) {
    let begun = Instant::now();
    let output = testkit::wordraft(&[arguments, &["--relay", link]].concat(), b"").await.output();
    (begun.elapsed(), output)
}

async fn write_keys(mut client: Client, is_done: &Cell<bool>) -> anyhow::Result<Vec<Duration>> {
    let mut took = Vec::new();
    while !is_done.get() {
        let sent = Instant::now();
        client.put(&(took.len() % 100).to_string(), "value".into()).await?;
        took.push(sent.elapsed());
        tokio::time::sleep(WRITE_INTERVAL).await;
    }
    Ok(took)
}

/// A CSV file with a text and a year per row. Word frequencies follow Zipf's law.
fn table(rows: usize, text_bytes: usize) -> anyhow::Result<NamedTempFile> {
    let mut file = NamedTempFile::with_suffix(".csv")?;
    let mut out = BufWriter::new(&mut file);
    writeln!(out, "name,year,text")?;
    for row in 0..rows {
        let (mut state, mut text) = (row as u64, String::new());
        while text.len() < text_bytes {
            state = state.wrapping_mul(0x5851_F42D_4C95_7F2D).wrapping_add(1);
            let rank = VOCABULARY.powf((state >> 40) as f64 / f64::from(1 << 24));
            text += &format!("w{} ", rank as u32);
        }
        writeln!(out, "text {row},{},{text}", 1900 + row % 100)?;
    }
    out.into_inner().map_err(|error| error.into_error())?;
    Ok(file)
}
