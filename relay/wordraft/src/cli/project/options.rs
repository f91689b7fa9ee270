//! The options for reading files, in a form that a project can remember.

use crate::cli::documents::Storing;
use crate::cli::failure::Failure;
use crate::cli::fields::GROUP;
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
        let options = matches.and_then(|matches| Options::from_arg_matches(&matches)).ok();
        options.filter(|options| options.storing.check().is_ok()).ok_or_else(|| {
            Failure::usage(format!("the project's options do not go together: {}", words.join(" ")))
                .hint("add --reset-options, and give all those that you want")
        })
    }

    /// The `known` words, with these options in place of those that set the same thing.
    pub fn added_to(&self, known: &[String]) -> Vec<String> {
        // The same options in another order would have all files read again.
        if self
            .words
            .iter()
            .all(|word| known.iter().rfind(|known| subject_of(known) == subject_of(word)) == Some(word))
        {
            return known.to_vec();
        }

        let is_replaced =
            |known: &&String| self.words.iter().any(|word| subject_of(word) == subject_of(known));
        known.iter().filter(|known| !is_replaced(known)).chain(&self.words).cloned().collect()
    }
}

/// What a word sets: an option, or one field.
fn subject_of(word: &str) -> (&str, String) {
    let mut parts = word.split('=');
    match parts.next().unwrap_or_default() {
        "--field" => ("--field", parts.next().unwrap_or_default().trim().to_lowercase()),
        "--group" | "--by-folder" => ("--field", GROUP.to_owned()),
        option => (option, String::new()),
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

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<String> {
        line.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn an_option_replaces_only_the_one_that_sets_the_same_thing() {
        let known = words("--field=wave=1 --group=a --column=text --rows");
        for (given, expected) in [
            ("--column=text", "--field=wave=1 --group=a --column=text --rows"),
            ("", "--field=wave=1 --group=a --column=text --rows"),
            ("--field=town=Oslo", "--field=wave=1 --group=a --column=text --rows --field=town=Oslo"),
            ("--field=Wave=2 --column=answer", "--group=a --rows --field=Wave=2 --column=answer"),
            ("--by-folder", "--field=wave=1 --column=text --rows --by-folder"),
        ] {
            assert_eq!(Options::parse(&words(given)).unwrap().added_to(&known), words(expected));
        }
    }

    #[test]
    fn options_that_contradict_each_other_are_refused() {
        let merged = Options::parse(&words("--as=plain")).unwrap().added_to(&words("--column=text"));
        assert!(Options::parse(&merged).is_err());
    }
}
