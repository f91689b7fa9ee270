//! Groups texts by the values of their metadata fields, for selecting and comparing them.

use super::dates::Dates;
use super::filter::{self, Test};
use super::rows::label_of;
use super::usefulness;
use crate::page::browser::collation::sort_by_name;
use crate::page::browser::format::capitalised;
use api::TABLE_CONDITION;
use api::TableSummary;
use api::naming::NameIndex;
use base::ids::DocumentId;
use js_sys::JsString;
use node::identities::Identities;
use node::state_machine::{Document, TextFields};
use questions::fields::{Scale, ValueKey, number_of};
use questions::selection::{comparison, equality, quoted_equality};
use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;
use std::rc::Rc;
use texts::dates::DateOrder;
use texts::{TypeTally, is_code};

pub type AllFields = BTreeMap<DocumentId, TextFields>;

/// Two of these are compared by their addresses first.
pub type Fields = Rc<Vec<Field>>;

/// Numeric fields with more distinct values are also offered in ranges, such as decades.
const NUMBERS_MAX: usize = 12;

/// Such fields number the parts of a work, and rate nothing.
const POSITIONS: [&str; 3] = ["act", "scene", "chapter"];

/// Fields with more distinct values, such as titles, are useless for grouping.
pub const VALUES_MAX: usize = 200;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Field {
    pub name: String,
    /// Numbers in numeric order, then text.
    pub values: Vec<Value>,
    /// Takes their place if they are too many for a menu.
    unlisted: Vec<Value>,
    /// Decades or centuries, where there are many years. Years and months, where there are many dates.
    pub spans: Vec<Value>,
    /// Which values are the same, and in which order they come.
    pub scale: Scale,
    pub dates: Option<Dates>,
    /// The values that the summary of the tables has left out.
    pub omitted: Omitted,
    /// If it tells tables apart: the title of each, by its value.
    titles: BTreeMap<String, String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Omitted {
    pub values: usize,
    pub rows: usize,
}

impl Field {
    /// The ways to group texts by it: each as a parameter, and as the entry of a menu.
    pub fn groupings(&self) -> Vec<[String; 2]> {
        match &self.dates {
            Some(dates) => dates.groupings(&self.name),
            None if self.is_table() || self.choices().next().is_none() => Vec::new(),
            None => vec![[self.name.clone(), self.name.clone()]],
        }
    }

    pub fn choices(&self) -> impl Iterator<Item = &Value> {
        self.spans.iter().chain(&self.values)
    }

    /// All values in order, however many they are.
    pub fn every(&self) -> &[Value] {
        if self.values.is_empty() { &self.unlisted } else { &self.values }
    }

    pub fn value(&self, label: &str) -> Option<&Value> {
        self.every().iter().find(|value| value.label == label)
    }

    /// The number of texts that have it.
    pub fn texts(&self) -> usize {
        self.every().iter().map(Value::len).sum::<usize>() + self.omitted.rows
    }

    /// Whether it tells the tables of a room apart. No user has set it.
    pub fn is_table(&self) -> bool {
        self.name == TABLE_CONDITION
    }

    pub fn title(&self) -> String {
        if self.is_table() { "Table".to_owned() } else { capitalised(&self.name) }
    }

    /// A value as people know it.
    pub fn shown<'a>(&'a self, label: &'a str) -> &'a str {
        self.titles.get(label).map_or(label, String::as_str)
    }

    /// Whether nearly all values are numbers, codes, months or weekdays, and enough of them for a range. They sort first.
    pub fn is_numeric(&self) -> bool {
        let numbers = self.numbers().len();
        self.dates.is_none() && numbers > 2 && 10 * numbers >= 9 * self.every().len()
    }

    fn numbers(&self) -> &[Value] {
        &self.every()[..self.every().partition_point(|value| is_ordered(self.scale, value))]
    }

    /// Whether it has dates or years, which need no name next to them.
    pub fn is_time(&self) -> bool {
        self.dates.is_some() || self.name.eq_ignore_ascii_case("year")
    }

    /// Its lowest and highest values, as the ends of a range.
    pub fn extremes(&self, order: Option<DateOrder>) -> [String; 2] {
        let ends = [self.numbers().first(), self.numbers().last()];
        let number = |value: Option<&Value>| value.map(|value| value.label.clone()).unwrap_or_default();
        self.dates_in(order).as_ref().map_or_else(|| ends.map(number), Dates::extremes)
    }

    /// Its dates in the order that the user has chosen. `None` while they are ambiguous and none is chosen.
    pub fn dates_in(&self, order: Option<DateOrder>) -> Option<Dates> {
        let dates = self.dates.as_ref()?;
        match order {
            Some(order) => Dates::of(self.every(), dates.spelling().in_order(order)),
            None => Some(dates.clone()).filter(|dates| dates.orders().is_empty()),
        }
    }

    /// Whether the user has to say if its day or its month comes first.
    pub fn is_ambiguous(&self) -> bool {
        self.dates.as_ref().is_some_and(|dates| !dates.orders().is_empty())
    }

    /// The values of a selection such as `rating=1|2`, if it is only about this field.
    pub fn values_in<'a>(&'a self, chosen: &str) -> Option<Vec<&'a Value>> {
        let clause = filter::read(chosen, std::slice::from_ref(self))?.pop()?;
        matches!(clause.test, Test::OneOf(_)).then(|| clause.values())
    }

    /// One group of several values.
    pub fn union(&self, values: &[&Value]) -> Value {
        let labels: Vec<&str> = values.iter().map(|value| self.shown(&value.label)).collect();
        let is_telling = |label: &&str| match number_of(label) {
            Some(_) => self.is_time() || self.is_table(),
            None => !["yes", "no", "true", "false", "y", "n"].contains(&&*label.to_lowercase()),
        };
        let label = labels.join(" or ");

        let written: Vec<&str> = values.iter().map(|value| &*value.label).collect();
        // If any value has a bar, a condition without quotes takes it literally.
        let has_bars = values.len() > 1 && self.values.iter().any(|value| value.label.contains('|'));
        let condition =
            if has_bars { quoted_equality(&self.name, &written) } else { equality(&self.name, &written) };
        Value {
            // The name can be a long question, and labels are cut off at their end.
            label: if labels.iter().all(is_telling) { label } else { format!("{label} ({})", self.name) },
            condition: Some(condition),
            texts: values.iter().flat_map(|value| value.texts.iter().copied()).collect(),
            rows: values.iter().map(|value| value.rows).sum(),
        }
    }

    /// The two lowest and the two highest values, if it is a scale such as a rating from 1 to 5.
    pub fn ends_of_scale(&self) -> Option<[Value; 2]> {
        let is_point =
            |value: &Value| whole_number(self.scale, value).is_some_and(|it| (0..=10).contains(&it));
        let is_shared = self.values.iter().map(Value::len).sum::<usize>() >= 3 * self.values.len();
        let is_position = POSITIONS.contains(&&*self.name.to_lowercase());
        let [one, two, .., last_but_one, last] = &self.values[..] else { return None };
        (matches!(self.scale, Scale::Plain(_))
            && is_shared
            && !is_position
            && self.values.iter().all(is_point))
        .then(|| [self.union(&[one, two]), self.union(&[last_but_one, last])])
    }
}

/// A value of a field, and the texts that have it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Value {
    pub label: String,
    /// Such as `author=Jane Austen`. `None` if no condition selects its texts, so that they have to be listed.
    pub condition: Option<String>,
    /// Those that are stored one by one.
    pub texts: BTreeSet<DocumentId>,
    /// The number of the others, which are rows of tables.
    pub rows: usize,
}

impl Value {
    /// The number of texts that have it.
    pub fn len(&self) -> usize {
        self.texts.len() + self.rows
    }

    /// Takes in the texts of another value.
    pub fn add(&mut self, other: &Value) {
        self.texts.extend(&other.texts);
        self.rows += other.rows;
    }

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

/// The fields that occur in any of these texts or in the summarised rows, the most useful first.
pub fn fields_of(
    texts: &[Rc<Document>],
    (said, identities): (&AllFields, &Identities),
    summary: Option<&TableSummary>,
) -> Vec<Field> {
    let singles = texts.iter().filter(|text| !text.is_table());
    let tables = summary.iter().flat_map(|summary| &summary.tables);

    // A table's label is its value.
    let mut titles: BTreeMap<String, String> = BTreeMap::new();
    titles.extend(tables.clone().map(|table| (table.label.clone(), label_of(table).title())));
    let mut labelled = Vec::new();
    for text in singles.clone() {
        let Some(origin) = identities.table(text.id) else { continue };
        let value = origin.label.to_string();
        titles.entry(value.clone()).or_insert_with(|| origin.label.title());
        labelled.push((text.id, value));
    }

    // Most values recur, so they are gathered as they are written before any is parsed.
    let mut written = BTreeMap::<&str, BTreeMap<&str, (Vec<DocumentId>, usize)>>::new();
    for text in singles.clone() {
        for (name, value) in said.get(&text.id).into_iter().flatten() {
            written.entry(name).or_default().entry(value).or_default().0.push(text.id);
        }
    }
    for (text, value) in &labelled {
        written.entry(TABLE_CONDITION).or_default().entry(value).or_default().0.push(*text);
    }

    let summarised = summary.iter().flat_map(|summary| &summary.fields);
    let cells =
        summarised.clone().flat_map(|field| field.values.iter().map(|it| (&*field.name, &it.value, it.rows)));
    for (name, value, rows) in
        cells.chain(tables.clone().map(|table| (TABLE_CONDITION, &table.label, table.rows)))
    {
        written.entry(name).or_default().entry(value).or_default().1 += rows;
    }

    let mut fields: BTreeMap<String, (&str, Vec<Value>)> = BTreeMap::new();
    for (name, labels) in written {
        let (_, values) = fields.entry(name.to_lowercase()).or_insert((name, Vec::new()));
        for (label, (ids, rows)) in labels {
            let mut value = Value { label: label.to_owned(), rows, ..Value::default() };
            value.texts.extend(ids);
            values.push(value);
        }
    }

    let all = singles.count() + tables.map(|table| table.rows).sum::<usize>();
    let fields = fields.into_iter().map(|(key, (name, values))| {
        let of_rows = summarised.clone().find(|field| field.name.to_lowercase() == key);
        let omitted =
            of_rows.map(|it| Omitted { values: it.other_values, rows: it.other_rows }).unwrap_or_default();
        let field = field(name, values, omitted);
        if field.is_table() { Field { titles: titles.clone(), ..field } } else { field }
    });
    let tells_apart = |field: &Field| {
        let has_rows = field.every().iter().any(|table| table.len() > 1);
        has_rows && field.every()[0].len() < all
    };
    usefulness::sort(fields.filter(|field| !field.is_table() || tells_apart(field)).collect(), all)
}

/// Merges the `spellings` that are the same by the field's type.
fn field(name: &str, spellings: Vec<Value>, omitted: Omitted) -> Field {
    let scale =
        Scale::of(name, &TypeTally::of(&mut spellings.iter().map(|value| (&*value.label, value.len()))));
    let mut merged = BTreeMap::<ValueKey, Value>::new();
    for value in spellings {
        let condition = Some(equality(name, &[&value.label]));
        let new = || Value { label: value.label.clone(), condition, ..Value::default() };
        merged.entry(scale.key(&value.label)).or_insert_with(new).add(&value);
    }

    let mut values: Vec<Value> = merged.into_values().collect();
    let dates = if let Scale::Dates(spelling) = scale { Dates::of(&values, spelling) } else { None };
    let is_listed = values.len() <= if dates.is_some() { NUMBERS_MAX } else { VALUES_MAX };
    let spans = match &dates {
        Some(dates) if !is_listed => dates.spans(name, &values),
        _ if omitted.values > 0 || scale == Scale::Codes => Vec::new(),
        _ => spans(name, &values, scale),
    };

    if is_listed && dates.is_none() {
        let numbers = values.partition_point(|value| is_ordered(scale, value));
        sort_by_name(&mut values[numbers..], |value| &value.label);
    }
    let unlisted = if is_listed { Vec::new() } else { std::mem::take(&mut values) };
    Field { name: name.to_owned(), values, unlisted, spans, scale, dates, omitted, titles: BTreeMap::new() }
}

/// Whether it has a place among the numbers or the codes.
fn is_ordered(scale: Scale, value: &Value) -> bool {
    if scale == Scale::Codes { is_code(&value.label) } else { scale.quantity(&value.label).is_some() }
}

fn whole_number(scale: Scale, value: &Value) -> Option<i64> {
    scale
        .quantity(&value.label)
        .filter(|it| it.low == it.high && it.low.fract() == 0.0)
        .map(|it| it.low as i64)
}

/// Decades, centuries and so on, if these are many whole numbers.
fn spans(name: &str, values: &[Value], scale: Scale) -> Vec<Value> {
    let numbers: Option<Vec<(i64, &Value)>> =
        values.iter().map(|value| Some((whole_number(scale, value)?, value))).collect();
    let Some(numbers) = numbers.filter(|numbers| numbers.len() > NUMBERS_MAX) else { return Vec::new() };
    let first = numbers[0].0;
    let last = numbers[numbers.len() - 1].0;
    let are_few = |step: &i64| last.div_euclid(*step) - first.div_euclid(*step) < NUMBERS_MAX as i64;
    let Some(step) = successors(Some(10i64), |step| step.checked_mul(10)).find(are_few) else {
        return Vec::new();
    };

    // Points, likes and prices have a long tail. Nearly all of them would be in the first step, so they are grouped by their digits.
    let texts_below =
        |end: i64| numbers.iter().filter(|(number, _)| *number < end).map(|(_, it)| it.len()).sum::<usize>();
    let has_long_tail = first >= 0 && step > 10 && 4 * texts_below(step) > 3 * texts_below(i64::MAX);
    let ends = |number: i64| {
        if has_long_tail {
            let power = 10i64.pow(number.max(1).ilog10());
            return (if power == 1 { 0 } else { power }, power.saturating_mul(10) - 1);
        }
        let from = number.div_euclid(step).saturating_mul(step);
        (from, from.saturating_add(step - 1))
    };

    let spans = numbers.chunk_by(|(one, _), (other, _)| ends(*one) == ends(*other));
    let span = |numbers: &[(i64, &Value)]| {
        let (from, to) = ends(numbers[0].0);
        Value {
            label: format!("{from} to {to}"),
            condition: Some(format!(
                "{} & {}",
                comparison(name, ">=", &from.to_string()),
                comparison(name, "<=", &to.to_string())
            )),
            texts: numbers.iter().flat_map(|(_, value)| value.texts.iter().copied()).collect(),
            rows: numbers.iter().map(|(_, value)| value.rows).sum(),
        }
    };
    spans.map(span).collect()
}

#[cfg(test)]
pub mod tests {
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
            body: node::state_machine::Body::Text,
        })
    }

    fn fields(said: &[(u8, &str, &str)]) -> Vec<Field> {
        let mut fields = AllFields::new();
        for (id, name, value) in said {
            let of_text = fields.entry(DocumentId::from_bytes([*id; 10])).or_default();
            of_text.insert((*name).to_owned(), (*value).to_owned());
        }
        fields_of(
            &[text(1, "emma"), text(2, "hard times"), text(3, "Charles")],
            (&fields, &Identities::default()),
            None,
        )
    }

    /// The cells are separated by semicolons. Each row's id is its number.
    pub fn fields_of_rows(header: &str, rows: &[&str]) -> Vec<Field> {
        let texts: Vec<_> = (0..rows.len()).map(|at| text(at as u8, "row")).collect();
        let cells = |row: &&str| {
            let filled = header.split(';').zip(row.split(';')).filter(|(_, cell)| !cell.is_empty());
            filled.map(|(name, cell)| (name.to_owned(), cell.to_owned())).collect()
        };
        fields_of(
            &texts,
            (&texts.iter().map(|text| text.id).zip(rows.iter().map(cells)).collect(), &Identities::default()),
            None,
        )
    }

    fn shown(values: &[Value]) -> Vec<(&str, usize)> {
        values.iter().map(|value| (&*value.label, value.len())).collect()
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
    fn summarised_rows_count_with_the_other_texts() {
        let values =
            [("1815", 40), ("1820", 2)].map(|(year, rows)| api::ValueCount { value: year.to_owned(), rows });
        let year = api::FieldSummary {
            name: "Year".to_owned(),
            values: values.into(),
            other_values: 0,
            other_rows: 0,
        };
        let summary = TableSummary { fields: vec![year], ..TableSummary::default() };
        let said = [(text(1, "").id, [("year".to_owned(), "1815".to_owned())].into())];
        let fields = fields_of(&[text(1, "emma")], (&said.into(), &Identities::default()), Some(&summary));
        assert_eq!(shown(&fields[0].values), [("1815", 41), ("1820", 2)]);
    }

    #[wasm_bindgen_test]
    fn an_ambiguous_value_is_quoted() {
        let written = |value| fields(&[(1, "by", value)])[0].values[0].written();
        assert_eq!(written("Smith & Sons"), "by=Smith & Sons");
        assert_eq!(written("Dickens, Charles"), r#""by"="Dickens, Charles""#);
        assert_eq!(written("a & b=c"), r#""by"="a & b=c""#);
    }

    #[wasm_bindgen_test]
    fn versions_stay_apart_and_in_order() {
        let fields = fields_of_rows("version", &["2.10", "2.9", "2.1", "2.10"]);
        assert_eq!(shown(&fields[0].values), [("2.1", 1), ("2.9", 1), ("2.10", 2)]);
        assert_eq!(filter::read("version>=2.9", &fields).unwrap()[0].value.len(), 3);
    }

    #[wasm_bindgen_test]
    fn many_years_are_centuries_too() {
        let value = |year: i64| Value {
            label: year.to_string(),
            condition: None,
            texts: BTreeSet::from([DocumentId::from_bytes([(year % 251) as u8; 10])]),
            rows: 0,
        };
        let years: Vec<Value> = (1789..=2021).step_by(4).map(value).collect();
        let spans = spans("year", &years, Scale::default());
        let expected = [("1700 to 1799", 3), ("1800 to 1899", 25), ("1900 to 1999", 25), ("2000 to 2099", 6)];
        assert_eq!(shown(&spans), expected);
        assert_eq!(spans[1].written(), "year>=1800 & year<=1899");
        assert!(super::spans("year", &years[..NUMBERS_MAX], Scale::default()).is_empty());
    }

    #[wasm_bindgen_test]
    fn numbers_with_a_long_tail_are_grouped_by_their_digits() {
        let value =
            |points: usize| Value { label: points.to_string(), rows: 3000 / points, ..Value::default() };
        let points: Vec<Value> = (1..=2500).map(value).collect();
        let labels: Vec<String> =
            spans("points", &points, Scale::default()).into_iter().map(|span| span.label).collect();
        assert_eq!(labels, ["0 to 9", "10 to 99", "100 to 999", "1000 to 9999"]);
    }
}
