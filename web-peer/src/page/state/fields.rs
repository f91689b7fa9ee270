//! Groups texts by the values of their metadata fields, for selecting and comparing them.

use super::dates::Dates;
use crate::page::browser::collation::sort_by_name;
use api::naming::NameIndex;
use base::ids::DocumentId;
use js_sys::JsString;
use node::sources::is_own_field;
use node::state_machine::{Document, TextFields};
use questions::fields::{ValueKey, number_of};
use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;
use std::rc::Rc;

pub type AllFields = BTreeMap<DocumentId, TextFields>;

/// Numeric fields with more distinct values are also offered in ranges, such as decades.
const NUMBERS_MAX: usize = 12;

/// Fields with more distinct values, such as titles, are useless for grouping.
pub const VALUES_MAX: usize = 200;

#[derive(Clone, Debug, PartialEq)]
pub struct Field {
    pub name: String,
    /// Numbers in numeric order, then text.
    pub values: Vec<Value>,
    /// Decades or centuries, where there are many years. Years and months, where there are many dates.
    pub spans: Vec<Value>,
    pub dates: Option<Dates>,
}

impl Field {
    /// The ways to group texts by it: each as a parameter, and as the entry of a menu.
    pub fn groupings(&self) -> Vec<[String; 2]> {
        let periods = self.dates.iter().flat_map(|dates| dates.groupings(&self.name));
        periods.chain([[self.name.clone(), self.name.clone()]]).collect()
    }

    pub fn choices(&self) -> impl Iterator<Item = &Value> {
        self.spans.iter().chain(&self.values)
    }

    /// The values of a selection such as `rating=1,rating=2`, if they are all of this field.
    pub fn values_in<'a>(&'a self, mut chosen: &str) -> Option<Vec<&'a Value>> {
        let mut values = Vec::new();
        while !chosen.is_empty() {
            let goes_on = |value: &'a Value| {
                let after = chosen.strip_prefix(value.condition.as_deref()?)?;
                Some((value, if after.is_empty() { after } else { after.strip_prefix(',')? }))
            };
            let (value, after) =
                self.values.iter().filter_map(goes_on).min_by_key(|(_, after)| after.len())?;
            values.push(value);
            chosen = after;
        }
        Some(values).filter(|values| !values.is_empty())
    }

    /// One group of several values.
    pub fn union(&self, values: &[&Value]) -> Value {
        let labels: Vec<&str> = values.iter().map(|value| &*value.label).collect();
        let conditions: Option<Vec<&str>> = values.iter().map(|value| value.condition.as_deref()).collect();
        Value {
            // The name can be a long question, and labels are cut off at their end.
            label: match labels.iter().all(|label| label.len() > 3 && number_of(label).is_none()) {
                true => labels.join(" or "),
                false => format!("{} ({})", labels.join(" or "), self.name),
            },
            condition: conditions.map(|conditions| conditions.join(",")),
            texts: values.iter().flat_map(|value| value.texts.iter().copied()).collect(),
        }
    }

    /// The two lowest and the two highest values, if it is a scale such as a rating from 1 to 5.
    pub fn ends_of_scale(&self) -> Option<[Value; 2]> {
        let is_point = |value: &Value| {
            number_of(&value.label).is_some_and(|it| it.fract() == 0.0 && (0.0..=10.0).contains(&it))
        };
        let is_shared =
            self.values.iter().map(|value| value.texts.len()).sum::<usize>() >= 3 * self.values.len();
        let [one, two, .., last_but_one, last] = &self.values[..] else { return None };
        (is_shared && self.values.iter().all(is_point))
            .then(|| [self.union(&[one, two]), self.union(&[last_but_one, last])])
    }
}

/// A value of a field, and the texts that have it.
#[derive(Clone, Debug, PartialEq)]
pub struct Value {
    pub label: String,
    /// Such as `author=Jane Austen`. `None` if the value's characters would make the condition ambiguous.
    pub condition: Option<String>,
    pub texts: BTreeSet<DocumentId>,
}

impl Value {
    /// The query parameter that selects these texts.
    pub fn written(&self) -> String {
        self.condition.clone().unwrap_or_else(|| written(&self.texts))
    }
}

/// Finds texts by the names that people write in a spreadsheet.
pub fn name_index(texts: &[Rc<Document>]) -> NameIndex {
    let compose = |name: &str| {
        if name.is_ascii() { name.to_owned() } else { JsString::from(name).normalize("NFC").into() }
    };
    NameIndex::new(texts.iter().map(|text| text.name.as_str()), compose)
}

/// Texts by their ids.
pub fn written(texts: &BTreeSet<DocumentId>) -> String {
    let ids: Vec<String> = texts.iter().map(ToString::to_string).collect();
    ids.join(",")
}

/// The fields that occur in any of these texts.
pub fn fields_of(texts: &[Rc<Document>], said: &AllFields) -> Vec<Field> {
    let mut fields: BTreeMap<String, (&str, BTreeMap<ValueKey, Value>)> = BTreeMap::new();
    let pairs = texts.iter().filter_map(|text| Some((text.id, said.get(&text.id)?)));
    for (id, (name, value)) in pairs.flat_map(|(id, pairs)| pairs.iter().map(move |pair| (id, pair))) {
        if !is_own_field(name) {
            continue;
        }
        let (_, values) = fields.entry(name.to_lowercase()).or_insert((name, BTreeMap::new()));
        let new = || Value { label: value.clone(), condition: None, texts: BTreeSet::new() };
        values.entry(ValueKey::of(value)).or_insert_with(new).texts.insert(id);
    }
    let texts: BTreeSet<&str> = texts.iter().map(|text| &*text.name).collect();
    let field = |(name, values): (&str, BTreeMap<ValueKey, Value>)| {
        let mut values: Vec<Value> = values.into_values().collect();
        let dates = Dates::of(&values);
        let spans = match &dates {
            Some(dates) if values.len() > NUMBERS_MAX => dates.spans(name, &std::mem::take(&mut values)),
            _ => spans(name, &values),
        };
        if values.len() > VALUES_MAX {
            values.clear();
        }

        let numbers = values.partition_point(|value| number_of(&value.label).is_some());
        sort_by_name(&mut values[numbers..], |value| &value.label);
        if let Some(dates) = &dates {
            values.sort_by_key(|value| dates.read(value));
        }
        for value in values.iter_mut().filter(|value| is_plain(&value.label, &texts)) {
            value.condition = Some(format!("{name}={}", value.label));
        }
        Field { name: name.to_owned(), values, spans, dates }
    };
    fields.into_values().map(field).filter(|field| field.choices().next().is_some()).collect()
}

/// Whether a value is unambiguous in a condition. `,` and `&` act as separators only before another selector.
fn is_plain(value: &str, texts: &BTreeSet<&str>) -> bool {
    let is_text = |part: &str| texts.contains(part.trim());
    let is_one = || !value.contains(['=', '!', '<', '>']) && !value.split(',').skip(1).any(is_text);
    value.trim() == value && (!value.contains([',', '&']) || is_one())
}

/// Decades, centuries and so on, if these are many whole numbers.
fn spans(name: &str, values: &[Value]) -> Vec<Value> {
    let numbers: Option<Vec<(i64, &Value)>> = values
        .iter()
        .map(|value| Some((number_of(&value.label).filter(|it| it.fract() == 0.0)? as i64, value)))
        .collect();
    let Some(numbers) = numbers.filter(|numbers| numbers.len() > NUMBERS_MAX) else { return Vec::new() };
    let first = numbers[0].0;
    let last = numbers[numbers.len() - 1].0;
    let are_few = |step: &i64| last.div_euclid(*step) - first.div_euclid(*step) < NUMBERS_MAX as i64;
    let Some(step) = successors(Some(10i64), |step| step.checked_mul(10)).find(are_few) else {
        return Vec::new();
    };
    let spans = numbers.chunk_by(|(one, _), (other, _)| one.div_euclid(step) == other.div_euclid(step));
    let span = |numbers: &[(i64, &Value)]| {
        let from = numbers[0].0.div_euclid(step).saturating_mul(step);
        let to = from.saturating_add(step - 1);
        Value {
            label: format!("{from} to {to}"),
            condition: Some(format!("{name}>={from} & {name}<={to}")),
            texts: numbers.iter().flat_map(|(_, value)| value.texts.iter().copied()).collect(),
        }
    };
    spans.map(span).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use base::time::Time;
    use wasm_bindgen_test::wasm_bindgen_test;

    fn text(id: u8, name: &str) -> Rc<Document> {
        Rc::new(Document {
            id: DocumentId::from_bytes([id; 10]),
            name: name.to_owned(),
            bytes: 0,
            blocks: Vec::new(),
            added_at: Time::from_millis(0),
            expires_at: None,
            origin: None,
            by: None,
        })
    }

    fn fields(said: &[(u8, &str, &str)]) -> Vec<Field> {
        let mut fields = AllFields::new();
        for (id, name, value) in said {
            let of_text = fields.entry(DocumentId::from_bytes([*id; 10])).or_default();
            of_text.insert((*name).to_owned(), (*value).to_owned());
        }
        fields_of(&[text(1, "emma"), text(2, "hard times"), text(3, "Charles")], &fields)
    }

    fn shown(values: &[Value]) -> Vec<(&str, usize)> {
        values.iter().map(|value| (&*value.label, value.texts.len())).collect()
    }

    #[wasm_bindgen_test]
    fn texts_are_grouped_by_their_fields() {
        let said = [(1, "Year", "1815"), (2, "year", "95"), (3, "year", "1815"), (9, "author", "of none")];
        let fields = fields(&said);
        assert_eq!((fields.len(), &*fields[0].name), (1, "Year"));
        assert_eq!(shown(&fields[0].values), [("95", 1), ("1815", 2)]);
        assert_eq!(fields[0].values[1].written(), "Year=1815");
    }

    #[wasm_bindgen_test]
    fn ambiguous_names_are_written_as_ids() {
        let values = ["Dickens, Anne", "Smith & Sons", "Dickens, Charles", "a & b=c", " padded"];
        let is_plain = |value: &&str| fields(&[(1, "by", value)])[0].values[0].condition.is_some();
        assert_eq!(values.iter().map(is_plain).collect::<Vec<_>>(), [true, true, false, false, false]);
        assert_eq!(fields(&[(1, "by", " padded")])[0].values[0].written(), text(1, "").id.to_string());
    }

    #[wasm_bindgen_test]
    fn many_years_are_centuries_too() {
        let value = |year: i64| Value {
            label: year.to_string(),
            condition: None,
            texts: BTreeSet::from([DocumentId::from_bytes([(year % 251) as u8; 10])]),
        };
        let years: Vec<Value> = (1789..=2021).step_by(4).map(value).collect();
        let spans = spans("year", &years);
        let expected = [("1700 to 1799", 3), ("1800 to 1899", 25), ("1900 to 1999", 25), ("2000 to 2099", 6)];
        assert_eq!(shown(&spans), expected);
        assert_eq!(spans[1].written(), "year>=1800 & year<=1899");
        assert!(super::spans("year", &years[..NUMBERS_MAX]).is_empty());
    }
}
