//! Partitions a job's table into ranges of words that are reduced in parallel, and validates their results. See
//! `docs/decisions/0007-a-table-in-ranges.md`.

use crate::compute::{Landmark, Reduced};
use crate::sorting;
use crate::state_machine::{JobResult, TablePart, WorkerShare};
use base::limits;
use std::collections::BTreeMap;
use words::{SummaryWord, Totals, WordRange, is_landmark};

#[derive(Debug, Default)]
pub(super) struct Reduction {
    /// The size and candidate split points of each counting task's partial.
    partials: BTreeMap<u32, (u64, Vec<Landmark>)>,
    /// The total size of the partials.
    bytes: u64,
    ranges: Vec<WordRange>,
    done: Vec<Option<Reduced>>,
}

impl Reduction {
    /// Records the size and split points of a task's partial.
    pub fn note(&mut self, task: u32, bytes: u64, landmarks: Vec<Landmark>) {
        let replaced = self.partials.insert(task, (bytes, landmarks));
        self.bytes = self.bytes + bytes - replaced.map_or(0, |(bytes, _)| bytes);
    }

    /// Decides on the ranges, once. Returns how many there are.
    ///
    /// They begin where those of the `base` do if it has enough, so that each of its blocks is read once.
    pub fn cut(&mut self, range_bytes: u64, base: Option<&JobResult>, threads: u32) -> usize {
        if self.ranges.is_empty() {
            let mut words = splitters(&self.partials, self.bytes, range_bytes);
            if let Some(base) = base.filter(|base| base.ranges.len() > words.len()) {
                words = base_splitters(base, range_bytes, u64::from(threads).max(words.len() as u64 + 1));
            }
            self.ranges = WordRange::cut_at(words);
            self.done = vec![None; self.ranges.len()];
        }
        self.ranges.len()
    }

    pub fn partial_bytes(&self) -> u64 {
        self.bytes
    }

    pub fn ranges(&self) -> &[WordRange] {
        &self.ranges
    }

    /// The ranges that have not been reduced yet.
    pub fn missing(&self) -> impl Iterator<Item = usize> {
        self.done.iter().enumerate().filter_map(|(range, done)| done.is_none().then_some(range))
    }

    /// Checks that a range's result is plausible. `None`: there is no such range.
    pub fn validate(
        &self,
        range: usize,
        reduced: &Reduced,
        document_bytes: &[u64],
        top: u32,
    ) -> Option<Result<(), &'static str>> {
        Some(check(reduced, self.ranges.get(range)?, document_bytes, top))
    }

    /// Records a range's result, unless the ranges were reset. Returns whether all ranges are done.
    pub fn finish(&mut self, range: usize, reduced: Reduced) -> bool {
        let Some(done) = self.done.get_mut(range) else { return false };
        *done = Some(reduced);
        self.missing().next().is_none()
    }

    /// Discards a range's result.
    pub fn reopen(&mut self, range: usize) {
        if let Some(done) = self.done.get_mut(range) {
            *done = None;
        }
    }

    /// Discards the ranges, because their partials are no longer trusted.
    pub fn reopen_all(&mut self) {
        self.ranges.clear();
        self.done.clear();
    }

    /// The result of the job, when no range is missing.
    pub fn join(&mut self, top: u32, workers: Vec<WorkerShare>, micros: u64) -> JobResult {
        let mut result = JobResult { workers, micros, ..JobResult::default() };
        for (range, done) in self.ranges.iter().zip(&mut self.done) {
            let Reduced { summary, documents, table } = done.take().unwrap_or_default();
            result.append(range.from.clone(), summary, documents, table, top);
        }
        result
    }
}

/// Checks that a partial's size and landmarks are plausible.
pub(super) fn check_partial(bytes: u64, landmarks: &[Landmark]) -> Result<(), &'static str> {
    let ascend = landmarks.is_sorted_by(|one, next| one.word < next.word && one.offset < next.offset);
    let are_within = landmarks.iter().all(|one| one.offset < bytes && is_landmark(&one.word));
    let is_small =
        bytes <= limits::PARTIAL_BYTES_MAX as u64 && landmarks.len() <= limits::PARTIAL_LANDMARKS_MAX;
    if ascend && are_within && is_small {
        Ok(())
    } else {
        Err("the answer is about a partial that cannot be")
    }
}

/// Chooses split points that give all ranges about the same amount of input.
fn splitters(
    partials: &BTreeMap<u32, (u64, Vec<Landmark>)>,
    all_bytes: u64,
    range_bytes: u64,
) -> Vec<Vec<u8>> {
    // A power of two divides evenly among two or four members.
    let ranges = all_bytes.div_ceil(range_bytes.max(1)).next_power_of_two().min(limits::RANGES_MAX);
    let mut places = Vec::new();
    for (_, landmarks) in partials.values() {
        let mut before = 0;
        for Landmark { word, offset } in landmarks {
            places.push((word, offset - before));
            before = *offset;
        }
    }
    sorting::sort(&mut places);
    let step = all_bytes.div_ceil(ranges);
    let mut splitters: Vec<Vec<u8>> = Vec::new();
    let (mut passed, mut next) = (0u64, step);
    for (word, bytes) in places {
        passed += bytes;
        if passed >= next && (splitters.len() as u64) + 1 < ranges && splitters.last() != Some(word) {
            splitters.push(word.clone());
            next = (passed / step + 1) * step;
        }
    }
    splitters
}

/// Chooses among the split points of an earlier result. That had a range for every few partials, and each range costs a task and a
/// sync, so neighbours are joined as long as `ranges_min` remain.
fn base_splitters(base: &JobResult, range_bytes: u64, ranges_min: u64) -> Vec<Vec<u8>> {
    let parts: Vec<TablePart<'_>> = base.parts().skip(1).collect();
    let table_bytes: u64 = base.table.iter().map(|block| u64::from(block.bytes)).sum();
    // A table in one range ends with its totals, which the reducer could not take from a base in several.
    let ranges = table_bytes.div_ceil(range_bytes.max(1)).max(ranges_min).max(2);
    if ranges > parts.len() as u64 {
        return parts.iter().map(|part| part.from.to_vec()).collect();
    }

    let mut splitters = Vec::new();
    for range in 1..ranges {
        let nearest = parts.iter().min_by_key(|part| part.offset.abs_diff(table_bytes * range / ranges));
        splitters.extend(nearest.map(|part| part.from.to_vec()));
    }
    splitters.dedup();
    splitters
}

fn check(reduced: &Reduced, words: &WordRange, document_bytes: &[u64], top: u32) -> Result<(), &'static str> {
    let Reduced { summary, documents, table } = reduced;
    let is_first = words.is_first();
    let told = |totals: &Totals, bytes: u64| match is_first {
        true => totals.bytes == bytes,
        false => (totals.bytes, totals.lines) == (0, 0),
    };
    let is_of_these = documents.len() == document_bytes.len()
        && documents.iter().zip(document_bytes).all(|(totals, bytes)| told(totals, *bytes));
    if !is_of_these {
        return Err("the result is about other bytes");
    }
    let mut sum = Totals::default();
    documents.iter().for_each(|document| sum += *document);
    let adds_up = Totals { unique: summary.totals.unique, ..sum } == summary.totals
        && documents.iter().all(|document| document.unique <= summary.totals.unique);
    let shown = || summary.top.iter().chain(&summary.max).chain(&summary.min);
    let is_within = |word: &SummaryWord| {
        word.prefix.len() <= limits::SUMMARY_WORD_BYTES_MAX && words.contains(&word.prefix)
    };
    let fits = summary.top.len() <= top as usize && shown().all(is_within);
    let is_cut = table.iter().all(|block| (1..=limits::TABLE_BLOCK_BYTES).contains(&(block.bytes as usize)));
    if adds_up && fits && is_cut { Ok(()) } else { Err("the result contradicts itself") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state_machine::{BlockRef, TableRange};
    use words::Summary;

    fn landmarks(spacing: u64, wanted: usize) -> Vec<Landmark> {
        let words = (0u32..).map(|n| format!("{n:08}").into_bytes()).filter(|word| is_landmark(word));
        (1..).zip(words).take(wanted).map(|(n, word)| Landmark { word, offset: n * spacing }).collect()
    }

    fn noted(partials: &[(u64, usize)]) -> Reduction {
        let mut reduction = Reduction::default();
        for (task, (bytes, places)) in (0..).zip(partials) {
            let landmarks = landmarks(bytes / (*places as u64 + 1), *places);
            assert_eq!(check_partial(*bytes, &landmarks), Ok(()));
            reduction.note(task, *bytes, landmarks);
        }
        reduction
    }

    #[test]
    fn ranges_are_about_equal_and_as_many_as_it_takes() {
        let check = |partials: &[(u64, usize)], range_bytes, expected: usize| {
            let mut reduction = noted(partials);
            assert_eq!(reduction.cut(range_bytes, None, 1), expected, "{partials:?} {range_bytes}");
            let ranges = reduction.ranges();
            assert!(ranges[0].is_first() && ranges[expected - 1].is_last());
            assert!(ranges.windows(2).all(|two| two[0].to.as_ref() == Some(&two[1].from)));
            assert!(ranges.windows(2).all(|two| two[0].from < two[1].from));
            assert_eq!(reduction.cut(1, None, 1), expected, "decided once");
        };
        check(&[], 100, 1);
        check(&[(100, 3)], 100, 1);
        check(&[(101, 3)], 100, 2);
        check(&[(1600, 15); 4], 1600, 4);
        check(&[(1600, 15); 4], 1, 16);
        check(&[(1600, 0); 4], 100, 1);
        check(&[(1 << 20, 16); 3], 0, 17);
    }

    #[test]
    fn the_small_ranges_of_a_base_are_joined_but_every_thread_gets_one() {
        let base = |ranges: u8| JobResult {
            ranges: (0..ranges)
                .map(|range| TableRange { from: vec![b'a'; range.into()], blocks: 1 })
                .collect(),
            table: vec![BlockRef { hash: base::ids::Hash::of(b""), bytes: 100 }; ranges.into()],
            ..JobResult::default()
        };
        let check = |ranges, range_bytes, threads, expected: &[usize]| {
            let mut reduction = noted(&[(10, 0)]);
            reduction.cut(range_bytes, Some(&base(ranges)), threads);
            let starts: Vec<usize> = reduction.ranges().iter().map(|range| range.from.len()).collect();
            assert_eq!(starts, expected);
        };
        check(8, 1000, 1, &[0, 4]);
        check(8, 1000, 4, &[0, 2, 4, 6]);
        check(8, 200, 1, &[0, 2, 4, 6]);
        check(3, 1000, 16, &[0, 1, 2]);
        check(1, 1000, 16, &[0]);
    }

    #[test]
    fn no_table_is_cut_too_often() {
        let places = landmarks(1000, limits::RANGES_MAX as usize + 10);
        let partials = (0..).zip(places.chunks(16)).map(|(task, some)| (task, (10_000, some.to_vec())));
        assert_eq!(
            splitters(&partials.collect(), 10_000 * places.len() as u64 / 16, 1).len() as u64,
            limits::RANGES_MAX - 1
        );
    }

    #[test]
    fn places_that_cannot_be_are_refused() {
        let check = |bytes, landmarks: Vec<Landmark>, is_good| {
            assert_eq!(check_partial(bytes, &landmarks).is_ok(), is_good, "{landmarks:?}");
        };
        let good = landmarks(10, limits::PARTIAL_LANDMARKS_MAX);
        check(161, good.clone(), true);
        check(160, good.clone(), false);
        check(1000, landmarks(10, limits::PARTIAL_LANDMARKS_MAX + 1), false);
        check(limits::PARTIAL_BYTES_MAX as u64, good.clone(), true);
        check(limits::PARTIAL_BYTES_MAX as u64 + 1, good.clone(), false);
        check(1000, good.iter().rev().cloned().collect(), false);
        check(1000, vec![good[0].clone(), Landmark { offset: 5, ..good[1].clone() }], false);
        check(1000, vec![good[0].clone(), good[0].clone()], false);
        let other = (0u32..).map(|n| n.to_string().into_bytes()).find(|word| !is_landmark(word));
        check(1000, vec![Landmark { word: other.unwrap(), offset: 1 }], false);
    }

    #[test]
    fn a_range_that_cannot_be_is_refused() {
        let word =
            |prefix: &[u8]| SummaryWord { prefix: prefix.to_vec(), length: 3, count: 1, table_offset: 0 };
        let totals = |total, bytes| Totals { total, unique: total, bytes, lines: 0 };
        let check = |range: usize, change: &dyn Fn(&mut Reduced), is_good: bool| {
            let mut reduction = noted(&[(200, 1)]);
            assert_eq!(reduction.cut(100, None, 1), 2);
            assert!(reduction.validate(2, &Reduced::default(), &[4, 5], 1).is_none());
            let words = reduction.ranges()[range].clone();
            let inside = if range == 0 { b"0".to_vec() } else { words.from.clone() };
            let bytes = if range == 0 { [4, 5] } else { [0, 0] };
            let summary = Summary {
                totals: totals(3, bytes[0] + bytes[1]),
                top: vec![word(&inside)],
                ..Summary::default()
            };
            let documents = vec![totals(1, bytes[0]), totals(2, bytes[1])];
            let mut reduced = Reduced { summary, documents, table: Vec::new() };
            change(&mut reduced);
            assert_eq!(
                reduction.validate(range, &reduced, &[4, 5], 1).unwrap().is_ok(),
                is_good,
                "{reduced:?}"
            );
        };
        for range in [0, 1] {
            check(range, &|_| {}, true);
            check(range, &|reduced| reduced.documents[0].bytes += 1, false);
            check(range, &|reduced| reduced.documents.truncate(1), false);
            check(range, &|reduced| reduced.documents[1].total += 1, false);
            check(range, &|reduced| reduced.documents[1].unique = 4, false);
            check(range, &|reduced| reduced.summary.totals.total += 1, false);
            check(range, &|reduced| reduced.summary.top.push(reduced.summary.top[0].clone()), false);
            check(range, &|reduced| reduced.summary.max = Some(word(&[b"z0"[range]])), false);
            let block = |bytes| BlockRef { hash: base::ids::Hash::of(b""), bytes };
            check(range, &|reduced| reduced.table.push(block(limits::TABLE_BLOCK_BYTES as u32)), true);
            check(range, &|reduced| reduced.table.push(block(limits::TABLE_BLOCK_BYTES as u32 + 1)), false);
            check(range, &|reduced| reduced.table.push(block(0)), false);
        }
        check(1, &|reduced| reduced.documents[0].lines += 1, false);
    }
}
