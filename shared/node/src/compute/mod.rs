//! The map and reduce tasks of a job. They are pure functions: the same inputs and options give the same bytes on every
//! member, so results can be cached, recomputed and compared.

#[cfg(any(test, feature = "mutations"))]
pub mod faulty;
mod partials;
mod plan;
mod reduce;
#[cfg(test)]
mod tests;

use crate::block::{BlockError, BlockName, BlockRef};
use crate::state_machine::{JobKind, JobOptions};
use base::ids::Hash;
use base::limits;
use base::time::Time;
use bytes::{BufMut, Bytes, BytesMut};
pub(crate) use plan::Plan;
use serde::{Deserialize, Serialize};
use words::{CountError, ENCODING_VERSION, Mode, Summary, Totals, UNICODE_VERSION, WordRange};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Function {
    /// Inputs: consecutive blocks of one document. Output: their partial, and a receipt under `BlockName::Receipt(key)`.
    Count { mode: Mode, key: Hash },
    /// Inputs: the partials of all tasks, document by document in text order; `documents[i]` says how many belong to
    /// document `i`. Output: the words of this range as a part of the table in blocks, and their summary.
    Reduce { options: JobOptions, documents: Vec<u32>, range: WordRange },
    /// `Count` for other job kinds, such as n-grams.
    CountOf { kind: JobKind, mode: Mode, key: Hash },
    /// `Reduce` for other job kinds.
    ReduceOf { kind: JobKind, options: JobOptions, documents: Vec<u32>, range: WordRange },
}

impl Function {
    pub fn count(kind: JobKind, mode: Mode, key: Hash) -> Function {
        match kind {
            JobKind::Words => Function::Count { mode, key },
            kind => Function::CountOf { kind, mode, key },
        }
    }

    pub fn reduce(kind: JobKind, options: JobOptions, documents: Vec<u32>, range: WordRange) -> Function {
        match kind {
            JobKind::Words => Function::Reduce { options, documents, range },
            kind => Function::ReduceOf { kind, options, documents, range },
        }
    }

    /// The task key of a counting task; `None` for a reduce task.
    pub fn key(&self) -> Option<Hash> {
        match self {
            Function::Count { key, .. } | Function::CountOf { key, .. } => Some(*key),
            Function::Reduce { .. } | Function::ReduceOf { .. } => None,
        }
    }

    pub fn mode(&self) -> Mode {
        match self {
            Function::Count { mode, .. } | Function::CountOf { mode, .. } => *mode,
            Function::Reduce { options, .. } | Function::ReduceOf { options, .. } => options.mode,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TaskOutput {
    /// `digest` is the hash of the partial, which names it; `micros` is the time that counting took on one thread.
    Counted {
        digest: Hash,
        partial_bytes: u64,
        input_bytes: u64,
        micros: u64,
        /// Candidate split points for the reduce ranges, evenly spaced over this partial.
        landmarks: Vec<Landmark>,
    },
    Reduced(Box<Reduced>),
}

/// One reduced range of a table. Only the first range reports the text's bytes and lines.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Reduced {
    pub summary: Summary,
    /// The range's totals for each document of the job.
    pub documents: Vec<Totals>,
    pub table: Vec<BlockRef>,
}

/// A restart point: a word at which a reader can start decoding a partial's table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Landmark {
    pub word: Vec<u8>,
    /// The offset of its entry in the table.
    pub offset: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum ComputeError {
    /// An input is not in the store, or was damaged and dropped.
    #[error("an input of the task is missing: {0:?}")]
    InputMissing(BlockName),
    /// A deterministic failure: retrying on another member would not help.
    #[error("{0}")]
    Impossible(String),
    #[error("{0}")]
    Unable(String),
    /// There is no disk space for the output.
    #[error("{}", BlockError::Full)]
    Full,
}

impl From<BlockError> for ComputeError {
    fn from(error: BlockError) -> ComputeError {
        match error {
            BlockError::Full => ComputeError::Full,
            other => ComputeError::Unable(other.to_string()),
        }
    }
}

/// The block store as seen by a running task.
pub trait Blocks {
    /// Reads and verifies a block. A damaged block counts as missing.
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError>;
    /// Streams a block to `take`. It is verified only at the end: on an error, discard everything derived from it.
    fn stream(&mut self, name: BlockName, take: &mut dyn FnMut(&[u8])) -> Result<(), ComputeError> {
        self.read(name).map(|bytes| take(&bytes))
    }
    /// Reads up to `bytes_max` bytes at `offset`, without verifying them.
    fn read_part(&mut self, name: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, ComputeError>;
    fn write(&mut self, name: BlockName, bytes: Bytes) -> Result<(), ComputeError>;
    /// Writes a task's final blocks, in order. They may share one sync, which may overlap with the next task.
    fn write_last(&mut self, blocks: Vec<(BlockName, Bytes)>) -> Result<(), ComputeError> {
        blocks.into_iter().try_for_each(|(name, bytes)| self.write(name, bytes))
    }
}

/// The cache key of a counting task: a hash of its input blocks and counting rules.
pub fn task_key<'a>(kind: JobKind, mode: Mode, blocks: impl IntoIterator<Item = &'a Hash>) -> Hash {
    let mut hasher = blake3::Hasher::new_derive_key("wordraft 2025 counting task");
    hasher.update(&[ENCODING_VERSION]);
    hasher.update(mode.as_str().as_bytes());
    hasher.update(&UNICODE_VERSION.to_bytes());
    if mode.is_words() {
        // The dictionaries are versioned separately.
        hasher.update(mode.recipe().as_bytes());
    }
    hasher.update(&Plan(kind).key_tag());
    for block in blocks {
        hasher.update(block.as_bytes());
    }
    Hash::from_bytes(*hasher.finalize().as_bytes())
}

/// Runs a task to completion. This blocks, so call it from the pool, never from the node's thread.
///
/// A cached partial is returned with 0 `micros`. `clock` only measures the `micros` of [`TaskOutput::Counted`]; a driver
/// without a clock can pass a constant.
pub fn run(
    function: &Function,
    inputs: &[BlockName],
    blocks: &mut dyn Blocks,
    clock: &dyn Fn() -> Time,
) -> Result<TaskOutput, ComputeError> {
    let mut count = |kind, mode, key| {
        check_key(kind, mode, key, inputs)?;
        match counted_before(key, blocks) {
            Some(output) => Ok(output),
            None => count_blocks(kind, mode, key, inputs, blocks, clock),
        }
    };
    match function {
        Function::Count { mode, key } => count(JobKind::Words, *mode, *key),
        Function::CountOf { kind, mode, key } => count(*kind, *mode, *key),
        Function::Reduce { options, documents, range } => {
            reduce::reduce(JobKind::Words, *options, documents, range, inputs, blocks)
        }
        Function::ReduceOf { kind, options, documents, range } => {
            reduce::reduce(*kind, *options, documents, range, inputs, blocks)
        }
    }
}

/// Rejects a key that does not match the inputs: it would poison the cache.
fn check_key(kind: JobKind, mode: Mode, key: Hash, inputs: &[BlockName]) -> Result<(), ComputeError> {
    let content = |name: &BlockName| match name {
        BlockName::Content(hash) => Some(*hash),
        BlockName::Partial(_) | BlockName::Receipt(_) => None,
    };
    let hashes: Option<Vec<Hash>> = inputs.iter().map(content).collect();
    match hashes {
        Some(hashes) if task_key(kind, mode, &hashes) == key => Ok(()),
        _ => Err(ComputeError::Impossible("the key of a counting task is not that of its inputs".to_owned())),
    }
}

fn counted_before(key: Hash, blocks: &mut dyn Blocks) -> Option<TaskOutput> {
    let receipt = Receipt::open(&blocks.read(BlockName::Receipt(key)).ok()?)?;
    let partial = blocks.read(BlockName::Partial(receipt.partial)).ok()?;
    Some(receipt.output(0, partials::landmarks(&partial)?))
}

/// Records that this member computed a partial itself. A partial fetched from a peer has no receipt: it can be the named
/// input of a reduce task, but is never reported as this member's own result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Receipt {
    partial: Hash,
    partial_bytes: u64,
    input_bytes: u64,
}

/// A digest, the partial's name, and two lengths.
pub const RECEIPT_BYTES: usize = 32 + 32 + 8 + 8;

impl Receipt {
    /// Encodes the receipt with a checksum, since its name is not a hash of its content.
    fn seal(&self) -> Bytes {
        let mut sealed = BytesMut::with_capacity(RECEIPT_BYTES);
        sealed.put_bytes(0, 32);
        sealed.put_slice(self.partial.as_bytes());
        sealed.put_u64_le(self.partial_bytes);
        sealed.put_u64_le(self.input_bytes);
        let digest = Hash::of(&sealed[32..]);
        sealed[..32].copy_from_slice(digest.as_bytes());
        sealed.freeze()
    }

    fn open(sealed: &[u8]) -> Option<Receipt> {
        let (digest, rest) = sealed.split_first_chunk::<32>()?;
        let (partial, lengths) = rest.split_first_chunk::<32>()?;
        let (partial_bytes, input_bytes) = lengths.split_first_chunk::<8>()?;
        let receipt = Receipt {
            partial: Hash::from_bytes(*partial),
            partial_bytes: u64::from_le_bytes(*partial_bytes),
            input_bytes: u64::from_le_bytes(input_bytes.try_into().ok()?),
        };
        (Hash::of(rest).as_bytes() == digest).then_some(receipt)
    }

    fn output(&self, micros: u64, landmarks: Vec<Landmark>) -> TaskOutput {
        let Receipt { partial, partial_bytes, input_bytes } = *self;
        TaskOutput::Counted { digest: partial, partial_bytes, input_bytes, micros, landmarks }
    }
}

fn impossible(error: CountError) -> ComputeError {
    ComputeError::Impossible(error.to_string())
}

fn count_blocks(
    kind: JobKind,
    mode: Mode,
    key: Hash,
    inputs: &[BlockName],
    blocks: &mut dyn Blocks,
    clock: &dyn Fn() -> Time,
) -> Result<TaskOutput, ComputeError> {
    let (mut input_bytes, mut micros) = (0, 0);
    let mut run = Plan(kind).run(mode);
    for &name in inputs {
        let mut counted = Ok(());
        blocks.stream(name, &mut |piece| {
            input_bytes += piece.len() as u64;
            let started = clock();
            if counted.is_ok() {
                counted = run.count(piece);
            }
            micros += clock().since(started).as_micros() as u64;
        })?;
        // Report a counting error only after the block has been verified.
        counted.map_err(impossible)?;
    }
    let started = clock();
    let plan::Counted { table, edges } = run.finish().map_err(impossible)?;
    let (partial, landmarks) = partials::store(&table, edges);
    micros += clock().since(started).as_micros() as u64;
    if partial.len() > limits::PARTIAL_BYTES_MAX {
        return Err(ComputeError::Impossible(format!(
            "a partial count takes {} bytes, more than the limit of {}",
            partial.len(),
            limits::PARTIAL_BYTES_MAX
        )));
    }
    let digest = Hash::of(&partial);
    let receipt = Receipt { partial: digest, partial_bytes: partial.len() as u64, input_bytes };
    let sealed = receipt.seal();
    blocks.write_last(vec![(BlockName::Partial(digest), partial), (BlockName::Receipt(key), sealed)])?;
    Ok(receipt.output(micros.max(1), landmarks))
}
