//! The rows of one version of a table, and the search for rows with equal keys.

use crate::{Original, Row, Table};
use std::collections::BTreeSet;

pub struct Version<'a> {
    pub table: &'a Table,
    /// Its rows, in the order of the file.
    pub rows: Vec<Row>,
}

impl<'a> Version<'a> {
    /// The rows that count.
    pub fn current(table: &'a Table) -> Version<'a> {
        let mut rows: Vec<Row> = table.rows().filter(|row| table.retirement(*row).is_none()).collect();
        rows.sort_by_key(|row| table.number(*row));
        Version { table, rows }
    }

    /// The columns in which any of its rows has a cell.
    pub fn headers(&self) -> BTreeSet<String> {
        let mut headers = BTreeSet::new();
        for rows in self.rows.chunk_by(|one, next| one.group == next.group) {
            for (header, column) in &self.table.columns(rows[0]).cells {
                if !headers.contains(header) && rows.iter().any(|row| column.code(row.position as usize) > 0)
                {
                    headers.insert(header.clone());
                }
            }
        }
        headers
    }

    /// Whether typed values hide any cell of this column.
    pub fn has_overridden(&self, header: &str) -> bool {
        let is_hidden = |row: &Row| {
            matches!(
                self.table.columns(*row).overridden.get(row.position as usize, header),
                Original::Digest(_)
            )
        };
        self.rows.iter().any(is_hidden)
    }
}

/// A set of the rows of one table.
pub struct Marks(Vec<Vec<bool>>);

impl Marks {
    pub fn of(table: &Table) -> Marks {
        Marks(table.groups.iter().map(|group| vec![false; group.columns.len()]).collect())
    }

    pub fn with(table: &Table, rows: impl Iterator<Item = Row>) -> Marks {
        let mut marks = Marks::of(table);
        rows.for_each(|row| marks.add(row));
        marks
    }

    pub fn add(&mut self, row: Row) {
        self.0[row.group as usize][row.position as usize] = true;
    }

    pub fn remove(&mut self, row: Row) {
        self.0[row.group as usize][row.position as usize] = false;
    }

    pub fn has(&self, row: Row) -> bool {
        self.0[row.group as usize][row.position as usize]
    }

    /// The `rows` that it does not have.
    pub fn others(&self, rows: &[Row]) -> Vec<Row> {
        rows.iter().copied().filter(|row| !self.has(*row)).collect()
    }
}

/// A digest of what identifies a row. A row without one has no partner.
pub type Key<'a> = &'a dyn Fn(&Table, Row) -> Option<u64>;

pub fn text_key(table: &Table, row: Row) -> Option<u64> {
    Some(table.digest(row).text)
}

/// For each key that both sides have, calls `visit` with the rows of each side, in their given order.
pub fn for_equal_keys(sides: [(&Table, &[Row]); 2], key: Key<'_>, visit: &mut dyn FnMut(&[Row], &[Row])) {
    if sides.iter().any(|(_, rows)| rows.is_empty()) {
        return;
    }
    let [(old_keys, old), (new_keys, new)] = sides.map(|(table, rows)| {
        let mut keyed: Vec<(u64, Row)> =
            rows.iter().filter_map(|row| Some((key(table, *row)?, *row))).collect();
        keyed.sort_by_key(|(key, _)| *key);
        keyed.into_iter().unzip::<_, _, Vec<u64>, Vec<Row>>()
    });

    let mut old_start = 0;
    let mut new_start = 0;
    for equal in old_keys.chunk_by(|one, next| one == next) {
        new_start += new_keys[new_start..].iter().take_while(|key| **key < equal[0]).count();
        let new_rows = new_keys[new_start..].iter().take_while(|key| **key == equal[0]).count();
        if new_rows > 0 {
            visit(&old[old_start..][..equal.len()], &new[new_start..][..new_rows]);
        }
        old_start += equal.len();
    }
}
