//! The map and reduce tasks of a job. They are pure functions: the same inputs and options give the same bytes on every
//! member, so results can be cached, recomputed and compared.

#[cfg(any(test, feature = "mutations"))]
pub mod faulty;
mod listed;
mod partials;
mod plan;
mod reduce;
pub mod server;
#[cfg(test)]
mod tests;

use crate::block::{BlockError, BlockName, BlockRef};
use crate::state_machine::migrate::COUNT_AGAIN;
use crate::state_machine::{JobKind, JobOptions};
use base::codec;
use base::ids::Hash;
use base::limits;
use base::time::Time;
use bytes::{BufMut, Bytes, BytesMut};
pub(crate) use listed::{CountedRows, List, Part};
pub(crate) use plan::Plan;
use serde::{Deserialize, Serialize};
use words::{CountError, ENCODING_VERSION, Mode, Summary, Totals, UNICODE_VERSION, WordRange};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Function {
    /// Inputs: consecutive blocks of one document. Output: their partial, and a receipt under `BlockName::Receipt(key)`.
    Count { mode: Mode, key: Hash },
    /// Inputs: the partials of all tasks, document by document in text order; `documents[i]` says how many belong to
    /// document `i`. Blocks of an earlier result's table may follow, which count as one more document.
    /// Output: the words of this range as a part of the table in blocks, and their summary.
    Reduce { options: JobOptions, documents: Vec<u32>, range: WordRange },
    /// `Count` for other job kinds, such as n-grams.
    CountOf { kind: JobKind, mode: Mode, key: Hash },
    /// `Reduce` for other job kinds.
    ReduceOf { kind: JobKind, options: JobOptions, documents: Vec<u32>, range: WordRange },
    /// Inputs: a *pack* of small documents, one block each. Output: one partial for all of them, which a reducer takes for a
    /// single document, and a receipt.
    ///
    /// The documents may be rows of a table. The first input, which is stored like a partial, then lists them, and the
    /// others are the blocks of their groups. If it lists all rows that count, or a part of a text, the output is as for [`Function::Count`].
    CountPack { kind: JobKind, mode: Mode, key: Hash },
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
            Function::Count { key, .. } | Function::CountOf { key, .. } | Function::CountPack { key, .. } => {
                Some(*key)
            }
            Function::Reduce { .. } | Function::ReduceOf { .. } => None,
        }
    }

    pub fn mode(&self) -> Mode {
        match self {
            Function::Count { mode, .. }
            | Function::CountOf { mode, .. }
            | Function::CountPack { mode, .. } => *mode,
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
    /// `Counted` for a pack, with the totals of each of its documents.
    CountedPack {
        digest: Hash,
        partial_bytes: u64,
        input_bytes: u64,
        micros: u64,
        landmarks: Vec<Landmark>,
        documents: Vec<Totals>,
    },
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
    ///
    /// If that fails, a driver has to delete the partial among them. The node never learns its name, and so could not erase it.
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

/// The cache key of a pack. It differs from that of the same blocks as one document.
pub(crate) fn pack_key<'a>(kind: JobKind, mode: Mode, blocks: impl IntoIterator<Item = &'a Hash>) -> Hash {
    Hash::from_bytes(blake3::derive_key("wordraft 2026 pack", task_key(kind, mode, blocks).as_bytes()))
}

/// Refuses a task with the legacy word rules, which a leader of release 0.5.0 may still assign.
fn check_rules(function: &Function) -> Result<(), ComputeError> {
    if function.mode().has_legacy_rules() {
        return Err(ComputeError::Impossible(COUNT_AGAIN.to_owned()));
    }
    Ok(())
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
    check_rules(function)?;
    let mut count = |kind, mode, key| {
        let (subject, texts) = Subject::of(function, inputs);
        check_key(key, texts, |hashes| match subject {
            Subject::Document => task_key(kind, mode, hashes),
            Subject::Pack => pack_key(kind, mode, hashes),
            Subject::Listed { list } => listed::key(task_key(kind, mode, hashes), list),
        })?;
        if let Some(output) = counted_before(key, blocks) {
            return Ok(output);
        }
        let mut stopwatch = Stopwatch { clock, micros: 0 };
        let counted = match subject {
            Subject::Document => count_blocks(Plan(kind), mode, texts, blocks, &mut stopwatch),
            Subject::Pack => count_pack(Plan(kind), mode, texts, blocks, &mut stopwatch),
            Subject::Listed { list } => listed::count(Plan(kind), mode, list, texts, blocks, &mut stopwatch),
        }?;
        store_partial(key, counted, blocks, stopwatch)
    };
    match function {
        Function::Count { mode, key } => count(JobKind::Words, *mode, *key),
        Function::CountOf { kind, mode, key } | Function::CountPack { kind, mode, key } => {
            count(*kind, *mode, *key)
        }
        Function::Reduce { options, documents, range } => {
            reduce::reduce(JobKind::Words, *options, documents, range, inputs, blocks)
        }
        Function::ReduceOf { kind, options, documents, range } => {
            reduce::reduce(*kind, *options, documents, range, inputs, blocks)
        }
    }
}

/// What a counting task counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Subject {
    Document,
    Pack,
    Listed { list: Hash },
}

impl Subject {
    /// Also returns the inputs that hold its texts.
    ///
    /// Rows and parts have no separate [`Function`], because programs match on that type exhaustively. As their list is an input like any
    /// other, a driver needs to know nothing about tables.
    fn of<'a>(function: &Function, inputs: &'a [BlockName]) -> (Subject, &'a [BlockName]) {
        match (function, inputs) {
            (Function::CountPack { .. }, [BlockName::Partial(list), groups @ ..]) => {
                (Subject::Listed { list: *list }, groups)
            }
            (Function::CountPack { .. }, _) => (Subject::Pack, inputs),
            _ => (Subject::Document, inputs),
        }
    }
}

/// Rejects a key that does not match the inputs: it would poison the cache. Returns their hashes.
fn check_key(
    key: Hash,
    inputs: &[BlockName],
    key_of: impl Fn(&[Hash]) -> Hash,
) -> Result<Vec<Hash>, ComputeError> {
    let content = |name: &BlockName| match name {
        BlockName::Content(hash) => Some(*hash),
        BlockName::Partial(_) | BlockName::Receipt(_) => None,
    };
    let hashes: Option<Vec<Hash>> = inputs.iter().map(content).collect();
    match hashes {
        Some(hashes) if key_of(&hashes) == key => Ok(hashes),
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
#[derive(Clone, Debug, PartialEq, Eq)]
struct Receipt {
    partial: Hash,
    partial_bytes: u64,
    input_bytes: u64,
    /// Empty, except for a pack.
    documents: Vec<Totals>,
}

/// A digest, the partial's name, and two lengths.
pub const RECEIPT_BYTES: usize = 32 + 32 + 8 + 8;

/// The size of a receipt. That of a pack ends with the totals of its documents.
pub(crate) fn receipt_bytes(documents: &[Totals]) -> usize {
    RECEIPT_BYTES + if documents.is_empty() { 0 } else { 1 + codec::encoded_bytes(&documents) }
}

impl Receipt {
    /// Encodes the receipt with a checksum, since its name is not a hash of its content.
    fn seal(&self) -> Bytes {
        let mut sealed = BytesMut::with_capacity(RECEIPT_BYTES);
        sealed.put_bytes(0, 32);
        sealed.put_slice(self.partial.as_bytes());
        sealed.put_u64_le(self.partial_bytes);
        sealed.put_u64_le(self.input_bytes);
        if !self.documents.is_empty() {
            sealed.put_slice(&codec::encode(ENCODING_VERSION, &self.documents));
        }
        let digest = Hash::of(&sealed[32..]);
        sealed[..32].copy_from_slice(digest.as_bytes());
        sealed.freeze()
    }

    fn open(sealed: &[u8]) -> Option<Receipt> {
        let (digest, rest) = sealed.split_first_chunk::<32>()?;
        let (partial, lengths) = rest.split_first_chunk::<32>()?;
        let (partial_bytes, lengths) = lengths.split_first_chunk::<8>()?;
        let (input_bytes, documents) = lengths.split_first_chunk::<8>()?;
        let receipt = Receipt {
            partial: Hash::from_bytes(*partial),
            partial_bytes: u64::from_le_bytes(*partial_bytes),
            input_bytes: u64::from_le_bytes(*input_bytes),
            documents: match documents {
                [] => Vec::new(),
                encoded => codec::decode(ENCODING_VERSION, encoded, encoded.len()).ok()?,
            },
        };
        (Hash::of(rest).as_bytes() == digest).then_some(receipt)
    }

    fn output(self, micros: u64, landmarks: Vec<Landmark>) -> TaskOutput {
        let Receipt { partial: digest, partial_bytes, input_bytes, documents } = self;
        match documents.is_empty() {
            true => TaskOutput::Counted { digest, partial_bytes, input_bytes, micros, landmarks },
            false => {
                TaskOutput::CountedPack { digest, partial_bytes, input_bytes, micros, landmarks, documents }
            }
        }
    }
}

fn impossible(error: CountError) -> ComputeError {
    ComputeError::Impossible(error.to_string())
}

/// Adds up the time spent on counting, without that spent on reading.
struct Stopwatch<'a> {
    clock: &'a dyn Fn() -> Time,
    micros: u64,
}

impl Stopwatch<'_> {
    fn time<T>(&mut self, work: impl FnOnce() -> T) -> T {
        let (started, result) = ((self.clock)(), work());
        self.micros += (self.clock)().since(started).as_micros() as u64;
        result
    }
}

/// What a counting task has found.
struct Found {
    partial: plan::Counted,
    input_bytes: u64,
    documents: Vec<Totals>,
}

fn count_blocks(
    plan: Plan,
    mode: Mode,
    inputs: &[BlockName],
    blocks: &mut dyn Blocks,
    stopwatch: &mut Stopwatch<'_>,
) -> Result<Found, ComputeError> {
    let (mut run, mut input_bytes) = (plan.run(mode), 0);
    for &name in inputs {
        let mut counted = Ok(());
        blocks.stream(name, &mut |piece| {
            input_bytes += piece.len() as u64;
            if counted.is_ok() {
                counted = stopwatch.time(|| run.count(piece));
            }
        })?;
        // Report a counting error only after the block has been verified.
        counted.map_err(impossible)?;
    }
    let partial = stopwatch.time(|| run.finish()).map_err(impossible)?;
    Ok(Found { partial, input_bytes, documents: Vec::new() })
}

fn count_pack(
    plan: Plan,
    mode: Mode,
    inputs: &[BlockName],
    blocks: &mut dyn Blocks,
    stopwatch: &mut Stopwatch<'_>,
) -> Result<Found, ComputeError> {
    let (mut pack, mut documents) = (plan.pack(mode), Vec::with_capacity(inputs.len()));
    for &name in inputs {
        let text = blocks.read(name)?;
        documents.push(stopwatch.time(|| pack.add(&text)).map_err(impossible)?);
    }
    close_pack(plan, mode, pack, documents, stopwatch)
}

/// Each document was counted to its end, so the partial has the edges of an empty text.
fn close_pack(
    plan: Plan,
    mode: Mode,
    pack: plan::Pack,
    documents: Vec<Totals>,
    stopwatch: &mut Stopwatch<'_>,
) -> Result<Found, ComputeError> {
    let table = stopwatch.time(|| pack.into_table());
    let (input_bytes, edges) = (table.totals().bytes, plan.run(mode).finish().map_err(impossible)?.edges);
    Ok(Found { partial: plan::Counted { table, edges }, input_bytes, documents })
}

fn store_partial(
    key: Hash,
    Found { partial, input_bytes, documents }: Found,
    blocks: &mut dyn Blocks,
    mut stopwatch: Stopwatch<'_>,
) -> Result<TaskOutput, ComputeError> {
    let (partial, landmarks) = stopwatch.time(|| partials::store(&partial.table, partial.edges));
    let (receipt, written) = with_receipt(key, partial, input_bytes, documents)?;
    blocks.write_last(written)?;
    Ok(receipt.output(stopwatch.micros.max(1), landmarks))
}

/// Returns the receipt for an encoded partial, and the blocks of both.
fn with_receipt(
    key: Hash,
    partial: Bytes,
    input_bytes: u64,
    documents: Vec<Totals>,
) -> Result<(Receipt, Vec<(BlockName, Bytes)>), ComputeError> {
    if partial.len() > limits::PARTIAL_BYTES_MAX {
        return Err(ComputeError::Impossible(format!(
            "a partial count takes {} bytes, more than the limit of {}",
            partial.len(),
            limits::PARTIAL_BYTES_MAX
        )));
    }
    let digest = Hash::of(&partial);
    let receipt = Receipt { partial: digest, partial_bytes: partial.len() as u64, input_bytes, documents };
    let sealed = receipt.seal();
    Ok((receipt, vec![(BlockName::Partial(digest), partial), (BlockName::Receipt(key), sealed)]))
}
