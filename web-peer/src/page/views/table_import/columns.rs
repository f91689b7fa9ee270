//! Asks which column of a table has the text.

use super::stored_table::Earlier;
use super::{
    Add, Dialog, Props, beginning_with, interrupted, more_files, previewed, sample, use_add, waiting,
};
use crate::page::browser::format::{capitalised, count, plural, shorten};
use crate::page::state::group_import;
use crate::page::state::model::Model;
use crate::page::state::rereading::reading_as;
use crate::page::widgets::markup::value_of;
use bridge::files::Choice;
use node::state_machine::{FIELD_VALUE_BYTES_MAX, FIELDS_MAX};
use std::collections::BTreeSet;
use texts::{Column, Genre, PreviewedText, Table};
use yew::prelude::*;

const TITLE_CHARS_MAX: usize = 90;

#[derive(Clone, PartialEq)]
struct Chosen {
    table: usize,
    column: usize,
    fields: BTreeSet<usize>,
    by_row: bool,
    has_all_sheets: bool,
}

impl Chosen {
    fn new(text: &PreviewedText, at: usize, column: Option<usize>) -> Chosen {
        let table = &text.tables[at];
        let column = column.or(table.text_column).unwrap_or(0);
        // A play's directions are text, and its characters' ids repeat their names.
        let is_noise = |column: &Column| is_play(table) && matches!(&*column.name, "stage" | "who");
        let is_wanted = |column: &Column| !is_personal(column) && !is_noise(column);
        let fields = (0..table.columns.len())
            .filter(|at| *at != column && is_field(table, *at) && is_wanted(&table.columns[*at]));
        Chosen {
            table: at,
            column,
            fields: fields.take(FIELDS_MAX).collect(),
            by_row: true,
            has_all_sheets: false,
        }
    }

    fn choice(&self, text: &PreviewedText) -> Choice {
        let table = &text.tables[self.table];
        // Unlike a column, this keeps its acts and its labels.
        if is_play(table) && !self.by_row && Some(self.column) == table.text_column {
            return reading_as(Genre::Transcript);
        }

        let names = |is_ticked: bool| {
            let columns =
                table.columns.iter().enumerate().filter(|(at, _)| self.fields.contains(at) == is_ticked);
            columns.map(|(_, column)| column.field_name().to_owned()).collect()
        };
        // Other sheets, and a table that is too wide for its preview, have columns that the user has not seen.
        let may_have_unseen = self.has_all_sheets || table.columns.len() > FIELDS_MAX;
        Choice {
            sheet: (!text.sheets.is_empty() && !self.has_all_sheets).then_some(table.name.clone()),
            column: Some(table.columns[self.column].name.clone()),
            by_row: self.by_row,
            left_out: names(false),
            only: may_have_unseen.then(|| names(true)),
            genre: None,
        }
    }

    /// The number of texts on each visible sheet that has the column.
    fn filled_by_sheet(&self, text: &PreviewedText) -> Vec<usize> {
        let name = text.tables[self.table].columns[self.column].name.to_lowercase();
        let is_visible =
            |table: &&Table| text.sheets.iter().any(|sheet| !sheet.is_hidden && sheet.name == table.name);
        let columns = text.tables.iter().filter(is_visible).flat_map(|table| &table.columns);
        columns.filter(|column| column.name.to_lowercase() == name).map(|column| column.filled).collect()
    }
}

fn is_play(table: &Table) -> bool {
    let has = |name: &&str| table.columns.iter().any(|column| column.name == *name);
    let is_written_out = ["start", "text"].iter().all(has) && table.columns.len() == 5;
    ["speaker", "act", "scene"].iter().all(has)
        && (is_written_out || ["speech", "stage", "who"].iter().all(has))
}

/// A field needs a header, and a value that is short enough.
fn is_field(table: &Table, at: usize) -> bool {
    let column = &table.columns[at];
    column.filled > 0
        && column.field_name() != (at + 1).to_string()
        && table.rows.iter().any(|row| row[at].len() <= FIELD_VALUE_BYTES_MAX)
}

/// Everyone in the room sees the fields, so what identifies a respondent is kept only on request.
fn is_personal(column: &Column) -> bool {
    let name = column.field_name().to_lowercase().replace([' ', '-', '_'], "");
    ["email", "ipaddress", "latitude", "longitude", "firstname", "lastname", "phone"]
        .iter()
        .any(|part| name.contains(part))
}

fn title(Column { name, label, .. }: &Column) -> String {
    shorten(&if label.is_empty() { name.clone() } else { format!("{name}: {label}") }, TITLE_CHARS_MAX)
}

fn table_title(text: &PreviewedText, table: &Table) -> String {
    let name = if table.name.is_empty() { "Table" } else { &table.name };
    let is_hidden = text.sheets.iter().any(|sheet| sheet.is_hidden && sheet.name == table.name);
    let remark = if is_hidden { " (hidden)" } else { "" };
    format!("{name}{remark}, {}", plural(table.records as u64, "row", "rows"))
}

fn all_cells(model: &Model, add: &Add) -> Html {
    let label = match model.tables.len() {
        ..=1 => "Count all cells as one text".to_owned(),
        tables => format!("Count all cells of all {} tables", count(tables as u64)),
    };
    html! { <button id="all-cells" class="link" onclick={add.on_click(&model.tables, Choice::default())}>{ label }</button> }
}

#[component]
pub fn Columns(Props { model, table: pending, text, on_close, on_fields }: &Props) -> Html {
    let headers = |text: &PreviewedText| {
        text.tables.first().map(|table| table.columns.iter().map(|it| it.name.clone()).collect::<Vec<_>>())
    };
    let add = use_add();
    // Waiting files with the same headers get the same choice.
    let alike = use_memo(model.tables.len(), |_| waiting(model, &|other| headers(other) == headers(text)));

    let begun = use_memo((), |()| interrupted(model, pending));
    let earlier = use_memo((), |()| Earlier::find(model, &pending.file.name, text));
    let state = use_state(|| {
        if let Some(Earlier { table, text_column, fields, .. }) = (*earlier).clone() {
            return Some(Chosen { fields, ..Chosen::new(text, table, Some(text_column)) });
        }

        let former = begun.as_deref().and_then(|table| table.label.column.as_deref());
        let columns = &text.tables.first()?.columns;
        Some(Chosen::new(
            text,
            0,
            columns.iter().position(|it| Some(&*it.name.trim().to_lowercase()) == former),
        ))
    });
    let rows_of_others = use_memo(alike.len(), |_| {
        let others = alike.iter().filter(|other| other.key != pending.key);
        others.filter_map(|other| Some(previewed(other).tables.first()?.records)).sum::<usize>()
    });
    let Some(wanted) = &*state else { return Html::default() };
    let table = &text.tables[wanted.table];
    let rows_max = group_import::rows_max();
    let chosen = &Chosen { by_row: wanted.by_row && table.records <= rows_max, ..wanted.clone() };
    let sheets = chosen.filled_by_sheet(text);

    // Makes the handler of a control, from how it changes the choice. The number is the control's value.
    let change = |change: fn(&PreviewedText, &Chosen, usize) -> Chosen| {
        let state = state.clone();
        let text = text.clone();
        let chosen = chosen.clone();
        Callback::from(move |event: Event| {
            state.set(Some(change(&text, &chosen, value_of(&event).parse().unwrap_or(0))))
        })
    };
    let toggle =
        change(|_, chosen, at| Chosen { fields: &chosen.fields ^ &BTreeSet::from([at]), ..chosen.clone() });

    let head = |at: &usize| {
        let name = title(&table.columns[*at]);
        let is_ticked = chosen.fields.contains(at);
        let is_possible = is_ticked || chosen.fields.len() < FIELDS_MAX && is_field(table, *at);
        html! {
            <th key={at.to_string()} scope="col" class={(*at == chosen.column).then_some("chosen")}>
                if *at == chosen.column || !chosen.by_row {
                    <bdi>{ name }</bdi>
                } else {
                    <label><input type="checkbox" value={at.to_string()} checked={is_ticked} disabled={!is_possible} onchange={&toggle} /><bdi>{ name }</bdi></label>
                    <small class="type">{ table.columns[*at].field_type.as_str() }{ table.columns[*at].is_ambiguous.then_some(", ambiguous") }</small>
                }
            </th>
        }
    };
    let option = |(at, label): (usize, String), now: usize| html! { <option value={at.to_string()} selected={at == now}>{ label }</option> };
    let tables = text.tables.iter().map(|table| table_title(text, table));

    let filled =
        if chosen.has_all_sheets { sheets.iter().sum() } else { table.columns[chosen.column].filled } as u64;
    let order = beginning_with(table, chosen.column);
    let others = more_files(&alike);
    // The number of texts is known only for a single table.
    let is_only_table = alike.len() == 1 && text.name == pending.file.name;
    let label = if chosen.by_row && is_only_table {
        format!("Add {}", plural(filled, "text", "texts"))
    } else {
        "Add".to_owned()
    };

    let is_play = is_play(table);
    let (heading, row, rows) = if is_play {
        ("Count only what is spoken?", "speech", "speeches")
    } else {
        ("Which column has the text?", "row", "rows")
    };
    let everything = if is_play {
        let onclick = add.on_click(&alike, reading_as(Genre::Prose));
        html! { <button id="all-cells" class="link" {onclick}>{ "Count the speakers’ names and stage directions too" }</button> }
    } else {
        all_cells(model, &add)
    };

    html! {
        <Dialog title={heading} on_close={on_close.clone()}>
            <p class="quiet"><bdi>{ &text.name }</bdi>{ format!(": {}{others}", plural(table.records as u64, row, rows)) }</p>
            <div class="choices">
                if text.tables.len() > 1 {
                    <label class="pair">
                        { if text.sheets.is_empty() { "List" } else { "Sheet" } }
                        <select id="sheet" onchange={change(|text, _, at| Chosen::new(text, at, None))}>
                            { for tables.enumerate().map(|it| option(it, chosen.table)) }
                        </select>
                    </label>
                }
                <label class="pair">
                    { "Column" }
                    <select id="column" ~value={chosen.column.to_string()} onchange={change(|text, chosen, at| Chosen { by_row: chosen.by_row, ..Chosen::new(text, chosen.table, Some(at)) })}>
                        { for table.columns.iter().map(title).enumerate().map(|it| option(it, chosen.column)) }
                    </select>
                </label>
                <label class="pair">
                    <input id="by-row" type="checkbox" checked={chosen.by_row} disabled={table.records > rows_max}
                        onchange={change(|_, chosen, _| Chosen { by_row: !chosen.by_row, ..chosen.clone() })} />
                    { format!("Each {row} is a text") }
                </label>
                if sheets.len() > 1 && sheets.iter().sum::<usize>() <= rows_max {
                    <label class="pair">
                        <input id="all-sheets" type="checkbox" checked={chosen.has_all_sheets}
                            onchange={change(|_, chosen, _| Chosen { has_all_sheets: !chosen.has_all_sheets, ..chosen.clone() })} />
                        { "All sheets with this column" }
                    </label>
                }
            </div>
            { sample(table, &order, order.iter().map(head).collect(), chosen.column) }
            if chosen.by_row && order.len() > 1 {
                <p class="quiet">
                    { "The ticked columns become fields, by which you can select and compare the texts." }
                    if !crate::site::is_site() { { " Everyone in this room can see them." } }
                </p>
            } else if table.records > rows_max {
                <p class="quiet">{ format!("Here a table has at most {} rows, so all of these become one text. Split the file to keep them apart.", count(rows_max as u64)) }</p>
            }
            if let Some(earlier) = &*earlier {
                <p id="earlier-table">
                    { "These choices start from those of " }<bdi>{ &earlier.name }</bdi>
                    { format!(" ({}). If this is a new version, you can replace it next.", plural(earlier.rows as u64, "row", "rows")) }
                </p>
            }
            if let Some(begun) = &*begun {
                <p>{ format!("An interrupted import has stored {}. With the same column, you can replace them next.", plural(begun.rows.len() as u64, "row", "rows")) }</p>
            }
            { for text.notes.iter().filter(|_| !is_play).map(|note| html! { <p class="quiet">{ capitalised(note) }{ "." }</p> }) }
            <p class="choices">
                <button id="use-table" class="primary" disabled={filled == 0} onclick={add.rows_on_click(&alike, chosen.choice(text), filled as usize + *rows_of_others)}>{ label }</button>
                <button onclick={on_close.reform(drop)}>{ "Cancel" }</button>
                { everything }
                if let Some(on_fields) = on_fields {
                    <button id="use-as-fields" class="link" onclick={on_fields.reform(drop)}>{ "Use it as the fields of stored texts" }</button>
                }
            </p>
        </Dialog>
    }
}
