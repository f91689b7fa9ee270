//! Passes typed values on to the rows that are proven to be the same, and counts those that find no row.
//!
//! A typed or cleared value holds until the file changes the cell that it overrides.

use super::proof::Proof;
use super::version::{Marks, Version};
use super::{Tally, migrate};
use crate::columns::is_same_name;
use crate::{Original, Retired, Row, Table, Values};
use std::collections::{BTreeMap, BTreeSet};

/// The rows that no longer count, and that have no later version with their typed values.
pub fn departed(table: &Table) -> Vec<Row> {
    let has_value =
        |heir: Row, name: &str| table.columns(heir).typed_value(heir.position as usize, name).is_some();
    let has_heir = |row: Row| {
        successor(table, row)
            .is_some_and(|heir| table.typed_fields(row).keys().all(|name| has_value(heir, name)))
    };
    table
        .retired()
        .filter(|(row, how)| *how != Retired::Deleted && !has_heir(*row))
        .map(|(row, _)| row)
        .collect()
}

/// The next version of a row, also of one in the trash.
fn successor(table: &Table, row: Row) -> Option<Row> {
    match table.retirement(row)? {
        Retired::Replaced(successor) => table.find(successor),
        Retired::Trashed { successor, .. } => table.find(successor?),
        Retired::Deleted => None,
    }
}

fn is_earlier_version(table: &Table, row: Row, of: Row) -> bool {
    // A faulty writer may have made a cycle.
    let versions = std::iter::successors(Some(row), |row| successor(table, *row));
    versions.take(table.last_serial as usize).any(|version| version == of)
}

/// Gives the rows of `table` their typed values. `new` is the same table before this change.
pub fn inherit(table: &mut Table, [old, new]: [&Version<'_>; 2], proof: &Proof, tally: &mut Tally) {
    let is_one_table = old.table.id == new.table.id;
    let settled = Marks::with(old.table, proof.pairs.iter().map(|[old, _]| *old));
    let mut heir = Heir { table, old: old.table, new: new.table, headers: new.headers(), tally };

    // A stored row is reused for any equal line of the file, which may be another row's.
    let mut unproven = Marks::with(new.table, new.rows.iter().copied());
    for &[old_row, new_row] in &proof.pairs {
        unproven.remove(new_row);
        if is_one_table && old_row == new_row {
            continue;
        }
        let values = old.table.typed_fields(old_row);

        // Only an identifier pairs different texts. A stored row with that identifier is this row, even if the link between them is lost.
        let is_identified = old.table.digest(old_row).text != new.table.digest(new_row).text;
        if is_one_table && !is_identified && !is_earlier_version(old.table, new_row, old_row) {
            heir.withdraw(new_row, &values, &settled);
        }
        heir.pass_on([old_row, new_row], &values);
    }

    let mut reported = Marks::with(old.table, proof.pairs.iter().map(|[old, _]| *old));
    for [old_rows, new_rows] in &proof.sets {
        let shared = shared_values(old.table, old_rows);
        for &row in new_rows {
            unproven.remove(row);
            if is_one_table {
                heir.withdraw(row, &shared, &settled);
            }
            heir.pass_on([old_rows[0], row], &shared);
        }
        for &row in old_rows {
            reported.add(row);
            heir.report(row, &shared);
        }
    }

    let mut reused = new.rows.clone();
    reused.retain(|row| is_one_table && unproven.has(*row) && !new.table.typed_fields(*row).is_empty());
    for row in with_repeated_texts(new.table, reused) {
        heir.withdraw(row, &Values::new(), &settled);
    }
    for row in reported.others(&old.rows) {
        heir.report(row, &Values::new());
    }
}

/// Leaves out the `rows` whose text no other row of any version has. Such a row cannot be mistaken for another.
fn with_repeated_texts(table: &Table, mut rows: Vec<Row>) -> Vec<Row> {
    let mut counts: BTreeMap<u64, usize> = rows.iter().map(|row| (table.digest(*row).text, 0)).collect();
    for row in table.rows() {
        counts.entry(table.digest(row).text).and_modify(|count| *count += 1);
    }
    rows.retain(|row| counts[&table.digest(*row).text] > 1);
    rows
}

/// The typed values in which all these rows agree.
fn shared_values(table: &Table, rows: &[Row]) -> Values {
    let mut shared = table.typed_fields(rows[0]);
    for row in &rows[1..] {
        shared.retain(|name, value| {
            table.columns(*row).typed_value(row.position as usize, name) == Some(value)
        });
    }
    shared
}

fn original(table: &Table, row: Row, field: &str) -> Original {
    migrate::original(table.columns(row).original(row.position as usize, field), field)
}

struct Heir<'a> {
    table: &'a mut Table,
    old: &'a Table,
    new: &'a Table,
    /// The columns of the new version.
    headers: BTreeSet<String>,
    tally: &'a mut Tally,
}

impl Heir<'_> {
    /// Gives a new row these `values` of an old one, unless the file has changed their cells.
    fn pass_on(&mut self, [old_row, new_row]: [Row; 2], values: &Values) {
        for (name, value) in values {
            let own = self.new.columns(new_row).typed_value(new_row.position as usize, name);
            let is_typed_in_other_table = self.old.id != self.new.id && own.is_some();
            if is_typed_in_other_table {
                continue;
            }

            let before = original(self.old, old_row, name);
            let now = original(self.new, new_row, name);
            // A column that the file has lost may come back unchanged.
            let has_column = !matches!(now, Original::Empty | Original::SetAside)
                || self.headers.iter().any(|header| is_same_name(header, name));
            let is_changed = has_column && before != now && ![before, now].contains(&Original::Unknown);
            if is_changed || self.is_given_anew(name) {
                *self.tally.overwritten.entry(name.clone()).or_default() += 1;
                continue;
            }

            let columns = self.table.groups[new_row.group as usize].columns_mut();
            columns.set_typed(new_row.position as usize, name, value);
            if !has_column {
                columns.overridden.set(new_row.position as usize, name, before);
            }
        }
    }

    /// Whether the new table has another value of this field for all its rows.
    fn is_given_anew(&self, name: &str) -> bool {
        let differs = |given: &String| self.old.fields.get(given) != self.new.fields.get(given);
        self.new.fields.keys().any(|given| is_same_name(given, name) && differs(given))
    }

    /// Clears the values of a stored row that may now be another one, apart from those that it is going to `inherit`.
    ///
    /// Unless they are `settled` with another row, they are kept under another name, so that a person can decide.
    fn withdraw(&mut self, row: Row, inherit: &Values, settled: &Marks) {
        for (name, value) in self.new.typed_fields(row) {
            if value.is_empty() || inherit.contains_key(&name) {
                continue;
            }
            if settled.has(row) {
                self.table.set_typed(row, &name, "");
            } else if original(self.new, row, &name) != Original::SetAside {
                self.table.set_typed(row, &name, "");
                self.set_aside(row, &format!("{name} (uncertain)"), &value);
            }
        }
    }

    fn set_aside(&mut self, row: Row, name: &str, value: &str) {
        let columns = self.table.groups[row.group as usize].columns_mut();
        columns.set_typed(row.position as usize, name, value);
        columns.overridden.set(row.position as usize, name, Original::SetAside);
    }

    /// Counts the values of an old row that has no partner, apart from those that were `passed` on in any case.
    fn report(&mut self, row: Row, passed: &Values) {
        for (name, value) in self.old.typed_fields(row) {
            let is_lost = match original(self.old, row, &name) {
                Original::Digest(_) => true,
                Original::Empty | Original::Unknown => !value.is_empty(),
                // It was counted when it was set aside.
                Original::SetAside => false,
            };
            if is_lost && !passed.contains_key(&name) {
                *self.tally.left_behind.entry(name).or_default() += 1;
            }
        }
    }
}
