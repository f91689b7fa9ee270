//! The options `--stop-words` and `--without`, which hide words from tables.

use super::failure::Failure;
use super::output::printable;
use super::reading::first_text;
use api::url_part;
use clap::builder::PossibleValuesParser;
use questions::Hidden;
use server::service::{stop_list, stop_lists};
use std::path::PathBuf;
use words::Mode;

#[derive(Clone, Debug, Default, clap::Args, serde::Serialize)]
pub struct Hiding {
    /// Hide the stop words of these languages, such as english,german or english-extended. Counts and totals stay the same
    #[arg(long, value_name = "LANGUAGES", value_delimiter = ',', hide_possible_values = true, ignore_case = true,
          value_parser = PossibleValuesParser::new(stop_lists().map(|(language, _)| language).chain(questions::EXTENDED_STOP_WORDS.map(|(name, _)| name))))]
    stop_words: Vec<String>,
    /// Hide the words listed in this file, which may have wildcards, phrases and # comments. Counts and totals stay the same
    #[arg(long, value_name = "FILE")]
    without: Option<PathBuf>,
}

/// Leaves space for the other parameters.
const PARAMETER_BYTES_MAX: usize = api::PATH_BYTES_MAX - 5_200;

impl Hiding {
    pub fn read(&self, mode: Mode) -> Result<Hidden, Failure> {
        let mut hidden = Hidden::default();
        let lists = self.stop_words.iter().filter_map(|language| stop_list(language));
        lists.for_each(|list| hidden.add(mode, list.as_bytes()));
        hidden.add_list(mode, &String::from_utf8_lossy(&self.own_words()?));

        let (phrases, compounds): (Vec<_>, Vec<_>) =
            hidden.phrases().iter().cloned().partition(|entry| entry.contains(char::is_whitespace));
        for (entries, effect) in [
            (&phrases[..], "that phrase, but none of its words"),
            (&compounds[..], "each of them in a word list"),
            (hidden.split_entries(), "each of them, because most entries have several"),
        ] {
            let [first, others @ ..] = entries else { continue };
            let others =
                if others.is_empty() { String::new() } else { format!(" (and {} more)", others.len()) };
            print_message!(
                "wordraft: --without: \"{}\"{others} has several words, and hides {effect}",
                printable(first)
            );
        }
        Ok(hidden)
    }

    /// The same as query parameters.
    pub fn parameters(&self) -> Result<Vec<(&'static str, String)>, Failure> {
        let own = String::from_utf8_lossy(&self.own_words()?).into_owned();
        if url_part(&own).len() > PARAMETER_BYTES_MAX {
            return Err(Failure::usage("there are too many words to hide for one request")
                .hint("shorten the list, or use --local"));
        }
        let parameters = [("stop_words", self.stop_words.join(",")), ("without", own)];
        Ok(parameters.into_iter().filter(|(_, value)| !value.is_empty()).collect())
    }

    /// Ends every line, so that the server keeps a comma within a word.
    fn own_words(&self) -> Result<Vec<u8>, Failure> {
        let Some(path) = &self.without else { return Ok(Vec::new()) };
        let text = first_text(path)?;
        // Lists of the Snowball project have comments after a `|`.
        let lines = text
            .split(|byte| matches!(byte, b'\n' | b'\r'))
            .filter_map(|line| line.split(|byte| *byte == b'|').next());
        Ok(lines.flat_map(|line| [line.trim_ascii(), b"\n"]).flatten().copied().collect())
    }
}
