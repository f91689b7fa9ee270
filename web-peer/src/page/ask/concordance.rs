//! How a word is used: each place with what stands to its left and right.

use super::super::answer::{Stop, ask_until, parameters};
use super::super::model::Model;
use super::super::rules::use_mode;
use super::super::text;
use super::figures::save_csv;
use super::passage::Passage;
use base::ids::DocumentId;
use serde::Deserialize;
use std::rc::Rc;
use tables::{Cell, Sheet};
use web_sys::{Element, HtmlSelectElement};
use yew::prelude::*;

/// Who scrolls so near to the end, in pixels, gets more lines.
const NEAR_THE_END: i32 = 300;

const ORDERS: [(&str, &str); 3] =
    [("text", "as in the texts"), ("left", "by the word before"), ("right", "by the word after")];

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub phrase: String,
    pub texts: String,
}

#[derive(Deserialize)]
pub struct Answer {
    hits: Option<u64>,
    pub lines: Vec<Line>,
    cursor: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct Line {
    document: DocumentId,
    name: String,
    pub at: u64,
    left: String,
    #[serde(rename = "match")]
    pub place: String,
    right: String,
}

#[derive(Clone, Debug, Default, PartialEq)]
struct Lines {
    hits: Option<u64>,
    lines: Rc<Vec<Line>>,
    cursor: Option<String>,
    trouble: Option<String>,
    is_waiting: bool,
}

/// Lines as far as they were wanted, and how to get more.
#[hook]
fn use_lines(phrase: &str, texts: &str, order: &str) -> (UseStateHandle<Lines>, Callback<()>) {
    let lines = use_state(Lines::default);
    let latest = use_mut_ref(|| None::<Stop>);
    let mode = use_mode();
    let path =
        parameters(&[("phrase", phrase), ("documents", texts), ("mode", mode.as_str()), ("sort", order)]);
    let load = {
        let (lines, path) = (lines.clone(), path.clone());
        move |known: Lines| {
            let cursor = known.cursor.as_deref().unwrap_or_default();
            let path = format!("find?{path}&{}", parameters(&[("limit", "50"), ("cursor", cursor)]));
            lines.set(Lines { is_waiting: true, ..known.clone() });
            let (lines, stop) = (lines.clone(), Stop::new());
            ask_until::<Answer>(&stop, path, move |answer| {
                lines.set(match answer {
                    Ok(Answer { hits, lines, cursor }) => {
                        let lines: Vec<Line> = known.lines.iter().cloned().chain(lines).collect();
                        // Whoever has seen all knows how many there are.
                        let hits = hits.or_else(|| cursor.is_none().then_some(lines.len() as u64));
                        Lines { hits, lines: Rc::new(lines), cursor, trouble: None, is_waiting: false }
                    }
                    Err(reason) => Lines { trouble: Some(reason), is_waiting: false, ..known },
                });
            });
            latest.replace(Some(stop));
        }
    };
    use_effect_with(path, {
        let load = load.clone();
        move |_| load(Lines::default())
    });
    let more = {
        let lines = lines.clone();
        Callback::from(move |()| {
            if lines.cursor.is_some() && !lines.is_waiting {
                load((*lines).clone());
            }
        })
    };
    (lines, more)
}

#[component]
pub fn Concordance(props: &Props) -> Html {
    let Props { model, phrase, texts } = props;
    let order = use_state(|| ORDERS[0].0.to_owned());
    let (lines, more) = use_lines(phrase, texts, &order);
    let opened = use_state(|| None::<usize>);
    use_effect_with((phrase.clone(), texts.clone(), (*order).clone()), {
        let opened = opened.clone();
        move |_| opened.set(None)
    });
    let on_scroll = {
        let (more, is_in_trouble) = (more.clone(), lines.trouble.is_some());
        Callback::from(move |event: Event| {
            let Some(region) = event.target_dyn_into::<Element>() else { return };
            let left = region.scroll_height() - region.scroll_top() - region.client_height();
            if left < NEAR_THE_END && !is_in_trouble {
                more.emit(());
            }
        })
    };
    let choose = {
        let order = order.clone();
        Callback::from(move |event: Event| {
            order.set(event.target_unchecked_into::<HtmlSelectElement>().value())
        })
    };
    let export = {
        let (lines, name) = (lines.lines.clone(), format!("lines with {phrase}"));
        Callback::from(move |_: MouseEvent| save_csv(&name, &sheet(&lines)))
    };
    let has_texts = model.documents.len() > 1;
    let row = |(at, line): (usize, &Line)| {
        let is_open = *opened == Some(at);
        let toggle = {
            let opened = opened.clone();
            move |_: MouseEvent| opened.set((!is_open).then_some(at))
        };
        let document = model.documents.get(&line.document).filter(|_| is_open);
        html! {
            <>
                <tr dir="auto" class={is_open.then_some("open")} onclick={toggle}>
                    if has_texts {
                        <td class="name"><bdi>{ line.name.clone() }</bdi></td>
                    }
                    <td class="before"><div><bdi>{ line.left.clone() }</bdi></div></td>
                    <td class="place"><button class="link" aria-expanded={is_open.to_string()}>{ line.place.clone() }</button></td>
                    <td class="after"><div><bdi>{ line.right.clone() }</bdi></div></td>
                </tr>
                if let Some(document) = document {
                    <tr><td colspan="4">
                        if has_texts {
                            <p class="quiet"><bdi>{ line.name.clone() }</bdi></p>
                        }
                        <Passage document={document.clone()} at={line.at} length={line.place.len()} />
                    </td></tr>
                }
            </>
        }
    };
    html! {
        <div id="concordance">
            <div class="choices left">
                <h3>{ "In context" }</h3>
                <span class="pair">
                    <label for="order">{ "Lines" }</label>
                    <select id="order" onchange={choose}>
                        { for ORDERS.iter().map(|(value, label)| html! {
                            <option value={*value} selected={*order == *value}>{ *label }</option>
                        }) }
                    </select>
                </span>
            </div>
            if !lines.lines.is_empty() || !lines.is_waiting && lines.trouble.is_none() {
                <p class="quiet" role="status">{ text::lines(lines.hits, lines.lines.len()) }</p>
            }
            <div class="scroll" tabindex="0" role="region" aria-label="Lines" onscroll={on_scroll}>
                <table class="lines">
                    <thead class="unseen">
                        <tr>
                            if has_texts {
                                <th scope="col">{ "Text" }</th>
                            }
                            <th scope="col">{ "Before" }</th><th scope="col">{ "Place" }</th><th scope="col">{ "After" }</th>
                        </tr>
                    </thead>
                    <tbody>{ for lines.lines.iter().enumerate().map(row) }</tbody>
                </table>
            </div>
            if let Some(trouble) = &lines.trouble {
                <p class="warning" role="alert">{ trouble.clone() }</p>
            }
            if lines.is_waiting {
                <p class="quiet">{ "Searching …" }</p>
            }
            if !lines.lines.is_empty() {
                <p class="choices left">
                    if lines.cursor.is_some() {
                        <button onclick={more.reform(|_: MouseEvent| ())}>{ "More lines" }</button>
                    }
                    <button onclick={export}>{ "These as CSV" }</button>
                </p>
            }
        </div>
    }
}

fn sheet(lines: &[Line]) -> Sheet<'static> {
    let row = |line: &Line| {
        [&line.name, &line.left, &line.place, &line.right].map(|text| Cell::from(text.as_str()))
    };
    Sheet {
        name: "lines",
        head: vec!["text", "before", "place", "after"],
        rows: lines.iter().map(|line| row(line).to_vec()).collect(),
    }
}
