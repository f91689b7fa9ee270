//! Guards the command line of the last release: commands, options, positional arguments, and their values.

#[path = "../../../../xtask/src/compatibility/listing.rs"]
mod listing;

use super::Cli;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, ArgAction, Command, CommandFactory as _};
use listing::Listing;

#[test]
fn the_commands_of_the_last_release_are_kept() {
    let mut program = Cli::command().disable_help_subcommand(true);
    program.build();
    let mut today = Listing::default();
    list_command(&mut today, &[], &program);
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../xtask/compatibility/commands.txt");
    let commit = std::env::var(listing::RECORD).ok();
    today.guard(file.as_ref(), commit.as_deref()).unwrap_or_else(|breaks| panic!("{breaks}"));
}

/// An alias is listed like a name, so that either may become the other.
fn list_command(listing: &mut Listing, parent: &[String], command: &Command) {
    for name in command.get_all_aliases().chain([command.get_name()]) {
        let line = listing.add(parent, name);
        let missing = missing_arguments(&line);
        for argument in command.get_arguments() {
            let is_common =
                argument.is_global_set() || matches!(argument.get_id().as_str(), "help" | "version");
            if parent.is_empty() || !is_common {
                list_argument(listing, &line, argument, &missing);
            }
        }
        command.get_subcommands().for_each(|command| list_command(listing, &line, command));
    }
}

/// What clap asks for if the command has no arguments, as `KEY` or `--data`. Unlike `Arg::is_required_set`, this covers
/// groups and conditions.
fn missing_arguments(command: &[String]) -> Vec<String> {
    let error = Cli::command().try_get_matches_from(command).err();
    let error = error.filter(|error| error.kind() == ErrorKind::MissingRequiredArgument);
    let Some(ContextValue::Strings(missing)) = error.as_ref().and_then(|it| it.get(ContextKind::InvalidArg))
    else {
        return Vec::new();
    };
    let name =
        |shown: &String| shown.trim_start_matches(['<', '[']).split(['>', ']', '|', ' ']).take(1).collect();
    missing.iter().map(name).collect()
}

fn list_argument(listing: &mut Listing, command: &[String], argument: &Arg, missing: &[String]) {
    let longs = argument.get_long().into_iter().chain(argument.get_all_aliases().unwrap_or_default());
    let shorts = argument.get_short().into_iter().chain(argument.get_all_short_aliases().unwrap_or_default());
    let mut names: Vec<String> = longs.map(|long| format!("--{long}")).collect();
    names.extend(shorts.map(|short| format!("-{short}")));
    if argument.is_positional() {
        names.extend(argument.get_value_names().map(|names| names[0].to_string()));
    }
    if missing.contains(&names[0]) {
        listing.add(command, format!("! requires {}", names[0]));
    }
    let takes_values = argument.get_action().takes_values();
    for name in names {
        let line = match argument.get_index() {
            Some(index) => listing.add(command, format!("argument {index}: {name}")),
            None if takes_values => listing.add(command, format!("{name} VALUE")),
            None => listing.add(command, name),
        };
        for property in properties(argument) {
            listing.add(&line, property);
        }
    }
}

fn properties(argument: &Arg) -> Vec<String> {
    let mut properties = Vec::new();
    properties.extend(argument.is_global_set().then(|| "on every command".to_owned()));
    properties.extend(argument.get_env().map(|name| format!("from {}", name.display())));
    if argument.get_action().takes_values() {
        properties.extend(matches!(argument.get_action(), ArgAction::Append).then(|| "repeated".to_owned()));
        properties.extend(argument.get_value_delimiter().map(|sign| format!("separated by {sign}")));
        properties.extend(argument.get_default_values().iter().map(|value| format!("default {value:?}")));
        for value in argument.get_possible_values() {
            properties.extend(value.get_name_and_aliases().map(|name| format!("= {name}")));
        }
    }
    properties
}
