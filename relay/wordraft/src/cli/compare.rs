//! `wordraft compare`: chooses the two corpora, as files or stored texts, and prints their keywords.

use super::client;
use super::count::ModeParser;
use super::failure::Failure;
use super::hiding::Hiding;
use super::output::Output;
use super::reading::{self, Reading};
use super::table_file::TableFile;
use super::{Global, analysis, answer, input, report};
use api::RefusedFile;
use api::client::Request;
use base::limits;
use local::{Input, read_list};
use questions::forms::WithForms;
use questions::keywords::{Compare, Compared, Reference};
use questions::{Analysis, Options};
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use tables::Sheet;
use words::{Mode, Table};

/// Find words that are unusually frequent in one text compared with another (keyness)
///
/// Each side is a file, a directory or a pattern such as 'novels/*.txt', counted in this process; or, with --stored, a selection of stored
/// texts.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// The text to examine
    #[arg(value_name = "A")]
    target: PathBuf,
    /// The text to compare it with [default with --stored: all other texts]
    #[arg(value_name = "B", required_unless_present_any = ["stored", "reference_list"])]
    reference: Option<PathBuf>,
    /// Instead of B: a table with a word and its frequency in each row
    #[arg(long, value_name = "FILE", conflicts_with = "reference")]
    reference_list: Option<PathBuf>,
    /// Group word forms, as for `wordraft words`
    #[arg(long, value_name = "LANGUAGE")]
    forms: Option<String>,
    /// Group word forms by this list, as for `wordraft words`
    #[arg(long, value_name = "FILE")]
    lemmas: Option<String>,
    /// Compare stored texts: A and B are names, ids or conditions such as 'year<1815', separated by commas, or the id of a finished job
    #[arg(long, conflicts_with_all = ["local", "threads", "encoding", "column", "taken_as"])]
    pub stored: bool,
    /// Word rules, as for `wordraft count`
    #[arg(long, default_value_t, value_parser = ModeParser)]
    mode: Mode,
    #[command(flatten)]
    question: Compare,
    #[command(flatten)]
    hiding: Hiding,
    /// Number of words to show for each text [default: 10; in a file all]
    #[arg(long, alias = "limit", value_name = "N")]
    top: Option<u32>,
    /// Also write the words to a file: .xlsx, .csv or .json
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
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
    let mut file = arguments.output.as_deref().map(TableFile::create).transpose()?;
    let top = arguments.top.unwrap_or(if file.is_some() { limits::REPORT_TOP_MAX } else { TOP_DEFAULT });
    let Arguments { target, reference, mode, question, hiding, forms, lemmas, .. } = &arguments;
    let (sides, mut refused) = ([target, reference.as_deref().unwrap_or(Path::new(""))], Vec::new());
    let mut analysis =
        analysis::loaded(Analysis { forms: forms.clone(), lemmas: lemmas.clone(), ..Analysis::default() })?;
    analysis.check(*mode)?;
    let list = arguments.reference_list.as_ref().map(|path| {
        let name = path.file_name().unwrap_or_default().display().to_string();
        read_list(Input::file(path.clone())).map(|list| (name, list))
    });
    let list = list.transpose()?;
    file.iter_mut().for_each(|file| file.note("question", &("compare", question, &analysis, hiding)));
    let mut compared = if arguments.stored {
        let (client, [a, b]) = (client::of(&global.relay)?, sides.map(|side| side.display().to_string()));
        client.store_lemmas(&mut analysis).await?;
        let mut request =
            Request::get("compare").query(question).query(&analysis).query(&hiding.parameters()?);
        if let Some((name, list)) = list {
            request = request.query(&[("reference_list", client.store_list(&name, &list).await?)]);
        }
        let sides = [("a", a), ("b", b), ("mode", mode.to_string()), ("top", top.to_string())];
        let compared: WithForms<_> = client.fetch(request.query(&sides)).await?;
        if let (Some(file), Compared::Words(report)) = (&mut file, &compared.answer) {
            for (label, job) in TEXTS.iter().zip(report.texts.iter().map_while(|side| side.job)) {
                file.note_stored(label, &client, Some(&job.to_string())).await?;
            }
        }
        compared
    } else if sides.iter().all(|path| path.as_os_str() == "-") {
        return Err(Failure::usage("standard input cannot be both texts").hint("name a file for one of them"));
    } else {
        let options = Options { hidden: hiding.read(*mode)?, limit: top as usize, ..Options::default() };
        let mut count = |side: usize| {
            let (name, table, texts) = count(sides[side], &arguments, &mut refused)?;
            file.iter_mut().for_each(|file| file.note(TEXTS[side], &texts));
            Ok::<_, Failure>((name, table))
        };
        let target = count(0)?;
        let reference = match list {
            Some((name, list)) => (name, Reference::List(list)),
            None => count(1).map(|(name, table)| (name, Reference::Count(table)))?,
        };
        question.ask_with(target, reference, &analysis, &options)?
    };
    if let Some(file) = file {
        export(
            file,
            &mut compared,
            arguments.top.filter(|_| output.is_json()).unwrap_or(TOP_DEFAULT) as usize,
        )?;
    }
    match output.is_json() {
        true => output.json(&compared)?,
        false => answer::write(compared.add_to_report(compared.answer.report()), output)?,
    }
    reading::check_refused(&refused)
}

/// Writes all keywords, and keeps those to be `shown`.
fn export(mut file: TableFile, compared: &mut WithForms<Compared>, shown: usize) -> Result<(), Failure> {
    if let Compared::Words(report) = &compared.answer {
        ["A", "B"].iter().zip(&report.texts).for_each(|(label, side)| file.note(label, &side.name));
        file.note("word rules", &report.mode);
        file.write_sheet(&compared.add_to_sheet(Sheet::from(report)), compared)?;
    }
    if let Compared::Words(report) = &mut compared.answer {
        for side in [&mut report.typical.a, &mut report.typical.b] {
            for word in side.drain(shown.min(side.len())..) {
                compared.forms.iter_mut().for_each(|forms| _ = forms.remove(&word.word));
            }
        }
    }
    Ok(())
}

/// Counts one side in this process, and adds its unreadable files to `refused`. Also returns the number of texts.
fn count(
    path: &Path,
    arguments: &Arguments,
    refused: &mut Vec<RefusedFile>,
) -> Result<(String, Table, usize), Failure> {
    let Arguments { mode, threads, reading, .. } = arguments;
    let inputs = input::all_or_suggest(vec![path.to_owned()], "--stored")?;
    let settings = reading.settings(*mode, *threads);
    let count = |files: &local::Files| Ok((files.count()?.table, files.texts_read()));
    let ((table, texts), unreadable) =
        tokio::task::block_in_place(|| input::read("counting", inputs, settings, count))?;
    if table.totals().total == 0 {
        reading::check_refused(&unreadable)?;
    }
    refused.extend(unreadable);
    Ok((path.display().to_string(), table, texts))
}
