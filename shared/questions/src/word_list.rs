//! The word list: frequency, range and dispersion of each word.
//!
//! A page of words is selected from the count of all texts. Only those words are then looked up in each text, so
//! a server's memory depends on the page and not on the corpus.

mod all;
mod collated;
mod selection;
mod spread;

pub use collated::is_collated;
pub use selection::{Rank, Selected, Selection, Selector};

use crate::corpus::{count_each, reserve_rows, vocabulary};
use crate::forms::Groups;
use crate::report::{Block, counted, row};
use crate::{Answer, Corpus, Count, Error, Options, Paced, Paging, Question, invalid_cursor};
use base::ids::JobId;
use base::limits;
use measures::{Part, per_million};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use spread::{Kept, Spread};
use tables::Sheet;
use words::{Mode, ReportWord, WordMap, prefix_as_counted};

/// List words with their frequency, range and dispersion
#[derive(Clone, Debug, Serialize, Deserialize)]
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
    /// The word, as it is counted.
    pub word: String,
    /// Its bytes, if they are not UTF-8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hex: Option<String>,
    /// Its frequency.
    pub count: u64,
    /// Its frequency per million words.
    pub per_million: f64,
    /// The number of texts that contain it.
    pub texts: u64,
    /// Gries' DP: 0 is even, near 1 is all in one short text. `null` for a single text.
    pub dp: Option<f64>,
}

impl Question for WordList {
    type Answer = FrequencyList;
    const NAME: &str = "words";
    const OPERATION: &str = "list_words";
    const QUOTES_TEXTS: bool = false;
    const NEEDS_COUNT: bool = true;
    const ANALYSIS: &[&str] = &["forms", "lemmas"];
    const HIDES_WORDS: bool = true;
    const PAGING: Option<Paging> = Some(Paging {
        rows: "words",
        shown: 50,
        max: u64::MAX,
        page: limits::WORDS_PAGE_DEFAULT,
        page_max: limits::REPORT_TOP_MAX as u64,
        cursor: Some("^[a-z2-7]{16}-[0-9]+-[0-9]+$"),
    });

    /// The server decides which counts a view-only link may read.
    fn reveals_order_in(&self, _: Mode) -> bool {
        false
    }

    fn job(cursor: &str) -> Result<Option<JobId>, Error> {
        Ok(Some(parse_cursor(cursor)?.0))
    }

    fn takes_rows(&self) -> bool {
        true
    }

    fn ask<C: Corpus>(&self, corpus: &C, options: &Options) -> Result<FrequencyList, C::Error> {
        if let Some(groups) = &corpus.syntax().groups {
            return self.of_groups(corpus, groups, options);
        }
        if let Some(rows) = corpus.rows() {
            let table = vocabulary(corpus)?;
            reserve_rows(corpus.budget(), options.limit, &table)?;
            let mut page = self.select(&Paced::new(&table, corpus.budget()), rows.key, options)?;
            page.spread.add_all(corpus, table.mode(), None)?;
            return Ok(page.finish());
        }
        let Some(count) = corpus.finished_count()? else {
            let (table, kept) = Kept::count(corpus)?;
            let mut page = self.select(&Paced::new(&table, corpus.budget()), corpus.key(), options)?;
            match kept {
                Some(kept) => kept.add_to(&mut page.spread)?,
                None => page.spread.add_only_text(page.total),
            }
            return Ok(page.finish());
        };

        reserve_rows(corpus.budget(), options.limit, &count)?;
        let mut page = self.select(&Paced::new(&count, corpus.budget()), count.job(), options)?;
        if let Some([] | [_]) = corpus.texts() {
            page.spread.add_only_text(1);
        } else if !page.spread.look_up(corpus, count.mode(), None)? {
            let spread = Mutex::new(&mut page.spread);
            count_each(corpus, count.mode(), |counts, words| {
                // Many tiny texts must not each cost a lookup for every word of a long page.
                if words > page.words.len() as u64 {
                    let hits: Vec<u64> = page.words.iter().map(|word| counts.count(word)).collect();
                    spread.lock().add_hits(words, &hits);
                } else {
                    let counts = counts.unsorted();
                    spread.lock().add_text(words, &counts);
                }
                Ok(())
            })?;
        }
        Ok(page.finish())
    }

    fn ask_for_all<C: Corpus, T>(
        &self,
        corpus: &C,
        options: &Options,
        take: impl FnOnce(FrequencyList, &mut dyn Iterator<Item = FrequencyList>) -> T,
    ) -> Result<T, C::Error> {
        let selection = self.selection(corpus.mode(), options, None);
        let (table, kept) =
            if corpus.rows().is_some() { (vocabulary(corpus)?, None) } else { Kept::count(corpus)? };

        let mut spread = Spread::default();
        if kept.is_some() || corpus.rows().is_some() {
            let words = table.totals().total;
            all::for_each_shown(&table, &selection, &mut |word, hits| {
                spread.push(word, Part { words, hits })
            });
        }
        match kept {
            Some(kept) => kept.add_to(&mut spread)?,
            None if corpus.rows().is_some() => spread.add_all(corpus, table.mode(), None)?,
            None => spread.add_only_text(table.totals().total),
        }
        Ok(all::AllWords::of(&table, spread, &selection).pages(take))
    }

    fn report<'a>(&self, list: &'a FrequencyList) -> Result<Vec<Block<'a>>, Error> {
        if list.total == 0 {
            return Ok(vec![Block::no_words()]);
        }
        let words = counted(list.total, "word");
        let texts = counted(list.texts, "text");
        let legend = "texts: number of texts with the word   DP: dispersion, from 0 (even) to 1 (all in one short text)";
        let table = Block::table(
            list.sheet(),
            &[0, 0, 1, 0, 3],
            "no word matches --prefix, --min and the stop words",
        );
        Ok(vec![table, Block::Gap, Block::Note(format!("of {words} in {texts}   {legend}"))])
    }
}

fn parse_cursor(cursor: &str) -> Result<(JobId, Rank), Error> {
    let (job, rank) = cursor.split_once('-').ok_or_else(invalid_cursor)?;
    Ok((job.parse().map_err(|_| invalid_cursor())?, rank.parse()?))
}

impl WordList {
    fn of_groups<C: Corpus>(
        &self,
        corpus: &C,
        groups: &Groups,
        options: &Options,
    ) -> Result<FrequencyList, C::Error> {
        let table = Paced::new(groups.table(), corpus.budget());
        let job = corpus.finished_count()?.and_then(|count| count.job());
        let job = job.or(corpus.rows().and_then(|rows| rows.key));
        let limit = options.limit.min(table.totals().unique as usize + 1);
        reserve_rows(corpus.budget(), limit, &table)?;
        let mut page = self.select(&table, job, &Options { limit, ..options.clone() })?;
        if let (Some([] | [_]), None) = (corpus.texts(), corpus.rows()) {
            page.spread.add_only_text(page.total);
            return Ok(page.finish());
        }
        let mut rows = WordMap::default();
        for (name, row) in page.words.iter().zip(1..) {
            groups.members(name).for_each(|(form, _)| rows.add(form, row));
        }
        page.spread.add_all(corpus, table.mode(), Some(&rows))?;
        Ok(page.finish())
    }

    fn selection(&self, mode: Mode, options: &Options, after: Option<Rank>) -> Selection {
        let prefix = prefix_as_counted(mode, &self.prefix);
        let hidden = options.hidden.clone();
        Selection { prefix, min: self.min, order: self.order, after, only: None, hidden }
    }

    fn select<C: Count>(&self, count: &C, job: Option<JobId>, options: &Options) -> Result<Page, C::Error> {
        let mode = count.mode();
        let total = count.totals().total;
        let after = options.cursor.as_deref().map(parse_cursor).transpose()?.map(|(_, rank)| rank);
        let selection = self.selection(mode, options, after);
        let (words, last) = if self.order.is_collated(count.totals().unique) {
            selection.collated(count, options.limit)?
        } else {
            selection.uncollated(count, options.limit)?
        };

        let cursor = job.zip(last).map(|(job, last)| format!("{job}-{last}"));
        let mut spread = Spread::default();
        words.iter().for_each(|(word, rank)| spread.push(word, Part { words: total, hits: rank.count }));
        Ok(Page { mode, total, cursor, words: words.into_iter().map(|(word, _)| word).collect(), spread })
    }
}

/// A page whose words are being looked up in each text.
struct Page {
    mode: Mode,
    total: u64,
    cursor: Option<String>,
    words: Vec<Vec<u8>>,
    spread: Spread,
}

impl Page {
    fn finish(self) -> FrequencyList {
        let list = FrequencyList::new(self.mode, self.total, self.spread.texts);
        let words = self.words.iter().zip(&self.spread.words);
        let words = words.map(|(word, it)| list.view(word, it.all().hits, it.parts(), it.dp())).collect();
        FrequencyList { words, cursor: self.cursor, ..list }
    }
}

impl FrequencyList {
    fn view(&self, word: &[u8], count: u64, texts: u64, dp: f64) -> FrequencyView {
        let ReportWord { word, hex, count, .. } = ReportWord::new(word, count);
        FrequencyView {
            word,
            hex,
            count,
            per_million: per_million(count, self.total),
            texts,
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
        FrequencyList { mode, total, texts, words: Vec::new(), cursor: None, formulas }
    }
}

impl Answer for FrequencyList {
    fn sheet(&self) -> Sheet<'_> {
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
        self.words.extend(page.words);
        self.cursor = page.cursor;
    }

    fn take_rows(&mut self) -> Vec<impl Serialize + use<>> {
        self.cursor = None;
        std::mem::take(&mut self.words)
    }
}
