//! Tests conditions on texts and rows together. A row's test is that of its value, which runs once.

use super::Condition;
use super::comparison::{Truth, Value};
use super::condition::Fields;
use crate::Error;
use crate::fields::value_of;
use crate::storage::{RowList, Standing};
use crate::wording::counted;
use texts::TypeTally;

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

    fn with_values<T>(
        self,
        name: &str,
        read: impl FnOnce(&mut dyn Iterator<Item = (&str, usize)>) -> T,
    ) -> T {
        let of_texts = self.texts.iter().filter_map(|fields| Some((value_of(fields, name)?.as_str(), 1)));
        let of_rows = self.rows.and_then(|rows| rows.column(name)).unwrap_or_default();
        read(&mut of_texts.chain(of_rows.frequencies()))
    }

    pub(super) fn tally(self, name: &str) -> TypeTally {
        self.with_values(name, |values| TypeTally::of(values))
    }

    pub(super) fn has_value(self, name: &str, is_wanted: &dyn Fn(&str) -> bool) -> bool {
        self.with_values(name, |mut values| Iterator::any(&mut values, |(value, _)| is_wanted(value)))
    }

    /// The name of the field that a condition compares.
    pub fn field_of(self, condition: &Condition) -> &str {
        condition.field_in(self).name
    }

    /// Says for each of some `texts` whether it meets a condition, and unselects the `rows` that do not. That has an entry for each slot.
    ///
    /// The warnings say for how many the result is unknown. They pass over the texts for whose position `counts` is false.
    pub fn test(
        self,
        condition: &Condition,
        (texts, counts): (&[&Fields], &dyn Fn(usize) -> bool),
        rows: &mut [bool],
        warnings: &mut Vec<String>,
    ) -> Result<Vec<bool>, Error> {
        let name = self.field_of(condition);
        let column = self.rows.and_then(|rows| rows.column(name)).unwrap_or_default();
        let standings = self.rows.map_or(&[][..], RowList::standings);
        let mut times = vec![0; column.values.len() + 1];
        let mut current = times.clone();
        for (slot, (is_selected, standing)) in rows.iter().zip(standings).enumerate() {
            let code = column.code(slot) as usize;
            times[code] += usize::from(*is_selected);
            current[code] += usize::from(*is_selected && *standing == Standing::Current);
        }

        let codes: Vec<usize> = (0..times.len()).filter(|code| times[*code] > 0).collect();
        let of_texts = texts.iter().map(|fields| (value_of(fields, name).map(String::as_str), 1));
        let of_rows =
            codes.iter().map(|code| (code.checked_sub(1).map(|at| column.values.get(at)), times[*code]));
        let mut values: Vec<Value<'_>> = of_texts.chain(of_rows).collect();
        let truths = condition.test_values(&values, self, warnings)?;

        for (at, (_, times)) in values.iter_mut().enumerate() {
            *times = at
                .checked_sub(texts.len())
                .map_or_else(|| usize::from(counts(at)), |row| current[codes[row]]);
        }
        if truths.contains(&None) {
            warnings.extend(unknown(name, &condition.bounds(self).concat(), &values, &truths));
        }

        let mut is_met = vec![false; times.len()];
        for (code, truth) in codes.iter().zip(&truths[texts.len()..]) {
            is_met[*code] = *truth == Some(true);
        }
        for (slot, is_selected) in rows.iter_mut().enumerate() {
            *is_selected &= is_met[column.code(slot) as usize];
        }
        Ok(truths[..texts.len()].iter().map(|truth| *truth == Some(true)).collect())
    }
}

/// The warnings about the values that could not be compared, and about the texts without one.
fn unknown(name: &str, bound: &str, values: &[Value<'_>], truths: &[Truth]) -> Vec<String> {
    let mut example = None;
    let mut unread = 0;
    let mut missing = 0;
    for ((value, times), _) in
        values.iter().zip(truths).filter(|((_, times), truth)| *times > 0 && truth.is_none())
    {
        example = example.or(*value);
        *(if value.is_some() { &mut unread } else { &mut missing }) += *times as u64;
    }

    let mut warnings = Vec::new();
    if let Some(example) = example {
        let values = counted(unread, "value");
        let are = if unread == 1 { "is" } else { "are" };
        warnings.push(format!(
            "{values} of {name} could not be placed before or after {bound}, such as “{example}”, and {are} left out"
        ));
    }
    match missing {
        0 => {}
        1 => warnings.push(format!("1 text has no {name}, and is left out")),
        _ => warnings.push(format!("{} have no {name}, and are left out", counted(missing, "text"))),
    }
    warnings
}
