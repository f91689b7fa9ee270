//! Parses and evaluates conditions on fields, such as `author=Jane Austen & year<1815`.

use super::RoomFields;
use super::span::Span;
use crate::fields::{FieldName, normalised, number_of, spelling_of, value_of};
use crate::{Error, ErrorKind};
use search::collation::compare_names;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use texts::dates::{DateOrder, DateTally, Interval, Spelling};
use texts::internal::tally_dates;

pub(super) type Fields = BTreeMap<String, String>;

/// A value of a field, or the lack of one, with the number of texts that it stands for.
pub(super) type Value<'a> = (Option<&'a str>, usize);

/// The first characters of the operators.
const SIGNS: [char; 4] = ['=', '!', '<', '>'];

/// Separates the values that a field may have.
const OR: char = '|';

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

    /// The field that it compares, given the fields of all texts.
    pub fn field(&self, all: &[&Fields]) -> FieldName<'_> {
        self.field_in(RoomFields { texts: all, rows: None })
    }

    pub(super) fn field_in(&self, all: RoomFields<'_>) -> FieldName<'_> {
        FieldName::parse(&self.name, &|name| all.has(name))
    }

    /// Says for each of some texts whether it meets the condition. Fails if that depends on a guess about dates.
    pub fn test(&self, texts: &[&Fields], all: &[&Fields]) -> Result<Vec<bool>, Error> {
        let name = self.field(all).name;
        let values: Vec<Value<'_>> =
            texts.iter().map(|fields| (value_of(fields, name).map(String::as_str), 1)).collect();
        self.test_values(&values, RoomFields { texts: all, rows: None })
    }

    /// The same for each of some values of its field.
    pub(super) fn test_values(&self, values: &[Value<'_>], all: RoomFields<'_>) -> Result<Vec<bool>, Error> {
        let field = self.field_in(all);
        if !self.has_alternatives(all) {
            return self.test_value(field, values, all);
        }

        // `=` needs one of the values, and `!=` none of them.
        let is_negated = self.sign == "!=";
        let mut met = vec![is_negated; values.len()];
        for value in self.value.split(OR) {
            let one = Condition { name: self.name.clone(), value: normalised(value), ..*self };
            for (all_so_far, is_met) in met.iter_mut().zip(one.test_value(field, values, all)?) {
                *all_so_far = if is_negated { *all_so_far && is_met } else { *all_so_far || is_met };
            }
        }
        Ok(met)
    }

    /// Whether it has several values, as in `rating=1|2`. A bar in a text's own value stays a bar.
    fn has_alternatives(&self, all: RoomFields<'_>) -> bool {
        if !self.sign.ends_with('=') || self.sign.starts_with(['<', '>']) || !self.value.contains(OR) {
            return false;
        }
        let whole = self.value.to_lowercase();
        !all.has_value(self.field_in(all).name, &|value| normalised(value).to_lowercase() == whole)
    }

    /// Whether its alternatives could just as well be one value, because other values of the field have a bar.
    pub(crate) fn guesses_alternatives(&self, all: RoomFields<'_>) -> bool {
        self.sign == "="
            && self.has_alternatives(all)
            && all.has_value(self.field_in(all).name, &|value| value.contains(OR))
    }

    fn test_value(
        &self,
        field: FieldName<'_>,
        values: &[Value<'_>],
        all: RoomFields<'_>,
    ) -> Result<Vec<bool>, Error> {
        let FieldName { name, order, period } = field;
        let given = || values.iter().filter_map(|(value, times)| Some(((*value)?, *times)));
        let outcome = |dates: Option<(Spelling, Interval)>| -> Vec<bool> {
            let holds = |value: &str| match dates
                .and_then(|(spelling, bound)| Some((spelling.read(value)?, bound)))
            {
                Some((date, bound)) if period.is_some() => {
                    self.holds_for_span(Span::of(date), Span::of(bound))
                }
                Some((date, bound)) => {
                    let [date, bound] = Span::as_exact_as_bound((date, value), (bound, &self.value));
                    self.holds_for_span(date, bound)
                }
                // A word or an amount is neither before nor after a date.
                None if dates.is_some() && number_of(value).is_none_or(|year| year < 100.0) => {
                    self.sign == "!="
                }
                None => self.holds(value),
            };
            values.iter().map(|(value, _)| value.map_or(self.sign == "!=", holds)).collect()
        };

        let own = tally_dates(&mut given());
        let bound = DateTally::of(&mut [self.value.as_str()].into_iter());
        let is_range = self.sign.starts_with(['<', '>']);
        let names_a_date = is_range && bound.are_dates() && self.value.parse::<f64>().is_err();
        let is_dated = own.are_dates() || own.may_be_dates() && self.compares_a_date_with_a_year();
        if (!is_dated && !names_a_date || bound.has_versions()) && order.is_none() && period.is_none() {
            return Ok(outcome(None));
        }

        // The bound is spelt like the field, unless the field says nothing about the order, as ISO dates do.
        let mut spelling = order.map_or_else(
            || spelling_of(&own, &|| all.with_values(name, |values| tally_dates(values))),
            Spelling::from,
        );
        let has_order =
            |(value, _): (&str, usize)| DateOrder::DayFirst.read(value) != DateOrder::MonthFirst.read(value);
        if order.is_none() && spelling == DateTally::default().spelling() && !given().any(has_order) {
            spelling = bound.spelling();
        }
        let with = |spelling: Spelling| {
            let bound = spelling.read(&self.value)?;
            Some(outcome(Some((spelling, period.and_then(|period| period.around(bound)).unwrap_or(bound)))))
        };

        let Some(met) = with(spelling) else {
            if is_range && self.value.parse::<f64>().is_err() {
                return Err(ErrorKind::Invalid.error(
                    format!("\"{:.40}\" is not a date", self.value),
                    "write 2024, 2024-03 or 2024-03-15",
                ));
            }
            return Ok(outcome(None));
        };
        if let Some(rival) = spelling.rival().filter(|rival| with(*rival).is_some_and(|other| other != met)) {
            let [one, other] = [spelling, rival].map(|it| it.order.as_str());
            let message =
                format!("the dates are ambiguous: write {name}:{one} or {name}:{other} instead of {name}");
            return Err(
                ErrorKind::Invalid.error(message, "the letters give the order of day, month and year")
            );
        }
        Ok(met)
    }

    /// Only a field's name tells Unix times, or a spreadsheet's serial days, from amounts.
    fn compares_a_date_with_a_year(&self) -> bool {
        let name = self.name.to_lowercase();
        let is_year = self.value.len() == 4 && self.value.parse::<u16>().is_ok();
        is_year && ["date", "datum", "created", "timestamp"].iter().any(|word| name.contains(word))
    }

    /// `>2023` begins after that year, and `<=2023` includes all of it.
    fn holds_for_span(&self, date: Span, bound: Span) -> bool {
        match self.sign {
            ">" => date.start >= bound.end,
            ">=" => date.start >= bound.start,
            "<" => date.end <= bound.start,
            "<=" => date.end <= bound.end,
            sign => (bound.start <= date.start && date.end <= bound.end) == (sign == "="),
        }
    }

    /// Ignores case. In a range of numbers, `c. 1790` counts as 1790, and a name is neither above nor below.
    fn holds(&self, value: &str) -> bool {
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

#[cfg(test)]
mod tests {
    use super::*;

    fn selected(condition: &str, values: &str) -> Result<String, String> {
        let texts: Vec<Fields> =
            values.split('|').map(|value| [("date".into(), value.into())].into()).collect();
        let texts: Vec<&Fields> = texts.iter().collect();
        let met = Condition::read(condition).unwrap().test(&texts, &texts).map_err(|error| error.message)?;
        Ok(met.into_iter().map(|is_met| if is_met { 'x' } else { '-' }).collect())
    }

    #[test]
    fn a_bar_separates_values_unless_a_text_has_it_in_its_own() {
        assert_eq!(selected("date=1|2.0", "1|2|3|12").unwrap(), "xx--");
        assert_eq!(selected("date!=Ash | birch", "Ash|Birch|Cedar").unwrap(), "--x");
        assert_eq!(selected("date=2023|2024-02", "2023-05-01|2024-01-15|2024-02-15").unwrap(), "x-x");

        let texts: Vec<Fields> = ["a|b", "a"].map(|value| [("tags".into(), value.into())].into()).into();
        let texts: Vec<&Fields> = texts.iter().collect();
        assert_eq!(Condition::read("tags=A|b").unwrap().test(&texts, &texts).unwrap(), [true, false]);
        assert!(
            !Condition::read("tags=a|b")
                .unwrap()
                .guesses_alternatives(RoomFields { texts: &texts, rows: None })
        );
        assert!(
            Condition::read("tags=a|c")
                .unwrap()
                .guesses_alternatives(RoomFields { texts: &texts, rows: None })
        );
        assert!(
            !Condition::read("tags=a|c")
                .unwrap()
                .guesses_alternatives(RoomFields { texts: &texts[1..], rows: None })
        );
    }

    #[test]
    fn fractions_and_zones_count_if_the_bound_has_them() {
        let values = "2024-03-01T09:00:00.100Z|2024-03-01T09:00:00.900Z|2024-03-01T09:00:00+02:00|2024-03-01T09:00:00Z";
        for (condition, expected) in [
            ("date=2024-03-01T09:00:00.100Z", "x---"),
            ("date>2024-03-01T09:00:00.1Z", "-x--"),
            ("date=2024-03-01T09:00:00Z", "---x"),
            ("date<2024-03-01T08:00:00+0000", "--x-"),
            ("date=2024-03-01T09:00:00", "xxxx"),
            ("date=2024-03-01", "xxxx"),
        ] {
            assert_eq!(selected(condition, values).unwrap(), expected, "{condition}");
        }
    }

    #[test]
    fn a_date_is_an_interval() {
        for values in
            ["2023-12-30|2024-01-02 18:00|2024-02-01|none", "30.12.2023|2.1.2024 6:00 pm|01.02.2024|none"]
        {
            for (condition, expected) in [
                ("date>2023", "-xx-"),
                ("date<=2024", "xxx-"),
                ("date<=2024-01-02", "xx--"),
                ("date=Jan 2024", "-x--"),
                ("date!=2024-Q1", "x--x"),
                ("date>=15.01.2024", "--x-"),
                ("date=none", "---x"),
            ] {
                assert_eq!(selected(condition, values).unwrap(), expected, "{condition} among {values}");
            }
        }
    }

    #[test]
    fn serial_numbers_in_a_field_called_date_are_dates() {
        for values in ["1697535000|1717535000", "45216|45400", "202310|202404"] {
            assert_eq!(selected("date>2023", values).unwrap(), "-x", "{values}");
            assert_eq!(selected("date>2023-10-31", values).unwrap(), "-x", "{values}");
        }
        assert_eq!(selected("date=>2023", "2023-01-01|2024-01-01").unwrap(), "--");
    }

    #[test]
    fn a_selection_never_rests_on_a_guess() {
        let values = "01/02/2024|03/01/2024";
        assert!(selected("date>=2024-02", values).unwrap_err().contains("date:mdy or date:dmy"));
        assert!(selected("date>=01/02/2024", "2024-01-15").unwrap_err().contains("ambiguous"));
        assert!(selected("date>soon", values).unwrap_err().contains("not a date"));
        assert_eq!(selected("date:dmy>=2024-02", values).unwrap(), "x-");
        assert_eq!(selected("date>2023", values).unwrap(), "xx");
    }
}
