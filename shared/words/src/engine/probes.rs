//! Scans for a few bytes. The page is optimised for size, so the compiler does not vectorise plain loops there.

use super::batch::{block, blocks};
use super::simd::{Block, InstructionSet, Job, LANES, Simd};
use std::ops::Range;

/// Tests the byte at an offset from a position: it must equal `value` once the bits of `mask` are set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Probe {
    offset: usize,
    mask: u8,
    value: u8,
}

impl Probe {
    /// The bits of `mask` must be set in `value` too.
    #[inline]
    pub fn new(offset: usize, mask: u8, value: u8) -> Probe {
        Probe { offset, mask, value }
    }

    #[inline(always)]
    fn test<S: Simd>(self, simd: S, text: &[u8], at: usize) -> u64 {
        block(simd, text, text.len().min(at + self.offset)).with(self.mask).is(self.value)
    }
}

/// Skips whole blocks of 64 positions in which none passes all probes. Returns the first position that was not skipped.
pub fn skip_to_probes(text: &[u8], positions: Range<usize>, probes: [Probe; 3]) -> usize {
    InstructionSet::best().run(Skip { text, positions, probes })
}

struct Skip<'a> {
    text: &'a [u8],
    positions: Range<usize>,
    probes: [Probe; 3],
}

impl Job for Skip<'_> {
    type Output = usize;

    #[inline(always)]
    fn run<S: Simd>(self, simd: S) -> usize {
        let Skip { text, positions, probes: [first, second, third] } = self;
        let mut at = positions.start;
        while at + LANES <= positions.end {
            let passed = first.test(simd, text, at) & second.test(simd, text, at);
            if passed != 0 && passed & third.test(simd, text, at) != 0 {
                break;
            }
            at += LANES;
        }
        at
    }
}

/// Whether the text may contain an unspaced script, judging by the first two bytes of each character.
pub fn may_be_unspaced(text: &[u8]) -> bool {
    InstructionSet::best().run(FindUnspaced(text))
}

struct FindUnspaced<'a>(&'a [u8]);

impl Job for FindUnspaced<'_> {
    type Output = bool;

    #[inline(always)]
    fn run<S: Simd>(self, simd: S) -> bool {
        let FindUnspaced(text) = self;
        for at in blocks(text) {
            let first = block(simd, text, at);
            if first.high() == 0 {
                continue;
            }

            let second = block(simd, text, at + 1);
            let found = first.within(0xe3, 0xe9)
                | first.is(0xe0) & second.within(0xb8, 0xbb)
                | first.is(0xe1) & (second.within(0x80, 0x82) | second.within(0x9e, 0x9f))
                | first.is(0xef) & second.within(0xa4, 0xbf)
                | first.is(0xf0) & second.within(0xa0, 0xbf);
            if found != 0 {
                return true;
            }
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_instruction_set_stops_at_the_block_of_the_first_match() {
        let probe = |offset, value| Probe { offset, mask: 0x20, value };
        let probes = [probe(0, b'z'), probe(2, b'b'), probe(4, b'a')];
        for set in InstructionSet::all() {
            for before in 0..3 * LANES {
                let text = format!("zebr {}ZeBra", "z".repeat(before));
                let at = set.run(Skip { text: text.as_bytes(), positions: 0..text.len(), probes });
                assert_eq!(at, (before + 5) / LANES * LANES, "{set:?}");
            }
        }
    }

    #[test]
    fn every_instruction_set_finds_thai_across_the_border_of_a_block() {
        for set in InstructionSet::all() {
            for before in 0..3 * LANES {
                let padding = " ".repeat(before);
                assert!(set.run(FindUnspaced(format!("{padding}ก").as_bytes())), "{set:?}");
                assert!(!set.run(FindUnspaced(format!("{padding}’क").as_bytes())), "{set:?}");
            }
        }
    }
}
