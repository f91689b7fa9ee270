//! `wordraft count`.

use super::failure::Failure;
use super::hiding::Hiding;
use super::output::Output;
use super::reading::{self, Reading};
use super::table_file::TableFile;
use super::{input, report};
use api::RefusedFile;
use base::limits;
use clap::builder::{PossibleValue, StringValueParser, TypedValueParser};
use local::Files;
use questions::Hidden;
use std::ffi::OsStr;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Instant;
use words::{ByCount, CSV_HEADER, CountReport, Mode, Sums, WordOptions, put_csv_line};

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
    pub counting: CountOptions,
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
    #[arg(long, value_name = "TEXTS", conflicts_with_all = ["files", "local", "keep", "forget", "forget_all", "encoding", "column", "sheet", "rows", "taken_as"])]
    pub documents: Option<String>,
    /// Word rules. Options follow `words`, separated by commas
    #[arg(long, default_value_t, value_parser = ModeParser)]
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
    #[arg(long, help_heading = PLACE, value_name = "K", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=i64::from(limits::VERIFY_MAX)))]
    pub verify: u8,
    /// Store the texts permanently
    #[arg(long, help_heading = PLACE, conflicts_with_all = ["forget", "local"])]
    pub keep: bool,
    /// Delete the texts after counting. The result stays; `wordraft jobs rm` deletes it
    #[arg(long, help_heading = PLACE, conflicts_with = "local")]
    pub forget: bool,
    /// Delete both the texts and the result after counting
    #[arg(long, help_heading = PLACE, conflicts_with_all = ["local", "keep", "forget"])]
    pub forget_all: bool,
    #[command(flatten, next_help_heading = "How files are read")]
    pub reading: Reading,
}

impl CountOptions {
    pub fn check_local(&self) -> Result<(), Failure> {
        match self.verify {
            ..=1 => Ok(()),
            _ => Err(Failure::usage("--verify needs a cluster, and --local does not use one")
                .hint("remove one of them")),
        }
    }

    /// Runs `count` on the files in this process.
    pub fn locally<T>(
        &self,
        count: impl FnOnce(&Files) -> Result<T, local::Error>,
    ) -> Result<(T, Vec<RefusedFile>), Failure> {
        let settings = self.reading.settings(self.mode, self.threads);
        input::read("counting", input::all(self.files.clone())?, settings, count)
    }

    /// Adds the time to a local report, and applies `--min`.
    pub fn complete(&self, mut report: CountReport, start: Instant) -> CountReport {
        report.top.retain(|word| word.count >= self.min);
        CountReport { seconds: start.elapsed().as_secs_f64(), ..report }
    }

    /// Returns the number of entries in a report.
    pub fn top(&self) -> usize {
        self.top.unwrap_or(TOP_DEFAULT) as usize
    }
}

/// Parses a mode, and lists the possible values for help and completion.
#[derive(Clone)]
pub struct ModeParser;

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
        let plain = Mode::ALL.into_iter().map(|mode| {
            let help = match mode.is_words() {
                true => "Words as a reader sees them, also in languages without spaces".to_owned(),
                false => mode.description(),
            };
            PossibleValue::new(mode.as_str()).help(help)
        });
        let with_option = |option: WordOptions| {
            let help = option.descriptions().collect::<String>();
            PossibleValue::new(Mode::WordsWith(option).as_str()).help(help)
        };
        Some(Box::new(plain.chain(WordOptions::each().map(with_option))))
    }
}

/// Counts in this process.
pub fn run_local(arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let Arguments { counting: arguments, totals } = arguments;
    arguments.check_local()?;
    let (top, hidden) = (arguments.top(), arguments.hiding.read(arguments.mode)?);
    let (file, start) = (arguments.output.as_deref().map(TableFile::create).transpose()?, Instant::now());
    if totals {
        let (texts, refused) = arguments.locally(Files::sums)?;
        if !texts.is_empty() {
            let mut all = Sums::default();
            texts.iter().for_each(|text| all += text.value);
            write_sums(arguments.mode, all, output)?;
        }
        return reading::check_refused(&refused);
    }
    if !arguments.csv && file.is_none() && hidden.is_empty() {
        let (report, refused) = arguments.locally(|files| files.report(top))?;
        if !report.documents.is_empty() {
            write_report(&arguments.complete(report, start), &hidden, output)?;
        }
        return reading::check_refused(&refused);
    }
    let (counts, refused) = arguments.locally(Files::count)?;
    if counts.is_empty() {
        return reading::check_refused(&refused);
    }
    if arguments.csv && arguments.top.is_some() {
        let words = counts.top(top, &hidden).into_iter().map(|word| (word.word, word.count));
        write_rows(words, &arguments, &hidden, output)?;
    } else if arguments.csv {
        write_rows(ByCount::of(&mut counts.table.entries()).iter(), &arguments, &hidden, output)?;
    } else {
        let report = arguments.complete(counts.report(top, &hidden), start);
        if let Some(file) = file {
            let words = ByCount::of(&mut counts.table.entries());
            let words = words.iter().take_while(|(_, count)| *count >= arguments.min);
            let words = words.filter(|(word, _)| !hidden.hides(word));
            file.write(&report, words.map(|(word, count)| Ok((word.into(), count))))?;
        }
        write_report(&report, &hidden, output)?;
    }
    reading::check_refused(&refused)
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
