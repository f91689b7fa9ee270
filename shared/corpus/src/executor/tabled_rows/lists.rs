//! Counts all words or phrases in the rows of each class, from their ids.

use super::TabledRows;
use crate::Error;
use crate::executor::Execution;
use crate::storage::row_tables::{RUN_BREAK, RunId};
use crate::storage::{RowTables, RunTable};
use crate::tasks::{Countable, Task};
use parking_lot::Mutex;
use words::{BREAK, Table};

/// A thread sorts this many phrases at a time, in about 120 MB if they are short.
const SORTED_PHRASES_MAX: usize = 6_000_000;

/// This many rows stay in the fastest cache.
const PRELOADED_ROWS: usize = 64;

/// Starting a thread takes about as long as counting this many words.
const SHARE_WORDS_MIN: usize = 100_000;

/// A class is counted in an array if the lexicon has at most this many times as many words as the class. Else its ids are sorted.
const SPARSENESS_MAX: usize = 32;

#[derive(Clone, Copy, Default)]
struct Row {
    class: u32,
    run: u32,
    row: u32,
    words: u32,
}

impl<T: Task> Execution<'_, T> {
    pub(super) fn list_tabled(&self, tabled: &TabledRows<'_>) -> Result<(), Error> {
        let machine = self.corpus.machine();
        let length = self.work.length;
        let rows = self.rows_by_class(tabled);

        // A server has one thread more than cores, to wait for blocks. Here it would only add a table to merge.
        let threads = machine.threads().saturating_sub(1).max(1);
        let mut share_words = words_of(&rows).div_ceil(threads).max(SHARE_WORDS_MIN);
        if length > 1 {
            share_words = share_words.min(SORTED_PHRASES_MAX);
        }
        let mut words = 0;
        let shares = rows.chunk_by(|row, _| {
            words = if words < share_words { words } else { 0 } + row.words as usize;
            words < share_words
        });
        let shares: Vec<&[Row]> = shares.collect();

        let rest = Mutex::new(shares.iter());
        let next = || rest.lock().next();
        machine.on_threads(threads.min(shares.len()), &|| {
            while let Some(share) = next() {
                for rows in share.chunk_by(|one, next| one.class == next.class) {
                    machine.budget().checkpoint()?;
                    let table = Countable::Tables(table_of(tabled.tables, rows, length).into());
                    self.shares.with(|findings| self.work.task.count(rows[0].class, table, findings))?;
                }
            }
            Ok(())
        })
    }

    /// A counting sort.
    fn rows_by_class(&self, tabled: &TabledRows<'_>) -> Vec<Row> {
        let groups = || tabled.runs.iter().flat_map(|(run, groups)| groups.iter().map(move |it| (*run, *it)));
        let picks = |group| tabled.texts.picks_of_group(group, self.classes);

        let mut places = vec![0; self.classes.map_or(1, |classes| classes.len)];
        groups().for_each(|(_, (group, _))| picks(group).for_each(|pick| places[pick.class as usize] += 1));
        let mut len = 0;
        for place in &mut places {
            len += std::mem::replace(place, len);
        }

        let mut rows = vec![Row::default(); len];
        for (run, (group, first_row)) in groups() {
            let table = &tabled.tables.runs[run].table;
            for pick in picks(group) {
                let row = first_row + pick.position;
                let words = table.rows(row..row + 1).len() as u32;
                let place = &mut places[pick.class as usize];
                rows[*place] = Row { class: pick.class, run: run as u32, row, words };
                *place += 1;
            }
        }
        rows
    }
}

fn words_of(rows: &[Row]) -> usize {
    rows.iter().map(|row| row.words as usize).sum()
}

fn table_of(tables: &RowTables, rows: &[Row], length: u8) -> Table {
    let lexicon = &tables.lexicon;
    let words = words_of(rows);
    if length == 1 && lexicon.len() <= words * SPARSENESS_MAX {
        return lexicon.table_of_counts(&counts_of(tables, rows));
    }

    let mut all = Vec::with_capacity(words + rows.len());
    for rows in rows.chunk_by(|one, next| one.run == next.run) {
        let run = &tables.runs[rows[0].run as usize];
        for_each_row(&run.table, rows, length == 1, |ids| {
            all.extend(ids.iter().map(|id| run.ids.get(usize::from(*id)).copied().unwrap_or(BREAK)));
            all.push(BREAK);
        });
    }
    lexicon.table_of(all, length)
}

/// By the ids of the lexicon. Each run is counted by its own ids first, which spares a lookup for each word.
fn counts_of(tables: &RowTables, rows: &[Row]) -> Vec<u32> {
    let mut counts = vec![0; tables.lexicon.len()];
    let mut own = vec![0; usize::from(RUN_BREAK) + 1];
    let own: &mut [u32; RUN_BREAK as usize + 1] = own.as_mut_array().expect("it has that length");

    for rows in rows.chunk_by(|one, next| one.run == next.run) {
        let run = &tables.runs[rows[0].run as usize];
        if words_of(rows) < run.ids.len() {
            for_each_row(&run.table, rows, true, |ids| {
                ids.iter()
                    .filter_map(|id| run.ids.get(usize::from(*id)))
                    .for_each(|id| counts[*id as usize] += 1);
            });
            continue;
        }

        for_each_row(&run.table, rows, true, |ids| ids.iter().for_each(|id| own[usize::from(*id)] += 1));
        for (id, count) in run.ids.iter().zip(own.iter_mut()) {
            counts[*id as usize] += std::mem::take(count);
        }
        own[usize::from(RUN_BREAK)] = 0;
    }
    counts
}

#[inline]
fn for_each_row(table: &RunTable, rows: &[Row], rejoins: bool, mut each: impl FnMut(&[RunId])) {
    for rows in rows.chunks(PRELOADED_ROWS) {
        table.preload(rows.iter().map(|row| row.row));
        rows.iter().for_each(|row| each(table.row(row.row, rejoins)));
    }
}
