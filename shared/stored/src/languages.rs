//! Recognises the language of a text by its stop words.

use api::{StopWordList, StopWordLists};
use std::collections::BTreeSet;

/// Describes the lists, each given with its length, and how many of the `sample`'s words they have.
pub fn stop_word_lists(
    sample: Option<&str>,
    lists: impl Iterator<Item = (&'static str, usize)>,
    stop_list: fn(&str) -> Option<&'static str>,
) -> StopWordLists {
    let given: Option<BTreeSet<&str>> = sample.map(|words| words.split_whitespace().collect());
    let list = |name: &str| stop_list(name).unwrap_or_default().lines();
    let described = |(name, words): (&str, usize)| {
        let matches =
            given.as_ref().map(|given| list(name).filter(|word| given.contains(word)).count() as u64);
        StopWordList { name: name.to_owned(), words: words as u64, matches, own_matches: None }
    };
    let mut languages: Vec<_> = lists.map(described).collect();

    if let Some(mut left) = given {
        let mut ranked: Vec<_> = languages.iter_mut().collect();
        ranked.sort_by_key(|language| std::cmp::Reverse(language.matches));
        for language in ranked {
            language.own_matches = Some(list(&language.name).filter(|word| left.remove(word)).count() as u64);
        }
    }
    StopWordLists { languages }
}
