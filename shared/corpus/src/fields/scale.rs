//! A field's type, which decides which of its values are the same and in which order they come.

use super::typed::Stated;
use super::{FieldName, Place, ValueKey, normalised_value};
use crate::{Error, ErrorKind};
use std::cell::LazyCell;
use std::cmp::Ordering;
use texts::dates::{DateTally, Spelling};
use texts::{Calendar, Codes, Date, Doubt, Notation, Quantity, TypeTally, is_code};

/// How the values of a field are read. Grouping, sorting and selecting all use it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scale {
    /// In the order of time.
    Dates(Spelling),
    /// Part by part, so `2.10` follows `2.9`.
    Codes,
    /// In the order of the months or the weekdays that they name.
    Calendar(Calendar),
    /// As numbers where they have one, and otherwise as words.
    Plain(Notation),
}

impl Default for Scale {
    fn default() -> Scale {
        Scale::Plain(Notation::default())
    }
}

/// Returns the tally of a field's values among all texts, also those that are not selected.
pub(crate) type Everywhere<'a> = &'a dyn Fn() -> TypeTally;

impl Scale {
    /// Judges by these values alone.
    pub fn of(name: &str, values: &TypeTally) -> Scale {
        match values.codes(name) {
            Codes::Certain | Codes::Likely(_) => Scale::Codes,
            _ if values.dates.are_dates() => Scale::Dates(values.dates.spelling()),
            _ => values.calendar().map_or_else(|| Scale::Plain(values.numbers.notation()), Scale::Calendar),
        }
    }

    /// The field's options decide, then the `selected` texts, and if those cannot, all texts. Also returns the warning about a guess.
    pub(crate) fn decide(
        field: FieldName<'_>,
        selected: &TypeTally,
        everywhere: Everywhere<'_>,
    ) -> (Scale, Option<String>) {
        let name = field.name;
        let all = LazyCell::new(everywhere);
        let notation =
            || if selected.numbers.is_open() { &all.numbers } else { &selected.numbers }.notation();
        match field.stated {
            Some(Stated::Code) => return (Scale::Codes, None),
            Some(Stated::Number) => return (Scale::Plain(notation()), None),
            Some(Stated::Mark(mark)) => return (Scale::Plain(notation().with_mark(mark)), None),
            None => {}
        }
        if let Some(order) = field.order {
            return (Scale::Dates(spelling_of(&selected.dates, everywhere).in_order(order)), None);
        }

        let own = Scale::of(name, selected);
        if field.period.is_some() || matches!(own, Scale::Dates(_)) {
            return (Scale::Dates(spelling_of(&selected.dates, everywhere)), None);
        }
        // Whether May is a month must not depend on whether Zoe is selected.
        if let Scale::Calendar(_) = own {
            return (all.calendar().map_or_else(Scale::default, Scale::Calendar), None);
        }
        if !matches!(selected.codes(name), Codes::Open | Codes::Likely(_)) {
            return (if own == Scale::Codes { own } else { Scale::Plain(notation()) }, None);
        }

        // Whether 2.9 is a version must not depend on whether 2.10 is selected.
        match all.codes(name) {
            Codes::Certain => (Scale::Codes, None),
            Codes::Likely(value) => {
                let guess = format!(
                    "the values of {name} are taken for versions, because one is “{value}”. For decimal numbers, write {name}:number instead of {name}"
                );
                (Scale::Codes, Some(guess))
            }
            _ => (Scale::Plain(notation()), None),
        }
    }

    /// A value that is not of this type sorts after those that are.
    pub fn key(self, value: &str) -> ValueKey {
        let value = &normalised_value(value);
        let typed = match self {
            Scale::Dates(spelling) => Date::read(value, spelling).map(ValueKey::of_date),
            Scale::Codes if is_code(value) => Some(code_key(value)),
            Scale::Codes | Scale::Calendar(_) | Scale::Plain(_) => None,
        };
        typed.unwrap_or_else(|| ValueKey::of_quantity(value, self.quantity(value)))
    }

    /// The numbers that a value stands for. Those of months and weekdays count from 1.
    pub fn quantity(self, value: &str) -> Option<Quantity> {
        match self {
            Scale::Calendar(calendar) => {
                calendar.read(value).map(|number| Quantity { is_plain: true, ..Quantity::at(number.into()) })
            }
            Scale::Plain(notation) => notation.read(value),
            Scale::Dates(_) | Scale::Codes => Notation::default().read(value),
        }
    }

    /// The number that the bound of a range stands for.
    pub fn bound(self, text: &str) -> Option<f64> {
        match self {
            Scale::Calendar(calendar) => calendar.read(text).or_else(|| text.parse().ok()).map(f64::from),
            Scale::Plain(notation) => notation.bound(text),
            Scale::Dates(_) | Scale::Codes => Notation::default().bound(text),
        }
    }
}

/// The selected texts decide. If they cannot, the others may.
pub(crate) fn spelling_of(selected: &DateTally, everywhere: Everywhere<'_>) -> Spelling {
    let own = selected.spelling();
    if own.rival().is_none() && !selected.is_open() {
        return own;
    }

    let all = everywhere().dates;
    let of_all = all.spelling();
    let settles_order = own.rival().is_some() && all.are_dates() && of_all.rival().is_none();
    if settles_order { of_all } else { of_all.in_order(own.order).ordered_like(own) }
}

/// `6.30.0` is `6.30`, but `007` is not `7`.
fn code_key(mut code: &str) -> ValueKey {
    while let Some(shorter) = code.strip_suffix(".0") {
        code = shorter;
    }

    // A number with more digits is larger, so each part begins with their count.
    let mut parts = String::new();
    for part in code.split('.').map(|part| part.trim_start_matches('0')) {
        parts.push(char::from(u8::try_from(part.len()).unwrap_or(u8::MAX)));
        parts.push_str(part);
    }
    ValueKey { place: Place::Code(parts), text: code.to_owned() }
}

/// `None` unless the value begins with a code. Whether `6.3-beta` comes before or after `6.3` is unknown too.
pub fn compare_codes(value: &str, bound: &str) -> Option<Ordering> {
    let end = value.find(|sign: char| !sign.is_ascii_digit() && sign != '.').unwrap_or(value.len());
    let code = Some(value[..end].trim_end_matches('.')).filter(|code| is_code(code))?;
    let order = code_key(code).place.cmp(&code_key(bound).place);
    Some(order).filter(|order| order.is_ne() || code == value)
}

/// The warning for values that are the same by their type.
pub(crate) fn merged(name: &str, scale: Scale, one: &str, other: &str) -> String {
    let warning = format!("different spellings of {name} count as one, such as “{one}” and “{other}”");
    if matches!(scale, Scale::Plain(_)) && is_code(one) && is_code(other) {
        return format!("{warning}. For versions or ids, write {name}:code instead of {name}");
    }
    warning
}

/// The warning for a result that would be another with the `rival` notation.
pub(crate) fn doubtful_mark(name: &str, rival: Notation) -> String {
    let mark = rival.mark.as_str();
    format!(
        "the numbers of {name} are ambiguous. If they have a decimal {mark}, write {name}:{mark} instead of {name}"
    )
}

/// The refusal of a result that would be another with the `rival` order of day and month.
pub(crate) fn ambiguous_dates(name: &str, spelling: Spelling, rival: Spelling) -> Error {
    let [one, other] = [spelling, rival].map(|it| it.order.as_str());
    let message = format!("the dates are ambiguous: write {name}:{one} or {name}:{other} instead of {name}");
    ErrorKind::Invalid.error(message, "the letters give the order of day, month and year")
}

/// The warning for a date whose year may be wrong.
pub(crate) fn doubtful_year(field: FieldName<'_>, value: &str, date: &Date) -> Option<String> {
    let name = field.name;
    let month = texts::dates::Period::Month.label(date.interval);
    match date.doubt? {
        Doubt::MayBeDay if field.order.is_some() => None,
        Doubt::MayBeDay => Some(format!(
            "the dates are ambiguous: “{value}” is taken for {month}, but may be a day without its year. If it is a month, write {name}:ymd instead of {name}"
        )),
        Doubt::Century => Some(format!(
            "the {name} “{value}” is taken for {month}. If that is wrong, write its year in full, in the Gregorian calendar"
        )),
    }
}
