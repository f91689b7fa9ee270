//! The periods by which a field of dates can select and group texts.

use super::fields::{VALUES_MAX, Value};
use std::collections::{BTreeMap, BTreeSet};
use texts::dates::{DateOrder, DateTally, Interval, Period, Spelling};

/// A trend begins with the shortest period that has no more steps.
const STEPS_MAX: i64 = 100;

#[derive(Clone, Debug, PartialEq)]
pub struct Dates {
    spelling: Spelling,
    first: Interval,
    last: Interval,
}

impl Dates {
    pub fn of(values: &[Value]) -> Option<Dates> {
        let tally = DateTally::of(&mut values.iter().map(|value| value.label.as_str()));
        if !tally.are_dates() {
            return None;
        }
        let spelling = tally.spelling();
        let dates: Vec<Interval> = values.iter().filter_map(|value| spelling.read(&value.label)).collect();
        Some(Dates { spelling, first: *dates.iter().min()?, last: *dates.iter().max()? })
    }

    pub fn read(&self, value: &Value) -> Option<Interval> {
        self.spelling.read(&value.label)
    }

    /// Dates that name only a month have no days or weeks.
    fn periods(&self) -> impl Iterator<Item = (&'static str, Interval)> {
        Period::ALL.iter().filter_map(|(name, period)| Some((*name, period.around(self.last)?)))
    }

    /// The grouping for a trend.
    pub fn timeline(&self, field: &str) -> String {
        let fits = |(name, one): &(&str, Interval)| {
            *name != "week" && self.last.end - self.first.start <= STEPS_MAX * (one.end - one.start)
        };
        format!("{field}:{}", self.periods().find(fits).map_or("year", |(name, _)| name))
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
        let option = order.map(|order| format!(":{}", order.as_str())).unwrap_or_default();
        let remark = order.map(|order| format!(" ({})", reading(order))).unwrap_or_default();

        let mut spans = Vec::new();
        for period in [Period::Year, Period::Month] {
            let mut texts = BTreeMap::<String, BTreeSet<_>>::new();
            for value in values {
                if let Some(date) = self.read(value).and_then(|date| period.around(date)) {
                    texts.entry(period.label(date)).or_default().extend(&value.texts);
                }
            }
            if period == Period::Year || texts.len() <= VALUES_MAX {
                spans.extend(texts.into_iter().map(|(label, texts)| Value {
                    condition: Some(format!("{field}{option}={label}")),
                    label: label + &remark,
                    texts,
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
