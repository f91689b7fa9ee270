//! Searches that run where the text is. Only the hits, and the [margins](Margin) of each run, come back.

use super::{Holder, Probe, Run, decode, invalid};
use crate::corpus::WORD_BYTES;
use crate::matches::PhraseCounts;
use crate::row_groups::{self, Task};
use crate::syntax::PortableQuery;
use crate::{Budget, Corpus, Error};
use search::{
    Collocates, Concordance, ConcordanceRequest, HitPositions, Margin, PieceSegmenter, Query, Segment, Sort,
    Span, for_each_hit,
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use words::{Mode, TextWords};

const FINDINGS_BYTES: u64 = 32 << 10;

/// A shorter text is searched as fast as its word table is found.
const SKIPPED_BYTES_MIN: u64 = if cfg!(test) { 0 } else { 32 << 10 };

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Search {
    /// Only [`Aim::Hits`] takes more than one.
    pub queries: Vec<PortableQuery>,
    pub aim: Aim,
}

/// What is kept of the hits.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Aim {
    Lines(ConcordanceRequest),
    Collocates(Span),
    Positions,
    Hits,
    Phrases,
}

/// Only the field of the search's [`Aim`] is filled.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Found {
    pub lines: Concordance,
    pub collocates: Collocates,
    /// By text.
    pub positions: BTreeMap<usize, HitPositions>,
    /// By text and query.
    pub hits: BTreeMap<(usize, usize), u64>,
    pub phrases: PhraseCounts,
    /// What is still to be searched, with the index of its text.
    margins: Vec<(usize, Margin)>,
}

impl Found {
    pub fn absorb(&mut self, aim: &Aim, other: Found) {
        let Found { lines, collocates, positions, hits, phrases, mut margins } = other;
        if let Aim::Lines(request) = aim {
            self.lines.join(lines, request);
        }
        self.phrases.join(phrases);
        self.collocates.join(collocates);
        for (text, more) in positions {
            self.positions.entry(text).or_default().join(more);
        }
        for (cell, more) in hits {
            *self.hits.entry(cell).or_default() += more;
        }
        self.margins.append(&mut margins);
    }
}

impl Search {
    /// Searches the rows of tables, which [`Search::run`] and scans leave out.
    pub fn in_rows<C: Corpus>(&self, corpus: &C) -> Result<Found, C::Error> {
        Ok(row_groups::run(corpus, &Task::Search(self.clone()), None)?.found)
    }

    /// Returns `None` if the corpus has to be scanned instead. `start` is as in a [`Scan`](crate::Scan).
    pub fn run<C: Corpus>(&self, corpus: &C, start: (usize, u64)) -> Result<Option<Found>, C::Error> {
        let Some(texts) = corpus.texts() else { return Ok(None) };
        let queries = self.parse(corpus.mode())?;
        let mut order = Probe::Search(self.clone()).order(
            corpus.mode(),
            (start.0..texts.len()).collect(),
            FINDINGS_BYTES,
        );
        order.start = start.1;
        order.may_stop = self.lines_needed().is_some();

        let mut all = Found::default();
        let mut is_valid = true;
        let is_complete = corpus.survey(&order, &mut |findings| {
            is_valid = self.join(&queries, &mut all, findings, corpus.budget()).is_some();
            let has_enough = self.lines_needed().is_some_and(|lines| all.lines.len() >= lines);
            if !is_valid || has_enough || all.collocates.are_too_many() {
                return ControlFlow::Break(());
            }
            ControlFlow::Continue(())
        })?;
        corpus.budget().checkpoint()?;
        Ok((is_complete && is_valid).then_some(all))
    }

    /// In text order, a concordance is complete when its page is full.
    fn lines_needed(&self) -> Option<usize> {
        let Aim::Lines(request) = &self.aim else { return None };
        (request.sort == Sort::Text).then_some(request.limit)
    }

    fn parse(&self, mode: Mode) -> Result<Vec<Query>, Error> {
        self.queries.iter().map(|query| query.parse(mode)).collect()
    }

    pub(super) fn answer<H: Holder>(
        &self,
        mode: Mode,
        runs: &[Run],
        holder: &mut H,
    ) -> Result<Found, H::Error> {
        let queries = self.parse(mode)?;
        let longest = queries.iter().max_by_key(|query| query.words()).ok_or_else(invalid)?;
        let needed = NeededWords::of(&queries);
        let reach = queries.iter().map(Query::reach).max().unwrap_or(0);
        let span = match &self.aim {
            Aim::Lines(request) => Span { left: request.width, right: request.width },
            Aim::Collocates(span) => *span,
            Aim::Positions | Aim::Hits | Aim::Phrases => Span { left: reach, right: reach },
        };

        let mut found = Found::default();
        for (index, run) in runs.iter().enumerate() {
            let is_whole_text = run.bytes.start == 0 && run.is_last;
            if is_whole_text
                && run.bytes.end > SKIPPED_BYTES_MIN
                && needed.are_missing(mode, holder, index)?
            {
                continue;
            }

            let mut segmenter = PieceSegmenter::new(longest, span, run.bytes.start);
            let mut last = holder.chunk(index, 0)?.ok_or_else(invalid)?;
            for number in 1.. {
                let Some(next) = holder.chunk(index, number)? else { break };
                if let Some(segment) = segmenter.push(last.as_ref()).map_err(Error::from)? {
                    self.add(&queries, run.text, &segment, &mut found, holder.budget())?;
                }
                last = next;
            }
            let (segments, margins) = segmenter.finish(last.as_ref(), run.is_last).map_err(Error::from)?;
            for segment in &segments {
                self.add(&queries, run.text, segment, &mut found, holder.budget())?;
            }
            found.margins.extend(margins.into_iter().map(|margin| (run.text, margin)));
        }
        Ok(found)
    }

    fn add(
        &self,
        queries: &[Query],
        text: usize,
        segment: &Segment,
        found: &mut Found,
        budget: &dyn Budget,
    ) -> Result<(), Error> {
        for (number, query) in queries.iter().enumerate() {
            budget.checkpoint()?;
            match &self.aim {
                Aim::Lines(request) => {
                    found.lines.join(Concordance::of(query, text, segment, request), request)
                }
                Aim::Collocates(span) if !found.collocates.are_too_many() => {
                    found.collocates.search(query, segment, *span)
                }
                Aim::Collocates(_) => {}
                Aim::Positions => {
                    found.positions.entry(text).or_default().join(HitPositions::of(query, segment))
                }
                Aim::Phrases => found.phrases.search(query, segment),
                Aim::Hits => *found.hits.entry((text, number)).or_default() += count_hits(query, segment),
            }
        }
        Ok(())
    }

    /// Adds findings, and searches the margins that they complete. Returns `None` if they are invalid, or the question has ended.
    fn join(
        &self,
        queries: &[Query],
        all: &mut Found,
        findings: &[&[u8]],
        budget: &dyn Budget,
    ) -> Option<()> {
        for bytes in findings {
            all.absorb(&self.aim, decode(bytes)?);
            budget.reserve(all.collocates.entries() * WORD_BYTES).ok()?;
        }

        let mut margins = std::mem::take(&mut all.margins);
        margins.sort_by_key(|(text, margin)| (*text, margin.unsearched().start, margin.unsearched().end));
        for (text, mut margin) in margins {
            if let Some((_, open)) = all.margins.pop() {
                margin = open.join(margin)?;
            }
            if margin.is_open() {
                all.margins.push((text, margin));
            } else {
                self.add(queries, text, &margin.into_segment()?, all, budget).ok()?;
            }
        }
        Some(())
    }
}

pub(crate) fn count_hits(query: &Query, segment: &Segment) -> u64 {
    let mut hits = 0;
    for_each_hit(query, segment, Span { left: 0, right: 0 }, |_| {
        hits += 1;
        ControlFlow::Continue(())
    });
    hits
}

/// The words without which a text has no hit.
struct NeededWords {
    alternatives: Vec<Vec<Vec<u8>>>,
    sorted: Vec<Vec<u8>>,
}

impl NeededWords {
    fn of(queries: &[Query]) -> NeededWords {
        let phrases = queries.iter().flat_map(Query::plain_words);
        let alternatives: Vec<Vec<Vec<u8>>> =
            phrases.map(|phrase| phrase.into_iter().flatten().collect()).collect();
        let sorted = BTreeSet::from_iter(alternatives.concat()).into_iter().collect();
        NeededWords { alternatives, sorted }
    }

    /// Whether the word table of a text, if it has one, lacks a word of each alternative.
    fn are_missing<H: Holder>(&self, mode: Mode, holder: &mut H, run: usize) -> Result<bool, H::Error> {
        if self.alternatives.iter().any(Vec::is_empty) {
            return Ok(false);
        }
        let extracts = holder.extracts(run, Some(&self.sorted), false)?;
        let Some(words) = extracts.and_then(|extracts| TextWords::of(mode, &extracts)) else {
            return Ok(false);
        };
        let present: BTreeSet<Vec<u8>> = words.table.iter().map(|(word, _)| word).collect();
        Ok(self.alternatives.iter().all(|phrase| phrase.iter().any(|word| !present.contains(word))))
    }
}
