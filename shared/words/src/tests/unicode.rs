//! Pins the Unicode tables, which must match [`UNICODE_VERSION`] in every build.

use super::super::segment::{CLASSES, PICTOGRAPHS};
use super::super::unicode::{is_alphanumeric, is_white_space, lowercase_of, push_lowercase};
use super::super::{Letters, UNICODE_VERSION};
use icu_properties::CodePointSetData;
use icu_properties::props::WhiteSpace;

fn lowercase(text: &str) -> String {
    let mut lower = Vec::new();
    push_lowercase(text, &mut lower);
    String::from_utf8(lower).unwrap()
}

/// Puts the character in each context that affects the Final_Sigma rule.
fn beside_sigmas(character: char) -> String {
    format!("{character}Σ a{character}Σ aΣ{character} aΣ{character}a")
}

/// Whether its plane has more than ideographs, private-use and unassigned code points.
fn is_in_use(character: char) -> bool {
    matches!(character, '\0'..='\u{1ffff}' | '\u{e0000}'..='\u{effff}')
}

/// Hashes the output of `describe` for every character.
fn digest(mut describe: impl FnMut(char, &mut Vec<u8>)) -> String {
    let mut bytes = Vec::new();
    ('\0'..=char::MAX).for_each(|character| describe(character, &mut bytes));
    blake3::hash(&bytes).to_string()
}

#[test]
fn word_rules_use_one_unicode_version() {
    let white_space = CodePointSetData::new::<WhiteSpace>();
    let found = digest(|character, bytes| {
        assert_eq!(is_white_space(character), white_space.contains(character), "{character:?}");
        bytes.extend(format!("{:?}", CLASSES.get(character)).bytes());
        bytes.push(PICTOGRAPHS.contains(character).into());
        bytes.push(is_alphanumeric(character).into());
        bytes.push(is_white_space(character).into());
        bytes.extend(u32::from(lowercase_of(character)).to_le_bytes());
        if is_in_use(character) {
            push_lowercase(&beside_sigmas(character), bytes);
        }
    });
    assert_eq!(
        found, "5b9893bbd84d8c2e8af03626e774042f6c4dfd529439ce09d6fa9c3ff1677b1e",
        "\n\nThe tables of icu_properties or icu_casemap are not those of Unicode {UNICODE_VERSION} any more: this build would \
         count otherwise than others that say they are of that version.\n\
         - If a dependency was updated by chance, go back to the version before.\n\
         - If the next version of Unicode is wanted, update unicode-segmentation too, set UNICODE_VERSION in \
         shared/words/src/mode.rs to it, and put the new digest into this test.\n"
    );
}

#[test]
fn summary_letters_use_the_pinned_unicode_tables() {
    let found = digest(|character, bytes| {
        let mut letters = Letters::default();
        letters.add(character.encode_utf8(&mut [0; 4]).as_bytes(), 1);
        bytes.extend(letters.iter().position(|(_, count)| count.total > 0).map(|key| key as u8));
    });
    assert_eq!(
        found, "aed2a9b2375bafd16106bf4a536e810157c8c7b4fbc90728656f818ff46521f2",
        "\n\nWith these tables of unicode-normalization or icu_casemap some words stand under other letters than before, so members \
         of this build and of earlier ones make different summaries.\n\
         - If a dependency was updated by chance, go back to the version before.\n\
         - If it is wanted, say so in CHANGELOG.md, and put the new digest into this test.\n"
    );
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the standard library is what the tables are held against")]
fn the_standard_library_agrees_where_it_has_the_same_version() {
    if char::UNICODE_VERSION != UNICODE_VERSION.letters {
        eprintln!("SKIPPED: this compiler has the tables of Unicode {:?}", char::UNICODE_VERSION);
        return;
    }
    for character in '\0'..=char::MAX {
        assert_eq!(is_alphanumeric(character), character.is_alphanumeric(), "{character:?}");
        assert_eq!(is_white_space(character), character.is_whitespace(), "{character:?}");
        assert_eq!(Some(lowercase_of(character)), character.to_lowercase().next(), "{character:?}");
        if is_in_use(character) {
            let text = beside_sigmas(character);
            assert_eq!(lowercase(&text), text.to_lowercase(), "{character:?}");
        }
    }
}
