//! Where in the texts a word is.

use super::super::answer::Answer;
use super::super::format::count;
use super::super::model::Model;
use super::super::place;
use super::super::text;
use super::figures::{Formulas, save_csv};
use super::passage::Marked;
use base::ids::DocumentId;
use serde::Deserialize;
use std::fmt::Write as _;
use tables::{Cell, Sheet};
use web_sys::Element;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub phrase: String,
    pub answer: Answer<Spread>,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct Spread {
    pub hits: u64,
    /// Texts that have it, and all.
    pub range: [u64; 2],
    pub dp: Option<f64>,
    pub texts: Vec<Text>,
    formulas: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct Text {
    pub document: DocumentId,
    pub name: String,
    pub total: u64,
    pub hits: u64,
    pub per_million: f64,
    /// From 0, the beginning of the text, to 1.
    places: Vec<f64>,
}

#[component]
pub fn Dispersion(props: &Props) -> Html {
    let Props { model, phrase, answer } = props;
    // Which text, and which of its places.
    let opened = use_state(|| None::<(DocumentId, usize)>);
    let Ok(spread) = &**answer else { return Html::default() };
    let export = {
        let (answer, name) = (answer.clone(), format!("where {phrase} is"));
        Callback::from(move |_: MouseEvent| {
            if let Ok(spread) = &*answer {
                save_csv(&name, &sheet(&spread.texts));
            }
        })
    };
    let open = |document: DocumentId| {
        let opened = opened.clone();
        Callback::from(move |place: usize| opened.set(Some((document, place))))
    };
    let may_read = !place::only_watches();
    let passage = opened.and_then(|(id, place)| {
        let text = spread.texts.iter().find(|text| text.document == id)?;
        let (document, share) = (model.documents.get(&id)?, text.places.get(place)?);
        let step = |to: usize, label: &'static str| html! {
            <button disabled={to >= text.places.len()} onclick={open(id).reform(move |_: MouseEvent| to)}>{ label }</button>
        };
        Some(html! {
            <div class="reading">
                <p class="choices left">
                    { step(place.wrapping_sub(1), "Previous") }
                    { step(place + 1, "Next") }
                    <span class="quiet">
                        <bdi>{ text.name.clone() }</bdi>
                        { format!(", at {:.0} %", share * 100.0) }
                    </span>
                </p>
                <Marked document={document.clone()} phrase={phrase.clone()} place={*share} />
            </div>
        })
    });
    html! {
        <div id="dispersion">
            <p>
                { text::spread(spread) }
                if may_read && spread.hits > 0 {
                    { " Click a mark to read the passage." }
                }
            </p>
            <div class="scroll" tabindex="0" role="region" aria-label="Hits in each text">
                <table class="strips">
                    <thead>
                        <tr>
                            <th scope="col">{ "Text" }</th>
                            <th scope="col" class="number">{ "Times" }</th>
                            if may_read {
                                <th scope="col">{ "Position in the text" }</th>
                            }
                        </tr>
                    </thead>
                    <tbody>
                        { for spread.texts.iter().map(|text| html! {
                            <Line key={text.document.to_string()} text={text.clone()} on_open={may_read.then(|| open(text.document))} />
                        }) }
                    </tbody>
                </table>
            </div>
            { passage }
            <div class="choices left">
                <button onclick={export}>{ "As CSV" }</button>
                if !spread.formulas.is_empty() {
                    <details><summary>{ "Formulas" }</summary><Formulas formulas={spread.formulas.clone()} /></details>
                }
            </div>
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct LineProps {
    text: Text,
    /// `None`: its text is not for who looks at this.
    on_open: Option<Callback<usize>>,
}

/// A mark for each place. A click opens the nearest; who uses no mouse begins with the first.
#[component]
fn Line(props: &LineProps) -> Html {
    let LineProps { text, on_open } = props;
    let marks = text.places.iter().fold(String::new(), |mut marks, place| {
        let _to_a_string = write!(marks, "M{:.1} 2V18", place * 1000.0);
        marks
    });
    let on_click = {
        let (places, on_open) = (text.places.clone(), on_open.clone());
        Callback::from(move |event: MouseEvent| {
            let width = event.target_dyn_into::<Element>().map_or(0, |strip| strip.client_width());
            let clicked = f64::from(event.offset_x()) / f64::from(width.max(1));
            let distance = |place: &f64| (place - clicked).abs();
            let nearest = places
                .iter()
                .enumerate()
                .min_by(|(_, one), (_, other)| distance(one).total_cmp(&distance(other)));
            if let Some(((nearest, _), on_open)) = nearest.zip(on_open.as_ref()) {
                on_open.emit(nearest);
            }
        })
    };
    html! {
        <tr>
            <th scope="row" class="name"><bdi>{ text.name.clone() }</bdi></th>
            <td class="number">
                if let Some(on_open) = on_open.as_ref().filter(|_| text.hits > 0) {
                    <button class="link" aria-label={format!("Read the {} places in {}", text.hits, text.name)}
                        onclick={on_open.reform(|_: MouseEvent| 0)}>{ count(text.hits) }</button>
                } else {
                    { count(text.hits) }
                }
            </td>
            if on_open.is_some() {
                <td class="strip">
                    <div onclick={on_click}>
                        <svg viewBox="0 0 1000 20" preserveAspectRatio="none" aria-hidden="true">
                            <path class="ground" d="M0 10H1000" />
                            <path class="marks" d={marks} />
                        </svg>
                    </div>
                </td>
            }
        </tr>
    }
}

fn sheet(texts: &[Text]) -> Sheet<'static> {
    let row = |text: &Text| {
        vec![text.name.as_str().into(), text.total.into(), text.hits.into(), text.per_million.into()]
    };
    let rows: Vec<Vec<Cell>> = texts.iter().map(row).collect();
    Sheet { name: "dispersion", head: vec!["text", "words", "times", "per million"], rows }
}
