//! `wordraft man` and `wordraft completions`, both generated from the argument definitions.

use super::failure::{Failure, Kind};
use super::output::Output;
use super::{examples, help};
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use clap::{Command, CommandFactory as _};
use clap_complete::Shell;
use clap_mangen::Man;
use clap_mangen::roff::{Roff, bold, roman};
use std::io;
use std::path::{Path, PathBuf};

/// Print the manual page. To read it: wordraft man | man -l -
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Write a page for each command to a directory, for packages
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
}

/// Environment variables that belong to no option.
const ENVIRONMENT: [(&str, &str); 3] = [
    ("RUST_LOG", "Log levels by module, such as debug; by default warn,relay=info,wordraft=info"),
    ("NO_COLOR", "Any value disables colours"),
    ("XDG_DATA_HOME", "Parent of the data folders of relays and nodes without --data"),
];

pub fn run(arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    match arguments.dir {
        Some(directory) => write_pages(&directory).map_err(|error| Failure::unwritable(&directory, &error)),
        None => output.bytes(&page().map_err(Failure::output)?),
    }
}

fn write_pages(directory: &Path) -> io::Result<()> {
    std::fs::create_dir_all(directory)?;
    program().get_subcommands().try_for_each(|command| write_own_pages(command, directory))?;
    std::fs::write(directory.join("wordraft.1"), page()?)?;
    print_message!("wordraft: the pages are in {}", directory.display());
    Ok(())
}

fn write_own_pages(command: &Command, directory: &Path) -> io::Result<()> {
    let man = Man::new(command.clone());
    let mut page = Vec::new();
    man.render(&mut page)?;
    list_examples(command, &mut page)?;
    std::fs::write(directory.join(man.get_filename()), page)?;
    command.get_subcommands().try_for_each(|command| write_own_pages(command, directory))
}

fn program() -> Command {
    let mut program = super::Cli::command().disable_help_subcommand(true);
    program.build();
    program
}

/// All commands on one page.
fn page() -> io::Result<Vec<u8>> {
    let command = program();
    let mut page = Vec::new();
    let man = Man::new(command.clone());
    man.render_title(&mut page)?;
    man.render_name_section(&mut page)?;
    man.render_synopsis_section(&mut page)?;
    man.render_description_section(&mut page)?;
    man.render_options_section(&mut page)?;
    for (title, names) in help::groups() {
        heading(&mut page, "SH", &title.to_uppercase())?;
        let mut commands = names.into_iter().filter_map(|name| command.find_subcommand(name));
        commands.try_for_each(|command| describe(command, &mut page))?;
    }
    heading(&mut page, "SH", "ENVIRONMENT")?;
    for argument in command.get_arguments() {
        if let Some(name) = argument.get_env() {
            item(&mut page, &name.to_string_lossy(), &argument.get_help().unwrap_or_default().to_string())?;
        }
    }
    ENVIRONMENT.iter().try_for_each(|(name, text)| item(&mut page, name, text))?;
    heading(&mut page, "SH", "EXIT STATUS")?;
    Kind::ALL.iter().try_for_each(|kind| item(&mut page, &kind.exit_code().to_string(), kind.meaning()))?;
    list_examples(&command, &mut page)?;
    Ok(page)
}

fn list_examples(command: &Command, page: &mut Vec<u8>) -> io::Result<()> {
    let examples = examples::of(command.get_bin_name().unwrap_or(command.get_name()));
    if !examples.is_empty() {
        heading(page, "SH", "EXAMPLES")?;
    }
    examples.iter().try_for_each(|(text, line)| item(page, line, text))
}

/// Writes a section for the command, unless it only groups others, and for each of its subcommands.
fn describe(command: &Command, page: &mut Vec<u8>) -> io::Result<()> {
    if !command.is_subcommand_required_set() {
        section(command, page)?;
    }
    command.get_subcommands().try_for_each(|command| describe(command, page))
}

fn section(command: &Command, page: &mut Vec<u8>) -> io::Result<()> {
    let usage = command.clone().render_usage().to_string();
    heading(page, "SS", usage.trim_start_matches("Usage: ").lines().next().unwrap_or_default())?;
    let about = command.get_long_about().or_else(|| command.get_about()).unwrap_or_default();
    let mut text = Roff::new();
    text.text([roman(about.to_string())]);
    text.to_writer(page)?;
    // Omit the global options, which are listed once, and the option headings.
    let own = command.clone().mut_args(|argument| {
        let is_common = argument.is_global_set() || matches!(argument.get_id().as_str(), "help" | "version");
        let is_hidden = argument.is_hide_set();
        argument.hide(is_common || is_hidden).help_heading(None)
    });
    let mut options = Vec::new();
    Man::new(own).render_options_section(&mut options)?;
    let options = String::from_utf8_lossy(&options);
    page.extend(options.split_once(".SH OPTIONS\n").map_or("", |(_, items)| items).bytes());
    Ok(())
}

fn heading(page: &mut Vec<u8>, level: &str, text: &str) -> io::Result<()> {
    Roff::new().control(level, [text]).to_writer(page)
}

fn item(page: &mut Vec<u8>, name: &str, text: &str) -> io::Result<()> {
    Roff::new().control("TP", []).text([bold(name)]).text([roman(text)]).to_writer(page)
}

/// Print completions for a shell
#[derive(Debug, clap::Args)]
pub struct CompletionsArguments {
    /// The shell, whose startup file should load the completions
    #[arg(value_parser = shells())]
    shell: Shell,
}

fn shells() -> impl TypedValueParser<Value = Shell> {
    let shells = [
        ("bash", "source <(wordraft completions bash)"),
        ("elvish", "eval (wordraft completions elvish | slurp)"),
        ("fish", "wordraft completions fish | source"),
        ("powershell", "wordraft completions powershell | Out-String | Invoke-Expression"),
        ("zsh", "source <(wordraft completions zsh)"),
    ];
    PossibleValuesParser::new(shells.map(|(name, line)| PossibleValue::new(name).help(line)))
        .try_map(|name| name.parse::<Shell>())
}

pub fn completions(arguments: CompletionsArguments, output: &mut Output) -> Result<(), Failure> {
    let mut script = Vec::new();
    clap_complete::generate(arguments.shell, &mut super::Cli::command(), "wordraft", &mut script);
    output.bytes(&script)
}
