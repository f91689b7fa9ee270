//! Superscript and subscript digits. UAX #29 makes each a word, but readers see either part of a formula (H₂O, km², 10⁶) or a note
//! mark, which is no word (claim¹).

use super::letters::first_base;
use super::offsets::{PLACEHOLDERS, Visitor, within};
use super::unicode::{is_alphanumeric, is_lowercase, lowercase_of};
use super::unspaced::{is_unspaced, runs};
use std::ops::Range;

/// A longer number, such as a year, is followed by a note mark rather than an exponent.
const BASE_DIGITS_MAX: usize = 3;
/// Latin, Cyrillic and Greek vowels.
const VOWELS: &str = "aeiouyæøаеиоуыэюяієαεηιουω";
/// Units and products of two letters that have a vowel, and so look like words.
const BASES_WITH_VOWEL: [&str; 6] = ["ax", "dy", "in", "mi", "xy", "yd"];

pub(super) const fn is_script_digit(letter: char) -> bool {
    is_superscript(letter) || matches!(letter, '₀'..='₉')
}

const fn is_superscript(letter: char) -> bool {
    matches!(letter, '⁰' | '¹' | '²' | '³' | '⁴'..='⁹')
}

/// Like [`runs`], but keeps such digits together with their neighbours, so that [`Formulas`] sees them all.
pub(super) fn runs_with_formulas<'a>(text: &'a str, mut each: impl FnMut(&'a str)) {
    if !text.contains(is_script_digit) {
        return runs(text, each);
    }
    let (mut open, mut follows_digit) = (None::<Range<usize>>, false);
    runs(text, |run| {
        let is_digit = run.starts_with(is_script_digit);
        match (&mut open, within(text, run)) {
            (Some(open), at) if open.end == at.start && (is_digit || follows_digit) => open.end = at.end,
            (open, at) => open.replace(at).into_iter().for_each(|done| each(&text[done])),
        }
        follows_digit = is_digit;
    });
    open.into_iter().for_each(|done| each(&text[done]));
}

/// Joins a stream of normalised words into formulas, and drops note marks.
#[derive(Default)]
pub(super) struct Formulas {
    /// The word that the next one may continue. Empty if there is none.
    word: String,
    at: Range<usize>,
}

impl Formulas {
    /// `rest` is the text that follows `next`.
    pub fn push(&mut self, next: &str, at: Range<usize>, rest: &str, each: Visitor<'_>) {
        let is_adjacent = !self.word.is_empty() && self.at.end == at.start;
        let continues = is_adjacent
            && match next.chars().next() {
                Some(digit) if is_superscript(digit) => takes_exponent(&self.word, digit, rest),
                Some(digit) if is_script_digit(digit) => !is_unspaced(&self.word),
                first => {
                    self.word.ends_with(is_script_digit)
                        && first.is_some_and(is_alphanumeric)
                        && !is_unspaced(next)
                }
            };
        if !continues {
            self.finish(each);
            self.at.start = at.start;
        }
        if continues || !next.starts_with(is_script_digit) {
            self.word.push_str(next);
            self.at.end = at.end;
        }
    }

    pub fn finish(&mut self, each: Visitor<'_>) {
        if !self.word.is_empty() {
            each(self.word.as_bytes(), self.at.clone());
            self.word.clear();
        }
    }
}

/// Whether a superscript after this word is an exponent: of a short number, of a variable, or the square or cube of a unit.
fn takes_exponent(word: &str, digit: char, rest: &str) -> bool {
    let is_spelling = |letter: &char| !letter.is_ascii_digit() && !is_script_digit(*letter) && *letter != '_';
    let mut base: Vec<char> =
        word.chars().rev().take_while(is_spelling).filter_map(plain_letter).take(3).collect();
    base.reverse();
    let is_symbol = base.iter().all(|letter| is_lowercase(*letter) || PLACEHOLDERS.contains(letter));
    match base.len() {
        0 => {
            let digits = word.bytes().rev().take_while(u8::is_ascii_digit).take(BASE_DIGITS_MAX + 1).count();
            word.ends_with(is_superscript) || (1..=BASE_DIGITS_MAX).contains(&digits)
        }
        1 => is_symbol,
        2 if is_symbol && matches!(digit, '²' | '³') && !rest.starts_with(is_superscript) => {
            !base.iter().any(|letter| VOWELS.contains(*letter))
                || BASES_WITH_VOWEL.contains(&String::from_iter(base).as_str())
        }
        _ => false,
    }
}

/// Removes case, accents and the Turkish distinction of ı and i, so that no option changes the decision. `None` for a combining mark.
fn plain_letter(letter: char) -> Option<char> {
    let base = first_base(letter.encode_utf8(&mut [0; 4]).as_bytes())?;
    Some(if base == 'ı' { 'i' } else { lowercase_of(base) })
}
