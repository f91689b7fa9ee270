//! The figures that word processors show: whitespace-separated words, and characters with and without spaces.
//!
//! They come from masks that word segmentation computes anyway, so a count needs no second pass over the text.

use super::batch::{Gaps, block, blocks, ones};
use super::simd::{Block, InstructionSet, Job, Simd};
use serde::{Deserialize, Serialize};

/// The length of a text in Unicode code points. Line ends and byte order marks are not counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct CharacterCounts {
    /// All characters.
    pub with_spaces: u64,
    /// The characters other than spaces, tabs, no-break spaces and other Unicode whitespace.
    pub without_spaces: u64,
}

/// Saturates, because stored counts come from other members.
impl std::ops::Add for CharacterCounts {
    type Output = CharacterCounts;

    fn add(self, other: CharacterCounts) -> CharacterCounts {
        CharacterCounts {
            with_spaces: self.with_spaces.saturating_add(other.with_spaces),
            without_spaces: self.without_spaces.saturating_add(other.without_spaces),
        }
    }
}

impl std::iter::Sum for CharacterCounts {
    fn sum<I: Iterator<Item = CharacterCounts>>(counts: I) -> CharacterCounts {
        counts.fold(CharacterCounts::default(), |sum, more| sum + more)
    }
}

/// Accumulates the figures over all blocks of a text, in order.
#[derive(Default)]
pub struct Scanner {
    gaps: Gaps,
    /// 1 if the previous block ended inside a word.
    open: u64,
    words: u64,
    /// Bytes that start no counted character. Subtracting these leaves out the padding of the last block.
    skipped: u64,
    without_spaces: u64,
}

impl Scanner {
    /// `high` is the mask of the block's non-ASCII bytes.
    #[inline(always)]
    pub fn add<B: Block>(&mut self, text: &[u8], at: usize, block: B, high: u64) {
        let words = !self.gaps.find(text, at, block, high != 0);
        self.words += u64::from((words & !(words << 1 | self.open)).count_ones());
        self.open = words >> 63;
        let mut skipped = block.within(b'\n', b'\r');
        if high != 0 {
            skipped |= block.within(0x80, 0xbf);
            let marks = block.is(0xef) & (block.is(0xbb) >> 1 | 1 << 63);
            for place in ones(high & !words & !skipped | marks) {
                // U+0085, U+2028, U+2029 and U+FEFF.
                if let [0xc2, 0x85, ..] | [0xe2, 0x80, 0xa8 | 0xa9, ..] | [0xef, 0xbb, 0xbf, ..] =
                    text[at + place as usize..]
                {
                    skipped |= 1 << place;
                }
            }
        }
        self.skipped += u64::from(skipped.count_ones());
        self.without_spaces += u64::from((words & !skipped).count_ones());
    }

    /// Returns the numbers of whitespace-separated words and of characters.
    #[inline(always)]
    pub fn finish(self, text: &[u8]) -> (u64, CharacterCounts) {
        let with_spaces = text.len() as u64 - self.skipped;
        (self.words, CharacterCounts { with_spaces, without_spaces: self.without_spaces })
    }
}

/// Runs a [`Scanner`] in a separate pass.
pub fn scan(instructions: InstructionSet, text: &[u8]) -> (u64, CharacterCounts) {
    instructions.run(Scan(text))
}

struct Scan<'a>(&'a [u8]);

impl Job for Scan<'_> {
    type Output = (u64, CharacterCounts);

    #[inline(always)]
    fn run<S: Simd>(self, simd: S) -> Self::Output {
        let mut scanner = Scanner::default();
        for at in blocks(self.0) {
            let block = block(simd, self.0, at);
            scanner.add(self.0, at, block, block.high());
        }
        scanner.finish(self.0)
    }
}
