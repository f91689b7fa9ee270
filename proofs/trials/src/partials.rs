//! Fuzzes partials from other members, with valid hashes but arbitrary contents.

use crate::{mode_of, texts};
use base::codec;
use base::ids::Hash;
use base::limits::{PARTIAL_LANDMARKS_MAX, PARTIAL_SEGMENT_BYTES};
use base::rng::Rng;
use base::time::Time;
use bytes::Bytes;
use node::compute::{self, Blocks, Function, Landmark, TaskOutput, task_key};
use node::state_machine::{JobKind, JobOptions};
use node::{BlockName, ComputeError};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use words::{ENCODING_VERSION, Mode, Partial, Table, Totals, WordRange};

/// The header of a stored partial. Fuzz inputs omit the segments' hashes, which a fuzzer could not guess.
#[derive(Serialize, Deserialize)]
struct Header<Segment> {
    totals: Totals,
    edges: Vec<u8>,
    landmarks: Vec<Landmark>,
    segments: Vec<Segment>,
}

/// Before that, a stored partial has a digest, a length, and a version.
const HEADER_AT: usize = 32 + 4 + 1;

type Segment = Option<Landmark>;

/// The input is an encoded partial, or a header followed by its table.
pub fn run(bytes: &[u8]) {
    if let Ok(partial) = Partial::decode(bytes) {
        assert_eq!(partial.encode(), bytes, "one encoding for every value");
        if let Ok(twice) = partial.clone().join(partial) {
            assert_eq!(Partial::decode(&twice.encode()).as_ref(), Ok(&twice));
            let _size = (twice.bytes(), twice.lines());
            let _table = twice.close();
        }
    }
    let Ok((header, table)) = postcard::take_from_bytes::<Header<Segment>>(bytes) else { return };
    let Ok((mode, ..)) = Partial::decode_edges(&header.edges) else { return };
    let words: Vec<Vec<u8>> = header.landmarks.iter().map(|landmark| landmark.word.clone()).collect();
    let mut store = MemoryBlocks::default();
    let partial = store.put(header, table);
    for kind in KINDS.map(kind) {
        if let Some(whole) = store.reduce(kind, mode, partial, WordRange::default()) {
            assert!(Table::decode(&whole).is_ok(), "what is written can be read");
        }
        if words.len() <= PARTIAL_LANDMARKS_MAX && words.is_sorted_by(|one, next| one < next) {
            let ranges = WordRange::cut_at(words.iter().cloned());
            ranges.into_iter().for_each(|range| drop(store.reduce(kind, mode, partial, range)));
        }
    }
}

pub fn seeds() -> Vec<Vec<u8>> {
    let texts = (0..30).map(|number| match number {
        0..3 => texts::numbered(400),
        _ => texts::text(&mut Rng::from_u64(number)),
    });
    let counted = (0..).zip(texts).map(|(number, text)| (mode_of(number), text));
    let stored = |mode, text: &[u8]| KINDS.map(|words| stored(kind(words), mode, text));
    counted
        .flat_map(|(mode, text)| [vec![encoded(mode, &text)], stored(mode, &text).to_vec()].concat())
        .collect()
}

/// N-gram lengths.
const KINDS: [u8; 3] = [1, 2, 4];

fn kind(words: u8) -> JobKind {
    JobKind::of_sequence(words).expect("few words")
}

fn encoded(mode: Mode, text: &[u8]) -> Vec<u8> {
    Partial::of(mode, text).expect("no stretch is too long").encode()
}

/// As [`run`] takes it.
fn stored(kind: JobKind, mode: Mode, text: &[u8]) -> Vec<u8> {
    let mut store = MemoryBlocks::default();
    let text = store.add(BlockName::Content, Bytes::copy_from_slice(text));
    let BlockName::Content(hash) = text else { unreachable!() };
    let function = Function::count(kind, mode, task_key(kind, mode, [&hash]));
    let Ok(TaskOutput::Counted { digest, .. }) = compute::run(&function, &[text], &mut store, &|| Time::ZERO)
    else {
        panic!("a short text can be counted")
    };
    let partial = &store.0[&BlockName::Partial(digest)];
    let (header, table): (Header<(Hash, Segment)>, _) =
        postcard::take_from_bytes(&partial[HEADER_AT..]).expect("a front");
    let Header { totals, edges, landmarks, segments } = header;
    let segments: Vec<Segment> = segments.into_iter().map(|(_, landmark)| landmark).collect();
    let mut bytes = postcard::to_vec(&Header { totals, edges, landmarks, segments }).expect("it was read");
    bytes.extend_from_slice(table);
    bytes
}

/// A block store that verifies no hashes.
#[derive(Default)]
struct MemoryBlocks(BTreeMap<BlockName, Bytes>);

impl MemoryBlocks {
    fn add(&mut self, name: fn(Hash) -> BlockName, bytes: Bytes) -> BlockName {
        let name = name(Hash::of(&bytes));
        self.0.insert(name, bytes);
        name
    }

    /// Stores a partial with the hashes that belong there.
    fn put(&mut self, header: Header<Segment>, table: &[u8]) -> BlockName {
        let Header { totals, edges, landmarks, segments } = header;
        let hashes = table.chunks(PARTIAL_SEGMENT_BYTES).map(Hash::of);
        let segments: Vec<(Hash, Segment)> = hashes.zip(segments).collect();
        let header = codec::encode(ENCODING_VERSION, &Header { totals, edges, landmarks, segments });
        let length = (header.len() as u32).to_le_bytes();
        let stored = [Hash::of(&header).as_bytes(), length.as_slice(), &header, table].concat();
        self.add(BlockName::Partial, stored.into())
    }

    /// The table of a range of two documents, of which one has this partial twice.
    fn reduce(&mut self, kind: JobKind, mode: Mode, partial: BlockName, range: WordRange) -> Option<Vec<u8>> {
        let options = JobOptions { mode, top: 3, verify: 1 };
        let function = Function::reduce(kind, options, vec![2, 1], range);
        match compute::run(&function, &[partial; 3], self, &|| Time::ZERO) {
            Ok(TaskOutput::Reduced(reduced)) => {
                let blocks = reduced.table.iter().map(|block| &self.0[&BlockName::of_ref(block)][..]);
                Some(blocks.collect::<Vec<_>>().concat())
            }
            _ => None,
        }
    }
}

impl Blocks for MemoryBlocks {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        self.0.get(&name).cloned().ok_or(ComputeError::InputMissing(name))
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
