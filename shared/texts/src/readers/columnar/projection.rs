//! Decides from a table's schema which columns need to be read.

use crate::records::{Name, Tree, messages as chats};
use arrow_schema::{DataType, FieldRef, Fields};

/// The top-level columns in which `name` may select text, and those that may change it, as the marks of a chat do.
pub fn columns_with(name: &Name, fields: &Fields) -> Vec<usize> {
    let numbered = numbered(name, fields).map(|at| Name::new(fields[at].name()));
    let name = numbered.as_ref().unwrap_or(name);
    let may_be_chat = fields.iter().any(has_chat_mark);

    let is_needed = |field: &FieldRef| {
        may_have_text(field, field.name(), name)
            || may_be_chat && chats::KEYS.contains(&field.name().as_str())
            || field.data_type().is_nested() && has_chat_mark(field)
    };
    (0..fields.len()).filter(|at| is_needed(&fields[*at])).collect()
}

/// Whether `name` selects each cell of this column as it is.
pub fn is_plain(name: &Name, fields: &Fields, column: usize) -> bool {
    let field = &fields[column];
    !field.data_type().is_nested() && (name.ends(field.name()) || numbered(name, fields) == Some(column))
}

/// The names of all columns, with those in structs and lists as paths.
pub fn paths(fields: &Fields) -> Vec<String> {
    let mut paths = Vec::new();
    for field in fields {
        add_paths(field.data_type(), field.name(), &mut paths);
    }
    paths
}

fn add_paths(data_type: &DataType, path: &str, paths: &mut Vec<String>) {
    if let Some(item) = item_of(data_type) {
        add_paths(item, path, paths);
    } else if let DataType::Struct(fields) = data_type {
        for field in fields {
            add_paths(field.data_type(), &Tree::join(path, field.name()), paths);
        }
    } else {
        paths.push(path.to_owned());
    }
}

fn numbered(name: &Name, fields: &Fields) -> Option<usize> {
    let is_name = fields.iter().any(|field| name.is(field.name()));
    name.index().filter(|at| *at < fields.len() && !is_name)
}

/// The type of a list's items, or of the values that a dictionary or runs repeat.
fn item_of(data_type: &DataType) -> Option<&DataType> {
    match data_type {
        DataType::List(item)
        | DataType::LargeList(item)
        | DataType::FixedSizeList(item, _)
        | DataType::ListView(item)
        | DataType::LargeListView(item)
        | DataType::RunEndEncoded(_, item) => Some(item.data_type()),
        DataType::Dictionary(_, values) => Some(values),
        _ => None,
    }
}

/// The columns inside a column, in the order in which they are stored.
pub fn children(data_type: &DataType) -> Vec<&FieldRef> {
    match data_type {
        DataType::List(item)
        | DataType::LargeList(item)
        | DataType::FixedSizeList(item, _)
        | DataType::ListView(item)
        | DataType::LargeListView(item)
        | DataType::Map(item, _) => vec![item],
        DataType::RunEndEncoded(ends, values) => vec![ends, values],
        DataType::Struct(fields) => fields.iter().collect(),
        DataType::Union(fields, _) => fields.iter().map(|(_, field)| field).collect(),
        _ => Vec::new(),
    }
}

fn innermost(data_type: &DataType) -> &DataType {
    item_of(data_type).map_or(data_type, innermost)
}

fn may_have_text(field: &FieldRef, path: &str, name: &Name) -> bool {
    if name.ends(path) || name.passes(field.name()) {
        return true;
    }
    match innermost(field.data_type()) {
        DataType::Struct(fields) => {
            fields.iter().any(|inner| may_have_text(inner, &Tree::join(path, inner.name()), name))
        }
        // Their names are in the data.
        DataType::Map(..) | DataType::Union(..) => true,
        // A list of lists can be a table with a header.
        leaf => !leaf.is_numeric() && item_of(field.data_type()).is_some_and(DataType::is_list),
    }
}

fn has_chat_mark(field: &FieldRef) -> bool {
    chats::MARKS.contains(&field.name().as_str())
        || matches!(innermost(field.data_type()), DataType::Struct(fields) if fields.iter().any(has_chat_mark))
}
