//! Runs a [`Task`], and decides for each piece how: from its word table, at its holder, or by reading it here.
//!
//! | piece | first choice | otherwise |
//! |---|---|---|
//! | a stored text, for its words | its [word table](word_tables) | it is [read](reading) and counted |
//! | a stored text, for a search | its [holder](holders) | it is read and searched |
//! | a group of rows, for its words | its [word table](tabled_rows) | its holder on another machine, or it is read |
//! | a group of rows, for a search | it is read if its word table shows that it may have hits | the same |
//! | a text of a stream, for its words | the counts that the first pass has [kept] | |
//! | a text of a stream, for a search | it is read and searched | |
//!
//! Each way brings the same pieces to the task ([`Work`]), so the answer is the same. What holders have failed to finish is dropped, and
//! done here.

pub mod answering;
mod counting;
mod finder;
mod holders;
mod kept;
mod reading;
mod shares;
mod tabled_rows;
mod units;
mod word_tables;
mod work;

pub use counting::PHRASE_COUNTER_BYTES;
pub use kept::Kept;
pub use units::Units;
pub use work::{decode_group, scan_for};

use crate::corpus::Origin;
use crate::storage::{Store, Stream};
use crate::tasks::{Frequencies, Pick, Task, Words};
use crate::{Classes, Corpus, Error, Scan, Texts};
use reading::Pass;
use search::{Pool, Segment};
use shares::Shares;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use tabled_rows::TabledRows;
use work::{Counting, Work};

const FIRST_WAVE_GROUPS: usize = 8;

/// Each thread needs the figures of all words that are looked up, which can be a whole word list. Above this many, one thread does all.
const SHARED_TERMS_MAX: usize = 100_000;

impl Corpus<'_> {
    /// Does a task for all texts.
    pub fn run<T: Task>(&self, task: &T) -> Result<T::Output, Error> {
        self.execute(task, None)
    }

    /// Does a task for the texts that are in a class.
    pub fn run_by<T: Task>(&self, task: &T, classes: &Classes) -> Result<T::Output, Error> {
        self.execute(task, Some(classes))
    }

    fn execute<T: Task>(&self, task: &T, classes: Option<&Classes>) -> Result<T::Output, Error> {
        let work = Work::new(task, self.mode(), self.length(), self.budget())?;
        let shares = Shares::new(self, task);
        let execution = Execution { corpus: self, work: &work, shares: &shares, classes };

        match self.origin {
            Origin::Store(store) => {
                execution.run_on_singles(store, self.texts()?)?;
                execution.run_on_rows(store, self.texts()?)?;
            }
            Origin::Stream(stream) if work.needs_whole_texts() => execution.run_on_kept(stream)?,
            Origin::Stream(_) => execution.run_on_stream()?,
        }

        let mut findings = shares.into_sum()?;
        task.settle(&mut findings, self.machine())?;
        Ok(task.finish(findings, self.texts()?))
    }
}

/// One run of a task.
struct Execution<'a, T: Task> {
    corpus: &'a Corpus<'a>,
    work: &'a Work<'a, T>,
    shares: &'a Shares<'a, T>,
    classes: Option<&'a Classes>,
}

/// A single text of a store, while it is being read.
struct OpenText {
    pick: Pick,
    counting: Counting,
    /// The number of its words, if the store knows that.
    known_size: Option<u64>,
    /// The number of its words so far, if they are measured.
    measured: AtomicU64,
}

impl<T: Task> Execution<'_, T> {
    fn run_on_singles(&self, store: &dyn Store, texts: &Texts) -> Result<(), Error> {
        let Execution { corpus, work, shares, .. } = self;
        let (first, start) = work.needs.page_start.unwrap_or_default();
        let mut picks: Vec<Pick> = texts.picks_of_singles(self.classes).collect();
        picks.retain(|pick| pick.index as usize >= first);
        let start_in = |picks: &[Pick]| {
            if picks.first().is_some_and(|it| it.index as usize == first) { start } else { 0 }
        };

        if let Some(holders) = corpus.holders() {
            let (held, others): (Vec<Pick>, Vec<Pick>) =
                picks.iter().partition(|it| holders.have(it.position as usize));
            if !held.is_empty()
                && let Some(findings) = self.ask_about_singles(holders, &held, start_in(&held))?
            {
                shares.add(findings)?;
                picks = others;
            }
        }

        let knows_sizes = corpus.length() == 1 && work.only_measures();
        let begin = |pick: Pick| {
            let known_size = if knows_sizes { store.known_size(pick.position as usize) } else { None };
            OpenText { pick, counting: work.counting(), known_size, measured: AtomicU64::new(0) }
        };
        let add = |text: &OpenText, segment: &Segment| {
            corpus.check_memory(work.count_segment(&text.counting, segment)?)?;
            shares.with(|findings| {
                let words = work.search_segment(text.pick, segment, text.known_size.is_none(), findings)?;
                text.measured.fetch_add(words, Relaxed);
                Ok(())
            })
        };
        let end = |OpenText { pick, counting, known_size, measured }| {
            if knows_sizes && known_size.is_none() {
                store.note_size(pick.position as usize, measured.into_inner());
            }
            shares.with(|findings| {
                if let Some(words) = known_size {
                    work.task.tally(Frequencies { pick, words, hits: &[] }, findings);
                }
                work.end_text(pick, counting, findings)
            })
        };

        let scan = Scan { bytes: start_in(&picks)..u64::MAX, ..work.scan() };
        // The texts come in order, so a page that is full needs no later segment.
        let has_enough = || shares.last_needed().is_some();
        corpus
            .read_singles(&Pass { scan: &scan, picks: &picks, has_enough: &has_enough }, &begin, &add, &end)
            .map(drop)
    }

    fn run_on_rows(&self, store: &dyn Store, texts: &Texts) -> Result<(), Error> {
        let indexes_of =
            |group: usize| texts.picks_of_group(group, self.classes).map(|pick| pick.index as usize);
        let mut groups = texts.groups_with(self.classes);
        let Some((first, _)) = self.work.needs.page_start else {
            return self.run_on_groups(store, texts, groups, &|_| true);
        };

        groups.retain(|group| indexes_of(*group).any(|index| index >= first));
        groups.sort_by_cached_key(|group| indexes_of(*group).min());
        let is_needed =
            |group| self.shares.last_needed().is_none_or(|last| indexes_of(group).any(|it| it <= last));

        // Most pages are full after a few groups, and must not cost a look at the word tables of all.
        let mut wave = FIRST_WAVE_GROUPS;
        while groups.first().is_some_and(|group| is_needed(*group)) {
            self.run_on_groups(store, texts, groups.drain(..wave.min(groups.len())).collect(), &is_needed)?;
            wave *= 4;
        }
        Ok(())
    }

    /// It ends at the first group that is not needed.
    fn run_on_groups(
        &self,
        store: &dyn Store,
        texts: &Texts,
        mut groups: Vec<usize>,
        is_needed: &(dyn Fn(usize) -> bool + Sync),
    ) -> Result<(), Error> {
        // Word tables leave only the searches, and only in some rows.
        let mut others = groups.clone();
        let sifted = match self.corpus.row_tables() {
            Some(tables) => self.visit_tabled(&TabledRows::take(tables, store, texts, &mut others))?,
            None => BTreeMap::new(),
        };

        let asks_holders = self.work.needs.page_start.is_none() && !others.is_empty();
        if let Some(holders) = self.corpus.holders().filter(|it| asks_holders && it.are_faster()) {
            let done = self.ask_about_rows(holders, texts, &others)?;
            others.drain(..done);
        }

        let others: BTreeSet<usize> = base::collections::set_of(others);
        groups.retain(|group| others.contains(group) || sifted.contains_key(group));
        reading::read_groups(store, &groups, is_needed, &|group, encoded| {
            self.shares.with(|findings| match sifted.get(&group) {
                Some(picks) => self.work.search_rows_only(encoded, picks, findings),
                None => {
                    let picks: Vec<Pick> = texts.picks_of_group(group, self.classes).collect();
                    self.work.visit_rows(encoded, &picks, findings)
                }
            })
        })
    }

    fn run_on_kept(&self, stream: &dyn Stream) -> Result<(), Error> {
        let kept = self.corpus.kept_words(stream)?;
        let picks = self.corpus.texts()?.picks_of_singles(self.classes).collect();

        let machine = self.corpus.machine();
        let is_large =
            matches!(self.work.needs.words, Words::Counted(terms) if terms.len() > SHARED_TERMS_MAX);
        let threads = if is_large { 1 } else { machine.threads() };
        kept.for_each(machine, threads, picks, &|pick, counts| {
            self.shares.with(|findings| self.work.visit_counts(pick, counts, findings))
        })
    }

    /// A text has its own findings until it has proved readable, and gets its index only when all texts are known.
    fn run_on_stream(&self) -> Result<(), Error> {
        let Execution { corpus, work, shares, .. } = self;
        let add = |text: &Pool<T::Findings>, segment: &Segment| {
            text.with(
                || work.task.begin(),
                |findings| work.search_segment(Pick::default(), segment, true, findings),
            )?;
            Ok(())
        };
        let end = |text: Pool<T::Findings>| {
            let mut own = text.take();
            if !T::NAMES_TEXTS {
                own.drain(..).try_for_each(|findings| shares.add(findings))?;
            }
            Ok(own)
        };

        let pass = Pass { scan: &work.scan(), picks: &[], has_enough: &|| false };
        for (index, own) in corpus.read_singles(&pass, &|_| Pool::default(), &add, &end)? {
            if self.classes.is_none_or(|classes| classes.of_texts[index] != crate::NONE) {
                own.into_iter()
                    .try_for_each(|findings| shares.add(work.task.renumber(findings, index as u32)))?;
            }
        }
        Ok(())
    }
}
