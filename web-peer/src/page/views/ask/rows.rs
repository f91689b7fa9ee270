//! The selected texts as the rows of a grid, with a column for each field. It shows one page, however many rows there are.

use super::excerpt::Excerpt;
use super::figures::without;
use super::hits::use_hits;
use super::tabs::marking;
use crate::page::browser::address;
use crate::page::browser::format::{count, plural};
use crate::page::browser::http::use_fetched;
use crate::page::state::folder::use_folder;
use crate::page::state::model::Model;
use crate::page::state::question::Question;
use crate::page::state::request::{Options, given};
use crate::page::state::rows::selection_parameters;
use crate::page::state::word_rules::use_mode;
use crate::page::widgets::export::{self, Pages};
use crate::page::widgets::markup::{quoting, value_of};
use api::{DocumentList, DocumentView};
use questions::export::Export;
use questions::fields::value_of as field_in;
use std::ops::Range;
use yew::prelude::*;

const PAGE_ROWS: usize = 25;
const EXCERPT_BYTES: u64 = 320;

/// An excerpt with hits is longer, so that most reviews and answers are shown whole.
const MARKED_EXCERPT_BYTES: u64 = 640;

/// An excerpt has this much before a hit that is far into its text.
const CONTEXT_BYTES: u64 = 120;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub texts: String,
    /// The search that selects the rows, or empty.
    pub mentioning: String,
    /// The content of the search field.
    pub marked: String,
    /// Says which texts, if not all.
    pub among: Html,
    pub on_ask: Callback<Question>,
}

#[derive(Clone, PartialEq)]
struct Order {
    field: String,
    is_descending: bool,
}

#[component]
pub fn Rows(Props { model, texts, mentioning, marked, among, on_ask }: &Props) -> Html {
    let folder = use_folder();
    let fields = model.fields_of_texts();
    let order = use_state(|| None::<Order>);
    let page = use_state_eq(|| 0);
    use_effect_with((texts.clone(), mentioning.clone(), (*order).clone()), {
        let page = page.setter();
        move |_| page.set(0)
    });

    // The earlier page stays until the next one has arrived.
    let sort = order.as_ref().map_or("", |order| &order.field);
    let descending = if order.as_ref().is_some_and(|order| order.is_descending) { "true" } else { "" };
    let selection =
        selection_parameters(texts, mentioning, *use_mode(), &[("sort", sort), ("descending", descending)]);
    let path = format!("rows?limit={PAGE_ROWS}&offset={}&{selection}", *page * PAGE_ROWS);
    let answer = use_fetched(path, model.stored_changed).map(|fetched| fetched.answer::<DocumentList>());
    let listed = answer.iter().flat_map(|answer| &**answer).flat_map(|list| &list.documents);
    let search = if marked.is_empty() { mentioning } else { marked };
    let hits = use_hits(search, listed.map(|row| row.id).collect());
    let Some(Ok(DocumentList { documents: shown, total, .. })) = answer.as_deref() else {
        return without(answer.as_deref());
    };

    let total = total.unwrap_or(0);
    let pages = (total as usize).div_ceil(PAGE_ROWS).max(1);
    let current = (*page).min(pages - 1);
    if current != *page {
        page.set(current);
    }
    let is_column =
        |name: &&String| *name == sort || shown.iter().any(|row| field_in(&row.fields, name).is_some());
    let columns: Vec<&String> = fields.iter().map(|field| &field.name).filter(is_column).collect();

    let head = |name: &String| {
        let now = order.as_ref().filter(|order| order.field == *name).map(|order| order.is_descending);
        let next = Order { field: name.clone(), is_descending: now == Some(false) };
        let order = order.setter();
        html! {
            <th scope="col" aria-sort={now.map(|is_descending| if is_descending { "descending" } else { "ascending" })}>
                <button class="link" title={name.clone()} onclick={move |_| order.set(Some(next.clone()))}><bdi>{ name }</bdi></button>
            </th>
        }
    };
    let may_read = !address::hides_texts();
    let row = |text: &DocumentView| {
        let cell = |name: &String| {
            let value = field_in(&text.fields, name).cloned();
            html! { <td title={value.clone()}><bdi>{ value }</bdi></td> }
        };
        let id = text.id;
        let own_hits = hits.as_ref().map(|hits| hits.get(&id).cloned().unwrap_or_default());
        let first_hit = own_hits.iter().flatten().next().map_or(0, |hit| hit.start);
        let read = Question::reading(id, first_hit, &marking(search));
        let name = folder.shorten(&text.name);
        let name = name.rsplit_once(", row ").map_or(name.clone(), |(_, number)| format!("row {number}"));
        html! {
            <tr key={id.to_string()}>
                <th scope="row" title={text.name.clone()}>
                    <button class="link" disabled={!may_read} onclick={on_ask.reform(move |_| read.clone())}><bdi>{ name }</bdi></button>
                </th>
                if may_read {
                    <td class="text">{ excerpt(text, own_hits) }</td>
                }
                { for columns.iter().copied().map(cell) }
            </tr>
        }
    };

    let step = |id: &'static str, label: &'static str, to: Option<usize>| {
        let page = page.setter();
        html! { <button {id} disabled={to.is_none()} onclick={move |_| page.set(to.unwrap_or(0))}>{ label }</button> }
    };
    let jump = {
        let page = page.setter();
        move |event: Event| page.set(value_of(&event).parse().unwrap_or(1_usize).clamp(1, pages) - 1)
    };
    let mut exported = Options::default().among(texts);
    exported.common.mentioning = given(mentioning);
    html! {
        <div id="rows">
            <h2 class="asked">{ plural(total, "row", "rows") }{ among.clone() }</h2>
            if search != mentioning {
                <p class="quiet">{ quoting(&format!("The filter’s search selects these rows, and hits of “{search}” are marked in them.")) }</p>
            }
            if may_read && total > 0 {
                { export::whole_table("whole texts with their fields", Pages::of(&exported, &Export {})) }
            }
            <div class="scroll" tabindex="0" role="region" aria-label="Rows">
                <table>
                    <thead><tr>
                        <th scope="col">{ "Name" }</th>
                        if may_read {
                            <th scope="col">{ "Text" }</th>
                        }
                        { for columns.iter().copied().map(head) }
                    </tr></thead>
                    <tbody>{ for shown.iter().map(row) }</tbody>
                </table>
            </div>
            if pages > 1 {
                <nav class="choices" aria-label="Pages of rows">
                    { step("previous-rows", "‹ Previous", current.checked_sub(1)) }
                    <label class="pair">
                        { "Page" }
                        <input key={current} id="page-of-rows" inputmode="numeric" size="5" placeholder={(current + 1).to_string()} onchange={jump} />
                        { format!("of {}", count(pages as u64)) }
                    </label>
                    { step("next-rows", "Next ›", Some(current + 1).filter(|next| *next < pages)) }
                </nav>
            }
        </div>
    }
}

/// The beginning of a text, or else the part around its first hit. `hits` is `None` while they are being looked for.
fn excerpt(text: &DocumentView, hits: Option<Vec<Range<u64>>>) -> Html {
    let Some(marked) = hits else { return html! { <div>{ "…" }</div> } };
    let shown = match marked.first() {
        None => 0..EXCERPT_BYTES,
        Some(hit) if hit.end + CONTEXT_BYTES <= MARKED_EXCERPT_BYTES => 0..MARKED_EXCERPT_BYTES,
        Some(hit) => hit.start.saturating_sub(CONTEXT_BYTES)..hit.end + EXCERPT_BYTES,
    };
    html! { <div class={(!marked.is_empty()).then_some("marked")}><Excerpt text={text.id} bytes={text.bytes} {shown} {marked} /></div> }
}
