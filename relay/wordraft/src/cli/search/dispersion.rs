//! `wordraft dispersion`: where in texts a word is.

use super::super::Global;
use super::super::client::Client;
use super::super::failure::Failure;
use super::super::local::lock;
use super::super::output::Output;
use super::super::reading::check_refused;
use super::super::size::{counted, thousands};
use super::super::table_file::TableFile;
use super::super::text_table::{Align, TextTable};
use super::{Texts, answer, local, nowhere};
use ::search::{HitPositions, Sizes, Span};
use reqwest::Method;
use server::api::{GroupView, RefusedFile, SpreadList, SpreadView};
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use tables::{Cell, Sheet};

/// Columns of a text from its beginning to its end.
const PLOT_COLUMNS: usize = 50;

/// Show where a word occurs in each text, and how evenly
#[derive(Debug, clap::Args)]
pub struct Dispersion {
    /// Word or phrase, with wildcards as for `wordraft find`
    word: String,
    /// Show the frequency by year, author, or another field of the stored texts
    #[arg(long, value_name = "FIELD", conflicts_with_all = ["files", "local"])]
    by: Option<String>,
    /// Write one row per text, or with --by per group, to a file: .xlsx, .csv or .json
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
    #[command(flatten, next_help_heading = "Texts")]
    pub texts: Texts,
}

pub async fn dispersion(global: &Global, arguments: Dispersion, output: &mut Output) -> Result<(), Failure> {
    let Dispersion { word, texts, by, output: file } = &arguments;
    let file = file.as_deref().map(TableFile::create).transpose()?;
    let (list, refused) = match texts.local {
        true => dispersion_here(word, texts)?,
        false => {
            let client = Client::new(global.relay.clone())?;
            texts.query(word)?;
            let (parameters, refused) = texts.on_cluster(&client).await?;
            let by = by.as_ref().map(|field| ("by", field));
            let request = client.request(Method::GET, "dispersion").query(&parameters).query(by.as_slice());
            (client.fetch(request.query(&[("phrase", word)])).await?, refused)
        }
    };
    answer(&list, file, sheet, write, output)?;
    check_refused(&refused)
}

#[derive(Default)]
struct Found {
    marks: HitPositions,
    bytes: u64,
    words: u64,
}

fn dispersion_here(word: &str, texts: &Texts) -> Result<(SpreadList, Vec<RefusedFile>), Failure> {
    let (query, sizes) = (texts.query(word)?, Sizes::new(texts.mode));
    let (found, refused) = local::search(
        texts,
        (&query, Span { left: 0, right: 0 }),
        Mutex::<Found>::default,
        |found, stretch| {
            let (marks, words) = (HitPositions::of(&query, stretch), sizes.words(stretch)?);
            let mut found = lock(found);
            found.marks.join(marks);
            found.bytes += stretch.own().len() as u64;
            found.words += words;
            Ok(())
        },
        |found| found.into_inner().unwrap_or_else(PoisonError::into_inner),
    )?;
    let view = |(name, text): (String, super::super::texts::Text<Found>)| {
        let Found { marks, bytes, words } = text.made;
        SpreadView::new(text.name, name, bytes, words, &marks)
    };
    let texts = (word.to_owned(), texts.mode, found.into_iter().map(view).collect());
    Ok((SpreadList::new(texts.0, texts.1, texts.2), refused))
}

fn sheet(list: &SpreadList) -> Sheet<'_> {
    let text = |text: &SpreadView| {
        vec![text.name.as_str().into(), text.total.into(), text.hits.into(), text.per_million.into()]
    };
    let group = |group: &GroupView| {
        let counts = [group.texts, group.total, group.hits].map(Cell::from);
        [group.value.as_deref().into()].into_iter().chain(counts).chain([group.per_million.into()]).collect()
    };
    match &list.groups {
        Some(groups) => Sheet {
            name: "groups",
            head: vec!["group", "texts", "words", "hits", "per million"],
            rows: groups.iter().map(group).collect(),
        },
        None => Sheet {
            name: "texts",
            head: vec!["text", "words", "hits", "per million"],
            rows: list.texts.iter().map(text).collect(),
        },
    }
}

fn write(list: &SpreadList, output: &mut Output) -> Result<(), Failure> {
    if list.hits == 0 && !list.texts.is_empty() {
        return output.line(nowhere(&list.phrase));
    }
    match &list.groups {
        Some(groups) => write_groups(groups, output)?,
        None => write_texts(list, output)?,
    }
    output.line("")?;
    let [range, parts] = list.range;
    output.line(format!("{}, in {range} of {}", counted(list.hits, "hit"), counted(parts, "text")))?;
    for formula in &list.formulas {
        output.line(output.dim(formula))?;
    }
    match list.formulas.is_empty() {
        true => Ok(()),
        false => output.line(output.dim("DP and DPnorm: 0 is even, 1 uneven. Juilland's D: 1 is even")),
    }
}

/// Bars are as long as the rates are high.
fn write_groups(groups: &[GroupView], output: &mut Output) -> Result<(), Failure> {
    let mut table = TextTable::new([
        ("group", Align::Word),
        ("texts", Align::Right),
        ("words", Align::Right),
        ("hits", Align::Right),
        ("per million", Align::Right),
        ("", Align::Left),
    ]);
    let most = groups.iter().map(|group| group.per_million).fold(0.0, f64::max);
    for GroupView { value, texts, total, hits, per_million } in groups {
        let value = value.clone().unwrap_or_else(|| "(without)".to_owned());
        let [texts, total, hits, rate] = [*texts, *total, *hits, per_million.round() as u64].map(thousands);
        let columns = if most > 0.0 { (per_million / most * PLOT_COLUMNS as f64).ceil() as usize } else { 0 };
        table.row([value, texts, total, hits, rate, "█".repeat(columns)]);
    }
    table.write("there are no texts", output)
}

fn write_texts(list: &SpreadList, output: &mut Output) -> Result<(), Failure> {
    let mut table = TextTable::new([
        ("text", Align::Word),
        ("words", Align::Right),
        ("hits", Align::Right),
        ("per million", Align::Right),
        ("from beginning to end", Align::Left),
    ]);
    for text in &list.texts {
        let [words, hits, rate] = [text.total, text.hits, text.per_million.round() as u64].map(thousands);
        let is_hidden = text.places.is_empty() && text.hits > 0;
        let plot = if is_hidden { "hidden from view-only links".to_owned() } else { plot(&text.places) };
        table.row([text.name.clone(), words, hits, rate, plot]);
    }
    table.write("there are no texts", output)
}

fn plot(places: &[f64]) -> String {
    let mut plot = ['·'; PLOT_COLUMNS];
    for place in places {
        plot[((place * PLOT_COLUMNS as f64) as usize).min(PLOT_COLUMNS - 1)] = '│';
    }
    plot.iter().collect()
}
