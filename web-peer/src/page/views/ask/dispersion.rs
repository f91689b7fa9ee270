//! The dispersion plot: a strip for each text, with a mark for each hit.

use super::figures::formulas;
use super::passage::Marked;
use crate::page::browser::address;
use crate::page::browser::format::count;
use crate::page::browser::http::Answer;
use crate::page::charts::rows::{Row, Shape};
use crate::page::charts::{Chart, offer};
use crate::page::state::folder::{Folder, use_folder};
use crate::page::state::model::Model;
use crate::page::state::sentences;
use crate::page::widgets::export;
use crate::page::widgets::markup::headings;
use base::ids::DocumentId;
use questions::dispersion::{SpreadList, SpreadView};
use questions::{Answer as _, Answered};
use std::fmt::Write as _;
use std::rc::Rc;
use web_sys::Element;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub phrase: String,
    pub answer: Answer<Answered<SpreadList>>,
}

fn chart(phrase: &str, texts: &[SpreadView], folder: &Folder) -> Rc<Chart> {
    let row = |text: &SpreadView| Row {
        label: folder.shorten(&text.name),
        figure: count(text.hits),
        shape: Shape::Strip(text.places.clone()),
    };
    let caption = "Each mark is a use, from the start of a text to its end.";
    Chart::of_rows(&format!("Dispersion of “{phrase}”"), caption, texts.iter().map(row).collect())
}

#[component]
pub fn Dispersion(props: &Props) -> Html {
    let Props { model, phrase, answer } = props;
    // Which text, and which of its places.
    let opened = use_state(|| None::<(DocumentId, usize)>);
    let folder = use_folder();
    let Ok(Answered { answer: spread, .. }) = &**answer else { return Html::default() };
    let export = export::table(&format!("dispersion of {phrase}"), spread.sheet());
    let open = |document: DocumentId| {
        let opened = opened.clone();
        Callback::from(move |place: usize| opened.set(Some((document, place))))
    };
    let may_read = !address::hides_texts();
    // The marks of a table are its rows with hits, and do not say which those are.
    let readable =
        |text: &SpreadView| text.document.parse().ok().filter(|id| may_read && model.table_of(*id).is_none());

    let passage = opened.and_then(|(id, place)| {
        let text = spread.texts.iter().find(|text| text.document == id.to_string())?;
        model.documents.get(&id)?;
        let share = text.places.get(place)?;
        let step = |to: usize, label: &'static str| html! {
            <button disabled={to >= text.places.len()} onclick={open(id).reform(move |_: MouseEvent| to)}>{ label }</button>
        };
        Some(html! {
            <div class="reading">
                <p class="choices">
                    { step(place.wrapping_sub(1), "Previous") }
                    { step(place + 1, "Next") }
                    <span class="quiet">
                        <bdi>{ text.name.clone() }</bdi>
                        { format!(", at {:.0} %", share * 100.0) }
                    </span>
                </p>
                <Marked document={id} bytes={text.bytes} phrase={phrase.clone()} place={*share} />
            </div>
        })
    });
    html! {
        <div id="dispersion">
            <h3>{ "Dispersion" }</h3>
            <p class="quiet">
                { sentences::spread(spread) }
                if spread.texts.iter().any(|text| text.hits > 0 && readable(text).is_some()) {
                    { " Click a mark to read the passage." }
                }
            </p>
            <div class="scroll" tabindex="0" role="region" aria-label="Hits in each text">
                <table class="strips">
                    <thead>
                        <tr>
                            { headings(&["Text"], &["Times"]) }
                            if may_read {
                                <th scope="col">{ "Position in the text" }</th>
                            }
                        </tr>
                    </thead>
                    <tbody>
                        { for spread.texts.iter().map(|text| strip(text, &folder, readable(text).map(open))) }
                    </tbody>
                </table>
            </div>
            { passage }
            <div>
                { export }
                if may_read {
                    { offer("dispersion plot", &chart(phrase, &spread.texts, &folder), "") }
                }
                if !spread.formulas.is_empty() {
                    <details><summary>{ "Formulas" }</summary>{ formulas(&spread.formulas) }</details>
                }
            </div>
        </div>
    }
}

/// A click opens the nearest hit. For keyboard users, the count opens the first.
/// `on_open` is `None` for view-only links, which see no marks, and for tables.
fn strip(text: &SpreadView, folder: &Folder, on_open: Option<Callback<usize>>) -> Html {
    let marks = text.places.iter().fold(String::new(), |mut marks, place| {
        let _to_a_string = write!(marks, "M{:.1} 2V18", place * 1000.0);
        marks
    });
    let on_click = {
        let places = text.places.clone();
        let on_open = on_open.clone();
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
        <tr key={text.document.clone()}>
            <th scope="row" class="name" title={text.name.clone()}><bdi>{ folder.shorten(&text.name) }</bdi></th>
            <td class="number">
                if let Some(on_open) = on_open.as_ref().filter(|_| text.hits > 0) {
                    <button class="link" aria-label={format!("Read the {} hits in {}", text.hits, text.name)}
                        onclick={on_open.reform(|_: MouseEvent| 0)}>{ count(text.hits) }</button>
                } else {
                    { count(text.hits) }
                }
            </td>
            if !address::hides_texts() {
                <td class="strip">
                    <div class={on_open.is_none().then_some("inert")} onclick={on_click}>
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
