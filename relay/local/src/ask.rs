//! Answers an [`Ask`] from files.

use crate::count::most_frequent;
use crate::grouped::Tables;
use crate::stream::FileStream;
use crate::{Counts, Error, ErrorKind, Files, Ngrams};
use corpus::selection::Selection;
use corpus::{Corpus, Open};
use questions::keywords::Compare;
use questions::{Answered, Ask, Common, Counting, Hidden, Question};
use std::borrow::Cow;
use words::{ByCount, CountReport, Entry, NgramLength, ReportWord, Table};

/// The pages of an answer that follow the first.
pub type Pages<'a, A> = &'a mut dyn Iterator<Item = Result<Answered<A>, Error>>;

/// Which of the texts in some files are one side of a comparison.
#[derive(Clone, Copy, Debug)]
pub enum Side<'a> {
    /// All of them.
    All,
    /// Those that are selected.
    Selected(&'a Selection),
    /// The others that have the fields which the selection compares. If it selects all texts, they are those without a hit of
    /// [`Common::mentioning`].
    Others(&'a Selection),
}

/// What the [others](Side::Others) have turned out to be.
#[derive(Clone, Debug)]
pub enum Others {
    /// Their fields give them this name.
    Named(String),
    /// They are the texts without a hit of this search.
    WithoutHit(String),
}

impl Open for Files {
    type Error = Error;

    fn open<T>(&self, ask: impl FnOnce(&Corpus<'_>) -> Result<T, corpus::Error>) -> Result<T, Error> {
        Ok(ask(&Corpus::of_stream(&FileStream(self), self.settings.mode))?)
    }
}

impl Files {
    /// Passes the first page of the answer to `take`, with those that follow.
    pub fn answer<Q: Question, T>(
        &self,
        ask: &Ask<Q>,
        take: impl FnOnce(Answered<Q::Answer>, Pages<'_, Q::Answer>) -> T,
    ) -> Result<T, Error> {
        let mut take = Some(take);
        let mut taken = None;
        self.lend(&ask.common, &mut |corpus| {
            ask.answer_in_pages(corpus, &mut |mut first, more| {
                first.warn(self.take_warnings());
                taken = take.take().map(|take| take(first, &mut more.map(|page| Ok(page?))));
            })
        })?;
        Ok(taken.expect("every answer has a first page"))
    }

    fn lend(
        &self,
        common: &Common,
        work: &mut dyn FnMut(&Corpus<'_>) -> Result<(), corpus::Error>,
    ) -> Result<(), Error> {
        if self.has_row_groups() {
            return Ok(work(&Tables::read(self, common)?.corpus())?);
        }
        self.select_by(common)?;
        Open::open(self, work)
    }

    /// The word list of one side of a comparison. It may also tell what the others are.
    pub fn count_side(&self, ask: &Ask<Compare>, side: Side<'_>) -> Result<(Option<Others>, Table), Error> {
        let mut others = None;
        let mut search = ask.common.mentioning.as_deref();
        match side {
            Side::All => self.select(None)?,
            Side::Selected(selection) => self.select(Some(selection))?,
            Side::Others(selection) => {
                others = self.select_others(selection)?.map(Others::Named);
                if let Some(search) =
                    search.take_if(|_| self.chosen.lock().as_ref().is_some_and(|it| it.texts.is_empty()))
                {
                    others = Some(Others::WithoutHit(search.to_owned()));
                    self.select(None)?;
                    if !self.divide_by(search, false)? {
                        let message = format!("all texts mention \"{search}\", so there are no others");
                        return Err(Error::new(
                            ErrorKind::Invalid,
                            message,
                            "search for something rarer, or name the other texts",
                        ));
                    }
                }
            }
        }
        search.iter().try_for_each(|search| self.keep_mentioning(search))?;

        let table = match NgramLength::new(ask.analysed.analysis.length()) {
            Some(length) => self.ngrams(length)?.table()?,
            None => self.count()?.table,
        };
        Ok((others, table))
    }

    /// Counts words or phrases.
    pub fn answer_count(&self, ask: &Ask<Counting>) -> Result<Counted, Error> {
        self.select_by(&ask.common)?;
        let entries = match NgramLength::new(ask.analysed.question.length) {
            Some(length) => Entries::Phrases(Box::new(self.ngrams(length)?)),
            None => Entries::Words(self.count()?),
        };
        Counted::new(ask, entries)
    }

    /// The same as [`Counted::report`], but a plain count of words need not sort them all.
    pub fn answer_with_report(&self, ask: &Ask<Counting>, top: usize) -> Result<CountReport, Error> {
        let Counting { length, min, .. } = ask.analysed.question;
        if length > 1 || ask.groups_forms() || !ask.hidden(self.settings.mode).is_empty() {
            return self.answer_count(ask)?.report(top);
        }

        self.select_by(&ask.common)?;
        let mut report = self.report(top)?;
        report.top.retain(|word| word.count >= min);
        Ok(report)
    }
}

/// The answer to a count.
pub struct Counted {
    entries: Entries,
    /// If word forms are grouped, these are the rows. The totals stay the same.
    groups: Option<Table>,
    hidden: Hidden,
    min: u64,
}

enum Entries {
    Words(Counts),
    Phrases(Box<Ngrams>),
}

impl Counted {
    /// For a table that was counted elsewhere.
    pub fn of_table(ask: &Ask<Counting>, table: Table) -> Result<Counted, Error> {
        Counted::new(ask, Entries::Words(Counts::of_table(table)))
    }

    fn new(ask: &Ask<Counting>, entries: Entries) -> Result<Counted, Error> {
        let min = ask.analysed.question.min;
        if !ask.groups_forms() {
            return Ok(Counted { entries, groups: None, hidden: ask.hidden(ask.common.word_rules()), min });
        }

        let (groups, hidden) = match &entries {
            Entries::Words(counts) => ask.grouped(&counts.table, None)?,
            Entries::Phrases(phrases) => ask.grouped(&phrases.table()?, None)?,
        };
        Ok(Counted { entries, groups: Some(groups), hidden, min })
    }

    /// The totals, and the first `top` rows.
    pub fn report(&self, top: usize) -> Result<CountReport, Error> {
        let mut report = match &self.entries {
            Entries::Words(counts) => counts.report(top, &self.hidden),
            Entries::Phrases(phrases) => phrases.report(top, &self.hidden)?,
        };
        if let Some(groups) = &self.groups {
            let first = most_frequent(groups, top, &self.hidden);
            report.top = first.iter().map(|group| ReportWord::new(&group.word, group.count)).collect();
        }

        report.top.retain(|word| word.count >= self.min);
        Ok(report)
    }

    /// Passes the first `limit` rows to `take`, or all, most frequent first.
    pub fn rows<T>(
        &self,
        limit: Option<u64>,
        take: impl for<'a> FnOnce(&mut (dyn Iterator<Item = (Cow<'a, [u8]>, u64)> + '_)) -> T,
    ) -> Result<T, Error> {
        let limit = limit.and_then(|limit| usize::try_from(limit).ok());
        let sorted;
        let rows: Box<dyn Iterator<Item = (Cow<'_, [u8]>, u64)>> = match (&self.groups, &self.entries) {
            (None, Entries::Phrases(phrases)) => {
                Box::new(phrases.by_count(self.min)?.map(|(phrase, count)| (phrase.into(), count)))
            }
            (Some(table), _) | (None, Entries::Words(Counts { table, .. })) => match limit {
                Some(limit) => {
                    let first = most_frequent(table, limit, &self.hidden);
                    Box::new(first.into_iter().map(|entry| (entry.word.into(), entry.count)))
                }
                None => {
                    sorted = ByCount::of(&mut table.entries());
                    Box::new(sorted.iter().map(|(word, count)| (word.into(), count)))
                }
            },
        };

        let shown =
            rows.take_while(|(_, count)| *count >= self.min).filter(|(word, _)| !self.hidden.hides(word));
        Ok(take(&mut shown.take(limit.unwrap_or(usize::MAX))))
    }

    /// All rows, in a compact form.
    pub fn sorted(&self) -> Result<ByCount, Error> {
        let mut rows = ByCount::new();
        let mut add = |entry: Entry<'_>| {
            if entry.count >= self.min && !self.hidden.hides(entry.word) {
                rows.add(entry);
            }
        };

        match (&self.groups, &self.entries) {
            (None, Entries::Phrases(phrases)) => {
                for (phrase, count) in phrases.by_count(self.min)? {
                    add(Entry { word: &phrase, count, offset: 0 });
                }
            }
            (Some(table), _) | (None, Entries::Words(Counts { table, .. })) => {
                let mut entries = table.entries();
                while let Some(entry) = entries.next_entry() {
                    add(entry);
                }
            }
        }
        Ok(rows)
    }

    /// The numbers of words or phrases, and of different ones.
    pub fn sizes(&self) -> Result<[u64; 2], Error> {
        match &self.entries {
            Entries::Words(counts) => Ok([counts.table.totals().total, counts.table.totals().unique]),
            Entries::Phrases(_) => self.report(0).map(|report| [report.total, report.unique]),
        }
    }
}
