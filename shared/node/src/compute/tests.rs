use super::*;
use base::limits;
use std::cell::Cell;
use std::collections::BTreeMap;
use words::{Partial, Table, TableReader, is_landmark, safe_cut};

#[derive(Default)]
pub(super) struct Store(BTreeMap<BlockName, Bytes>);

/// Lines of dissimilar words, so that some become landmarks.
pub(super) fn numbered(words: u32) -> String {
    let word = |n: u32| {
        format!("{:x}{}", n.wrapping_mul(0x9e37_79b9) >> 14, [" ", "\n"][usize::from(n.is_multiple_of(9))])
    };
    (0..words).map(word).collect()
}

/// Repeats every fifth word, hyphenated at a line end.
pub(super) fn with_cut_words(text: &str) -> String {
    let again = |(at, word): (usize, &str)| {
        let (before, after) = word.split_at(word.len() / 2);
        if at.is_multiple_of(5) { format!("{before}-\n{after}\n{word} ") } else { format!("{word} ") }
    };
    text.split_ascii_whitespace().enumerate().map(again).collect()
}

impl Blocks for Store {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        let found = self.0.get(&name).filter(|bytes| name.is_of(Hash::of(bytes)));
        found.cloned().ok_or(ComputeError::InputMissing(name))
    }

    fn read_part(&mut self, name: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, ComputeError> {
        let block = self.read(name)?;
        let start = usize::try_from(offset).unwrap_or(usize::MAX).min(block.len());
        Ok(block.slice(start..start.saturating_add(bytes_max).min(block.len())))
    }

    fn write(&mut self, name: BlockName, bytes: Bytes) -> Result<(), ComputeError> {
        self.0.insert(name, bytes);
        Ok(())
    }
}

impl Store {
    pub(super) fn bytes(&self, blocks: &[BlockRef]) -> Vec<u8> {
        blocks.iter().flat_map(|block| self.0[&BlockName::of_ref(block)].to_vec()).collect()
    }

    pub(super) fn put(&mut self, bytes: &[u8]) -> Hash {
        let hash = Hash::of(bytes);
        self.0.insert(BlockName::Content(hash), Bytes::copy_from_slice(bytes));
        hash
    }

    fn count(&mut self, mode: Mode, blocks: &[Hash]) -> Result<BlockName, ComputeError> {
        let key = task_key(JobKind::Words, mode, blocks);
        let inputs: Vec<BlockName> = blocks.iter().map(|hash| BlockName::Content(*hash)).collect();
        match run(&Function::Count { mode, key }, &inputs, self, &|| Time::ZERO)? {
            TaskOutput::Counted { digest, .. } => Ok(BlockName::Partial(digest)),
            other => panic!("{other:?}"),
        }
    }

    fn reduce(
        &mut self,
        mode: Mode,
        documents: Vec<u32>,
        inputs: &[BlockName],
    ) -> Result<TaskOutput, ComputeError> {
        self.reduce_range(mode, documents, inputs, WordRange::default())
            .map(|reduced| TaskOutput::Reduced(Box::new(reduced)))
    }

    fn reduce_range(
        &mut self,
        mode: Mode,
        documents: Vec<u32>,
        inputs: &[BlockName],
        range: WordRange,
    ) -> Result<Reduced, ComputeError> {
        let options = JobOptions { mode, top: 5, verify: 1 };
        match run(&Function::Reduce { options, documents, range }, inputs, self, &|| Time::ZERO)? {
            TaskOutput::Reduced(reduced) => Ok(*reduced),
            other => panic!("{other:?}"),
        }
    }

    /// The table that the blocks hold together, read as a stream.
    fn table(&mut self, blocks: &[BlockRef]) -> Vec<u8> {
        let mut reader = TableReader::new();
        let mut whole = Vec::new();
        for block in blocks {
            let bytes = self.read(BlockName::of_ref(block)).unwrap();
            reader.push(&bytes);
            while reader.next_entry().unwrap().is_some() {}
            whole.extend_from_slice(&bytes);
        }
        reader.finish().unwrap();
        whole
    }
}

pub(super) fn cut_text(text: &[u8], target: usize, max: usize) -> Vec<&[u8]> {
    let (mut pieces, mut rest) = (Vec::new(), text);
    while !rest.is_empty() {
        let at = safe_cut(rest, target, max).unwrap_or(rest.len());
        pieces.push(&rest[..at]);
        rest = &rest[at..];
    }
    pieces
}

#[test]
fn a_document_counted_in_tasks_gives_the_table_of_the_whole() {
    let text =
        "The cat sat. The CAT isn't\nhere — naïve İstanbul, 3,4 and na-\r\nïve 東京.\r\nEnd".repeat(40);
    for mode in Mode::ALL {
        let whole = Partial::of(mode, text.as_bytes()).unwrap().close();
        for (target, max, blocks_per_task) in [(64, 128, 3), (7, 9, 4), (1000, 2000, 1), (10_000, 20_000, 8)]
        {
            let mut store = Store::default();
            let blocks: Vec<Hash> =
                cut_text(text.as_bytes(), target, max).into_iter().map(|piece| store.put(piece)).collect();
            let partials: Vec<BlockName> =
                (blocks.chunks(blocks_per_task)).map(|blocks| store.count(mode, blocks).unwrap()).collect();
            let output = store.reduce(mode, vec![partials.len() as u32], &partials).unwrap();
            let TaskOutput::Reduced(reduced) = output else { panic!("{output:?}") };
            assert_eq!(reduced.summary, Summary::of(&whole, 5), "{mode} {target}");
            assert_eq!(store.table(&reduced.table), whole.as_bytes(), "{mode} {target}");
        }
    }
}

#[test]
fn a_partial_does_not_depend_on_how_often_its_words_left_the_memory() {
    let text: String = (0..40_000).map(|n| format!("{:x} and\n", n % 30_000)).collect();
    for mode in Mode::ALL {
        let whole = Partial::of(mode, text.as_bytes()).unwrap();
        for bytes_max in [0, 100_000, usize::MAX] {
            let mut run = super::plan::WordRun::new(mode, bytes_max);
            text.as_bytes().chunks(3001).for_each(|block| plan::Run::count(&mut run, block).unwrap());
            assert_eq!(run.into_partial().unwrap(), whole, "{mode} with {bytes_max} bytes");
        }
    }
}

#[test]
fn words_do_not_grow_together_where_documents_meet() {
    let mut store = Store::default();
    let texts: [&[u8]; 4] = [b"one tw", b"", b"o three", b"one"];
    let (mut inputs, mut documents) = (Vec::new(), Vec::new());
    for text in texts {
        let blocks: Vec<Hash> = (!text.is_empty()).then(|| store.put(text)).into_iter().collect();
        documents.push(blocks.len() as u32);
        if !blocks.is_empty() {
            inputs.push(store.count(Mode::Unicode, &blocks).unwrap());
        }
    }
    let output = store.reduce(Mode::Unicode, documents, &inputs).unwrap();
    let TaskOutput::Reduced(reduced) = output else { panic!("{output:?}") };
    assert_eq!((reduced.summary.totals.total, reduced.summary.totals.unique), (5, 4));
}

#[test]
fn ranges_of_several_documents_form_the_table_with_totals_per_document() {
    let text = with_cut_words(&numbered(3000));
    let halves = text.split_at(text.len() / 3);
    let texts = [halves.0, "", halves.1, &text[..text.len() / 2], "no words in common\n"];
    for mode in Mode::ALL {
        let tables = texts.map(|text| Partial::of(mode, text.as_bytes()).unwrap().close());
        let whole = Table::merge(mode, &tables);
        let mut store = Store::default();
        let (mut inputs, mut documents) = (Vec::new(), Vec::new());
        for text in texts {
            let blocks: Vec<Hash> =
                cut_text(text.as_bytes(), 50, 400).into_iter().map(|piece| store.put(piece)).collect();
            let partials = blocks.chunks(7).map(|blocks| store.count(mode, blocks).unwrap());
            let partials: Vec<BlockName> = partials.collect();
            documents.push(partials.len() as u32);
            inputs.extend(partials);
        }
        let mut words = Vec::new();
        let mut entries = whole.entries();
        while let Some(entry) = entries.next_entry() {
            words.extend(is_landmark(entry.word).then(|| entry.word.to_vec()));
        }
        for distance in [1, 5, usize::MAX] {
            let ranges = WordRange::cut_at(words.iter().step_by(distance).skip(1).cloned());
            let (mut joined, mut bytes, mut each) = (Summary::default(), Vec::new(), [Totals::default(); 5]);
            for range in &ranges {
                let reduced = store.reduce_range(mode, documents.clone(), &inputs, range.clone()).unwrap();
                joined.append(reduced.summary, bytes.len() as u64, 5);
                each.iter_mut().zip(reduced.documents).for_each(|(sum, more)| *sum += more);
                let blocks = reduced.table.iter().map(BlockName::of_ref);
                blocks.for_each(|block| bytes.extend_from_slice(&store.read(block).unwrap()));
            }
            if ranges.len() > 1 {
                bytes.extend(joined.totals.end_of_table());
            }
            assert_eq!(bytes, whole.as_bytes(), "{mode} in {} ranges", ranges.len());
            assert_eq!(joined, Summary::of(&whole, 5));
            assert_eq!(each, tables.each_ref().map(Table::totals));
        }
    }
}

#[test]
fn partials_of_like_texts_may_be_cut_in_different_places() {
    let mut store = Store::default();
    let text = numbered(20_000);
    let mut landmarks = |more: &str| {
        let block = store.put(format!("{text}{more}\n").as_bytes());
        let partial = store.count(Mode::Ascii, &[block]).unwrap();
        partials::landmarks(&store.0[&partial]).unwrap()
    };
    let (one, other) = (landmarks("one"), landmarks("other"));
    let same = one.iter().filter(|landmark| other.iter().any(|other| other.word == landmark.word)).count();
    assert!(same < one.len() / 2, "{same} of {}", one.len());
}

#[test]
fn a_range_is_read_in_parts_and_damage_in_it_is_noticed() {
    let mut store = Store::default();
    let text = numbered(60_000);
    let block = store.put(text.as_bytes());
    let partial = store.count(Mode::Ascii, &[block]).unwrap();
    let mut parts = Parts { store, read_bytes: 0, flipped: None };
    let bytes = parts.store.0[&partial].len();
    let landmarks = partials::landmarks(&parts.store.0[&partial]).unwrap();
    assert_eq!(landmarks.len(), limits::PARTIAL_LANDMARKS_MAX);
    assert!(landmarks.iter().all(|landmark| is_landmark(&landmark.word)));
    let range = WordRange { from: landmarks[7].word.clone(), to: Some(landmarks[8].word.clone()) };
    let options = JobOptions { mode: Mode::Ascii, top: 5, verify: 1 };
    let function = Function::Reduce { options, documents: vec![1], range };
    let reduced = run(&function, &[partial], &mut parts, &|| Time::ZERO).unwrap();
    let TaskOutput::Reduced(whole) = &reduced else { panic!("{reduced:?}") };
    assert!(
        whole.summary.totals.unique > 2000 && parts.read_bytes < bytes / 4,
        "{} of {bytes}",
        parts.read_bytes
    );

    let missing = Err(ComputeError::InputMissing(partial));
    let table_bytes = landmarks[7].offset as usize + 3 * limits::PARTIAL_SEGMENT_BYTES / 2;
    let front_bytes = bytes - Table::decode(&parts.table(bytes, partial)).unwrap().as_bytes().len();
    for flipped in [0, 33, 40, front_bytes - 1, front_bytes + table_bytes] {
        parts.flipped = Some(flipped);
        assert_eq!(run(&function, &[partial], &mut parts, &|| Time::ZERO), missing, "byte {flipped}");
    }
    parts.flipped = Some(bytes - 1);
    assert_eq!(run(&function, &[partial], &mut parts, &|| Time::ZERO), Ok(reduced), "it is not looked at");
}

/// A store that flips a bit and does not verify reads.
struct Parts {
    store: Store,
    read_bytes: usize,
    flipped: Option<usize>,
}

impl Parts {
    fn table(&mut self, bytes: usize, partial: BlockName) -> Vec<u8> {
        let stored = self.store.0[&partial].clone();
        let starts = (0..bytes).find(|at| Table::decode(&stored[*at..]).is_ok());
        stored[starts.unwrap()..].to_vec()
    }
}

impl Blocks for Parts {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        panic!("all of {name:?} was read")
    }

    fn read_part(&mut self, name: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, ComputeError> {
        let mut part = self.store.read_part(name, offset, bytes_max)?.to_vec();
        self.read_bytes += part.len();
        if let Some(at) =
            self.flipped.and_then(|at| at.checked_sub(offset as usize)).filter(|at| *at < part.len())
        {
            part[at] ^= 1;
        }
        Ok(part.into())
    }

    fn write(&mut self, name: BlockName, bytes: Bytes) -> Result<(), ComputeError> {
        self.store.write(name, bytes)
    }
}

/// A store that finds out at the end of a block that it is damaged.
struct Rotten(Store);

impl Blocks for Rotten {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        self.0.read(name)
    }

    fn stream(&mut self, name: BlockName, take: &mut dyn FnMut(&[u8])) -> Result<(), ComputeError> {
        self.read(name)?.chunks(1 << 20).for_each(take);
        Err(ComputeError::InputMissing(name))
    }

    fn read_part(&mut self, name: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, ComputeError> {
        self.0.read_part(name, offset, bytes_max)
    }

    fn write(&mut self, name: BlockName, _: Bytes) -> Result<(), ComputeError> {
        panic!("{name:?} came of a damaged block")
    }
}

#[test]
fn a_damaged_block_counts_as_missing() {
    for text in [b"some words\n".to_vec(), vec![b'x'; limits::OPEN_EDGE_BYTES_MAX + 1]] {
        let mut store = Store::default();
        let block = store.put(&text);
        let function =
            Function::Count { mode: Mode::Ascii, key: task_key(JobKind::Words, Mode::Ascii, [&block]) };
        let name = BlockName::Content(block);
        let result = run(&function, &[name], &mut Rotten(store), &|| Time::ZERO);
        assert_eq!(result, Err(ComputeError::InputMissing(name)));
    }
}

#[test]
fn no_tasks_at_all_give_the_table_of_an_empty_text() {
    let mut store = Store::default();
    let output = store.reduce(Mode::Ascii, vec![0], &[]).unwrap();
    let TaskOutput::Reduced(reduced) = output else { panic!("{output:?}") };
    assert_eq!(reduced.summary, Summary::default());
    assert_eq!(store.table(&reduced.table), Table::empty(Mode::Ascii).as_bytes());
}

#[test]
fn a_second_count_finds_the_partial_and_a_damaged_one_is_counted_again() {
    let mut store = Store::default();
    let blocks = [store.put(b"a b a\n"), store.put(b"c")];
    let ticks = Cell::new(0);
    let clock = || {
        ticks.set(ticks.get() + 5);
        Time::from_micros(ticks.get())
    };
    let key = task_key(JobKind::Words, Mode::Ascii, &blocks);
    let function = Function::Count { mode: Mode::Ascii, key };
    let inputs = blocks.map(BlockName::Content);
    let count = |store: &mut Store| match run(&function, &inputs, store, &clock) {
        Ok(TaskOutput::Counted { digest, input_bytes, micros, .. }) => (digest, input_bytes, micros),
        other => panic!("{other:?}"),
    };
    let (digest, bytes, micros) = count(&mut store);
    assert_eq!((bytes, micros), (7, 20));

    store.0.remove(&inputs[0]);
    assert_eq!(count(&mut store), (digest, 7, 0), "its inputs are not even looked at");

    let partial = BlockName::Partial(digest);
    let damage = |store: &mut Store, name| {
        let mut damaged = store.0[&name].to_vec();
        *damaged.last_mut().unwrap() ^= 1;
        store.0.insert(name, damaged.into());
    };
    damage(&mut store, partial);
    let reduced = store.reduce(Mode::Ascii, vec![1], &[partial]);
    assert_eq!(reduced, Err(ComputeError::InputMissing(partial)));

    store.put(b"a b a\n");
    let (again, _, micros) = count(&mut store);
    assert_eq!((again, micros), (digest, 20));
    damage(&mut store, BlockName::Receipt(key));
    let (again, _, micros) = count(&mut store);
    assert_eq!((again, micros), (digest, 20));
}

#[test]
fn a_fetched_partial_does_not_count_as_this_members_own() {
    let mut store = Store::default();
    let blocks = [store.put(b"a b a\n")];
    let mut liar = Store::default();
    let others = [liar.put(b"a b b\n")];
    let BlockName::Partial(wrong) = liar.count(Mode::Ascii, &others).unwrap() else { unreachable!() };
    store.0.insert(BlockName::Partial(wrong), liar.0[&BlockName::Partial(wrong)].clone());
    let own = store.count(Mode::Ascii, &blocks).unwrap();
    assert_ne!(own, BlockName::Partial(wrong));
    assert_eq!(store.count(Mode::Ascii, &blocks), Ok(own));
    for input in
        [BlockName::Receipt(task_key(JobKind::Words, Mode::Ascii, &blocks)), BlockName::Content(blocks[0])]
    {
        let refused = store.reduce(Mode::Ascii, vec![1], &[input]);
        assert!(matches!(refused, Err(ComputeError::Impossible(_))), "{refused:?}");
    }
}

#[test]
fn nothing_is_counted_under_the_key_of_something_else() {
    let mut store = Store::default();
    let blocks = [store.put(b"a b a\n"), store.put(b"c")];
    let inputs = blocks.map(BlockName::Content);
    let key = task_key(JobKind::Words, Mode::Ascii, &blocks);
    store.count(Mode::Ascii, &blocks).unwrap();
    let partials = blocks.map(BlockName::Partial);
    let cases: [(Mode, Hash, &[BlockName]); 5] = [
        (Mode::Ascii, key, &inputs[..1]),
        (Mode::Ascii, key, &[inputs[1], inputs[0]]),
        (Mode::Ascii, key, &partials),
        (Mode::Unicode, key, &inputs),
        (Mode::Ascii, task_key(JobKind::Words, Mode::Ascii, &blocks[..1]), &inputs),
    ];
    let before = store.0.clone();
    for (mode, key, inputs) in cases {
        let refused = run(&Function::Count { mode, key }, inputs, &mut store, &|| Time::ZERO);
        assert!(matches!(refused, Err(ComputeError::Impossible(_))), "{inputs:?}: {refused:?}");
    }
    assert_eq!(store.0, before);
}

#[test]
fn a_key_depends_on_mode_blocks_and_their_order() {
    let (a, b) = (Hash::of(b"a"), Hash::of(b"b"));
    let keys = [
        task_key(JobKind::Words, Mode::Ascii, [&a, &b]),
        task_key(JobKind::Words, Mode::Unicode, [&a, &b]),
        task_key(JobKind::Words, Mode::Ascii, [&b, &a]),
        task_key(JobKind::Words, Mode::Ascii, [&a]),
    ];
    for (i, key) in keys.iter().enumerate() {
        assert!(!keys[i + 1..].contains(key));
    }
    assert_eq!(keys[0], task_key(JobKind::Words, Mode::Ascii, &[a, b]));
}

#[test]
fn impossible_tasks_fail_with_a_reason() {
    let mut store = Store::default();
    let missing = Hash::of(b"nowhere");
    assert_eq!(
        store.count(Mode::Ascii, &[missing]),
        Err(ComputeError::InputMissing(BlockName::Content(missing)))
    );
    for documents in [vec![], vec![2], vec![u32::MAX]] {
        let inputs = [BlockName::Partial(missing)];
        assert!(store.reduce(Mode::Ascii, documents, &inputs).is_err());
    }
}

#[test]
fn the_parts_of_some_rows_add_up_and_count_the_same_with_or_without_their_blocks() {
    let mut builder = ::rows::Builder::new(str::to_owned);
    let texts: Vec<String> =
        (0..50).map(|row| format!("row w{} of the ta-\nble{}", row % 7, " table".repeat(row % 2))).collect();
    texts
        .iter()
        .zip(2..)
        .for_each(|(text, number)| _ = builder.push(text.as_bytes(), number, None, [].into_iter()));
    let group = builder.finish().unwrap();
    let blocks = [Bytes::from(group.texts), group.columns.encode().into()];
    let groups = vec![CountedRows { text_blocks: 1, column_blocks: 1, offsets: vec![3, 20] }];

    let count = |kind: JobKind, list: List, blocks: &[Bytes]| {
        let mut store = Store::default();
        let hashes: Vec<Hash> = blocks.iter().map(|block| store.put(block)).collect();
        store.write(list.name(), list.0.clone()).unwrap();
        let key = list.key(task_key(kind, Mode::Words, &hashes));
        let inputs: Vec<_> =
            [list.name()].into_iter().chain(hashes.into_iter().map(BlockName::Content)).collect();
        match run(&Function::CountPack { kind, mode: Mode::Words, key }, &inputs, &mut store, &|| Time::ZERO)
        {
            Ok(TaskOutput::Counted { digest, input_bytes, .. }) => (digest, input_bytes),
            other => panic!("{other:?}"),
        }
    };
    for kind in [JobKind::Words, JobKind::of_sequence(2).unwrap()] {
        let mut sum = 0;
        for range in [0..100, 100..101, 101..700, 700..u64::MAX] {
            let part = Part::Rows(groups.clone(), range);
            let at_holder = count(kind, List::of_part(&part), &blocks);
            assert_eq!(count(kind, List::of_part(&part.picked(blocks.to_vec()).unwrap()), &[]), at_holder);
            sum += at_holder.1;
        }
        assert_eq!(sum, count(kind, List::of_rows(&groups), &blocks).1);

        // The parts can take all of the first group, since its block is longer than its texts.
        let rest = Part::Rows([&groups[..], &groups].concat(), blocks[0].len() as u64..u64::MAX);
        assert_eq!(count(kind, List::of_part(&rest), &[&blocks[..], &blocks].concat()).1, sum);
    }
}
