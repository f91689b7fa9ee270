//! Finds characters that normalisation rewrites or removes. They can hide a match from a search of the raw bytes.

use super::batch::{block, ones};
use super::simd::{Block, InstructionSet, Job, LANES, Simd};

/// Returns the offset of the next character, at or after `from`, that normalisation may rewrite or remove, such as a
/// ligature, combining accent or soft hyphen. False positives are possible. All other letters keep their byte length
/// and order.
pub fn next_hidden(text: &[u8], from: usize) -> Option<usize> {
    InstructionSet::best().run(FindHidden { text, from })
}

struct FindHidden<'a> {
    text: &'a [u8],
    from: usize,
}

impl Job for FindHidden<'_> {
    type Output = Option<usize>;

    #[inline(always)]
    fn run<S: Simd>(self, simd: S) -> Option<usize> {
        let FindHidden { text, from } = self;
        let mut at = from;
        while at < text.len() {
            let first = block(simd, text, at);
            if first.high() != 0 {
                let second = block(simd, text, at + 1);
                let third = block(simd, text, text.len().min(at + 2));
                if let Some(place) = ones(hidden(first, second, third)).next() {
                    return Some(at + place as usize);
                }
            }
            at += LANES;
        }
        None
    }
}

/// Classifies characters by their first two or three bytes.
#[inline(always)]
fn hidden<B: Block>(first: B, second: B, third: B) -> u64 {
    // Soft hyphens, combining accents and directional marks.
    let of_two = first.is(0xc2) & second.is(0xad)
        | first.is(0xcc)
        | first.is(0xcd) & second.within(0x80, 0xaf)
        | first.is(0xd8) & second.is(0x9c);
    // Joiners, more directional marks, and the ohm, kelvin and angstrom signs.
    let of_e2 = second.is(0x80) & (third.within(0x8c, 0x8f) | third.within(0xaa, 0xae))
        | second.is(0x81) & third.within(0xa0, 0xaf)
        | second.is(0x84) & third.within(0xa6, 0xab);
    // Hangul jamo and the Greek prosgegrammeni.
    let of_e1 = second.within(0x84, 0x87) | second.is(0xbe) & third.is(0xbe);
    // Combining kana voicing marks.
    let of_e3 = second.is(0x82) & third.within(0x99, 0x9a);
    // Ligatures, compatibility ideographs and variation selectors.
    let of_ef = second.within(0xa4, 0xad)
        | second.is(0xb8) & third.within(0x80, 0x8f)
        | second.is(0xbb) & third.is(0xbf);
    of_two
        | first.is(0xe2) & of_e2
        | first.is(0xe1) & of_e1
        | first.is(0xe3) & of_e3
        | first.is(0xef) & of_ef
        | first.is(0xf0) & second.is(0xaf)
        | first.is(0xf3) & second.is(0xa0)
}
