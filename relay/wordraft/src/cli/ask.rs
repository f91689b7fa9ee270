//! The commands for questions about texts. One generic implementation serves every [`Question`].

use super::corpus::CorpusArguments;
use super::failure::Failure;
use super::output::Output;
use super::reading::{check_refused, first_text, left_out};
use super::shared_options::{SharedOptions, check_length, print_warnings};
use super::size::thousands;
use super::table_file::{Export, TableFile};
use super::{Global, answer, client, progress};
use api::RefusedFile;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, Subcommand, value_parser};
use futures_util::StreamExt as _;
use futures_util::future::LocalBoxFuture;
use questions::selection::Selection;
use questions::{Answer as _, Answered, Ask, Paging, Question, Registry, export};
use std::path::Path;
use std::pin::pin;
use tokio::runtime::Handle;
use tokio::task::block_in_place;

/// The rows that a terminal shows of an answer with groups, unless a limit is given.
const SHOWN_OF_GROUP: u64 = 10;
const SHOWN_OF_ALL_GROUPS: u64 = 500;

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

/// The arguments of `wordraft documents export`.
#[derive(Debug)]
pub struct ExportArguments(ArgMatches);

impl ExportArguments {
    pub async fn run(self, global: &Global, output: &mut Output) -> Result<(), Failure> {
        run::<export::Export>(global, &self.0, output).await
    }
}

impl Args for ExportArguments {
    fn augment_args(command: Command) -> Command {
        with_arguments::<export::Export>(command)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for ExportArguments {
    fn from_arg_matches(matches: &ArgMatches) -> Result<ExportArguments, clap::Error> {
        Ok(ExportArguments(matches.clone()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|arguments| *self = arguments)
    }
}

/// The question's own arguments, followed by those that all questions share.
fn command<Q: Question + Args>() -> Command {
    with_arguments::<Q>(Command::new(Q::NAME))
}

fn with_arguments<Q: Question + Args>(command: Command) -> Command {
    let mut command = Q::augment_args(command);
    let takes_list = command.get_positionals().any(|it| matches!(it.get_action(), ArgAction::Append));
    if let Some(Paging { rows, shown, max, .. }) = Q::PAGING {
        let all = if max == u64::MAX { "all".to_owned() } else { format!("up to {}", thousands(max)) };
        let help = match shown {
            u64::MAX => format!("Number of {rows} [default: all]"),
            _ => format!("Number of {rows} to show [default: {shown}; exported {all}]"),
        };
        let limit = Arg::new("limit").long("limit").visible_alias("top").value_name("N").help(help);
        command = command.arg(limit.value_parser(value_parser!(u64).range(1..=max)));
    }
    command = SharedOptions::<Q>::augment_args(Export::augment_args(command));
    command = CorpusArguments::augment_args(command.next_help_heading("Files"));

    // Only one positional argument can be a list.
    if takes_list { command.mut_arg("files", |it| it.long("files").help_heading("Files")) } else { command }
}

async fn run<Q: Question + Args>(
    global: &Global,
    matches: &ArgMatches,
    output: &mut Output,
) -> Result<(), Failure> {
    let texts: CorpusArguments = parsed(matches)?;
    let options: SharedOptions<Q> = parsed(matches)?;
    let mut export: Export = parsed(matches)?;
    // Whole texts do not fit into the columns of a terminal.
    if Q::PAGING.is_some_and(|paging| paging.shown == u64::MAX) && !output.is_json() {
        export.print_by_default();
    }
    let mut file = export.open(&global.relay, output)?;

    let mut ask = options.ask(parsed(matches)?)?;
    ask.analysed
        .read_files(|path| first_text(path).map(|text| String::from_utf8_lossy(&text).into_owned()))?;
    if texts.local { ask.check() } else { ask.check_for_room() }?;
    warn_of_files_among_words::<Q>(matches, &texts);

    if let Some(file) = &mut file {
        // The file names the rules, so they must be known before the question is asked. A mistake in its path is reported first.
        if !texts.local {
            super::written::expand(texts.files.clone())?;
            let client = client::of(&global.relay)?;
            file.check_no_source(&client).await?;
            ask.common.mode = Some(client.word_rules(ask.common.mode).await?);
        }
        file.note("question", &(Q::NAME, &ask.analysed.question));
        options.describe(file, ask.common.word_rules());
        texts.describe(file);
    }
    if let Some(Paging { shown, max, .. }) = Q::PAGING {
        // The beginning of a sample would favour the first texts.
        let shown = ask.common.sample.map_or(shown, |size| size as u64);
        let given = matches.get_one("limit").copied();
        let limit = given.unwrap_or(if file.is_some() { max } else { shown });
        ask.set_limit(Some(limit).filter(|limit| *limit < u64::MAX));

        // A table can have a million groups.
        if ask.limit.is_none() && given.is_none() && limit < u64::MAX {
            ask.set_limit(Some(SHOWN_OF_GROUP));
            ask.limit = Some(SHOWN_OF_ALL_GROUPS);
        }
    }

    let mut destination = Destination { file, output };
    let (answer, refused) = if texts.local {
        ask_files(&ask, &texts, &mut destination)?
    } else {
        ask_cluster(global, &mut ask, &texts, &mut destination).await?
    };
    if let Some(answer) = answer {
        destination.write(&ask, answer, &refused)?;
    }
    check_refused(&refused)
}

/// `trend sail mine.txt` searches for two words, whereas `find sail mine.txt` searches that file.
fn warn_of_files_among_words<Q: Args>(matches: &ArgMatches, texts: &CorpusArguments) {
    for argument in Q::augment_args(Command::new("own")).get_positionals() {
        let is_list = matches!(argument.get_action(), ArgAction::Append);
        let remedy = if is_list { "put --files before it" } else { "name it after the search" };
        for word in matches.get_raw(argument.get_id().as_str()).into_iter().flatten().map(Path::new) {
            // Folders often have ordinary words as names.
            if word.is_file() || texts.files.is_empty() && word.is_dir() {
                print_warnings(&[format!(
                    "{} is taken as a word to search for. To read that file or folder, {remedy}",
                    word.display()
                )]);
            }
        }
    }
}

/// The answer, unless it has been written page by page, and the unreadable files.
type Outcome<Q> = (Option<Answered<<Q as Question>::Answer>>, Vec<RefusedFile>);

fn ask_files<Q: Question>(
    ask: &Ask<Q>,
    texts: &CorpusArguments,
    destination: &mut Destination<'_>,
) -> Result<Outcome<Q>, Failure> {
    let (answer, refused) = texts.locally(ask.common.word_rules(), |files| {
        files.answer(ask, |first, more| {
            if let Some(file) = &mut destination.file {
                file.note("texts", &files.texts_read());
            }
            destination.stream_or_collect(ask, first, &mut more.map(|page| Ok(page?)))
        })
    })?;
    Ok((answer?, refused))
}

async fn ask_cluster<Q: Question>(
    global: &Global,
    ask: &mut Ask<Q>,
    texts: &CorpusArguments,
    destination: &mut Destination<'_>,
) -> Result<Outcome<Q>, Failure> {
    check_length(ask)?;
    let client = client::of(&global.relay)?;
    let refused = texts.on_cluster(&client, &mut ask.common).await?;
    if let Some(file) = &mut destination.file {
        let which = ask.common.documents.as_ref().map(Selection::as_str);
        file.note_stored("texts", &client, (which, ask.common.mentioning.as_deref())).await?;
    }

    let bar = Q::PAGING.map(|paging| progress::rows(paging.rows));
    let show = |page: &Answered<Q::Answer>| {
        if let (Some(bar), Some((rows, _))) = (&bar, page.next_page()) {
            bar.inc(rows as u64);
        }
    };
    let (first, more) = client.answer(ask).await?;
    show(&first);

    // The writers of tables block, so they pull the pages.
    let mut more = pin!(more.map(|page| Ok(page.inspect(show)?)));
    let mut more = std::iter::from_fn(|| Handle::current().block_on(more.next()));
    let answer = block_in_place(|| destination.stream_or_collect(ask, first, &mut more))?;
    Ok((answer, refused))
}

struct Destination<'a> {
    file: Option<TableFile>,
    output: &'a mut Output,
}

impl Destination<'_> {
    /// A table of any length goes to its file page by page, unless it is also to be printed. Others are returned whole.
    fn stream_or_collect<Q: Question>(
        &mut self,
        ask: &Ask<Q>,
        mut first: Answered<Q::Answer>,
        more: &mut dyn Iterator<Item = Result<Answered<Q::Answer>, Failure>>,
    ) -> Result<Option<Answered<Q::Answer>>, Failure> {
        let is_streamed = ask.limit.is_none() && !self.output.is_json() && !ask.groups_forms();
        if is_streamed
            && let Some(paging) = Q::PAGING
            && let Some(mut file) = self.file.take()
        {
            print_warnings(&first.warnings);
            file.note("warning", &first.warnings);
            file.write_pages(paging.rows, first, more)?;
            return Ok(None);
        }

        for page in more {
            first.append(page?);
        }
        Ok(Some(first))
    }

    fn write<Q: Question>(
        self,
        ask: &Ask<Q>,
        mut answer: Answered<Q::Answer>,
        refused: &[RefusedFile],
    ) -> Result<(), Failure> {
        print_warnings(&answer.warnings);
        answer.warn(left_out(refused));

        if let Some(mut file) = self.file {
            let sheet = answer.sheet();
            if let Some(Paging { rows, max, .. }) = Q::PAGING.filter(|it| it.max == sheet.rows.len() as u64) {
                print_message!("wordraft: only the first {} {rows} are in the file", thousands(max));
            }
            file.note("warning", &answer.warnings);
            file.write_sheet(&sheet, &answer)?;
        } else if !self.output.is_json() {
            answer::write(ask.report(&answer)?, self.output)?;
            answer::write_work(answer.work.as_ref(), self.output)?;
        }

        if self.output.is_json() {
            self.output.json(&ask.analysed.json(&answer)?)?;
        }
        Ok(())
    }
}

fn parsed<T: FromArgMatches>(matches: &ArgMatches) -> Result<T, Failure> {
    T::from_arg_matches(matches).map_err(|error| Failure::usage(error.to_string()))
}
