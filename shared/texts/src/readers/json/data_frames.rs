//! The layouts in which pandas, R and others write a table column by column.

use crate::records::{Members, Value};
use std::collections::BTreeMap;

/// Returns a list of records if the document is such a table, and otherwise the document.
pub fn as_records(document: Value) -> Value {
    let Value::Object(mut members) = document else { return document };
    if let Some(records) = split(&mut members) {
        return records;
    }
    if is_by_column(&members) { transpose(members) } else { Value::Object(members) }
}

/// `{"columns": […], "data": [[…], …]}`
fn split(members: &mut Members) -> Option<Value> {
    let (_, Value::List(names)) = members.iter().find(|(key, _)| key == "columns")? else { return None };
    let names: Vec<String> = names.iter().map(|name| name.as_str().map(key)).collect::<Option<_>>()?;
    let (_, Value::List(rows)) = members.iter_mut().find(|(key, _)| key == "data")? else { return None };
    let record = |row| match row {
        Value::List(cells) => Value::Object(names.iter().cloned().zip(cells).collect()),
        other => other,
    };
    Some(Value::List(rows.drain(..).map(record).collect()))
}

/// Each record gets a copy of the name, so its length is limited.
fn key(name: &str) -> String {
    name[..name.floor_char_boundary(crate::records::NAME_BYTES_MAX)].to_owned()
}

/// `{"text": ["a", "b"]}`, or `{"text": {"0": "a", "1": "b"}}` with any index that has digits.
fn is_by_column(columns: &Members) -> bool {
    let is_index = |key: &String| key.contains(|letter: char| letter.is_ascii_digit());
    let is_number = |key: &String| key.parse::<u64>().is_ok();
    let has_names = !columns.iter().all(|(name, _)| is_index(name));
    let length = |(_, column): &(String, Value)| match column {
        Value::List(cells) if cells.iter().all(|cell| !matches!(cell, Value::Object(_))) => Some(cells.len()),
        Value::Object(cells) if cells.iter().all(|(key, _)| is_number(key) || has_names && is_index(key)) => {
            Some(cells.len())
        }
        _ => None,
    };
    let first = columns.first().and_then(length);
    first.is_some() && columns.iter().all(|column| length(column) == first)
}

fn transpose(columns: Members) -> Value {
    let (mut records, mut positions) = (Vec::<Members>::new(), BTreeMap::new());
    for (name, column) in columns {
        let cells: Members = match column {
            Value::Object(cells) => cells,
            Value::List(cells) => (0..).map(|index: usize| index.to_string()).zip(cells).collect(),
            Value::Text(_) => continue,
        };
        for (index, cell) in cells {
            let at = *positions.entry(index).or_insert(records.len());
            records.resize(records.len().max(at + 1), Vec::new());
            records[at].push((key(&name), cell));
        }
    }
    Value::List(records.into_iter().map(Value::Object).collect())
}
