//! The scalar tokenizer. It handles any input, and is the fallback for text that the SIMD engine cannot segment.

use super::cut::is_ascii_space;
use super::formulas::runs_with_formulas;
use super::mode::Mode;
use super::offsets::for_each_token;
use super::segment::unicode_words;
use super::unicode::{lowercase_of, push_lowercase, split_at_white_space};
use std::sync::LazyLock;

/// Calls `word` with every normalised word of a closed text. `scratch` is reused to avoid an allocation per word.
pub(super) fn for_each_word(mode: Mode, text: &[u8], scratch: &mut Vec<u8>, mut word: impl FnMut(&[u8])) {
    if mode.is_words() {
        return for_each_token(mode, text, |token, _| word(token));
    }
    if mode == Mode::Ascii {
        return split_at_ascii_space(text, |raw| word(ascii_lowercase(raw, scratch)));
    }
    // Every mode breaks at line feeds, so the ASCII fast path is chosen per line.
    for line in text.split_inclusive(|&byte| byte == b'\n') {
        match (mode, line.is_ascii()) {
            (Mode::Unicode, true) => {
                unicode_words_of_ascii(line, |raw| word(ascii_lowercase(raw, scratch)));
            }
            (Mode::Unicode, false) => {
                unicode_words(&String::from_utf8_lossy(line), |raw| word(lowercase(raw, scratch)));
            }
            (_, true) => split_at_ascii_space(line, |raw| word(ascii_lowercase(raw, scratch))),
            (_, false) => {
                for raw in split_at_white_space(&String::from_utf8_lossy(line)) {
                    word(lowercase(raw, scratch));
                }
            }
        }
    }
}

/// Calls `run` with the ASCII-lower-cased runs of the mode `words`, which are [normalised](super::normalise) later.
pub(super) fn for_each_run(text: &[u8], scratch: &mut Vec<u8>, mut run: impl FnMut(&[u8])) {
    for line in text.split_inclusive(|&byte| byte == b'\n') {
        match line.is_ascii() {
            true => unicode_words_of_ascii(line, |raw| run(ascii_lowercase(raw, scratch))),
            false => runs_with_formulas(&String::from_utf8_lossy(line), |raw| {
                run(ascii_lowercase(raw.as_bytes(), scratch))
            }),
        }
    }
}

pub(super) fn split_at_ascii_space<'a>(text: &'a [u8], word: impl FnMut(&'a [u8])) {
    text.split(|&byte| is_ascii_space(byte)).filter(|word| !word.is_empty()).for_each(word);
}

/// UAX #29 where every character is ASCII: letters, digits and `_` run on, and an infix needs the right neighbours.
pub(super) fn unicode_words_of_ascii<'a>(line: &'a [u8], mut word: impl FnMut(&'a [u8])) {
    let mut at = 0;
    while at < line.len() {
        if !runs_on(line[at]) {
            at += 1;
            continue;
        }
        let start = at;
        let mut is_word = false;
        while at < line.len() && (runs_on(line[at]) || is_ascii_infix(line, at)) {
            is_word |= line[at] != b'_';
            at += 1;
        }
        if is_word {
            word(&line[start..at]);
        }
    }
}

const fn runs_on(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_'
}

/// WB6, WB7, WB11, WB12. `at` is never 0, because a run precedes it.
fn is_ascii_infix(line: &[u8], at: usize) -> bool {
    let (before, Some(&after)) = (line[at - 1], line.get(at + 1)) else { return false };
    let letters = before.is_ascii_alphabetic() && after.is_ascii_alphabetic();
    let digits = before.is_ascii_digit() && after.is_ascii_digit();
    match line[at] {
        b'.' | b'\'' => letters || digits,
        b':' => letters,
        b',' | b';' => digits,
        _ => false,
    }
}

pub(super) fn ascii_lowercase<'a>(raw: &[u8], scratch: &'a mut Vec<u8>) -> &'a [u8] {
    scratch.clear();
    scratch.extend_from_slice(raw);
    scratch.make_ascii_lowercase();
    scratch
}

/// Whether lower-casing may change a word's non-ASCII letters. The lead byte rules out most caseless scripts, and a
/// bit set decides two-byte characters exactly.
pub(super) fn has_uppercase(word: &[u8]) -> bool {
    static UPPERCASE: LazyLock<[u64; 32]> = LazyLock::new(|| {
        let mut letters = [0; 32];
        for letter in ('\u{80}'..='\u{7ff}').filter(|letter| lowercase_of(*letter) != *letter) {
            letters[letter as usize / 64] |= 1 << (letter as usize % 64);
        }
        letters
    });
    let letters = &*UPPERCASE;
    let mut before = 0;
    word.iter().any(|&byte| {
        let of_two = letters[usize::from(before % 32)] >> (byte % 64) & 1 != 0;
        let is_one = matches!(before, 0xc3..=0xd6) && of_two;
        before = byte;
        is_one || matches!(byte, 0xe1 | 0xe2 | 0xea | 0xef | 0xf0)
    })
}

pub(super) fn lowercase<'a>(raw: &str, scratch: &'a mut Vec<u8>) -> &'a [u8] {
    if raw.is_ascii() {
        return ascii_lowercase(raw.as_bytes(), scratch);
    }
    scratch.clear();
    push_lowercase(raw, scratch);
    scratch
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn caseless_text_is_unchanged() {
        for character in '\u{80}'..=char::MAX {
            let (mut word, mut lower) = ([0; 4], Vec::new());
            let word = character.encode_utf8(&mut word);
            let stays = lowercase(word, &mut lower) == word.as_bytes();
            assert!(has_uppercase(word.as_bytes()) || stays, "{word}");
            assert!(character >= '\u{800}' || has_uppercase(word.as_bytes()) != stays, "{word}");
        }
    }
}
