//! Alphabetical order: ICU's root collation, which suits nearly all languages. `é` sorts with `e`, and `ё` with `е`.

use icu_collator::preferences::CollationNumericOrdering;
use icu_collator::{CollatorBorrowed, CollatorPreferences};
use std::cmp::Ordering;
use std::sync::LazyLock;

static WORDS: LazyLock<CollatorBorrowed<'static>> = LazyLock::new(|| root(CollationNumericOrdering::False));
static NAMES: LazyLock<CollatorBorrowed<'static>> = LazyLock::new(|| root(CollationNumericOrdering::True));

fn root(numbers: CollationNumericOrdering) -> CollatorBorrowed<'static> {
    let mut preferences = CollatorPreferences::default();
    preferences.numeric_ordering = Some(numbers);
    CollatorBorrowed::try_new(preferences, Default::default()).expect("the root collation is compiled in")
}

/// Compares words or phrases. Only identical ones are equal.
pub fn compare_words(one: &[u8], other: &[u8]) -> Ordering {
    // Byte order is right for these characters, and several times faster.
    let is_plain = |byte: &u8| matches!(byte, b' ' | b'0'..=b'9' | b'a'..=b'z');
    match one.iter().zip(other).find(|(one, other)| one != other || !is_plain(one)) {
        Some((one, other)) if is_plain(one) && is_plain(other) => one.cmp(other),
        _ => WORDS.compare_utf8(one, other).then_with(|| one.cmp(other)),
    }
}

/// Appends a word to a key that sorts word by word.
pub(crate) fn push_word_key(word: &[u8], key: &mut Vec<u8>) {
    let Ok(()) = WORDS.write_sort_key_utf8_to(word, key);
    key.push(0);
}

/// Compares names, such as those of files or authors, with numbers by value: page 2 comes before page 10.
pub fn compare_names(one: &str, other: &str) -> Ordering {
    NAMES.compare(one, other)
}

/// Returns a key that sorts like [`compare_names`].
pub fn name_key(name: &str) -> Vec<u8> {
    let mut key = Vec::with_capacity(name.len() + 8);
    let Ok(()) = NAMES.write_sort_key_to(name, &mut key);
    key
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accented_letters_sort_with_their_base() {
        let words = ["10", "9", "âne", "apple", "cena", "čin", "éclair", "edge", "zebra", "ёж", "ель", "яма"];
        assert!(words.is_sorted_by(|one, other| compare_words(one.as_bytes(), other.as_bytes()).is_lt()));
    }

    #[test]
    fn names_sort_by_letters_and_by_the_values_of_their_numbers() {
        let names = ["2", "10", "a, row 2", "a, row 10", "Austen", "b02", "b3", "Émile", "eve", "Zola"];
        assert!(
            names.is_sorted_by(
                |one, other| compare_names(one, other).is_lt() && name_key(one) < name_key(other)
            )
        );
    }

    proptest::proptest! {
        #[test]
        fn the_fast_path_agrees_with_icu(one in "[alz09 A'·é\u{301}]{0,4}", other in "[alz09 A'·é\u{301}]{0,4}") {
            let expected = WORDS.compare(&one, &other).then(one.cmp(&other));
            assert_eq!(compare_words(one.as_bytes(), other.as_bytes()), expected);
        }
    }
}
