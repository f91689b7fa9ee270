//! Judges what each column of two versions can prove about a row.

use super::hash_of;
use super::version::Version;
use crate::{Digest, Row, Table};
use foldhash::fast::FixedState;
use hashbrown::HashSet;
use std::collections::BTreeSet;

/// In a small table, a column of ordinary answers can be unique by chance, and have fewer values than this in both versions.
const SHARED_VALUES_MIN: usize = 4;

#[derive(Default)]
pub struct Headers {
    /// The columns whose values each stand for one row, in both versions.
    pub identifiers: Vec<String>,
    /// Whether a running number has passed from one row to another.
    pub is_renumbered: bool,
    /// The columns whose values may only be places in the file.
    running: BTreeSet<String>,
    /// The other columns that both versions have.
    compared: BTreeSet<String>,
}

type Unique<'a> = HashSet<&'a str, FixedState>;

impl Headers {
    /// `pairs` are the rows that are known to be the same.
    pub fn of(old: &Version<'_>, new: &Version<'_>, pairs: &[[Row; 2]]) -> Headers {
        let [old_headers, new_headers] = [old, new].map(Version::headers);
        let mut compared = &old_headers | &new_headers;
        compared.retain(|header| {
            (old_headers.contains(header) || old.has_overridden(header))
                && (new_headers.contains(header) || new.has_overridden(header))
        });

        let mut headers = Headers { compared, ..Headers::default() };
        let mut rewritten = Vec::new();
        let mut has_proven_identifier = !pairs.is_empty();
        for header in headers.compared.clone() {
            let Some(old_values) = unique_values(old, &header) else { continue };
            let Some(new_values) = unique_values(new, &header) else { continue };

            let has_passed_on = |[old_row, new_row]: &[Row; 2]| {
                let before = old.table.cell(*old_row, &header);
                let after = new.table.cell(*new_row, &header);
                before != after
                    && (before.is_some_and(|value| new_values.contains(value))
                        || after.is_some_and(|value| old_values.contains(value)))
            };
            let is_renumbered = pairs.iter().any(has_passed_on);

            // A column that no known row has kept was written anew, as when a spreadsheet respells dates.
            let is_kept = |[old_row, new_row]: &[Row; 2]| {
                old.table
                    .cell(*old_row, &header)
                    .is_some_and(|value| Some(value) == new.table.cell(*new_row, &header))
            };
            let is_stable = if pairs.is_empty() {
                !old_values.is_disjoint(&new_values)
            } else {
                pairs.iter().any(is_kept)
            };

            if is_renumbered || is_running(old, &header) || is_running(new, &header) {
                headers.is_renumbered |= is_renumbered;
                headers.compared.remove(&header);
                headers.running.insert(header);
            } else if is_stable {
                has_proven_identifier = has_proven_identifier
                    || old_values.intersection(&new_values).count() >= SHARED_VALUES_MIN;
                headers.identifiers.push(header);
            } else {
                rewritten.push(header);
            }
        }

        // If little shows that the versions have any row in common, a column with only new values may be the ids of other rows.
        if !has_proven_identifier && !headers.identifiers.is_empty() {
            headers.identifiers.append(&mut rewritten);
        }
        headers
    }

    pub fn has_running_numbers(&self) -> bool {
        !self.running.is_empty()
    }

    /// The key of a row's text and its compared cells.
    pub fn whole_row(&self, table: &Table, row: Row) -> Option<u64> {
        Some(digest_without(table, row, &|header| !self.compared.contains(header)))
    }

    /// Whether only running numbers tell these rows of one version apart.
    pub fn are_equal(&self, table: &Table, rows: &[Row]) -> bool {
        let digest = |row: &Row| digest_without(table, *row, &|header| self.running.contains(header));
        rows.len() == 1
            || rows[1..].iter().map(digest).eq(std::iter::repeat_n(digest(&rows[0]), rows.len() - 1))
    }
}

/// Starts from the stored digest, which also covers the cells that are overridden or too long to be fields.
fn digest_without(table: &Table, row: Row, is_left_out: &dyn Fn(&str) -> bool) -> u64 {
    let mut digest = table.digest(row);
    for (header, column) in table.columns(row).cells.iter().filter(|(header, _)| is_left_out(header)) {
        let cell = column.get(row.position as usize).map_or(0, |value| Digest::of_cell(header, value));
        digest.cells = digest.cells.wrapping_sub(cell);
    }
    hash_of(digest)
}

/// The values of a column, if most rows have one and none occurs twice.
fn unique_values<'a>(version: &Version<'a>, header: &str) -> Option<Unique<'a>> {
    let mut values = Unique::default();
    let mut cells = version.rows.iter().filter_map(|row| version.table.cell(*row, header));
    let is_unique = cells.all(|value| values.insert(value));
    Some(values).filter(|values| is_unique && 2 * values.len() > version.rows.len())
}

/// Whether a unique column has whole numbers that lie close together, or that follow the lines of the file. Rows without a text leave gaps.
fn is_running(version: &Version<'_>, header: &str) -> bool {
    let mut numbers = Vec::new();
    let mut offsets = BTreeSet::new();
    for row in &version.rows {
        let Some(cell) = version.table.cell(*row, header) else { continue };
        let Ok(number) = cell.parse::<u64>() else { return false };
        numbers.push(number);
        if offsets.len() < 2 {
            offsets.insert(number.wrapping_sub(version.table.number(*row).into()));
        }
    }

    let span = numbers.iter().max().zip(numbers.iter().min()).map_or(0, |(most, least)| most - least);
    offsets.len() == 1 || span < 2 * numbers.len() as u64
}
