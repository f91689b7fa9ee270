//! `wordraft compare`: which words are typical of one text beside another.

use super::client::Client;
use super::count::{all_texts, mode_parser};
use super::failure::{Failure, Kind};
use super::hiding::Hiding;
use super::local::{self, Words};
use super::output::{Output, printable};
use super::reading::{self, Reading};
use super::size::{counted, thousands};
use super::table_file::TableFile;
use super::text_table::{Align, TextTable};
use super::{Global, input, progress, report};
use base::limits;
use measures::{ComparedTexts, ComparedWord, Comparison, ComparisonReport, ExplainedWord, Keywords};
use reqwest::Method;
use serde::de::DeserializeOwned;
use server::api::RefusedFile;
use server::service::Hidden;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use tables::Sheet;
use words::{Mode, Table, as_counted};

/// Find words that are unusually frequent in one text compared with another (keywords)
///
/// Each side is a file, a directory or a pattern such as 'novels/*.txt', counted in this process; or, with --stored, a selection of stored
/// texts.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// The text to examine
    #[arg(value_name = "A")]
    here: PathBuf,
    /// The text to compare it with [default with --stored: all other texts]
    #[arg(value_name = "B", required_unless_present = "stored")]
    there: Option<PathBuf>,
    /// Compare stored texts: A and B are names, ids or conditions such as 'year<1815', separated by commas, or the id of a finished job
    #[arg(long, conflicts_with_all = ["local", "threads", "encoding", "column", "taken_as"])]
    stored: bool,
    /// Word rules, as for `wordraft count`
    #[arg(long, default_value_t, value_parser = mode_parser())]
    mode: Mode,
    /// Minimum frequency in at least one of the texts
    #[arg(long, value_name = "N", default_value_t = 2)]
    min: u64,
    #[command(flatten)]
    hiding: Hiding,
    /// Number of words to show for each text [default: 10; in a file all]
    #[arg(long, alias = "limit", value_name = "N")]
    top: Option<u32>,
    /// Also write the words to a file: .xlsx, .csv or .json
    #[arg(long, value_name = "FILE", conflicts_with = "explain")]
    output: Option<PathBuf>,
    /// Show the formulas for this word, with its numbers
    #[arg(long, value_name = "WORD", conflicts_with_all = ["stop_words", "without"])]
    explain: Option<String>,
    /// Count in this process; the default without --stored
    #[arg(long, help_heading = "Files")]
    local: bool,
    /// Number of threads for counting [default: one per core]
    #[arg(long, help_heading = "Files", value_name = "N")]
    threads: Option<NonZeroUsize>,
    #[command(flatten, next_help_heading = "Files")]
    reading: Reading,
}

/// Words of each text that a person is shown.
const TOP_DEFAULT: u32 = 10;

impl Arguments {
    pub fn needs_relay(&self) -> bool {
        self.stored
    }
}

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    arguments.top.map_or(Ok(()), report::check_top)?;
    let file = arguments.output.as_deref().map(TableFile::create).transpose()?;
    let top = arguments.top.unwrap_or(if file.is_some() { limits::REPORT_TOP_MAX } else { TOP_DEFAULT });
    let (mut report, refused) = if arguments.stored {
        let client = Client::new(global.relay.clone())?;
        if let Some(word) = &arguments.explain {
            let explained = ask(&client, &arguments, &[("explain", word.clone())]).await?;
            return write_explanation(&explained, output);
        }
        let hiding = [vec![("top", top.to_string())], arguments.hiding.parameters()?].concat();
        (ask(&client, &arguments, &hiding).await?, Vec::new())
    } else {
        let hidden = arguments.hiding.read(arguments.mode)?;
        let sides = Sides::count(&arguments)?;
        if let Some(word) = &arguments.explain {
            write_explanation(&sides.explain(word)?, output)?;
            return reading::check_refused(&sides.refused());
        }
        sides.compare(&arguments, top, &hidden)
    };
    if let Some(file) = file {
        file.write_sheet(&Sheet::from(&report), &report)?;
        let shown = if output.is_json() { arguments.top } else { None }.unwrap_or(TOP_DEFAULT) as usize;
        report.typical.a.truncate(shown);
        report.typical.b.truncate(shown);
    }
    if output.is_json() {
        output.json(&report)?
    } else {
        write(&report, output)?
    }
    reading::check_refused(&refused)
}

async fn ask<T: DeserializeOwned>(
    client: &Client,
    arguments: &Arguments,
    more: &[(&str, String)],
) -> Result<T, Failure> {
    let name = |path: &PathBuf| path.to_string_lossy().into_owned();
    let (a, b) = (name(&arguments.here), arguments.there.as_ref().map(name).unwrap_or_default());
    let (mode, min) = (arguments.mode.to_string(), arguments.min.to_string());
    let request = client.request(Method::GET, "compare").query(&[("a", a), ("b", b)]);
    client.fetch(request.query(&[("mode", mode), ("min", min)]).query(more)).await
}

/// Texts that were counted in this process.
struct Sides([Side; 2]);

struct Side {
    name: String,
    table: Table,
    /// Files in which there is no text.
    refused: Vec<RefusedFile>,
}

impl Sides {
    fn count(arguments: &Arguments) -> Result<Sides, Failure> {
        let Arguments { here, there, mode, threads, reading, .. } = arguments;
        let there = there.as_ref().unwrap_or(here);
        if [here, there].iter().all(|path| path.as_os_str() == "-") {
            return Err(
                Failure::usage("standard input cannot be both texts").hint("name a file for one of them")
            );
        }
        let threads =
            threads.or_else(|| std::thread::available_parallelism().ok()).unwrap_or(NonZeroUsize::MIN);
        let count = |path: &PathBuf| Side::count(path.clone(), *mode, reading, threads);
        Ok(Sides([count(here)?, count(there)?]))
    }

    fn refused(&self) -> Vec<RefusedFile> {
        self.0.each_ref().map(|side| side.refused.clone()).concat()
    }

    fn words(&self) -> [u64; 2] {
        self.0.each_ref().map(|side| side.table.totals().total)
    }

    fn compare(
        self,
        arguments: &Arguments,
        top: u32,
        hidden: &Hidden,
    ) -> (ComparisonReport, Vec<RefusedFile>) {
        let mut typical = Keywords::new(self.words(), arguments.min, top as usize);
        let [here, there] = &self.0;
        here.table.for_each_with(&there.table, |word, counts| {
            if !hidden.hides(word) {
                typical.offer(counts, || word.to_vec());
            }
        });
        let refused = self.refused();
        let texts = self.0.map(|Side { name, table, .. }| {
            let totals = table.totals();
            ComparedTexts { name, total: totals.total, unique: totals.unique, job: None }
        });
        (ComparisonReport::new(arguments.mode, texts, typical.finish()), refused)
    }

    fn explain(&self, word: &str) -> Result<ExplainedWord, Failure> {
        let (mut found, word) = (None, as_counted(self.0[0].table.mode(), word));
        self.0[0].table.for_each_with(&self.0[1].table, |other, counts| {
            if other == word {
                found = Some(counts);
            }
        });
        let word = String::from_utf8_lossy(&word);
        let Some([here, there]) = found else {
            return Err(Failure::new(Kind::NotFound, format!("\"{word}\" is in neither text"))
                .hint("the table lists the words"));
        };
        let [words_here, words_there] = self.words();
        Ok(ExplainedWord::new(&word, &Comparison { here, there, words_here, words_there }))
    }
}

impl Side {
    fn count(path: PathBuf, mode: Mode, reading: &Reading, threads: NonZeroUsize) -> Result<Side, Failure> {
        let name = path.to_string_lossy().into_owned();
        let inputs = input::all(vec![path]).map_err(|failure| match failure.kind() {
            Kind::NotFound => failure.hint("check the path, or use --stored for stored texts"),
            _ => failure,
        })?;
        let bar = progress::bytes("counting", inputs.iter().map(|input| input.bytes()).sum());
        // Files may come from readers that wait in their own way, which they cannot while this thread serves others.
        let counted =
            tokio::task::block_in_place(|| local::count(mode, None, &inputs, reading, threads, &bar));
        bar.finish_and_clear();
        let (words, per_input) = counted?;
        let (texts, refused) = all_texts(&inputs, per_input);
        let Words::Table(table) = words else { unreachable!("nobody asked for less") };
        if table.totals().total == 0 {
            reading::check_refused(&refused)?;
            let message = if texts.is_empty() { "has no text in it" } else { "has no words" };
            return Err(Failure::usage(format!("{name} {message}")).hint("choose another text to compare"));
        }
        Ok(Side { name, table, refused })
    }
}

fn write(report: &ComparisonReport, output: &mut Output) -> Result<(), Failure> {
    for (letter, text) in ["A", "B"].iter().zip(&report.texts) {
        output.line(format!("{letter}  {}  {}", printable(&text.name), counted(text.total, "word")))?;
    }
    for (text, words) in report.texts.iter().zip([&report.typical.a, &report.typical.b]) {
        output.line("")?;
        let head = output.bold(format!("Typical of {}", printable(&text.name)));
        output.line(head)?;
        let mut table = TextTable::new([
            ("word", Align::Word),
            ("A", Align::Right),
            ("B", Align::Right),
            ("A per million", Align::Right),
            ("B per million", Align::Right),
            ("G2", Align::Right),
            ("log ratio", Align::Right),
        ]);
        for ComparedWord { word, count, per_million, g2, log_ratio, .. } in words {
            let [here, there] = count.map(thousands);
            let [a, b] = per_million.map(|rate| thousands(rate.round() as u64));
            table.row([word.clone(), here, there, a, b, shown(*g2), shown(*log_ratio)]);
        }
        table.write("no significant words", output)?;
    }
    output.line("")?;
    output.line(output.dim(
        "G2: how sure the difference is; from 3.84 on p < 0.05, from 15.13 on p < 0.0001 (four terms)\n\
         log ratio: how large it is; 1 is twice as often, 2 four times. --explain WORD shows the formulas",
    ))
}

fn shown(measure: Option<f64>) -> String {
    measure.map_or_else(|| "-".to_owned(), |value| format!("{value:.2}"))
}

fn write_explanation(explained: &ExplainedWord, output: &mut Output) -> Result<(), Failure> {
    if output.is_json() {
        return output.json(explained);
    }
    explained.formulas.iter().try_for_each(|formula| output.line(formula))
}
