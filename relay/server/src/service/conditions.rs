//! What is asked of texts by their fields, such as `author=Jane Austen & year<1815`.

use super::ServiceResult;
use super::chosen::AllFields;
use super::fields::neat;
use node::api::{ErrorCode, RequestError};
use node::state_machine::TextFields;
use std::cmp::Ordering;
use std::collections::BTreeMap;

/// Each begins what stands between the name of a field and a value.
const SIGNS: [char; 4] = ['=', '!', '<', '>'];

pub fn has_condition(which: &str) -> bool {
    which.contains(SIGNS)
}

/// What a field has to be.
#[derive(Debug, PartialEq, Eq)]
pub struct Condition {
    name: String,
    wanted: Wanted,
    value: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Wanted {
    Equal,
    Other,
    Less,
    AtMost,
    More,
    AtLeast,
}

/// Longer signs first.
const WANTED: [(&str, Wanted); 6] = [
    ("!=", Wanted::Other),
    ("<=", Wanted::AtMost),
    (">=", Wanted::AtLeast),
    ("=", Wanted::Equal),
    ("<", Wanted::Less),
    (">", Wanted::More),
];

impl Condition {
    /// `None`: this is no condition.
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
        let (sign, wanted) = WANTED.into_iter().find(|(sign, _)| rest.starts_with(sign))?;
        let (name, value) = (name.trim().to_owned(), neat(&rest[sign.len()..]));
        (!name.is_empty()).then_some(Condition { name, wanted, value })
    }

    /// What no text has is misspelt.
    pub fn check(&self, fields: &AllFields) -> ServiceResult<()> {
        match fields.values().any(|fields| value_of(fields, &self.name).is_some()) {
            true => Ok(()),
            false => Err(no_field(fields, &format!("no text has the field \"{}\"", self.name))),
        }
    }

    /// Numbers are compared as numbers, and nothing else is more or less than one. Nobody remembers which letters are capitals.
    pub fn holds(&self, fields: &TextFields) -> bool {
        let Some(value) = value_of(fields, &self.name) else { return self.wanted == Wanted::Other };
        let value = neat(value);
        // A date goes by its letters: 1813-06-01 is before 1814.
        let is_number_like = value.starts_with(|letter: char| letter.is_ascii_digit());
        let order = match (value.parse::<f64>(), self.value.parse::<f64>()) {
            (Ok(value), Ok(than)) => value.total_cmp(&than),
            (Err(_), Ok(_)) if !is_number_like && !matches!(self.wanted, Wanted::Equal | Wanted::Other) => {
                return false;
            }
            _ => value.to_lowercase().cmp(&self.value.to_lowercase()),
        };
        match self.wanted {
            Wanted::Equal => order == Ordering::Equal,
            Wanted::Other => order != Ordering::Equal,
            Wanted::Less => order == Ordering::Less,
            Wanted::AtMost => order != Ordering::Greater,
            Wanted::More => order == Ordering::Greater,
            Wanted::AtLeast => order != Ordering::Less,
        }
    }
}

pub fn value_of<'a>(fields: &'a TextFields, name: &str) -> Option<&'a String> {
    let name = neat(name).to_lowercase();
    fields.iter().find(|(known, _)| neat(known).to_lowercase() == name).map(|(_, value)| value)
}

/// Says which fields there are.
pub fn no_field(fields: &AllFields, message: &str) -> RequestError {
    let names = fields.values().flat_map(BTreeMap::keys);
    let known: BTreeMap<String, &str> = names.map(|name| (name.to_lowercase(), name.as_str())).collect();
    let hint = match known.is_empty() {
        true => "no text has any: `wordraft documents describe` and PATCH documents set them".to_owned(),
        false => format!("there are {}", known.into_values().collect::<Vec<_>>().join(", ")),
    };
    RequestError { code: ErrorCode::NotFound, message: message.to_owned(), hint }
}
