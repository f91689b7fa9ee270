//! Answers an [`Ask`] from files.

use crate::count::most_frequent;
use crate::grouped::{Source, Tables};
use crate::{Counts, Error, Files, Ngrams};
use questions::{Answered, Ask, Counting, Hidden, Question};
use std::borrow::Cow;
use words::{ByCount, CountReport, Entry, NgramLength, ReportWord, Table};

impl Files {
    /// Passes the first page of the answer to `take`, with those that follow.
    pub fn answer<Q: Question, T>(
        &self,
        ask: &Ask<Q>,
        take: impl FnOnce(Answered<Q::Answer>, &mut dyn Iterator<Item = Answered<Q::Answer>>) -> T,
    ) -> Result<T, Error> {
        let selection = ask.common.documents.as_ref();
        let corpus = if self.has_row_groups() {
            Source::Tables(Box::new(Tables::read(self, selection)?))
        } else {
            self.select(selection)?;
            Source::Files(self)
        };
        ask.answer_in_pages(&corpus, |mut first, more| {
            first.warn(self.take_warnings());
            take(first, more)
        })
    }

    /// Counts words or phrases.
    pub fn answer_count(&self, ask: &Ask<Counting>) -> Result<Counted, Error> {
        self.select(ask.common.documents.as_ref())?;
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

        self.select(ask.common.documents.as_ref())?;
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
