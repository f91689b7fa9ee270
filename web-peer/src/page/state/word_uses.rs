//! Looks up how often some words occur.

use super::request::{Found, Options};
use crate::page::browser::http::use_answer;
use questions::frequencies::{Frequencies, FrequencyTable};
use yew::prelude::*;

/// The hits of each search in each text. The user has not typed these searches, so their warnings are not shown.
#[hook]
pub fn use_frequencies(words: Vec<String>, options: &Options) -> Option<Found<FrequencyTable>> {
    let question = Frequencies { words, list: None, by: None, counts: false };
    let path = if question.words.is_empty() { String::new() } else { options.ask(&question).into_path() };
    use_answer(path)
}

/// Each search with its hits in all selected texts. Empty while loading.
#[hook]
pub fn use_uses(words: Vec<String>, options: &Options) -> Vec<(String, u64)> {
    let found = use_frequencies(words, options);
    let Some(Ok(found)) = found.as_deref() else { return Vec::new() };
    found.answer.rows.iter().map(|row| (row.word.clone(), row.hits.iter().sum())).collect()
}
