//! Looks up how often some words occur.

use crate::page::browser::http::{parameters, use_answer};
use questions::frequencies::FrequencyTable;
use yew::prelude::*;

/// Each search with its hits in these texts. Empty while loading. `rules` are further parameters.
#[hook]
pub fn use_uses(words: &[String], texts: &str, rules: &str) -> Vec<(String, u64)> {
    let path =
        format!("frequencies?{}&{rules}", parameters(&[("words", &words.join(",")), ("documents", texts)]));
    let answer = use_answer::<FrequencyTable>(if words.is_empty() { String::new() } else { path });
    let rows = answer.iter().flat_map(|answer| &**answer).flat_map(|table| &table.rows);
    rows.map(|row| (row.word.clone(), row.hits.iter().sum())).collect()
}
