//! The label of a table names its file, its sheet and the column of its texts.

use base::limits;
use base::paths::are_alike;
use std::collections::BTreeSet;

const SHEET: &str = ", sheet ";
const COLUMN: &str = ", column ";

/// Labels the tables of one file.
#[derive(Debug)]
pub struct Labeller {
    first: String,
    /// The number of the current table, from 1.
    number: usize,
    names: BTreeSet<String>,
}

impl Labeller {
    /// For the texts that are read from this column.
    pub fn new(file: &str, sheet: Option<&str>, column: &str) -> Labeller {
        let sheet = sheet.map(|sheet| format!("{SHEET}{sheet}")).unwrap_or_default();
        let first = format!("{file}{sheet}{COLUMN}{}", column.trim().to_lowercase());
        Labeller { first: first.replace(char::is_control, " "), number: 1, names: BTreeSet::new() }
    }

    /// Takes the name of the next text. A name that recurs begins an archive's next table.
    pub fn of(&mut self, name: &str) -> String {
        if self.names.contains(name) {
            self.names.clear();
            self.number += 1;
        }
        self.names.insert(name.to_owned());

        let whole =
            if self.number == 1 { self.first.clone() } else { format!("{} ({})", self.first, self.number) };
        let excess = whole.len().saturating_sub(limits::FIELD_VALUE_BYTES_MAX);
        whole[whole.ceil_char_boundary(excess)..].to_owned()
    }
}

/// The column of a label, in lower case.
pub fn column_of(label: &str) -> Option<&str> {
    label.rsplit_once(COLUMN).map(|(_, column)| column)
}

pub fn sheet_of(label: &str) -> Option<&str> {
    Some(label.rsplit_once(COLUMN)?.0.rsplit_once(SHEET)?.1)
}

/// Whether two labels may mean the same table. A column can also be chosen by its number.
pub fn may_be_one_table(one: &str, other: &str) -> bool {
    let (Some((file, column)), Some((other_file, other_column))) =
        (one.rsplit_once(COLUMN), other.rsplit_once(COLUMN))
    else {
        return one == other;
    };
    let is_number = |column: &str| column.parse::<usize>().is_ok();
    are_alike(file, other_file) && (column == other_column || is_number(column) != is_number(other_column))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_table_of_an_archive_has_its_own_label() {
        let mut labeller = Labeller::new("a.zip", Some("May"), " Text ");
        let labels = ["one", "two", "one"].map(|name| labeller.of(name));
        let first = "a.zip, sheet May, column text";
        assert_eq!(labels, [first, first, &format!("{first} (2)")]);
        assert_eq!((sheet_of(first), column_of(first)), (Some("May"), Some("text")));
    }

    #[test]
    fn folders_and_a_column_by_number_make_no_other_table() {
        assert!(may_be_one_table("in/a.csv, column text", "a.csv, column 2"));
        assert!(!may_be_one_table("a.csv, column text", "a.csv, column title"));
        assert!(!may_be_one_table("a.csv, column text", "b.csv, column text"));
    }
}
