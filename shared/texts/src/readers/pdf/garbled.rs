//! Detects fonts that name wrong letters for their glyphs, by words that no language has.
//!
//! Either one ligature is wrong, which puts the same sign into many words (`informaOon`), or the whole font is.

use crate::input::{Fraction, Remark};
use std::collections::{BTreeMap, BTreeSet};

/// Of the words. Formulas and addresses look scrambled too, but are rarer.
const SCRAMBLED: Fraction = Fraction(1, 5);
/// Of the words. A ligature such as `ti` is in many more.
const WITH_LIGATURE: Fraction = Fraction(1, 200);
/// Of a word's letters. Names such as `McKenzie` have fewer capitals inside.
const CASE_CHANGES: Fraction = Fraction(1, 4);
/// Of the same. Cyrillic that is taken for Latin has only accented letters.
const ACCENTED: Fraction = Fraction(3, 4);
const EXAMPLES: usize = 3;
const EXAMPLE_LETTERS_MAX: usize = 20;
/// It takes this many different words to blame a ligature, or a font.
const LIGATURE_WORDS_MIN: usize = 4;
const FONT_WORDS_MIN: usize = 20;
/// Most ligatures are followed by an ending such as `on`, `ng` or `ves`.
const ENDING_LETTERS_MAX: usize = 4;
/// More different words prove nothing more.
const WORDS_KEPT: usize = 200;

/// Some odd words, in the order of the text.
#[derive(Default)]
struct Sample<'a> {
    count: usize,
    distinct: BTreeSet<&'a str>,
    first: Vec<&'a str>,
}

impl<'a> Sample<'a> {
    fn add(&mut self, word: &'a str) {
        self.count += 1;
        let is_new = self.distinct.len() < WORDS_KEPT && self.distinct.insert(word);
        if is_new && self.first.len() < EXAMPLES && word.chars().count() <= EXAMPLE_LETTERS_MAX {
            self.first.push(word);
        }
    }

    fn remark(&self) -> Remark {
        let quoted: Vec<String> = self.first.iter().map(|word| format!("\"{word}\"")).collect();
        Remark::Garbled { examples: quoted.join(", ") }
    }
}

pub fn remark<'a>(lines: impl Iterator<Item = &'a str>) -> Option<Remark> {
    let mut words = 0;
    let mut scrambled = Sample::default();
    let mut by_sign: BTreeMap<char, Sample<'_>> = BTreeMap::new();
    for word in lines.flat_map(str::split_whitespace) {
        let word = word.trim_matches(is_punctuation);
        if word.chars().nth(2).is_none() || !word.contains(char::is_alphabetic) {
            continue;
        }
        words += 1;
        if word.bytes().skip(1).all(|byte| byte.is_ascii_lowercase()) {
            continue;
        }
        if is_scrambled(word) {
            scrambled.add(word);
        }
        if let Some(sign) = intruder(word) {
            by_sign.entry(sign).or_default().add(word);
        }
    }

    if SCRAMBLED.is_exceeded(scrambled.count, words) && scrambled.distinct.len() >= FONT_WORDS_MIN {
        return Some(scrambled.remark());
    }
    // The names in a program have many different capitals, and their parts are words too.
    let all: usize = by_sign.values().map(|sample| sample.distinct.len()).sum();
    let (sign, worst) = by_sign.iter().max_by_key(|(_, sample)| sample.distinct.len())?;
    let distinct = worst.distinct.len();
    let ends = worst.distinct.iter().filter_map(|word| word.rsplit(*sign).next());
    let endings: Vec<&str> = ends.filter(|end| end.chars().count() <= ENDING_LETTERS_MAX).collect();
    let are_endings =
        endings.len() * 2 >= distinct && endings.iter().any(|end| *end != endings[0] || *end == "on");
    let is_the_fault =
        distinct >= LIGATURE_WORDS_MIN && distinct * 2 > all && WITH_LIGATURE.is_exceeded(worst.count, words);
    (is_the_fault && are_endings).then(|| worst.remark())
}

fn is_punctuation(sign: char) -> bool {
    ".,;:!?()[]\"'“”‘’«»„…".contains(sign)
}

/// The one sign in a word that is no small letter, if it has small letters on both sides.
fn intruder(word: &str) -> Option<char> {
    let mut others = word.char_indices().skip(1).filter(|(_, letter)| !letter.is_lowercase());
    let (at, sign) = others.next().filter(|_| others.next().is_none())?;
    let after = &word[at + sign.len_utf8()..];

    // `Lehrer*innen` and `LehrerInnen` are spelt so.
    let is_spelling = "-‐‑–—\u{AD}'’./\\_,·(".contains(sign)
        || after.starts_with("in")
        || sign == 'I' && after.starts_with('n');
    let is_mark = unicode_normalization::char::is_combining_mark(sign);
    let is_inside =
        word[..at].ends_with(char::is_lowercase) && !word.starts_with("Mc") && after.chars().nth(1).is_some();
    (is_inside && !is_spelling && !is_mark && sign != char::REPLACEMENT_CHARACTER).then_some(sign)
}

/// Whether a word has symbols between its letters, or changes its case more than a name in a program does.
fn is_scrambled(word: &str) -> bool {
    let is_symbol = |sign: char| matches!(sign, '¡'..='¬' | '®'..='¶' | '¸'..='¿' | '×' | '÷' | '†' | '‡' | '‰' | '™' | '˜' | 'ˆ' | '^' | '~' | '`' | '#' | '$' | '%' | '@' | '|' | '\\');
    let letters: Vec<char> = word.chars().take(4 * EXAMPLE_LETTERS_MAX).collect();
    let has_symbol = letters[1..letters.len() - 1].iter().any(|sign| is_symbol(*sign));

    let changes = letters.windows(2).filter(|pair| pair[0].is_lowercase() && pair[1].is_uppercase()).count();
    let accented = letters.iter().filter(|letter| matches!(letter, 'À'..='ÿ')).count();
    let digits_inside =
        letters.windows(2).filter(|pair| pair[0].is_ascii_digit() && pair[1].is_ascii_alphabetic()).count();
    has_symbol
        || changes > 0 && (CASE_CHANGES.is_reached(changes, letters.len()) || accented > 0)
        || accented > 3 && ACCENTED.is_reached(accented, letters.len())
        || digits_inside > 1
}
