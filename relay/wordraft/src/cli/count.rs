//! `wordraft count`.

use super::cluster_job;
use super::failure::Failure;
use super::hiding::Hiding;
use super::input::Input;
use super::local::{Counted, Words};
use super::output::Output;
use super::reading::{self, Reading};
use super::table_file::TableFile;
use super::texts::{InputResults, TextResult};
use super::{Global, input, local, progress, report};
use base::limits;
use clap::builder::{PossibleValue, StringValueParser, TypedValueParser};
use questions::Hidden;
use server::api::RefusedFile;
use std::ffi::OsStr;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Instant;
use words::{
    ByCount, CSV_HEADER, CountReport, CountedWord, Mode, Overview, ReportDocument, Sums, Table, Top, Totals,
    WordOptions, put_csv_line,
};

const TOP_DEFAULT: u32 = 10;

/// The help heading of the options that select where texts are counted.
const PLACE: &str = "On the cluster, or without one";

/// Count the words of files
///
/// Several files are counted together; a directory means all files in it. The cluster stores the texts for a day, unless you use --keep or
/// --forget.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    #[command(flatten)]
    counting: CountOptions,
    /// Count only words, lines and bytes, which is as fast as reading the text. A word hyphenated at the end of a line counts as two
    #[arg(long, help_heading = None, requires = "local", conflicts_with_all = ["csv", "top", "min", "output", "stop_words", "without"])]
    totals: bool,
}

// Options shared by `count` and `ngrams`. A doc comment here would replace the command's description.
#[derive(Debug, clap::Args)]
pub struct CountOptions {
    /// Files, directories, or patterns such as 'docs/**/*.txt'; - reads standard input
    #[arg(required_unless_present = "documents", value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Count stored texts instead: ids, names, or conditions such as 'author=Jane Austen & year<1815'
    #[arg(long, value_name = "TEXTS", conflicts_with_all = ["files", "local", "keep", "forget", "encoding", "column", "taken_as"])]
    pub documents: Option<String>,
    /// Word rules: as a reader sees words; by Unicode's rules (UAX #29); or anything between white space, or ASCII white space.
    /// Options follow `words`, separated by commas
    #[arg(long, default_value_t, value_parser = mode_parser())]
    pub mode: Mode,
    /// Number of entries to show, by frequency [default: 10; with --csv all]
    #[arg(long, alias = "limit", value_name = "N")]
    pub top: Option<u32>,
    /// Minimum frequency. Totals stay the same
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub min: u64,
    #[command(flatten)]
    pub hiding: Hiding,
    /// Print all entries as CSV
    #[arg(long, conflicts_with = "json")]
    pub csv: bool,
    /// Write all entries to a file: .xlsx, .csv or .json
    #[arg(long, value_name = "FILE", conflicts_with = "csv")]
    pub output: Option<PathBuf>,
    /// Count in this process, without a cluster
    #[arg(long, help_heading = PLACE)]
    pub local: bool,
    /// Number of threads for --local [default: one per core]
    #[arg(long, help_heading = PLACE, value_name = "N", requires = "local")]
    pub threads: Option<NonZeroUsize>,
    /// Have this many members count each part and compare their results. Members that count wrong are reported, and get no more tasks
    #[arg(long, help_heading = PLACE, value_name = "K", default_value_t = 1, value_parser = verify_parser())]
    pub verify: u8,
    /// Store the texts permanently
    #[arg(long, help_heading = PLACE, conflicts_with_all = ["forget", "local"])]
    pub keep: bool,
    /// Delete the texts after counting
    #[arg(long, help_heading = PLACE, conflicts_with = "local")]
    pub forget: bool,
    #[command(flatten, next_help_heading = "How files are read")]
    pub reading: Reading,
}

impl Arguments {
    pub fn is_local(&self) -> bool {
        self.counting.local
    }
}

impl CountOptions {
    pub fn check_local(&self) -> Result<(), Failure> {
        match self.verify {
            ..=1 => Ok(()),
            _ => Err(Failure::usage("--verify needs a cluster, and --local does not use one")
                .hint("remove one of them")),
        }
    }

    pub fn threads(&self) -> NonZeroUsize {
        local::threads(self.threads)
    }

    /// Returns the number of entries in a report.
    pub fn top(&self) -> usize {
        self.top.unwrap_or(TOP_DEFAULT) as usize
    }
}

/// Parses a mode, and lists the possible values for help and completion.
pub fn mode_parser() -> impl TypedValueParser<Value = Mode> {
    ModeParser
}

#[derive(Clone)]
struct ModeParser;

impl TypedValueParser for ModeParser {
    type Value = Mode;

    fn parse_ref(
        &self,
        command: &clap::Command,
        argument: Option<&clap::Arg>,
        value: &OsStr,
    ) -> Result<Mode, clap::Error> {
        StringValueParser::new().try_map(|text| text.parse()).parse_ref(command, argument, value)
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        let plain = Mode::ALL.into_iter().map(|mode| PossibleValue::new(mode.as_str()));
        let with_option = |option: WordOptions| {
            let help = option.descriptions().collect::<String>();
            PossibleValue::new(Mode::WordsWith(option).as_str()).help(help)
        };
        Some(Box::new(plain.chain(WordOptions::each().map(with_option))))
    }
}

fn verify_parser() -> impl clap::builder::TypedValueParser<Value = u8> {
    clap::value_parser!(u8).range(1..=i64::from(limits::VERIFY_MAX))
}

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    cluster_job::run(global, arguments.counting, 1, output).await
}

/// Counts in this process.
pub fn run_local(arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let Arguments { counting: arguments, totals } = arguments;
    arguments.check_local()?;
    let (threads, top, hidden) =
        (arguments.threads(), arguments.top(), arguments.hiding.read(arguments.mode)?);
    let file = arguments.output.as_deref().map(TableFile::create).transpose()?;
    let inputs = input::all(arguments.files.clone())?;
    let bar = progress::bytes("counting", inputs.iter().map(|input| input.bytes()).sum());
    let start = Instant::now();
    if totals {
        let sums = local::sums(arguments.mode, &inputs, &arguments.reading, threads, &bar);
        bar.finish_and_clear();
        let (texts, refused) = all_texts(&inputs, sums?);
        if !texts.is_empty() {
            let mut all = Sums::default();
            texts.iter().for_each(|(_, text)| all += text.made);
            write_sums(arguments.mode, all, output)?;
        }
        return reading::check_refused(&refused);
    }
    let wants_table = arguments.csv || file.is_some() || !hidden.is_empty();
    let report_top = (!wants_table).then_some(top);
    let counted = local::count(arguments.mode, report_top, &inputs, &arguments.reading, threads, &bar);
    let seconds = start.elapsed().as_secs_f64();
    bar.finish_and_clear();
    let (words, per_input) = counted?;
    let (texts, refused) = all_texts(&inputs, per_input);
    if !texts.is_empty() {
        match words {
            Words::Table(table) if arguments.csv => write_csv(&table, &arguments, &hidden, output)?,
            Words::Table(table) => {
                let mut overview = Overview::of(&table, top);
                if !hidden.is_empty() {
                    overview.top = top_of(&table, top, &hidden);
                }
                let report = local_report(&arguments, &overview, &texts, seconds);
                if let Some(file) = file {
                    let words = ByCount::of(&mut table.entries());
                    let words = words.iter().take_while(|(_, count)| *count >= arguments.min);
                    let words = words.filter(|(word, _)| !hidden.hides(word));
                    file.write(&report, words.map(|(word, count)| Ok((word.into(), count))))?;
                }
                write_report(&report, &hidden, output)?;
            }
            Words::Overview(overview) => {
                write_report(&local_report(&arguments, &overview, &texts, seconds), &hidden, output)?;
            }
        }
    }
    reading::check_refused(&refused)
}

/// Returns the texts of all inputs with their document names, and the unreadable files.
pub fn all_texts<T>(
    inputs: &[Input],
    per_input: Vec<InputResults<T>>,
) -> (Vec<(String, TextResult<T>)>, Vec<RefusedFile>) {
    let (mut texts, mut refused) = (Vec::new(), Vec::new());
    for ((input, name), found) in inputs.iter().zip(input::document_names(inputs)).zip(per_input) {
        let is_one = found.made.len() == 1;
        // A document's name is its input's path without the directories common to all inputs.
        let shared = input.name().len() - name.len();
        for text in found.made {
            reading::remark(&text.name, &text.about);
            let inner = text.name.get(shared..).filter(|_| !is_one).unwrap_or(&name).to_owned();
            texts.push((inner, text));
        }
        refused.extend(found.refused);
    }
    (texts, refused)
}

/// Returns each text's totals, if there are several texts.
pub fn per_document<T>(
    texts: &[(String, TextResult<T>)],
    totals: impl Iterator<Item = Totals>,
) -> Vec<ReportDocument> {
    let of = |((name, text), totals): (&(String, TextResult<T>), Totals)| {
        ReportDocument::new(text.name.clone(), Some(name.clone()), totals)
    };
    texts.iter().filter(|_| texts.len() > 1).zip(totals).map(of).collect()
}

fn local_report(
    arguments: &CountOptions,
    overview: &Overview,
    texts: &[(String, TextResult<Counted>)],
    seconds: f64,
) -> CountReport {
    let documents: Vec<String> = texts.iter().map(|(_, text)| text.name.clone()).collect();
    let by_space = || texts.iter().map(|(_, text)| text.made.sums.by_space).sum();
    let mut report = CountReport {
        total_by_space: arguments.mode.is_words().then(by_space),
        seconds,
        per_document: per_document(texts, texts.iter().map(|(_, text)| text.made.totals)),
        ..CountReport::of(arguments.mode, documents, overview)
    };
    report.top.retain(|word| word.count >= arguments.min);
    report.with_characters(
        texts.iter().map(|(_, text)| arguments.mode.is_words().then_some(text.made.sums.characters)),
    )
}

/// Like `wc`: lines, words, bytes.
fn write_sums(mode: Mode, sums: Sums, output: &mut Output) -> Result<(), Failure> {
    if output.is_json() {
        return output.json(&serde_json::json!({
            "mode": mode, "bytes": sums.bytes, "lines": sums.lines, "total": sums.total
        }));
    }
    output.line(format_args!("{} {} {}", sums.lines, sums.total, sums.bytes))
}

pub fn write_report(report: &CountReport, hidden: &Hidden, output: &mut Output) -> Result<(), Failure> {
    if output.is_json() { output.json(report) } else { report::write(report, hidden.is_empty(), output) }
}

/// Returns the most frequent words that are not hidden.
fn top_of(table: &Table, limit: usize, hidden: &Hidden) -> Vec<CountedWord> {
    let (mut top, mut entries) = (Top::new(limit), table.entries());
    while let Some(entry) = entries.next_entry() {
        if !hidden.hides(entry.word) {
            top.add(entry);
        }
    }
    top.finish()
}

fn write_csv(
    table: &Table,
    arguments: &CountOptions,
    hidden: &Hidden,
    output: &mut Output,
) -> Result<(), Failure> {
    match arguments.top {
        Some(top) => {
            let words = top_of(table, top as usize, hidden);
            let words = words.iter().map(|word| (word.word.as_slice(), word.count));
            write_rows(words, arguments, hidden, output)
        }
        None => write_rows(ByCount::of(&mut table.entries()).iter(), arguments, hidden, output),
    }
}

/// Writes CSV. `rows` must be sorted by descending count.
pub fn write_rows(
    rows: impl Iterator<Item = (impl AsRef<[u8]>, u64)>,
    arguments: &CountOptions,
    hidden: &Hidden,
    output: &mut Output,
) -> Result<(), Failure> {
    output.bytes(CSV_HEADER)?;
    let mut line = Vec::new();
    let top = arguments.top.map_or(usize::MAX, |top| top as usize);
    let rows = rows
        .take_while(|(_, count)| *count >= arguments.min)
        .filter(|(word, _)| !hidden.hides(word.as_ref()));
    for (word, count) in rows.take(top) {
        line.clear();
        put_csv_line(&mut line, word.as_ref(), count);
        output.bytes(&line)?;
    }
    Ok(())
}
