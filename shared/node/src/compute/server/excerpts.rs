//! A reducer needs only its range of each partial. Their holders send it these *excerpts*, and merge first what they can.

use super::{Output, check_size, decode, encode};
use crate::block::BlockName;
use crate::compute::partials::{PartialReader, Source, Words};
use crate::compute::reduce::{Reducer, split_inputs};
use crate::compute::{Blocks, ComputeError, Function, TaskOutput};
use crate::contract::ComputeTask;
use crate::state_machine::{JobKind, JobOptions};
use base::ids::NodeId;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use words::{HyphenatedWords, Mode, Totals, WordRange};

/// What a reducer wants from one holder.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ExcerptOrder {
    mode: Mode,
    range: WordRange,
    /// The documents of which the holder has all partials, by their number in the job. It merges them.
    documents: Vec<(u32, Vec<BlockName>)>,
    pub partials: Vec<BlockName>,
}

#[derive(Serialize, Deserialize)]
struct Excerpts {
    merged: Bytes,
    documents: Vec<Totals>,
    partials: Vec<Excerpt>,
}

#[derive(Serialize, Deserialize)]
struct Excerpt {
    totals: Totals,
    edges: Vec<u8>,
    pairs: Vec<(Vec<u8>, u64)>,
    entries: Bytes,
}

/// An order, and the holder's answers so far.
#[derive(Clone, Debug)]
pub(crate) struct Fetched {
    pub holder: NodeId,
    pub order: ExcerptOrder,
    pub excerpts: Option<Bytes>,
    /// From [`attest`].
    pub attested: Option<Bytes>,
}

/// The words that each partial has, of those that were asked about.
type Attested = Vec<Vec<Vec<u8>>>;

fn parts_of(function: &Function) -> Option<(JobKind, JobOptions, &[u32], &WordRange)> {
    match function {
        Function::Reduce { options, documents, range } => Some((JobKind::Words, *options, documents, range)),
        Function::ReduceOf { kind, options, documents, range } => Some((*kind, *options, documents, range)),
        _ => None,
    }
}

/// The orders for a reduce task, given the holder of each partial that is not here.
pub(crate) fn orders(task: &ComputeTask, holders: &BTreeMap<BlockName, NodeId>) -> Option<Vec<Fetched>> {
    let (kind, options, documents, range) = parts_of(&task.function)?;
    let (groups, _) = split_inputs(documents, &task.inputs).ok()?;
    let empty = ExcerptOrder {
        mode: options.mode,
        range: range.clone(),
        documents: Vec::new(),
        partials: Vec::new(),
    };
    let mut orders: BTreeMap<NodeId, ExcerptOrder> =
        holders.values().map(|holder| (*holder, empty.clone())).collect();

    for (document, names) in (0..).zip(groups) {
        let first = names.first().and_then(|name| holders.get(name));
        // Texts share few phrases, so merging those twice would save little.
        if let Some(holder) = first
            && kind == JobKind::Words
            && names.iter().all(|name| holders.get(name) == first)
        {
            orders.get_mut(holder)?.documents.push((document, names.to_vec()));
            continue;
        }
        for name in names {
            if let Some(holder) = holders.get(name) {
                orders.get_mut(holder)?.partials.push(*name);
            }
        }
    }
    Some(
        orders
            .into_iter()
            .map(|(holder, order)| Fetched { holder, order, excerpts: None, attested: None })
            .collect(),
    )
}

impl ExcerptOrder {
    pub(super) fn fill(&self, blocks: &mut dyn Blocks) -> Result<Bytes, ComputeError> {
        if self.range.is_behind(&self.range.from) {
            return Err(invalid());
        }
        let mut reducer =
            Reducer::new(JobKind::Words, JobOptions { mode: self.mode, top: 0, verify: 1 }, &self.range);
        for (_, names) in &self.documents {
            let partials: Result<Vec<_>, _> =
                names.iter().map(|name| PartialReader::open(*name, blocks)).collect();
            reducer.add_document(&partials?, blocks)?;
        }
        let mut output = Collected { blocks, bytes: Vec::new() };
        let documents = reducer.merge(&mut output)?.documents;
        let merged = Bytes::from(output.bytes);

        let mut partials = Vec::new();
        let mut bytes = merged.len();
        for name in &self.partials {
            let partial = PartialReader::open(*name, blocks)?;
            let pairs =
                if self.mode.is_words() { pairs_for(&self.range, &partial, blocks)? } else { Vec::new() };
            let entries = partial.entries(&self.range, blocks)?;
            bytes += entries.len() + partial.edges.len();
            check_size(bytes)?;
            partials.push(Excerpt { totals: partial.totals, edges: partial.edges, pairs, entries });
        }
        Ok(encode(&Excerpts { merged, documents, partials }))
    }
}

/// The hyphenated words that may change a count in the range.
fn pairs_for(
    range: &WordRange,
    partial: &PartialReader,
    blocks: &mut dyn Blocks,
) -> Result<Vec<(Vec<u8>, u64)>, ComputeError> {
    let mut pairs = partial.pairs(blocks)?;
    pairs.retain(|(pair, count)| {
        let mut cut = HyphenatedWords::default();
        cut.take(pair, *count);
        range.contains(pair) || cut.wholes().chain(cut.parts()).any(|word| range.contains(word))
    });
    Ok(pairs)
}

pub(super) fn attest(
    partials: &[BlockName],
    words: &[Vec<u8>],
    blocks: &mut dyn Blocks,
) -> Result<Bytes, ComputeError> {
    if !words.is_sorted() {
        return Err(invalid());
    }
    let mut attested = Attested::new();
    for name in partials {
        let mut found = Vec::new();
        let partial = PartialReader::open(*name, blocks)?;
        partial.look_up(
            &mut words.iter().map(Vec::as_slice),
            &mut |word, _| found.push(word.to_vec()),
            blocks,
        )?;
        attested.push(found);
    }
    Ok(encode(&attested))
}

pub(super) fn merge(
    task: &ComputeTask,
    fetched: &[Fetched],
    blocks: &mut dyn Blocks,
) -> Result<Output, ComputeError> {
    let (kind, options, documents, range) = parts_of(&task.function).ok_or_else(invalid)?;
    let (groups, base) = split_inputs(documents, &task.inputs)?;
    let received = Received::of(fetched).ok_or_else(invalid)?;
    let doubtful = RefCell::default();

    let mut reducer = Reducer::new(kind, options, range);
    for (document, names) in (0..).zip(groups) {
        if let Some(totals) = received.documents.get(&document) {
            reducer.totals.push(*totals);
            continue;
        }
        let mut partials = Vec::new();
        for &name in names {
            partials.push(match received.partials.get(&name) {
                Some(remote) => Input::Remote { name, mode: options.mode, remote, doubtful: &doubtful },
                None => Input::Local(PartialReader::open(name, blocks)?, range),
            });
        }
        reducer.add_document(&partials, blocks)?;
    }
    let doubtful = doubtful.into_inner();
    if !doubtful.is_empty() {
        return Ok(Output::Doubtful(doubtful.into_iter().collect()));
    }

    reducer.add_base(base, blocks)?;
    let documents = reducer.totals.len();
    for merged in &received.merged {
        reducer.add_table(merged, &[], blocks)?;
    }
    let mut reduced = reducer.merge(blocks)?;
    // The holders have reported the totals of what they merged.
    reduced.documents.truncate(documents);
    Ok(Output::Task(TaskOutput::Reduced(Box::new(reduced))))
}

/// The answers of all holders.
#[derive(Default)]
struct Received {
    merged: Vec<Bytes>,
    documents: BTreeMap<u32, Totals>,
    partials: BTreeMap<BlockName, Remote>,
}

struct Remote {
    excerpt: Excerpt,
    attested: Option<Vec<Vec<u8>>>,
}

impl Received {
    fn of(fetched: &[Fetched]) -> Option<Received> {
        let mut received = Received::default();
        for Fetched { order, excerpts, attested, .. } in fetched {
            let Excerpts { merged, documents, partials } = decode(excerpts.as_ref()?)?;
            if documents.len() != order.documents.len() || partials.len() != order.partials.len() {
                return None;
            }
            received.merged.push(merged);
            received.documents.extend(order.documents.iter().map(|(number, _)| *number).zip(documents));

            let mut attested = attested.as_ref().and_then(decode::<Attested>).into_iter().flatten();
            for (name, excerpt) in order.partials.iter().zip(partials) {
                received.partials.insert(*name, Remote { excerpt, attested: attested.next() });
            }
        }
        Some(received)
    }
}

enum Input<'a> {
    Local(PartialReader, &'a WordRange),
    Remote { name: BlockName, mode: Mode, remote: &'a Remote, doubtful: &'a RefCell<BTreeSet<Vec<u8>>> },
}

impl Source for Input<'_> {
    fn header(&self) -> (BlockName, Totals, &[u8]) {
        match self {
            Input::Local(partial, _) => partial.header(),
            Input::Remote { name, remote, .. } => (*name, remote.excerpt.totals, &remote.excerpt.edges),
        }
    }

    fn add_hyphenated_words(
        &self,
        cut: &mut HyphenatedWords,
        blocks: &mut dyn Blocks,
    ) -> Result<(), ComputeError> {
        let pairs = match self {
            Input::Local(partial, range) => &pairs_for(range, partial, blocks)?,
            Input::Remote { remote, .. } => &remote.excerpt.pairs,
        };
        for (pair, count) in pairs {
            cut.take(pair, *count);
        }
        Ok(())
    }

    fn find(
        &self,
        cut: &HyphenatedWords,
        found: &mut BTreeSet<Vec<u8>>,
        blocks: &mut dyn Blocks,
    ) -> Result<(), ComputeError> {
        match self {
            Input::Local(partial, _) => partial.find(cut, found, blocks)?,
            Input::Remote { remote: Remote { attested: Some(words), .. }, .. } => {
                found.extend(words.iter().cloned())
            }
            Input::Remote { doubtful, .. } => {
                doubtful
                    .borrow_mut()
                    .extend(cut.wholes().filter(|whole| !found.contains(*whole)).map(<[u8]>::to_vec));
            }
        }
        Ok(())
    }

    fn words(&self, document: u32, range: &WordRange) -> Words {
        match self {
            Input::Local(partial, _) => partial.words(document, range),
            Input::Remote { mode, remote, .. } => Words::of(document, *mode, &remote.excerpt.entries, &[]),
        }
    }
}

/// Keeps what is written in memory.
struct Collected<'a> {
    blocks: &'a mut dyn Blocks,
    bytes: Vec<u8>,
}

impl Blocks for Collected<'_> {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        self.blocks.read(name)
    }

    fn read_part(&mut self, name: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, ComputeError> {
        self.blocks.read_part(name, offset, bytes_max)
    }

    fn write(&mut self, _: BlockName, bytes: Bytes) -> Result<(), ComputeError> {
        self.bytes.extend_from_slice(&bytes);
        check_size(self.bytes.len())
    }
}

fn invalid() -> ComputeError {
    ComputeError::Unable("an excerpt, or the order for it, is invalid".to_owned())
}
