//! `wordraft compare`: chooses the two corpora, as files or stored texts, and prints their keywords.

use super::failure::Failure;
use super::output::Output;
use super::reading::{self, Reading};
use super::shared_options::{SharedOptions, check_length, print_warnings};
use super::table_file::{Export, TableFile};
use super::{Global, answer, client, input, name_fields, report};
use api::RefusedFile;
use api::client::Sides;
use local::{Files, NamePattern, Others, Side};
use questions::keywords::{Compare, Compared, Reference};
use questions::selection::Selection;
use questions::{Answered, Ask, Readings};
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use tables::Sheet;
use words::Table;

/// Find words that are unusually frequent in one text compared with another (keyness)
///
/// Each side is a file, a directory or a pattern such as 'novels/*.txt', counted in this process. With --stored or --files, it is a
/// selection of texts.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// The text to examine
    #[arg(value_name = "A")]
    target: PathBuf,
    /// The text to compare it with [default with --stored or --files: the other texts that have the fields by which A is selected]
    #[arg(value_name = "B", required_unless_present_any = ["stored", "files", "reference_list"])]
    reference: Option<PathBuf>,
    /// Instead of B: a table with a word and its frequency in each row
    #[arg(long, value_name = "FILE", conflicts_with = "reference")]
    reference_list: Option<PathBuf>,
    /// Compare stored texts: A and B are names, ids or conditions such as 'year<1815', separated by commas, or the id of a finished job
    #[arg(long, conflicts_with_all = ["local", "threads", "encoding", "column", "taken_as"])]
    pub stored: bool,
    #[command(flatten)]
    question: Compare,
    #[command(flatten)]
    shared: SharedOptions<Compare>,
    /// Number of words to show for each text [default: 10; exported all]
    #[arg(long, visible_alias = "limit", value_name = "N")]
    top: Option<u32>,
    #[command(flatten)]
    export: Export,
    /// Compare texts of these files: A and B are then selections, as with --stored
    #[arg(long, help_heading = "Files", value_name = "FILE", num_args = 1.., conflicts_with = "stored")]
    files: Vec<PathBuf>,
    #[arg(
        long,
        help_heading = "Files",
        value_name = "PATTERN",
        requires = "files",
        conflicts_with = "stored"
    )]
    #[arg(help = name_fields::HELP, value_parser = name_fields::parse)]
    fields: Option<NamePattern>,
    /// Count in this process; the default without --stored
    #[arg(long, help_heading = "Files")]
    local: bool,
    /// Number of threads for counting [default: one per core]
    #[arg(long, help_heading = "Files", value_name = "N")]
    threads: Option<NonZeroUsize>,
    #[command(flatten, next_help_heading = "Files")]
    reading: Reading,
}

/// Keywords per side in a terminal.
const TOP_DEFAULT: u32 = 10;

const TEXTS: [&str; 2] = ["texts of A", "texts of B"];

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    arguments.top.map_or(Ok(()), report::check_top)?;
    let file = arguments.export.open(&global.relay, output)?;
    let mut ask = arguments.shared.ask(arguments.question.clone())?;
    ask.analysed.analysis.check(ask.common.word_rules())?;
    let list = arguments.reference_list.as_deref().map(FrequencyList::read).transpose()?;

    let top = if file.is_some() { arguments.top } else { arguments.top.or(Some(TOP_DEFAULT)) };
    ask.limit = top.map(u64::from);

    let mut comparison = Comparison {
        arguments: &arguments,
        ask,
        file,
        refused: Vec::new(),
        readings: Readings::default(),
        warnings: Vec::new(),
    };
    let compared = if arguments.stored {
        comparison.on_cluster(global, list).await?
    } else {
        comparison.on_files(list)?
    };
    comparison.write(compared, output)
}

struct FrequencyList {
    name: String,
    content: String,
}

impl FrequencyList {
    fn read(path: &Path) -> Result<FrequencyList, Failure> {
        let name = path.file_name().unwrap_or_default().display().to_string();
        Ok(FrequencyList { name, content: input::list(path)? })
    }
}

struct Comparison<'a> {
    arguments: &'a Arguments,
    ask: Ask<Compare>,
    file: Option<TableFile>,
    refused: Vec<RefusedFile>,
    /// Of the files on both sides.
    readings: Readings,
    warnings: Vec<String>,
}

impl Comparison<'_> {
    async fn on_cluster(
        &mut self,
        global: &Global,
        list: Option<FrequencyList>,
    ) -> Result<Answered<Compared>, Failure> {
        check_length(&self.ask)?;
        let client = client::of(&global.relay)?;
        if let Some(file) = &self.file {
            file.check_no_source(&client).await?;
        }

        let reference = self.arguments.reference.as_deref().map(Path::to_string_lossy);
        let sides = Sides {
            target: &self.arguments.target.to_string_lossy(),
            reference: reference.as_deref(),
            reference_list: list.as_ref().map(|list| (list.name.as_str(), list.content.as_str())),
        };
        let compared = client.compare(&self.ask, sides).await?;

        if let (Some(file), Compared::Words(report)) = (&mut self.file, &compared.answer) {
            for (label, job) in TEXTS.iter().zip(report.texts.iter().map_while(|side| side.job)) {
                file.note_stored(label, &client, (Some(&job.to_string()), None)).await?;
            }
        }
        Ok(compared)
    }

    fn on_files(&mut self, list: Option<FrequencyList>) -> Result<Answered<Compared>, Failure> {
        let Arguments { target, reference, .. } = self.arguments;
        if target.as_os_str() == "-" && reference.as_ref() == Some(target) {
            return Err(
                Failure::usage("standard input cannot be both texts").hint("name a file for one of them")
            );
        }

        let mut target = (target.display().to_string(), self.count(Some(target), TEXTS[0])?.1);
        let reference = match list {
            Some(FrequencyList { name, content }) => (name, Reference::List(content)),
            None => {
                let (others, table) = self.count(reference.as_deref(), TEXTS[1])?;
                let name = match (reference, others) {
                    (Some(reference), _) => reference.display().to_string(),
                    (None, Some(Others::Named(name))) => name,
                    (None, Some(Others::WithoutHit(search))) => {
                        target.0 = format!("texts that mention {search}");
                        format!("texts that do not mention {search}")
                    }
                    (None, None) => "the rest".to_owned(),
                };
                (name, Reference::Count(table))
            }
        };
        Ok(self.ask.compare(target, reference, None)?)
    }

    /// Counts one side in this process. `None` is the others among --files.
    fn count(&mut self, side: Option<&Path>, label: &str) -> Result<(Option<Others>, Table), Failure> {
        let Arguments { target, files: shared, fields, threads, reading, .. } = self.arguments;
        let paths =
            if shared.is_empty() { side.into_iter().map(Path::to_owned).collect() } else { shared.clone() };
        let inputs = input::all_or_suggest(paths, "--stored")?;
        let settings = reading.local(self.ask.common.word_rules(), *threads, fields.clone())?;

        let selection = Selection::from(&*side.unwrap_or(target).to_string_lossy());
        let texts = match side {
            None => Side::Others(&selection),
            Some(_) if shared.is_empty() => Side::All,
            Some(_) => Side::Selected(&selection),
        };
        let mut others = None;
        let count = |files: &Files| {
            let table;
            (others, table) = files.count_side(&self.ask, texts)?;
            self.readings.merge(files.take_readings());
            self.warnings.extend(files.take_warnings());
            if let Some(file) = &mut self.file {
                file.note(label, &files.texts_read());
            }
            Ok(table)
        };
        let (table, mut refused) =
            tokio::task::block_in_place(|| input::read("counting", inputs, settings, count))?;

        if table.totals().total == 0 {
            reading::check_refused(&refused)?;
        }
        refused.retain(|file| self.refused.iter().all(|known| known.name != file.name));
        self.refused.append(&mut refused);
        Ok((others, table))
    }

    fn write(self, mut compared: Answered<Compared>, output: &mut Output) -> Result<(), Failure> {
        let Arguments { question, shared, export, top, .. } = self.arguments;
        compared.warn(self.warnings.into_iter().chain(self.readings.warning()).collect());
        print_warnings(&compared.warnings);
        compared.warn(reading::left_out(&self.refused));

        if let (Some(mut file), Compared::Words(report)) = (self.file, &compared.answer) {
            file.note("question", &("compare", question));
            file.note("A", &report.texts[0].name);
            file.note("B", &report.texts[1].name);
            shared.describe(&mut file, report.mode);
            file.note("warning", &compared.warnings);
            file.write_sheet(&compared.add_to_sheet(Sheet::from(report)), &compared)?;

            // The file has all keywords, and the terminal only the first.
            let shown = top.filter(|_| output.is_json()).unwrap_or(TOP_DEFAULT);
            truncate(&mut compared, shown as usize);
        }

        if output.is_json() {
            output.json(&compared)?;
        } else if !export.is_printed() {
            let report = compared.answer.report(self.ask.analysed.analysis.length());
            answer::write(compared.add_to_report(report), output)?;
            answer::write_work(compared.work.as_ref(), output)?;
        }
        reading::check_refused(&self.refused)
    }
}

/// Keeps the first keywords of each side, with their forms.
fn truncate(compared: &mut Answered<Compared>, length: usize) {
    let Compared::Words(report) = &mut compared.answer else { return };
    for side in [&mut report.typical.a, &mut report.typical.b] {
        for dropped in side.drain(length.min(side.len())..) {
            if let Some(forms) = &mut compared.forms {
                forms.remove(&dropped.word);
            }
        }
    }
}
