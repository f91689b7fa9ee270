//! Words that are left out of what is shown. What is hidden still counts.

use super::failure::Failure;
use super::reading::first_text;
use clap::builder::PossibleValuesParser;
use server::api::url_part;
use server::service::{Hidden, stop_lists};
use std::path::PathBuf;
use words::Mode;

#[derive(Clone, Debug, Default, clap::Args)]
pub struct Hiding {
    /// Hide the stop words of these languages, such as english,german. Counts and totals stay the same
    #[arg(long, value_name = "LANGUAGES", value_delimiter = ',', hide_possible_values = true, ignore_case = true,
          value_parser = PossibleValuesParser::new(stop_lists().map(|(language, _)| language)))]
    stop_words: Vec<String>,
    /// Hide the words listed in this file. Counts and totals stay the same
    #[arg(long, value_name = "FILE")]
    without: Option<PathBuf>,
}

/// Longer addresses are refused on the way.
const PARAMETER_BYTES_MAX: usize = 60_000;

impl Hiding {
    pub fn read(&self, mode: Mode) -> Result<Hidden, Failure> {
        let mut hidden = Hidden::default();
        self.stop_words.iter().for_each(|language| _ = hidden.add_language(mode, language));
        hidden.add(mode, &self.own_words()?);
        Ok(hidden)
    }

    /// The same for a relay.
    pub fn parameters(&self) -> Result<Vec<(&'static str, String)>, Failure> {
        let own = String::from_utf8_lossy(&self.own_words()?).into_owned();
        if url_part(&own).len() > PARAMETER_BYTES_MAX {
            return Err(Failure::usage("there are too many words to hide for one request")
                .hint("shorten the list, or use --local"));
        }
        let parameters = [("stop_words", self.stop_words.join(",")), ("without", own)];
        Ok(parameters.into_iter().filter(|(_, value)| !value.is_empty()).collect())
    }

    /// Each line ends, so that nobody takes commas for what parts them.
    fn own_words(&self) -> Result<Vec<u8>, Failure> {
        let Some(path) = &self.without else { return Ok(Vec::new()) };
        let text = first_text(path)?;
        // Lists of the Snowball project have remarks behind such a line.
        let lines =
            text.split(|byte| *byte == b'\n').filter_map(|line| line.split(|byte| *byte == b'|').next());
        Ok(lines.flat_map(|line| [line.trim_ascii(), b"\n"]).flatten().copied().collect())
    }
}
