//! The reduce step: a streaming k-way merge of partials into one range of the table, with one segment of each in memory.

use super::partials::{PartialReader, Source, Words};
use super::plan::Plan;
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
    let (groups, base) = split_inputs(documents, inputs)?;
    let mut reducer = Reducer::new(kind, options, range);
    for names in groups {
        let mut partials = Vec::new();
        for &name in names {
            partials.push(PartialReader::open(name, blocks)?);
        }
        reducer.add_document(&partials, blocks)?;
    }
    reducer.add_base(base, blocks)?;
    Ok(TaskOutput::Reduced(Box::new(reducer.merge(blocks)?)))
}

/// Returns the partials of each document, and the blocks of an earlier result.
pub(super) fn split_inputs<'a>(
    documents: &[u32],
    inputs: &'a [BlockName],
) -> Result<(Vec<&'a [BlockName]>, &'a [BlockName]), ComputeError> {
    let mut groups = Vec::new();
    let mut rest = inputs;
    for &tasks in documents {
        let names = rest.split_off(..tasks as usize).ok_or_else(|| uneven(documents, inputs))?;
        if !names.iter().all(|name| matches!(name, BlockName::Partial(_))) {
            return Err(ComputeError::Impossible("what is put together has to be partials".to_owned()));
        }
        groups.push(names);
    }
    if !rest.iter().all(|name| matches!(name, BlockName::Content(_))) {
        return Err(uneven(documents, inputs));
    }
    Ok((groups, rest))
}

/// The inputs of a merge, document by document.
pub(super) struct Reducer<'a> {
    plan: Plan,
    options: JobOptions,
    range: &'a WordRange,
    streams: Vec<Words>,
    /// For each document. Only the first range has its bytes and lines.
    pub totals: Vec<Totals>,
    changes: Dehyphenation,
    /// The document that stands for an earlier result.
    base: Option<u32>,
}

impl<'a> Reducer<'a> {
    pub fn new(kind: JobKind, options: JobOptions, range: &'a WordRange) -> Reducer<'a> {
        Reducer {
            plan: Plan(kind),
            options,
            range,
            streams: Vec::new(),
            totals: Vec::new(),
            changes: Dehyphenation::default(),
            base: None,
        }
    }

    /// Adds a stream for each of a document's partials, and one for the words that span their boundaries.
    pub fn add_document(
        &mut self,
        partials: &[impl Source],
        blocks: &mut dyn Blocks,
    ) -> Result<(), ComputeError> {
        let document = self.totals.len() as u32;
        let mut join = self.plan.join(self.options.mode);
        let mut text = Totals::default();
        for partial in partials {
            let (name, totals, edges) = partial.header();
            text += totals;
            // Invalid edges make it a missing input.
            join.add(edges).ok_or(ComputeError::InputMissing(name))?.map_err(impossible)?;
            self.add_stream(partial.words(document, self.range), blocks)?;
        }

        let boundaries = join.finish().map_err(impossible)?;
        if boundaries.mode().is_words() {
            self.changes.add(document, partials, &boundaries, blocks)?;
        }
        text += boundaries.totals();
        self.add_table(boundaries.as_bytes(), &[], blocks)?;
        if self.range.is_first() {
            self.totals[document as usize] = Totals { total: 0, unique: 0, ..text };
        }
        Ok(())
    }

    /// Adds the blocks of an earlier result that overlap the range, if there are any.
    pub fn add_base(&mut self, names: &[BlockName], blocks: &mut dyn Blocks) -> Result<(), ComputeError> {
        let Some((first, more)) = names.split_first() else { return Ok(()) };
        self.base = Some(self.totals.len() as u32);
        self.add_table(&blocks.read(*first)?, more, blocks)
    }

    /// Ends a document with a table that needs no corrections.
    pub fn add_table(
        &mut self,
        first: &[u8],
        more: &[BlockName],
        blocks: &mut dyn Blocks,
    ) -> Result<(), ComputeError> {
        let words = Words::of(self.totals.len() as u32, self.options.mode, first, more);
        self.totals.push(Totals::default());
        self.add_stream(words, blocks)
    }

    fn add_stream(&mut self, mut words: Words, blocks: &mut dyn Blocks) -> Result<(), ComputeError> {
        if words.begin(self.range, blocks)? {
            self.streams.push(words);
        }
        Ok(())
    }

    /// Writes the range's part of the table.
    pub fn merge(self, blocks: &mut dyn Blocks) -> Result<Reduced, ComputeError> {
        let Reducer { options, range, streams, mut totals, mut changes, base, .. } = self;
        let mut merge = Merge::new(streams);
        let mut writer = if range.is_first() {
            TableWriter::new(options.mode)
        } else {
            TableWriter::in_the_middle(options.mode)
        };
        let mut summary = SummaryBuilder::new(options.top as usize);
        let mut table = Vec::new();
        let mut base_trailer = None;

        loop {
            let mut last = None;
            let advance = |words: &mut Words| {
                let has_more = words.advance(range, blocks)?;
                if !has_more && Some(words.document) == base {
                    base_trailer = words.trailer();
                }
                Ok::<_, ComputeError>(has_more)
            };
            let next = merge.next(advance, |words| {
                if changes.have_pairs {
                    return changes.visit(words.document, words.count());
                }
                let document = &mut totals[words.document as usize];
                document.total = document.total.saturating_add(words.count());
                document.unique += u64::from(last.replace(words.document) != Some(words.document));
            });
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
            // The leader adds the earlier result's bytes and lines to the summary, but cannot change the table.
            text += base_trailer.unwrap_or_default();
            last.extend(writer.totals(text.bytes, text.lines).end_of_table());
        }
        for block in last.chunks(limits::TABLE_BLOCK_BYTES) {
            table.push(store(block.to_vec(), blocks)?);
        }
        Ok(Reduced { summary: summary.finish(whole), documents: totals, table })
    }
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
        partials: &[impl Source],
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
            partial.find(&cut, &mut attested, blocks)?;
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
