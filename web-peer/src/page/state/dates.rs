//! The periods by which a field of dates can select and group texts.

use super::fields::{VALUES_MAX, Value};
use std::collections::BTreeMap;
use texts::dates::{DateOrder, Interval, Period, Spelling};

/// A trend begins with the shortest period that has no more steps.
const STEPS_MAX: i64 = 100;

/// With more steps than this, each also needs that many texts on average, or single texts would make the peaks.
const STEPS_FEW: i64 = 24;
const TEXTS_PER_STEP: i64 = 5;

/// The years or months that a filter offers.
const RECENT_MAX: usize = 8;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dates {
    spelling: Spelling,
    first: Interval,
    last: Interval,
}

impl Dates {
    pub fn of(values: &[Value], spelling: Spelling) -> Option<Dates> {
        let dates: Vec<Interval> = values.iter().filter_map(|value| spelling.read(&value.label)).collect();
        Some(Dates { spelling, first: *dates.iter().min()?, last: *dates.iter().max()? })
    }

    pub fn read(&self, value: &Value) -> Option<Interval> {
        self.read_text(&value.label)
    }

    pub fn read_text(&self, text: &str) -> Option<Interval> {
        self.spelling.read(text)
    }

    /// The first and the last date.
    pub fn extremes(&self) -> [String; 2] {
        let finest = Period::ALL.iter().map(|(_, period)| *period).find(|it| it.around(self.last).is_some());
        [self.first, self.last].map(|date| finest.unwrap_or(Period::Year).label(date))
    }

    /// The last years, or the last months if all dates are of one year.
    pub fn recent_periods(&self) -> Vec<String> {
        let is_one_year = Period::Year.label(self.first) == Period::Year.label(self.last);
        let period = if is_one_year { Period::Month } else { Period::Year };
        let all = std::iter::successors(period.around(self.last), |later| period.at(later.start - 1));
        let mut recent: Vec<_> = all.take_while(|it| it.end > self.first.start).take(RECENT_MAX).collect();
        recent.reverse();
        recent.into_iter().map(|date| period.label(date)).collect()
    }

    /// `:dmy` or the like, if the dates are ambiguous.
    pub fn option(&self) -> String {
        self.spelling.rival().map(|_| format!(":{}", self.spelling.order.as_str())).unwrap_or_default()
    }

    /// The names of the periods by which they can be grouped.
    pub fn period_names(&self) -> impl Iterator<Item = &'static str> {
        self.periods().map(|(name, _)| name)
    }

    /// Dates that name only a month have no days or weeks.
    fn periods(&self) -> impl Iterator<Item = (&'static str, Interval)> {
        Period::ALL.iter().filter_map(|(name, period)| Some((*name, period.around(self.last)?)))
    }

    /// The grouping for a trend of so many `texts`, which have these `values`.
    pub fn timeline(&self, field: &str, values: &mut dyn Iterator<Item = &Value>, texts: usize) -> String {
        let dates: Vec<Interval> = values.filter_map(|value| self.read(value)).collect();
        let length =
            dates.iter().min().zip(dates.iter().max()).map_or(0, |(first, last)| last.end - first.start);
        let steps = (texts as i64 / TEXTS_PER_STEP).clamp(STEPS_FEW, STEPS_MAX);
        let fits =
            |(name, one): &(&str, Interval)| *name != "week" && length <= steps * (one.end - one.start);
        format!("{field}:{}", self.periods().find(fits).map_or("year", |(name, _)| name))
    }

    /// The entries of a menu of axes: the field, and its other reading if the dates are ambiguous.
    pub fn readings(&self, field: &str) -> Vec<[String; 2]> {
        let other = self.spelling.rival().map(|Spelling { order, .. }| {
            [format!("{field}:{}:month", order.as_str()), format!("{field} ({})", reading(order))]
        });
        [[field.to_owned(), field.to_owned()]].into_iter().chain(other).collect()
    }

    /// Ambiguous dates can be grouped in both readings.
    pub fn groupings(&self, field: &str) -> Vec<[String; 2]> {
        let mut all: Vec<_> = self
            .periods()
            .map(|(period, _)| [format!("{field}:{period}"), format!("{period} ({field})")])
            .collect();
        if let Some(Spelling { order, .. }) = self.spelling.rival() {
            let entry = |period| {
                [
                    format!("{field}:{}:{period}", order.as_str()),
                    format!("{period} ({field}:{}, {})", order.as_str(), reading(order)),
                ]
            };
            all.extend(self.periods().map(|(period, _)| entry(period)));
        }
        all
    }

    /// The years, followed by the months unless there are too many.
    pub fn spans(&self, field: &str, values: &[Value]) -> Vec<Value> {
        // A condition must not rest on a guess, so it states the order, and so does its label.
        let order = self.spelling.rival().map(|_| self.spelling.order);
        let option = self.option();
        let remark = order.map(|order| format!(" ({})", reading(order))).unwrap_or_default();

        let mut spans = Vec::new();
        for period in [Period::Year, Period::Month] {
            let mut texts = BTreeMap::<String, Value>::new();
            for value in values {
                if let Some(date) = self.read(value).and_then(|date| period.around(date)) {
                    texts.entry(period.label(date)).or_default().add(value);
                }
            }
            if period == Period::Year || texts.len() <= VALUES_MAX {
                spans.extend(texts.into_iter().map(|(label, texts)| Value {
                    condition: Some(format!("{field}{option}={label}")),
                    label: label + &remark,
                    ..texts
                }));
            }
        }
        spans
    }
}

fn reading(order: DateOrder) -> &'static str {
    match order {
        DateOrder::DayFirst => "day first",
        DateOrder::MonthFirst => "month first",
        _ => "year first",
    }
}
