//! Leaves out the columns of a file that do not fit the limits of fields.

use crate::names::some_of;
use node::state_machine::{FIELDS_MAX, TextFields, check_fields};
use questions::fields::{is_same_field, normalised};
use rows::Columns;
use std::collections::BTreeMap;

#[derive(Default)]
pub struct Fitting {
    /// The headers of the columns that are not wanted.
    unwanted: Vec<String>,
    /// In the order in which they first occur.
    headers: Vec<String>,
    /// Each with the reason.
    unfit: BTreeMap<String, String>,
}

impl Fitting {
    pub fn without(unwanted: Vec<String>) -> Fitting {
        Fitting { unwanted, ..Fitting::default() }
    }

    /// Drops the columns of a new group that are known not to fit.
    pub fn check(&mut self, columns: &mut Columns) {
        let is_wanted =
            |header: &&str| !self.unwanted.iter().any(|name| is_same_field(name, &normalised(header)));
        columns.rename_cells(|header| Some(header).filter(is_wanted).map(str::to_owned));

        for (header, column) in &columns.cells {
            // Cells have no control characters, so the longest value decides.
            let longest = column.values.iter().max_by_key(|value| value.len()).unwrap_or_default();
            if let Err(why) = check_fields(&TextFields::from([(header.clone(), longest.to_owned())])) {
                self.unfit.entry(header.clone()).or_insert(why);
            }
            if !self.headers.contains(header) {
                self.headers.push(header.clone());
            }
        }
        columns.cells.retain(|(header, _)| !self.unfit.contains_key(header));
    }

    /// Drops the same columns from all groups, and says which.
    pub fn finish<'a>(mut self, groups: impl Iterator<Item = &'a mut Columns>) -> Vec<String> {
        self.headers.retain(|header| !self.unfit.contains_key(header));
        let too_many = self.headers.split_off(FIELDS_MAX.min(self.headers.len()));
        for columns in groups {
            columns.cells.retain(|(header, _)| self.headers.contains(header));
        }

        let unfit = self
            .unfit
            .iter()
            .map(|(name, why)| format!("the column \"{name}\" was left out of the fields: {why}"));
        let mut notes: Vec<String> = unfit.collect();
        if !too_many.is_empty() {
            let names = some_of(too_many.iter().map(String::as_str));
            notes.push(format!(
                "a text has at most {FIELDS_MAX} fields; these columns were left out: {names}"
            ));
        }
        notes
    }
}
