//! Questions about stored texts, to each member in turn: while all are online, and while one of them is killed.

use crate::counting::store;
use crate::servers::MEMBERS;
use crate::wordraft::{Layout, Wordraft};
use anyhow::{Context, ensure};
use http::Method;
use others::figures::percentile;
use serde_json::{Value, json};
use std::fs::File;
use std::io::{BufRead as _, BufReader, Read as _, Seek as _, Write as _};
use std::time::Instant;
use tempfile::NamedTempFile;
use testkit::Answer;

const MEGABYTE: u64 = 1_000_000;

/// Words that are asked about come at most so often: each is this much rarer than the one before.
const FIRST_RANK: usize = 50;
const RANKS_BETWEEN: usize = 25;

pub struct Options {
    pub rounds: usize,
    pub megabytes: usize,
    pub texts: usize,
}

/// A route with its parameters.
type Question<'a> = (&'static str, Vec<(&'static str, &'a str)>);

pub async fn report(options: &Options) -> anyhow::Result<()> {
    let mut cluster = Wordraft::start(Layout::Apart).await;
    cluster.complete().await;
    let mut texts = Vec::new();
    for text in pieces(options)? {
        texts.push(store(&text?, &cluster.link(texts.len() % MEMBERS)).await?);
    }
    let (one_half, other_half) = texts.split_at(texts.len() / 2);
    let [a, b, all] = [
        count(&cluster, one_half).await?,
        count(&cluster, other_half).await?,
        count(&cluster, &texts).await?,
    ];
    let words = frequent_words(&cluster, &all, FIRST_RANK + options.rounds * RANKS_BETWEEN).await?;

    let mut seconds = [const { Vec::new() }; 4];
    let mut disturbed = seconds.clone();
    for round in 0..options.rounds {
        let word = words[FIRST_RANK + round * RANKS_BETWEEN].as_str();
        let questions = questions(word, [&a, &b]);
        for (at, question) in questions.iter().enumerate() {
            let asked = (round + at) % MEMBERS;
            let (calm, answer) = ask(&cluster, asked, question).await?;
            seconds[at].push(calm);
            let lost = (asked + 1) % MEMBERS;
            cluster.node(lost).kill();
            let (while_lost, again) = ask(&cluster, asked, question).await?;
            ensure!(
                answer == again,
                "{question:?} has another answer while a member is killed: {answer} and {again}"
            );
            disturbed[at].push(while_lost);
            cluster.restart(lost).await;
            cluster.complete().await;
        }
    }
    println!("\n{} MB in {} texts on three members:\n", options.megabytes, options.texts);
    println!("| question | s | highest | while a member is killed | highest |\n|---|--:|--:|--:|--:|");
    for ((name, _), (calm, lost)) in questions("", ["", ""]).iter().zip(seconds.iter().zip(&disturbed)) {
        let figures =
            [percentile(calm, 50), percentile(calm, 100), percentile(lost, 50), percentile(lost, 100)];
        println!("| `{name}` | {} |", figures.map(|seconds| format!("{seconds:.3}")).join(" | "));
    }
    Ok(())
}

/// The text that `TEXT` names, again and again, in pieces of about one size.
fn pieces(options: &Options) -> anyhow::Result<impl Iterator<Item = anyhow::Result<NamedTempFile>>> {
    let path = std::env::var_os("TEXT").context("TEXT names a text")?;
    let mut text = BufReader::new(File::open(path)?);
    ensure!(!text.fill_buf()?.is_empty(), "TEXT names an empty file");
    let bytes = options.megabytes as u64 * MEGABYTE / options.texts as u64;
    Ok((0..options.texts).map(move |_| {
        let (mut piece, mut missing) = (NamedTempFile::new()?, bytes);
        while missing > 0 {
            missing -= std::io::copy(&mut text.by_ref().take(missing), &mut piece)?;
            if missing > 0 {
                text.rewind()?;
            }
        }
        // Up to the end of a line.
        let mut rest = Vec::new();
        text.read_until(b'\n', &mut rest)?;
        piece.write_all(&rest)?;
        Ok(piece)
    }))
}

fn questions<'a>(word: &'a str, [a, b]: [&'a str; 2]) -> [Question<'a>; 4] {
    [
        ("find", vec![("phrase", word)]),
        ("compare", vec![("a", a), ("b", b)]),
        ("collocates", vec![("word", word)]),
        ("dispersion", vec![("phrase", word)]),
    ]
}

async fn ask(
    cluster: &Wordraft,
    member: usize,
    (route, parameters): &Question<'_>,
) -> anyhow::Result<(f64, Value)> {
    let begun = Instant::now();
    let request = cluster.member(member).room().request(Method::GET, route).query(parameters);
    let answer = Answer::of(request).await?.ok();
    Ok((begun.elapsed().as_secs_f64(), answer.json()))
}

/// Its id, when it is done.
async fn count(cluster: &Wordraft, documents: &[String]) -> anyhow::Result<String> {
    let room = cluster.member(0).room();
    let job = room.post_json("jobs", &json!({ "documents": documents })).await?.ok().json();
    let id = job["id"].as_str().context("a job has an id")?.to_owned();
    cluster.member(0).result(&id).await;
    Ok(id)
}

async fn frequent_words(cluster: &Wordraft, job: &str, number: usize) -> anyhow::Result<Vec<String>> {
    let page = cluster.member(0).room().get(&format!("jobs/{job}/words?limit={number}")).await?.ok().json();
    let words = page["words"].as_array().context("a list of words")?;
    let words: Vec<String> =
        words.iter().filter_map(|entry| Some(entry["word"].as_str()?.to_owned())).collect();
    ensure!(words.len() == number, "these texts have only {} different words", words.len());
    Ok(words)
}
