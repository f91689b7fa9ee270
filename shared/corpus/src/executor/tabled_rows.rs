//! Does for rows what their [word tables](crate::storage::RowTables) allow without their texts.

mod lists;
mod marks;

use super::Execution;
use super::finder::{Finder, Wanted};
use crate::storage::row_tables::{Place, RunId};
use crate::storage::{RowTables, RunTable, Store};
use crate::tasks::{Frequencies, Measure, Pick, Task, Terms, Words};
use crate::{Error, Texts};
use marks::{Marks, RunSieve, Sieve};
use parking_lot::Mutex;
use search::Query;
use std::collections::BTreeMap;
use words::Lexicon;

/// The groups that have selected rows and a table.
pub struct TabledRows<'a> {
    tables: &'a RowTables,
    texts: &'a Texts,
    runs: BTreeMap<usize, Vec<GroupInRun>>,
}

/// The number of a group, and that of its first row in the run.
type GroupInRun = (usize, u32);

/// Takes the number of a run, and its groups.
type VisitRun<'a> = dyn Fn(usize, &[GroupInRun]) -> Result<(), Error> + Sync + 'a;

impl<'a> TabledRows<'a> {
    /// Takes out of `groups` those that have a table.
    pub fn take(tables: &'a RowTables, store: &dyn Store, texts: &'a Texts, groups: &mut Vec<usize>) -> Self {
        let mut runs: BTreeMap<usize, Vec<_>> = BTreeMap::new();
        groups.retain(|group| {
            let place = store.group_key(*group).and_then(|key| tables.place(key));
            place.inspect(|&Place { run, first_row }| runs.entry(run).or_default().push((*group, first_row)));
            place.is_none()
        });
        TabledRows { tables, texts, runs }
    }
}

/// What one pass over the ids looks for.
struct Lookup<'a> {
    terms: &'a Terms,
    length: u8,
    rejoins: bool,
    /// Whether it tallies every row with its size, or else only the hits.
    measures: bool,
}

impl<T: Task> Execution<'_, T> {
    /// Brings the words of the rows to the task. Returns the rows, by group, that may have hits of its searches.
    pub(super) fn visit_tabled(&self, rows: &TabledRows<'_>) -> Result<BTreeMap<usize, Vec<Pick>>, Error> {
        if rows.runs.is_empty() {
            return Ok(BTreeMap::new());
        }
        let work = self.work;
        let length = work.length;
        match work.needs.words {
            Words::All => self.list_tabled(rows)?,
            Words::Counted(terms) => {
                self.tally_tabled(rows, &Lookup { terms, length, rejoins: length == 1, measures: true })?;
            }
            Words::Searched { terms, measure, .. } if measure == Measure::Always || !terms.is_empty() => {
                self.tally_tabled(rows, &Lookup { terms, length, rejoins: false, measures: true })?;
            }
            Words::Nothing | Words::Searched { .. } => {}
        }

        if !work.single_words.is_empty() {
            let terms = &matching_terms(&rows.tables.lexicon, &work.single_words);
            self.tally_tabled(rows, &Lookup { terms, length: 1, rejoins: false, measures: false })?;
        }
        if work.queries.is_empty() { Ok(BTreeMap::new()) } else { self.sift_tabled(rows) }
    }

    /// Threads take runs in turn.
    fn for_each_run(&self, rows: &TabledRows<'_>, visit: &VisitRun<'_>) -> Result<(), Error> {
        let machine = self.corpus.machine();
        let rest = Mutex::new(rows.runs.iter());
        let next = || rest.lock().next();
        machine.on_threads(machine.threads().min(rows.runs.len()), &|| {
            while let Some((run, groups)) = next() {
                machine.budget().checkpoint()?;
                visit(*run, groups)?;
            }
            Ok(())
        })
    }

    /// The selected rows of a group. With `few_ids`, only those that may have one of them.
    fn candidates(
        &self,
        rows: &TabledRows<'_>,
        table: &RunTable,
        (group, first_row): GroupInRun,
        few_ids: Option<&[RunId]>,
    ) -> Vec<Pick> {
        let all = first_row..first_row + rows.texts.list().slots_of(group).len() as u32;
        if let Some(ids) = few_ids {
            return rows.texts.picks_at(group, table.rows_with(all, ids), self.classes).collect();
        }

        let picks: Vec<Pick> = rows.texts.picks_of_group(group, self.classes).collect();
        if picks.len() < all.len() {
            table.preload(picks.iter().map(|pick| first_row + pick.position));
        }
        picks
    }

    fn tally_tabled(&self, rows: &TabledRows<'_>, lookup: &Lookup<'_>) -> Result<(), Error> {
        let lexicon = &rows.tables.lexicon;
        let wanted = Wanted::new(self.work.mode, lookup.length, lookup.terms);
        let marks = Marks::new(lexicon, &wanted, lookup.terms, lookup.length);

        let finders = search::Pool::default();
        self.for_each_run(rows, &|run, groups| {
            let run = &rows.tables.runs[run];
            let mut reader = marks.reader(run);
            let mut tally = |finder: &mut Finder, findings: &mut T::Findings| {
                for &(group, first_row) in groups {
                    let ids_of = |pick: Pick| run.table.row(first_row + pick.position, lookup.rejoins);
                    let units_of =
                        |pick| if lookup.measures { run.table.units(ids_of(pick), lookup.length) } else { 0 };

                    let candidates = self.candidates(rows, &run.table, (group, first_row), reader.few_ids());
                    for &pick in &candidates {
                        let numbers = reader.numbers(ids_of(pick));
                        if lookup.measures || !numbers.is_empty() {
                            finder.add_numbers(&wanted, units_of(pick), numbers);
                            finder.end(pick, &mut |row: Frequencies<'_>| self.work.task.tally(row, findings));
                        }
                    }

                    if lookup.measures && reader.few_ids().is_some() {
                        let mut done = candidates.iter().peekable();
                        for pick in rows.texts.picks_of_group(group, self.classes) {
                            if done.next_if(|done| done.position == pick.position).is_none() {
                                self.work
                                    .task
                                    .tally(Frequencies { pick, words: units_of(pick), hits: &[] }, findings);
                            }
                        }
                    }
                }
                Ok(())
            };
            self.shares
                .with(|findings| finders.with(|| Finder::new(&wanted), |finder| tally(finder, findings)))
        })
    }

    fn sift_tabled(&self, rows: &TabledRows<'_>) -> Result<BTreeMap<usize, Vec<Pick>>, Error> {
        let sieve = Sieve::of_queries(&rows.tables.lexicon, &self.work.queries);
        let found = Mutex::new(BTreeMap::new());
        self.for_each_run(rows, &|run, groups| {
            let run = &rows.tables.runs[run];
            let sieve = sieve.as_ref().map(|sieve| sieve.of_run(run));
            let sieve = sieve.as_ref();

            for &(group, first_row) in groups {
                let few_ids = sieve.and_then(RunSieve::few_ids);
                let mut picks = self.candidates(rows, &run.table, (group, first_row), few_ids);
                if let Some(sieve) = sieve {
                    picks.retain(|pick| sieve.passes(run.table.row(first_row + pick.position, false)));
                }
                if !picks.is_empty() {
                    found.lock().insert(group, picks);
                }
            }
            Ok(())
        })?;
        Ok(found.into_inner())
    }
}

/// The ids of the words that a query of one word finds.
fn matching_ids(lexicon: &Lexicon, query: &Query) -> Vec<u32> {
    let plain: Option<Vec<Vec<u8>>> = query.plain_words().concat().into_iter().collect();
    let Some(plain) = plain else {
        return (0..lexicon.len() as u32).filter(|id| query.matches_word(lexicon.word(*id))).collect();
    };
    let mut ids: Vec<u32> = plain.iter().filter_map(|word| lexicon.find(word)).collect();
    ids.sort_unstable();
    ids.dedup();
    ids
}

fn matching_terms(lexicon: &Lexicon, single_words: &[(Query, u32)]) -> Terms {
    let mut terms = Terms::default();
    for (query, term) in single_words {
        matching_ids(lexicon, query).into_iter().for_each(|id| terms.push(lexicon.word(id), *term));
    }
    terms
}
