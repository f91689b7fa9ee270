//! Parses and evaluates conditions on fields, such as `author=Jane Austen & year<1815`.

use super::ServiceResult;
use super::chosen::AllFields;
use super::fields::neat;
use node::api::{ErrorCode, RequestError};
use node::state_machine::TextFields;
use questions::fields::number_of;
use search::collation::compare_names;
use std::cmp::Ordering;
use std::collections::BTreeMap;

/// The first characters of the operators.
const SIGNS: [char; 4] = ['=', '!', '<', '>'];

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
    pub fn all(text: &str) -> Option<Vec<Condition>> {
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
        let (name, value) = (name.trim().to_owned(), neat(&rest[sign.len()..]));
        (!name.is_empty()).then_some(Condition { name, sign, accepts, value })
    }

    /// A field that no text has is probably misspelt.
    pub fn check(&self, fields: &AllFields) -> ServiceResult<()> {
        match fields.values().any(|fields| value_of(fields, &self.name).is_some()) {
            true => Ok(()),
            false => Err(no_field(fields.values(), &format!("no text has the field \"{}\"", self.name))),
        }
    }

    /// Ignores case. In a range of numbers, `c. 1790` counts as 1790, and a name is neither above nor below.
    pub fn holds(&self, fields: &TextFields) -> bool {
        let Some(value) = value_of(fields, &self.name) else { return self.sign == "!=" };
        let value = neat(value);
        let is_range = self.sign.starts_with(['<', '>']);
        let number = if is_range { number_of(&value) } else { value.parse().ok() };
        let (text, than) = (value.to_lowercase(), self.value.to_lowercase());
        let order = match (number, than.parse::<f64>()) {
            (Some(number), Ok(than)) => number.total_cmp(&than),
            (None, Ok(_)) if is_range => return false,
            _ if is_range => compare_names(&text, &than).then_with(|| text.cmp(&than)),
            _ => text.cmp(&than),
        };
        (self.accepts)(order)
    }
}

pub use local::value_of;

/// An error whose hint lists the existing fields.
pub fn no_field<'a>(fields: impl Iterator<Item = &'a TextFields>, message: &str) -> RequestError {
    let names = fields.flat_map(BTreeMap::keys);
    let known: BTreeMap<String, &str> = names.map(|name| (name.to_lowercase(), name.as_str())).collect();
    let hint = match known.is_empty() {
        true => "no text has any: `wordraft documents describe` and PATCH documents set them".to_owned(),
        false => format!("there are {}", known.into_values().collect::<Vec<_>>().join(", ")),
    };
    RequestError { code: ErrorCode::NotFound, message: message.to_owned(), hint }
}
