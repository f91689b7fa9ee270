//! The storage format of partials. It lets a reducer read and verify one range of words without reading the rest.
//!
//! ```text
//! stored = digest header-bytes header table           digest = hash of the header; header-bytes is 4 bytes
//! header = totals, open edges, landmarks, segments    a hash for each `PARTIAL_SEGMENT_BYTES` of the table
//! ```

mod preface;
mod seeking;

pub(super) use preface::with_preface;

use super::{Blocks, ComputeError, Landmark};
use crate::block::BlockName;
use base::codec;
use base::ids::Hash;
use base::limits;
use bytes::{BufMut, Bytes, BytesMut};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use words::{
    ENCODING_VERSION, HyphenatedWords, Mode, Stream, Table, TableReader, TableWriter, Totals, WordRange,
    hyphenated_words, is_pair,
};

const DIGEST_BYTES: usize = 32;
const HEAD_BYTES: usize = DIGEST_BYTES + 4;

/// The first read of a partial. It has the whole header if the table is that of a book.
const FIRST_READ_BYTES: usize = 2 << 10;

#[derive(Serialize, Deserialize)]
struct Header {
    totals: Totals,
    /// Encoded by the job's [plan](super::plan::Plan).
    edges: Vec<u8>,
    landmarks: Vec<Landmark>,
    segments: Vec<Segment>,
}

#[derive(Serialize, Deserialize)]
struct Segment {
    hash: Hash,
    /// The first landmark in this segment.
    landmark: Option<Landmark>,
}

/// Encodes a partial, and returns it with its candidate split points.
pub(super) fn store(table: &Table, edges: Vec<u8>) -> (Bytes, Vec<Landmark>) {
    let bytes = table.as_bytes();
    let hashes = bytes.chunks(limits::PARTIAL_SEGMENT_BYTES).map(Hash::of);
    let mut segments: Vec<Segment> = hashes.map(|hash| Segment { hash, landmark: None }).collect();
    let spacing = (bytes.len() as u64 / (limits::PARTIAL_LANDMARKS_MAX as u64 + 1)).max(1);
    // Texts share most words, so without a pseudo-random offset all partials would propose the same few split points.
    let chance = segments.last().and_then(|last| last.hash.as_bytes().first_chunk().copied());
    // Fragments of hyphenated words may vanish from the final table, so they cannot be split points.
    let cut = hyphenated_words(table);
    let parts = cut.parts();
    let (mut landmarks, mut next_at) = (Vec::new(), chance.map_or(0, u64::from_le_bytes) % spacing);
    for (word, offset) in table.landmarks() {
        let landmark = Landmark { word: word.to_vec(), offset };
        let segment = &mut segments[offset as usize / limits::PARTIAL_SEGMENT_BYTES];
        segment.landmark.get_or_insert_with(|| landmark.clone());
        let stays = !is_pair(word) && !parts.contains(word);
        if stays && offset >= next_at && landmarks.len() < limits::PARTIAL_LANDMARKS_MAX {
            landmarks.push(landmark);
            next_at = offset + spacing;
        }
    }
    let header = Header { totals: table.totals(), edges, landmarks: landmarks.clone(), segments };
    (with_header(&header, bytes), landmarks)
}

fn with_header(header: &impl Serialize, body: &[u8]) -> Bytes {
    let header = codec::encode(ENCODING_VERSION, header);
    let mut stored = BytesMut::with_capacity(HEAD_BYTES + header.len() + body.len());
    stored.put_slice(Hash::of(&header).as_bytes());
    stored.put_u32_le(u32::try_from(header.len()).expect("a header is smaller than its table"));
    stored.put_slice(&header);
    stored.put_slice(body);
    stored.freeze()
}

/// The landmarks of a verified partial.
pub(super) fn landmarks(stored: &[u8]) -> Option<Vec<Landmark>> {
    let (digest, end) = head(stored)?;
    Some(header::<Header>(digest, stored.get(HEAD_BYTES..end)?)?.landmarks)
}

/// Returns the header's digest and end offset.
fn head(stored: &[u8]) -> Option<(Hash, usize)> {
    let (digest, rest) = stored.split_first_chunk::<DIGEST_BYTES>()?;
    let header_bytes = u32::from_le_bytes(*rest.first_chunk()?) as usize;
    let fits = header_bytes <= limits::PARTIAL_BYTES_MAX;
    fits.then_some((Hash::from_bytes(*digest), HEAD_BYTES + header_bytes))
}

fn header<H: DeserializeOwned>(digest: Hash, bytes: &[u8]) -> Option<H> {
    if Hash::of(bytes) != digest {
        return None;
    }
    codec::decode(ENCODING_VERSION, bytes, limits::PARTIAL_BYTES_MAX).ok()
}

/// The entries for words that are hyphenated at a line end.
type Pairs = Vec<(Vec<u8>, u64)>;

/// A partial whose header has been read.
pub(super) struct PartialReader {
    name: BlockName,
    segments: Vec<Segment>,
    /// The candidate split points, which also shorten the search for a word.
    landmarks: Vec<Landmark>,
    /// Where the partial and its table begin in the block.
    partial_at: usize,
    table_at: u64,
    /// The hyphenated words, if a [preface] has listed them.
    listed_pairs: Option<Pairs>,
    pub totals: Totals,
    pub edges: Vec<u8>,
}

/// A partial as a reducer needs it.
pub(super) trait Source {
    /// Its name, the totals of its table, and its open edges.
    fn header(&self) -> (BlockName, Totals, &[u8]);

    /// Adds its hyphenated words to `cut`.
    fn add_hyphenated_words(
        &self,
        cut: &mut HyphenatedWords,
        blocks: &mut dyn Blocks,
    ) -> Result<(), ComputeError>;

    /// Adds to `found` the joined words of `cut` that occur in its table.
    fn find(
        &self,
        cut: &HyphenatedWords,
        found: &mut BTreeSet<Vec<u8>>,
        blocks: &mut dyn Blocks,
    ) -> Result<(), ComputeError>;

    /// A cursor over the words in `range`, tagged with `document`.
    fn words(&self, document: u32, range: &WordRange) -> Words;
}

impl PartialReader {
    /// Reads the header.
    pub fn open(name: BlockName, blocks: &mut dyn Blocks) -> Result<PartialReader, ComputeError> {
        let first = blocks.read_part(name, 0, FIRST_READ_BYTES)?;
        PartialReader::open_at(name, 0, first, blocks)
    }

    /// Reads the header of a partial at some offset in its block. `stored` has its first bytes.
    fn open_at(
        name: BlockName,
        partial_at: usize,
        mut stored: Bytes,
        blocks: &mut dyn Blocks,
    ) -> Result<PartialReader, ComputeError> {
        let missing = || ComputeError::InputMissing(name);
        let (digest, end) = head(&stored).ok_or_else(missing)?;
        if stored.len() < end {
            stored = blocks.read_part(name, partial_at as u64, end)?;
        }

        let header = stored.get(HEAD_BYTES..end).and_then(|bytes| header(digest, bytes));
        let Header { totals, edges, landmarks, segments } = header.ok_or_else(missing)?;
        let table_at = (partial_at + end) as u64;
        Ok(PartialReader {
            name,
            segments,
            landmarks,
            partial_at,
            table_at,
            listed_pairs: None,
            totals,
            edges,
        })
    }

    /// The offset of the last landmark at or before `word`.
    fn start_of(&self, word: &[u8]) -> Option<u64> {
        let landmarks = self.segments.iter().filter_map(|segment| segment.landmark.as_ref());
        Some(landmarks.take_while(|landmark| landmark.word.as_slice() <= word).last()?.offset)
    }
}

impl Source for PartialReader {
    fn header(&self) -> (BlockName, Totals, &[u8]) {
        (self.name, self.totals, &self.edges)
    }

    fn add_hyphenated_words(
        &self,
        cut: &mut HyphenatedWords,
        blocks: &mut dyn Blocks,
    ) -> Result<(), ComputeError> {
        let all = WordRange::default();
        let mut words = self.words(0, &all);
        while words.advance(&all, blocks)? && cut.take(words.word(), words.count()) {}
        Ok(())
    }

    fn find(
        &self,
        cut: &HyphenatedWords,
        found: &mut BTreeSet<Vec<u8>>,
        blocks: &mut dyn Blocks,
    ) -> Result<(), ComputeError> {
        self.look_up(&mut cut.wholes(), &mut |word, _| _ = found.insert(word.to_vec()), blocks)
    }

    fn words(&self, document: u32, range: &WordRange) -> Words {
        let start = self.start_of(&range.from);
        let &PartialReader { name, ref segments, table_at, .. } = self;
        let reader = start.map_or_else(TableReader::new, TableReader::resume_at);
        let is_behind =
            |segment: &Segment| segment.landmark.as_ref().is_some_and(|first| range.is_behind(&first.word));
        let last = segments.iter().position(is_behind).unwrap_or(segments.len());
        let (start, segment_bytes) = (start.unwrap_or(0), limits::PARTIAL_SEGMENT_BYTES as u64);
        let first = start / segment_bytes;
        // The first word after the range may extend into the next segment.
        let wanted = segments.iter().map(|segment| segment.hash).take(last.saturating_add(2));
        let hashes: Vec<Hash> = wanted.skip(usize::try_from(first).unwrap_or(usize::MAX)).collect();
        let rest = Some(Rest {
            name,
            hashes: hashes.into_iter(),
            at: table_at.saturating_add(first.saturating_mul(segment_bytes)),
            skipped: (start % segment_bytes) as usize,
        });
        Words { document, reader, rest, blocks: Vec::new() }
    }
}

/// A cursor over a range of a table, with one segment in memory at a time.
pub(super) struct Words {
    pub document: u32,
    reader: TableReader,
    rest: Option<Rest>,
    /// The unread blocks of a result's table, last first.
    blocks: Vec<BlockName>,
}

/// Segments that have not been read.
struct Rest {
    name: BlockName,
    hashes: std::vec::IntoIter<Hash>,
    at: u64,
    /// Bytes of the next segment that precede the range.
    skipped: usize,
}

impl Words {
    /// A cursor over a table, or a part of one that starts with a word in full. It begins with `first`, and continues in `more`.
    ///
    /// The header of a table with other word rules is not a valid entry, so reading it fails.
    pub fn of(document: u32, mode: Mode, first: &[u8], more: &[BlockName]) -> Words {
        let header = TableWriter::new(mode).take_block(usize::MAX);
        let mut reader = TableReader::resume_at(0);
        reader.push(first.strip_prefix(header.as_slice()).unwrap_or(first));
        Words { document, reader, rest: None, blocks: more.iter().rev().copied().collect() }
    }

    /// The totals at the table's end, once that has been read.
    pub fn trailer(&self) -> Option<Totals> {
        self.reader.finish().ok()
    }

    /// Moves to the first word of the range. False if there is none.
    pub fn begin(&mut self, range: &WordRange, blocks: &mut dyn Blocks) -> Result<bool, ComputeError> {
        while self.advance(range, blocks)? {
            if range.from.as_slice() <= self.word() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Moves to the next word. False if it is outside of the range.
    pub fn advance(&mut self, range: &WordRange, blocks: &mut dyn Blocks) -> Result<bool, ComputeError> {
        loop {
            match (self.reader.advance(), &mut self.rest) {
                (Ok(true), _) => return Ok(!range.is_behind(self.word())),
                (Ok(false), _) if self.reader.is_finished() => return Ok(false),
                (Ok(false), Some(rest)) => self.reader.push(&rest.next_segment(blocks)?),
                (Err(_), Some(rest)) => return Err(ComputeError::InputMissing(rest.name)),
                (Ok(false), None) if let Some(name) = self.blocks.pop() => {
                    self.reader.push(&blocks.read(name)?)
                }
                (Ok(false), None) if self.reader.is_drained() => return Ok(false),
                (_, None) => return Err(ComputeError::Unable("a table cannot be read".to_owned())),
            }
        }
    }
}

impl Stream for Words {
    fn word(&self) -> &[u8] {
        self.reader.entry().word
    }

    fn count(&self) -> u64 {
        self.reader.entry().count
    }

    fn prefix(&self) -> [u128; 2] {
        self.reader.prefix()
    }
}

impl Rest {
    fn next_segment(&mut self, blocks: &mut dyn Blocks) -> Result<Bytes, ComputeError> {
        let missing = ComputeError::InputMissing(self.name);
        let Some(hash) = self.hashes.next() else { return Err(missing) };
        let mut segment = blocks.read_part(self.name, self.at, limits::PARTIAL_SEGMENT_BYTES)?;
        if Hash::of(&segment) != hash || segment.len() < self.skipped {
            return Err(missing);
        }
        self.at += limits::PARTIAL_SEGMENT_BYTES as u64;
        Ok(segment.split_off(std::mem::take(&mut self.skipped)))
    }
}
