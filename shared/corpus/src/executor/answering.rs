//! What a holder does with a probe. It searches as far as it has the context, and returns the [margins](Margin) of each run.

use super::word_tables::Lookup;
use super::work::Work;
use crate::storage::{Holder, Run};
use crate::tasks::{Kind, Lines, Lists, Phrases, Pick, Ranges, Spread, Sums, Tally, Task, Windows};
use crate::{Budget, Error, ErrorKind};
use base::codec;
use bytes::Bytes;
use search::{Margin, PieceSegmenter, Query};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use words::{Mode, TextWords};

/// The version of probes and findings. A holder with another one fails, and the asker reads the texts itself.
const VERSION: u8 = 3;

/// A shorter text is searched as fast as its word table is found.
const SKIPPED_BYTES_MIN: u64 = 32 << 10;

#[derive(Serialize, Deserialize)]
pub(super) enum Probe {
    Lookup(Lookup),
    Task(TaskProbe),
}

#[derive(Serialize, Deserialize)]
pub(super) struct TaskProbe {
    pub kind: Kind,
    pub task: Bytes,
    pub length: u8,
    /// The rows of each group that the task is about. Without this, the runs are of single texts, which are only searched.
    pub rows: Option<Vec<(u32, Vec<Pick>)>>,
}

/// A holder's answer to a [`TaskProbe`].
#[derive(Serialize, Deserialize)]
pub(super) struct Searched<F> {
    pub findings: F,
    /// What is still to be searched, with the index of its text.
    pub margins: Vec<(u32, Margin)>,
}

pub(super) fn encode(value: &impl Serialize) -> Vec<u8> {
    codec::encode(VERSION, value)
}

pub(super) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    codec::decode(VERSION, bytes, bytes.len()).ok()
}

pub(super) fn invalid() -> Error {
    ErrorKind::Invalid.error("a probe or a word table cannot be read", "ask again")
}

/// Returns the findings of a probe for these runs.
pub fn answer(
    mode: Mode,
    probe: &[u8],
    runs: &[Run],
    holder: &mut dyn Holder,
    budget: &dyn Budget,
) -> Result<Vec<u8>, Error> {
    let probe = match decode(probe).ok_or_else(invalid)? {
        Probe::Lookup(lookup) => return Ok(encode(&lookup.answer(mode, runs, holder, budget)?)),
        Probe::Task(probe) => probe,
    };
    let answer = match probe.kind {
        Kind::Lists => TaskProbe::answer::<Lists>,
        Kind::Tally => TaskProbe::answer::<Tally>,
        Kind::Spread => TaskProbe::answer::<Spread>,
        Kind::Ranges => TaskProbe::answer::<Ranges>,
        Kind::Sums => TaskProbe::answer::<Sums>,
        Kind::Lines => TaskProbe::answer::<Lines>,
        Kind::Windows => TaskProbe::answer::<Windows>,
        Kind::Phrases => TaskProbe::answer::<Phrases>,
    };
    answer(&probe, mode, runs, holder, budget)
}

impl TaskProbe {
    fn answer<T: Task>(
        &self,
        mode: Mode,
        runs: &[Run],
        holder: &mut dyn Holder,
        budget: &dyn Budget,
    ) -> Result<Vec<u8>, Error> {
        let task: T = decode(&self.task).filter(|_| self.length > 0).ok_or_else(invalid)?;
        let work = Work::new(&task, mode, self.length, budget)?;
        let needed = NeededWords::of(&work.queries);

        let mut searched = Searched { findings: task.begin(), margins: Vec::new() };
        for (at, run) in runs.iter().enumerate() {
            if let Some(rows) = &self.rows {
                let (_, picks) = rows.iter().find(|(group, _)| *group == run.number).ok_or_else(invalid)?;
                work.visit_rows(&holder.chunk(at, 0)?.ok_or_else(invalid)?, picks, &mut searched.findings)?;
                continue;
            }

            let is_long_text = run.bytes.start == 0 && run.is_last && run.bytes.end > SKIPPED_BYTES_MIN;
            if !is_long_text || !needed.are_missing(mode, holder, at)? {
                search_run(&work, run, &mut |number| holder.chunk(at, number), &mut searched)?;
            }
        }

        task.close(&mut searched.findings)?;
        Ok(encode(&searched))
    }
}

fn search_run<T: Task>(
    work: &Work<'_, T>,
    run: &Run,
    chunk: &mut dyn FnMut(usize) -> Result<Option<Bytes>, Error>,
    searched: &mut Searched<T::Findings>,
) -> Result<(), Error> {
    let pick = Pick { index: run.number, ..Pick::default() };
    let scan = work.scan();
    let mut segmenter = PieceSegmenter::new(&scan.query, scan.span, run.bytes.start);

    let mut last = chunk(0)?.ok_or_else(invalid)?;
    for number in 1.. {
        let Some(next) = chunk(number)? else { break };
        if let Some(segment) = segmenter.push(&last)? {
            work.search_only(pick, &segment, &mut searched.findings)?;
        }
        last = next;
    }

    let (segments, margins) = segmenter.finish(&last, run.is_last)?;
    for segment in &segments {
        work.search_only(pick, segment, &mut searched.findings)?;
    }
    searched.margins.extend(margins.into_iter().map(|margin| (run.number, margin)));
    Ok(())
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
    fn are_missing(&self, mode: Mode, holder: &mut dyn Holder, run: usize) -> Result<bool, Error> {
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
