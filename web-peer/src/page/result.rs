//! The result of a count.

use super::chart::{Bar, BarTable, Histogram};
use super::controller::Controller;
use super::format::{bytes, count, percent, plural, seconds};
use super::hiding::{Hidden, Hiding, use_hidden};
use super::top::{SHOWN, Top, WordRequest, use_top, use_typed};
use super::{place, text};
use crate::files::TextsOfJob;
use base::ids::JobId;
use node::state_machine::{Job, JobResult};
use std::rc::Rc;
use tables::Format;
use words::Totals;
use yew::prelude::*;

/// Texts in the list on the page; `wordraft jobs show` has all.
const DOCUMENTS_SHOWN: usize = 100;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub job: Rc<Job>,
    pub result: Rc<JobResult>,
    pub texts: TextsOfJob,
    pub name: String,
}

#[component]
pub fn ResultView(props: &Props) -> Html {
    let controller = use_context::<Controller>().expect("the page provides its controller");
    let summary = &props.result.summary;
    let download = |form: Format, id: &'static str, label: &'static str| {
        let (controller, name, job) = (controller.clone(), props.name.clone(), props.job.clone());
        let texts = props.texts.clone();
        let on_click =
            move |_: MouseEvent| controller.download(form, name.clone(), job.clone(), texts.clone());
        html! { <button {id} onclick={on_click}>{ label }</button> }
    };
    let (entries, most) = match props.job.kind.sequence() {
        None => ("Words", "Most frequent words"),
        Some(_) => ("Phrases", "Most frequent phrases"),
    };
    let characters: Option<words::CharacterCounts> = props.texts.characters.iter().copied().sum();
    let is_hidden = props.job.shows_passages() && place::only_watches();
    let letters: Vec<Bar> = (summary.letters.iter())
        .map(|(letter, total)| Bar { label: letter.to_string(), value: total.total })
        .collect();
    html! {
        <div id="result">
            <dl class="totals">
                { total("words", entries, &count(summary.totals.total)) }
                if let Some(words) = props.texts.words_by_space {
                    { total("by-space", "By spaces", &count(words)) }
                }
                { total("unique", "Different", &count(summary.totals.unique)) }
                if let Some(characters) = characters {
                    { total("characters", "Characters", &count(characters.with_spaces)) }
                    { total("without-spaces", "Characters, no spaces", &count(characters.without_spaces)) }
                }
                { total("lines", "Lines", &count(summary.totals.lines)) }
                { total("bytes", "Size", &bytes(summary.totals.bytes)) }
                { total("seconds", "Time", &seconds(props.result.micros)) }
            </dl>
            if summary.totals.total == 0 {
                <p class="quiet">{ "There are no words in this text." }</p>
            } else if is_hidden {
                <p class="quiet">{ text::NO_LINES }</p>
            } else {
                <div class="charts">
                    <MostFrequent job={props.job.id} result={props.result.clone()} title={most} />
                    <div>
                        <h3>{ "Words by first letter" }</h3>
                        <Histogram title="Words by first letter" bars={letters.clone()} />
                        <Letters bars={letters} />
                        <h3>{ "Who counted" }</h3>
                        <Workers result={props.result.clone()} />
                    </div>
                </div>
            }
            if !is_hidden {
                <Search job={props.job.id} result={props.result.clone()} />
            }
            if !props.result.documents.is_empty() {
                <Documents {entries} texts={props.texts.clone()} totals={props.result.documents.clone()} />
            }
            if !is_hidden {
                <p class="choices left">
                    { "All words as" }
                    { download(Format::Workbook, "download-xlsx", "Excel") }
                    { download(Format::Csv, "download-csv", "CSV") }
                    { download(Format::Json, "download-json", "JSON") }
                </p>
            }
        </div>
    }
}

fn total(id: &'static str, label: &'static str, value: &str) -> Html {
    html! {
        <div><dt>{ label }</dt><dd id={format!("total-{id}")}>{ value.to_owned() }</dd></div>
    }
}

#[derive(PartialEq, Properties)]
struct TableProps {
    job: JobId,
    result: Rc<JobResult>,
    #[prop_or_default]
    title: &'static str,
}

/// Shows the most frequent words that are not hidden.
#[component]
fn MostFrequent(props: &TableProps) -> Html {
    let hidden = use_hidden();
    let top = use_top(props.job, &props.result, WordRequest { prefix: "", hidden: &hidden, limit: SHOWN });
    html! {
        <div id="most-frequent">
            <Hiding />
            { bars(top, |_| props.title.to_owned()) }
        </div>
    }
}

/// Searches the whole table by prefix.
#[component]
fn Search(props: &TableProps) -> Html {
    let (prefix, on_input) = use_typed();
    let wanted = WordRequest { prefix: &prefix, hidden: &Hidden::default(), limit: SHOWN };
    let found = use_top(props.job, &props.result, wanted);
    let title = |found: &[Bar]| match found {
        [] => format!("No word begins with {}.", *prefix),
        _ => format!("Words that begin with {}", *prefix),
    };
    html! {
        <div id="search">
            <label for="find">{ "Find words starting with" }</label>
            <input id="find" type="search" autocomplete="off" spellcheck="false" oninput={on_input} />
            <div aria-live="polite">
                if !prefix.is_empty() {
                    { bars(found, title) }
                }
            </div>
        </div>
    }
}

fn bars(top: Option<Result<Top, String>>, title: impl Fn(&[Bar]) -> String) -> Html {
    match top {
        None => html! { <p class="quiet">{ "Searching …" }</p> },
        Some(Err(reason)) => html! { <p class="warning" role="alert">{ reason }</p> },
        Some(Ok(Top { bars, .. })) if bars.is_empty() => html! { <p class="quiet">{ title(&bars) }</p> },
        Some(Ok(Top { bars, .. })) => html! { <BarTable title={title(&bars)} {bars} /> },
    }
}

#[derive(PartialEq, Properties)]
struct DocumentsProps {
    /// "Words" or "Phrases".
    entries: &'static str,
    texts: TextsOfJob,
    totals: Vec<Totals>,
}

/// Shows each text's totals.
#[component]
fn Documents(props: &DocumentsProps) -> Html {
    let more = props.totals.len().saturating_sub(DOCUMENTS_SHOWN);
    let TextsOfJob { names, characters, .. } = &props.texts;
    let has_characters = characters.iter().any(Option::is_some);
    let documents = names.iter().zip(&props.totals).zip(characters).take(DOCUMENTS_SHOWN);
    html! {
        <div id="per-document" tabindex="0" role="region" aria-label="Totals by text">
            <h3>{ "By text" }</h3>
            <table>
                <thead>
                    <tr>
                        <th scope="col">{ "Text" }</th>
                        <th scope="col" class="number">{ props.entries }</th>
                        <th scope="col" class="number">{ "Different" }</th>
                        if has_characters {
                            <th scope="col" class="number">{ "Characters" }</th>
                            <th scope="col" class="number">{ "No spaces" }</th>
                        }
                        <th scope="col" class="number">{ "Lines" }</th>
                        <th scope="col" class="number">{ "Size" }</th>
                    </tr>
                </thead>
                <tbody>
                    { for documents.map(|((name, totals), characters)| html! {
                        <tr>
                            <th scope="row">{ name }</th>
                            <td class="number">{ count(totals.total) }</td>
                            <td class="number">{ count(totals.unique) }</td>
                            if has_characters {
                                <td class="number">{ characters.map(|of| count(of.with_spaces)).unwrap_or_default() }</td>
                                <td class="number">{ characters.map(|of| count(of.without_spaces)).unwrap_or_default() }</td>
                            }
                            <td class="number">{ count(totals.lines) }</td>
                            <td class="number">{ bytes(totals.bytes) }</td>
                        </tr>
                    }) }
                </tbody>
            </table>
            if more > 0 {
                <p class="quiet">{ format!("and {}", plural(more as u64, "more text", "more texts")) }</p>
            }
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct LettersProps {
    bars: Vec<Bar>,
}

#[component]
fn Letters(props: &LettersProps) -> Html {
    html! {
        <details>
            <summary>{ "As a table" }</summary>
            <BarTable title="Words by first letter" bars={props.bars.clone()} />
        </details>
    }
}

#[derive(PartialEq, Properties)]
struct WorkersProps {
    result: Rc<JobResult>,
}

#[component]
fn Workers(props: &WorkersProps) -> Html {
    let workers = &props.result.workers;
    let all = workers.iter().map(|worker| worker.bytes).sum();
    html! {
        <table id="workers">
            <thead>
                <tr>
                    <th scope="col">{ "Member" }</th>
                    <th scope="col" class="number">{ "Tasks" }</th>
                    <th scope="col" class="number">{ "Text" }</th>
                    <th scope="col" class="number">{ "Share" }</th>
                </tr>
            </thead>
            <tbody>
                { for workers.iter().map(|worker| html! {
                    <tr data-kind={worker.kind.to_string()}>
                        <th scope="row">
                            { worker.name.clone() }<span class="quiet">{ format!(" {}", worker.kind) }</span>
                        </th>
                        <td class="number">{ worker.tasks }</td>
                        <td class="number">{ bytes(worker.bytes) }</td>
                        <td class="number">{ percent(worker.bytes, all) }</td>
                    </tr>
                }) }
            </tbody>
        </table>
    }
}
