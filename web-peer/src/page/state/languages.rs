//! Recognises the languages of a room by the stop words among the most frequent words of its counts or tables.

use super::controller::use_controller;
use super::fields::written;
use super::hidden_words::Hidden;
use super::model::Model;
use super::top_words::{WordList, listing};
use crate::page::browser::http::{parameters, use_latest};
use crate::page::browser::{address, lifecycle};
use api::StopWordLists;
use api::client::Request;
use node::state_machine::{JobKind, JobState};
use std::cmp::Reverse;
use std::collections::BTreeSet;
use yew::prelude::*;

const MATCHES_MIN: u64 = 12;
/// The largest count can have several languages, so more of its words are sampled than its summary has.
const SAMPLED: u64 = 300;
const COUNTS_MAX: usize = 20;
/// No stop word is longer.
const WORD_BYTES_MAX: usize = 16;

/// The main one first.
#[derive(Clone, Default, PartialEq)]
pub struct Languages(pub Vec<String>);

pub struct Recognition {
    pub languages: Languages,
    /// No language is known yet, but a count or an answer that may show one is still to come.
    pub is_pending: bool,
}

/// The request for the words of the tables that no job has counted. Questions about rows start none.
fn sample_of_tables(model: &Model) -> Option<Request> {
    let is_counted = |id| model.jobs.values().any(|job| job.documents.contains(id));
    let tables = model.documents.values().filter(|text| text.is_table() && !is_counted(&text.id));
    let ids: BTreeSet<_> = tables.map(|table| table.id).collect();

    // A table that this tab has just imported is about to be counted.
    let is_due =
        !ids.is_empty() && !ids.iter().any(|id| model.arrived.contains(id)) && model.importing.is_none();
    is_due.then(|| Request::get("words").parameter("documents", Some(&written(&ids))))
}

/// Prepares this tab's counter for texts like those of the room. Once is enough, until words of another script appear.
#[hook]
fn use_practice(words: &[&str]) {
    let controller = use_controller();
    // Scripts are told apart roughly, by the first byte of their letters in UTF-8.
    let initials = words.iter().filter_map(|word| word.bytes().next());
    let scripts: BTreeSet<u8> = initials.map(|byte| if byte.is_ascii() { 0 } else { byte }).collect();
    let words = words.join(" ");
    use_effect_with(scripts, move |scripts| {
        // The dictionaries are a large download.
        if let Some(client) = controller.client().filter(|_| !scripts.is_empty() && !lifecycle::is_metered())
        {
            client.practise(words);
        }
    });
}

#[hook]
pub fn use_recognised(model: &Model) -> Recognition {
    // The generated words of a slow count are in no language.
    let counts = model.jobs.values().filter_map(|job| match &job.state {
        JobState::Done(result) if job.kind == JobKind::Words && !job.is_slow() => {
            Some((job.id, &result.summary))
        }
        _ => None,
    });
    let mut counts: Vec<_> = counts.collect();
    counts.sort_by_key(|(_, summary)| Reverse(summary.totals.total));

    let largest = counts.first().filter(|(id, summary)| {
        summary.totals.unique > summary.readable_top().len() as u64
            && !(address::hides_texts() && model.jobs[id].shows_passages())
    });
    let sample = sample_of_tables(model).or_else(|| Some(listing(largest?.0, &Hidden::default())));
    let sample = sample.map(|list| list.page(Some(SAMPLED), None).into_path()).unwrap_or_default();
    let largest = use_latest::<WordList>(sample.clone());

    let more =
        largest.iter().flat_map(|(_, answer)| &**answer).flat_map(|list| &list.words).map(|word| &*word.word);
    let tops = counts.iter().take(COUNTS_MAX).flat_map(|(_, summary)| summary.readable_top().iter().take(50));
    let words = tops.filter_map(|word| str::from_utf8(&word.prefix).ok()).chain(more);
    let words = Vec::from_iter(words.filter(|word| word.len() <= WORD_BYTES_MAX).collect::<BTreeSet<_>>());
    use_practice(&words);

    let path = format!("stop-words?{}", parameters(&[("words", &words.join(" "))]));
    let path = if words.len() < MATCHES_MIN as usize { String::new() } else { path };
    let answer = use_latest::<StopWordLists>(path.clone());
    let is_awaited =
        |wanted: &String, answered: Option<&String>| !wanted.is_empty() && answered != Some(wanted);
    let is_pending = counts.is_empty() && sample.is_empty()
        || is_awaited(&sample, largest.as_ref().map(|(path, _)| path))
        || is_awaited(&path, answer.as_ref().map(|(path, _)| path));
    let lists = answer.iter().flat_map(|(_, answer)| &**answer).flat_map(|lists| &lists.languages);

    // A related language has many matches too, but few of its own.
    let mut found: Vec<_> =
        lists.filter(|list| list.own_matches >= list.matches.map(|all| MATCHES_MIN.max(all / 2))).collect();
    found.sort_by_key(|list| Reverse(list.matches));
    let is_pending = is_pending && found.is_empty();
    Recognition {
        languages: Languages(found.into_iter().map(|list| list.name.clone()).collect()),
        is_pending,
    }
}
