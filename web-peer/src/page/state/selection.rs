//! The texts that a question is about, as far as the page can tell without the relay.

use super::fields::{Field, Value, written};
use crate::page::browser::format::plural;
use base::ids::DocumentId;
use node::state_machine::Document;
use std::collections::BTreeSet;
use std::rc::Rc;

/// The parsed `documents` parameter.
pub enum Chosen<'a> {
    All,
    /// One value of each of these fields.
    Groups(Vec<(&'a Field, &'a Value)>),
    /// Several values of one field.
    Union(Value),
    Texts(BTreeSet<DocumentId>),
    /// An expression that only the relay evaluates: `year<1815`, `emma.txt`.
    Written(&'a str),
}

impl<'a> Chosen<'a> {
    pub fn read(chosen: &'a str, fields: &'a [Field]) -> Chosen<'a> {
        if chosen.is_empty() {
            return Chosen::All;
        }
        if let Ok(texts) = chosen.split(',').map(str::parse).collect() {
            return Chosen::Texts(texts);
        }
        let mut rest = chosen;
        let mut groups = Vec::new();
        for field in fields {
            let goes_on = |value: &'a Value| {
                let after = rest.strip_prefix(value.condition.as_deref()?)?;
                Some((value, if after.is_empty() { after } else { after.strip_prefix(AND)? }))
            };
            // Smith & Sons are not Smith.
            if let Some((value, after)) =
                field.choices().filter_map(goes_on).min_by_key(|(_, after)| after.len())
            {
                groups.push((field, value));
                rest = after;
            }
        }
        let union =
            || fields.iter().find_map(|field| Some(Chosen::Union(field.union(&field.values_in(chosen)?))));
        if rest.is_empty() { Chosen::Groups(groups) } else { union().unwrap_or(Chosen::Written(chosen)) }
    }

    /// `None`: only the relay knows.
    pub fn texts(&self) -> Option<BTreeSet<DocumentId>> {
        match self {
            Chosen::Groups(groups) => common(groups.iter().map(|(_, value)| *value)),
            Chosen::Union(Value { texts, .. }) | Chosen::Texts(texts) => Some(texts.clone()),
            Chosen::All | Chosen::Written(_) => None,
        }
    }

    /// A label, if the texts are selected by fields.
    pub fn groups(&self) -> Option<String> {
        match self {
            Chosen::Groups(groups) => {
                Some(groups.iter().map(|(_, value)| &*value.label).collect::<Vec<_>>().join(", "))
            }
            Chosen::Union(value) => Some(value.label.clone()),
            Chosen::All | Chosen::Texts(_) | Chosen::Written(_) => None,
        }
    }

    /// A short label, or `None` for all texts.
    pub fn name(&self, texts: &[Rc<Document>]) -> Option<String> {
        match self {
            Chosen::All => None,
            Chosen::Groups(_) | Chosen::Union(_) => self.groups(),
            Chosen::Texts(ids) => {
                let only = texts.iter().find(|text| ids.len() == 1 && ids.contains(&text.id));
                Some(only.map_or_else(|| plural(ids.len() as u64, "text", "texts"), |text| text.name.clone()))
            }
            Chosen::Written(chosen) => Some((*chosen).to_owned()),
        }
    }
}

/// Without texts that were deleted meanwhile, unless all were.
pub fn still_there(chosen: &str, is_there: impl Fn(&DocumentId) -> bool) -> String {
    let ids: Result<BTreeSet<DocumentId>, _> = chosen.split(',').map(str::parse).collect();
    let there: BTreeSet<DocumentId> = ids.unwrap_or_default().into_iter().filter(is_there).collect();
    if there.is_empty() { chosen.to_owned() } else { written(&there) }
}

const AND: &str = " & ";

/// The texts that have all these values, or `None` if there are no conditions.
pub fn common<'a>(mut values: impl Iterator<Item = &'a Value>) -> Option<BTreeSet<DocumentId>> {
    let first = values.next()?.texts.clone();
    Some(values.fold(first, |common, value| &common & &value.texts))
}

/// Formats the selection as a parameter.
pub fn all_of(values: &[&Value]) -> String {
    let conditions: Option<Vec<&str>> = values.iter().map(|value| value.condition.as_deref()).collect();
    match conditions {
        Some(conditions) => conditions.join(AND),
        None => common(values.iter().copied()).map_or_else(String::new, |texts| written(&texts)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wasm_bindgen_test::wasm_bindgen_test;

    fn field(name: &str, values: &[(&str, &[u8])]) -> Field {
        let value = |(label, texts): &(&str, &[u8])| Value {
            label: (*label).to_owned(),
            condition: Some(format!("{name}={label}")),
            texts: texts.iter().map(|id| DocumentId::from_bytes([*id; 10])).collect(),
        };
        Field {
            name: name.to_owned(),
            values: values.iter().map(value).collect(),
            dates: None,
            spans: Vec::new(),
        }
    }

    #[wasm_bindgen_test]
    fn a_choice_is_read_as_it_was_written() {
        let fields = [
            field("author", &[("Smith", &[1]), ("Smith & Sons", &[2, 3])]),
            field("year", &[("1815", &[1, 2]), ("1820", &[3])]),
        ];
        let name = |chosen: &str| Chosen::read(chosen, &fields).name(&[]).unwrap_or_default();
        let both = all_of(&[&fields[0].values[1], &fields[1].values[0]]);
        assert_eq!(both, "author=Smith & Sons & year=1815");
        assert_eq!(name(&both), "Smith & Sons, 1815");
        assert_eq!(Chosen::read(&both, &fields).texts().map(|texts| texts.len()), Some(1));
        assert_eq!(name("author=Smith"), "Smith");
        assert_eq!(name("year<1820"), "year<1820", "by hand");
        assert_eq!(name(&written(&fields[0].values[1].texts)), "2 texts");
        assert_eq!(name(""), "");
    }

    #[wasm_bindgen_test]
    fn deleted_texts_are_dropped_from_the_selection() {
        let ids = [1, 2, 3].map(|id| DocumentId::from_bytes([id; 10]));
        let there = |chosen: &str| still_there(chosen, |id| *id != ids[1]);
        assert_eq!(there(&written(&ids.into())), written(&[ids[0], ids[2]].into()));
        for same in ["", "year=1815", "emma.txt", &ids[1].to_string()] {
            assert_eq!(there(same), same);
        }
    }
}
