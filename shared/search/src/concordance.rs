//! Concordances (keyword in context). Pages are selected by sort key, so memory use depends on the page size rather
//! than on the number of hits.

use crate::collation::push_word_key;
use crate::hits::{Hit, for_each_hit_of_any};
use crate::query::Query;
use crate::segment::{Segment, Span};
use base::limits;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::str::FromStr;

/// The order of concordance lines.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Sort {
    /// By text and position.
    #[default]
    Text,
    /// By the left context, nearest word first.
    Left,
    /// By the right context, nearest word first.
    Right,
}

/// The string is not `text`, `left` or `right`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("hits are sorted by text, left or right")]
pub struct ParseSortError;

impl FromStr for Sort {
    type Err = ParseSortError;

    fn from_str(text: &str) -> Result<Sort, ParseSortError> {
        match text {
            "text" => Ok(Sort::Text),
            "left" => Ok(Sort::Left),
            "right" => Ok(Sort::Right),
            _ => Err(ParseSortError),
        }
    }
}

/// The sort key of a concordance line, which also serves as a pagination cursor.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SortKey {
    /// The collation keys of the context words, truncated. Empty for [`Sort::Text`].
    pub words: Vec<u8>,
    /// The index of the text.
    pub text: usize,
    /// The hit's byte offset in the text.
    pub at: u64,
}

impl SortKey {
    /// The key may be incomplete if it is not between the `bounds` of a page.
    pub(crate) fn of(hit: &Hit<'_>, text: usize, sort: Sort, bounds: [Option<&SortKey>; 2]) -> SortKey {
        let words = match sort {
            Sort::Text => Vec::new(),
            Sort::Left => sorted_by(hit.left(), bounds),
            Sort::Right => sorted_by(hit.right(), bounds),
        };
        SortKey { words, text, at: hit.position() }
    }
}

/// The maximum length of the context in a sort key. Ties are ordered by position.
const SORTED_BYTES_MAX: usize = 128;

/// A hit and its context in the original spelling. Each part is truncated to about `CONTEXT_BYTES_MAX` bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConcordanceLine {
    /// The left context.
    pub left: String,
    /// The matched text.
    pub hit: String,
    /// The right context.
    pub right: String,
}

/// Selects a page of a concordance.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ConcordanceRequest {
    /// The order of the lines.
    pub sort: Sort,
    /// The number of context words on each side.
    pub width: usize,
    /// The maximum number of lines.
    pub limit: usize,
    /// If set, the page starts after this key.
    pub after: Option<SortKey>,
}

/// One page of a concordance.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Concordance {
    /// The number of hits in the searched segments, including those on other pages.
    pub hits: u64,
    pub(crate) lines: BTreeMap<SortKey, ConcordanceLine>,
}

impl Concordance {
    /// Searches one segment of the text with index `text`.
    pub fn of(query: &Query, text: usize, segment: &Segment, request: &ConcordanceRequest) -> Concordance {
        let mut found = Concordance::default();
        found.search_texts(std::slice::from_ref(query), segment, request, &|at| (text, at));
        found
    }

    /// Searches a segment that has several texts. `locate` turns an offset in the segment into the index of a text, and an offset in that text.
    pub fn search_texts(
        &mut self,
        queries: &[Query],
        segment: &Segment,
        request: &ConcordanceRequest,
        locate: &dyn Fn(u64) -> (usize, u64),
    ) {
        let span = Span { left: request.width, right: request.width };
        for_each_hit_of_any(queries, segment, span, |hit| {
            self.hits += 1;
            let is_full = self.len() >= request.limit;
            let last = self.lines.last_key_value().filter(|_| is_full).map(|(last, _)| last);
            let (text, at) = locate(hit.position());
            let key = SortKey { at, ..SortKey::of(&hit, text, request.sort, [request.after.as_ref(), last]) };
            let fits = !is_full || last.is_some_and(|last| key <= *last);
            if fits && request.after.as_ref().is_none_or(|after| *after < key) {
                self.lines.insert(key, ConcordanceLine::of(&hit));
                self.cut(request.limit);
            }
        });
    }

    /// Merges the results of other segments, keeping the first `limit` lines.
    pub fn join(&mut self, other: Concordance, request: &ConcordanceRequest) {
        self.hits += other.hits;
        self.lines.extend(other.lines);
        self.cut(request.limit);
    }

    /// Sets the text index of every line.
    pub fn of_text(self, text: usize) -> Concordance {
        let lines = self.lines.into_iter().map(|(key, line)| (SortKey { text, ..key }, line));
        Concordance { hits: self.hits, lines: lines.collect() }
    }

    /// Returns the number of lines on the page.
    pub fn len(&self) -> usize {
        self.lines.len()
    }

    /// Whether the page has no lines.
    pub fn is_empty(&self) -> bool {
        self.lines.is_empty()
    }

    /// Returns the lines in order, with their keys.
    pub fn into_lines(self) -> impl Iterator<Item = (SortKey, ConcordanceLine)> {
        self.lines.into_iter()
    }

    /// The key of the last line, if the page is full.
    pub fn last_key(&self, request: &ConcordanceRequest) -> Option<&SortKey> {
        self.lines.keys().next_back().filter(|_| self.len() >= request.limit)
    }

    /// Gives the texts other indexes, and keeps the lines of the requested page.
    pub fn renumbered(self, index: &dyn Fn(usize) -> usize, request: &ConcordanceRequest) -> Concordance {
        let mut page = Concordance { hits: self.hits, ..Concordance::default() };
        for (key, line) in self.lines {
            let key = SortKey { text: index(key.text), ..key };
            if request.after.as_ref().is_none_or(|after| *after < key) {
                page.lines.insert(key, line);
            }
        }
        page.cut(request.limit);
        page
    }

    pub(crate) fn cut(&mut self, limit: usize) {
        while self.lines.len() > limit {
            self.lines.pop_last();
        }
    }
}

/// Stops early if the line is on an earlier page, or comes after the `last` one of a full page, as most do.
fn sorted_by<'a>(words: impl Iterator<Item = &'a [u8]>, [after, last]: [Option<&SortKey>; 2]) -> Vec<u8> {
    let mut sorted_by = Vec::new();
    for word in words {
        push_word_key(word, &mut sorted_by);
        let is_earlier =
            after.is_some_and(|after| sorted_by < after.words && !after.words.starts_with(&sorted_by));
        let is_later = last.is_some_and(|last| sorted_by > last.words);
        if is_earlier || is_later || sorted_by.len() >= SORTED_BYTES_MAX {
            break;
        }
    }
    sorted_by.truncate(SORTED_BYTES_MAX);
    sorted_by
}

impl ConcordanceLine {
    pub(crate) fn of(hit: &Hit<'_>) -> ConcordanceLine {
        let max = limits::CONTEXT_BYTES_MAX;
        let [left, hit, right] = hit.texts();
        let shown = |bytes: &[u8]| base::headings::unmarked(&String::from_utf8_lossy(bytes));
        ConcordanceLine {
            left: shown(&left[letter_at(left, left.len().saturating_sub(max))..]),
            hit: shown(&hit[..letter_at(hit, max)]),
            right: shown(&right[..letter_at(right, max)]),
        }
    }
}

/// Rounds an offset down to a UTF-8 character boundary.
fn letter_at(text: &[u8], at: usize) -> usize {
    let is_first = |at: &usize| text.get(*at).is_none_or(|byte| byte & 0xC0 != 0x80);
    (0..=at.min(text.len())).rfind(is_first).unwrap_or(0)
}
