//! The share of texts that mention a word. It is a [trend](crate::trend) in which each text counts once, however long it is.

use crate::report::Block;
use crate::trend::{Trend, TrendTable, Unit};
use crate::{Answer, Corpus, Error, Options, Question, Syntax};
use serde::{Deserialize, Serialize};
use tables::Sheet;
use words::Mode;

/// Show the share of texts that mention a word, by month or another field
///
/// The answer is that of a trend, with texts in the place of words.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args))]
#[serde(transparent)]
pub struct Mentions {
    #[cfg_attr(feature = "describe", command(flatten))]
    trend: Trend,
}

impl Mentions {
    /// It has the parameters of a trend.
    pub fn new(trend: Trend) -> Mentions {
        Mentions { trend }
    }
}

same_parameters!(Mentions, Trend);

/// A trend whose `total` is the number of texts, and whose `hits` are the texts with a mention.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct MentionTable {
    /// The figures.
    pub table: TrendTable,
}

#[cfg(feature = "describe")]
impl utoipa::PartialSchema for MentionTable {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
        TrendTable::schema()
    }
}

#[cfg(feature = "describe")]
impl utoipa::ToSchema for MentionTable {}

impl Question for Mentions {
    type Answer = MentionTable;
    const NAME: &str = "mentions";
    const OPERATION: &str = "show_mentions";
    const ANALYSIS: &[&str] = Trend::ANALYSIS;
    const QUOTES_TEXTS: bool = false;

    fn patterns(&self, syntax: &Syntax) -> Vec<&str> {
        self.trend.patterns(syntax)
    }

    fn check_with(&self, syntax: &Syntax) -> Result<(), Error> {
        self.trend.check_with(syntax)
    }

    fn reveals_order(&self, mode: Mode) -> bool {
        self.trend.reveals_order(mode)
    }

    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<MentionTable, Error> {
        Ok(MentionTable { table: self.trend.tabulate(corpus, options, Unit::Texts)? })
    }

    fn report<'a>(&self, answer: &'a MentionTable) -> Result<Vec<Block<'a>>, Error> {
        Ok(answer.table.report(long_form(&answer.table, false)))
    }
}

impl Answer for MentionTable {
    fn sheet(&self) -> Sheet<'_> {
        long_form(&self.table, true)
    }
}

/// The share of texts that mention a word.
pub fn percent(mentions: u64, texts: u64) -> f64 {
    100.0 * mentions as f64 / texts.max(1) as f64
}

/// Like [`TrendTable::long_form`].
pub fn long_form(table: &TrendTable, has_numbers: bool) -> Sheet<'_> {
    Sheet { name: "mentions", ..table.long_form_in(["texts", "mentions", "percent"], percent, has_numbers) }
}
