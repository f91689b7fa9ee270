//! Streaming reader for OpenDocument spreadsheets (.ods).
//!
//! Numbers and dates come from a cell's value rather than its localised text, as they do in Excel's formats.

use super::{Table, WHAT, append, numbers};
use crate::input::Refusal;
use crate::readers::xml::{self, Element, XmlEvent};
use crate::records::Merge;
use std::collections::BTreeSet;
use std::io::Read;

const STYLES_MAX: usize = 10_000;

#[derive(Clone, Copy)]
enum Tag {
    Sheet,
    Row { count: usize },
    Cell { count: usize, has_value: bool },
    Text,
    Other,
}

/// Reads a package's `content.xml`, or a flat file.
pub fn read(source: impl Read, table: &mut Table<'_, '_>) -> Result<(), Refusal> {
    let (mut open, mut cell, mut row, mut column) = (Vec::new(), String::new(), 0usize, 0usize);
    // A sheet is hidden by its style.
    let (mut style, mut hidden_styles) = (String::new(), BTreeSet::new());
    xml::for_each(WHAT, source, |event| {
        match event {
            XmlEvent::Begin(element) => {
                let Some(tag) = begin(element, open.last().copied(), &mut cell)? else { return Ok(false) };
                let own = |name| element.attribute(name).unwrap_or_default();
                match (tag, element.name()) {
                    (Tag::Sheet, _) => {
                        row = 0;
                        if !table.begin_sheet(&own("name"), hidden_styles.contains(&*own("style-name")))? {
                            return Ok(false);
                        }
                    }
                    (Tag::Row { .. }, _) => {
                        table.is_row_hidden = matches!(&*own("visibility"), "collapse" | "filter")
                    }
                    (Tag::Cell { .. }, _) => table.merge(Merge {
                        row,
                        column,
                        rows: own("number-rows-spanned").parse().unwrap_or(1),
                    })?,
                    (_, "style") => style = crate::records::preview::excerpt(&own("name"), 50),
                    (_, "table-properties")
                        if own("display") == "false" && hidden_styles.len() < STYLES_MAX =>
                    {
                        hidden_styles.insert(style.clone());
                    }
                    _ => {}
                }
                open.push(tag);
            }
            XmlEvent::Text(text) if matches!(open.last(), Some(Tag::Text)) => append(&mut cell, text)?,
            XmlEvent::Text(_) => {}
            XmlEvent::End => match open.pop() {
                Some(Tag::Cell { count, .. }) => {
                    if !cell.is_empty() {
                        (0..count).try_for_each(|at| table.set(column + at, &cell))?;
                    }
                    column = column.saturating_add(count);
                }
                Some(Tag::Row { count }) => {
                    table.end_row(row, count)?;
                    (row, column) = (row.saturating_add(count), 0);
                }
                _ => {}
            },
        }
        Ok(true)
    })
}

/// Returns `None` to skip the element's content.
fn begin(element: &Element<'_>, parent: Option<Tag>, cell: &mut String) -> Result<Option<Tag>, Refusal> {
    let count = |name| element.attribute(name).and_then(|count| count.parse().ok()).unwrap_or(1usize).max(1);
    Ok(Some(match (parent, element.name()) {
        (Some(Tag::Cell { has_value: false, .. }), "p" | "h") => {
            append(cell, if cell.is_empty() { "" } else { "\n" })?;
            Tag::Text
        }
        // Comments, drawings, phonetic guides, deleted cells and cached data of other files.
        (Some(Tag::Cell { .. }), _)
        | (_, "annotation" | "shapes" | "ruby-text" | "tracked-changes" | "dde-links") => return Ok(None),
        (Some(Tag::Text), name) => {
            match name {
                "s" => append(cell, &" ".repeat(count("c").min(100)))?,
                "tab" => append(cell, "\t")?,
                "line-break" => append(cell, "\n")?,
                _ => {}
            }
            Tag::Text
        }
        (_, "table") => Tag::Sheet,
        (_, "table-row") => Tag::Row { count: count("number-rows-repeated") },
        (_, "table-cell" | "covered-table-cell") => {
            *cell = value(element).unwrap_or_default();
            Tag::Cell { count: count("number-columns-repeated"), has_value: !cell.is_empty() }
        }
        _ => Tag::Other,
    }))
}

fn value(cell: &Element<'_>) -> Option<String> {
    match &*cell.attribute("value-type")? {
        "float" | "percentage" | "currency" => Some(numbers::number(&cell.attribute("value")?)),
        "date" => Some(numbers::iso_date(&cell.attribute("date-value")?)),
        "time" => numbers::iso_duration(&cell.attribute("time-value")?),
        "boolean" => Some(numbers::boolean(cell.attribute("boolean-value")? == "true").to_owned()),
        _ => Some(cell.attribute("string-value")?.into_owned()),
    }
}
