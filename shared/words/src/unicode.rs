//! Character properties and case mapping, from ICU4X.
//!
//! The standard library's tables change with the compiler, but members built with different compilers must agree on
//! every count. `clippy.toml` therefore bans them in this crate.

use icu_casemap::{CaseMapper, CaseMapperBorrowed};
use icu_properties::props::{Alphabetic, CaseIgnorable, Cased, GeneralCategory, GeneralCategoryGroup};
use icu_properties::{
    CodePointMapData, CodePointMapDataBorrowed, CodePointSetData, CodePointSetDataBorrowed,
};
use std::sync::LazyLock;

static CATEGORIES: CodePointMapDataBorrowed<'static, GeneralCategory> =
    CodePointMapData::<GeneralCategory>::new();
static ALPHABETIC: CodePointSetDataBorrowed<'static> = CodePointSetData::new::<Alphabetic>();
static CASED: CodePointSetDataBorrowed<'static> = CodePointSetData::new::<Cased>();
static CASE_IGNORABLE: CodePointSetDataBorrowed<'static> = CodePointSetData::new::<CaseIgnorable>();
static CASES: CaseMapperBorrowed<'static> = CaseMapper::new();

/// Alphabetic, or of the category N.
pub(crate) fn is_alphanumeric(character: char) -> bool {
    if character.is_ascii() {
        return character.is_ascii_alphanumeric();
    }
    // The categories are the quicker table. All letters are alphabetic, and so are some marks and symbols.
    let category = CATEGORIES.get(character);
    GeneralCategoryGroup::Letter.contains(category)
        || GeneralCategoryGroup::Number.contains(category)
        || ALPHABETIC.contains(character)
}

/// Alphabetic: letters, and some marks and symbols.
pub(crate) fn is_alphabetic(character: char) -> bool {
    match character.is_ascii() {
        true => character.is_ascii_alphabetic(),
        false => ALPHABETIC.contains(character),
    }
}

/// White_Space.
pub(crate) const fn is_white_space(character: char) -> bool {
    matches!(
        character,
        '\t'..='\r'
            | ' '
            | '\u{85}'
            | '\u{a0}'
            | '\u{1680}'
            | '\u{2000}'..='\u{200a}'
            | '\u{2028}'
            | '\u{2029}'
            | '\u{202f}'
            | '\u{205f}'
            | '\u{3000}'
    )
}

/// Returns the byte length of the first character if it is non-ASCII whitespace, and 0 otherwise.
#[inline(always)]
pub(crate) const fn wide_space(text: &[u8]) -> usize {
    match text {
        [0xc2, 0x85 | 0xa0, ..] => 2,
        [0xe1, 0x9a, 0x80, ..] | [0xe2, 0x81, 0x9f, ..] | [0xe3, 0x80, 0x80, ..] => 3,
        [0xe2, 0x80, 0x80..=0x8a | 0xa8 | 0xa9 | 0xaf, ..] => 3,
        _ => 0,
    }
}

pub(crate) fn split_at_white_space(text: &str) -> impl Iterator<Item = &str> {
    text.split(is_white_space).filter(|word| !word.is_empty())
}

/// Returns the simple (one-to-one, context-free) lowercase mapping of a character.
pub fn lowercase_of(character: char) -> char {
    match LOWERCASE.get(character as usize) {
        Some(lower) => *lower,
        None => CASES.simple_lowercase(character),
    }
}

/// A lookup table for the common cased scripts: Latin, Greek, Cyrillic and Armenian.
static LOWERCASE: LazyLock<Vec<char>> =
    LazyLock::new(|| ('\0'..'\u{590}').map(|letter| CASES.simple_lowercase(letter)).collect());

/// Whether the character is cased, and unchanged by lower-casing.
pub(crate) fn is_lowercase(character: char) -> bool {
    match character.is_ascii() {
        true => character.is_ascii_lowercase(),
        false => CASED.contains(character) && CASES.simple_lowercase(character) == character,
    }
}

/// Appends a text, lower-cased with Unicode's full, language-neutral mapping.
pub(crate) fn push_lowercase(text: &str, out: &mut Vec<u8>) {
    for (at, character) in text.char_indices() {
        // Only these two expand or depend on their context.
        let lower = match character {
            'İ' => {
                out.push(b'i');
                '\u{307}'
            }
            'Σ' if is_final(&text[..at], &text[at + character.len_utf8()..]) => 'ς',
            _ => lowercase_of(character),
        };
        out.extend_from_slice(lower.encode_utf8(&mut [0; 4]).as_bytes());
    }
}

/// Final_Sigma (table 3-17 of the standard): skipping case-ignorable characters, a cased one precedes and none follows.
fn is_final(before: &str, after: &str) -> bool {
    let is_seen = |character: &char| !CASE_IGNORABLE.contains(*character);
    let is_cased = |character: char| CASED.contains(character);
    before.chars().rev().find(is_seen).is_some_and(is_cased)
        && !after.chars().find(is_seen).is_some_and(is_cased)
}
