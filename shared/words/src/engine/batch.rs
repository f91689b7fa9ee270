//! Finds the word boundaries in one batch of text, using a bit mask for each 64-byte block.

use super::Sums;
use super::characters::CharacterCounts;
use super::kinds::Kinds;
use super::segments::segments;
use super::simd::{Block, InstructionSet, Job, LANES, PLACES, Simd};
use crate::cut::{first_cut, last_cut};
use crate::mode::Mode;
use crate::unicode::{is_alphanumeric, wide_space};

/// Small enough that a batch's working set stays in the fastest CPU caches.
pub const BATCH_BYTES: usize = 16 << 10;

/// The ASCII-lower-cased text of a batch, padded by two blocks.
pub type Lower = [u8; BATCH_BYTES + 2 * LANES];

/// The minimum length passed to the scalar tokenizer, so that consistently difficult text is not rescanned repeatedly.
const SCALAR_BYTES_MIN: usize = 1 << 10;

/// A piece of text with its ASCII letters lower-cased, and its word boundaries.
#[derive(Debug)]
pub struct Batch {
    lower: Box<Lower>,
    edges: Boundaries,
    /// If set, only totals are computed; boundaries and lower-cased text are not stored.
    pub is_for_sums: bool,
    pub total: u64,
    pub by_space: u64,
    pub characters: CharacterCounts,
    pub lines: u64,
    /// Whether a word may contain a NUL byte.
    pub has_zeros: bool,
    /// The offsets of runs that start with neither a letter nor a number. They are words only if they contain one.
    pub doubtful: Vec<u16>,
    /// The offsets of line feeds that may follow a [hyphen](crate::hyphens::HYPHENS), in modes that dehyphenate.
    pub cut_lines: Vec<u16>,
    pub(super) kinds: Kinds,
}

/// How the start of a text is to be processed.
pub enum Front {
    /// The batch now holds this many bytes.
    Batch(usize),
    /// This many bytes need the scalar tokenizer.
    Scalar(usize),
}

impl Batch {
    pub fn new(in_runs: bool) -> Batch {
        Batch {
            lower: zeros(),
            edges: Boundaries { places: zeros(), count: 0 },
            is_for_sums: false,
            total: 0,
            by_space: 0,
            characters: CharacterCounts::default(),
            lines: 0,
            has_zeros: false,
            doubtful: Vec::new(),
            cut_lines: Vec::new(),
            kinds: Kinds::new(in_runs),
        }
    }

    /// Fills the batch from the start of a non-empty closed text.
    pub fn fill(&mut self, instructions: InstructionSet, mode: Mode, text: &[u8]) -> Front {
        let mut taken = match text.get(..BATCH_BYTES) {
            None => text.len(),
            Some(front) => match last_cut(mode, front) {
                None => return Front::Scalar(next_cut(mode, text, BATCH_BYTES)),
                Some(cut) => cut,
            },
        };
        loop {
            match instructions.run(FindBoundaries { mode, text: &text[..taken], batch: self }) {
                Ok(()) => return Front::Batch(taken),
                Err(NeedsScalar { at }) => match last_cut(mode, &text[..at]) {
                    None => {
                        return Front::Scalar(next_cut(mode, text, (at + SCALAR_BYTES_MIN).min(text.len())));
                    }
                    Some(cut) => taken = cut,
                },
            }
        }
    }

    pub fn lower(&self) -> &Lower {
        &self.lower
    }

    /// Where each word begins and ends.
    pub fn words(&self) -> &[[u16; 2]] {
        self.edges.places[..self.edges.count].as_chunks().0
    }

    /// Drops the doubtful runs that contain no letter or number.
    pub fn drop_non_words(&mut self) {
        let doubtful = std::mem::take(&mut self.doubtful);
        let mut next = doubtful.iter().peekable();
        self.retain(|start, word| next.next_if_eq(&&start).is_none() || has_alphanumeric(word));
    }

    /// Filters the words. `is_kept` receives each word's offset and bytes.
    pub fn retain(&mut self, mut is_kept: impl FnMut(u16, &[u8]) -> bool) {
        let (words, _) = self.edges.places[..self.edges.count].as_chunks_mut();
        let mut kept = 0;
        for at in 0..words.len() {
            let [start, end] = words[at];
            if is_kept(start, &self.lower[start.into()..end.into()]) {
                words[kept] = [start, end];
                kept += 1;
            }
        }
        self.edges.count = 2 * kept;
    }

    /// Records the words of a block. `starts` marks each word's first byte, and `ends` the byte after its last.
    #[inline(always)]
    pub(super) fn note<S: Simd>(&mut self, simd: S, at: usize, block: S::Block, starts: u64, ends: u64) {
        self.lines += u64::from(block.is(b'\n').count_ones());
        if self.is_for_sums {
            self.total += u64::from(starts.count_ones());
            return;
        }
        self.edges.note(simd, starts, ends, at);
        if let Some(to) = self.lower[at..].first_chunk_mut() {
            block.lower().store(to);
        }
    }
}

fn has_alphanumeric(word: &[u8]) -> bool {
    std::str::from_utf8(word).is_ok_and(|word| word.chars().any(is_alphanumeric))
}

/// Allocates zeroed memory, which costs nothing until it is touched.
pub fn zeros<T: Copy + Default, const N: usize>() -> Box<[T; N]> {
    let zeros = vec![T::default(); N].into_boxed_slice();
    zeros.try_into().unwrap_or_else(|_| unreachable!("it has N items"))
}

/// Returns the first safe cut at or after `known`, or the length of the text.
fn next_cut(mode: Mode, text: &[u8], known: usize) -> usize {
    // A cut also depends on the byte before it.
    let from = known.saturating_sub(1);
    first_cut(mode, &text[from..]).map_or(text.len(), |cut| from + cut)
}

/// Alternating start and end offsets of the words in a batch.
#[derive(Debug)]
struct Boundaries {
    places: Box<[u16; EDGES_MAX]>,
    count: usize,
}

/// Two adjacent words take at least three bytes, as in `a²`. The padding absorbs excess SIMD writes.
const EDGES_MAX: usize = BATCH_BYTES / 3 * 4 + 2 * LANES;

/// The indices of the set bits of each byte value. The remaining entries are unspecified.
pub static SET_BITS: [[u8; 8]; 256] = {
    let mut places = [[0; 8]; 256];
    let mut byte = 0;
    while byte < 256 {
        let (mut bit, mut count) = (0, 0);
        while bit < 8 {
            places[byte][count] = bit as u8;
            count += byte >> bit & 1;
            bit += 1;
        }
        byte += 1;
    }
    places
};

impl Boundaries {
    /// Records the offsets of the set bits. Bit 0 corresponds to byte `at`.
    #[inline(always)]
    fn note<S: Simd>(&mut self, simd: S, starts: u64, ends: u64, at: usize) {
        if starts & ends != 0 {
            return self.note_each(starts, ends, at);
        }
        let places = self.places[self.count..].first_chunk_mut();
        self.count += simd.places(starts | ends, at as u16, places.expect("a batch has no more words"));
    }

    /// The slow path, for blocks in which one word starts where another ends.
    #[inline(never)]
    fn note_each(&mut self, starts: u64, ends: u64, at: usize) {
        for place in ones(starts | ends) {
            self.places[self.count..self.count + 2].fill((at + place as usize) as u16);
            self.count += 1 + (starts & ends & 1 << place != 0) as usize;
        }
    }
}

/// See [`Simd::places`].
#[inline(always)]
pub fn places(bits: u64, base: u16, places: &mut [u16; PLACES]) -> usize {
    let upto = ones_up_to_each_byte(bits);
    for part in 0..8 {
        // Always write eight offsets; the next iteration overwrites the excess.
        let from = (upto << 8 >> (8 * part)) as u8 as usize;
        let set = &SET_BITS[(bits >> (8 * part)) as u8 as usize];
        let base = base + 8 * part as u16;
        if let Some(places) = places[from % LANES..].first_chunk_mut::<8>() {
            *places = set.map(|bit| base + u16::from(bit));
        }
    }
    (upto >> 56) as usize
}

/// In each byte, how many bits are set in it and in all lower ones.
#[inline(always)]
fn ones_up_to_each_byte(bits: u64) -> u64 {
    const ONES: u64 = 0x0101_0101_0101_0101;
    let pairs = bits - (bits >> 1 & (0x55 * ONES));
    let fours = (pairs & (0x33 * ONES)) + (pairs >> 2 & (0x33 * ONES));
    ((fours + (fours >> 4)) & (0x0f * ONES)).wrapping_mul(ONES)
}

/// The bit masks cannot segment the text at or just after byte `at`.
#[derive(Clone, Copy, Debug)]
pub struct NeedsScalar {
    pub at: usize,
}

struct FindBoundaries<'a> {
    mode: Mode,
    text: &'a [u8],
    batch: &'a mut Batch,
}

impl Job for FindBoundaries<'_> {
    type Output = Result<(), NeedsScalar>;

    #[inline(always)]
    fn run<S: Simd>(self, simd: S) -> Result<(), NeedsScalar> {
        let FindBoundaries { mode, text, batch } = self;
        (batch.edges.count, batch.total, batch.by_space, batch.lines) = (0, 0, 0, 0);
        batch.has_zeros = false;
        batch.doubtful.clear();
        batch.cut_lines.clear();
        match mode {
            Mode::Unicode | Mode::Words | Mode::WordsWith(_) => match batch.kinds.in_runs {
                true => segments::<S, true>(simd, text, batch),
                false => segments::<S, false>(simd, text, batch),
            },
            Mode::Whitespace | Mode::Ascii => spaces(simd, mode, text, batch),
        }
    }
}

/// Returns the block offsets. There is always a final, space-padded block, which terminates the last word.
#[inline(always)]
pub fn blocks(text: &[u8]) -> impl Iterator<Item = usize> {
    (0..text.len() / LANES + 1).map(|block| block * LANES)
}

#[inline(always)]
pub fn block<S: Simd>(simd: S, text: &[u8], at: usize) -> S::Block {
    match text[at..].first_chunk() {
        Some(block) => simd.load(block),
        None => {
            let mut last = [b' '; LANES];
            last[..text.len() - at].copy_from_slice(&text[at..]);
            simd.load(&last)
        }
    }
}

/// Splits a batch at whitespace.
#[inline(always)]
fn spaces<S: Simd>(simd: S, mode: Mode, text: &[u8], batch: &mut Batch) -> Result<(), NeedsScalar> {
    let (mut open, mut zeros, mut gaps) = (0, 0, Gaps::default());
    let mut characters = Characters::new(text);
    for at in blocks(text) {
        let block = block(simd, text, at);
        let is_wide = mode == Mode::Whitespace && block.high() != 0;
        if is_wide {
            characters.check(at)?;
        }
        let gaps = gaps.find(text, at, block, is_wide);
        let words = !gaps;
        let edges = words ^ (words << 1 | open);
        zeros |= block.is(0);
        batch.note(simd, at, block, edges & words, edges & gaps);
        open = words >> 63;
    }
    batch.has_zeros = zeros != 0;
    Ok(())
}

/// Computes the whitespace masks of consecutive blocks.
#[derive(Default)]
pub struct Gaps {
    /// The bytes of a whitespace character that carry over into the next block.
    reach: u64,
}

impl Gaps {
    /// Non-ASCII whitespace is recognised only if `is_wide` is set.
    #[inline(always)]
    pub fn find<B: Block>(&mut self, text: &[u8], at: usize, block: B, is_wide: bool) -> u64 {
        let mut gaps = block.spaces() | std::mem::take(&mut self.reach);
        if is_wide {
            // These are its only lead bytes. 0xE3 is common in Japanese, so the second byte is checked too.
            let ideographic = block.is(0xE3) & (block.is(0x80) >> 1 | 1 << 63);
            for place in ones(block.is(0xC2) | block.within(0xE1, 0xE2) | ideographic) {
                let bits = (1u64 << wide_space(&text[at + place as usize..])) - 1;
                gaps |= bits << place;
                self.reach |= bits >> 1 >> (63 - place);
            }
        }
        gaps
    }
}

/// Computes a text's totals in the mode `ascii`, in a single pass.
pub struct SumAscii<'a>(pub &'a [u8]);

impl Job for SumAscii<'_> {
    type Output = Sums;

    #[inline(always)]
    fn run<S: Simd>(self, simd: S) -> Sums {
        let (blocks, rest) = self.0.as_chunks();
        let mut sums = Sums { bytes: self.0.len() as u64, ..Sums::default() };
        let mut open = 0;
        for bytes in blocks {
            open = sums.add(simd.load(bytes), open);
        }
        sums.add(block(simd, rest, 0), open);
        sums
    }
}

impl Sums {
    /// `open` is 1 if the block begins within a word. Returns the same for the next one.
    #[inline(always)]
    fn add<B: Block>(&mut self, block: B, open: u64) -> u64 {
        let words = !block.spaces();
        self.total += u64::from((words & !(words << 1 | open)).count_ones());
        self.lines += u64::from(block.is(b'\n').count_ones());
        words >> 63
    }
}

/// Line feeds in a text.
pub fn count_lines(text: &[u8]) -> u64 {
    InstructionSet::best().run(SumAscii(text)).lines
}

/// Iterates over the indices of the set bits, lowest first.
#[inline(always)]
pub fn ones(mut bits: u64) -> impl Iterator<Item = u32> {
    std::iter::from_fn(move || {
        let place = (bits != 0).then(|| bits.trailing_zeros());
        bits &= bits.wrapping_sub(1);
        place
    })
}

/// Decodes characters on demand, validating UTF-8 only when needed.
#[derive(Debug)]
pub struct Characters<'a> {
    bytes: &'a [u8],
    /// The validated suffix of the text, with its offset.
    text: Option<(usize, &'a str)>,
}

impl<'a> Characters<'a> {
    #[inline(always)]
    pub fn new(bytes: &'a [u8]) -> Characters<'a> {
        Characters { bytes, text: None }
    }

    /// Validates the text from `at` onwards, once. The first call must not be past the first non-ASCII block.
    #[inline(always)]
    pub fn check(&mut self, at: usize) -> Result<(), NeedsScalar> {
        if self.text.is_none() {
            let rest = &self.bytes[at..];
            // `basic` is faster, but only `compat` reports the position of an error.
            let text = simdutf8::basic::from_utf8(rest)
                .or_else(|_| simdutf8::compat::from_utf8(rest))
                .map_err(|error| NeedsScalar { at: at + error.valid_up_to() })?;
            self.text = Some((at, text));
        }
        Ok(())
    }

    /// Returns the character that starts at this offset.
    #[inline(always)]
    pub fn at(&self, place: usize) -> Option<char> {
        let byte = *self.bytes.get(place)?;
        if byte.is_ascii() {
            return Some(byte.into());
        }
        let (from, text) = self.text?;
        text.get(place - from..)?.chars().next()
    }
}

#[cfg(test)]
mod tests {
    use crate::engine::Tally;
    use crate::mode::Mode;
    use crate::unicode::{is_white_space, wide_space};

    #[test]
    fn every_white_space_parts_words() {
        for space in (char::MIN..=char::MAX).filter(|character| is_white_space(*character)) {
            let mut tally = Tally::of_sums(Mode::Whitespace);
            tally.count(format!("a{space}b").as_bytes());
            assert_eq!(tally.sums().total, 2, "{space:?}");
        }
        for character in '\u{80}'..=char::MAX {
            let expected = if is_white_space(character) { character.len_utf8() } else { 0 };
            assert_eq!(wide_space(character.encode_utf8(&mut [0; 4]).as_bytes()), expected, "{character:?}");
        }
    }
}
