//! `wordraft ngrams`.

use super::count::CountOptions;
use words::NgramLength;

/// Count the phrases (n-grams) of files, or of stored texts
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
