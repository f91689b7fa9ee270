//! The selected texts as the rows of a grid, with a column for each field. It shows one page, however many rows there are.

use super::excerpt::Excerpt;
use super::figures::without;
use crate::page::browser::address;
use crate::page::browser::format::{count, plural};
use crate::page::browser::http::{parameters, use_fetched};
use crate::page::state::folder::use_folder;
use crate::page::state::model::Model;
use crate::page::state::question::Question;
use crate::page::widgets::markup::value_of;
use api::{DocumentList, DocumentView};
use questions::fields::value_of as field_in;
use yew::prelude::*;

const PAGE_ROWS: usize = 25;
const EXCERPT_BYTES: u64 = 320;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub texts: String,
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
pub fn Rows(Props { model, texts, among, on_ask }: &Props) -> Html {
    let folder = use_folder();
    let fields = model.fields_of_texts();
    let order = use_state(|| None::<Order>);
    let page = use_state_eq(|| 0);
    use_effect_with((texts.clone(), (*order).clone()), {
        let page = page.setter();
        move |_| page.set(0)
    });

    // The earlier page stays until the next one has arrived.
    let sort = order.as_ref().map_or("", |order| &order.field);
    let descending = if order.as_ref().is_some_and(|order| order.is_descending) { "true" } else { "" };
    let given = parameters(&[("documents", texts), ("sort", sort), ("descending", descending)]);
    let path = format!("rows?limit={PAGE_ROWS}&offset={}&{given}", *page * PAGE_ROWS);
    let answer = use_fetched(path, model.stored_changed).map(|fetched| fetched.answer::<DocumentList>());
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
        let name = folder.shorten(&text.name);
        let name = name.rsplit_once(", row ").map_or(name.clone(), |(_, number)| format!("row {number}"));
        html! {
            <tr key={id.to_string()}>
                <th scope="row" title={text.name.clone()}>
                    <button class="link" disabled={!may_read} onclick={on_ask.reform(move |_| Question::reading(id, 0, ""))}><bdi>{ name }</bdi></button>
                </th>
                if may_read {
                    <td class="text"><div><Excerpt text={id} bytes={text.bytes} shown={0..EXCERPT_BYTES} /></div></td>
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
    html! {
        <div id="rows">
            <h2 class="asked">{ plural(total, "row", "rows") }{ among.clone() }</h2>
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
