//! A count of words or phrases: its totals, and its most frequent entries.

use crate::word_list::{Order, Selection, parse_cursor};
use crate::{Ask, Corpus, Error};
use corpus::{Count, Paced, ROW_BYTES, Scan};
use search::Segment;
use serde::{Deserialize, Serialize};
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use words::{CountReport, Overview, OverviewBuilder, ReportWord};

/// Counts words or phrases.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct Counting {
    /// The number of words in a phrase, or 1
    #[cfg_attr(feature = "describe", param(minimum = 1, maximum = 5, default = 1))]
    #[serde(default = "one")]
    pub length: u8,
    /// The minimum frequency of a row
    #[serde(default)]
    pub min: u64,
}

fn one() -> u8 {
    1
}

impl Counting {
    /// Takes its two fields.
    pub fn new(length: u8, min: u64) -> Counting {
        Counting { length, min }
    }
}

/// The report of a count, with a page of its rows as `top`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct CountPage {
    /// The figures.
    #[serde(flatten)]
    pub report: CountReport,
    /// Leads to the next rows, if there are any.
    pub cursor: Option<String>,
}

impl Ask<Counting> {
    /// Counts the texts of a corpus, whose unit must be the count's.
    pub fn count(&self, corpus: &Corpus<'_>) -> Result<CountPage, Error> {
        let list = corpus.word_list()?;
        let summary = list.summary()?;
        let texts = corpus.texts()?;
        let ids = texts.ids(&(0..texts.len()).collect::<Vec<_>>());
        let report = match &summary {
            Some(summary) => CountReport::new(list.mode(), ids, summary, Some(&[])),
            None => CountReport::of(list.mode(), ids, &overview(corpus, &*list)?),
        };
        let report = report.of_ngrams(Some(corpus.length()).filter(|length| *length > 1));
        if self.limit == Some(0) {
            return Ok(CountPage { report, cursor: None });
        }

        let groups = self.groups_forms().then(|| self.grouped(&*list, Some(corpus.budget()))).transpose()?;
        let selection = Selection {
            prefix: Vec::new(),
            min: self.analysed.question.min,
            order: Order::Count,
            after: self.cursor.as_deref().map(|cursor| parse_cursor(cursor)?.1.parse()).transpose()?,
            only: None,
            hidden: groups.as_ref().map_or_else(|| self.hidden(list.mode()), |(_, hidden)| hidden.clone()),
        };
        let rows: &dyn Count = groups.as_ref().map_or(&*list, |(table, _)| table);
        let limit = self.rows().min(rows.totals().unique as usize + 1);
        // A row of a count has only a word and a number.
        corpus.budget().reserve(limit.saturating_mul(ROW_BYTES / 4))?;

        let known = summary.filter(|_| groups.is_none()).and_then(|it| selection.in_summary(&it, limit));
        let (top, last) = match known {
            Some(page) => page,
            None => selection.uncollated(&Paced::new(rows, corpus.budget()), limit)?,
        };
        let top = top.iter().map(|(word, rank)| ReportWord::new(word, rank.count)).collect();
        let cursor = last.zip(corpus.key()).map(|(last, key)| format!("{key}-{last}"));
        Ok(CountPage { report: CountReport { top, ..report }, cursor })
    }
}

fn overview(corpus: &Corpus<'_>, list: &dyn Count) -> Result<Overview, Error> {
    let mut overview = OverviewBuilder::new(0);
    Paced::new(list, corpus.budget()).for_each_from(b"", 0, &mut |entry| {
        overview.add(entry.word, entry.count);
        ControlFlow::Continue(())
    })?;

    Ok(match list.job() {
        Some(_) => overview.finish(0, list.totals().bytes, list.totals().lines),
        None => overview.finish(0, corpus.texts()?.bytes(), lines_of(corpus)?),
    })
}

/// A word list that a question has made knows nothing of lines.
fn lines_of(corpus: &Corpus<'_>) -> Result<u64, Error> {
    let lines = AtomicU64::new(0);
    let add = |(): &(), segment: &Segment| {
        lines.fetch_add(segment.own().iter().filter(|byte| **byte == b'\n').count() as u64, Relaxed);
        Ok(())
    };
    corpus.read(&Scan::all_words(corpus.mode()), None, &|| (), &add, &Ok)?;
    Ok(lines.into_inner())
}
