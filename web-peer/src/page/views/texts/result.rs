//! The result of a count.

use crate::page::browser::address;
use crate::page::browser::format::{bytes, count, plural, rate, seconds};
use crate::page::charts::ranking::{Entry, use_ranking};
use crate::page::state::controller::use_controller;
use crate::page::state::folder::{Folder, use_folder};
use crate::page::state::hidden_words::{Hidden, use_hidden};
use crate::page::state::sentences;
use crate::page::state::top_words::{WordCount, use_top};
use crate::page::widgets::bar_table::bar_table;
use crate::page::widgets::delay::Later;
use crate::page::widgets::export;
use crate::page::widgets::hiding_form::{HiddenWords, filters, use_waits_for_language};
use crate::page::widgets::markup::{headings, numbers, warning};
use crate::page::widgets::typing::use_typed;
use crate::page::widgets::work::work_line;
use bridge::files::TextsOfJob;
use measures::per_million;
use node::state_machine::{Job, JobResult, JobState, WorkerShare};
use questions::Work;
use std::rc::Rc;
use tables::{Cell, Sheet};
use yew::prelude::*;

/// Texts in the list on the page; `wordraft jobs show` has all.
const DOCUMENTS_SHOWN: usize = 100;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub job: Rc<Job>,
    pub result: Rc<JobResult>,
    pub texts: TextsOfJob,
    pub name: String,
    pub on_word: Callback<String>,
}

#[component]
pub fn ResultView(props: &Props) -> Html {
    let summary = &props.result.summary;
    let folder = use_folder();
    let entries = if props.job.kind.sequence().is_some() { "Phrases" } else { "Words" };
    let is_hidden = props.job.shows_passages() && address::hides_texts();
    // This view is rendered at every change of the model.
    let details = use_memo((props.result.clone(), props.texts.clone(), folder), |(result, texts, folder)| {
        let letters: Vec<WordCount> = (result.summary.letters.iter())
            .map(|(letter, total)| WordCount { label: letter.to_string(), value: total.total })
            .collect();
        [
            by_text(entries, texts, &result.documents, folder),
            workers(result),
            bar_table("Words by first letter", &letters, None),
        ]
    });
    let [by_text, workers, letters] = (*details).clone();
    html! {
        <div id="result" class="counted">
            <Totals job={props.job.clone()} texts={props.texts.clone()} name={props.name.clone()} />
            if summary.totals.total == 0 {
                <p class="quiet">{ "There are no words in this text." }</p>
            } else if is_hidden {
                <p class="quiet">{ sentences::NO_LINES }</p>
            } else {
                <MostFrequent job={props.job.clone()} result={props.result.clone()} name={props.name.clone()} on_word={props.on_word.clone()} />
            }
            { workers }
            <OtherTotals job={props.job.clone()} texts={props.texts.clone()} />
            if !props.result.documents.is_empty() {
                <details id="per-document">
                    <summary>{ "Totals by text" }</summary>
                    <Later>{ by_text }</Later>
                </details>
            }
            if !is_hidden {
                <details>
                    <summary>{ "Words by first letter" }</summary>
                    <Later>{ letters }</Later>
                </details>
            }
        </div>
    }
}

#[derive(PartialEq, Properties)]
pub struct TotalsProps {
    pub job: Rc<Job>,
    pub texts: TextsOfJob,
    /// Of the file with all words.
    #[prop_or_default]
    pub name: String,
}

/// The two main totals of a finished count. It also offers all its words as a file.
#[component]
pub fn Totals(TotalsProps { job, texts, name }: &TotalsProps) -> Html {
    let controller = use_controller();
    let JobState::Done(result) = &job.state else { return Html::default() };
    let totals = result.summary.totals;
    let entries = if job.kind.sequence().is_some() { "Phrases" } else { "Words" };
    let download = {
        let name = name.clone();
        let job = job.clone();
        let texts = texts.clone();
        Callback::from(move |format| controller.download(format, name.clone(), job.clone(), texts.clone()))
    };
    html! {
        <dl class="totals">
            { total("words", entries, &count(totals.total)) }
            { total("unique", "Different", &count(totals.unique)) }
            if !address::only_watches() {
                { export::files("the whole count", &download) }
            }
        </dl>
    }
}

/// Those that follow the words.
#[component]
pub fn OtherTotals(TotalsProps { job, texts, .. }: &TotalsProps) -> Html {
    let JobState::Done(result) = &job.state else { return Html::default() };
    let totals = result.summary.totals;
    let characters: Option<words::CharacterCounts> = texts.characters.iter().copied().sum();
    html! {
        <dl class="totals">
            if let Some(words) = texts.words_by_space {
                { total("by-space", "Words between spaces", &count(words)) }
            }
            if let Some(characters) = characters {
                { total("characters", "Characters", &count(characters.with_spaces)) }
                { total("without-spaces", "Without spaces", &count(characters.without_spaces)) }
            }
            { total("lines", "Line breaks", &count(totals.lines)) }
            { total("bytes", "Size", &bytes(totals.bytes)) }
        </dl>
    }
}

fn total(id: &'static str, label: &'static str, value: &str) -> Html {
    html! {
        <div><dt>{ label }</dt><dd id={format!("total-{id}")}>{ value.to_owned() }</dd></div>
    }
}

#[derive(PartialEq, Properties)]
struct TableProps {
    job: Rc<Job>,
    result: Rc<JobResult>,
    name: String,
    on_word: Callback<String>,
}

/// The most frequent words that are not hidden, as a list and as a cloud. A search finds hidden words too.
#[component]
fn MostFrequent(props: &TableProps) -> Html {
    let hidden = use_hidden();
    let (prefix, on_input) = use_typed();
    let ranking = use_ranking();
    let hidden = if prefix.is_empty() { (*hidden).clone() } else { Hidden::default() };
    let top = use_top(props.job.id, &props.result, &prefix, &hidden, ranking.limit() as u64);
    let waits = use_waits_for_language(top.is_some() && prefix.is_empty());
    let words = match top.filter(|_| !waits) {
        None => html! { <p class="quiet">{ "Searching …" }</p> },
        Some(Err(reason)) => warning(&reason),
        Some(Ok(bars)) => {
            let total = props.result.summary.totals.total;
            let entry = |bar: WordCount| Entry {
                figures: vec![rate(per_million(bar.value, total))],
                forms: None,
                bar,
            };
            let rows = bars
                .iter()
                .map(|bar| vec![bar.label.as_str().into(), Cell::Number(bar.value as f64)])
                .collect();
            let sheet = Sheet { name: "words", head: vec!["word", "count"], rows };
            let offer = export::table(&format!("the first {} words", bars.len()), sheet);
            let list = ranking.view(
                &(props.name.clone() + &sentences::starting(&prefix, true)),
                props.job.kind.sequence().is_some(),
                Some(&props.job),
                &["Per million"],
                &bars.into_iter().map(entry).collect::<Vec<_>>(),
                &props.on_word,
            );
            html! { <>{ list }{ offer }</> }
        }
    };
    html! {
        <div id="most-frequent">
            <div class="awaited">
                if prefix.is_empty() {
                    <HiddenWords />
                }
                { words }
            </div>
            { filters("find", "Words starting with", on_input) }
        </div>
    }
}

/// Shows each text's totals. `entries` is "Words" or "Phrases".
fn by_text(entries: &str, texts: &TextsOfJob, totals: &[words::Totals], folder: &Folder) -> Html {
    let more = totals.len().saturating_sub(DOCUMENTS_SHOWN);
    let TextsOfJob { names, characters, .. } = texts;
    let has_characters = characters.iter().any(Option::is_some);
    let documents = names.iter().zip(totals).zip(characters).take(DOCUMENTS_SHOWN);
    html! {
        <>
            <div class="scroll" tabindex="0" role="region" aria-label="Totals by text">
            <table>
                <thead>
                    <tr>
                        { headings(&["Text"], &[entries, "Different"]) }
                        if has_characters {
                            { headings(&[], &["Characters", "No spaces"]) }
                        }
                        { headings(&[], &["Line breaks", "Size"]) }
                    </tr>
                </thead>
                <tbody>
                    { for documents.map(|((name, totals), characters)| html! {
                        <tr>
                            <th scope="row" translate="no">{ folder.shorten(name) }</th>
                            { numbers(&[count(totals.total), count(totals.unique)]) }
                            if has_characters {
                                { numbers(&characters.map(|of| [count(of.with_spaces), count(of.without_spaces)]).unwrap_or_default()) }
                            }
                            { numbers(&[count(totals.lines), bytes(totals.bytes)]) }
                        </tr>
                    }) }
                </tbody>
            </table>
            </div>
            if more > 0 {
                <p class="quiet">{ format!("and {}", plural(more as u64, "more text", "more texts")) }</p>
            }
        </>
    }
}

fn workers(result: &JobResult) -> Html {
    let work =
        Work { answered_by: None, counted_by: result.workers.iter().map(WorkerShare::report).collect() };
    let line = work.counters().map(|counters| format!("{counters} in {}", seconds(result.micros)));
    line.map(|line| work_line(&work, line)).unwrap_or_default()
}
