//! The main figures of a count, bounded in size so that they always fit in a log entry.

use super::letters::Letters;
use super::table::{Entry, Table, Totals};
use super::top::Top;
use base::limits;
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;

/// A word in a summary, truncated if it is long.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SummaryWord {
    /// The word, truncated at a character boundary to at most `SUMMARY_WORD_BYTES_MAX` bytes.
    pub prefix: Vec<u8>,
    /// Bytes of the whole word.
    pub length: u64,
    /// How often the word occurs.
    pub count: u64,
    /// The offset of its entry in the table. A truncated word can be read from there with
    /// [`TableReader::resume_at`](super::TableReader::resume_at).
    pub table_offset: u64,
}

impl SummaryWord {
    fn of(entry: Entry<'_>) -> SummaryWord {
        SummaryWord {
            prefix: shown(entry.word).to_vec(),
            length: entry.word.len() as u64,
            count: entry.count,
            table_offset: entry.offset,
        }
    }

    /// Whether `prefix` is the whole word.
    pub fn is_whole(&self) -> bool {
        self.prefix.len() as u64 == self.length
    }
}

fn shown(word: &[u8]) -> &[u8] {
    let Some(cut) = word.get(..limits::SUMMARY_WORD_BYTES_MAX).filter(|cut| cut.len() < word.len()) else {
        return word;
    };
    match std::str::from_utf8(cut) {
        Err(error) if error.error_len().is_none() => &cut[..error.valid_up_to()],
        _ => cut,
    }
}

/// The figures of a count. The default is the summary of an empty text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// The totals of the text.
    pub totals: Totals,
    /// The most frequent word, if any. Ties go to the first in byte order.
    pub max: Option<SummaryWord>,
    /// The least frequent word, if any. Ties go to the first in byte order.
    pub min: Option<SummaryWord>,
    /// The most frequent words, by descending count and then in byte order.
    pub top: Vec<SummaryWord>,
    /// The counts by initial letter.
    pub letters: Letters,
}

impl Summary {
    /// The summary of a table, with the `top` most frequent words.
    pub fn of(table: &Table, top: usize) -> Summary {
        let mut builder = SummaryBuilder::new(top);
        let mut entries = table.entries();
        while let Some(entry) = entries.next_entry() {
            builder.add(entry);
        }
        builder.finish(table.totals())
    }

    /// Truncates every word to nothing, so that only those who have the table can read it.
    pub fn withhold_words(&mut self) {
        for word in self.max.iter_mut().chain(&mut self.min).chain(&mut self.top) {
            word.prefix = Vec::new();
        }
    }

    /// The most frequent words, or none if they are [withheld](Summary::withhold_words).
    pub fn readable_top(&self) -> &[SummaryWord] {
        if self.top.iter().any(|word| word.prefix.is_empty()) { &[] } else { &self.top }
    }

    /// Appends the summary of the next word range, which starts at `offset` in the table. Both summaries must have
    /// been built with this `top`.
    pub fn append(&mut self, mut next: Summary, offset: u64, top: usize) {
        for word in next.max.iter_mut().chain(&mut next.min).chain(&mut next.top) {
            word.table_offset = word.table_offset.saturating_add(offset);
        }
        let count = |word: &Option<SummaryWord>| word.as_ref().map(|word| word.count);
        if count(&next.max) > count(&self.max) {
            self.max = next.max;
        }
        if self.min.is_none() || next.min.is_some() && count(&next.min) < count(&self.min) {
            self.min = next.min;
        }
        self.top.append(&mut next.top);
        // The sort is stable, so ties stay in byte order.
        self.top.sort_by_key(|word| Reverse(word.count));
        self.top.truncate(top.min(limits::SUMMARY_TOP_MAX));
        self.letters += next.letters;
        self.totals += next.totals;
    }
}

/// Builds a summary from a stream of table entries.
#[derive(Clone, Debug)]
pub struct SummaryBuilder {
    max: Option<SummaryWord>,
    min: Option<SummaryWord>,
    top: Top<SummaryWord>,
    letters: Letters,
}

impl SummaryBuilder {
    /// Creates a builder that keeps the `top` most frequent words, at most `SUMMARY_TOP_MAX`.
    pub fn new(top: usize) -> SummaryBuilder {
        SummaryBuilder {
            max: None,
            min: None,
            top: Top::new(top.min(limits::SUMMARY_TOP_MAX)),
            letters: Letters::default(),
        }
    }

    /// Takes the next entry of the table.
    #[inline]
    pub fn add(&mut self, entry: Entry<'_>) {
        self.letters.add(entry.word, entry.count);
        self.top.offer(entry.count, || SummaryWord::of(entry));
        if self.max.as_ref().is_none_or(|max| entry.count > max.count) {
            self.max = Some(SummaryWord::of(entry));
        }
        if self.min.as_ref().is_none_or(|min| entry.count < min.count) {
            self.min = Some(SummaryWord::of(entry));
        }
    }

    /// Closes the summary with the totals from the table's end.
    pub fn finish(self, totals: Totals) -> Summary {
        let SummaryBuilder { max, min, top, letters } = self;
        Summary { totals, max, min, top: top.finish(), letters }
    }
}
