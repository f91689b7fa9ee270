//! UAX #29 word segmentation with bit masks.
//!
//! A word is a run of letters, digits and connectors (WB5, WB8 to WB10, WB13a, WB13b). An infix such as an apostrophe
//! joins the run if it has the right neighbours (WB6, WB7, WB11, WB12). Katakana forms its own runs (WB13), and any
//! other letter is a word by itself (WB999). A mark takes the class of the previous character (WB4).
//!
//! Rare cases are left to the scalar tokenizer: invalid UTF-8, a mark after an infix, an alphabetic mark after a
//! non-letter, a quote after a Hebrew letter, and a pictograph joined to a word.

use super::batch::{Batch, Characters, NeedsScalar, block, blocks, ones};
use super::characters::Scanner;
use super::kinds::{CLASSES, Class, Kind, Kinds};
use super::simd::{Block, ByteSet, LANES, Simd};
use crate::unspaced::bigrams;

/// `IN_RUNS` is a constant so that the loop of the mode `unicode` needs no registers for hyphens and characters.
#[inline(always)]
pub fn segments<S: Simd, const IN_RUNS: bool>(
    simd: S,
    text: &[u8],
    batch: &mut Batch,
) -> Result<(), NeedsScalar> {
    let mut others = NonAscii::new(text);
    let mut state = Segmenter::<IN_RUNS>::default();
    for at in blocks(text) {
        let block = block(simd, text, at);
        match block.high() | state.before.katakana | state.before.singles {
            0 => state.add::<S, true>(simd, at, block, &mut others, batch)?,
            _ => state.add::<S, false>(simd, at, block, &mut others, batch)?,
        }
    }
    if IN_RUNS {
        (batch.by_space, batch.characters) = state.scanner.finish(text);
    }
    Ok(())
}

/// What one block passes on to the next.
#[derive(Default)]
struct Segmenter<const IN_RUNS: bool> {
    /// 1 if the previous block ended inside a run.
    open: u64,
    /// 1 if it may have ended in a hyphen.
    hyphen_before: u64,
    before: Last,
    scanner: Scanner,
}

impl<const IN_RUNS: bool> Segmenter<IN_RUNS> {
    /// Compiled separately for ASCII blocks, so that their path has no checks for other characters and keeps its masks in registers.
    #[inline(always)]
    fn add<S: Simd, const IS_ASCII: bool>(
        &mut self,
        simd: S,
        at: usize,
        block: S::Block,
        others: &mut NonAscii,
        batch: &mut Batch,
    ) -> Result<(), NeedsScalar> {
        let high = if IS_ASCII { 0 } else { block.high() };
        if IN_RUNS {
            self.scanner.add(others.text, at, block, high);
            // CR and `-` differ only in the case bit, so this also matches CRLF. `for_each_pair` checks each candidate.
            let wide = if IS_ASCII { 0 } else { block.is(0xad) | block.is(0x90) };
            let hyphens = block.folded().is(b'-') | wide;
            let cut = block.is(b'\n') & (hyphens << 1 | self.hyphen_before);
            if cut != 0 {
                note_places(&mut batch.cut_lines, at, cut);
            }
            self.hyphen_before = hyphens >> 63;
        }
        let classes = Classes::of_ascii(block);
        let infixes = classes.between_letters | classes.between_digits;
        // Classifying every ASCII byte is cheaper than a mispredicted branch for each infix.
        let next = others.text.get(at + LANES).copied().unwrap_or(b' ');
        // One branch tests both for an infix in the last byte and for a non-ASCII byte after it.
        let after = match infixes >> 56 & u64::from(next) & 0x80 {
            0 => First::of_ascii(next),
            _ => others.first_of_next(&mut batch.kinds, at)?,
        };
        let BlockMasks { runs, forced, odd, last } = if IS_ASCII {
            let runs = classes.runs(self.before, after);
            BlockMasks { runs, forced: 0, odd: classes.connectors, last: classes.last() }
        } else {
            let firsts = LeadBytes::of(block, IN_RUNS);
            others.find(&mut batch.kinds, classes, self.before, after, firsts, high, at)?
        };
        let left = runs << 1 | self.open;
        let starts = runs & (!left | forced);
        batch.note(simd, at, block, starts, left & (!runs | forced));
        if starts & odd != 0 {
            note_places(&mut batch.doubtful, at, starts & odd);
        }
        (self.open, self.before) = (runs >> 63, last);
        Ok(())
    }
}

/// Appends the offsets of a block's set bits.
#[cold]
fn note_places(places: &mut Vec<u16>, at: usize, bits: u64) {
    places.extend(ones(bits).map(|place| (at + place as usize) as u16));
}

/// The masks computed for a block.
struct BlockMasks {
    /// Bytes that are part of a word.
    runs: u64,
    /// Bytes that have a boundary before them, even inside a run.
    forced: u64,
    /// Bytes that are neither letters nor numbers, but may be in a run.
    odd: u64,
    last: Last,
}

/// The class of a block's last byte, as carry bits (0 or 1).
#[derive(Clone, Copy, Default)]
struct Last {
    letters: u64,
    digits: u64,
    connectors: u64,
    katakana: u64,
    singles: u64,
}

/// The class of the next block's first byte (0 or 1), for an infix that precedes it.
#[derive(Clone, Copy, Default)]
struct First {
    letters: u64,
    digits: u64,
}

impl First {
    #[inline(always)]
    fn of_ascii(byte: u8) -> First {
        let is_letter = (byte | 0x20).wrapping_sub(b'a') < 26;
        First { letters: is_letter.into(), digits: byte.is_ascii_digit().into() }
    }
}

/// A block's masks by character class.
#[derive(Clone, Copy)]
struct Classes {
    letters: u64,
    digits: u64,
    connectors: u64,
    between_letters: u64,
    between_digits: u64,
}

/// Infixes that join letters.
const BETWEEN_LETTERS: ByteSet<3> = ByteSet::new(*b".':");

/// Infixes that join digits.
const BETWEEN_DIGITS: ByteSet<4> = ByteSet::new(*b".',;");

impl Classes {
    #[inline(always)]
    fn of_ascii<B: Block>(block: B) -> Classes {
        Classes {
            letters: block.folded().within(b'a', b'z'),
            digits: block.within(b'0', b'9'),
            connectors: block.is(b'_'),
            between_letters: block.among(&BETWEEN_LETTERS),
            between_digits: block.among(&BETWEEN_DIGITS),
        }
    }

    /// Returns the mask of bytes in runs, given the bytes adjacent to the block.
    #[inline(always)]
    fn runs(self, before: Last, after: First) -> u64 {
        let letters = between(before.letters, self.letters, after.letters) & self.between_letters;
        let digits = between(before.digits, self.digits, after.digits) & self.between_digits;
        self.letters | self.digits | self.connectors | letters | digits
    }

    #[inline(always)]
    fn last(self) -> Last {
        let Classes { letters, digits, connectors, .. } = self;
        Last { letters: letters >> 63, digits: digits >> 63, connectors: connectors >> 63, ..Last::default() }
    }
}

/// Returns the bits whose neighbours are both set.
#[inline(always)]
fn between(before: u64, own: u64, after: u64) -> u64 {
    (own << 1 | before) & (own >> 1 | after << 63)
}

/// Masks of a block's UTF-8 lead bytes. Many lead bytes determine the class, which saves decoding and a lookup.
#[derive(Clone, Copy)]
struct LeadBytes {
    all: u64,
    /// Latin, Cyrillic, Hangul.
    letters: u64,
    /// Ideographs, and most of Hiragana.
    singles: u64,
    /// Characters that stay in runs until a dictionary splits them.
    unparted: u64,
}

impl LeadBytes {
    #[inline(always)]
    fn of<B: Block>(block: B, in_runs: bool) -> LeadBytes {
        // The next block is not available, so characters that cross into it need a lookup.
        let before = |second: u64| second >> 1;
        let signs = block.is("×".as_bytes()[1]) | block.is("÷".as_bytes()[1]);
        let latin = block.is(0xC3) & before(!signs);
        // The modifier letters used in phonetic transcription.
        let modifiers = block.is(0xCB) & before(block.within("ˆ".as_bytes()[1], "ˑ".as_bytes()[1]));
        let letters = latin
            | modifiers
            | block.within(0xC4, 0xCA)
            | block.within(0xD0, 0xD1)
            | block.within(0xEB, 0xEC);
        // Everything that shares these two lead bytes, except U+3040, which is not a letter.
        let hiragana = block.is(0xE3) & before(block.is("ぁ".as_bytes()[1]) & before(!block.is(0x80)));
        let hexagrams = block.is("䷀".as_bytes()[1]);
        let singles = block.within(0xE5, 0xE9) | hiragana | block.is(0xE4) & before(!hexagrams);
        let (joined, unparted) = if in_runs { (singles, block.within(0xE3, 0xE9)) } else { (0, 0) };
        let (letters, singles) = (letters | joined, singles ^ joined);
        LeadBytes { all: block.within(0xC0, 0xFF), letters, singles, unparted }
    }

    /// Returns the lead bytes whose characters need a lookup.
    #[inline(always)]
    fn others(self) -> u64 {
        self.all & !(self.letters | self.singles)
    }

    /// Returns the class of the last character in the mask `some`, if its lead byte determines it.
    #[inline(always)]
    fn class_of_last(self, some: u64) -> Option<Class> {
        let last = 1 << (self.all & some).checked_ilog2()?;
        match (self.letters & last, self.singles & last) {
            (0, 0) => None,
            (0, _) => Some(Class::Single),
            _ => Some(Class::Letter),
        }
    }
}

/// The state for classifying non-ASCII characters.
struct NonAscii<'a> {
    text: &'a [u8],
    characters: Characters<'a>,
    /// The class of the previous such character; for a mark, that of its base.
    last: Class,
}

impl<'a> NonAscii<'a> {
    #[inline(always)]
    fn new(text: &'a [u8]) -> NonAscii<'a> {
        let characters = Characters::new(text);
        NonAscii { text, characters, last: Class::Other }
    }

    /// Computes the masks of a block that contains or follows non-ASCII bytes. `high` marks those bytes.
    #[inline(always)]
    #[allow(clippy::too_many_arguments)]
    fn find(
        &mut self,
        kinds: &mut Kinds,
        mut classes: Classes,
        before: Last,
        after: First,
        firsts: LeadBytes,
        high: u64,
        at: usize,
    ) -> Result<BlockMasks, NeedsScalar> {
        let mut by_class = [0; CLASSES];
        by_class[Class::Letter as usize] = firsts.letters;
        by_class[Class::Single as usize] = firsts.singles;
        let (mut single_firsts, mut odd) = (firsts.singles, classes.connectors);
        if high != 0 {
            self.characters.check(at)?;
            if firsts.others() != 0 {
                self.look_up(kinds, &mut by_class, &mut single_firsts, &mut odd, firsts, at)?;
            }
            self.last = firsts.class_of_last(u64::MAX).unwrap_or(self.last);
        }
        let rest = high & !firsts.all;
        let of = |class: Class, before: u64| {
            // The carry of the addition clears the continuation bytes that follow these lead bytes.
            let leads = by_class[class as usize];
            leads | rest & !rest.wrapping_add(leads << 1 | before)
        };
        classes.letters |= of(Class::Letter, before.letters) | of(Class::Hebrew, 0);
        classes.digits |= of(Class::Digit, before.digits);
        classes.connectors |= of(Class::Connector, before.connectors);
        let katakana = of(Class::Katakana, before.katakana);
        let singles = of(Class::Single, before.singles);

        let after_katakana = katakana << 1 | before.katakana;
        let connected = classes.connectors << 1 | before.connectors;
        let begins = katakana & !after_katakana & !connected;
        let ends = !katakana & after_katakana & !classes.connectors;
        let after_singles = (singles << 1 | before.singles) & !singles;
        Ok(BlockMasks {
            runs: classes.runs(before, after) | katakana | singles,
            forced: single_firsts | after_singles | begins | ends | self.parted(firsts.unparted, at),
            odd,
            last: Last { katakana: katakana >> 63, singles: singles >> 63, ..classes.last() },
        })
    }

    /// Returns the `letters` that certainly start a word. Splitting there leaves fewer and shorter distinct runs.
    #[inline(always)]
    fn parted(&self, letters: u64, at: usize) -> u64 {
        let Some(bigrams) = (letters != 0).then(bigrams).flatten() else { return 0 };
        let unit = |bytes: &[u8]| bytes.iter().fold(0u16, |bits, byte| bits << 6 | u16::from(byte % 64));
        let mut parted = 0;
        for place in ones(letters) {
            // The previous character, this one and the next.
            let around =
                self.text.get((at + place as usize).wrapping_sub(3)..).and_then(<[u8]>::first_chunk::<9>);
            let Some(around) = around else { continue };
            // A combining voicing mark turns a kana into a different character.
            let has_mark = unit(&around[6..]).wrapping_sub(0x3099) < 2;
            let breaks = bigrams.breaks_between(unit(&around[..3]), unit(&around[3..6]));
            parted |= u64::from(breaks & (around[0] >= 0xE3) & !has_mark) << place;
        }
        parted
    }

    /// Classifies the non-ASCII character after the block at `at`, which ends in an infix.
    #[inline(never)]
    fn first_of_next(&mut self, kinds: &mut Kinds, at: usize) -> Result<First, NeedsScalar> {
        self.characters.check(at)?;
        let class =
            self.characters.at(at + LANES).map_or(Class::Other, |character| kinds.of(character).class);
        let is_letter = matches!(class, Class::Letter | Class::Hebrew);
        Ok(First { letters: is_letter.into(), digits: (class == Class::Digit).into() })
    }

    /// Classifies the characters whose lead byte is not enough.
    #[inline(never)]
    fn look_up(
        &mut self,
        kinds: &mut Kinds,
        by_class: &mut [u64; CLASSES],
        single_firsts: &mut u64,
        odd: &mut u64,
        firsts: LeadBytes,
        at: usize,
    ) -> Result<(), NeedsScalar> {
        for place in ones(firsts.others()) {
            let start = at + place as usize;
            let Some(character) = self.characters.at(start) else { break };
            let kind = kinds.of(character);
            let class = if kind.is_certain {
                self.last = kind.class;
                kind.class
            } else {
                self.last = firsts.class_of_last((1 << place) - 1).unwrap_or(self.last);
                self.class(kinds, kind, start, start + character.len_utf8())?
            };
            by_class[class as usize] |= 1 << place;
            *single_firsts |= u64::from(kind.class == Class::Single) << place;
            *odd |= u64::from(!kind.is_alphanumeric) << place;
        }
        Ok(())
    }

    /// Resolves the class of a character that depends on its context.
    #[inline(always)]
    fn class(
        &mut self,
        kinds: &mut Kinds,
        kind: Kind,
        start: usize,
        end: usize,
    ) -> Result<Class, NeedsScalar> {
        let hard = Err(NeedsScalar { at: start });
        let is_in_no_word = kind.class == Class::Other && self.last == Class::Other;
        if kind.is_pictograph && !is_in_no_word && self.text[..start].ends_with("\u{200d}".as_bytes()) {
            return hard; // WB3c
        }
        let class = match kind.class {
            Class::Mark => match self.before(kinds, start) {
                Class::BetweenLetters | Class::BetweenDigits | Class::BetweenEither => return hard,
                Class::Other if kind.is_alphanumeric => return hard,
                base => base,
            },
            infix @ (Class::BetweenLetters | Class::BetweenDigits | Class::BetweenEither) => {
                let before = self.before(kinds, start);
                let after = self.characters.at(end).map_or(Class::Other, |after| kinds.of(after).class);
                self.last = infix;
                return match (before, after) {
                    (Class::Letter | Class::Hebrew | Class::Digit, Class::Mark) => hard,
                    (Class::Letter | Class::Hebrew, Class::Letter | Class::Hebrew)
                        if infix != Class::BetweenDigits =>
                    {
                        Ok(Class::Letter)
                    }
                    (Class::Digit, Class::Digit) if infix != Class::BetweenLetters => Ok(Class::Digit),
                    _ => Ok(Class::Other),
                };
            }
            class => class,
        };
        if class == Class::Hebrew && matches!(self.text.get(end), Some(b'\'' | b'"')) {
            return hard; // WB7a to WB7c
        }
        self.last = class;
        Ok(class)
    }

    /// Returns the class of the character before `start`, skipping marks.
    #[inline(always)]
    fn before(&self, kinds: &mut Kinds, start: usize) -> Class {
        match start.checked_sub(1).map(|before| self.text[before]) {
            None => Class::Other,
            Some(byte) if byte.is_ascii() => kinds.of(byte.into()).class,
            Some(_) => self.last,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::simd::LANES;
    use super::*;

    #[test]
    fn characters_are_classified_by_their_first_bytes() {
        for character in (char::MIN..=char::MAX).filter(|character| !character.is_ascii()) {
            let mut block = [b' '; LANES];
            character.encode_utf8(&mut block);
            let kind = Kind::of(character);
            if let Some(class) = LeadBytes::of(block, false).class_of_last(1) {
                let is_so = kind.is_certain && kind.is_alphanumeric && kind.class == class;
                assert!(is_so, "{character:?} is {kind:?}");
            }
        }
    }
}
