//! A word list for each text or group. Exported whole, they are a document-term matrix.

use super::class::use_revision;
use super::figures::{forms, without};
use super::in_context;
use super::sides::condition_of_group;
use crate::page::browser::address;
use crate::page::browser::http::Fetched;
use crate::page::charts::multiples::{Kind, Mark, Multiples, Panel};
use crate::page::charts::{Chart, Content, offer};
use crate::page::state::fields::written;
use crate::page::state::folder::use_folder;
use crate::page::state::model::Model;
use crate::page::state::question::{BY_TEXT, Question};
use crate::page::state::request::{use_asked, use_options};
use crate::page::state::selection::Chosen;
use crate::page::state::sentences;
use crate::page::state::top_words::WordCount;
use crate::page::widgets::bar_table::bar_table;
use crate::page::widgets::export::{self, Pages};
use crate::page::widgets::hiding_form::{HiddenWords, Hiding, use_waits_for_language};
use questions::word_list::{FrequencyList, FrequencyView, WordList};
use questions::{Answer as _, Answered};
use std::rc::Rc;
use yew::prelude::*;

/// The number of words in each list at first, and after each click.
const TOP: [u64; 3] = [10, 30, 100];

/// The same for the number of lists.
const GROUPS: [u64; 3] = [24, 120, 600];

/// More bar charts do not fit on a slide.
const PICTURED_MAX: usize = 12;

/// What the relay calls the texts that lack the field.
const WITHOUT: &str = "(without)";

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    /// A field, or [`BY_TEXT`].
    pub by: String,
    pub texts: String,
    pub on_ask: Callback<Question>,
}

#[component]
pub fn WordLists(Props { model, by, texts, on_ask }: &Props) -> Html {
    let folder = use_folder();
    let word_clicks = use_state(|| 0);
    let group_clicks = use_state(|| 0);
    let top = TOP[*word_clicks];

    let mut options = use_options(texts);
    options.analysis.by_text = by == BY_TEXT;
    let matrix = WordList { by: Some(by.clone()).filter(|by| by != BY_TEXT), ..WordList::default() };
    let question = WordList { top: Some(top), ..matrix.clone() };
    let revision = use_revision(model);
    let fetched =
        use_asked(options.ask(&question).page(top * GROUPS[*group_clicks], "").into_path(), revision);
    let waits = use_waits_for_language(fetched.is_some());
    let answer = fetched.filter(|_| !waits).as_deref().map(Fetched::answer::<Answered<FrequencyList>>);
    let found = match answer.as_deref() {
        Some(Ok(found)) => found,
        pending => return html! { <div class="awaited">{ without(pending) }</div> },
    };

    let FrequencyList { words, cursor, .. } = &found.answer;
    let mut lists: Vec<&[FrequencyView]> = words.chunk_by(|one, next| one.group == next.group).collect();
    // A page can end within a group.
    if cursor.is_some() && lists.len() > 1 {
        lists.pop_if(|last| (last.len() as u64) < top);
    }

    let name = |list: &[FrequencyView]| match group_of(list) {
        group if by == BY_TEXT => folder.shorten(group),
        WITHOUT => sentences::unsaid(by),
        group => group.to_owned(),
    };
    let entries = sentences::entries(options.analysis.length() > 1);
    let selections = selections_of(model, by, texts);
    let card = |list: &&[FrequencyView]| {
        let bars: Vec<_> =
            list.iter().map(|it| WordCount { label: it.word.clone(), value: it.count }).collect();
        let on_word = selections(group_of(list))
            .map(|texts| on_ask.reform(move |word: String| in_context(&word, &texts)));
        html! { <div><h3 translate="no">{ name(list) }</h3>{ bar_table("Frequencies", &bars, on_word.as_ref()) }</div> }
    };
    let more = |id: &'static str, label: String, clicks: &UseStateHandle<usize>| {
        let clicks = clicks.clone();
        html! { <button {id} class="link" onclick={move |_| clicks.set(*clicks + 1)}>{ label }</button> }
    };
    html! {
        <>
            <HiddenWords />
            if lists.is_empty() {
                <p class="quiet">{ sentences::NO_WORDS }</p>
            }
            <div class="cards">{ for lists.iter().map(card) }</div>
            <p class="choices">
                if *word_clicks + 1 < TOP.len() && lists.iter().any(|list| list.len() as u64 == top) {
                    { more("more-words", format!("More {entries}"), &word_clicks) }
                }
                if *group_clicks + 1 < GROUPS.len() && cursor.is_some() {
                    { more("more-groups", "More groups".to_owned(), &group_clicks) }
                }
            </p>
            { forms(found) }
            if !address::hides_texts() {
                <p class="quiet">{ format!("Share has all {entries} of all groups as a document-term matrix, including those that are hidden here.") }</p>
                { export::whole_table("document-term matrix", Pages::of(&options.clone().with_all_words(), &matrix)) }
            }
            { export::table(&format!("the first {top} {entries} of each group"), found.sheet()) }
            { offer("bar chart", &chart(&lists, entries, &name), "") }
            <div class="filters"><Hiding /></div>
        </>
    }
}

fn group_of(list: &[FrequencyView]) -> &str {
    list[0].group.as_deref().unwrap_or_default()
}

/// Returns a function that gives the selection of a group's texts, if one can name them.
fn selections_of<'a>(model: &Model, by: &'a str, texts: &'a str) -> impl Fn(&str) -> Option<String> + 'a {
    let singles = if by == BY_TEXT { model.texts() } else { Vec::new() };
    let fields = model.fields_of_texts();
    move |group| {
        if by == BY_TEXT {
            return singles.iter().find(|text| text.name == group).map(|text| text.id.to_string());
        }

        let chosen = Chosen::read(texts, &fields);
        let by_ids = || {
            let value =
                fields.iter().find(|field| field.name == by)?.value(group).filter(|it| it.rows == 0)?;
            Some(written(&(&chosen.texts()? & &value.texts)))
        };
        let condition = Some(group).filter(|group| *group != WITHOUT)?;
        chosen.and(&condition_of_group(&fields, by, condition)).or_else(by_ids)
    }
}

fn chart(lists: &[&[FrequencyView]], entries: &str, name: &dyn Fn(&[FrequencyView]) -> String) -> Rc<Chart> {
    let mark =
        |it: &FrequencyView| Mark { label: it.word.clone(), value: it.count as f64, ..Mark::default() };
    let panel = |list: &&[FrequencyView]| Panel {
        title: name(list),
        marks: list.iter().take(TOP[0] as usize).map(mark).collect(),
    };
    let panels = lists.iter().take(PICTURED_MAX).map(panel).collect();

    let rest =
        if lists.len() > PICTURED_MAX { format!(" The first {PICTURED_MAX} groups.") } else { String::new() };
    let multiples = Multiples { kind: Kind::Bars, legend: Vec::new(), panels };
    Chart::new(
        &format!("Frequent {entries} of each group"),
        &format!("Number of uses.{rest}"),
        Content::Multiples(multiples),
    )
}
