//! Help and usage errors: commands in groups, examples, and no secrets.

use super::examples::{self, Example};
use super::{Cli, ask};
use clap::builder::StyledStr;
use clap::error::{ContextKind, ContextValue};
use clap::{Command, CommandFactory as _};

/// The examples are in `before-help`.
const INTRODUCTION: &str = "{about-with-newline}\n{before-help}{usage-heading} {usage}\n\n";

const GLOBAL_OPTIONS: &str =
    "Every command also takes --relay LINK (or WORDRAFT_RELAY), --json and others: see `wordraft help`.";

/// The commands under their headings.
pub fn groups() -> [(&'static str, Vec<&'static str>); 6] {
    [
        (
            "Explore texts",
            ["open", "count", "ngrams"].into_iter().chain(ask::names()).chain(["compare"]).collect(),
        ),
        ("Manage texts", vec!["preview", "documents", "trash", "word-rules", "jobs", "rooms", "sample"]),
        ("Store keys", vec!["kv", "lock"]),
        ("Run a cluster", vec!["relay", "node", "link", "status", "members", "leader", "relays", "safe-to"]),
        ("Back up and repair", vec!["backup", "restore", "recover", "replay"]),
        ("Get help", vec!["help", "man", "completions"]),
    ]
}

/// Completes the help or the error that parsing ended with. It parses again, so that a valid command line does not wait
/// for the layout of the help.
pub fn for_people(error: clap::Error) -> clap::Error {
    without_secrets(program().try_get_matches().err().unwrap_or(error))
}

fn program() -> Command {
    let program = complete(Cli::command(), "wordraft");
    let first_steps = list_examples(&program, &examples::FIRST_STEPS);
    let template = template(&program);

    // The template has them already, and the help of each command only names them.
    let program = program.mut_args(|argument| argument.hide(true));
    program.help_template(template).before_help(first_steps)
}

fn complete(command: Command, path: &str) -> Command {
    // Variables may hold a link with its secret, and help ends up on projectors and in bug reports.
    let command = command.mut_args(|argument| {
        let has_variable = argument.get_env().is_some();
        argument.hide_env_values(has_variable)
    });
    let command = command.mut_subcommands(|own| {
        let path = format!("{path} {}", own.get_name());
        complete(own, &path)
    });

    let command = command.help_template(format!("{INTRODUCTION}{{all-args}}\n\n{GLOBAL_OPTIONS}"));
    match examples::of(path).as_slice() {
        [] => command,
        examples => {
            let text = list_examples(&command, examples);
            command.before_help(text)
        }
    }
}

fn heading(command: &Command, title: &str) -> String {
    let style = command.get_styles().get_header();
    format!("{style}{title}:{style:#}")
}

fn list_examples(command: &Command, examples: &[Example]) -> StyledStr {
    let listed: Vec<String> = examples.iter().map(|(text, line)| format!("  # {text}\n  {line}")).collect();
    format!("{}\n{}", heading(command, "Examples"), listed.join("\n\n")).into()
}

/// Clap has one heading for all commands, so each group is laid out as a separate program.
fn template(program: &Command) -> String {
    let mut program = program.clone();
    program.build();
    let mut template = INTRODUCTION.to_owned();
    for (title, names) in groups() {
        let commands = names.into_iter().enumerate().filter_map(|(place, name)| {
            let about = program.find_subcommand(name)?.get_about()?.clone();
            Some(Command::new(name).about(about).display_order(place))
        });
        let group = Command::new(title).subcommands(commands).disable_help_subcommand(true);
        let list = group.help_template("{subcommands}").render_help();
        template += &format!("{}\n{}\n", heading(&program, title), list.ansi());
    }

    let title = heading(&program, "Options of every command");
    let options = program.help_template("{options}").render_help();
    format!("{template}{title}\n{}", options.ansi())
}

/// Clap quotes what it rejects, which may be a link from the environment.
fn without_secrets(mut error: clap::Error) -> clap::Error {
    let expects_link =
        error.get(ContextKind::InvalidArg).is_some_and(|argument| argument.to_string().ends_with("<LINK>"));
    for kind in [ContextKind::InvalidValue, ContextKind::InvalidArg, ContextKind::InvalidSubcommand] {
        if let Some(ContextValue::String(text)) = error.get(kind)
            && let Some((address, _secret)) = text.split_once('#')
            && (expects_link || address.contains(':'))
        {
            let shown = format!("{address}#...");
            error.insert(kind, ContextValue::String(shown));
        }
    }
    error
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::{Arg, Parser as _};

    /// Every command and subcommand, with its full name.
    fn commands() -> Vec<(String, Command)> {
        let mut program = program().disable_help_subcommand(true);
        program.build();
        let mut pending = vec![program];
        let mut all = Vec::new();
        while let Some(command) = pending.pop() {
            pending.extend(command.get_subcommands().cloned());
            all.push((command.get_bin_name().unwrap_or("wordraft").to_owned(), command));
        }
        assert!(all.iter().any(|(name, _)| name == "wordraft kv put"));
        all
    }

    fn arguments() -> Vec<(String, Arg)> {
        let own = |(name, command): (String, Command)| {
            command.get_arguments().map(|it| (format!("{name} {it}"), it.clone())).collect::<Vec<_>>()
        };
        commands().into_iter().flat_map(own).collect()
    }

    #[test]
    fn every_command_argument_and_listed_value_is_described() {
        let commands = commands().into_iter().filter(|(_, command)| command.get_about().is_none());
        let mut lacking: Vec<String> = commands.map(|(name, _)| name).collect();
        for (name, argument) in arguments() {
            if argument.get_action().takes_values() && !argument.is_hide_possible_values_set() {
                let values = argument.get_possible_values().into_iter().filter(|it| it.get_help().is_none());
                lacking.extend(values.map(|value| format!("{name}: {}", value.get_name())));
            }
            lacking.extend(argument.get_help().is_none().then_some(name));
        }
        assert!(lacking.is_empty(), "these need a description: {lacking:#?}");
    }

    #[test]
    fn no_variable_is_shown_with_its_value() {
        let variables: Vec<_> = arguments().into_iter().filter(|(_, it)| it.get_env().is_some()).collect();
        assert!(!variables.is_empty());
        for (name, argument) in variables {
            assert!(argument.is_hide_env_values_set(), "{name}");
        }
    }

    #[test]
    fn usage_lines_show_positional_arguments_in_order() {
        for (name, mut command) in commands() {
            let usage = command.render_usage().to_string();
            let mut shown = usage.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
            for argument in command.get_positionals() {
                let value = &argument.get_value_names().unwrap()[0];
                assert!(
                    shown.any(|word| word == value.as_str()),
                    "{name}: {value} is out of place in {usage}"
                );
            }
        }
    }

    #[test]
    fn the_help_lists_every_command_once_beginning_with_texts() {
        let mut program = program();
        let help = program.render_help().to_string();
        let mut lines = help.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
        let mut grouped: Vec<&str> = groups().into_iter().flat_map(|(_, names)| names).collect();
        assert_eq!(grouped[0], "open");
        assert!(grouped.iter().all(|name| lines.any(|word| word == *name)), "{help}");
        let mut known: Vec<&str> = program.get_subcommands().map(Command::get_name).collect();
        known.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, known, "each command belongs to one of `help::groups`");
    }

    #[test]
    fn the_main_commands_show_an_example() {
        let [texts, stored, keys, ..] = groups().map(|(_, names)| names);
        for name in
            [texts, stored, keys, vec!["relay", "node", "link", "status", "backup", "restore"]].concat()
        {
            let help = program().try_get_matches_from(["wordraft", name, "-h"]).unwrap_err().to_string();
            let shown = help
                .split("Usage:")
                .next()
                .unwrap()
                .split_once("Examples:\n")
                .map_or("", |(_, examples)| examples);
            assert!(!help.contains("--log-level"), "{help}");
            assert!(shown.contains(&format!(" wordraft {name}")), "add an example of {name} to examples.rs");
        }
    }

    #[test]
    fn every_example_parses() {
        for (_, line) in examples::of("wordraft") {
            let parts = line[line.find("wordraft ").unwrap()..].split('\'').enumerate();
            let words = parts.flat_map(|(index, part)| match index % 2 {
                0 => part.split_whitespace().collect(),
                _ => vec![part],
            });
            Cli::try_parse_from(words).unwrap_or_else(|error| panic!("{line}: {error}"));
        }
    }
}
