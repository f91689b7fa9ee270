//! Stores log entries as *runs*: the batches in which they were appended. A run can be passed on to storage and to
//! followers without copying.

use super::super::types::{Entries, Entry, Index, Position};
use std::collections::VecDeque;
use std::hash::{Hash, Hasher};

/// A non-empty batch of entries.
#[derive(Clone, Debug)]
struct Run {
    first: Index,
    entries: Entries,
    /// The cumulative size of the log at the end of this run. Sizes of ranges are differences of these prefix sums, so
    /// there is no separate counter that could drift.
    end: u64,
}

impl Run {
    fn last(&self) -> Position {
        self.entries[self.entries.len() - 1].position()
    }

    /// The cumulative size up to and including the entry at `offset`.
    fn end_of(&self, offset: usize) -> u64 {
        self.end - size(&self.entries[offset + 1..])
    }
}

/// How many of the newest runs are scanned before falling back to binary search.
const NEWEST: usize = 16;

const RUNS_FREED_AT_ONCE: usize = 2048;
const RUNS_FREED_PER_APPEND: usize = 16;

fn size(entries: &[Entry]) -> u64 {
    entries.iter().map(|entry| entry.size() as u64).sum()
}

/// Consecutive runs in log order.
#[derive(Clone, Debug, Default)]
pub(super) struct Runs {
    runs: VecDeque<Run>,
    /// Compacted runs that are yet to be freed. Freeing a long log at once would stall the member.
    removed: Vec<Entries>,
}

/// Hashes only the entries, ignoring run boundaries.
impl Hash for Runs {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.runs.iter().flat_map(|run| &run.entries).for_each(|entry| entry.hash(hasher));
    }
}

impl Runs {
    fn free(&mut self, runs: usize) {
        self.removed.truncate(self.removed.len().saturating_sub(runs));
    }

    pub fn last(&self) -> Option<Position> {
        self.runs.back().map(Run::last)
    }

    /// The cumulative size at the end of the log. `before` is the size of the compacted prefix.
    pub fn end(&self, before: u64) -> u64 {
        self.runs.back().map_or(before, |run| run.end)
    }

    /// Returns the number of the run that contains `index`, and the offset in it. Most lookups are for recent entries.
    fn find(&self, index: Index) -> Option<(usize, usize)> {
        let newest = self.runs.iter().rev().take(NEWEST);
        let number = match newest.take_while(|run| run.first > index).count() {
            NEWEST => self.runs.partition_point(|run| run.first <= index),
            later => self.runs.len() - later,
        };
        let number = number.checked_sub(1)?;
        let run = &self.runs[number];
        let offset = usize::try_from(index.distance_from(run.first)).ok()?;
        (offset < run.entries.len()).then_some((number, offset))
    }

    pub fn get(&self, index: Index) -> Option<&Entry> {
        self.find(index).map(|(number, offset)| &self.runs[number].entries[offset])
    }

    /// The cumulative size up to and including the entry at `index`.
    pub fn end_of(&self, index: Index) -> Option<u64> {
        self.find(index).map(|(number, offset)| self.runs[number].end_of(offset))
    }

    /// Appends a run. `before` is the size of the compacted prefix.
    pub fn extend(&mut self, entries: Entries, before: u64) {
        self.free(RUNS_FREED_PER_APPEND);
        if !entries.is_empty() {
            let end = self.end(before) + size(&entries);
            self.runs.push_back(Run { first: entries[0].index, entries, end });
        }
    }

    /// Removes the entries from `first` on.
    pub fn truncate(&mut self, first: Index) {
        while self.runs.back().is_some_and(|run| run.first >= first) {
            self.runs.pop_back();
        }
        if let Some((number, offset)) = self.find(first) {
            let run = &mut self.runs[number];
            run.end = run.end_of(offset - 1);
            run.entries = run.entries.slice(0..offset);
        }
    }

    /// Removes the entries up to `last`.
    pub fn remove_to(&mut self, last: Index) {
        let runs = self.runs.partition_point(|run| run.last().index <= last);
        self.removed.extend(self.runs.drain(..runs).map(|run| run.entries));
        self.free(RUNS_FREED_AT_ONCE);
        if let Some((number, offset)) = self.find(last) {
            let run = &mut self.runs[number];
            run.entries = run.entries.slice(offset + 1..run.entries.len());
            run.first = last.next();
        }
    }

    pub fn clear(&mut self) {
        self.runs.clear();
    }

    /// All entries from `first` on.
    pub fn from(&self, first: Index) -> impl Iterator<Item = Entries> {
        let (number, offset) = self.find(first).unwrap_or((self.runs.len(), 0));
        self.runs.range(number..).enumerate().map(move |(number, run)| match number {
            0 => run.entries.slice(offset..run.entries.len()),
            _ => run.entries.clone(),
        })
    }

    /// Returns up to `max_bytes` of entries from `first` on; the first entry is included even if it is larger. Copies
    /// only if the result spans several runs.
    pub fn take(&self, first: Index, max_bytes: u64) -> Entries {
        let Some((number, offset)) = self.find(first) else { return Entries::default() };
        let run = &self.runs[number];
        let start = run.end_of(offset) - run.entries[offset].size() as u64;
        let limit = start.saturating_add(max_bytes);
        let end = offset + fitting(&run.entries[offset..], start, run.end, limit).max(1);
        let also_fits =
            |next: &&Run| end == run.entries.len() && run.end + next.entries[0].size() as u64 <= limit;
        if self.runs.get(number + 1).filter(also_fits).is_none() {
            return run.entries.slice(offset..end);
        }
        let mut taken = run.entries[offset..].to_vec();
        let mut start = run.end;
        for run in self.runs.range(number + 1..) {
            let fitting = fitting(&run.entries, start, run.end, limit);
            taken.extend_from_slice(&run.entries[..fitting]);
            if fitting < run.entries.len() {
                break;
            }
            start = run.end;
        }
        taken.into()
    }

    /// Adds the entries after `delivered`, up to `commit`, to `committed`.
    pub fn copy(&self, delivered: Index, commit: Index, committed: &mut Vec<Entry>) {
        let mut next = delivered.next();
        while next <= commit
            && let Some((number, offset)) = self.find(next)
        {
            let entries = &self.runs[number].entries[offset..];
            let wanted = commit.distance_from(next.previous());
            let count = usize::try_from(wanted).unwrap_or(usize::MAX).min(entries.len());
            committed.extend_from_slice(&entries[..count]);
            next = next.plus(count);
        }
    }

    /// The last entry at or before the hint's index whose term is no higher.
    pub fn last_not_after(&self, hint: Position) -> Option<Position> {
        let not_after = |position: Position| position.index <= hint.index && position.term <= hint.term;
        let number = self.runs.partition_point(|run| not_after(run.entries[0].position())).checked_sub(1)?;
        let entries = &self.runs[number].entries;
        let count = entries.partition_point(|entry| not_after(entry.position()));
        Some(entries[count - 1].position())
    }
}

/// Counts the entries that end at or before `limit`. `start` and `end` are the cumulative sizes around the slice.
fn fitting(entries: &[Entry], start: u64, end: u64, limit: u64) -> usize {
    if end <= limit {
        return entries.len();
    }
    let mut reached = start;
    let ends = entries.iter().map(|entry| {
        reached += entry.size() as u64;
        reached
    });
    ends.take_while(|end| *end <= limit).count()
}
