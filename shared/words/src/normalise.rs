//! Normalisation for the mode `words`: words that look the same count as the same, however they are encoded.
//!
//! The engine counts raw UAX #29 segments, or runs of them, and normalises each distinct one once at the end. The
//! cost therefore depends on the vocabulary, not on the length of the text.

use super::engine::{Class, Kind, may_be_unspaced};
use super::formulas::{Formulas, is_script_digit};
use super::mode::Mode;
use super::offsets::{Visitor, within};
use super::options::WordOptions;
use super::tokens::{has_uppercase, lowercase};
use super::unicode::push_lowercase;
use super::unspaced::{is_plain_ideograph, is_unspaced, runs, split_ideographs, split_run};
use std::ops::Range;
use std::sync::LazyLock;
use unicode_normalization::char::canonical_combining_class;
use unicode_normalization::{IsNormalized, UnicodeNormalization, is_nfc_quick};

/// Calls `word` with each normalised word of a segment; nearly always there is one. `scratch` is a reusable buffer.
pub(super) fn for_each_normalised(
    mode: Mode,
    segment: &str,
    scratch: &mut Vec<u8>,
    mut word: impl FnMut(&[u8]),
) {
    for_each_normalised_at(mode, segment, scratch, |normalised, _| word(normalised));
}

/// Like [`for_each_normalised`], with each word's byte range in the segment.
pub(super) fn for_each_normalised_at(
    mode: Mode,
    segment: &str,
    scratch: &mut Vec<u8>,
    mut word: impl FnMut(&[u8], Range<usize>),
) {
    let mut word = |raw: &[u8], at| word(trimmed(mode, raw), at);
    // These are the lead bytes of all superscript and subscript digits.
    let may_have_formula = mode.is_words() && segment.bytes().any(|byte| matches!(byte, 0xc2 | 0xe2));
    let mut formulas = (may_have_formula && segment.contains(is_script_digit)).then(Formulas::default);
    for_each_part(segment, mode, scratch, |part, at| match &mut formulas {
        Some(formulas) => {
            formulas.push(&String::from_utf8_lossy(part), at.clone(), &segment[at.end..], &mut word)
        }
        None => word(part, at),
    });
    formulas.iter_mut().for_each(|formulas| formulas.finish(&mut word));
}

/// Removes the underscores with which plain texts mark italics, in the modes that do so.
#[inline(always)]
pub(super) fn trimmed(mode: Mode, mut word: &[u8]) -> &[u8] {
    while let [b'_', rest @ ..] | [rest @ .., b'_'] = word
        && mode.is_words()
    {
        word = rest;
    }
    word
}

fn for_each_part(
    segment: &str,
    mode: Mode,
    scratch: &mut Vec<u8>,
    mut word: impl FnMut(&[u8], Range<usize>),
) {
    // It has no other letters, but must not ask for the dictionary.
    if segment.is_empty() {
        return;
    }
    if segment.chars().all(is_plain_ideograph) {
        return split_ideographs(segment, |part| word(part.as_bytes(), within(segment, part)));
    }
    let (mut are_themselves, mut may_be_several) = (true, false);
    for letter in segment.chars().map(Letter::of) {
        are_themselves &= matches!(letter, Letter::Itself | Letter::Lowercase);
        may_be_several |= letter == Letter::Alone;
    }
    // Some capitals are not in NFC although their lower case is, such as the kelvin sign.
    let keeps_case = mode.has(WordOptions::CASE);
    if are_themselves && !(keeps_case && has_uppercase(segment.as_bytes())) {
        let raw = segment.as_bytes();
        let is_cased = has_uppercase(raw) || raw.iter().any(u8::is_ascii_uppercase);
        return word(if is_cased && !keeps_case { lowercase(segment, scratch) } else { raw }, 0..raw.len());
    }
    if may_be_several {
        return runs(segment, |run| {
            let start = within(segment, run).start;
            for_each_in_run(run, mode, scratch, &mut |normalised, at| {
                word(normalised, start + at.start..start + at.end)
            });
        });
    }
    for_each_in_run(segment, mode, scratch, &mut word);
}

/// A quick check that a segment, with its ASCII letters already lower-cased, needs only to be [`trimmed`]. It does not
/// validate UTF-8.
pub(super) fn is_normalised(segment: &[u8]) -> bool {
    let mut rest = segment;
    let bits = |byte: &u8| u32::from(byte % 64);
    loop {
        let letter = match rest {
            [] => return true,
            [..0x80, behind @ ..] => {
                rest = behind;
                continue;
            }
            [first @ 0xc2..0xe0, second, behind @ ..] => {
                rest = behind;
                (bits(first) % 32) << 6 | bits(second)
            }
            [first @ 0xe0..0xf0, second, third, behind @ ..] => {
                rest = behind;
                (bits(first) % 16) << 12 | bits(second) << 6 | bits(third)
            }
            _ => return false,
        };
        match KNOWN.get(letter as usize) {
            Some(Letter::Lowercase) => {}
            None if HANGUL.contains(&letter) => {}
            _ => return false,
        }
    }
}

const HANGUL: std::ops::RangeInclusive<u32> = '가' as u32..='힣' as u32;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Letter {
    /// Needs only lower-casing, and never splits a word. Most words contain nothing more complex.
    Itself,
    /// Like `Itself`, but already lowercase or caseless.
    Lowercase,
    /// May be a separate word within a run.
    Alone,
    /// May be rewritten, always or in some contexts.
    Other,
}

static KNOWN: LazyLock<Vec<Letter>> = LazyLock::new(|| ('\0'..'\u{3000}').map(Letter::find).collect());

impl Letter {
    fn of(letter: char) -> Letter {
        match KNOWN.get(letter as usize) {
            Some(known) => *known,
            None if HANGUL.contains(&(letter as u32)) => Letter::Lowercase,
            None => Letter::Alone,
        }
    }

    fn find(letter: char) -> Letter {
        // Viramas (class 9) have a combining class of their own, so they are never reordered.
        let stays = |letter: char| {
            matches!(canonical_combining_class(letter), 0 | 9)
                && is_nfc_quick(std::iter::once(letter)) == IsNormalized::Yes
        };
        let (mut text, mut lower) = ([0; 4], Vec::new());
        let text = letter.encode_utf8(&mut text);
        push_lowercase(text, &mut lower);
        let is_itself =
            matches!(mapping(letter), Mapping::Itself) && String::from_utf8_lossy(&lower).chars().all(stays);
        match Kind::of(letter).class {
            Class::Single | Class::Katakana => Letter::Alone,
            _ if is_unspaced(text) => Letter::Alone,
            _ if is_itself && lower == text.as_bytes() => Letter::Lowercase,
            _ if is_itself => Letter::Itself,
            _ => Letter::Other,
        }
    }
}

fn for_each_in_run(run: &str, mode: Mode, scratch: &mut Vec<u8>, word: Visitor<'_>) {
    let keeps_case = mode.has(WordOptions::CASE);
    let mut spelled = |part: &str, at: Range<usize>| {
        scratch.clear();
        match keeps_case {
            true => scratch.extend_from_slice(part.as_bytes()),
            false => push_lowercase(part, scratch),
        }
        let lower = std::str::from_utf8(scratch).expect("lower case of a text is a text");
        match is_nfc_quick(lower.chars()) {
            IsNormalized::Yes => word(scratch, at),
            _ => word(lower.nfc().collect::<String>().as_bytes(), at),
        }
    };
    match plain(run) {
        None => split_run(mode, run, |part| spelled(part, within(run, part))),
        // Segment again: a substituted apostrophe or space may split where the original character joined.
        Some(Plain { text, origins }) => {
            let origin = |at: usize| origins.get(at).copied().unwrap_or(run.len());
            runs(&text, |run| {
                split_run(mode, run, |part| {
                    let Range { start, end } = within(&text, part);
                    spelled(part, origin(start)..origin(end));
                });
            });
        }
    }
}

/// Whether normalisation may change the number of words. Only U+202F, U+02BC, superscript and subscript digits, and
/// dictionary segmentation can.
pub(super) fn may_change_number(text: &[u8]) -> bool {
    const PART_BYTES: usize = 4096;
    let is_one = |pair: &[u8]| {
        let (first, second) = (pair[0], pair[1]);
        (pair == [0x80, 0xaf])
            | (pair == [0xca, 0xbc])
            | (first == 0xc2) & ((second | 1 == 0xb3) | (second == 0xb9))
            | (first == 0x81) & (0xb0..=0xb9).contains(&second)
            | (first == 0x82) & (0x80..=0x89).contains(&second)
    };
    // The loop has no early exit, so that the compiler can vectorise it.
    let has_one = |start| {
        let part: &[u8] = &text[start..text.len().min(start + PART_BYTES + 1)];
        !part.is_ascii()
            && (part.windows(2).fold(false, |found, pair| found | is_one(pair)) || may_be_unspaced(part))
    };
    (0..text.len()).step_by(PART_BYTES).any(has_one)
}

struct Plain {
    text: String,
    /// For each byte of `text`, the offset of its source character in the segment.
    origins: Vec<usize>,
}

/// Removes invisible characters and unifies look-alikes. Returns `None` if the segment has neither.
fn plain(segment: &str) -> Option<Plain> {
    if !segment.chars().any(|character| !matches!(mapping(character), Mapping::Itself)) {
        return None;
    }
    let (mut plain, mut origins) = (String::with_capacity(segment.len()), Vec::with_capacity(segment.len()));
    for (at, character) in segment.char_indices() {
        let beside = || (plain.chars().next_back(), segment[at + character.len_utf8()..].chars().next());
        match mapping(character) {
            Mapping::Itself => plain.push(character),
            Mapping::As(text) => plain.push_str(text),
            // Joiners are part of the spelling in Persian and Indic scripts.
            Mapping::Joiner => {
                if let (Some(before), Some(after)) = beside()
                    && is_joined(before)
                    && is_joined(after)
                {
                    plain.push(character);
                }
            }
            Mapping::NarrowSpace => {
                let belongs = |beside: char| beside.is_ascii_digit() || is_mongolian(beside);
                let is_within =
                    matches!(beside(), (Some(before), Some(after)) if belongs(before) && belongs(after));
                plain.push(if is_within { character } else { ' ' });
            }
        }
        origins.resize(plain.len(), at);
    }
    Some(Plain { text: plain, origins })
}

enum Mapping {
    Itself,
    As(&'static str),
    Joiner,
    NarrowSpace,
}

fn mapping(character: char) -> Mapping {
    match character {
        '\u{2bc}' | '\u{2019}' | '\u{ff07}' => Mapping::As("'"),
        // Soft hyphens, directional marks, word joiners and variation selectors.
        '\u{ad}'
        | '\u{34f}'
        | '\u{61c}'
        | '\u{200e}'..='\u{200f}'
        | '\u{202a}'..='\u{202e}'
        | '\u{2060}'..='\u{2064}'
        | '\u{2066}'..='\u{206f}'
        | '\u{fe00}'..='\u{fe0f}'
        | '\u{feff}'
        | '\u{e0100}'..='\u{e01ef}' => Mapping::As(""),
        '\u{200c}' | '\u{200d}' => Mapping::Joiner,
        '\u{202f}' => Mapping::NarrowSpace,
        'ﬀ' => Mapping::As("ff"),
        'ﬁ' => Mapping::As("fi"),
        'ﬂ' => Mapping::As("fl"),
        'ﬃ' => Mapping::As("ffi"),
        'ﬄ' => Mapping::As("ffl"),
        'ﬅ' | 'ﬆ' => Mapping::As("st"),
        _ => Mapping::Itself,
    }
}

/// Whether the character's script uses contextual shaping.
fn is_joined(character: char) -> bool {
    matches!(
        character,
        '\u{600}'..='\u{dff}'
            | '\u{f00}'..='\u{109f}'
            | '\u{1700}'..='\u{18af}'
            | '\u{1a20}'..='\u{1cff}'
            | '\u{a800}'..='\u{abff}'
            | '\u{fb50}'..='\u{fdff}'
            | '\u{fe70}'..='\u{fefc}'
            | '\u{10a00}'..='\u{11fff}'
    )
}

fn is_mongolian(character: char) -> bool {
    matches!(character, '\u{1800}'..='\u{18af}' | '\u{11660}'..='\u{1167f}')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn normalised(segment: &str) -> Vec<String> {
        let mut words = Vec::new();
        for_each_normalised(Mode::Words, segment, &mut Vec::new(), |word| {
            words.push(String::from_utf8(word.to_vec()).unwrap())
        });
        words
    }

    #[test]
    fn equivalent_spellings_are_one_word() {
        for (segments, expected) in [
            (&["Don't", "don\u{2019}t", "DON\u{2bc}T", "don\u{ff07}t"][..], "don't"),
            (&["Café", "cafe\u{301}", "CAFE\u{301}"], "café"),
            (&["학교", "\u{1112}\u{1161}\u{11a8}\u{1100}\u{116d}"], "학교"),
            (&["co\u{ad}operation", "coopera\u{2060}tion\u{feff}", "coop\u{200d}eration"], "cooperation"),
            (&["ﬁnd", "find", "FIND"], "find"),
            (&["oﬃce\u{202f}"], "office"),
            (&["می\u{200c}روم", "می\u{200c}روم\u{200c}"], "می\u{200c}روم"),
            (&["1\u{202f}000"], "1\u{202f}000"),
            (&["ΟΔΟΣ\u{ad}"], "οδος"),
            (&["ǰ", "J\u{30c}"], "ǰ"),
        ] {
            for segment in segments {
                assert_eq!(normalised(segment), [expected], "{}", segment.escape_unicode());
            }
        }
    }

    #[test]
    fn most_letters_are_themselves() {
        let slow = |segment: &str| {
            let mut words = Vec::new();
            for_each_in_run(segment, Mode::Words, &mut Vec::new(), &mut |word, _| {
                words.push(String::from_utf8(trimmed(Mode::Words, word).to_vec()).unwrap());
            });
            words
        };
        for letter in (char::MIN..=char::MAX)
            .filter(|letter| matches!(Letter::of(*letter), Letter::Itself | Letter::Lowercase))
        {
            for segment in [letter.to_string(), format!("a{letter}b"), format!("{letter}{letter}")] {
                assert_eq!(normalised(&segment), slow(&segment), "{segment}");
            }
        }
    }

    #[test]
    fn a_narrow_space_parts_and_an_apostrophe_alone_is_no_word() {
        assert_eq!(normalised("bonjour\u{202f}madame"), ["bonjour", "madame"]);
        assert_eq!(normalised("\u{2bc}"), [""; 0]);
        assert_eq!(normalised("dogs\u{2bc}"), ["dogs"]);
    }
}
