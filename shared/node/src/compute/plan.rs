//! The parts of a job that depend on its kind: words or n-grams.
//!
//! A text is split into tasks. **Running** a task gives a partial: a table, plus the unfinished input at both edges.
//! **Joining** partials counts the items that span their boundaries. Merging the tables is the same for every kind.

use crate::state_machine::JobKind;
use base::limits;
use words::{
    CountError, EdgeMerger, Mode, NgramCounter, NgramEdges, NgramLength, Partial, SINGLE_THREAD, Table,
    ThreadCounter, Totals, WordCounts,
};

/// Not a trait object: its vtable would link the counting code into a tab's node, which only schedules.
pub(crate) struct Plan(pub JobKind);

impl Plan {
    /// The maximum input size of a task.
    pub fn task_bytes_max(&self) -> u64 {
        match self.0 {
            JobKind::Words => limits::TASK_BYTES,
            JobKind::Sequences(_) => limits::NGRAM_TASK_BYTES,
        }
    }

    /// Distinguishes this kind in task keys, so it must never change.
    pub fn key_tag(&self) -> Vec<u8> {
        match self.0 {
            JobKind::Words => Vec::new(),
            JobKind::Sequences(length) => vec![b's', length.get()],
        }
    }

    pub fn run(&self, mode: Mode) -> Box<dyn Run> {
        match self.0 {
            JobKind::Words => Box::new(WordRun::new(mode, limits::COUNTING_BYTES_MAX)),
            JobKind::Sequences(length) => Box::new(NgramRun::new(mode, length)),
        }
    }

    pub fn pack(&self, mode: Mode) -> Pack {
        match self.0 {
            JobKind::Words => Pack::Words(mode, WordCounts::empty(mode)),
            JobKind::Sequences(length) => Pack::Ngrams(NgramRun::new(mode, length).ngrams.into()),
        }
    }

    pub fn join(&self, mode: Mode) -> Box<dyn Join> {
        match self.0 {
            JobKind::Words => Box::new(WordJoin { mode, merger: EdgeMerger::new(mode), partials: 0 }),
            JobKind::Sequences(length) => Box::new(NgramRun::new(mode, length)),
        }
    }
}

/// The counts of several small texts.
pub(crate) enum Pack {
    Words(Mode, WordCounts),
    Ngrams(Box<NgramCounter>),
}

impl Pack {
    /// Adds a complete text, and returns its totals.
    pub fn add(&mut self, text: &[u8]) -> Result<Totals, CountError> {
        match self {
            Pack::Words(mode, all) => {
                let counts = WordCounts::of_text(*mode, text);
                let totals = counts.totals(SINGLE_THREAD);
                all.absorb(counts);
                Ok(totals)
            }
            Pack::Ngrams(ngrams) => ngrams.add_text(text),
        }
    }

    pub fn into_table(self) -> Table {
        match self {
            Pack::Words(_, all) => all.into_table(SINGLE_THREAD),
            Pack::Ngrams(ngrams) => ngrams.finish().0,
        }
    }
}

/// A counting task in progress.
pub(crate) trait Run {
    /// Takes the next piece of the text, cut anywhere.
    fn count(&mut self, piece: &[u8]) -> Result<(), CountError>;

    fn finish(self: Box<Self>) -> Result<Counted, CountError>;
}

/// A partial before it is stored.
pub(crate) struct Counted {
    pub table: Table,
    /// The unfinished input at both ends, encoded for [`Join::add`].
    pub edges: Vec<u8>,
}

/// Counts the items that span the boundaries between a text's partials.
pub(crate) trait Join {
    /// Adds the edges of the next partial. Returns `None` if they are invalid for this kind.
    fn add(&mut self, edges: &[u8]) -> Option<Result<(), CountError>>;

    /// Returns the counts of all boundary items.
    fn finish(self: Box<Self>) -> Result<Table, CountError>;
}

/// Counts words in bounded memory: above `bytes_max`, the counter spills into a much smaller sorted table. Spilling
/// costs time but does not change the partial.
pub(super) struct WordRun {
    mode: Mode,
    bytes_max: usize,
    counter: ThreadCounter,
    merger: EdgeMerger,
    pieces: u64,
    spilled: Vec<Partial>,
}

impl WordRun {
    pub fn new(mode: Mode, bytes_max: usize) -> WordRun {
        let (counter, merger) = (ThreadCounter::new(mode), EdgeMerger::new(mode));
        WordRun { mode, bytes_max, counter, merger, pieces: 0, spilled: Vec::new() }
    }

    fn end(&mut self) {
        let counter = std::mem::replace(&mut self.counter, ThreadCounter::new(self.mode));
        let merger = std::mem::replace(&mut self.merger, EdgeMerger::new(self.mode));
        self.spilled.push(merger.into_partial(vec![counter]));
        self.pieces = 0;
    }

    pub fn into_partial(mut self) -> Result<Partial, CountError> {
        self.end();
        match <[Partial; 1]>::try_from(self.spilled) {
            Ok([only]) => Ok(only),
            Err(runs) => Partial::join_all(self.mode, runs),
        }
    }
}

impl Run for WordRun {
    fn count(&mut self, piece: &[u8]) -> Result<(), CountError> {
        if self.counter.memory_bytes() > self.bytes_max {
            self.end();
        }
        let counted = self.counter.count(piece).and_then(|edges| self.merger.add(self.pieces, edges));
        self.pieces += 1;
        counted
    }

    fn finish(self: Box<Self>) -> Result<Counted, CountError> {
        let partial = self.into_partial()?;
        Ok(Counted { edges: partial.encode_edges(), table: partial.into_table() })
    }
}

struct WordJoin {
    mode: Mode,
    merger: EdgeMerger,
    partials: u64,
}

impl Join for WordJoin {
    fn add(&mut self, edges: &[u8]) -> Option<Result<(), CountError>> {
        match Partial::decode_edges(edges) {
            Ok((mode, edges, [])) if mode == self.mode => {
                self.partials += 1;
                Some(self.merger.add(self.partials - 1, edges))
            }
            _ => None,
        }
    }

    fn finish(self: Box<Self>) -> Result<Table, CountError> {
        Ok(self.merger.finish_part(Vec::new()))
    }
}

struct NgramRun {
    mode: Mode,
    length: NgramLength,
    ngrams: NgramCounter,
}

impl NgramRun {
    fn new(mode: Mode, length: NgramLength) -> NgramRun {
        NgramRun { mode, length, ngrams: NgramCounter::new(mode, length, limits::COUNTING_BYTES_MAX) }
    }
}

impl Run for NgramRun {
    fn count(&mut self, piece: &[u8]) -> Result<(), CountError> {
        self.ngrams.count(piece)
    }

    fn finish(self: Box<Self>) -> Result<Counted, CountError> {
        let (table, edges) = self.ngrams.finish();
        Ok(Counted { table, edges: edges.encode(self.mode) })
    }
}

impl Join for NgramRun {
    fn add(&mut self, edges: &[u8]) -> Option<Result<(), CountError>> {
        let (mode, edges) = NgramEdges::decode(self.length, edges).ok()?;
        (mode == self.mode).then(|| self.ngrams.join(edges))
    }

    fn finish(self: Box<Self>) -> Result<Table, CountError> {
        self.ngrams.close()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::block::BlockName;
    use crate::compute::tests::{Store, cut_text, numbered, with_cut_words};
    use crate::compute::{ComputeError, Function, TaskOutput, run, task_key};
    use crate::state_machine::{JobKind, JobOptions, JobResult};
    use base::time::Time;
    use words::{Summary, WordRange};

    const OPTIONS: JobOptions = JobOptions { mode: Mode::Words, top: 5, verify: 1 };

    fn function_output(
        store: &mut Store,
        function: &Function,
        inputs: &[BlockName],
    ) -> Result<TaskOutput, ComputeError> {
        run(function, inputs, store, &|| Time::ZERO)
    }

    #[test]
    fn texts_counted_in_tasks_and_ranges_give_the_table_of_the_whole() {
        let text = with_cut_words(&numbered(3000));
        let halves = text.split_at(text.len() / 3);
        let texts = [halves.0, "", halves.1, "two words", "one\n"];
        for length in (2..=NgramLength::MAX).filter_map(NgramLength::new) {
            let kind = JobKind::Sequences(length);
            let tables = texts.map(|text| {
                let mut ngrams = NgramCounter::new(Mode::Words, length, usize::MAX);
                ngrams.count(text.as_bytes()).unwrap();
                ngrams.close().unwrap()
            });
            let whole = Table::merge(Mode::Words, &tables);
            let mut store = Store::default();
            let (mut inputs, mut documents, mut places) = (Vec::new(), Vec::new(), Vec::new());
            for text in texts {
                let blocks = cut_text(text.as_bytes(), 50, 60).into_iter().map(|piece| store.put(piece));
                let blocks: Vec<_> = blocks.collect();
                let spilled = inputs.len();
                for blocks in blocks.chunks(30) {
                    let function = Function::count(kind, Mode::Words, task_key(kind, Mode::Words, blocks));
                    let names: Vec<BlockName> = blocks.iter().copied().map(BlockName::Content).collect();
                    match function_output(&mut store, &function, &names) {
                        Ok(TaskOutput::Counted { digest, landmarks, .. }) => {
                            inputs.push(BlockName::Partial(digest));
                            places.extend(landmarks.into_iter().map(|place| place.word));
                        }
                        other => panic!("{other:?}"),
                    }
                }
                documents.push((inputs.len() - spilled) as u32);
            }
            places.sort_unstable();
            places.dedup();
            let mut result = JobResult::default();
            for range in WordRange::cut_at(places.into_iter().step_by(20)) {
                let from = range.from.clone();
                let function = Function::reduce(kind, OPTIONS, documents.clone(), range);
                match function_output(&mut store, &function, &inputs) {
                    Ok(TaskOutput::Reduced(reduced)) => {
                        result.append(from, reduced.summary, reduced.documents, reduced.table, OPTIONS.top);
                    }
                    other => panic!("{other:?}"),
                }
            }
            assert!(result.ranges.len() > 3, "{} ranges", result.ranges.len());
            let mut bytes = store.bytes(&result.table);
            bytes.extend(whole.totals().end_of_table());
            assert!(bytes == whole.as_bytes(), "{length:?}");
            assert_eq!(result.summary, Summary::of(&whole, 5));
            assert_eq!(result.documents, tables.each_ref().map(Table::totals));
        }
    }

    #[test]
    fn partials_of_another_kind_are_not_put_together() {
        let mut store = Store::default();
        let block = store.put(b"one two three\n");
        let [two, three] = [2, 3].map(|words| JobKind::of_sequence(words).unwrap());
        let mut partial = |kind| {
            let function = Function::count(kind, Mode::Words, task_key(kind, Mode::Words, [&block]));
            match function_output(&mut store, &function, &[BlockName::Content(block)]) {
                Ok(TaskOutput::Counted { digest, .. }) => BlockName::Partial(digest),
                other => panic!("{other:?}"),
            }
        };
        let partials = [JobKind::Words, three].map(&mut partial);
        for (kind, partial) in [(two, partials[0]), (two, partials[1]), (JobKind::Words, partials[1])] {
            let function = Function::reduce(kind, OPTIONS, vec![1], WordRange::default());
            let refused = function_output(&mut store, &function, &[partial]);
            assert_eq!(refused, Err(ComputeError::InputMissing(partial)), "{kind:?}");
        }
    }
}
