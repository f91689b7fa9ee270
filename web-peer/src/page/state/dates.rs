//! The periods by which a field of dates can select and group texts.

use super::fields::{VALUES_MAX, Value};
use std::collections::BTreeMap;
use texts::dates::{DateOrder, Interval, Period, Spelling};

/// A trend begins with the shortest period that has no more steps.
const STEPS_MAX: i64 = 100;

/// With more steps than this, each also needs that many texts on average, or single texts would make the peaks.
const STEPS_FEW: i64 = 24;
const TEXTS_PER_STEP: i64 = 5;

/// With fewer texts in a step, each moves its share by more than five points.
const THIN_TEXTS_MAX: usize = 20;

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
        self.spelling.read(&value.label)
    }

    pub fn spelling(&self) -> Spelling {
        self.spelling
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

    /// The orders of day and month between which the user has to choose. There are none unless the dates are ambiguous.
    pub fn orders(&self) -> Vec<DateOrder> {
        self.spelling.rival().map(|rival| vec![self.spelling.order, rival.order]).unwrap_or_default()
    }

    /// Each way to read them. Ambiguous dates have none without an order.
    fn ways(&self) -> Vec<Option<DateOrder>> {
        let orders = self.orders();
        if orders.is_empty() { vec![None] } else { orders.into_iter().map(Some).collect() }
    }

    /// The names of the periods by which they can be grouped.
    pub fn period_names(&self) -> impl Iterator<Item = &'static str> {
        self.periods().map(|(name, _)| name)
    }

    /// Dates that name only a month have no days or weeks.
    fn periods(&self) -> impl Iterator<Item = (&'static str, Interval)> {
        Period::ALL.iter().filter_map(|(name, period)| Some((*name, period.around(self.last)?)))
    }

    /// The grouping for a trend of so many `texts`. Each of the `values` comes with the number of its texts.
    pub fn timeline(&self, field: &str, values: &[(&Value, usize)], texts: usize) -> String {
        let dated = values.iter().filter_map(|(value, texts)| Some((self.read(value)?, *texts)));
        let dated: Vec<(Interval, usize)> = dated.collect();
        let first = dated.iter().map(|(date, _)| date.start).min().unwrap_or(0);
        let last = dated.iter().map(|(date, _)| date.end).max().unwrap_or(0);
        let steps = (texts as i64 / TEXTS_PER_STEP).clamp(STEPS_FEW, STEPS_MAX);

        let mut is_thinned = false;
        for (name, period) in Period::ALL {
            let Some(one) = period.around(self.last) else { continue };
            // People know days and months better, so weeks only take the place of days that are too thin.
            if last - first > steps * (one.end - one.start) || *period == Period::Week && !is_thinned {
                continue;
            }
            is_thinned = is_mostly_thin(&dated, *period);
            if !is_thinned {
                return format!("{field}:{name}");
            }
        }
        format!("{field}:year")
    }

    /// The entries of a menu of axes: the field, and both readings if the dates are ambiguous.
    pub fn readings(&self, field: &str) -> Vec<[String; 2]> {
        let entry = |order| [monthly(field, order), format!("{field}{}", remark(Some(order)))];
        [[field.to_owned(), field.to_owned()]]
            .into_iter()
            .chain(self.orders().into_iter().map(entry))
            .collect()
    }

    /// Ambiguous dates can be grouped in both readings.
    pub fn groupings(&self, field: &str) -> Vec<[String; 2]> {
        let mut all = Vec::new();
        for order in self.ways() {
            let stated = with_order(field, order);
            let entry =
                |period| [format!("{stated}:{period}"), format!("{period} ({field}){}", remark(order))];
            all.extend(self.period_names().map(entry));
        }
        all
    }

    /// The years, followed by the months unless there are too many. Ambiguous dates have them in both readings.
    pub fn spans(&self, field: &str, values: &[Value]) -> Vec<Value> {
        let mut spans = Vec::new();
        for (order, period) in
            self.ways().into_iter().flat_map(|it| [(it, Period::Year), (it, Period::Month)])
        {
            let spelling = order.map_or(self.spelling, |order| self.spelling.in_order(order));
            let mut texts = BTreeMap::<String, Value>::new();
            for value in values {
                if let Some(date) = spelling.read(&value.label).and_then(|date| period.around(date)) {
                    texts.entry(period.label(date)).or_default().add(value);
                }
            }
            if period == Period::Year || texts.len() <= VALUES_MAX {
                spans.extend(texts.into_iter().map(|(label, texts)| Value {
                    condition: Some(questions::selection::comparison(&with_order(field, order), "=", &label)),
                    label: label + &remark(order),
                    ..texts
                }));
            }
        }
        spans
    }
}

/// A field's name as a condition writes it: `date:dmy`.
pub fn with_order(field: &str, order: Option<DateOrder>) -> String {
    order.map_or_else(|| field.to_owned(), |order| format!("{field}:{}", order.as_str()))
}

/// The axis with which a trend of ambiguous dates begins.
pub fn monthly(field: &str, order: DateOrder) -> String {
    with_order(field, Some(order)) + ":month"
}

/// What a label says about a chosen order.
pub fn remark(order: Option<DateOrder>) -> String {
    order.map(|order| format!(" ({})", reading(order))).unwrap_or_default()
}

/// Whether a few steps have most of the texts, and leave little for the many others. An export of the latest reviews is like that.
fn is_mostly_thin(dated: &[(Interval, usize)], period: Period) -> bool {
    let mut steps = BTreeMap::<i64, usize>::new();
    for (date, texts) in dated {
        if let Some(step) = period.around(*date) {
            *steps.entry(step.start).or_default() += texts;
        }
    }

    let mean = steps.values().sum::<usize>() / steps.len().max(1);
    let thin = steps.values().filter(|texts| **texts < THIN_TEXTS_MAX.min(mean / 2)).count();
    steps.len() as i64 > STEPS_FEW && 2 * thin > steps.len()
}

pub fn reading(order: DateOrder) -> &'static str {
    match order {
        DateOrder::DayFirst => "day first",
        DateOrder::MonthFirst => "month first",
        DateOrder::YearFirst => "year first",
    }
}

#[cfg(test)]
mod tests {
    use crate::page::state::fields::tests::fields_of_rows;

    #[wasm_bindgen_test::wasm_bindgen_test]
    fn a_trend_is_by_week_if_a_few_days_have_most_of_the_texts() {
        let days: Vec<String> =
            (0..56).map(|day| format!("2023-0{}-{:02}", 2 + day / 28, 1 + day % 28)).collect();
        let fields = fields_of_rows("date", &days.iter().map(String::as_str).collect::<Vec<_>>());
        let timeline = |texts_of_last_day: usize| {
            let mut values: Vec<_> = fields[0].every().iter().map(|day| (day, 7)).collect();
            values[55].1 = texts_of_last_day;
            fields[0].dates.as_ref().unwrap().timeline("date", &values, 55 * 7 + texts_of_last_day)
        };

        assert_eq!(timeline(7), "date:day");
        assert_eq!(timeline(3000), "date:week");
    }
}
