//! Parses and evaluates conditions on fields, such as `author=Jane Austen & year<1815`.

use crate::fields::{normalised, number_of, value_of};
use search::collation::compare_names;
use std::cmp::Ordering;
use std::collections::BTreeMap;

/// The first characters of the operators.
const SIGNS: [char; 4] = ['=', '!', '<', '>'];

/// Whether a selection seems to compare fields.
pub fn has_condition(which: &str) -> bool {
    which.contains(SIGNS)
}

/// A comparison of a field with a value.
#[derive(Debug)]
pub struct Condition {
    name: String,
    sign: &'static str,
    /// Whether the operator holds for a field that compares like this with `value`.
    accepts: fn(Ordering) -> bool,
    value: String,
}

type Operator = (&'static str, fn(Ordering) -> bool);

/// Longer operators first.
const OPERATORS: [Operator; 6] = [
    ("!=", Ordering::is_ne),
    ("<=", Ordering::is_le),
    (">=", Ordering::is_ge),
    ("=", Ordering::is_eq),
    ("<", Ordering::is_lt),
    (">", Ordering::is_gt),
];

impl Condition {
    /// Returns `None` if the text is not a condition.
    pub(super) fn all(text: &str) -> Option<Vec<Condition>> {
        let mut parts: Vec<String> = Vec::new();
        for part in text.split('&') {
            match parts.last_mut() {
                // It belongs to the value: Smith & Sons, AT&T.
                Some(before) if Condition::read(part).is_none() => before.extend(["&", part]),
                _ => parts.push(part.to_owned()),
            }
        }
        parts.iter().map(|part| Condition::read(part)).collect()
    }

    fn read(text: &str) -> Option<Condition> {
        let (name, rest) = text.split_at(text.find(SIGNS)?);
        let (sign, accepts) = OPERATORS.into_iter().find(|(sign, _)| rest.starts_with(sign))?;
        if name.trim().is_empty() {
            return None;
        }
        Some(Condition {
            name: name.trim().to_owned(),
            sign,
            accepts,
            value: normalised(&rest[sign.len()..]),
        })
    }

    /// The name of the field.
    pub fn field(&self) -> &str {
        &self.name
    }

    /// Ignores case. In a range of numbers, `c. 1790` counts as 1790, and a name is neither above nor below.
    pub fn holds(&self, fields: &BTreeMap<String, String>) -> bool {
        let Some(value) = value_of(fields, &self.name) else { return self.sign == "!=" };
        let value = normalised(value);
        let is_range = self.sign.starts_with(['<', '>']);
        let number = if is_range { number_of(&value) } else { value.parse().ok() };

        let text = value.to_lowercase();
        let than = self.value.to_lowercase();
        let order = match (number, than.parse::<f64>()) {
            (Some(number), Ok(than)) => number.total_cmp(&than),
            (None, Ok(_)) if is_range => return false,
            _ if is_range => compare_names(&text, &than).then_with(|| text.cmp(&than)),
            _ => text.cmp(&than),
        };
        (self.accepts)(order)
    }
}
