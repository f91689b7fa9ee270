//! The commands for questions about texts. One generic implementation serves every [`Question`].

use super::client::{self};
use super::corpus::CorpusArguments;
use super::failure::Failure;
use super::hiding::Hiding;
use super::output::Output;
use super::reading::{check_refused, first_text};
use super::size::thousands;
use super::table_file::TableFile;
use super::{Global, analysis, answer, progress};
use api::client::Request;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, Subcommand, value_parser};
use futures_util::StreamExt as _;
use futures_util::future::LocalBoxFuture;
use questions::{Analysed, Analysis, Answer as _, Options, Paging, Question, Registry};
use std::path::PathBuf;
use std::pin::pin;
use tokio::runtime::Handle;
use tokio::task::block_in_place;

/// A question's command with its generic functions.
#[derive(Debug)]
struct Entry {
    name: &'static str,
    command: fn() -> Command,
    run: for<'a> fn(&'a Global, &'a ArgMatches, &'a mut Output) -> LocalBoxFuture<'a, Result<(), Failure>>,
}

struct Entries(Vec<Entry>);

impl Registry for Entries {
    fn add<Q: Question + Args>(mut self) -> Entries {
        self.0.push(Entry {
            name: Q::NAME,
            command: command::<Q>,
            run: |global, matches, output| Box::pin(run::<Q>(global, matches, output)),
        });
        self
    }
}

fn entries() -> impl Iterator<Item = Entry> {
    questions::register(Entries(Vec::new())).0.into_iter()
}

pub fn names() -> impl Iterator<Item = &'static str> {
    entries().map(|entry| entry.name)
}

/// The question on the command line.
#[derive(Debug)]
pub struct Arguments(Entry, ArgMatches);

impl Arguments {
    pub fn needs_relay(&self) -> bool {
        !self.1.get_flag("local")
    }

    pub async fn run(self, global: &Global, output: &mut Output) -> Result<(), Failure> {
        (self.0.run)(global, &self.1, output).await
    }
}

impl Subcommand for Arguments {
    fn augment_subcommands(program: Command) -> Command {
        program.subcommands(entries().map(|entry| (entry.command)()))
    }

    fn augment_subcommands_for_update(program: Command) -> Command {
        Self::augment_subcommands(program)
    }

    fn has_subcommand(name: &str) -> bool {
        names().any(|known| known == name)
    }
}

impl FromArgMatches for Arguments {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Arguments, clap::Error> {
        let chosen =
            |entry: Entry| matches.subcommand_matches(entry.name).map(|own| Arguments(entry, own.clone()));
        entries().find_map(chosen).ok_or_else(|| clap::Error::new(clap::error::ErrorKind::MissingSubcommand))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|arguments| *self = arguments)
    }
}

/// The question's own arguments, followed by those that all questions share.
fn command<Q: Question + Args>() -> Command {
    let mut command = analysis::augment(Q::augment_args(Command::new(Q::NAME)), Q::ANALYSIS);
    let takes_list = command.get_positionals().any(|it| matches!(it.get_action(), ArgAction::Append));
    if Q::HIDES_WORDS {
        command = Hiding::augment_args(command);
    }
    if let Some(Paging { rows, shown, max, .. }) = Q::PAGING {
        let all = if max == u64::MAX { "all".to_owned() } else { format!("up to {}", thousands(max)) };
        let help = format!("Number of {rows} to show [default: {shown}; in a file {all}]");
        let limit = Arg::new("limit").long("limit").visible_alias("top").value_name("N").help(help);
        command = command.arg(limit.value_parser(value_parser!(u64).range(1..=max)));
    }
    let file = Arg::new("output").long("output").value_name("FILE").value_parser(value_parser!(PathBuf));
    command = command.arg(file.help("Write the table to a file: .xlsx, .csv or .json"));
    command = CorpusArguments::augment_args(command.next_help_heading("Texts"));
    // Only one positional argument can be a list.
    if takes_list { command.mut_arg("files", |it| it.long("files").help_heading("Texts")) } else { command }
}

async fn run<Q: Question + Args>(
    global: &Global,
    matches: &ArgMatches,
    output: &mut Output,
) -> Result<(), Failure> {
    let (question, texts): (Q, CorpusArguments) = (parsed(matches)?, parsed(matches)?);
    let mut question =
        Analysed { question, analysis: analysis::loaded(analysis::parsed(matches, Q::ANALYSIS))? };
    let hiding = if Q::HIDES_WORDS { parsed(matches)? } else { Hiding::default() };
    question.read_files(|path| first_text(path).map(|text| String::from_utf8_lossy(&text).into_owned()))?;
    question.check(texts.mode)?;
    let mut file = matches.get_one::<PathBuf>("output").map(|path| TableFile::create(path)).transpose()?;
    if let Some(file) = &mut file {
        file.note("question", &(Q::NAME, &question, &hiding));
        texts.describe(file);
    }
    let limit = Q::PAGING.map_or(0, |Paging { shown, max, .. }| {
        matches.get_one("limit").copied().unwrap_or(if file.is_some() { max } else { shown })
    });
    // A table of any length goes to the file page by page, unless it is also to be printed.
    let unlimited = Q::PAGING
        .filter(|_| limit == u64::MAX && !output.is_json() && question.analysis == Analysis::default());
    let streamed = |file: &mut Option<_>| unlimited.and_then(|paging| Some((file.take()?, paging.rows)));
    let (answer, refused) = if texts.local {
        let limit = limit.try_into().unwrap_or(usize::MAX);
        let options = Options { hidden: hiding.read(texts.mode)?, limit, ..Options::default() };
        if let Some((mut file, field)) = streamed(&mut file) {
            let (written, refused) = texts.locally(|files| {
                question.ask_for_all(files, &options, |first, more| {
                    file.note("texts", &files.texts_read());
                    file.write_pages(field, first, more.map(Ok))
                })
            })?;
            return written.and_then(|()| check_refused(&refused));
        }
        let mut note = |texts| file.iter_mut().for_each(|file| file.note("texts", &texts));
        texts.locally(|files| question.ask(files, &options).inspect(|_| note(files.texts_read())))?
    } else {
        let (client, hiding) = (client::of(&global.relay)?, hiding.parameters()?);
        let (selection, refused) = texts.on_cluster(&client).await?;
        client.store_lemmas(&mut question.analysis).await?;
        if let Some(file) = &mut file {
            let which = selection.iter().find(|(name, _)| *name == "documents");
            file.note_stored("texts", &client, which.map(|(_, which)| which.as_str())).await?;
        }
        let request = Request::get(Q::NAME).query(&selection).query(&hiding).query(&question);
        let bar = Q::PAGING.map(|paging| progress::rows(paging.rows));
        let mut pages = pin!(client.pages::<Analysed<Q>>(request, limit).map(move |page| {
            let (rows, page) = page?;
            bar.iter().for_each(|bar| bar.set_position(rows));
            Ok::<_, Failure>(page)
        }));
        let mut answer = pages.next().await.expect("there is a first page")?;
        if let Some((file, field)) = streamed(&mut file) {
            let more = std::iter::from_fn(|| Handle::current().block_on(pages.next()));
            block_in_place(|| file.write_pages(field, answer, more))?;
            return check_refused(&refused);
        }
        while let Some(page) = pages.next().await {
            answer.append(page?);
        }
        (answer, refused)
    };
    write(&question, &answer, file, output)?;
    check_refused(&refused)
}

fn write<Q: Question>(
    question: &Q,
    answer: &Q::Answer,
    file: Option<TableFile>,
    output: &mut Output,
) -> Result<(), Failure> {
    if let Some(file) = file {
        let sheet = answer.sheet();
        if let Some(Paging { rows, max, .. }) = Q::PAGING.filter(|it| it.max == sheet.rows.len() as u64) {
            print_message!("wordraft: only the first {} {rows} are in the file", thousands(max));
        }
        file.write_sheet(&sheet, answer)?;
    } else if !output.is_json() {
        answer::write(question.report(answer)?, output)?;
    }
    if output.is_json() {
        output.json(&question.json(answer)?)?;
    }
    question.warning(answer).into_iter().for_each(|warning| print_message!("wordraft: {warning}"));
    Ok(())
}

fn parsed<T: FromArgMatches>(matches: &ArgMatches) -> Result<T, Failure> {
    T::from_arg_matches(matches).map_err(|error| Failure::usage(error.to_string()))
}
