//! Compares the values of a field with one bound. As in SQL, the result is true, false or unknown.

use super::RoomFields;
use super::span::Span;
use crate::fields::scale::{
    Scale, ambiguous_dates, compare_codes, doubtful_mark, doubtful_year, merged, spelling_of,
};
use crate::fields::{FieldName, ValueKey, normalised_value};
use crate::{Error, ErrorKind};
use search::collation::compare_names;
use std::cmp::Ordering;
use texts::dates::{DateOrder, DateTally, Spelling};
use texts::{Date, Quantity, TypeTally, is_code};

/// A smaller number in a field of dates is no year. It may be the day of a date that was not read.
const YEAR_MIN: f64 = 100.0;
/// A user who gives such a bound may take `1.125` for a number of this size.
const THOUSAND: f64 = 1000.0;

/// A value of a field, or the lack of one, with the number of texts that it stands for.
pub(super) type Value<'a> = (Option<&'a str>, usize);

/// `None` is unknown.
pub(super) type Truth = Option<bool>;

/// The three relations, of which each operator is one or its opposite.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Relation {
    /// `=`. It is never unknown, so `!=` is its complement.
    Equal,
    /// `<`
    Below,
    /// `<=`
    AtMost,
}

impl Relation {
    fn holds(self, order: Ordering) -> bool {
        match self {
            Relation::Equal => order.is_eq(),
            Relation::Below => order.is_lt(),
            Relation::AtMost => order.is_le(),
        }
    }

    /// Whether `18-24` is below 20 is unknown.
    fn holds_for_quantity(self, Quantity { low, high, .. }: Quantity, bound: f64) -> Truth {
        let [of_low, of_high] = [low, high].map(|end| end.partial_cmp(&bound).map(|order| self.holds(order)));
        of_low.filter(|_| of_low == of_high)
    }

    /// `<=2023` includes all of that year. Whether `2023` is before June 2023 is unknown.
    fn holds_for_span(self, date: Span, bound: Span) -> Truth {
        let limit = match self {
            Relation::Equal => return Some(bound.start <= date.start && date.end <= bound.end),
            Relation::Below => bound.start,
            Relation::AtMost => bound.end,
        };
        let is_across = date.start < limit && limit < date.end;
        (!is_across).then_some(date.end <= limit)
    }
}

pub(super) struct Comparison<'a> {
    field: FieldName<'a>,
    relation: Relation,
    values: &'a [Value<'a>],
    all: RoomFields<'a>,
    tally: TypeTally,
    scale: Scale,
    /// What it has guessed or merged.
    pub warnings: Vec<String>,
}

impl<'a> Comparison<'a> {
    pub fn new(
        field: FieldName<'a>,
        relation: Relation,
        values: &'a [Value<'a>],
        all: RoomFields<'a>,
    ) -> Self {
        let tally = TypeTally::of(&mut given(values));
        let (scale, guess) = Scale::decide(field, &tally, &|| all.tally(field.name));
        Comparison { field, relation, values, all, tally, scale, warnings: Vec::from_iter(guess) }
    }

    /// Fails if the result depends on a guess about dates.
    pub fn with(&mut self, bound: &str) -> Result<Vec<Truth>, Error> {
        if let Some(spelling) = self.spelling_for(bound)
            && let Some(truths) = self.with_date(bound, spelling)?
        {
            return Ok(truths);
        }
        Ok(if self.relation == Relation::Equal { self.equal_to(bound) } else { self.in_order_with(bound) })
    }

    fn each(&self, mut test: impl FnMut(&str) -> Truth) -> Vec<Truth> {
        let without_value = (self.relation == Relation::Equal).then_some(false);
        self.values.iter().map(|(value, _)| value.map_or(without_value, &mut test)).collect()
    }

    fn equal_to(&mut self, bound: &str) -> Vec<Truth> {
        let scale = if matches!(self.scale, Scale::Dates(_)) { Scale::default() } else { self.scale };
        let wanted = scale.key(bound);

        // A user who writes 7 for 007 is not surprised, but one who writes 2.10 may not mean 2.1.
        let may_be_version = |value: &str| {
            is_code(value) && value.contains('.') && !value.trim_end_matches('0').ends_with('.')
        };
        let mut first = Some(bound.to_owned()).filter(|bound| may_be_version(bound));
        let mut other = None;
        let truths = self.each(|value| {
            let is_equal = scale.key(value) == wanted;
            if is_equal {
                let value = normalised_value(value);
                if *first.get_or_insert_with(|| value.clone()) != value {
                    other.get_or_insert(value);
                }
            }
            Some(is_equal)
        });

        self.warnings
            .extend(first.zip(other).map(|(one, other)| merged(self.field.name, scale, &one, &other)));
        truths
    }

    /// In a range of numbers, `c. 1790` counts as 1790, and a name is neither above nor below.
    fn in_order_with(&mut self, bound: &str) -> Vec<Truth> {
        let relation = self.relation;
        if self.scale == Scale::Codes && is_code(bound) {
            return self.each(|value| Some(relation.holds(compare_codes(value, bound)?)));
        }

        let has_unread_dates = self.tally.has_unread_dates();
        let least = if has_unread_dates && is_year(bound) { YEAR_MIN } else { f64::MIN };
        if let Some(truths) = self.by_numbers(self.scale, bound, least) {
            self.warnings.extend(self.doubt_about_versions(bound, &truths));
            self.warnings.extend(self.doubt_about_mark(bound, &truths, least));
            return truths;
        }

        if has_unread_dates || self.tally.are_numbers() || !matches!(self.scale, Scale::Plain(_)) {
            let name = self.field.name;
            self.warnings.push(format!(
                "“{bound}” is not a date or a number, so {name} is compared with it alphabetically"
            ));
        }
        let bound = bound.to_lowercase();
        self.each(|value| {
            let text = normalised_value(value).to_lowercase();
            Some(relation.holds(compare_names(&text, &bound).then_with(|| text.cmp(&bound))))
        })
    }

    /// The warning if the numbers may be versions, for which the result would be another.
    fn doubt_about_versions(&self, bound: &str, truths: &[Truth]) -> Option<String> {
        let FieldName { name, stated, .. } = self.field;
        if stated.is_some() || !is_code(bound) || !bound.contains('.') || !self.tally.may_be_versions() {
            return None;
        }

        // `0,5`, `1.2K` and the `1.200` that stands for 1200 are no versions.
        let is_decimal =
            |value: &str| value.parse().is_ok_and(|number: f64| self.scale.bound(value) == Some(number));
        let as_codes = self.each(|value| {
            Some(self.relation.holds(compare_codes(value, bound).filter(|_| is_decimal(value))?))
        });
        let differs = truths
            .iter()
            .zip(as_codes)
            .any(|(own, other)| own.zip(other).is_some_and(|(own, other)| own != other));
        let warning = format!(
            "the values of {name} are compared as decimal numbers. For versions, write {name}:code instead of {name}"
        );
        differs.then_some(warning)
    }

    /// The warning if the decimal mark is a guess, and the other one gives another result.
    fn doubt_about_mark(&self, bound: &str, truths: &[Truth], least: f64) -> Option<String> {
        let Scale::Plain(notation) = self.scale else { return None };
        let rival = notation.rival(notation.bound(bound)?.abs() >= THOUSAND)?;
        let differs = self.by_numbers(Scale::Plain(rival), bound, least)? != truths;
        differs.then(|| doubtful_mark(self.field.name, rival))
    }

    /// `None` if the bound is no number on this scale.
    fn by_numbers(&self, scale: Scale, bound: &str, least: f64) -> Option<Vec<Truth>> {
        let bound = scale.bound(bound)?;
        Some(self.each(|value| self.compare_number(scale.quantity(value), bound, least)))
    }

    fn compare_number(&self, value: Option<Quantity>, bound: f64, least: f64) -> Truth {
        self.relation.holds_for_quantity(value.filter(|value| value.position() >= least)?, bound)
    }

    /// `None` unless the field or the bound calls for a comparison of dates.
    fn spelling_for(&self, bound: &str) -> Option<Spelling> {
        let FieldName { name, order, period, stated } = self.field;
        let own = &self.tally.dates;
        let of_bound = DateTally::of(&mut [bound].into_iter());
        if stated.is_some() || of_bound.has_versions() && order.is_none() && period.is_none() {
            return None;
        }

        let names_a_date =
            self.relation != Relation::Equal && of_bound.are_dates() && bound.parse::<f64>().is_err();
        let names_their_year = own.may_be_dates() && is_year(bound) && suggests_dates(name);
        let spelling = match self.scale {
            Scale::Dates(spelling) => spelling,
            Scale::Plain(_) if names_a_date || names_their_year => spelling_of(own, &|| self.all.tally(name)),
            // Microseconds have as many digits as ids.
            Scale::Codes if names_a_date && own.may_be_dates() || names_their_year => own.spelling(),
            Scale::Plain(_) | Scale::Codes | Scale::Calendar(_) => return None,
        };

        // The bound is spelt like the field, unless the field says nothing about the order, as ISO dates do.
        let has_order =
            |(value, _): (&str, usize)| DateOrder::DayFirst.read(value) != DateOrder::MonthFirst.read(value);
        let says_nothing = order.is_none()
            && spelling == spelling.ordered_like(DateTally::default().spelling())
            && !given(self.values).any(has_order);
        Some(if says_nothing { spelling.ordered_like(of_bound.spelling()) } else { spelling })
    }

    /// `None` if the bound is a word or a number that is no date.
    fn with_date(&mut self, bound: &str, spelling: Spelling) -> Result<Option<Vec<Truth>>, Error> {
        let Some((truths, doubt)) = self.in_time(bound, spelling) else {
            if self.relation == Relation::Equal || bound.parse::<f64>().is_ok() {
                return Ok(None);
            }
            let message = format!("\"{bound:.40}\" is not a date");
            return Err(ErrorKind::Invalid.error(message, "write 2024, 2024-03 or 2024-03-15"));
        };

        let differs =
            |rival: &Spelling| self.in_time(bound, *rival).is_some_and(|(other, _)| other != truths);
        if let Some(rival) = spelling.rival().filter(differs) {
            return Err(ambiguous_dates(self.field.name, spelling, rival));
        }
        self.warnings.extend(doubt);
        Ok(Some(truths))
    }

    /// Also returns the warning about the first doubtful year.
    fn in_time(&self, written: &str, spelling: Spelling) -> Option<(Vec<Truth>, Option<String>)> {
        let period = self.field.period;
        let bound = match Date::nearest(written) {
            Some(_) if self.relation == Relation::Equal => return None,
            Some(point) => point,
            None => {
                // Words such as `at noon` would move the end of a range.
                let is_clear = |date: &Date| !date.begins_name && !date.words.contains(char::is_numeric);
                let date = Date::read(written, spelling)
                    .filter(|date| self.relation == Relation::Equal || is_clear(date))?;
                period.map_or(date.clone(), |period| {
                    period.around(date.interval).unwrap_or(date.interval).into()
                })
            }
        };

        let mut doubt = None;
        let truths = self.each(|value| {
            let Some(date) = Date::read(value, spelling) else { return self.compare_unread(value, written) };
            if doubt.is_none() {
                doubt = doubtful_year(self.field, value, &date);
            }

            // `2023-10-17 Minutes` is neither `2023-10-17 Agenda` nor that day itself.
            let is_named = !bound.words.is_empty()
                || date.begins_name && date.interval == bound.interval && period.is_none();
            if self.relation == Relation::Equal && is_named && date.words != bound.words {
                return Some(false);
            }
            let [date, bound] = Span::as_exact_as_bound(&date, &bound);
            self.relation.holds_for_span(date, bound)
        });
        Some((truths, doubt))
    }

    /// Among dates, `c. 1790` can still be compared with a year.
    fn compare_unread(&self, value: &str, bound: &str) -> Truth {
        match self.relation {
            Relation::Equal => Some(ValueKey::of(value) == ValueKey::of(bound)),
            Relation::Below | Relation::AtMost => {
                self.compare_number(Scale::default().quantity(value), bound.parse().ok()?, YEAR_MIN)
            }
        }
    }
}

fn given<'a>(values: &'a [Value<'a>]) -> impl Iterator<Item = (&'a str, usize)> {
    values.iter().filter_map(|(value, times)| Some(((*value)?, *times)))
}

fn is_year(bound: &str) -> bool {
    bound.len() == 4 && bound.parse::<u16>().is_ok()
}

/// Only a field's name tells Unix times, or a spreadsheet's serial days, from amounts.
fn suggests_dates(name: &str) -> bool {
    let name = name.to_lowercase();
    ["date", "datum", "created", "timestamp"].iter().any(|word| name.contains(word))
}
