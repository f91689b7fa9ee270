//! Offers a table whose cells name the room's texts as their fields.

use super::candidates::{Candidates, sheets};
use super::{Dialog, beginning_with, sample};
use crate::page::browser::address;
use crate::page::browser::format::{plural, shorten};
use crate::page::state::controller::{Controller, use_controller};
use crate::page::state::fields::AllFields;
use crate::page::state::model::Model;
use crate::page::widgets::delay;
use crate::page::widgets::markup::{value_of, warning};
use base::ids::DocumentId;
use node::state_machine::{FIELD_VALUE_BYTES_MAX, FIELDS_MAX, TextFields, check_fields};
use std::collections::BTreeSet;
use std::rc::Rc;
use texts::{PreviewedText, Table};
use yew::prelude::*;

/// How many rows without a text are named.
const NAMED_MAX: usize = 3;

#[derive(Clone, PartialEq)]
pub struct Matched {
    /// Only the rows that name a text.
    table: Table,
    /// The column with the names.
    column: usize,
    /// The texts of each row.
    texts: Vec<Vec<DocumentId>>,
    /// The names in the other rows.
    unknown: Vec<String>,
    /// How many texts have no row.
    missing: usize,
    /// The present fields of the texts that are rows of tables.
    row_fields: Rc<AllFields>,
}

impl Matched {
    /// Takes the column that names the most texts, if that is more than chance: half of the rows, or half of the texts.
    pub fn find(text: &PreviewedText, stored: &Candidates) -> Option<Matched> {
        let columns = sheets(text).flat_map(|table| (0..table.columns.len()).map(move |at| (table, at)));
        let (matches, table, column) =
            columns.rev().map(|(table, at)| (stored.matches(table, at), table, at)).max_by_key(|it| it.0)?;
        if matches == 0 || matches * 2 < table.records.min(stored.total) {
            return None;
        }
        let mut table = table.clone();
        // Pasted rows often come without their header.
        if !stored.find(&table.columns[column].name).is_empty() {
            let numbers = table.columns.iter_mut().zip(1..);
            table.rows.insert(
                0,
                numbers
                    .map(|(column, number): (_, usize)| {
                        std::mem::replace(&mut column.name, number.to_string())
                    })
                    .collect(),
            );
        }
        let unknown = table.rows.extract_if(.., |row| stored.find(&row[column]).is_empty());
        let unknown =
            unknown.map(|mut row| row.swap_remove(column)).filter(|name| !name.is_empty()).collect();
        let texts: Vec<Vec<DocumentId>> = table.rows.iter().map(|row| stored.find(&row[column])).collect();
        let named: BTreeSet<_> =
            texts.iter().flatten().filter(|id| !stored.earlier_rows.contains(id)).collect();
        let missing = stored.total - named.len();
        Some(Matched {
            table,
            column,
            texts,
            unknown,
            missing,
            row_fields: Rc::new(stored.row_fields.clone()),
        })
    }

    /// Changes if another column or sheet names the texts.
    pub fn key(&self) -> String {
        format!("{} {} {}", self.column, self.table.columns.len(), self.table.name)
    }

    /// A column's field is named after its header. Columns without a header are left out.
    fn names(&self) -> Vec<String> {
        let name = |(at, column): (usize, &texts::Column)| {
            let is_field =
                at != self.column && at <= FIELDS_MAX && column.field_name() != (at + 1).to_string();
            if is_field { column.field_name().to_owned() } else { String::new() }
        };
        self.table.columns.iter().enumerate().map(name).collect()
    }

    fn changes(&self, names: &[String]) -> Vec<(DocumentId, TextFields)> {
        let fields = |row: &Vec<String>| -> TextFields {
            let fits = |value: &String| value.len() <= FIELD_VALUE_BYTES_MAX;
            let cells = names.iter().zip(row).filter(|(name, value)| !name.trim().is_empty() && fits(value));
            cells.map(|(name, value)| (name.trim().to_owned(), value.clone())).collect()
        };
        self.table
            .rows
            .iter()
            .zip(&self.texts)
            .flat_map(|(row, texts)| texts.iter().map(move |id| (*id, fields(row))))
            .collect()
    }
}

/// The changes that restore what `changes` replace.
fn inverse(
    changes: &[(DocumentId, TextFields)],
    model: &Model,
    row_fields: &AllFields,
) -> Vec<(DocumentId, TextFields)> {
    let before = |id: &DocumentId, name: &String| {
        let known =
            model.fields.get(id).or(row_fields.get(id)).and_then(|fields| {
                fields.iter().find(|(known, _)| known.to_lowercase() == name.to_lowercase())
            });
        known.map_or((name.clone(), String::new()), |(name, value)| (name.clone(), value.clone()))
    };
    changes.iter().map(|(id, fields)| (*id, fields.keys().map(|name| before(id, name)).collect())).collect()
}

async fn write(
    controller: &Controller,
    changes: Vec<(DocumentId, TextFields)>,
    row_fields: &AllFields,
) -> Result<(), String> {
    let (rows, singles) = changes.into_iter().partition(|(id, _)| row_fields.contains_key(id));
    controller.describe(singles).await?;
    controller.describe_rows(rows).await
}

enum Stage {
    /// With the reason why the fields are not valid.
    Asking(Option<String>),
    Writing,
    /// With the changes that undo it. A failure may have come halfway.
    Done(Rc<Vec<(DocumentId, TextFields)>>, Result<(), String>),
}

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub name: String,
    pub matched: Matched,
    pub on_close: Callback<()>,
    /// The user wants its rows as texts after all.
    pub on_texts: Callback<()>,
}

#[component]
pub fn Metadata(Props { model, name, matched, on_close, on_texts }: &Props) -> Html {
    let controller = use_controller();
    let names = use_state(|| matched.names());
    let stage = use_state(|| Stage::Asking(None));
    let is_done = matches!(*stage, Stage::Done(.., Ok(())));
    use_effect_with(is_done, |_| _ = address::focus("undo-fields"));
    // The offer to undo must not hold up the next table.
    use_effect_with(is_done && model.tables.len() > 1, {
        let on_close = on_close.clone();
        move |has_next| _ = has_next.then(|| on_close.emit(()))
    });
    // It covers the list of texts.
    let is_old = delay::use_lasting(matches!(*stage, Stage::Done(_, Ok(()))), 30_000);
    use_effect_with(is_old, {
        let on_close = on_close.clone();
        move |is_old| _ = is_old.then(|| on_close.emit(()))
    });
    let texts = plural(matched.texts.len() as u64, "text", "texts");
    if let Stage::Done(before, result) = &*stage {
        let before = before.clone();
        let row_fields = matched.row_fields.clone();
        let close = on_close.clone();
        let undo = controller.on_click(move |controller| {
            let before = before.to_vec();
            let row_fields = row_fields.clone();
            controller.spawn(async move |controller| {
                if let Err(why) = write(&controller, before, &row_fields).await {
                    controller.report(why);
                }
            });
            close.emit(());
        });
        return html! {
            <div class="uploads">
                <div class="question" role="status">
                    <p>{ result.as_ref().map_or_else(|why| format!("Not all fields are set: {why}"), |()| format!("The fields of {texts} are set.")) }</p>
                    <button id="undo-fields" onclick={undo}>{ "Undo" }</button>
                    <button onclick={on_close.reform(drop)}>{ "Close" }</button>
                </div>
            </div>
        };
    }
    let apply = {
        let matched = matched.clone();
        let names = names.clone();
        let model = model.clone();
        let stage = stage.clone();
        controller.on_click(move |controller| {
            let changes = matched.changes(&names);
            let stage = stage.clone();
            if let Err(reason) = changes.iter().try_for_each(|(_, fields)| check_fields(fields)) {
                return stage.set(Stage::Asking(Some(reason)));
            }
            let row_fields = matched.row_fields.clone();
            let before = Rc::new(inverse(&changes, &model, &row_fields));
            stage.set(Stage::Writing);
            controller.spawn(async move |controller| {
                stage.set(Stage::Done(before, write(&controller, changes, &row_fields).await))
            });
        })
    };
    let Matched { table, column, unknown, missing, .. } = matched;
    let head = |at: &usize| {
        let at = *at;
        let all = names.clone();
        let rename = move |event: InputEvent| {
            let mut changed = (*all).clone();
            changed[at] = value_of(&event);
            all.set(changed);
        };
        html! {
            <th scope="col" class={(at == *column).then_some("chosen")}>
                if at == *column {
                    { "Text" }
                } else {
                    <input value={names[at].clone()} placeholder="left out" autocomplete="off" aria-label={format!("The field for column {}", at + 1)} oninput={rename} />
                }
            </th>
        }
    };
    let order = beginning_with(table, *column);
    let some: Vec<String> = unknown.iter().take(NAMED_MAX).map(|name| shorten(name, 40)).collect();
    html! {
        <Dialog title={format!("Use this table as the fields of {texts}?")} on_close={on_close.clone()}>
            <p class="quiet"><bdi>{ name }</bdi>{ " names texts of this room. Each row goes to the text with its name, and each column becomes the field above it." }</p>
            { sample(table, &order, order.iter().map(head).collect(), *column) }
            if !unknown.is_empty() {
                <p>{ format!("{} no text that you can change: ", plural(unknown.len() as u64, "row names", "rows name")) }<bdi>{ some.join(", ") }</bdi>{ if unknown.len() > NAMED_MAX { ", …" } else { "." } }</p>
            }
            if *missing > 0 {
                <p class="quiet">{ format!("{} no row.", plural(*missing as u64, "text has", "texts have")) }</p>
            }
            if let Stage::Asking(Some(reason)) = &*stage {
                { warning(reason) }
            }
            <p class="choices">
                <button id="use-table" class="primary" disabled={matches!(*stage, Stage::Writing) || names.iter().all(|name| name.trim().is_empty())} onclick={apply}>{ "Set the fields" }</button>
                <button onclick={on_close.reform(drop)}>{ "Cancel" }</button>
                <button id="as-texts" class="link" onclick={on_texts.reform(drop)}>{ "Add it as text instead" }</button>
            </p>
        </Dialog>
    }
}
