//! The options of an [`Ask`] that several commands share. They are defined in `questions`; here, lists come from files.

use super::failure::Failure;
use super::input;
use super::output::printable;
use super::reading::first_text;
use super::table_file::TableFile;
use clap::builder::{PossibleValue, PossibleValuesParser, StringValueParser, TypedValueParser};
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, value_parser};
use questions::{Analysis, Ask, Common, Subject};
use std::ffi::OsStr;
use std::marker::PhantomData;
use std::path::{Path, PathBuf};
use words::{Mode, WordOptions};

/// Leaves space in a URL for the other parameters.
const HIDDEN_BYTES_MAX: usize = api::PATH_BYTES_MAX - 5_200;

/// The shared options that `Q` takes, as they were given.
#[derive(Debug)]
pub struct SharedOptions<Q> {
    pub common: Common,
    analysis: Analysis,
    hidden_words: Option<PathBuf>,
    subject: PhantomData<Q>,
}

impl<Q> SharedOptions<Q> {
    /// Notes the options, with the names of the lists' files, and the `mode` that was used.
    pub fn describe(&self, file: &mut TableFile, mode: Mode) {
        let mut common = serde_json::json!(self.common);
        common["mode"].take();
        file.note("word rules", &mode);
        common["matches"].take();
        file.note("stemmer", &self.analysis.forms.as_ref().map(|_| questions::forms::STEMMER));
        file.note("filter", &common["documents"].take());
        file.note("options", &(&self.analysis, common));
    }

    /// Reads the lists, and makes the request.
    pub fn ask(&self, question: Q) -> Result<Ask<Q>, Failure> {
        let mut common = self.common.clone();
        if let Some(path) = &self.hidden_words {
            common.without = read_hidden_words(path)?;
        }

        let mut analysis = self.analysis.clone();
        if let Some(path) = &analysis.lemmas {
            analysis.lemma_list = Some(input::list(path.as_ref())?);
        }
        Ok(Ask::new(question, common, analysis, local::stop_words)?)
    }
}

/// Fails if the request is too long for a cluster.
pub fn check_length<Q>(ask: &Ask<Q>) -> Result<(), Failure> {
    if api::url_part(&ask.common.without).len() > HIDDEN_BYTES_MAX {
        return Err(Failure::usage("there are too many words to hide for one request")
            .hint("shorten the list, or use --local"));
    }
    Ok(())
}

pub fn print_warnings(warnings: &[String]) {
    for warning in warnings {
        print_message!("wordraft: {}", printable(warning));
    }
}

/// Ends every line, so that a comma within a word is kept. Comments after a `|` are dropped, since they may not fit into a URL.
fn read_hidden_words(path: &Path) -> Result<String, Failure> {
    let text = String::from_utf8_lossy(&first_text(path)?).into_owned();
    let is_snowball = questions::is_snowball_list(&text);

    let mut words = String::new();
    let mut doubtful = None;
    for line in text.split(['\n', '\r']).map(str::trim_ascii) {
        let entry = match line.split_once('|') {
            Some((entry, _)) if is_snowball || entry.is_empty() => entry,
            // Lines copied from such a list have a space beside the bar.
            Some((entry, rest)) if entry.ends_with([' ', '\t']) || rest.starts_with([' ', '\t']) => {
                doubtful.get_or_insert(line);
                entry
            }
            _ => line,
        };
        words.extend([entry.trim_ascii(), "\n"]);
    }

    if let Some(line) = doubtful {
        print_warnings(&[format!(
            "--without: in \"{line:.40}\", | begins a comment. Write alternatives without spaces"
        )]);
    }
    Ok(words)
}

fn arguments<Q: Subject>() -> Vec<Arg> {
    let all = Analysis::augment_args(Common::augment_args(Command::new("all")));
    let is_taken = |name: &str| Q::SIGNATURE.takes(name) || Q::SIGNATURE.analysis.contains(&name);
    all.get_arguments().filter(|argument| is_taken(argument.get_id().as_str())).cloned().collect()
}

/// Adds what only a command line has: files, repetition, and values for completion.
fn for_terminal(argument: Arg) -> Arg {
    let help = argument.get_help().map(ToString::to_string).unwrap_or_default();
    let argument = argument.help(help.replace('`', "'")).help_heading("Words and texts");

    match argument.get_id().as_str() {
        "mode" => argument.value_parser(ModeParser),
        "stop_words" => argument
            .action(ArgAction::Append)
            .value_delimiter(',')
            .value_parser(PossibleValuesParser::new(local::stop_list_names()))
            .ignore_case(true)
            .hide_possible_values(true),
        "keep_negations" | "keep_words" => argument.requires("stop_words"),
        "without" => argument
            .value_name("FILE")
            .value_parser(value_parser!(PathBuf))
            .help("Hide the words listed in this file, which may have wildcards, phrases and # comments"),
        _ => argument,
    }
}

impl<Q: Subject> Args for SharedOptions<Q> {
    fn augment_args(command: Command) -> Command {
        command.args(arguments::<Q>().into_iter().map(for_terminal))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl<Q: Subject> FromArgMatches for SharedOptions<Q> {
    /// Clap cannot fill in a struct of which a command has only some fields, so the values take the way of query parameters.
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut query = url::form_urlencoded::Serializer::new(String::new());
        for argument in arguments::<Q>() {
            let name = argument.get_id().as_str();
            if let Some(values) = matches.get_raw(name) {
                query.append_pair(name, &values.map(OsStr::to_string_lossy).collect::<Vec<_>>().join(","));
            }
        }
        let query = query.finish();

        let invalid = |error| clap::Error::raw(clap::error::ErrorKind::InvalidValue, error);
        Ok(SharedOptions {
            common: serde_urlencoded::from_str(&query).map_err(invalid)?,
            analysis: serde_urlencoded::from_str(&query).map_err(invalid)?,
            hidden_words: matches.try_get_one("without").ok().flatten().cloned(),
            subject: PhantomData,
        })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

/// Parses a mode, and lists the possible values for help and completion.
#[derive(Clone)]
pub struct ModeParser;

impl TypedValueParser for ModeParser {
    type Value = Mode;

    fn parse_ref(
        &self,
        command: &clap::Command,
        argument: Option<&clap::Arg>,
        value: &OsStr,
    ) -> Result<Mode, clap::Error> {
        StringValueParser::new().try_map(|text| text.parse()).parse_ref(command, argument, value)
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        let plain = Mode::ALL.into_iter().map(|mode| {
            let help = match mode.is_words() {
                true => "Words as a reader sees them, also in languages without spaces".to_owned(),
                false => mode.description(),
            };
            PossibleValue::new(mode.as_str()).help(help)
        });
        let with_option = |option: WordOptions| {
            let help = option.descriptions().collect::<String>();
            PossibleValue::new(Mode::WordsWith(option).as_str()).help(help)
        };
        Some(Box::new(plain.chain(WordOptions::each().map(with_option))))
    }
}
