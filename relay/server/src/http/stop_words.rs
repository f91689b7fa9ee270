//! The languages that have stop words, and which of them a text is in.

use super::access::Access;
use super::query::Query;
use crate::api::{StopWordList, StopWordLists};
use crate::service::{stop_list, stop_lists};
use axum::Json;
use serde::Deserialize;
use std::collections::BTreeSet;
use utoipa::IntoParams;

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Sample {
    /// Lower-case words, separated by spaces. For a text's most frequent words, the list with most matches names its language
    #[param(example = "the of sea")]
    words: Option<String>,
}

/// List the languages that have stop words
#[utoipa::path(
    get, path = "/stop-words", tag = "questions", operation_id = "list_stop_words", params(Sample),
    responses((status = 200, body = StopWordLists)),
)]
pub async fn stop_words(_: Access, Query(sample): Query<Sample>) -> Json<StopWordLists> {
    let given: Option<BTreeSet<&str>> = sample.words.as_ref().map(|words| words.split_whitespace().collect());
    let list = |name: &str| stop_list(name).unwrap_or_default().lines();
    let described = |(name, words): (&str, usize)| {
        let matches =
            given.as_ref().map(|given| list(name).filter(|word| given.contains(word)).count() as u64);
        StopWordList { name: name.to_owned(), words: words as u64, matches, own_matches: None }
    };
    let mut languages: Vec<_> = stop_lists().map(described).collect();

    if let Some(mut left) = given {
        let mut ranked: Vec<_> = languages.iter_mut().collect();
        ranked.sort_by_key(|language| std::cmp::Reverse(language.matches));
        for language in ranked {
            language.own_matches = Some(list(&language.name).filter(|word| left.remove(word)).count() as u64);
        }
    }
    Json(StopWordLists { languages })
}
