//! A table is replaced as a whole, since its rows may have been inserted, removed or moved.

use super::{Sources, TABLE};
use crate::state_machine::{BlockRef, Document};
use base::limits;
use base::paths::are_alike;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// Gives each text of a file its value of the field [`TABLE`].
#[derive(Debug)]
pub struct TableNames {
    first: String,
    /// From 1.
    number: usize,
    rows: BTreeSet<String>,
}

impl TableNames {
    /// For the texts that are read from this column.
    pub fn new(file: &str, sheet: Option<&str>, column: &str) -> TableNames {
        let sheet = sheet.map(|sheet| format!(", sheet {sheet}")).unwrap_or_default();
        let first = format!("{file}{sheet}{COLUMN}{}", column.trim().to_lowercase());
        TableNames { first: first.replace(char::is_control, " "), number: 1, rows: BTreeSet::new() }
    }

    /// The value for the first table.
    pub fn first(&self) -> &str {
        &self.first
    }

    /// Takes the name of the next text. A table's rows have different names, so one that recurs begins an archive's next table.
    pub fn of(&mut self, name: &str) -> String {
        if self.rows.contains(name) {
            self.rows.clear();
            self.number += 1;
        }
        self.rows.insert(name.to_owned());

        let whole =
            if self.number == 1 { self.first.clone() } else { format!("{} ({})", self.first, self.number) };
        let excess = whole.len().saturating_sub(limits::FIELD_VALUE_BYTES_MAX);
        whole[whole.ceil_char_boundary(excess)..].to_owned()
    }
}

const COLUMN: &str = ", column ";

/// The column in a value of [`TABLE`], in lower case.
pub fn column_of(table: &str) -> Option<&str> {
    table.rsplit_once(COLUMN).map(|(_, column)| column)
}

/// Whether two values of [`TABLE`] may mean the same. A column can also be chosen by its number.
pub fn may_be_one_table(one: &str, other: &str) -> bool {
    let (Some((file, column)), Some((other_file, other_column))) =
        (one.rsplit_once(COLUMN), other.rsplit_once(COLUMN))
    else {
        return one == other;
    };
    let is_number = |column: &str| column.parse::<usize>().is_ok();
    are_alike(file, other_file) && (column == other_column || is_number(column) != is_number(other_column))
}

/// The file of a row that is named after its number.
pub(super) fn file_of_row(text: &Document) -> Option<&str> {
    text.name.rsplit_once(", row ").map(|(file, _)| file)
}

/// The rows of two versions of a table.
#[derive(Default)]
pub(super) struct Pairing<'a> {
    /// Each old row that is still there, with the new one.
    pub pairs: Vec<[&'a Document; 2]>,
    pub removed: Vec<&'a Document>,
}

impl<'a> Pairing<'a> {
    /// Pairs the `removed` rows with the `unpaired` new ones that have the same key.
    fn pair_by<Key: Ord>(
        &mut self,
        unpaired: &mut Vec<&'a Document>,
        key: impl Fn(&'a Document) -> Option<Key>,
    ) {
        let mut by_key = BTreeMap::<Key, VecDeque<&Document>>::new();
        for row in unpaired.iter() {
            if let Some(key) = key(row) {
                by_key.entry(key).or_default().push_back(row);
            }
        }

        let mut taken = BTreeSet::new();
        self.removed.retain(|old| {
            let new = key(old).and_then(|key| by_key.get_mut(&key)?.pop_front());
            taken.extend(new.map(|new| new.id));
            self.pairs.extend(new.map(|new| [*old, new]));
            new.is_none()
        });
        unpaired.retain(|row| !taken.contains(&row.id));
    }

    /// Otherwise, it may be another table with the same name.
    pub fn is_convincing(&self) -> bool {
        self.pairs.len() >= self.removed.len()
    }
}

impl<'a> Sources<'a> {
    /// The table of a text, or the file of a row that version 0.3.0 has stored.
    pub(super) fn table_of(&self, text: &'a Document) -> Option<&'a str> {
        self.fields_of(text).get(TABLE).map(String::as_str).or(file_of_row(text))
    }

    pub(super) fn are_of_one_table(&self, one: &Document, other: &Document) -> bool {
        match [one, other].map(|text| self.fields_of(text).get(TABLE)) {
            [Some(one), Some(other)] => are_alike(one, other),
            _ => file_of_row(one).is_some() && file_of_row(one) == file_of_row(other),
        }
    }

    /// `old` has no copies of each other.
    pub(super) fn pair_rows(&self, old: Vec<&'a Document>, mut new: Vec<&'a Document>) -> Pairing<'a> {
        let have_columns = old.iter().chain(&new).all(|row| self.fields_of(row).contains_key(TABLE));
        let content = |row: &'a Document| -> &'a [BlockRef] { &row.blocks };
        let mut pairing = Pairing { pairs: Vec::new(), removed: old };

        // A row's number changes when another is inserted above it, but its id does not.
        pairing.pair_by(&mut new, |row| Some((&row.name, content(row))));
        pairing.pair_by(&mut new, |row| file_of_row(row).map(|_| content(row)));
        if have_columns || pairing.is_convincing() {
            pairing.pair_by(&mut new, |row| Some(&row.name));
        }
        pairing
    }
}
