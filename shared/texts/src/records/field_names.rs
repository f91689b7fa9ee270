//! Names the field of each column, so that any header can be one, and no two columns share one.

use super::field_value;
use super::leftovers::with_whole_letters;
use crate::input::normalised;
use base::limits;
use std::collections::{BTreeMap, BTreeSet};

/// What a number in brackets adds to a name at most.
const NUMBER_BYTES: usize = " (99999)".len();

/// The fields of a table's columns.
#[derive(Default)]
pub struct FieldNames {
    /// One for each column. It is empty if the column has no header.
    pub names: Vec<String>,
    /// The columns that have got a number, because an earlier one has their header.
    pub numbered: Vec<usize>,
}

impl FieldNames {
    pub fn of(headers: &[String]) -> FieldNames {
        let mut names: Vec<String> = headers.iter().map(|header| as_field_name(header)).collect();

        // The names of fields are not case-sensitive.
        let mut taken = BTreeSet::new();
        let is_repeated = |at: &usize| !names[*at].is_empty() && !taken.insert(names[*at].to_lowercase());
        let numbered: Vec<usize> = (0..names.len()).filter(is_repeated).collect();

        let mut last_numbers = BTreeMap::new();
        for &at in &numbered {
            let header = names[at].clone();
            let number = last_numbers.entry(header.to_lowercase()).or_insert(1);
            while !taken.insert(names[at].to_lowercase()) {
                *number += 1;
                names[at] = format!("{header} ({number})");
            }
        }
        FieldNames { names, numbered }
    }
}

/// A header on one line, and short enough.
fn as_field_name(header: &str) -> String {
    let is_invisible = |letter: char| letter.is_control() || letter == '\u{FEFF}';
    let name = normalised(&field_value(&with_whole_letters(header).replace(is_invisible, " ")));
    let bytes_max = limits::FIELD_NAME_BYTES_MAX - NUMBER_BYTES;
    if name.len() <= bytes_max {
        return name;
    }

    // The questions of a grid differ only at their ends.
    let half = (bytes_max - "…".len()) / 2;
    format!(
        "{}…{}",
        &name[..name.floor_char_boundary(half)],
        &name[name.ceil_char_boundary(name.len() - half)..]
    )
}
