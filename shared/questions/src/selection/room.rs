//! Tests conditions on texts and rows together. A row's test is that of its value, which runs once.

use super::Condition;
use super::condition::{Fields, Value};
use crate::Error;
use crate::fields::value_of;
use crate::row_groups::RowList;

/// The fields of all texts, also of those that are not selected. They can settle how a condition is read.
#[derive(Clone, Copy)]
pub struct RoomFields<'a> {
    /// Of those that are not rows.
    pub texts: &'a [&'a Fields],
    /// The rows of all tables.
    pub rows: Option<&'a RowList>,
}

impl RoomFields<'_> {
    /// Whether any text has this field.
    pub fn has(self, name: &str) -> bool {
        self.texts.iter().any(|fields| value_of(fields, name).is_some())
            || self.rows.and_then(|rows| rows.column(name)).is_some_and(|column| column.has_values())
    }

    pub(super) fn with_values<T>(
        self,
        name: &str,
        read: impl FnOnce(&mut dyn Iterator<Item = (&str, usize)>) -> T,
    ) -> T {
        let of_texts = self.texts.iter().filter_map(|fields| Some((value_of(fields, name)?.as_str(), 1)));
        let of_rows = self.rows.and_then(|rows| rows.column(name)).unwrap_or_default();
        read(&mut of_texts.chain(of_rows.frequencies()))
    }

    pub(super) fn has_value(self, name: &str, is_wanted: &dyn Fn(&str) -> bool) -> bool {
        self.with_values(name, |mut values| Iterator::any(&mut values, |(value, _)| is_wanted(value)))
    }

    /// The name of the field that a condition compares.
    pub fn field_of(self, condition: &Condition) -> &str {
        condition.field_in(self).name
    }

    /// Says for each of some `texts` whether it meets a condition, and unselects the `rows` that do not. That has an entry for each slot.
    pub fn test(
        self,
        condition: &Condition,
        texts: &[&Fields],
        rows: &mut [bool],
    ) -> Result<Vec<bool>, Error> {
        let name = self.field_of(condition);
        let column = self.rows.and_then(|rows| rows.column(name)).unwrap_or_default();
        let mut times = vec![0; column.values.len() + 1];
        for (slot, is_selected) in rows.iter().enumerate() {
            times[column.code(slot) as usize] += usize::from(*is_selected);
        }

        let codes: Vec<usize> = (0..times.len()).filter(|code| times[*code] > 0).collect();
        let of_texts = texts.iter().map(|fields| (value_of(fields, name).map(String::as_str), 1));
        let of_rows =
            codes.iter().map(|code| (code.checked_sub(1).map(|at| column.values.get(at)), times[*code]));
        let mut met = condition.test_values(&of_texts.chain(of_rows).collect::<Vec<Value<'_>>>(), self)?;

        let mut is_met = vec![false; times.len()];
        for (code, outcome) in codes.iter().zip(met.drain(texts.len()..)) {
            is_met[*code] = outcome;
        }
        for (slot, is_selected) in rows.iter_mut().enumerate() {
            *is_selected &= is_met[column.code(slot) as usize];
        }
        Ok(met)
    }
}
