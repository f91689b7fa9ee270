//! `wordraft ngrams`.

use super::count::{self, CountOptions};
use super::failure::Failure;
use super::output::Output;
use super::reading;
use super::table_file::TableFile;
use std::time::Instant;
use words::NgramLength;

/// Count the phrases (n-grams) of files
///
/// Phrases cross commas and full stops, but not text boundaries. A word hyphenated at the end of a line counts as two.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Number of words in a phrase, 2 to 5
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u8).range(2..=i64::from(NgramLength::MAX)))]
    pub length: u8,
    #[command(flatten)]
    pub counting: CountOptions,
}

pub fn run_local(arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let Arguments { length, counting } = arguments;
    counting.check_local()?;
    let file = counting.output.as_deref().map(TableFile::create).transpose()?;
    let length = NgramLength::new(length).ok_or_else(|| Failure::usage("a phrase has 2 to 5 words"))?;
    let (start, hidden) = (Instant::now(), counting.hiding.read(counting.mode)?);
    let (phrases, refused) = counting.locally(|files| files.ngrams(length))?;
    if !phrases.is_empty() {
        if counting.csv {
            count::write_rows(phrases.by_count(counting.min)?, &counting, &hidden, output)?;
            return reading::check_refused(&refused);
        }
        let report = counting.complete(phrases.report(counting.top(), &hidden)?, start);
        if let Some(file) = file {
            let phrases = phrases.by_count(counting.min)?.filter(|(phrase, _)| !hidden.hides(phrase));
            file.write(&report, phrases.map(|(phrase, count)| Ok((phrase.into(), count))))?;
        }
        count::write_report(&report, &hidden, output)?;
    }
    reading::check_refused(&refused)
}
