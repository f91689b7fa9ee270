//! Splits a job into tasks. Every member gets the same tasks from a [`Layout`], so cached partials remain usable under a new leader.
//!
//! Slow jobs have no layout. Their tasks depend only on the sizes of the texts.

mod parts;
mod rows;

pub(crate) use parts::PARTS_BYTES_MAX;

use crate::compute::{CountedRows, Function, List, Part, Plan, pack_key, task_key};
use crate::contract::BlockName;
use crate::state_machine::{BlockRef, Document, Job, JobResult, JobState, State, StateMachine};
use crate::steps;
use base::ids::{DocumentId, Hash, JobId, NodeId};
use base::limits;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Range;
use words::Totals;

/// Enough tasks for a small text to occupy all members. More would add overhead: each task sorts, stores and merges a
/// table of mostly the same words.
const TASKS_OF_A_DOCUMENT: u64 = 16;

/// Bytes beyond this size count triple towards the task size, since large texts keep all members busy anyway.
const SMALL_BYTES: u64 = 128 << 20;

/// A job with more documents than this counts the small ones in packs. Up to here, a task each keeps all members busy.
pub(super) const UNPACKED_MAX: usize = 64;

/// The number of packs to aim for, within the limits on their size.
const PACKS: u64 = 32;
pub(super) const PACK_BYTES_MAX: u64 = 16 << 20;

/// The cost of finding and reading a document, in bytes of text. It also bounds the number of documents in a pack.
pub(super) const DOCUMENT_COST: u64 = 4 << 10;

/// How the leader has fitted a job to the members that there are.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Layout {
    /// A finished count of some of the texts, to which the others are added.
    pub base: Option<JobId>,
    /// For each text of the job.
    pub shapes: Vec<Shape>,
    /// The member that should run each task.
    pub workers: Vec<NodeId>,
    /// Each of these gets a small [part](parts), unless it has a task.
    pub tabs: Vec<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Shape {
    InBase,
    /// A task for each run of this many chunks.
    Runs(u32),
    /// Its only chunk is in the pack of this number.
    Pack(u32),
}

/// The result that a job builds on.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Base {
    pub job: JobId,
    pub result: JobResult,
    /// The position of each of its texts in the new job, and the text's totals.
    pub texts: Vec<(u32, Totals)>,
}

/// The input of a counting task: consecutive blocks of one document, or a *pack* of small documents with one block each.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Slice {
    pub blocks: Vec<BlockRef>,
    /// The document of each block, and the block's index in it.
    pub places: Vec<(DocumentId, u32)>,
    pub is_pack: bool,
    /// Empty unless the blocks are those of a table. Only the task then knows the size of its texts.
    pub rows: Vec<CountedRows>,
    /// Set if it has only these bytes of its blocks, or the rows that begin in them.
    pub part: Option<Range<u64>>,
    /// The tab for which that part was cut.
    pub tab: Option<NodeId>,
    pub bytes: u64,
    /// The task key, which names its receipt.
    pub key: Hash,
}

/// The tasks of a job, group by group in text order. A *group* is a document or a pack; reducers treat both alike.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Cut {
    pub slices: Vec<Slice>,
    /// How many slices belong to each group.
    pub groups: Vec<u32>,
    /// The position of each document in the job, in the order of the groups.
    pub positions: Vec<u32>,
    /// See [`Layout::workers`]. `None` if the job has no layout.
    pub workers: Option<Vec<NodeId>>,
    pub base: Option<Base>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum CutError {
    #[error("document {0} was deleted")]
    NoDocument(DocumentId),
    #[error("the job {0} has more than {max} tasks: count its documents in several jobs", max = limits::JOB_TASKS_MAX)]
    TooMany(JobId),
    #[error("the layout does not fit the job, or its base was deleted")]
    Outdated,
}

/// A cut in progress.
#[derive(Debug, Default)]
pub(crate) struct Draft {
    cut: Cut,
    small: Vec<Small>,
    packs: Vec<Vec<Small>>,
    /// The texts that are in the base, with their positions.
    based: BTreeMap<DocumentId, u32>,
    /// The tables and rows of the job.
    tables: rows::Wanted,
    next: usize,
}

impl Draft {
    /// Adds at most `texts` more documents of the job, and subtracts their number from it. Returns the cut after the last one.
    ///
    /// `task_bytes_max`: the size that tasks of a large document reach.
    pub fn advance(
        &mut self,
        machine: &StateMachine,
        job: &Job,
        layout: Option<&Layout>,
        task_bytes_max: u64,
        texts: &mut usize,
    ) -> Result<Option<Cut>, CutError> {
        let state = machine.state();
        let task_bytes_max = task_bytes_max.min(Plan(job.kind).task_bytes_max());
        let packs = job.documents.len() > UNPACKED_MAX;
        let pack_bytes_max = task_bytes_max.min(PACK_BYTES_MAX);

        while let Some(id) = job.documents.get(self.next) {
            let Some(left) = texts.checked_sub(1) else { return Ok(None) };
            *texts = left;
            steps::step();
            let document = machine.text_or_table(*id).ok_or(CutError::NoDocument(*id))?;
            let position = self.next as u32;
            let shape =
                layout.map(|layout| layout.shapes.get(self.next).ok_or(CutError::Outdated)).transpose()?;
            self.next += 1;

            match (shape, document.blocks.as_slice()) {
                _ if document.is_table() && shape != Some(&Shape::InBase) => {
                    self.tables.add(machine, document.id, *id, position)
                }
                (None, &[block]) if packs && document.bytes <= pack_bytes_max / 4 => {
                    self.small.push(Small { position, id: *id, block })
                }
                (None, _) => self.cut.add_text(job, position, document, equal_runs(document, task_bytes_max)),
                (Some(Shape::InBase), _) => _ = self.based.insert(*id, position),
                (Some(&Shape::Runs(chunks)), _) => {
                    self.cut.add_text(job, position, document, runs_of(document, chunks))
                }
                (Some(&Shape::Pack(number)), &[block]) if (number as usize) < job.documents.len() => {
                    self.packs.resize_with(self.packs.len().max(number as usize + 1), Vec::new);
                    self.packs[number as usize].push(Small { position, id: *id, block });
                }
                (Some(Shape::Pack(_)), _) => return Err(CutError::Outdated),
            }
        }

        pack(&self.small, job, pack_bytes_max, &mut self.cut);
        if let Some(layout) = layout {
            for texts in self.packs.iter().filter(|texts| !texts.is_empty()) {
                self.cut.add_pack(job, texts);
            }
            self.cut.workers = Some(layout.workers.clone());
            if !self.based.is_empty() {
                self.cut.base = Some(self.base(state, job, layout).ok_or(CutError::Outdated)?);
            }
        }
        self.tables.cut(machine, job, pack_bytes_max, &mut self.cut);
        self.cut.add_parts(job, layout.map_or(&[], |layout| &layout.tabs));
        if self.cut.slices.len() > limits::JOB_TASKS_MAX {
            return Err(CutError::TooMany(job.id));
        }
        Ok(Some(std::mem::take(&mut self.cut)))
    }

    /// The id of a forgotten job may be used again, so this checks that the base is still the same count.
    fn base(&self, state: &State, job: &Job, layout: &Layout) -> Option<Base> {
        let base =
            state.jobs.get(&layout.base?).filter(|base| base.is_whole() && Base::is_trusted(state, base))?;
        let JobState::Done(result) = &base.state else { return None };
        let mut texts = Vec::new();
        for (id, totals) in base.totals() {
            texts.push((*self.based.get(&id)?, *totals));
        }
        let is_same =
            (base.kind, base.options.mode) == (job.kind, job.options.mode) && texts.len() == self.based.len();
        is_same.then(|| Base { job: base.id, result: (**result).clone(), texts })
    }
}

impl Cut {
    fn add_text(&mut self, job: &Job, position: u32, document: &Document, runs: Vec<Range<usize>>) {
        self.groups.push(runs.len() as u32);
        self.positions.push(position);
        for run in runs {
            let blocks = document.blocks[run.clone()].to_vec();
            let places = run.map(|index| (document.id, index as u32)).collect();
            self.slices.push(Slice::of(job, blocks, places, false));
        }
    }

    fn add_pack(&mut self, job: &Job, texts: &[Small]) {
        let blocks: Vec<BlockRef> = texts.iter().map(|text| text.block).collect();
        let places = texts.iter().map(|text| (text.id, 0)).collect();
        self.slices.push(Slice::of(job, blocks, places, true));
        self.groups.push(1);
        self.positions.extend(texts.iter().map(|text| text.position));
    }
}

pub(super) fn bytes_of(blocks: &[BlockRef]) -> u64 {
    blocks.iter().map(|block| u64::from(block.bytes)).sum()
}

/// Divides a text into runs of this many chunks. The last may be shorter.
pub(super) fn runs_of(document: &Document, chunks: u32) -> Vec<Range<usize>> {
    let all = document.blocks.len();
    let chunks = (chunks as usize).clamp(1, limits::RUN_CHUNKS_MAX);
    (0..all).step_by(chunks).map(|first| first..all.min(first + chunks)).collect()
}

/// Cuts a job in one step.
#[cfg(test)]
pub(crate) fn cut(state: &State, job: &Job, task_bytes_max: u64) -> Result<Cut, CutError> {
    let machine = StateMachine::restore(&state.encode()).expect("it was just encoded");
    let cut = Draft::default().advance(&machine, job, None, task_bytes_max, &mut job.documents.len())?;
    Ok(cut.expect("it had all documents"))
}

/// A document that goes into a pack.
#[derive(Debug)]
struct Small {
    position: u32,
    id: DocumentId,
    block: BlockRef,
}

/// The documents' ids decide where a pack ends, as in content-defined chunking. One more document then changes one pack, and
/// the cached partials of the others remain usable.
fn pack(small: &[Small], job: &Job, bytes_max: u64, cut: &mut Cut) {
    let cost = |text: &Small| u64::from(text.block.bytes) + DOCUMENT_COST;
    let wanted = (small.iter().map(cost).sum::<u64>() / PACKS).next_power_of_two().min(bytes_max / 2).max(1);
    let mut filled = 0;
    let packs = small.chunk_by(|text, next| {
        filled += cost(text);
        let chance =
            text.id.as_bytes().iter().fold(0, |chance, byte| (chance * 257 + u64::from(*byte)) % wanted);
        let is_full = filled + cost(next) > bytes_max || filled >= wanted / 4 && chance < cost(text);
        filled = if is_full { 0 } else { filled };
        !is_full
    });
    for texts in packs {
        cut.add_pack(job, texts);
    }
}

fn equal_runs(document: &Document, task_bytes_max: u64) -> Vec<Range<usize>> {
    let smallest = task_bytes_max.min(limits::CHUNK_BYTES as u64);
    let beyond = document.bytes.saturating_sub(SMALL_BYTES);
    let wanted = (document.bytes + 2 * beyond).div_ceil(TASKS_OF_A_DOCUMENT).clamp(smallest, task_bytes_max);
    let tasks = document.bytes.div_ceil(wanted).max(1);
    // Make the tasks as equal as whole chunks allow, so that they finish together.
    let mut bytes_before = 0;
    let task_of = |block: &BlockRef| {
        let middle = bytes_before + u128::from(block.bytes) / 2;
        bytes_before += u128::from(block.bytes);
        middle * u128::from(tasks) / u128::from(document.bytes.max(1))
    };
    let task_of_each: Vec<u128> = document.blocks.iter().map(task_of).collect();

    let mut runs = Vec::new();
    let mut first = 0;
    for same in task_of_each.chunk_by(|task, next| task == next) {
        runs.push(first..first + same.len());
        first += same.len();
    }
    runs
}

impl Slice {
    fn empty() -> Slice {
        Slice {
            blocks: Vec::new(),
            places: Vec::new(),
            is_pack: false,
            rows: Vec::new(),
            part: None,
            tab: None,
            bytes: 0,
            key: Hash::from_bytes([0; 32]),
        }
    }

    fn of(job: &Job, blocks: Vec<BlockRef>, places: Vec<(DocumentId, u32)>, is_pack: bool) -> Slice {
        let mut slice = Slice { bytes: bytes_of(&blocks), blocks, places, is_pack, ..Slice::empty() };
        slice.set_key(job);
        slice
    }

    fn set_key(&mut self, job: &Job) {
        let hashes = self.blocks.iter().map(|block| &block.hash);
        self.key = match self.list() {
            Some(list) => list.key(task_key(job.kind, job.options.mode, hashes)),
            None if self.is_pack => pack_key(job.kind, job.options.mode, hashes),
            None => task_key(job.kind, job.options.mode, hashes),
        };
    }

    pub fn function(&self, job: &Job) -> Function {
        let (kind, mode, key) = (job.kind, job.options.mode, self.key);
        if self.is_pack || self.part.is_some() || !self.rows.is_empty() {
            Function::CountPack { kind, mode, key }
        } else {
            Function::count(kind, mode, key)
        }
    }

    pub fn part(&self) -> Option<Part> {
        let range = self.part.clone()?;
        Some(if self.rows.is_empty() { Part::Bytes(range) } else { Part::Rows(self.rows.clone(), range) })
    }

    /// The first input, if it counts only some of what its blocks have.
    pub fn list(&self) -> Option<List> {
        match self.part() {
            Some(part) => Some(List::of_part(&part)),
            None => (!self.rows.is_empty()).then(|| List::of_rows(&self.rows)),
        }
    }

    pub fn inputs(&self) -> Vec<BlockName> {
        self.blocks.iter().map(BlockName::of_ref).collect()
    }

    pub fn receipt(&self) -> BlockName {
        BlockName::Receipt(self.key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state_machine::{JobKind, JobOptions, JobState, StateMachine};
    use base::time::Time;
    use words::Mode;

    const KIB: u32 = 1 << 10;
    const MIB: u64 = 1 << 20;

    fn document(n: u8, blocks: &[u32]) -> Document {
        let blocks: Vec<BlockRef> = (blocks.iter().enumerate())
            .map(|(i, &bytes)| BlockRef { hash: Hash::of(&[n, i as u8, (i >> 8) as u8]), bytes })
            .collect();
        Document {
            id: DocumentId::from_bytes([n; 10]),
            name: String::new(),
            bytes: blocks.iter().map(|block| u64::from(block.bytes)).sum(),
            blocks,
            added_at: Time::ZERO,
            expires_at: None,
            origin: None,
            by: None,
            body: crate::state_machine::Body::Text,
        }
    }

    /// Also checks that a cut in pages is the same.
    fn cut_of(documents: Vec<Document>, task_bytes_max: u64) -> Cut {
        let mut state = StateMachine::empty().state().clone();
        let job = Job {
            left_out: Default::default(),
            id: JobId::from_bytes([1; 10]),
            documents: documents.iter().map(|document| document.id).collect(),
            options: JobOptions { mode: Mode::Unicode, top: 1, verify: 1 },
            submitted_at: Time::ZERO,
            state: JobState::Running,
            kind: JobKind::Words,
            by: None,
        };
        state.documents.extend(documents.into_iter().map(|document| (document.id, document)));
        let (whole, mut draft) = (cut(&state, &job, task_bytes_max).unwrap(), Draft::default());
        let machine = StateMachine::restore(&state.encode()).unwrap();
        let page = |_| draft.advance(&machine, &job, None, task_bytes_max, &mut 1).unwrap();
        let mut pages = job.documents.iter().map(page);
        assert_eq!(pages.find_map(|cut| cut).as_ref(), Some(&whole));
        whole
    }

    #[test]
    fn tasks_grow_with_the_document_up_to_their_limit() {
        let blocks_per_task = |blocks: &[u32]| -> Vec<usize> {
            cut_of(vec![document(1, blocks)], 8 * MIB).slices.iter().map(|slice| slice.blocks.len()).collect()
        };
        assert_eq!(blocks_per_task(&[]), [0usize; 0]);
        assert_eq!(blocks_per_task(&[10]), [1]);
        assert_eq!(blocks_per_task(&[1025 * KIB; 10]), [1; 10]);
        assert_eq!(blocks_per_task(&[1025 * KIB; 64]), [4; 16]);
        assert_eq!(blocks_per_task(&[1023 * KIB; 2000]), [8; 250]);
        assert_eq!(blocks_per_task(&[100 * KIB; 20]), [10, 10], "small blocks share a task");
        let large = cut_of(vec![document(1, &[1025 * KIB; 400])], limits::TASK_BYTES);
        let blocks: Vec<usize> = large.slices.iter().map(|slice| slice.blocks.len()).collect();
        assert_eq!(blocks, [44, 45, 44, 45, 44, 45, 44, 45, 44], "a large text in larger tasks, all alike");
    }

    #[test]
    fn every_block_is_in_one_task_and_tasks_end_with_their_document() {
        let cut = cut_of(vec![document(1, &[500, 600, 700]), document(2, &[]), document(3, &[9])], 1000);
        assert_eq!(cut.groups, [2, 0, 1]);
        let spans: Vec<(u32, usize, u64)> =
            cut.slices.iter().map(|slice| (slice.places[0].1, slice.blocks.len(), slice.bytes)).collect();
        assert_eq!(spans, [(0, 2, 1100), (2, 1, 700), (0, 1, 9)]);
        let keys: std::collections::BTreeSet<Hash> = cut.slices.iter().map(|slice| slice.key).collect();
        assert_eq!(keys.len(), 3);
    }

    #[test]
    fn small_documents_among_large_ones_keep_their_positions() {
        let blocks = |n: u8| if n % 50 == 7 { vec![1000 * KIB; 2] } else { vec![KIB] };
        let cut = cut_of((0..200).map(|n| document(n, &blocks(n))).collect(), 8 * MIB);
        let large = [7, 57, 107, 157];
        let expected = large.into_iter().chain((0..200).filter(|position| !large.contains(position)));
        assert_eq!(cut.positions, expected.collect::<Vec<u32>>());
        assert!(cut.slices.len() < 50, "{} tasks", cut.slices.len());
    }

    #[test]
    fn a_job_of_a_missing_document_is_refused() {
        let job = Job {
            left_out: Default::default(),
            id: JobId::from_bytes([1; 10]),
            documents: vec![DocumentId::from_bytes([9; 10])],
            options: JobOptions { mode: Mode::Ascii, top: 1, verify: 1 },
            submitted_at: Time::ZERO,
            state: JobState::Running,
            kind: JobKind::Words,
            by: None,
        };
        assert_eq!(cut(StateMachine::empty().state(), &job, 1), Err(CutError::NoDocument(job.documents[0])));
    }
}
