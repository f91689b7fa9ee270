//! The reduce step: a streaming k-way merge of partials into one range of the table, with one segment of each in memory.

use super::partials::{PartialReader, Words};
use super::plan::{Join, Plan};
use super::{Blocks, ComputeError, Reduced, TaskOutput, impossible};
use crate::block::{BlockName, BlockRef};
use crate::state_machine::{JobKind, JobOptions};
use base::ids::Hash;
use base::limits;
use std::collections::{BTreeMap, BTreeSet};
use words::{
    Entry, Merge, Stream, SummaryBuilder, Table, TableWriter, Totals, WordRange, hyphenated_words, is_pair,
};

pub(super) fn reduce(
    kind: JobKind,
    options: JobOptions,
    documents: &[u32],
    range: &WordRange,
    inputs: &[BlockName],
    blocks: &mut dyn Blocks,
) -> Result<TaskOutput, ComputeError> {
    let (mode, plan) = (options.mode, Plan(kind));
    let mut streams = Vec::new();
    let mut totals = Vec::with_capacity(documents.len());
    let mut changes = Dehyphenation::default();
    let mut rest = inputs;
    for (document, &tasks) in (0..).zip(documents) {
        let (names, after) =
            rest.split_at_checked(tasks as usize).ok_or_else(|| uneven(documents, inputs))?;
        rest = after;
        let join = plan.join(mode);
        totals.push(add_document(&mut streams, &mut changes, document, join, range, names, blocks)?);
    }
    if !rest.is_empty() {
        return Err(uneven(documents, inputs));
    }
    let mut merge = Merge::new(streams);
    let mut writer = if range.is_first() { TableWriter::new(mode) } else { TableWriter::in_the_middle(mode) };
    let mut summary = SummaryBuilder::new(options.top as usize);
    let mut table = Vec::new();
    loop {
        let mut last = None;
        let next = merge.next(
            |words: &mut Words| words.advance(range, blocks),
            |words| {
                if changes.have_pairs {
                    return changes.visit(words.document, words.count());
                }
                let document = &mut totals[words.document as usize];
                document.total = document.total.saturating_add(words.count());
                document.unique += u64::from(last.replace(words.document) != Some(words.document));
            },
        );
        let Some((word, mut count)) = next? else { break };
        if changes.have_pairs {
            count = changes.count(word, &mut totals);
            if count == 0 {
                continue;
            }
        }
        let offset = writer.push(word, count);
        summary.add(Entry { word, count, offset });
        while writer.ready_bytes() >= limits::TABLE_BLOCK_BYTES {
            table.push(store(writer.take_block(limits::TABLE_BLOCK_BYTES), blocks)?);
        }
    }
    let mut text = Totals::default();
    totals.iter().for_each(|document| text += *document);
    let whole = writer.totals(text.bytes, text.lines);
    let mut last = writer.take_block(usize::MAX);
    if *range == WordRange::default() {
        last.extend(whole.end_of_table());
    }
    for block in last.chunks(limits::TABLE_BLOCK_BYTES) {
        table.push(store(block.to_vec(), blocks)?);
    }
    let reduced = Reduced { summary: summary.finish(whole), documents: totals, table };
    Ok(TaskOutput::Reduced(Box::new(reduced)))
}

/// Corrections to the counts for words that were hyphenated at a line end.
#[derive(Default)]
struct Dehyphenation {
    have_pairs: bool,
    /// For each word, the change of its count per document.
    of_words: BTreeMap<Vec<u8>, Vec<(u32, i64)>>,
    /// The current word's count per document.
    visited: Vec<(u32, u64)>,
}

impl Dehyphenation {
    /// Finds a document's corrections. Each reducer repeats this over all partials, as such words are rare.
    fn add(
        &mut self,
        document: u32,
        partials: &[PartialReader],
        boundaries: &Table,
        blocks: &mut dyn Blocks,
    ) -> Result<(), ComputeError> {
        let mut cut = hyphenated_words(boundaries);
        partials.iter().try_for_each(|partial| partial.add_hyphenated_words(&mut cut, blocks))?;
        if cut.is_empty() {
            return Ok(());
        }
        self.have_pairs = true;
        let mut attested = BTreeSet::new();
        for partial in partials {
            partial.find(cut.wholes(), &mut attested, blocks)?;
        }
        let (wholes, mut entries): (Vec<&[u8]>, _) = (cut.wholes().collect(), boundaries.entries());
        while let Some(entry) = entries.next_entry() {
            if wholes.binary_search(&entry.word).is_ok() {
                attested.insert(entry.word.to_vec());
            }
        }
        for (word, change) in cut.changes(&attested) {
            self.of_words.entry(word).or_default().push((document, change));
        }
        Ok(())
    }

    /// Relies on the streams of a document being consecutive.
    fn visit(&mut self, document: u32, count: u64) {
        match self.visited.last_mut().filter(|(last, _)| *last == document) {
            Some((_, sum)) => *sum = sum.saturating_add(count),
            None => self.visited.push((document, count)),
        }
    }

    /// Returns the current word's corrected count, and adds it to the documents' totals.
    fn count(&mut self, word: &[u8], totals: &mut [Totals]) -> u64 {
        let changes = self.of_words.get(word).map_or(&[][..], Vec::as_slice);
        let mut all = 0u64;
        for (document, count) in self.visited.drain(..).filter(|_| !is_pair(word)) {
            let change =
                changes.iter().find(|(changed, _)| *changed == document).map_or(0, |(_, change)| *change);
            let count = count.saturating_add_signed(change);
            let document = &mut totals[document as usize];
            document.total = document.total.saturating_add(count);
            document.unique += u64::from(count > 0);
            all = all.saturating_add(count);
        }
        all
    }
}

/// Adds a stream for each of a document's partials, and one for the words that span their boundaries. Returns the
/// document's bytes and lines for the first range, and zero for the others.
fn add_document(
    streams: &mut Vec<Words>,
    changes: &mut Dehyphenation,
    document: u32,
    mut join: Box<dyn Join>,
    range: &WordRange,
    names: &[BlockName],
    blocks: &mut dyn Blocks,
) -> Result<Totals, ComputeError> {
    let mut add = |mut words: Words, blocks: &mut dyn Blocks| {
        if words.begin(range, blocks)? {
            streams.push(words);
        }
        Ok::<(), ComputeError>(())
    };
    let mut text = Totals::default();
    let mut partials = Vec::new();
    for &name in names {
        if !matches!(name, BlockName::Partial(_)) {
            return Err(ComputeError::Impossible("what is put together has to be partials".to_owned()));
        }
        let (partial, totals, edges) = PartialReader::open(name, blocks)?;
        text += totals;
        // Invalid edges make it a missing input.
        join.add(&edges).ok_or(ComputeError::InputMissing(name))?.map_err(impossible)?;
        partials.push(partial.clone());
        add(partial.words(document, range), blocks)?;
    }
    let boundaries = join.finish().map_err(impossible)?;
    if boundaries.mode().is_words() {
        changes.add(document, &partials, &boundaries, blocks)?;
    }
    text += boundaries.totals();
    add(Words::of(document, &boundaries), blocks)?;
    let (bytes, lines) = if range.is_first() { (text.bytes, text.lines) } else { (0, 0) };
    Ok(Totals { bytes, lines, ..Totals::default() })
}

fn store(block: Vec<u8>, blocks: &mut dyn Blocks) -> Result<BlockRef, ComputeError> {
    let reference = BlockRef { hash: Hash::of(&block), bytes: block.len() as u32 };
    blocks.write(BlockName::of_ref(&reference), block.into())?;
    Ok(reference)
}

fn uneven(documents: &[u32], inputs: &[BlockName]) -> ComputeError {
    ComputeError::Impossible(format!(
        "{} inputs do not make up documents of {documents:?} tasks",
        inputs.len()
    ))
}
