//! Finds where a search has its first hits in each of a few texts.

use crate::page::browser::http::{Stop, get};
use crate::page::state::fields::written;
use crate::page::state::request::Options;
use crate::page::state::word_rules::use_mode;
use base::ids::DocumentId;
use questions::Answered;
use questions::concordance::{Find, LineList};
use questions::matches::Listed;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::rc::Rc;
use web_sys::AbortSignal;
use yew::platform::spawn_local;
use yew::prelude::*;

/// One request is enough for a page of short texts.
const PAGE_HITS: u64 = 500;

/// The byte ranges of the hits in each text, in order.
pub type Hits = BTreeMap<DocumentId, Vec<Range<u64>>>;

/// `search` is a list, as in the filter. The result is `None` while it is being fetched.
#[hook]
pub fn use_hits(search: &str, texts: BTreeSet<DocumentId>) -> Option<Rc<Hits>> {
    let wanted = (search.to_owned(), texts, *use_mode());
    let latest = use_state(|| None);
    use_effect_with(wanted.clone(), {
        let latest = latest.setter();
        move |wanted| {
            let stop = Stop::new();
            let signal = stop.signal();
            let wanted = wanted.clone();
            spawn_local(async move {
                let (search, texts, mode) = wanted.clone();
                let mut options = Options::default();
                options.common.mode = Some(mode);
                let hits = find(options, search, texts, &signal).await;
                if !signal.aborted() {
                    latest.set(Some((wanted, Rc::new(hits))));
                }
            });
            move || drop(stop)
        }
    });

    let found = latest.as_ref().filter(|(asked, _)| *asked == wanted).map(|(_, hits)| hits.clone());
    found.or_else(|| search.is_empty().then(Rc::default))
}

/// After a failure, the remaining texts have no hits. They are still worth showing.
async fn find(
    mut options: Options,
    phrase: String,
    mut texts: BTreeSet<DocumentId>,
    stop: &AbortSignal,
) -> Hits {
    options.analysis.any = true;
    options.common.matches = Listed::Never;
    let question = Find { phrase, width: 0, ..Find::default() };

    let mut hits = Hits::new();
    while !texts.is_empty() && !question.phrase.is_empty() {
        let path = options.clone().among(&written(&texts)).ask(&question).page(PAGE_HITS, "").into_path();
        let body = get(&path, stop).await.unwrap_or_default();
        let Ok(Answered::<LineList> { answer, .. }) = serde_json::from_str(&body) else { break };

        let before = texts.len();
        for line in answer.lines {
            let Ok(text) = line.document.parse() else { continue };
            hits.entry(text).or_default().push(line.at..line.at + line.hit.len() as u64);
            texts.remove(&text);
        }
        // A long text can fill a page by itself, so the others are asked for again.
        if answer.cursor.is_none() || texts.len() == before {
            break;
        }
    }
    hits
}
