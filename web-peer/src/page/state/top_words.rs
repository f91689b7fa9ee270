//! Loads the most frequent words or n-grams of a finished job.

use super::hidden_words::Hidden;
use super::warnings::use_warnings_of;
use crate::page::browser::http::use_fetched;
use api::client::Request;
use base::ids::JobId;
use node::state_machine::JobResult;
use questions::{Analysis, Listing, Subject as _};
use serde::Deserialize;
use words::SummaryWord;
use yew::prelude::*;

#[derive(Deserialize)]
pub struct WordList {
    pub words: Vec<Word>,
}

#[derive(Deserialize)]
pub struct Word {
    pub word: String,
    pub count: u64,
}

/// `None` while loading. The first words come from the job's summary, and a list stays visible while more are loaded.
#[hook]
pub fn use_top(
    job: JobId,
    result: &JobResult,
    prefix: &str,
    hidden: &Hidden,
    limit: u64,
) -> Option<Result<Vec<WordCount>, String>> {
    let is_plain = prefix.is_empty() && hidden.is_empty();
    let top = result.summary.readable_top();
    let is_known = is_plain && top.len() as u64 >= limit.min(result.summary.totals.unique);

    let listing = listing(job, hidden).parameter("prefix", Some(prefix)).page(Some(limit), None);
    let path = if is_known { String::new() } else { listing.into_path() };
    let latest = use_fetched(path.clone(), 0);
    let but_limit = |path: &str| path.rsplit_once("limit=").map(|(rest, _)| rest.to_owned());
    let latest = latest.filter(|fetched| but_limit(&fetched.path) == but_limit(&path));
    use_warnings_of(latest.clone());

    if is_plain && latest.is_none() && !top.is_empty() || is_known {
        let top = top.iter().take(limit as usize);
        return Some(Ok(top.map(|word| WordCount { label: text_of(word), value: word.count }).collect()));
    }

    Some(match &*latest?.answer() {
        Ok(WordList { words }) => {
            let bars = words.iter().map(|word| WordCount { label: word.word.clone(), value: word.count });
            Ok(bars.collect())
        }
        Err(reason) => Err(reason.clone()),
    })
}

/// The request for the words of a finished count.
pub fn listing(job: JobId, hidden: &Hidden) -> Request {
    Request::asking(&format!("jobs/{job}/words"), Listing::SIGNATURE, &hidden.options(), &Analysis::default())
}

fn text_of(word: &SummaryWord) -> String {
    let shown = String::from_utf8_lossy(&word.prefix);
    if word.is_whole() { shown.into_owned() } else { format!("{shown}…") }
}

#[derive(Clone, Debug, PartialEq)]
pub struct WordCount {
    pub label: String,
    pub value: u64,
}
