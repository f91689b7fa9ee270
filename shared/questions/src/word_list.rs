//! The word list: frequency, range and dispersion of each word.
//!
//! A page of words is selected from the count of all texts. Each text is then counted alone to look up only those words, so
//! a server's memory depends on the page and not on the corpus.

use crate::corpus::check_memory;
use crate::report::{Block, counted, row};
use crate::{Answer, Corpus, Count, Error, Hidden, Options, Paging, Question, Scan, invalid_cursor};
use base::ids::JobId;
use base::limits;
use measures::{DispersionAccumulator, Part, per_million};
use parking_lot::Mutex;
use search::Counter;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::ops::ControlFlow;
use std::str::FromStr;
use tables::Sheet;
use words::{Entry, Mode, ReportWord, Table, Top, WordMap, prefix_as_counted};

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
    #[cfg_attr(feature = "describe", arg(long, value_enum, default_value_t), param(inline))]
    #[serde(default)]
    pub order: Order,
}

/// By frequency, highest first, or by word in byte order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::ValueEnum, utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Order {
    /// By frequency, highest first
    #[default]
    Count,
    /// By word, in byte order
    Word,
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
    fn reveals_order(&self, _: Mode) -> bool {
        false
    }

    fn job(cursor: &str) -> Result<Option<JobId>, Error> {
        Ok(Some(parse_cursor(cursor)?.0))
    }

    fn ask<C: Corpus>(&self, corpus: &C, options: &Options) -> Result<FrequencyList, C::Error> {
        let Some(count) = corpus.finished_count()? else {
            // Standard input can be read only once, so the table of each text is kept.
            let tables = count_each(corpus, corpus.mode(), |table| table)?;
            let mut page = self.select(&Table::merge(corpus.mode(), &tables), options)?;
            tables.iter().for_each(|table| page.look_up(table));
            return Ok(page.finish());
        };
        let mut page = self.select(&count, options)?;
        if let Some([] | [_]) = corpus.texts() {
            page.list.texts = 1;
            page.dispersions.iter_mut().for_each(|word| word.add(word.all()));
        } else {
            let page = Mutex::new(&mut page);
            count_each(corpus, count.mode(), |table| page.lock().look_up(&table))?;
        }
        Ok(page.finish())
    }

    fn report<'a>(&self, list: &'a FrequencyList) -> Result<Vec<Block<'a>>, Error> {
        if list.total == 0 {
            return Ok(vec![Block::no_words()]);
        }
        let (words, texts) = (counted(list.total, "word"), counted(list.texts, "text"));
        let legend = "texts: number of texts with the word   DP: dispersion, from 0 (even) to 1 (all in one short text)";
        let table = Block::table(
            list.sheet(),
            &[0, 0, 1, 0, 3],
            "no word matches --prefix, --min and the stop words",
        );
        Ok(vec![table, Block::Gap, Block::Note(format!("of {words} in {texts}   {legend}"))])
    }
}

fn count_each<C: Corpus, T: Send>(
    corpus: &C,
    mode: Mode,
    end: impl Fn(Table) -> T + Sync,
) -> Result<Vec<T>, C::Error> {
    let texts = corpus.scan(
        &Scan::all_words(mode),
        |_| Counter::new(mode),
        |counter, segment| check_memory::<C>(counter.add(segment)?),
        |counter| Ok(end(counter.into_table())),
    )?;
    Ok(texts.into_iter().map(|(_, result)| result).collect())
}

fn parse_cursor(cursor: &str) -> Result<(JobId, Rank), Error> {
    let (job, rank) = cursor.split_once('-').ok_or_else(invalid_cursor)?;
    Ok((job.parse().map_err(|_| invalid_cursor())?, rank.parse()?))
}

impl WordList {
    fn select<C: Count>(&self, count: &C, options: &Options) -> Result<Page, C::Error> {
        let (mode, total) = (count.mode(), count.totals().total);
        let after = options.cursor.as_deref().map(parse_cursor).transpose()?.map(|(_, rank)| rank);
        let (prefix, hidden) = (prefix_as_counted(mode, &self.prefix), options.hidden.clone());
        let selection = Selection { prefix, min: self.min, order: self.order, after, only: None, hidden };
        let mut selector = selection.first(options.limit);
        count.for_each_from(&selection.prefix, selection.offset(), |entry| selector.offer(entry))?;
        let (words, last) = selector.finish();
        let cursor = count.job().zip(last).map(|(job, last)| format!("{job}-{last}"));
        let list = FrequencyList { mode, total, texts: 0, words: Vec::new(), cursor, formulas: Vec::new() };
        let mut page = Page { list, dispersions: Vec::new(), rows: WordMap::default() };
        for (row, (word, rank)) in (1..).zip(words) {
            page.rows.add(&word, row);
            page.dispersions.push(DispersionAccumulator::of(Part { words: total, hits: rank.count }));
            let ReportWord { word, hex, count, .. } = ReportWord::new(&word, rank.count);
            let per_million = per_million(count, total);
            page.list.words.push(FrequencyView { word, hex, count, per_million, texts: 0, dp: None });
        }
        Ok(page)
    }
}

/// A page whose words are being looked up in each text.
struct Page {
    list: FrequencyList,
    dispersions: Vec<DispersionAccumulator>,
    /// The row of each word, from 1.
    rows: WordMap,
}

impl Page {
    fn look_up(&mut self, text: &Table) {
        let (words, mut entries) = (text.totals().total, text.entries());
        self.list.texts += u64::from(words > 0);
        while let Some(entry) = entries.next_entry() {
            if let Some(row) = self.rows.count(entry.word).checked_sub(1) {
                self.dispersions[row as usize].add(Part { words, hits: entry.count });
            }
        }
    }

    fn finish(mut self) -> FrequencyList {
        let FrequencyList { total, texts, .. } = self.list;
        for (word, dispersion) in self.list.words.iter_mut().zip(self.dispersions) {
            (word.texts, word.dp) = (dispersion.parts(), (texts > 1).then(|| dispersion.dp()));
        }
        let formulas = vec![
            format!("per million = count / {total} · 1,000,000"),
            format!(
                "DP = half the sum, over {texts} texts, of |the text's share of the word − its share of all words|"
            ),
        ];
        FrequencyList { formulas, ..self.list }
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
}

/// A word's sort key in both orders, since offsets in a table follow byte order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rank {
    /// The word's frequency.
    pub count: u64,
    offset: u64,
}

impl fmt::Display for Rank {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.count, self.offset)
    }
}

impl FromStr for Rank {
    type Err = Error;

    fn from_str(text: &str) -> Result<Rank, Error> {
        match text.split_once('-').map(|(count, offset)| (count.parse(), offset.parse())) {
            Some((Ok(count), Ok(offset))) => Ok(Rank { count, offset }),
            _ => Err(invalid_cursor()),
        }
    }
}

/// Which words of a count to list.
#[derive(Clone, Debug)]
pub struct Selection {
    /// Only words with this prefix.
    pub prefix: Vec<u8>,
    /// The minimum frequency.
    pub min: u64,
    /// The order of the words.
    pub order: Order,
    /// Only words after this one.
    pub after: Option<Rank>,
    /// Only words with exactly this frequency. Both orders agree on them, so a page does not need the whole table.
    pub only: Option<u64>,
    /// Words to leave out.
    pub hidden: Hidden,
}

impl Selection {
    /// Starts collecting the first `limit` words.
    pub fn first(&self, limit: usize) -> Selector<'_> {
        Selector { selection: self, limit, matches: 0, top: Top::new(limit) }
    }

    /// The offset in the table before which no word matches.
    pub fn offset(&self) -> u64 {
        self.after.filter(|_| self.is_in_table_order()).map_or(0, |after| after.offset)
    }

    fn is_in_table_order(&self) -> bool {
        self.order == Order::Word || self.only.is_some()
    }

    fn matches(&self, entry: &Entry<'_>) -> bool {
        entry.count >= self.min
            && self.only.is_none_or(|count| entry.count == count)
            && self.after.is_none_or(|after| match self.order {
                Order::Word => entry.offset > after.offset,
                Order::Count => (after.count, entry.offset) > (entry.count, after.offset),
            })
            && !self.hidden.hides(entry.word)
    }
}

/// Collects one page of a [`Selection`] from the entries of a table.
pub struct Selector<'a> {
    selection: &'a Selection,
    limit: usize,
    matches: usize,
    top: Top<(Vec<u8>, Rank)>,
}

/// The words of a page and, if more follow, the rank of the last.
pub type Selected = (Vec<(Vec<u8>, Rank)>, Option<Rank>);

impl Selector<'_> {
    /// Takes the next entry in byte order, and breaks when no later one matters.
    pub fn offer(&mut self, entry: Entry<'_>) -> ControlFlow<()> {
        let (Entry { word, count, offset, .. }, selection) = (entry, self.selection);
        let (has_prefix, in_order) = (word.starts_with(&selection.prefix), selection.is_in_table_order());
        if has_prefix && selection.matches(&entry) {
            self.matches += 1;
            // `Top` keeps equal scores in the order of arrival.
            self.top.offer(if in_order { 1 } else { count }, || (word.to_vec(), Rank { count, offset }));
        }
        let is_done = in_order && self.matches > self.limit || !has_prefix && *word > *selection.prefix;
        if is_done { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    /// Returns the page.
    pub fn finish(self) -> Selected {
        let words = self.top.finish();
        let last = words.last().filter(|_| self.matches > self.limit).map(|(_, rank)| *rank);
        (words, last)
    }
}
