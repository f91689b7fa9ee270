//! Brings each kind of piece to a task: a segment of a long text, a group of rows, the counts of a text, or its word table.

use super::counting::{Counts, TextCounter};
use super::finder::{Finder, Joined, Wanted};
use crate::tasks::{Countable, Frequencies, Measure, Needs, Pick, Stretch, Task, Terms, Words};
use crate::{Budget, Error, ErrorKind, Pace, Scan};
use parking_lot::Mutex;
use search::{Pool, Query, Segment, Sizes, Span};
use std::collections::BTreeMap;
use words::{Mode, TextWords, is_pair};

/// A task with its searches parsed and its words indexed. All threads share it.
pub struct Work<'a, T> {
    pub task: &'a T,
    pub needs: Needs<'a>,
    pub mode: Mode,
    pub length: u8,
    pub queries: Vec<Query>,
    /// The patterns of one word, each with its term.
    pub single_words: Vec<(Query, u32)>,
    wanted: Wanted,
    finders: Pool<Finder>,
    stretches: Pool<Joined>,
    sizes: Sizes,
    budget: &'a dyn Budget,
}

/// What is gathered of a long text for a task that needs its figures in one piece.
pub enum Counting {
    Nothing,
    /// Only the whole text tells whether a word that is hyphenated at a line end is one.
    All(Box<TextCounter>),
    /// The number of its phrases, and the hits of each term.
    Phrases(Mutex<(u64, BTreeMap<u32, u64>)>),
}

/// Lets segments overlap enough for a hit of any of these queries, with this context.
pub fn scan_for<'q>(mode: Mode, queries: impl IntoIterator<Item = &'q Query>, mut span: Span) -> Scan {
    let mut longest = Query::any_word(mode);
    for query in queries {
        span = Span { left: span.left.max(query.reach()), right: span.right.max(query.reach()) };
        if query.words() > longest.words() {
            longest = query.clone();
        }
    }
    Scan::new(longest, span)
}

/// Decodes the texts of a group, which must have these rows.
pub fn decode_group<'a>(encoded: &'a [u8], picks: &[Pick]) -> Result<rows::Texts<'a>, Error> {
    let has_rows = |texts: &rows::Texts<'_>| picks.iter().all(|pick| (pick.position as usize) < texts.len());
    let texts = rows::Texts::decode(encoded).ok().filter(has_rows);
    texts.ok_or_else(|| ErrorKind::Invalid.error(rows::Malformed.to_string(), "add its file again"))
}

impl<'a, T: Task> Work<'a, T> {
    pub fn new(task: &'a T, mode: Mode, length: u8, budget: &'a dyn Budget) -> Result<Self, Error> {
        let needs = task.needs();
        let no_terms = Terms::default();
        let (terms, patterns) = match needs.words {
            Words::Searched { terms, patterns, .. } => (terms, patterns),
            Words::Counted(terms) => (terms, &[][..]),
            Words::Nothing | Words::All => (&no_terms, &[][..]),
        };

        let single_words = patterns.iter().map(|(pattern, term)| Ok((pattern.query(mode)?, *term)));
        Ok(Work {
            task,
            needs,
            mode,
            length,
            queries: needs.searches.iter().map(|pattern| pattern.query(mode)).collect::<Result<_, _>>()?,
            single_words: single_words.collect::<Result<_, Error>>()?,
            wanted: Wanted::new(mode, length, terms),
            finders: Pool::default(),
            stretches: Pool::default(),
            sizes: Sizes::new(mode),
            budget,
        })
    }

    /// Whether the task needs the figures of each text in one piece.
    pub fn needs_whole_texts(&self) -> bool {
        matches!(self.needs.words, Words::Counted(_) | Words::All)
    }

    /// Whether it needs the number of words in each text, and looks for none of them word by word.
    pub fn only_measures(&self) -> bool {
        matches!(self.needs.words, Words::Searched { terms, measure, .. } if terms.is_empty() && measure != Measure::Never)
    }

    pub fn scan(&self) -> Scan {
        let right = self.needs.span.right.max(usize::from(self.length) - 1);
        scan_for(self.mode, &self.queries, Span { right, ..self.needs.span })
    }

    fn with_finder<R>(&self, find: impl FnOnce(&mut Finder) -> R) -> R {
        self.finders.with(|| Finder::new(&self.wanted), find)
    }

    /// Runs only the task's searches on a segment of a single text.
    pub fn search_only(
        &self,
        pick: Pick,
        segment: &Segment,
        findings: &mut T::Findings,
    ) -> Result<(), Error> {
        if self.queries.is_empty() {
            return Ok(());
        }
        self.task.search(&self.stretch(segment, &[pick], None), findings)
    }

    /// The same for these rows of a group, given its encoded texts.
    pub fn search_rows_only(
        &self,
        encoded: &[u8],
        picks: &[Pick],
        findings: &mut T::Findings,
    ) -> Result<(), Error> {
        self.budget.checkpoint()?;
        self.for_each_stretch(&decode_group(encoded, picks)?, picks, &mut |it| self.task.search(it, findings))
    }

    /// Does all that a segment of a single text allows by itself. Returns the number of its words, if it `may_measure` and needs that.
    pub fn search_segment(
        &self,
        pick: Pick,
        segment: &Segment,
        may_measure: bool,
        findings: &mut T::Findings,
    ) -> Result<u64, Error> {
        self.search(&self.stretch(segment, &[pick], None), findings)?;
        let Words::Searched { terms, measure, .. } = self.needs.words else { return Ok(0) };
        if terms.is_empty() && (measure == Measure::Never || !may_measure) {
            return Ok(0);
        }

        if terms.is_empty() && self.length == 1 {
            let words = self.sizes.words(segment)?;
            self.task.tally(Frequencies { pick, words, hits: &[] }, findings);
            return Ok(words);
        }
        Ok(self.with_finder(|finder| {
            finder.add_text(&self.wanted, segment.own(), segment.following());
            finder.end(pick, &mut |text| self.task.tally(text, findings))
        }))
    }

    fn stretch<'s>(
        &'s self,
        segment: &'s Segment,
        picks: &'s [Pick],
        starts: Option<&'s [usize]>,
    ) -> Stretch<'s> {
        Stretch { queries: &self.queries, segment, picks, starts, budget: self.budget }
    }

    fn search(&self, stretch: &Stretch<'_>, findings: &mut T::Findings) -> Result<(), Error> {
        if !self.queries.is_empty() {
            self.task.search(stretch, findings)?;
        }
        for (query, term) in &self.single_words {
            stretch.count_hits(std::slice::from_ref(query), &mut |pick, hits| {
                self.task.tally(Frequencies { pick, words: 0, hits: &[(*term, hits)] }, findings);
            })?;
        }
        Ok(())
    }

    /// Begins a long text.
    pub fn counting(&self) -> Counting {
        match self.needs.words {
            Words::Nothing | Words::Searched { .. } => Counting::Nothing,
            Words::Counted(_) if self.length > 1 => Counting::Phrases(Mutex::default()),
            Words::Counted(_) | Words::All => {
                Counting::All(Box::new(TextCounter::new(self.mode, self.length)))
            }
        }
    }

    /// Returns about how much memory the text takes now.
    pub fn count_segment(&self, counting: &Counting, segment: &Segment) -> Result<usize, Error> {
        match counting {
            Counting::Nothing => Ok(0),
            Counting::All(counter) => counter.add(segment),
            Counting::Phrases(sums) => self.with_finder(|finder| {
                finder.add_text(&self.wanted, segment.own(), segment.following());
                finder.end(Pick::default(), &mut |share| {
                    let (words, hits) = &mut *sums.lock();
                    *words += share.words;
                    share.hits.iter().for_each(|(term, more)| *hits.entry(*term).or_default() += more);
                });
                Ok(0)
            }),
        }
    }

    pub fn end_text(&self, pick: Pick, counting: Counting, findings: &mut T::Findings) -> Result<(), Error> {
        match counting {
            Counting::Nothing => {}
            Counting::All(counter) => self.visit_counts(pick, counter.finish()?, findings)?,
            Counting::Phrases(sums) => {
                let (words, hits) = sums.into_inner();
                self.task.tally(Frequencies { pick, words, hits: &Vec::from_iter(hits) }, findings);
            }
        }
        Ok(())
    }

    /// Visits a text of which all words have been counted.
    pub fn visit_counts(&self, pick: Pick, counts: Counts, findings: &mut T::Findings) -> Result<(), Error> {
        if matches!(self.needs.words, Words::All) {
            return self.task.count(pick.class, counts.into_countable(self.mode), findings);
        }
        self.look_up(pick, counts.total(), &counts, findings);
        Ok(())
    }

    fn look_up(&self, pick: Pick, total: u64, counts: &Counts, findings: &mut T::Findings) {
        self.with_finder(|finder| {
            finder.add_counts(&self.wanted, total, counts);
            finder.end(pick, &mut |text| self.task.tally(text, findings));
        });
    }

    /// Visits what a lookup has found in the word table of a text.
    pub fn visit_word_table(
        &self,
        pick: Pick,
        words: TextWords,
        findings: &mut T::Findings,
    ) -> Result<(), Error> {
        if matches!(self.needs.words, Words::All) {
            return self.task.count(pick.class, Countable::Tables(words.table.into()), findings);
        }

        let pace = Pace::new(self.budget);
        for (query, term) in &self.single_words {
            let mut hits = 0;
            let mut entries = words.table.entries();
            while let Some(entry) = entries.next_entry() {
                pace.step()?;
                if !is_pair(entry.word) && query.matches_word(entry.word) {
                    hits += entry.count;
                }
            }
            self.task.tally(Frequencies { pick, words: 0, hits: &[(*term, hits)] }, findings);
        }
        self.look_up(pick, words.total, &Counts::Sorted(words.table.into()), findings);
        Ok(())
    }

    /// Visits these rows of a group, given its encoded texts.
    pub fn visit_rows(
        &self,
        encoded: &[u8],
        picks: &[Pick],
        findings: &mut T::Findings,
    ) -> Result<(), Error> {
        self.budget.checkpoint()?;
        let rows = decode_group(encoded, picks)?;
        let mut tally = |text: Frequencies<'_>| self.task.tally(text, findings);
        match self.needs.words {
            Words::Searched { terms, measure, .. } if measure == Measure::Always || !terms.is_empty() => {
                self.with_finder(|finder| finder.search_rows(&self.wanted, &rows, picks, &mut tally));
            }
            Words::Counted(_) => {
                self.with_finder(|finder| finder.count_rows(&self.wanted, &rows, picks, &mut tally))
            }
            Words::All => {
                for pick in picks {
                    let text = rows.row(pick.position as usize);
                    let is_hyphenated = rows.hyphenated.binary_search(&pick.position).is_ok();
                    self.task.count(pick.class, Countable::Row { text, is_hyphenated }, findings)?;
                }
            }
            Words::Nothing | Words::Searched { .. } => {}
        }
        if self.queries.is_empty() && self.single_words.is_empty() {
            return Ok(());
        }
        self.for_each_stretch(&rows, picks, &mut |stretch| self.search(stretch, findings))
    }

    fn for_each_stretch(
        &self,
        rows: &rows::Texts<'_>,
        picks: &[Pick],
        each: &mut dyn FnMut(&Stretch<'_>) -> Result<(), Error>,
    ) -> Result<(), Error> {
        // Where a phrase could reach into the next row, each is searched alone.
        let together = if self.mode.has_records() { picks.len().max(1) } else { 1 };
        self.stretches.with(Joined::default, |joined| {
            for picks in picks.chunks(together) {
                joined.fill(rows, picks, b"");
                let segment = Segment::whole(std::mem::take(&mut joined.text));
                each(&self.stretch(&segment, picks, Some(&joined.starts)))?;
                joined.text = segment.into_text();
            }
            Ok(())
        })
    }
}
