//! What a question wants of the rows, and the work on one group.

use super::Pick;
use super::counting::{ClassCounts, ClassTable};
use super::finding::{Stretch, WordFinder};
use crate::distinctive::is_due_to;
use crate::survey::{Aim, Found, Search};
use crate::syntax::PortableQuery;
use crate::{Budget, Error};
use measures::{Comparison, DispersionAccumulator, Part};
use rows::Texts;
use search::{Query, Segment, Span, for_each_hit};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use words::Mode;

/// A word, and the number of a term or keyword that it counts for. A word may be listed several times.
pub type Wanted = (Vec<u8>, u32);

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Task {
    Search(Search),
    /// The hits of some terms in each row, as searches find them.
    Tally {
        patterns: Vec<(PortableQuery, u32)>,
        words: Vec<Wanted>,
        needs_sizes: bool,
    },
    /// A word list for each class.
    Count,
    /// The range and dispersion of words. Each has its figures in the whole corpus.
    Spread {
        words: Vec<Wanted>,
        all: Vec<Part>,
    },
    /// The rows of its class that have each keyword.
    Ranges {
        words: Vec<Wanted>,
        keywords: Vec<ClassKeyword>,
    },
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct ClassKeyword {
    pub class: u32,
    /// In its class, and in the others.
    pub here: Part,
    pub there: Part,
}

/// Only the fields of the task's kind are filled. Rows are named by their indexes.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Findings {
    pub found: Found,
    /// The rows that have words, each with their number.
    pub sizes: Vec<(u32, u32)>,
    /// By term: the rows that have hits, each with their number.
    pub hits: BTreeMap<u32, Vec<(u32, u32)>>,
    pub tables: Vec<ClassTable>,
    /// The number of rows that have words.
    pub texts: u64,
    pub spread: Vec<DispersionAccumulator>,
    pub ranges: Vec<RowRange>,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct RowRange {
    pub rows: u64,
    /// The last row that accounts for the keyword by itself.
    pub due_to: Option<u32>,
}

impl Findings {
    pub fn of(task: &Task) -> Findings {
        let mut findings = Findings::default();
        match task {
            Task::Spread { all, .. } => {
                findings.spread = all.iter().copied().map(DispersionAccumulator::of).collect()
            }
            Task::Ranges { keywords, .. } => findings.ranges = vec![RowRange::default(); keywords.len()],
            Task::Search(_) | Task::Tally { .. } | Task::Count => {}
        }
        findings
    }

    pub fn join(&mut self, task: &Task, mut other: Findings) {
        if let Task::Search(search) = task {
            self.found.absorb(&search.aim, other.found);
        }
        self.sizes.append(&mut other.sizes);
        for (term, mut rows) in other.hits {
            self.hits.entry(term).or_default().append(&mut rows);
        }
        self.tables.append(&mut other.tables);

        self.texts += other.texts;
        self.spread.iter_mut().zip(other.spread).for_each(|(own, more)| own.join(more));
        for (own, more) in self.ranges.iter_mut().zip(other.ranges) {
            *own = RowRange { rows: own.rows + more.rows, due_to: own.due_to.max(more.due_to) };
        }
    }

    /// About its memory.
    pub fn bytes(&self) -> usize {
        let pairs = self.sizes.len() + self.hits.values().map(Vec::len).sum::<usize>();
        let tables: usize = self.tables.iter().map(|it| it.table.as_bytes().len()).sum();
        pairs * size_of::<(u32, u32)>() + tables + self.found.collocates.entries() * crate::corpus::WORD_BYTES
    }
}

/// Does a task on one thread.
pub struct Worker<'a> {
    task: &'a Task,
    mode: Mode,
    queries: Vec<Query>,
    words: WordFinder,
    counts: ClassCounts,
    stretch: Stretch,
    pub findings: Findings,
}

impl<'a> Worker<'a> {
    pub fn new(task: &'a Task, mode: Mode) -> Result<Worker<'a>, Error> {
        let (queries, words): (Vec<&PortableQuery>, &[Wanted]) = match task {
            Task::Search(search) => (search.queries.iter().collect(), &[]),
            Task::Tally { patterns, words, .. } => (patterns.iter().map(|(query, _)| query).collect(), words),
            Task::Count => (Vec::new(), &[]),
            Task::Spread { words, .. } | Task::Ranges { words, .. } => (Vec::new(), words),
        };
        Ok(Worker {
            task,
            mode,
            queries: queries.into_iter().map(|query| query.parse(mode)).collect::<Result<_, _>>()?,
            words: WordFinder::new(mode, words),
            counts: ClassCounts::new(mode),
            stretch: Stretch::default(),
            findings: Findings::of(task),
        })
    }

    /// Takes the encoded texts of a group.
    pub fn add(&mut self, encoded: &[u8], picks: &[Pick], budget: &dyn Budget) -> Result<(), Error> {
        budget.checkpoint()?;
        let texts = decode(encoded, picks)?;
        let Findings { texts: with_words, spread, ranges, sizes, hits, .. } = &mut self.findings;

        match self.task {
            Task::Count => self.counts.add(&texts, picks)?,
            Task::Spread { .. } => self.words.count(&texts, picks, &mut |_, words, hits| {
                *with_words += u64::from(words > 0);
                for (word, hits) in hits {
                    spread[*word as usize].add(Part { words: words.into(), hits: (*hits).into() });
                }
            }),
            Task::Ranges { keywords, .. } => self.words.count(&texts, picks, &mut |pick, words, hits| {
                for (number, hits) in
                    hits.iter().filter(|(number, _)| keywords[*number as usize].class == pick.class)
                {
                    let ClassKeyword { here, there, .. } = keywords[*number as usize];
                    let all = Comparison {
                        here: here.hits,
                        there: there.hits,
                        words_here: here.words,
                        words_there: there.words,
                    };
                    let range = &mut ranges[*number as usize];
                    range.rows += 1;
                    if is_due_to(&all, Part { words: words.into(), hits: (*hits).into() }) {
                        range.due_to = range.due_to.max(Some(pick.index));
                    }
                }
            }),
            Task::Tally { words, needs_sizes, .. } if *needs_sizes || !words.is_empty() => {
                self.words.search(&texts, picks, &mut |pick, words, found| {
                    sizes.extend((words > 0).then_some((pick.index, words)));
                    for (term, times) in found {
                        hits.entry(*term).or_default().push((pick.index, *times));
                    }
                });
            }
            Task::Search(_) | Task::Tally { .. } => {}
        }

        // Where a phrase could reach into the next row, each is searched alone.
        let together = if self.mode.has_records() { picks.len().max(1) } else { 1 };
        for picks in picks.chunks(together) {
            if !self.queries.is_empty() {
                self.stretch.fill(&texts, picks, b"");
                self.search(picks, budget)?;
            }
        }
        Ok(())
    }

    fn search(&mut self, picks: &[Pick], budget: &dyn Budget) -> Result<(), Error> {
        let Findings { found, hits, .. } = &mut self.findings;
        let segment = Segment::whole(std::mem::take(&mut self.stretch.text));
        let locate = |at: u64| {
            let row = self.stretch.starts.partition_point(|start| *start as u64 <= at) - 1;
            (picks[row].index as usize, at - self.stretch.starts[row] as u64)
        };
        for (number, query) in self.queries.iter().enumerate() {
            if picks.len() > 1 {
                budget.checkpoint()?;
            }
            match self.task {
                Task::Search(search) => add_to(found, &search.aim, query, &segment, &locate),
                Task::Tally { patterns, .. } => {
                    let rows = hits.entry(patterns[number].1).or_default();
                    for_each_position(
                        query,
                        &segment,
                        &mut |at| match (locate(at).0 as u32, rows.last_mut()) {
                            (index, Some((last, times))) if *last == index => *times += 1,
                            (index, _) => rows.push((index, 1)),
                        },
                    );
                }
                Task::Count | Task::Spread { .. } | Task::Ranges { .. } => {}
            }
        }
        self.stretch.text = segment.into_text();
        Ok(())
    }

    /// About its memory.
    pub fn bytes(&self) -> usize {
        self.findings.bytes() + self.counts.bytes()
    }

    pub fn finish(mut self) -> Result<Findings, Error> {
        self.findings.tables = self.counts.finish()?;
        Ok(self.findings)
    }
}

pub fn decode<'a>(encoded: &'a [u8], picks: &[Pick]) -> Result<Texts<'a>, Error> {
    let has_rows = |texts: &Texts<'_>| picks.iter().all(|pick| (pick.position as usize) < texts.len());
    let texts = Texts::decode(encoded).ok().filter(has_rows);
    texts.ok_or_else(|| crate::ErrorKind::Invalid.error(rows::Malformed.to_string(), "add its file again"))
}

fn add_to(
    found: &mut Found,
    aim: &Aim,
    query: &Query,
    segment: &Segment,
    locate: &dyn Fn(u64) -> (usize, u64),
) {
    match aim {
        Aim::Lines(request) => found.lines.search_texts(query, segment, request, locate),
        Aim::Collocates(span) => found.collocates.search(query, segment, *span),
        Aim::Phrases => found.phrases.search(query, segment),
        Aim::Positions | Aim::Hits => for_each_position(query, segment, &mut |at| {
            let (index, at) = locate(at);
            found.positions.entry(index).or_default().add_hit(at);
        }),
    }
}

fn for_each_position(query: &Query, segment: &Segment, each: &mut dyn FnMut(u64)) {
    for_each_hit(query, segment, Span { left: 0, right: 0 }, |hit| {
        each(hit.position());
        ControlFlow::Continue(())
    });
}
