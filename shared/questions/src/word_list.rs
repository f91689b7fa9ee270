//! The word list: frequency, range and dispersion of each word.
//!
//! A page of words is selected from the count of all texts. Only those words are then looked up in each text, so
//! a server's memory depends on the page and not on the corpus.

mod all;
mod collated;
mod grouped;
mod selection;

pub use collated::is_collated;
pub use selection::{Rank, Selected, Selection, Selector};

use crate::report::{Block, counted, row};
use crate::{Analysis, Answer, Corpus, Error, ErrorKind, Options, Paging, Question, Take, invalid_cursor};
use base::ids::JobId;
use base::limits;
use corpus::tasks::{Spread, Spreads, Task as _};
use corpus::{Count, Paced, ROW_BYTES};
use grouped::Grouped;
use measures::per_million;
use serde::{Deserialize, Serialize};
use tables::Sheet;
use words::{Mode, ReportWord, prefix_as_counted};

/// What a group is called if its texts lack the field.
const WITHOUT: &str = "(without)";

/// List words with their frequency, range and dispersion
///
/// With 'by' or 'by_text', each group has its own list. Exported, that is a document-term matrix with the columns group, word and count.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct WordList {
    /// Only words with this prefix
    #[cfg_attr(feature = "describe", arg(long, default_value = ""))]
    #[serde(default)]
    pub prefix: String,
    /// Minimum frequency
    #[cfg_attr(feature = "describe", arg(long, value_name = "N", default_value_t = 1))]
    #[serde(default)]
    pub min: u64,
    /// The order of the words
    #[cfg_attr(
        feature = "describe",
        arg(long, visible_alias = "sort", value_enum, default_value_t),
        param(inline)
    )]
    #[serde(default)]
    pub order: Order,
    /// Make a list for each value of this field of the texts
    #[cfg_attr(
        feature = "describe",
        arg(long, value_name = "FIELD", conflicts_with = "by_text"),
        param(example = "author")
    )]
    #[serde(default)]
    pub by: Option<String>,
    /// With `by` or `by_text`: the number of words in each list. By default all
    #[cfg_attr(feature = "describe", arg(skip), param(minimum = 1))]
    #[serde(default)]
    pub top: Option<u64>,
}

/// By frequency, highest first, alphabetically, or by bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::ValueEnum, utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Order {
    /// By frequency, highest first
    #[default]
    Count,
    /// Alphabetically
    Word,
    /// By their bytes, as `join` and `comm` expect with LC_ALL=C
    Bytes,
}

/// A page of a word list. Texts that have not been counted together are counted first.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct FrequencyList {
    /// The word rules.
    pub mode: Mode,
    /// The number of words in the texts.
    pub total: u64,
    /// The number of texts that have words.
    pub texts: u64,
    /// Whether each group of texts has its own list. The totals are then those of the groups that end on this page.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub grouped: bool,
    /// The words of this page.
    pub words: Vec<FrequencyView>,
    /// Leads to the next page of the same count, whatever `documents` and `mode` are then.
    pub cursor: Option<String>,
    /// How the figures were computed.
    pub formulas: Vec<String>,
}

/// One word of a word list.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct FrequencyView {
    /// The name of the text or the value of the field, if the list is grouped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// The word, as it is counted.
    pub word: String,
    /// Its bytes, if they are not UTF-8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hex: Option<String>,
    /// Its frequency.
    pub count: u64,
    /// Its frequency per million words, in its group if it has one.
    pub per_million: f64,
    /// The number of texts that contain it. A grouped list does not have this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub texts: Option<u64>,
    /// Gries' DP: 0 is even, near 1 is all in one short text. `null` for a single text.
    pub dp: Option<f64>,
}

impl Question for WordList {
    type Answer = FrequencyList;
    const NAME: &str = "words";
    const OPERATION: &str = "list_words";
    const QUOTES_TEXTS: bool = false;
    const ANALYSIS: &[&str] = &["forms", "lemmas", "length", "by_text"];
    const HIDES_WORDS: bool = true;
    const PAGING: Option<Paging> = Some(Paging {
        rows: "words",
        shown: 50,
        max: u64::MAX,
        page: limits::WORDS_PAGE_DEFAULT,
        page_max: limits::REPORT_TOP_MAX as u64,
        cursor: Some("^[a-z2-7]{16}-[0-9]+-[0-9]+$"),
    });

    fn check(&self, _: Mode) -> Result<(), Error> {
        self.top.map_or(Ok(()), |top| crate::check_range("top", top, 1..=u64::MAX))
    }

    /// The server decides which other counts a view-only link may read.
    fn reveals_order_in(&self, mode: Mode) -> bool {
        mode.needs_spaces()
    }

    fn needs_count(&self, analysis: &Analysis) -> bool {
        self.by.is_none() && !analysis.by_text
    }

    fn limit_each_group(&mut self, analysis: &Analysis, limit: Option<u64>) -> bool {
        let is_grouped = !self.needs_count(analysis);
        if is_grouped {
            self.top = limit.or(self.top);
        }
        is_grouped
    }

    fn key_of(cursor: &str) -> Result<Option<JobId>, Error> {
        Ok(Some(parse_cursor(cursor)?.0))
    }

    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<FrequencyList, Error> {
        if let Some(grouped) = self.grouped(corpus, options)? {
            return grouped.page();
        }

        let list = corpus.word_list()?;
        let forms = options.syntax(corpus).groups;
        let count: &dyn Count = forms.as_ref().map_or(&*list, |forms| forms.table());
        let limit = options.limit.min(count.totals().unique as usize + 1);
        corpus.budget().reserve(limit.saturating_mul(ROW_BYTES))?;

        let after = options
            .cursor
            .as_deref()
            .map(parse_cursor)
            .transpose()?
            .map(|(_, rank)| rank.parse())
            .transpose()?;
        let selection = self.selection(count.mode(), options, after);
        let (words, last) = selection.page(&Paced::new(count, corpus.budget()), limit)?;

        let total = count.totals().total;
        let mut spread = Spread::new(total);
        for (word, rank) in &words {
            match &forms {
                Some(forms) => spread.add(forms.members(word).map(|(form, _)| &form[..]), rank.count),
                None => spread.add([&word[..]], rank.count),
            }
        }
        let spreads = spread_over(corpus, &spread, total)?;

        let outline = FrequencyList::new(count.mode(), total, spreads.texts);
        let words = words.iter().zip(&spreads.words);
        let words =
            words.map(|((word, rank), it)| outline.view(word, rank.count, it.parts(), it.dp())).collect();
        let cursor = last.and_then(|last| Some(format!("{}-{last}", corpus.key()?)));
        Ok(FrequencyList { words, cursor, ..outline })
    }

    fn answer_in_pages(
        &self,
        corpus: &Corpus<'_>,
        options: &Options,
        take: Take<'_, FrequencyList>,
    ) -> Result<(), Error> {
        if let Some(grouped) = self.grouped(corpus, options)? {
            return grouped.all_pages(take);
        }

        let list = corpus.word_list()?;
        let Some(table) = list.table() else {
            take(self.answer(corpus, options)?, &mut std::iter::empty());
            return Ok(());
        };
        let selection = self.selection(corpus.mode(), options, None);

        let total = table.totals().total;
        let mut spread = Spread::new(total);
        if corpus.texts()?.len() > 1 {
            all::for_each_shown(table, &selection, &mut |word, count| spread.add([word], count));
        }
        let spreads = spread_over(corpus, &spread, total)?;
        drop(spread);

        all::AllWords::of(table, spreads, &selection).pages(|first, more| take(first, &mut more.map(Ok)));
        Ok(())
    }

    fn report<'a>(&self, list: &'a FrequencyList) -> Result<Vec<Block<'a>>, Error> {
        if list.total == 0 {
            return Ok(vec![Block::no_words()]);
        }
        let empty = "no word matches --prefix, --min and the stop words";
        if list.grouped {
            let note = "--limit N shows more words of each group, and --csv all of them";
            return Ok(vec![
                Block::table(list.sheet(), &[0; 3], empty),
                Block::Gap,
                Block::Note(note.into()),
            ]);
        }

        let words = counted(
            list.total,
            if list.words.iter().any(|it| it.word.trim().contains(' ')) { "phrase" } else { "word" },
        );
        let texts = counted(list.texts, "text");
        let legend = "texts: number of texts with the word   DP: dispersion, from 0 (even) to 1 (all in one short text)";
        let table = Block::table(list.sheet(), &[0, 0, 1, 0, 3], empty);
        Ok(vec![table, Block::Gap, Block::Note(format!("of {words} in {texts}   {legend}"))])
    }
}

/// Splits a cursor into the job or key of its texts, and the position in their list.
pub fn parse_cursor(cursor: &str) -> Result<(JobId, &str), Error> {
    let (key, position) = cursor.split_once('-').ok_or_else(invalid_cursor)?;
    Ok((key.parse().map_err(|_| invalid_cursor())?, position))
}

/// Looks the words up in each text. The list of a single text says all about it, and outlives it.
fn spread_over(corpus: &Corpus<'_>, spread: &Spread, total: u64) -> Result<Spreads, Error> {
    if corpus.texts()?.len() > 1 {
        return corpus.run(spread);
    }
    let mut spreads = Spreads { texts: u64::from(total > 0), ..spread.begin() };
    spreads.words.iter_mut().for_each(|word| word.add(word.all()));
    Ok(spreads)
}

impl WordList {
    fn grouped<'a>(
        &self,
        corpus: &'a Corpus<'a>,
        options: &'a Options,
    ) -> Result<Option<Grouped<'a>>, Error> {
        let invalid = |message, hint| Err(ErrorKind::Invalid.error(message, hint));
        match (&self.by, options.by_text) {
            (Some(_), true) => invalid("by and by_text exclude each other", "leave out one of them"),
            (None, false) if self.top.is_some() => invalid("top needs by or by_text", "use limit instead"),
            (None, false) => Ok(None),
            (by, _) => {
                let selection = self.selection(corpus.mode(), options, None);
                Grouped::new(corpus, options, by.as_deref(), selection, self.top).map(Some)
            }
        }
    }

    fn selection(&self, mode: Mode, options: &Options, after: Option<Rank>) -> Selection {
        let prefix = prefix_as_counted(mode, &self.prefix);
        let hidden = options.hidden.clone();
        Selection { prefix, min: self.min, order: self.order, after, only: None, hidden }
    }
}

impl FrequencyList {
    fn view(&self, word: &[u8], count: u64, texts: u64, dp: f64) -> FrequencyView {
        let ReportWord { word, hex, count, .. } = ReportWord::new(word, count);
        FrequencyView {
            group: None,
            word,
            hex,
            count,
            per_million: per_million(count, self.total),
            texts: Some(texts),
            dp: (self.texts > 1).then_some(dp),
        }
    }

    /// A list without words.
    fn new(mode: Mode, total: u64, texts: u64) -> FrequencyList {
        let formulas = vec![
            format!("per million = count / {total} · 1,000,000"),
            format!(
                "DP = half the sum, over {texts} texts, of |the text's share of the word − its share of all words|"
            ),
        ];
        FrequencyList { mode, total, texts, grouped: false, words: Vec::new(), cursor: None, formulas }
    }
}

impl Answer for FrequencyList {
    fn sheet(&self) -> Sheet<'_> {
        if self.grouped {
            let rows = self.words.iter().map(|it| row![it.group.as_deref(), &*it.word, it.count]);
            return Sheet { name: "words", head: vec!["group", "word", "count"], rows: rows.collect() };
        }

        let rows = self.words.iter().map(|it| row![&*it.word, it.count, it.per_million, it.texts, it.dp]);
        Sheet {
            name: "words",
            head: vec!["word", "count", "per million", "texts", "DP"],
            rows: rows.collect(),
        }
    }

    fn next_page(&self) -> Option<(usize, &str)> {
        Some((self.words.len(), self.cursor.as_ref()?))
    }

    fn append(&mut self, page: FrequencyList) {
        if self.grouped {
            self.total += page.total;
            self.texts += page.texts;
        }
        self.words.extend(page.words);
        self.cursor = page.cursor;
    }

    fn take_rows(&mut self) -> Vec<impl Serialize + use<>> {
        self.cursor = None;
        std::mem::take(&mut self.words)
    }
}
