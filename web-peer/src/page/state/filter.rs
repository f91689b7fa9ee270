//! Conditions on fields as the filter bar writes them: `rating=1|2 & date>=2020-03`. The relay evaluates the same text for each question;
//! the page reads it to show the controls, and the number of texts that remain.

use super::dates::{remark, with_order};
use super::fields::{Field, VALUES_MAX, Value, written};
use base::ids::DocumentId;
use questions::fields::{FieldName, Scale, compare_codes};
use questions::selection::{Quoted, comparison, operator_at, split};
use std::cmp::Ordering;
use std::collections::BTreeSet;
use texts::dates::DateOrder;
use texts::is_code;

const AND: &str = " & ";

/// What a clause asks of its field.
#[derive(Clone, Debug, PartialEq)]
pub enum Test {
    /// The labels of the values.
    OneOf(Vec<String>),
    /// Both ends are included. An empty one is open. Ambiguous dates need an `order`.
    Range { from: String, to: String, order: Option<DateOrder> },
}

/// The condition on one field.
#[derive(Clone, Debug)]
pub struct Clause<'a> {
    pub field: &'a Field,
    pub test: Test,
    /// Its label, its text, and the texts that pass it.
    pub value: Value,
}

impl<'a> Clause<'a> {
    /// `None` if the field cannot have such a value or bound.
    pub fn new(field: &'a Field, test: Test) -> Option<Clause<'a>> {
        let value = match &test {
            Test::OneOf(labels) => {
                let values: Option<Vec<&Value>> = labels.iter().map(|label| field.value(label)).collect();
                field.union(&values.filter(|values| !values.is_empty())?)
            }
            Test::Range { from, to, order } => range(field, from, to, *order)?,
        };
        Some(Clause { field, test, value })
    }

    /// The values that it names one by one.
    pub fn values(&self) -> Vec<&'a Value> {
        let Test::OneOf(labels) = &self.test else { return Vec::new() };
        labels.iter().filter_map(|label| self.field.value(label)).collect()
    }

    /// Whether the texts with this value of its field pass it.
    pub fn admits(&self, value: &Value) -> bool {
        match &self.test {
            Test::OneOf(labels) => labels.contains(&value.label),
            Test::Range { from, to, order } => {
                bounds(self.field, from, to, *order).is_some_and(|bounds| bounds.admit(value))
            }
        }
    }

    /// The texts with the other values of its field. `None` if there are none, or too many to list.
    pub fn others(&self) -> Option<Value> {
        let values: Vec<&Value> = self.field.every().iter().filter(|value| !self.admits(value)).collect();
        let is_complete = self.field.omitted.values == 0 && values.len() <= VALUES_MAX;
        (is_complete && !values.is_empty() && !self.field.is_table()).then(|| self.field.union(&values))
    }

    /// The condition for all other texts, also for those without the field, if there is one.
    pub fn negated(&self) -> Option<String> {
        let condition = self.value.condition.as_ref().filter(|_| matches!(self.test, Test::OneOf(_)))?;
        let (name, rest) = condition.split_at(operator_at(condition)?);
        Some(format!("{name}!{rest}"))
    }
}

/// A date is an interval, and so is a number such as `18-24`.
fn interval(scale: Scale, text: &str, is_bound: bool) -> Option<[f64; 2]> {
    match scale {
        Scale::Dates(spelling) => spelling.read(text).map(|date| [date.start as f64, date.end as f64]),
        _ if is_bound => scale.bound(text).map(|number| [number; 2]),
        _ => scale.quantity(text).map(|quantity| [quantity.low, quantity.high]),
    }
}

#[derive(Clone, Copy)]
enum Bounds<'a> {
    Numbers(Scale, [f64; 2]),
    Codes([&'a str; 2]),
}

fn bounds<'a>(field: &Field, from: &'a str, to: &'a str, order: Option<DateOrder>) -> Option<Bounds<'a>> {
    let scale = match (field.scale, order) {
        (Scale::Codes, None) => {
            let are_codes = [from, to].iter().all(|end| end.is_empty() || is_code(end));
            return are_codes.then_some(Bounds::Codes([from, to]));
        }
        (Scale::Dates(spelling), Some(order)) => Scale::Dates(spelling.in_order(order)),
        (scale, None) if !field.is_ambiguous() => scale,
        _ => return None,
    };
    let start = if from.is_empty() { f64::NEG_INFINITY } else { interval(scale, from, true)?[0] };
    let end = if to.is_empty() { f64::INFINITY } else { interval(scale, to, true)?[1] };
    Some(Bounds::Numbers(scale, [start, end]))
}

impl Bounds<'_> {
    fn admit(self, Value { label, .. }: &Value) -> bool {
        let is_not = |beyond: Ordering, end: &str| {
            end.is_empty() || compare_codes(label, end).is_some_and(|order| order != beyond)
        };
        match self {
            Bounds::Numbers(scale, [start, end]) => {
                interval(scale, label, false).is_some_and(|it| start <= it[0] && it[1] <= end)
            }
            Bounds::Codes([from, to]) => is_not(Ordering::Less, from) && is_not(Ordering::Greater, to),
        }
    }
}

fn range(field: &Field, from: &str, to: &str, order: Option<DateOrder>) -> Option<Value> {
    let bounds = bounds(field, from, to, order)?;
    let mut within = Value::default();
    for value in field.every().iter().filter(|value| bounds.admit(value)) {
        within.add(value);
    }

    let name = with_order(&field.name, order);
    let lower = comparison(&name, ">=", from);
    let upper = comparison(&name, "<=", to);
    let (label, condition) = match (from, to) {
        ("", "") => return None,
        ("", _) => (format!("up to {to}"), upper),
        (_, "") => (format!("from {from}"), lower),
        _ if from == to => (from.to_owned(), format!("{lower}{AND}{upper}")),
        _ => (format!("{from} to {to}"), format!("{lower}{AND}{upper}")),
    };
    Some(Value {
        label: if field.is_time() { label + &remark(order) } else { format!("{label} ({})", field.name) },
        condition: Some(condition),
        ..within
    })
}

/// A condition such as `date:dmy>=2024` on one of the page's fields.
struct Condition<'a, 'b> {
    field: &'a Field,
    order: Option<DateOrder>,
    sign: &'b str,
    value: &'b str,
}

impl<'a, 'b> Condition<'a, 'b> {
    /// The `written` name may state the order of dates.
    fn on(written: &str, sign: &'b str, value: &'b str, fields: &'a [Field]) -> Option<Condition<'a, 'b>> {
        let order = FieldName::parse(written, &|name| fields.iter().any(|field| field.name == name)).order;
        let field = fields.iter().find(|field| with_order(&field.name, order) == written)?;
        Some(Condition { field, order, sign, value })
    }
}

fn condition_in<'a, 'b>(text: &'b str, fields: &'a [Field]) -> Option<Condition<'a, 'b>> {
    let (written, rest) = text.split_at(text.find(['=', '<', '>', '!'])?);
    let sign = ["=", ">=", "<="].into_iter().find(|sign| rest.starts_with(sign))?;
    Condition::on(written, sign, &rest[sign.len()..], fields)
}

/// Returns `None` if only the relay can evaluate the selection.
pub fn read<'a>(selection: &str, fields: &'a [Field]) -> Option<Vec<Clause<'a>>> {
    // Smith & Sons are one value.
    let mut conditions: Vec<String> = Vec::new();
    for part in split(selection, '&') {
        match conditions.last_mut() {
            Some(before) if !part.contains(['=', '<', '>']) => before.extend(["&", part]),
            _ => conditions.push(part.to_owned()),
        }
    }

    let mut tests: Vec<(&Field, Test)> = Vec::new();
    for condition in conditions.iter().map(|condition| condition.trim()) {
        let quoted = Quoted::read(condition);
        let Condition { field, order, sign, value } = match &quoted {
            Some(Quoted { name, sign: sign @ (">=" | "<="), values }) if values.len() == 1 => {
                Condition::on(name, sign, &values[0], fields)?
            }
            Some(Quoted { name, sign, values }) => {
                let is_new = tests.iter().all(|(other, _)| other.name != *name);
                let field = fields.iter().find(|field| field.name == *name && *sign == "=" && is_new)?;
                tests.push((field, Test::OneOf(values.clone())));
                continue;
            }
            None => condition_in(condition, fields)?,
        };
        let known = tests.iter_mut().find(|(other, _)| other.name == field.name).map(|(_, test)| test);
        match (known, sign) {
            (Some(Test::Range { to, order: own, .. }), "<=") if to.is_empty() && *own == order => {
                value.clone_into(to)
            }
            (Some(_), _) => return None,
            (None, ">=") => {
                tests.push((field, Test::Range { from: value.to_owned(), to: String::new(), order }))
            }
            (None, "<=") => {
                tests.push((field, Test::Range { from: String::new(), to: value.to_owned(), order }))
            }
            (None, _) => tests.push((field, equality(field, value, order, conditions.len() == 1)?)),
        }
    }
    tests.into_iter().map(|(field, test)| Clause::new(field, test)).collect()
}

/// Links of version 0.3.0 have `rating=1,rating=2`. Next to other conditions, those commas would end the conjunction.
fn equality(field: &Field, value: &str, order: Option<DateOrder>, is_alone: bool) -> Option<Test> {
    let repeated = format!(",{}=", field.name);
    let readings =
        [vec![value], value.split('|').collect(), value.split(&repeated).filter(|_| is_alone).collect()];
    let is_known = |label: &&str| field.value(label).is_some();
    match readings.into_iter().find(|labels| !labels.is_empty() && labels.iter().all(is_known)) {
        Some(labels) => Some(Test::OneOf(labels.into_iter().map(str::to_owned).collect())),
        // A period, such as `date=2024-03`.
        None => {
            field.dates.as_ref().map(|_| Test::Range { from: value.to_owned(), to: value.to_owned(), order })
        }
    }
}

/// The single texts that pass all clauses, or `None` if there are no clauses.
pub fn passing<'a>(mut values: impl Iterator<Item = &'a Value>) -> Option<BTreeSet<DocumentId>> {
    let first = values.next()?.texts.clone();
    Some(values.fold(first, |common, value| &common & &value.texts))
}

/// The selection of the texts that have all these values. If one has no condition, it lists the texts.
pub fn all_of(values: &[&Value]) -> String {
    let conditions: Option<Vec<&str>> = values.iter().map(|value| value.condition.as_deref()).collect();
    match (conditions, passing(values.iter().copied())) {
        (Some(conditions), _) => conditions.join(AND),
        // An empty list would select all texts.
        (None, Some(texts)) if texts.is_empty() => DocumentId::from_bytes([0; 10]).to_string(),
        (None, texts) => written(&texts.unwrap_or_default()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::page::state::fields::tests::fields_of_rows;
    use wasm_bindgen_test::wasm_bindgen_test;

    #[wasm_bindgen_test]
    fn a_range_reads_values_as_the_relay_does_and_guesses_no_order() {
        let rows = ["0,125;March;01/02/2024", "0,6369;January;01/03/2024", "1.200,5;April;02/03/2024"];
        let fields = fields_of_rows("score;month;date", &rows);
        let texts = |selection| read(selection, &fields).map(|clauses| clauses[0].value.len());
        assert_eq!(["score>=0.5", "month<=March"].map(texts), [Some(2); 2]);
        assert_eq!(
            ["date:dmy>=2024-03", "date:mdy>=2024-02", "date>=2024-03"].map(texts),
            [Some(2), Some(1), None]
        );
    }

    #[wasm_bindgen_test]
    fn the_others_of_a_clause_are_the_other_values_of_its_field() {
        let fields = fields_of_rows("stars", &["1", "2", "4", "5"]);
        for chosen in ["stars=1|2", "stars<=2"] {
            let others = read(chosen, &fields).unwrap()[0].others().unwrap();
            assert_eq!((&*others.label, others.condition.as_deref()), ("4 or 5 (stars)", Some("stars=4|5")));
        }
    }

    #[wasm_bindgen_test]
    fn a_filter_is_read_as_it_was_written() {
        let rows = [
            "Smith;1;15.01.2024",
            "Smith & Sons;2;20.02.2024",
            "Smith & Sons;5;01.03.2024",
            "a|b;1;31.03.2025",
        ];
        let fields = fields_of_rows("by;stars;date", &rows);
        let check = |selection: &str, rewritten: &str, expected: &[u8]| {
            let clauses = read(selection, &fields).expect(selection);
            let values: Vec<&Value> = clauses.iter().map(|clause| &clause.value).collect();
            let texts: Vec<u8> =
                passing(values.iter().copied()).unwrap().iter().map(|id| id.as_bytes()[0]).collect();
            assert_eq!(texts, expected, "{selection}");
            assert_eq!(all_of(&values), if rewritten.is_empty() { selection } else { rewritten });
        };
        check("by=Smith", "", &[0]);
        check("by=Smith & Sons & stars=1|2", "", &[1]);
        check("by=a|b", r#""by"="a|b""#, &[3]);
        check(r#""by"="Smith"|"a|b" & stars=1"#, "", &[0, 3]);
        check("stars=1,stars=5", "stars=1|5", &[0, 2, 3]);
        check("stars>=2 & stars<=4.5", "", &[1]);
        check("date>=2024-02 & date<=2024 & stars<=2", "", &[1]);
        check("date=2024-03", "date>=2024-03 & date<=2024-03", &[2]);

        for relays_own in ["stars<2", "by=Nobody", "emma.txt", "date>=soon", "stars=1,stars=5 & by=Smith"] {
            assert!(read(relays_own, &fields).is_none(), "{relays_own}");
        }
    }
}
