//! Detects text that could not be decoded, so that the user is warned.
//!
//! Some fonts give no character for a glyph. Others give a wrong one: they claim a Western encoding for Cyrillic or
//! Chinese, or use private characters. The result is long runs of characters that no language strings together.

use crate::input::{Fraction, Remark};

/// Of the letters. Bullets and the signs of formulas are often unknown, and are not worth a note.
const UNKNOWN_MAX: Fraction = Fraction(1, 50);
/// Of the words. A single unknown ligature breaks more.
const BROKEN_MAX: Fraction = Fraction(1, 200);
/// The shortest run of accented or private characters that counts as garbled.
const GARBLED_MIN: usize = 6;

/// Returns a warning if more than 2% of the characters are unknown or garbled, or if unknown ones break more than
/// 0.5% of the words, as ligatures and accents do.
pub fn note<'a>(lines: impl Iterator<Item = &'a str>) -> Option<Remark> {
    let is_suspect = |letter: &char| matches!(letter, '¡'..='ÿ' | '\u{E000}'..='\u{F8FF}' | '\u{F0000}'..);
    let (mut all, mut unknown) = (0_u64, 0);
    let (mut words, mut broken) = (0_u64, 0);
    for line in lines {
        for word in line.split_whitespace() {
            words += 1;
            broken += u64::from(is_broken(word));
        }
        let letters: Vec<char> = line.chars().filter(|letter| !letter.is_whitespace()).collect();
        // A run of one repeated character is a rule or a leader.
        let garbled = letters
            .split(|letter| !is_suspect(letter))
            .filter(|run| run.len() >= GARBLED_MIN && run.iter().any(|letter| *letter != run[0]));
        all += letters.len() as u64;
        unknown += (garbled.flatten().count() + line.matches(char::REPLACEMENT_CHARACTER).count()) as u64;
    }
    (UNKNOWN_MAX.is_exceeded(unknown as usize, all as usize)
        || BROKEN_MAX.is_exceeded(broken as usize, words as usize))
    .then(|| Remark::UnknownLetters { percent: (unknown * 100 / all).max(1) as usize })
}

/// Whether an unknown or private character is inside a word, rather than a bullet or a symbol between two variables.
fn is_broken(word: &str) -> bool {
    word.split_once(|letter| matches!(letter, '\u{E000}'..='\u{F8FF}' | char::REPLACEMENT_CHARACTER))
        .is_some_and(|(before, after)| {
            let before = before.chars().rev().take_while(|letter| letter.is_alphabetic()).count();
            let after = after.chars().take_while(|letter| letter.is_lowercase()).count();
            before > 0 && after > 0 && before + after > 3
        })
}
