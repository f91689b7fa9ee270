//! Dates as tables spell them. All values of a field together decide whether the day or the month comes first, the
//! century of short years, and the unit of Unix times.
//!
//! A time zone is ignored: a review that was written on a Monday counts for that Monday.

mod century;
mod clock;
pub(crate) mod exact;
mod parse;
#[cfg(test)]
mod tests;
mod unix;
pub(super) mod words;

use century::{Century, ShortYears};
use time::{Date, Duration, Month};
use unix::TimeUnit;

/// Among this many dates, one value like `2.0.1` is a mistake. Among fewer, it shows that `1.2.10` is a version too.
const VERSION_RATIO: usize = 20;

/// Days that are taken for years spread over up to three decades. A reading that needs this much less time is the likelier one.
const DENSITY_RATIO: i64 = 4;

const DAY_SECONDS: i64 = 24 * 60 * 60;

/// The time that a date stands for: `2023` is a whole year. Its ends are in seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Interval {
    /// Its first second.
    pub start: i64,
    /// The first second after it.
    pub end: i64,
}

impl Interval {
    fn of_days(first: Date, days: i64) -> Interval {
        let start = i64::from(first.to_julian_day()) * DAY_SECONDS;
        Interval { start, end: start + days * DAY_SECONDS }
    }

    fn of_months(year: i32, first: u8, months: u8) -> Option<Interval> {
        let first = Month::try_from(first).ok()?;
        let days = (0..months).map(|later| i64::from(first.nth_next(later).length(year))).sum();
        Some(Interval::of_days(Date::from_calendar_date(year, first, 1).ok()?, days))
    }

    /// Whether the other lies wholly in it.
    pub fn contains(self, other: Interval) -> bool {
        self.start <= other.start && other.end <= self.end
    }

    fn is_within_a_year(self) -> bool {
        self.end - self.start < 365 * DAY_SECONDS
    }
}

fn day_of(second: i64) -> Option<Date> {
    Date::from_julian_day(i32::try_from(second / DAY_SECONDS).ok()?).ok()
}

/// A unit of the calendar.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Period {
    /// Named like `2024-03-15`.
    Day,
    /// From Monday to Sunday, and numbered as in ISO 8601: `2024-W11`.
    Week,
    /// `2024-03`
    Month,
    /// `2024-Q1`
    Quarter,
    /// `2024`
    Year,
}

impl Period {
    /// Each with its name, the shortest first.
    pub const ALL: &[(&str, Period)] = &[
        ("day", Period::Day),
        ("week", Period::Week),
        ("month", Period::Month),
        ("quarter", Period::Quarter),
        ("year", Period::Year),
    ];

    /// The period that has this second.
    pub fn at(self, second: i64) -> Option<Interval> {
        let day = day_of(second)?;
        let month = u8::from(day.month());
        match self {
            Period::Day => Some(Interval::of_days(day, 1)),
            Period::Week => {
                let since_monday = Duration::days(day.weekday().number_days_from_monday().into());
                Some(Interval::of_days(day.checked_sub(since_monday)?, 7))
            }
            Period::Month => Interval::of_months(day.year(), month, 1),
            Period::Quarter => Interval::of_months(day.year(), month - (month - 1) % 3, 3),
            Period::Year => Interval::of_months(day.year(), 1, 12),
        }
    }

    /// The period that has the whole date. A year is in no month.
    pub fn around(self, date: Interval) -> Option<Interval> {
        self.at(date.start).filter(|period| period.contains(date))
    }

    /// The name of the period in which a date begins. It can be read as a date again.
    pub fn label(self, date: Interval) -> String {
        let Some(day) = day_of(date.start) else { return String::new() };
        let year = day.year();
        let month = u8::from(day.month());
        match self {
            Period::Day => format!("{year:04}-{month:02}-{:02}", day.day()),
            Period::Week => {
                let (year, week, _) = day.to_iso_week_date();
                format!("{year:04}-W{week:02}")
            }
            Period::Month => format!("{year:04}-{month:02}"),
            Period::Quarter => format!("{year:04}-Q{}", month.div_ceil(3)),
            Period::Year => format!("{year:04}"),
        }
    }
}

/// How to read `03/04/05`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DateOrder {
    /// 3 April 2005
    DayFirst,
    /// 4 March 2005
    MonthFirst,
    /// 5 April 2003
    YearFirst,
}

impl DateOrder {
    /// Each with its name.
    pub const ALL: &[(&str, DateOrder)] =
        &[("dmy", DateOrder::DayFirst), ("mdy", DateOrder::MonthFirst), ("ymd", DateOrder::YearFirst)];

    /// Such as `dmy`.
    pub fn as_str(self) -> &'static str {
        DateOrder::ALL[self as usize].0
    }

    /// Returns `None` if the value is no date in this order.
    pub fn read(self, value: &str) -> Option<Interval> {
        parse::Written::of(value)?.interval(self, Century::LAST)
    }

    fn swapped(self) -> DateOrder {
        if self == DateOrder::DayFirst { DateOrder::MonthFirst } else { DateOrder::DayFirst }
    }
}

/// How the dates of a field are read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Spelling {
    /// The likeliest order.
    pub order: DateOrder,
    rival: Option<DateOrder>,
    century: Century,
    /// The unit of most values, if they are Unix times.
    unit: Option<TimeUnit>,
}

impl Spelling {
    /// A value that fits only the other order of day and month is read in that.
    pub fn read(self, value: &str) -> Option<Interval> {
        self.interval(&parse::Written::of(value)?)
    }

    fn interval(self, written: &parse::Written) -> Option<Interval> {
        let in_order = |order| written.interval(order, self.century);
        let unix_time = self.unit.and_then(|unit| written.unix_time(unit));
        unix_time.or_else(|| in_order(self.order)).or_else(|| in_order(self.order.swapped()))
    }

    /// The same with an order that the user has stated.
    pub fn in_order(self, order: DateOrder) -> Spelling {
        let has_same_years = (order == DateOrder::YearFirst) == (self.order == DateOrder::YearFirst);
        Spelling {
            order,
            rival: None,
            century: if has_same_years { self.century } else { Century::LAST },
            ..self
        }
    }

    /// The same with the order, and the doubt about it, of another.
    pub fn ordered_like(self, other: Spelling) -> Spelling {
        Spelling { order: other.order, rival: other.rival, ..self }
    }

    /// Another spelling that the values allow, and that gives some of them another date.
    pub fn rival(self) -> Option<Spelling> {
        self.rival.map(|order| self.in_order(order))
    }
}

/// Collects what the values of a field say about its dates.
#[derive(Clone, Debug, Default)]
pub struct DateTally {
    values: usize,
    /// Those that are more than a year or a plain number.
    dates: usize,
    /// Those that look like dates, but cannot be read.
    lookalikes: usize,
    /// Plain numbers that can be read as dates.
    serials: usize,
    /// The Unix times, by [`TimeUnit::ALL`].
    units: [usize; 4],
    /// These show that `1.2.10` is no date either.
    versions: usize,
    /// By [`DateOrder`].
    readings: [Reading; 3],
    /// Whether swapping day and month gives a value another date.
    depends_on_order: bool,
    has_dots: bool,
}

#[derive(Clone, Copy, Debug, Default)]
struct Reading {
    /// The values that are dates only in other orders.
    misfits: usize,
    /// From the first date to the last.
    span: Option<Interval>,
    short_years: ShortYears,
}

impl Reading {
    fn seconds(self) -> i64 {
        self.span.map_or(0, |span| span.end - span.start)
    }
}

impl DateTally {
    /// Takes all values of a field.
    pub fn of(values: &mut dyn Iterator<Item = &str>) -> DateTally {
        let mut tally = DateTally::default();
        for value in values {
            tally.add(value);
        }
        tally
    }

    /// Takes one more value.
    pub fn add(&mut self, value: &str) {
        self.add_times(value, 1);
    }

    pub(crate) fn add_times(&mut self, value: &str, times: usize) {
        let written = parse::Written::of(value);
        // The other values decide whether `2011-12` is a month.
        if written.as_ref().is_some_and(parse::Written::is_pair_of_years) {
            return;
        }

        // Words for a missing date, such as `unknown`, may be the majority.
        self.values += times
            * usize::from(value.bytes().any(|byte| byte.is_ascii_digit()) || value.len() > "unknown".len());
        let Some(written) = written else {
            self.lookalikes += times * usize::from(parse::resembles_date(value));
            return;
        };
        self.versions += times * usize::from(written.is_version());
        let dates: [_; 3] =
            std::array::from_fn(|order| written.interval(DateOrder::ALL[order].1, Century::LAST));
        let Some(any) = dates.iter().flatten().next() else {
            self.lookalikes += times * usize::from(written.has_month() || parse::resembles_date(value));
            return;
        };

        self.dates += times * usize::from(any.is_within_a_year() && !written.is_serial());
        self.serials += times * usize::from(written.is_serial());
        if let Some(unit) = written.time_unit().and_then(|own| TimeUnit::ALL.iter().position(|it| *it == own))
        {
            self.units[unit] += times;
        }
        self.has_dots |= written.has_dots;
        if let [Some(day_first), Some(month_first), _] = dates {
            self.depends_on_order |= day_first != month_first;
        }
        for (reading, date) in self.readings.iter_mut().zip(dates) {
            let Some(date) = date else {
                reading.misfits += times;
                continue;
            };
            if written.has_short_year()
                && let Some(day) = day_of(date.start)
            {
                reading.short_years.add(day.year());
            }
            let span = reading.span.unwrap_or(date);
            reading.span = Some(Interval { start: span.start.min(date.start), end: span.end.max(date.end) });
        }
    }

    /// Whether most values are dates. Years and Unix times are numbers, although they can be read as dates.
    pub fn are_dates(&self) -> bool {
        2 * self.dates > self.values && VERSION_RATIO * self.versions < self.dates
    }

    pub(crate) fn has_unread_dates(&self) -> bool {
        !self.are_dates() && 2 * (self.dates + self.lookalikes) > self.values && self.lookalikes > 0
    }

    /// Whether a value is like `2.0.1`.
    pub fn has_versions(&self) -> bool {
        self.versions > 0
    }

    /// Whether most values are plain numbers that can be read as dates, such as Unix times.
    pub fn may_be_dates(&self) -> bool {
        2 * self.serials > self.values
    }

    /// Whether further values may change the century of these dates, or give them a unit of Unix time.
    pub fn is_open(&self) -> bool {
        let has_short_years = self.readings.iter().any(|reading| !reading.short_years.is_empty());
        has_short_years || self.dates == 0 && self.units == [0; 4]
    }

    /// The spelling that fits most values.
    pub fn spelling(&self) -> Spelling {
        let (order, rival) = self.orders();
        let are_unix_times = 2 * self.units.iter().sum::<usize>() > self.serials + self.dates;
        let commonest = TimeUnit::ALL.into_iter().zip(self.units).max_by_key(|(_, times)| *times);
        let unit = commonest.map(|(unit, _)| unit).filter(|_| are_unix_times);
        Spelling { order, rival, century: self.readings[order as usize].short_years.century(), unit }
    }

    /// The order that fits most values, and another one that is possible. If both fit, dots mean that the day comes first.
    fn orders(&self) -> (DateOrder, Option<DateOrder>) {
        let of = |order: DateOrder| self.readings[order as usize];
        let usual = if self.has_dots { DateOrder::DayFirst } else { DateOrder::MonthFirst };
        let order = if of(usual.swapped()).misfits < of(usual).misfits { usual.swapped() } else { usual };

        // Nearly any `17/10/23` could begin with its year, but days that are taken for years spread over decades.
        let year_first = of(DateOrder::YearFirst);
        if year_first.misfits < of(order).misfits {
            return (DateOrder::YearFirst, None);
        }
        let is_denser = year_first.misfits == of(order).misfits
            && DENSITY_RATIO * year_first.seconds() < of(order).seconds();
        if is_denser && !self.has_dots {
            return (DateOrder::YearFirst, Some(order));
        }

        // Either both orders fit all values, or neither does, as in a mixture of two tables.
        let is_open = of(order.swapped()).misfits == 0 || of(order).misfits > 0;
        (order, (is_open && self.depends_on_order).then_some(order.swapped()))
    }
}
