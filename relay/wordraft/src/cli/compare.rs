//! `wordraft compare`: chooses the two corpora, as files or stored texts, and prints their keywords.

use super::client;
use super::count::ModeParser;
use super::failure::Failure;
use super::hiding::Hiding;
use super::output::Output;
use super::reading::{self, Reading};
use super::table_file::TableFile;
use super::{Global, answer, input, report};
use api::RefusedFile;
use api::client::Request;
use base::limits;
use questions::Options;
use questions::keywords::{Compare, Compared};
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
    #[arg(value_name = "B", required_unless_present = "stored")]
    reference: Option<PathBuf>,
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

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    arguments.top.map_or(Ok(()), report::check_top)?;
    let file = arguments.output.as_deref().map(TableFile::create).transpose()?;
    let top = arguments.top.unwrap_or(if file.is_some() { limits::REPORT_TOP_MAX } else { TOP_DEFAULT });
    let Arguments { target, reference, mode, question, hiding, .. } = &arguments;
    let (sides, mut refused) = ([target, reference.as_deref().unwrap_or(Path::new(""))], Vec::new());
    let mut compared = if arguments.stored {
        let (client, [a, b]) = (client::of(&global.relay)?, sides.map(|side| side.display().to_string()));
        let request = Request::get("compare").query(question).query(&hiding.parameters()?);
        client
            .fetch(request.query(&[("a", a), ("b", b), ("mode", mode.to_string()), ("top", top.to_string())]))
            .await?
    } else if sides.iter().all(|path| path.as_os_str() == "-") {
        return Err(Failure::usage("standard input cannot be both texts").hint("name a file for one of them"));
    } else {
        let options = Options { hidden: hiding.read(*mode)?, limit: top as usize, ..Options::default() };
        let mut count = |path| count(path, &arguments, &mut refused);
        question.ask([count(sides[0])?, count(sides[1])?], &options)?
    };
    if let (Some(file), Compared::Words(report)) = (file, &mut compared) {
        file.write_sheet(&Sheet::from(&*report), report)?;
        let shown = arguments.top.filter(|_| output.is_json()).unwrap_or(TOP_DEFAULT) as usize;
        report.typical.a.truncate(shown);
        report.typical.b.truncate(shown);
    }
    if output.is_json() { output.json(&compared) } else { answer::write(compared.report(), output) }?;
    reading::check_refused(&refused)
}

/// Counts one side in this process, and adds its unreadable files to `refused`.
fn count(
    path: &Path,
    arguments: &Arguments,
    refused: &mut Vec<RefusedFile>,
) -> Result<(String, Table), Failure> {
    let Arguments { mode, threads, reading, .. } = arguments;
    let inputs = input::all_or_suggest(vec![path.to_owned()], "--stored")?;
    let settings = reading.settings(*mode, *threads);
    let (local::Counts { table, .. }, unreadable) =
        tokio::task::block_in_place(|| input::read("counting", inputs, settings, local::Files::count))?;
    if table.totals().total == 0 {
        reading::check_refused(&unreadable)?;
    }
    refused.extend(unreadable);
    Ok((path.display().to_string(), table))
}
