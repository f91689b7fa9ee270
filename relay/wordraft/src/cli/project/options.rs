//! The options for reading files, in a form that a project can remember.

use crate::cli::documents::Storing;
use crate::cli::failure::Failure;
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Command, FromArgMatches};

#[derive(Debug)]
pub struct Options {
    pub storing: Storing,
    /// Such as `--column=text`.
    pub words: Vec<String>,
}

impl Options {
    pub fn parse(words: &[String]) -> Result<Options, Failure> {
        let matches = command().try_get_matches_from(words);
        matches.and_then(|matches| Options::from_arg_matches(&matches)).map_err(|_| {
            Failure::usage(format!("the project's options are invalid: {}", words.join(" ")))
                .hint("give new ones")
        })
    }
}

fn command() -> Command {
    Storing::augment_args(Command::new("").no_binary_name(true))
}

impl FromArgMatches for Options {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Options, clap::Error> {
        let mut words = Vec::new();
        for option in command().get_arguments() {
            let id = option.get_id().as_str();
            let is_given = matches.value_source(id) == Some(ValueSource::CommandLine);
            let Some(name) = option.get_long().filter(|_| is_given) else { continue };
            if option.get_action().takes_values() {
                let values = matches.get_raw(id).into_iter().flatten();
                words.extend(values.map(|value| format!("--{name}={}", value.to_string_lossy())));
            } else {
                words.push(format!("--{name}"));
            }
        }
        Ok(Options { storing: Storing::from_arg_matches(matches)?, words })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Options::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for Options {
    fn augment_args(command: Command) -> Command {
        Storing::augment_args(command)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Storing::augment_args_for_update(command)
    }
}
