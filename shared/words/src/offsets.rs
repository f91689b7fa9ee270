//! Tokenization with byte offsets, for searches. Queries use the same tokenizer, so they match words exactly as counted.

use super::compounds::Compounds;
use super::cut::is_cut_in_every_mode;
use super::formulas::runs_with_formulas;
use super::mode::Mode;
use super::normalise::{for_each_normalised, for_each_normalised_at, trimmed};
use super::options::WordOptions;
use super::segment::unicode_words;
use super::social;
use super::tokens::{ascii_lowercase, lowercase, split_at_ascii_space, unicode_words_of_ascii};
use super::unicode::split_at_white_space;
use std::borrow::Cow;
use std::ops::{Range, RangeInclusive};

/// Calls `each` with the normalised form and byte range of every word. The text must be complete or cut at [safe
/// cuts](crate::is_cut). A word hyphenated at a line end is reported as two words.
pub fn for_each_token(mode: Mode, text: &[u8], mut each: impl FnMut(&[u8], Range<usize>)) {
    tokenize(mode, text, &mut each);
}

/// Not generic, because a copy of the tokenizer for each caller would add to the page's download.
fn tokenize(mode: Mode, text: &[u8], each: Visitor<'_>) {
    if !mode.has(WordOptions::SOCIAL) {
        return for_each_with_options(mode, text, each);
    }
    let between = |gap: Range<usize>, each: Visitor<'_>| {
        for_each_with_options(mode, &text[gap.clone()], &mut |word, at| {
            each(word, gap.start + at.start..gap.start + at.end)
        });
    };
    let mut done = 0;
    social::for_each_unit(mode, text, &mut |at, unit| {
        between(std::mem::replace(&mut done, at.end)..at.start, each);
        each(&social::normalised(mode, unit), at);
    });
    between(done..text.len(), each);
}

fn for_each_with_options(mode: Mode, text: &[u8], each: Visitor<'_>) {
    let Some(options) = mode.options() else { return for_each_plain(mode, text, each) };
    let mut each = |word: &[u8], at| {
        if let Some(word) = options.word(word) {
            each(&word, at);
        }
    };
    if !mode.has(WordOptions::HYPHENS) {
        return for_each_cased(mode, options, text, &mut each);
    }
    let mut compounds = Compounds::new(text, each);
    for_each_cased(mode, options, text, &mut |word, at| compounds.push(word, at));
    compounds.finish();
}

pub(super) type Visitor<'a> = &'a mut dyn FnMut(&[u8], Range<usize>);

/// Tokenizes with the casing that the options ask for.
fn for_each_cased(mode: Mode, options: WordOptions, text: &[u8], each: Visitor<'_>) {
    let mut scratch = Vec::new();
    for_each_plain(mode, text, &mut |word, at| match options.text(&text[at.clone()]) {
        Cow::Borrowed(_) => each(word, at),
        // A word that contains an I is never split further.
        Cow::Owned(raw) => {
            for_each_normalised(mode, &String::from_utf8_lossy(&raw), &mut scratch, |word| {
                each(word, at.clone())
            });
        }
    });
}

/// Letters that replace wildcards while a query is tokenized. Their script (Vai) uses spaces and has one form per
/// letter, so they pass through unchanged.
pub const PLACEHOLDERS: RangeInclusive<char> = '\u{a500}'..='\u{a60b}';

/// Normalises a word or phrase to its form in a table: lower-cased, with single spaces between words.
pub fn as_counted(mode: Mode, written: &str) -> Vec<u8> {
    let mut words = Vec::new();
    for_each_token(mode, written.as_bytes(), |word, _| words.push(word.to_vec()));
    words.join(&b' ')
}

/// Like [`as_counted`], for a prefix of a word or phrase.
pub fn prefix_as_counted(mode: Mode, written: &str) -> Vec<u8> {
    let open = PLACEHOLDERS.start().to_string();
    let mut prefix = as_counted(mode, &format!("{written}{open}"));
    match prefix.strip_suffix(open.as_bytes()).map(<[u8]>::len) {
        // Punctuation in a number joins only digits, so the placeholder may have been split off.
        Some(length) if !prefix[..length].ends_with(b" ") || written.ends_with(' ') => {
            prefix.truncate(length);
            prefix
        }
        _ => written.as_bytes().to_ascii_lowercase(),
    }
}

/// Tokenizes, ignoring all options but `case`.
fn for_each_plain(mode: Mode, text: &[u8], each: Visitor<'_>) {
    let scratch = &mut Vec::new();
    if mode == Mode::Ascii {
        return split_at_ascii_space(text, |raw| {
            each(ascii_lowercase(raw, scratch), bytes_within(text, raw))
        });
    }
    for line in text.split_inclusive(|&byte| byte == b'\n') {
        if line.is_ascii() {
            in_part(mode, text, line, scratch, each);
            continue;
        }
        // Even in a non-ASCII line, most words can take the ASCII fast path.
        for part in line.chunk_by(|before, after| !is_cut_in_every_mode(*before, *after)) {
            in_part(mode, text, part, scratch, each);
        }
    }
}

fn in_part(mode: Mode, text: &[u8], part: &[u8], scratch: &mut Vec<u8>, each: Visitor<'_>) {
    if part.is_ascii() {
        let keeps_case = mode.has(WordOptions::CASE);
        let word = |raw| {
            let word = trimmed(mode, raw);
            each(if keeps_case { word } else { ascii_lowercase(word, scratch) }, bytes_within(text, raw));
        };
        return match mode {
            Mode::Unicode | Mode::Words | Mode::WordsWith(_) => unicode_words_of_ascii(part, word),
            Mode::Whitespace | Mode::Ascii => split_at_ascii_space(part, word),
        };
    }
    let start = bytes_within(text, part).start;
    let part = LossyText::new(part);
    let mut each = |word: &[u8], at: Range<usize>| {
        each(word, start + part.origin(at.start)..start + part.origin(at.end));
    };
    match mode {
        Mode::Unicode => {
            unicode_words(&part.text, |raw| each(lowercase(raw, scratch), within(&part.text, raw)));
        }
        Mode::Words | Mode::WordsWith(_) => runs_with_formulas(&part.text, |raw| {
            let from = within(&part.text, raw).start;
            for_each_normalised_at(mode, raw, scratch, |word, at| each(word, from + at.start..from + at.end));
        }),
        Mode::Whitespace | Mode::Ascii => {
            for raw in split_at_white_space(&part.text) {
                each(lowercase(raw, scratch), within(&part.text, raw));
            }
        }
    }
}

/// Returns the byte range of `part`, which must be a subslice of `text`.
pub(super) fn within(text: &str, part: &str) -> Range<usize> {
    bytes_within(text.as_bytes(), part.as_bytes())
}

fn bytes_within(text: &[u8], part: &[u8]) -> Range<usize> {
    let start = part.as_ptr() as usize - text.as_ptr() as usize;
    start..start + part.len()
}

/// Lossily decoded text that can map its offsets back to the original bytes.
struct LossyText<'a> {
    text: Cow<'a, str>,
    /// The end of each invalid sequence, as an offset in the decoded text and in the original bytes.
    behind_invalid: Vec<(usize, usize)>,
}

impl LossyText<'_> {
    fn new(bytes: &[u8]) -> LossyText<'_> {
        let text = String::from_utf8_lossy(bytes);
        let mut behind_invalid = Vec::new();
        if matches!(text, Cow::Owned(_)) {
            let (mut shown, mut read) = (0, 0);
            for chunk in bytes.utf8_chunks().filter(|chunk| !chunk.invalid().is_empty()) {
                shown += chunk.valid().len() + char::REPLACEMENT_CHARACTER.len_utf8();
                read += chunk.valid().len() + chunk.invalid().len();
                behind_invalid.push((shown, read));
            }
        }
        LossyText { text, behind_invalid }
    }

    fn origin(&self, at: usize) -> usize {
        let before = self.behind_invalid.partition_point(|(shown, _)| *shown <= at);
        let (shown, read) = before.checked_sub(1).map_or((0, 0), |last| self.behind_invalid[last]);
        read + (at - shown)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reference;
    use crate::tests::texts::{mode, text};
    use proptest::prelude::*;

    fn places(mode: Mode, text: &[u8]) -> Vec<(Vec<u8>, Range<usize>)> {
        let mut places = Vec::new();
        for_each_token(mode, text, |word, at| places.push((word.to_vec(), at)));
        places
    }

    #[test]
    fn offsets_point_to_their_words() {
        let check = |text: &[u8], expected: &[(&str, &[u8])]| {
            let found = places(Mode::Words, text);
            let found: Vec<_> = found.iter().map(|(word, at)| (&word[..], &text[at.clone()])).collect();
            let expected: Vec<_> = expected.iter().map(|(word, raw)| (word.as_bytes(), *raw)).collect();
            assert_eq!(found, expected);
        };
        check(b"The sea,\nSEA", &[("the", b"The"), ("sea", b"sea"), ("sea", b"SEA")]);
        check(
            "« Don’t se\u{ad}e\u{202f}Ma\u{ad}dame ! »".as_bytes(),
            &[
                ("don't", "Don’t".as_bytes()),
                ("see", "se\u{ad}e".as_bytes()),
                ("madame", "Ma\u{ad}dame".as_bytes()),
            ],
        );
        check(
            "学生喜欢牛奶".as_bytes(),
            &[("学生", "学生".as_bytes()), ("喜欢", "喜欢".as_bytes()), ("牛奶", "牛奶".as_bytes())],
        );
        check(b"\xff\xffsea \xe2\x82 x\xff\xc3\xa9", &[("sea", b"sea"), ("x", b"x"), ("é", b"\xc3\xa9")]);
    }

    #[test]
    fn what_is_written_in_part_is_read_as_words_are() {
        for (mode, written, expected) in [
            ("words", "", ""),
            ("words", "L’E\u{301}", "l'é"),
            ("words", "l’", "l'"),
            ("words", "The Se", "the se"),
            ("words", "the ", "the "),
            ("words", "3.", "3."),
            ("words", "3.1", "3.1"),
            ("words,no-accents", "Éco", "eco"),
            ("words,turkish", "IS", "ıs"),
            ("ascii", "École", "École"),
            ("whitespace", "«É", "«é"),
        ] {
            let prefix = prefix_as_counted(mode.parse().unwrap(), written);
            assert_eq!(String::from_utf8(prefix).unwrap(), expected, "{written} in {mode}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(800))]

        #[test]
        fn they_are_those_that_are_counted_and_in_order(text in text(40), mode in mode()) {
            let found = places(mode, &text);
            let lines = text.split_inclusive(|&byte| byte == b'\n');
            let expected: Vec<_> = lines.flat_map(|line| reference::words(mode, line)).collect();
            prop_assert_eq!(found.iter().map(|(word, _)| word.clone()).collect::<Vec<_>>(), expected);
            let (mut last, is_plain) = (0, text.is_ascii());
            for (word, at) in found {
                prop_assert!(last <= at.start && at.start < at.end && at.end <= text.len());
                last = at.end;
                prop_assert!(!is_plain || trimmed(mode, &text[at]).eq_ignore_ascii_case(&word));
            }
        }
    }
}
