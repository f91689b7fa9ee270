//! The selected texts as the rows of a grid, with a column for each field. It shows one page, however many rows there are.

use super::about::use_selected;
use super::excerpt::Excerpt;
use crate::page::browser::address;
use crate::page::browser::format::{count, plural};
use crate::page::state::fields::Field;
use crate::page::state::folder::use_folder;
use crate::page::state::model::Model;
use crate::page::state::question::Question;
use crate::page::widgets::markup::value_of;
use base::ids::DocumentId;
use node::state_machine::Document;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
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

/// Rows without a value come last, in both directions.
fn sorted(mut rows: Vec<Rc<Document>>, field: &Field, is_descending: bool) -> Vec<Rc<Document>> {
    let mut ranks = BTreeMap::<DocumentId, isize>::new();
    for (rank, value) in (0..).zip(field.every()) {
        ranks.extend(value.texts.iter().map(|id| (*id, if is_descending { -rank } else { rank })));
    }
    rows.sort_by_cached_key(|row| ranks.get(&row.id).copied().unwrap_or(isize::MAX));
    rows
}

#[component]
pub fn Rows(Props { model, texts, among, on_ask }: &Props) -> Html {
    let folder = use_folder();
    let fields = model.fields_of_texts();
    let selected = use_selected(model, texts, model.repeats);
    let order = use_state(|| None::<Order>);
    let page = use_state_eq(|| 0);
    use_effect_with((texts.clone(), (*order).clone()), {
        let page = page.setter();
        move |_| page.set(0)
    });

    let grid = use_memo((selected, fields.clone(), (*order).clone()), |(selected, fields, order)| {
        let mut rows = model.texts();
        rows.retain(|row| selected.as_ref().is_some_and(|ids| ids.contains(&row.id)));
        let names: BTreeSet<&String> =
            rows.iter().filter_map(|row| model.fields.get(&row.id)).flat_map(BTreeMap::keys).collect();
        let names: BTreeSet<String> = names.into_iter().map(|name| name.to_lowercase()).collect();
        let is_column = |field: &&Field| !field.is_table() && names.contains(&field.name.to_lowercase());
        let columns: Vec<String> = fields.iter().filter(is_column).map(|field| field.name.clone()).collect();

        let by =
            order.as_ref().and_then(|order| Some((fields.iter().find(|it| it.name == order.field)?, order)));
        match by {
            Some((field, order)) => (sorted(rows, field, order.is_descending), columns),
            None => (rows, columns),
        }
    });
    let (rows, columns) = &*grid;
    let pages = rows.len().div_ceil(PAGE_ROWS).max(1);
    let current = (*page).min(pages - 1);
    let shown = &rows[current * PAGE_ROWS..rows.len().min((current + 1) * PAGE_ROWS)];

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
    let row = |text: &Rc<Document>| {
        let own = model.fields.get(&text.id);
        let cell = |name: &String| {
            let value = own.into_iter().flatten().find(|(own, _)| own.to_lowercase() == name.to_lowercase());
            let value = value.map(|(_, value)| value.clone());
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
                { for columns.iter().map(cell) }
            </tr>
        }
    };

    let step = |id: &'static str, label: &'static str, to: Option<usize>| {
        let page = page.setter();
        html! { <button {id} disabled={to.is_none()} onclick={move |_| page.set(to.unwrap_or(0))}>{ label }</button> }
    };
    let jump = {
        let page = page.setter();
        move |event: Event| page.set(value_of(&event).parse().unwrap_or(1_usize).saturating_sub(1))
    };
    html! {
        <div id="rows">
            <h2 class="asked">{ plural(rows.len() as u64, "row", "rows") }{ among.clone() }</h2>
            <div class="scroll" tabindex="0" role="region" aria-label="Rows">
                <table>
                    <thead><tr>
                        <th scope="col">{ "Name" }</th>
                        if may_read {
                            <th scope="col">{ "Text" }</th>
                        }
                        { for columns.iter().map(head) }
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
