//! Splits a job into tasks. The split is deterministic, so cached partials remain usable under a new leader.

use crate::compute::{Function, Plan, pack_key, task_key};
use crate::contract::BlockName;
use crate::program::Level;
use crate::state_machine::{BlockRef, Document, Job, State};
use crate::steps;
use base::ids::{DocumentId, Hash, JobId};
use base::limits;

/// Enough tasks for a small text to occupy all members. More would add overhead: each task sorts, stores and merges a
/// table of mostly the same words.
const TASKS_OF_A_DOCUMENT: u64 = 16;

/// Bytes beyond this size count triple towards the task size, since large texts keep all members busy anyway.
const SMALL_BYTES: u64 = 128 << 20;

/// A job with more documents than this counts the small ones in packs. Up to here, a task each keeps all members busy.
const UNPACKED_MAX: usize = 64;

/// The number of packs to aim for, within the limits on their size.
const PACKS: u64 = 32;
const PACK_BYTES_MAX: u64 = 16 << 20;

/// The cost of finding and reading a document, in bytes of text. It also bounds the number of documents in a pack.
const DOCUMENT_COST: u64 = 4 << 10;

/// The input of a counting task: consecutive blocks of one document, or a *pack* of small documents with one block each.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Slice {
    pub blocks: Vec<BlockRef>,
    /// The document of each block, and the block's index in it.
    pub places: Vec<(DocumentId, u32)>,
    pub is_pack: bool,
    pub bytes: u64,
    /// The task key, which names its receipt.
    pub key: Hash,
}

/// The tasks of a job, group by group in text order. A *group* is a document or a pack; reducers treat both alike.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Cut {
    pub slices: Vec<Slice>,
    /// How many slices belong to each group.
    pub groups: Vec<u32>,
    /// The position of each document in the job, in the order of the groups.
    pub positions: Vec<u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum CutError {
    #[error("document {0} was deleted")]
    NoDocument(DocumentId),
    #[error("the job {0} has more than {max} tasks: count its documents in several jobs", max = limits::JOB_TASKS_MAX)]
    TooMany(JobId),
}

/// A cut in progress.
#[derive(Debug, Default)]
pub(crate) struct Draft {
    cut: Cut,
    small: Vec<Small>,
}

impl Draft {
    /// Adds at most `texts` more documents of the job, and subtracts their number from it. Returns the cut after the last one.
    ///
    /// `task_bytes_max`: the size that tasks of a large document reach.
    pub fn advance(
        &mut self,
        state: &State,
        job: &Job,
        task_bytes_max: u64,
        texts: &mut usize,
    ) -> Result<Option<Cut>, CutError> {
        let Draft { cut, small } = self;
        let task_bytes_max = task_bytes_max.min(Plan(job.kind).task_bytes_max());
        let packs = job.documents.len() > UNPACKED_MAX && state.programs.level() >= Level::RETENTION;
        let pack_bytes_max = task_bytes_max.min(PACK_BYTES_MAX);
        let first = cut.positions.len() + small.len();
        for (position, id) in (first as u32..).zip(&job.documents[first..]) {
            let Some(left) = texts.checked_sub(1) else { return Ok(None) };
            *texts = left;
            steps::step();
            let document = state.documents.get(id).ok_or(CutError::NoDocument(*id))?;
            if let (true, [block]) =
                (packs && document.bytes <= pack_bytes_max / 4, document.blocks.as_slice())
            {
                small.push(Small { position, id: *id, block: *block });
                continue;
            }
            let before = cut.slices.len();
            slice(document, job, task_bytes_max, &mut cut.slices);
            cut.groups.push((cut.slices.len() - before) as u32);
            cut.positions.push(position);
        }
        pack(small, job, pack_bytes_max, cut);
        match cut.slices.len() > limits::JOB_TASKS_MAX {
            true => Err(CutError::TooMany(job.id)),
            false => Ok(Some(std::mem::take(cut))),
        }
    }
}

/// Cuts a job in one step.
#[cfg(test)]
pub(crate) fn cut(state: &State, job: &Job, task_bytes_max: u64) -> Result<Cut, CutError> {
    let cut = Draft::default().advance(state, job, task_bytes_max, &mut job.documents.len())?;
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
        let blocks: Vec<BlockRef> = texts.iter().map(|text| text.block).collect();
        let bytes = blocks.iter().map(|block| u64::from(block.bytes)).sum();
        let key = pack_key(job.kind, job.options.mode, blocks.iter().map(|block| &block.hash));
        let places = texts.iter().map(|text| (text.id, 0)).collect();
        cut.slices.push(Slice { blocks, places, is_pack: true, bytes, key });
        cut.groups.push(1);
        cut.positions.extend(texts.iter().map(|text| text.position));
    }
}

fn slice(document: &Document, job: &Job, task_bytes_max: u64, slices: &mut Vec<Slice>) {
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
    let mut first = 0;
    for same in task_of_each.chunk_by(|task, next| task == next) {
        let blocks = document.blocks[first..first + same.len()].to_vec();
        let bytes = blocks.iter().map(|block| u64::from(block.bytes)).sum();
        let key = task_key(job.kind, job.options.mode, blocks.iter().map(|block| &block.hash));
        let places = (first..first + same.len()).map(|index| (document.id, index as u32)).collect();
        slices.push(Slice { blocks, places, is_pack: false, bytes, key });
        first += same.len();
    }
}

impl Slice {
    pub fn function(&self, job: &Job) -> Function {
        let (kind, mode, key) = (job.kind, job.options.mode, self.key);
        if self.is_pack { Function::CountPack { kind, mode, key } } else { Function::count(kind, mode, key) }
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
    use crate::state_machine::{Command, JobKind, JobOptions, JobState, Stamped, StateMachine};
    use base::ids::NodeId;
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
        }
    }

    /// Also checks that a cut in pages is the same.
    fn cut_of(documents: Vec<Document>, task_bytes_max: u64) -> Cut {
        let (mut machine, command) =
            (StateMachine::default(), Command::RaiseLevel { level: Level::RETENTION });
        machine.apply(Stamped { at: Time::ZERO, by: NodeId::from_bytes([1; 10]), command }, &mut Vec::new());
        let mut state = machine.state().clone();
        let job = Job {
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
        let mut pages =
            job.documents.iter().map(|_| draft.advance(&state, &job, task_bytes_max, &mut 1).unwrap());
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
            id: JobId::from_bytes([1; 10]),
            documents: vec![DocumentId::from_bytes([9; 10])],
            options: JobOptions { mode: Mode::Ascii, top: 1, verify: 1 },
            submitted_at: Time::ZERO,
            state: JobState::Running,
            kind: JobKind::Words,
            by: None,
        };
        assert_eq!(cut(&State::default(), &job, 1), Err(CutError::NoDocument(job.documents[0])));
    }
}
