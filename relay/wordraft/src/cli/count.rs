//! `wordraft count`.

use super::Global;
use super::failure::Failure;
use super::output::Output;
use super::reading::{self, Reading};
use super::shared_options::{SharedOptions, print_warnings};
use super::table_file::Export;
use super::{input, name_fields, report};
use api::RefusedFile;
use base::limits;
use local::{Files, NamePattern};
use questions::{Answered, Ask, Counting};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Instant;
use words::{CSV_HEADER, CountReport, Sums, put_csv_line};

const TOP_DEFAULT: u32 = 10;

/// The help heading of the options that select where texts are counted.
const PLACE: &str = "On the cluster, or without one";

/// Count the words of files, or of stored texts
///
/// Several files are counted together; a directory means all files in it. The cluster stores the texts for a day, unless you use --keep or
/// --forget.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    #[command(flatten)]
    pub counting: CountOptions,
    /// Count only words, lines and bytes, which is as fast as reading the text. A word hyphenated at the end of a line counts as two
    #[arg(long, help_heading = None, requires = "local", conflicts_with_all = ["csv", "top", "min", "output", "stop_words", "without", "forms", "lemmas"])]
    totals: bool,
}

// Options shared by `count` and `ngrams`. A doc comment here would replace the command's description.
#[derive(Debug, clap::Args)]
pub struct CountOptions {
    /// Files, directories, or patterns such as 'docs/**/*.txt'; - reads standard input. Without files, all stored texts are counted
    #[arg(value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Number of entries to show, by frequency [default: 10; with --csv all]
    #[arg(long, visible_alias = "limit", value_name = "N")]
    pub top: Option<u32>,
    /// Minimum frequency. Totals stay the same
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub min: u64,
    #[command(flatten)]
    pub export: Export,
    #[command(flatten)]
    pub shared: SharedOptions<Counting>,
    /// Count in this process, without a cluster
    #[arg(long, help_heading = PLACE, requires = "files")]
    pub local: bool,
    /// Number of threads for --local [default: one per core]
    #[arg(long, help_heading = PLACE, value_name = "N", requires = "local")]
    pub threads: Option<NonZeroUsize>,
    /// Have this many members count each part and compare their results. Members that count wrong are reported, and get no more tasks
    #[arg(long, help_heading = PLACE, value_name = "K", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=i64::from(limits::VERIFY_MAX)))]
    pub verify: u8,
    /// Store the texts permanently
    #[arg(long, help_heading = PLACE, requires = "files", conflicts_with_all = ["forget", "local"])]
    pub keep: bool,
    /// Delete the texts after counting. The result stays; `wordraft jobs rm` deletes it
    #[arg(long, help_heading = PLACE, requires = "files", conflicts_with = "local")]
    pub forget: bool,
    /// Delete both the texts and the result after counting
    #[arg(long, help_heading = PLACE, requires = "files", conflicts_with_all = ["local", "keep", "forget"])]
    pub forget_all: bool,
    #[command(flatten, next_help_heading = "How files are read")]
    pub reading: Reading,
    #[arg(long, value_name = "PATTERN", requires_all = ["local", "documents"], help = name_fields::HELP, value_parser = name_fields::parse)]
    fields: Option<NamePattern>,
}

/// What a count has guessed or left out.
#[derive(Default)]
pub struct Omissions {
    pub warnings: Vec<String>,
    pub refused: Vec<RefusedFile>,
}

impl CountOptions {
    /// The request for phrases of this length, or words for 1. Prints its warnings.
    pub fn ask(&self, length: u8) -> Result<Ask<Counting>, Failure> {
        if self.local && self.verify > 1 {
            return Err(Failure::usage("--verify needs a cluster, and --local does not use one")
                .hint("remove one of them"));
        }

        let mut ask = self.shared.ask(Counting::new(length, self.min))?;
        ask.analysed.analysis.check(ask.common.word_rules())?;
        ask.common.check_documents()?;
        // Otherwise --top is the length of the report, and a file has all rows.
        if self.export.is_printed() {
            ask.limit = self.top.map(u64::from);
        }
        print_warnings(&ask.option_warnings());
        Ok(ask)
    }

    /// Runs `count` on the files in this process. It has no result if none could be read.
    fn locally<T>(
        &self,
        count: impl FnOnce(&Files) -> Result<T, local::Error>,
    ) -> Result<(Option<T>, Omissions), Failure> {
        let settings =
            self.reading.local(self.shared.common.word_rules(), self.threads, self.fields.clone())?;
        let ((counted, warnings), refused) =
            input::read("counting", input::all(self.files.clone())?, settings, |files| {
                let counted = count(files)?;
                let counted = (files.texts_read() > 0).then_some(counted);
                Ok((counted, files.take_warnings()))
            })?;
        print_warnings(&warnings);
        Ok((counted, Omissions { warnings, refused }))
    }

    /// Returns the number of entries in a report.
    pub fn top(&self) -> usize {
        self.top.unwrap_or(TOP_DEFAULT) as usize
    }
}

/// Counts words in this process.
pub fn run_local(global: &Global, arguments: &Arguments, output: &mut Output) -> Result<(), Failure> {
    if arguments.totals {
        count_totals(&arguments.counting, output)
    } else {
        count_files(global, &arguments.counting, 1, output)
    }
}

/// Counts phrases of this length in this process, or words for 1.
pub fn count_files(
    global: &Global,
    options: &CountOptions,
    length: u8,
    output: &mut Output,
) -> Result<(), Failure> {
    let file = options.export.open(&global.relay, output)?;
    let ask = options.ask(length)?;
    let start = Instant::now();
    let timed = |report| CountReport { seconds: start.elapsed().as_secs_f64(), ..report };

    let Some(file) = file else {
        let (report, omissions) = options.locally(|files| files.answer_with_report(&ask, options.top()))?;
        if let Some(report) = report {
            write_report(&timed(report), &ask, &omissions, output)?;
        }
        return reading::check_refused(&omissions.refused);
    };

    let (counted, omissions) = options.locally(|files| files.answer_count(&ask))?;
    let Some(counted) = counted else { return reading::check_refused(&omissions.refused) };
    if options.export.is_printed() {
        counted.rows(ask.limit, |rows| write_csv(rows, output))??;
    } else {
        let report = timed(counted.report(options.top())?);
        counted.rows(None, |rows| file.write(&report, rows.map(Ok)))??;
        write_report(&report, &ask, &omissions, output)?;
    }
    reading::check_refused(&omissions.refused)
}

/// Like `wc`: lines, words, bytes.
fn count_totals(options: &CountOptions, output: &mut Output) -> Result<(), Failure> {
    let common = options.ask(1)?.common;
    let (texts, omissions) = options.locally(|files| {
        files.select_by(&common)?;
        files.sums()
    })?;
    let Some(texts) = texts else { return reading::check_refused(&omissions.refused) };

    let mut sums = Sums::default();
    for text in texts {
        sums += text.value;
    }

    let Sums { lines, total, bytes, .. } = sums;
    if output.is_json() {
        output.json(
            &serde_json::json!({ "mode": common.word_rules(), "bytes": bytes, "lines": lines, "total": total }),
        )?;
    } else {
        output.line(format_args!("{lines} {total} {bytes}"))?;
    }
    reading::check_refused(&omissions.refused)
}

pub fn write_report(
    report: &CountReport,
    ask: &Ask<Counting>,
    omissions: &Omissions,
    output: &mut Output,
) -> Result<(), Failure> {
    if !output.is_json() {
        return report::write(report, ask.hidden(report.mode).is_empty(), output);
    }
    let warnings =
        [ask.option_warnings(), omissions.warnings.clone(), reading::left_out(&omissions.refused)].concat();
    output.json(&Answered::plain(report, warnings))
}

/// Unlike an exported table, this has the words byte for byte.
pub fn write_csv<'a>(
    rows: impl Iterator<Item = tables::Row<'a>>,
    output: &mut Output,
) -> Result<(), Failure> {
    output.bytes(CSV_HEADER)?;
    let mut line = Vec::new();
    for (word, count) in rows {
        line.clear();
        put_csv_line(&mut line, &word, count);
        output.bytes(&line)?;
    }
    Ok(())
}
