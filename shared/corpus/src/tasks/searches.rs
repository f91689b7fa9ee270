//! Tasks that keep something of each hit: its line, the words around it, or its own words.

use super::{Kind, NO_CONTEXT, Needs, Stretch, Task};
use crate::patterns::Pattern;
use crate::{Corpus, Error, ROW_BYTES, Texts, WORD_BYTES};
use search::{Collocates, Concordance, ConcordanceRequest, Sort, Span, for_each_hit};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::ControlFlow;

/// `* *` would find as many phrases as the texts have words.
const PHRASES_MAX: usize = 20_000;

/// About what a line takes in a message.
const LINE_BYTES: u64 = 200;

/// One page of a concordance.
#[derive(Debug, Serialize, Deserialize)]
pub struct Lines {
    patterns: Vec<Pattern>,
    request: ConcordanceRequest,
    stops_early: bool,
}

impl Lines {
    /// Finds the hits of any of these patterns. In text order, it stops when the page is full, unless it `counts_all` hits.
    pub fn new(patterns: Vec<Pattern>, request: ConcordanceRequest, counts_all: bool) -> Lines {
        let stops_early = request.sort == Sort::Text && !counts_all;
        Lines { patterns, request, stops_early }
    }

    /// Whether the number of hits in a result is that of all texts.
    pub fn has_counted_all(&self, found: &Concordance) -> bool {
        let starts_late = self.request.after.as_ref().is_some_and(|after| (after.text, after.at) != (0, 0));
        !self.stops_early || !starts_late && found.len() < self.request.limit
    }
}

impl Task for Lines {
    type Findings = Concordance;
    type Output = Concordance;
    const KIND: Kind = Kind::Lines;
    const NAMES_TEXTS: bool = true;

    fn needs(&self) -> Needs<'_> {
        let ConcordanceRequest { width, limit, after, .. } = &self.request;
        let start = after.as_ref().map_or((0, 0), |after| (after.text, after.at));
        Needs {
            searches: &self.patterns,
            span: Span { left: *width, right: *width },
            page_start: self.stops_early.then_some(start),
            findings_bytes: (*limit as u64).saturating_mul(LINE_BYTES).max(Needs::NOTHING.findings_bytes),
            ..Needs::NOTHING
        }
    }

    fn begin(&self) -> Concordance {
        Concordance::default()
    }

    fn search(&self, stretch: &Stretch<'_>, lines: &mut Concordance) -> Result<(), Error> {
        stretch.checkpoint()?;
        lines.search_texts(stretch.queries, stretch.segment, &self.request, &|at| {
            let (pick, at) = stretch.locate(at);
            (pick.index as usize, at)
        });
        Ok(())
    }

    fn join(&self, all: &mut Concordance, more: Concordance) {
        all.join(more, &self.request);
    }

    fn renumber(&self, lines: Concordance, index: u32) -> Concordance {
        lines.of_text(index as usize)
    }

    fn bytes(&self, lines: &Concordance) -> usize {
        lines.len() * ROW_BYTES
    }

    fn last_needed(&self, lines: &Concordance) -> Option<usize> {
        lines.last_key(&self.request).filter(|_| self.stops_early).map(|last| last.text)
    }

    fn finish(&self, lines: Concordance, _: &Texts) -> Concordance {
        lines
    }
}

/// The words in the windows around all hits.
#[derive(Debug, Serialize, Deserialize)]
pub struct Windows {
    pattern: [Pattern; 1],
    span: Span,
    is_limited: bool,
}

impl Windows {
    /// Where memory is limited, it stops once the words [are too many](Collocates::are_too_many).
    pub fn new(corpus: &Corpus<'_>, pattern: Pattern, span: Span) -> Windows {
        Windows { pattern: [pattern], span, is_limited: corpus.limits_memory() }
    }
}

impl Task for Windows {
    type Findings = Collocates;
    type Output = Collocates;
    const KIND: Kind = Kind::Windows;

    fn needs(&self) -> Needs<'_> {
        Needs { searches: &self.pattern, span: self.span, ..Needs::NOTHING }
    }

    fn begin(&self) -> Collocates {
        Collocates::default()
    }

    fn search(&self, stretch: &Stretch<'_>, found: &mut Collocates) -> Result<(), Error> {
        stretch.checkpoint()?;
        if self.last_needed(found).is_none() {
            found.search(&stretch.queries[0], stretch.segment, self.span);
        }
        Ok(())
    }

    fn join(&self, all: &mut Collocates, more: Collocates) {
        if all.hits == 0 { *all = more } else { all.join(more) }
    }

    fn bytes(&self, found: &Collocates) -> usize {
        found.entries() * WORD_BYTES
    }

    fn last_needed(&self, found: &Collocates) -> Option<usize> {
        (self.is_limited && found.are_too_many()).then_some(0)
    }

    fn finish(&self, found: Collocates, _: &Texts) -> Collocates {
        found
    }
}

/// The different phrases that a search finds, in byte order and with their frequencies. The result is `None` if there are too many.
#[derive(Debug, Serialize, Deserialize)]
pub struct Phrases([Pattern; 1]);

type PhraseCounts = BTreeMap<Vec<u8>, u64>;

impl Phrases {
    /// Takes the search.
    pub fn new(pattern: Pattern) -> Phrases {
        Phrases([pattern])
    }
}

impl Task for Phrases {
    type Findings = PhraseCounts;
    type Output = Option<Vec<(Vec<u8>, u64)>>;
    const KIND: Kind = Kind::Phrases;

    fn needs(&self) -> Needs<'_> {
        Needs { searches: &self.0, ..Needs::NOTHING }
    }

    fn begin(&self) -> PhraseCounts {
        PhraseCounts::new()
    }

    fn search(&self, stretch: &Stretch<'_>, phrases: &mut PhraseCounts) -> Result<(), Error> {
        stretch.checkpoint()?;
        for_each_hit(&stretch.queries[0], stretch.segment, NO_CONTEXT, |hit| {
            if phrases.len() > PHRASES_MAX {
                return ControlFlow::Break(());
            }
            *phrases.entry(hit.words().collect::<Vec<_>>().join(&b' ')).or_default() += 1;
            ControlFlow::Continue(())
        });
        Ok(())
    }

    fn join(&self, all: &mut PhraseCounts, more: PhraseCounts) {
        for (phrase, count) in more {
            if all.len() > PHRASES_MAX {
                return;
            }
            *all.entry(phrase).or_default() += count;
        }
    }

    fn last_needed(&self, phrases: &PhraseCounts) -> Option<usize> {
        (phrases.len() > PHRASES_MAX).then_some(0)
    }

    fn finish(&self, phrases: PhraseCounts, _: &Texts) -> Self::Output {
        (phrases.len() <= PHRASES_MAX).then(|| phrases.into_iter().collect())
    }
}
