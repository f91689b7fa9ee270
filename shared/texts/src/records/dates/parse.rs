//! Splits a date into its numbers, the name of its month and its time, whatever stands between them.

use super::century::Century;
use super::clock::{Clock, Number};
use super::exact::{self, Doubt};
use super::unix::{RECENT_DIGITS_MIN, TimeUnit, Timestamp};
use super::{DateOrder, Interval, words};
use std::ops::RangeInclusive;
use time::{Date, Duration, Month, Weekday};

/// JavaScript writes the name of the time zone in full.
const BYTES_MAX: usize = 100;
/// Enough for a newspaper's edition. More words make a value a title that has a date.
const OTHER_WORDS_BYTES_MAX: usize = 40;
/// A weekday has two words in Portuguese, Danish and Hebrew.
const LEADING_WORDS_MAX: usize = 2;
/// Up to this length, a word after a date is taken for a short weekday or for "year".
const SHORT_WORD_LETTERS: usize = 3;

/// Eight digits in other years are more likely an id.
const COMPACT_YEARS: RangeInclusive<i64> = 1500..=2100;
/// Spreadsheets count the days since 30 December 1899. These are the years 1927 to 2119.
const SERIAL_DAYS: RangeInclusive<i64> = 10_000..=80_000;
/// The years 1857 to 2157 in Thailand's calendar.
const BUDDHIST_YEARS: RangeInclusive<i32> = 2400..=2700;

fn year_of(number: Number, century: Century) -> Option<i32> {
    match number.digits {
        2 => Some(century.year(number.value as i32)),
        4 => Some(number.value as i32),
        _ => None,
    }
}

/// What a word says about the numbers.
#[derive(Clone, Copy, Default, PartialEq)]
enum Unit {
    #[default]
    Unnamed,
    Month(u8),
    Quarter,
    Week,
}

#[derive(Default)]
pub struct Written {
    numbers: Vec<Number>,
    /// What it is as a Unix time, if it is a plain number.
    timestamp: Option<Timestamp>,
    unit: Unit,
    clock: Option<Clock>,
    /// Whether dots separate its numbers, as they do where the day comes first.
    pub has_dots: bool,
    /// Whether there is nothing but letters, digits and spaces.
    is_spaced: bool,
    /// Whether it has the shape of `2023-290`, which is a day in ISO 8601.
    is_ordinal: bool,
    /// Whether a number stands before the name of the month.
    is_number_first: bool,
    /// Those that were not understood, before or after a complete date.
    other_words: String,
    /// The number of those before it.
    leading_words: usize,
    /// Whether one of them is too long for a short weekday, and is no weekday that we know.
    has_name: bool,
}

fn day(year: Option<i32>, month: Option<u8>, day: Option<u8>) -> Option<Interval> {
    let date = Date::from_calendar_date(year?, Month::try_from(month?).ok()?, day?).ok()?;
    Some(Interval::of_days(date, 1))
}

/// Whether a value that cannot be read is like a date: it has a year, and a day or month.
pub fn resembles_date(value: &str) -> bool {
    let runs = value.split(|sign: char| !sign.is_numeric()).filter(|run| !run.is_empty());
    let has = |digits: RangeInclusive<usize>| runs.clone().any(|run| digits.contains(&run.chars().count()));
    value.len() <= BYTES_MAX
        && has(4..=4)
        && has(1..=2)
        && (runs.clone().count() > 2 || value.contains(char::is_alphabetic))
}

/// Spells out the basic format of ISO 8601, such as `20231017t093000z`.
fn with_separators(value: &str) -> Option<String> {
    let (day, time) = value.split_at_checked(8)?;
    let time = time.strip_prefix(['t', ' ', '_'])?;
    let digits = time.bytes().take_while(u8::is_ascii_digit).count();
    if !matches!(digits, 4 | 6) || !day.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let seconds = if digits == 6 { ":" } else { "" };
    Some(format!(
        "{}-{}-{}t{}:{}{seconds}{}",
        &day[..4],
        &day[4..6],
        &day[6..],
        &time[..2],
        &time[2..4],
        &time[4..]
    ))
}

/// Reads `202310170930` and `20231017093000`.
fn compact_time(Timestamp { value, digits }: Timestamp) -> Option<Interval> {
    let (value, length) = match digits {
        12 => (value * 100, 60),
        14 => (value, 1),
        _ => return None,
    };
    let [month, date, hour, minute, second] = [8, 6, 4, 2, 0].map(|power| value / 10i64.pow(power) % 100);
    let year = value / 10i64.pow(10);
    if !COMPACT_YEARS.contains(&year) || hour > 23 || minute > 59 || second > 59 {
        return None;
    }

    let midnight = day(Some(year as i32), Some(month as u8), Some(date as u8))?.start;
    let start = midnight + hour * 3600 + minute * 60 + second;
    Some(Interval { start, end: start + length })
}

impl Written {
    pub fn of(value: &str) -> Option<Written> {
        // Amazon writes `Reviewed in Canada on October 17, 2023`.
        let value =
            value.strip_prefix("Reviewed in ").and_then(|it| it.split_once(" on ")).map_or(value, |it| it.1);
        let timestamp = Timestamp::of(value);
        if timestamp.is_some_and(|it| it.value < 0 || it.digits >= RECENT_DIGITS_MIN) {
            return Some(Written { timestamp, ..Written::default() });
        }
        if value.len() > BYTES_MAX || value.starts_with(['-', '<', '>']) || !value.contains(char::is_numeric)
        {
            return None;
        }

        let mut lower = value.to_lowercase();
        if !lower.is_ascii() {
            lower = lower.chars().map(words::in_ascii_digits).collect();
        }
        let is_spaced = value.chars().all(|sign| sign.is_alphanumeric() || sign == ' ');
        let is_ordinal = value.len() == 8 && value.as_bytes()[4] == b'-';
        let mut written = Written { is_spaced, is_ordinal, timestamp, ..Written::default() };
        written.take_all(with_separators(&lower).as_ref().unwrap_or(&lower))?;

        // In French, Spanish and Italian, `mar` before three numbers is a Tuesday.
        let has_three_numbers = |word: &str| {
            word.split(|sign: char| !sign.is_ascii_digit()).filter(|it| !it.is_empty()).count() == 3
        };
        if written.unit == Unit::Month(3)
            && written.numbers.len() == 3
            && lower.split([' ', ',']).any(has_three_numbers)
        {
            written.unit = Unit::Unnamed;
        }
        // Korean's `23. 10. 17.` begins with the year.
        written.has_dots &= !matches!(
            lower.as_bytes(),
            [_, _, b'.', b' ', .., b' ', _, b'.'] | [_, _, b'.', b' ', .., b' ', _, _, b'.']
        );

        // `1200,10`, `1200.10` and `10.3456` are prices or measurements, but `10.2023` is a month.
        let is_decimal = match (written.unit, &written.numbers[..]) {
            (Unit::Unnamed, [whole, fraction]) if value.contains(['.', ',']) && !written.is_serial() => {
                whole.digits != 2 || value.contains(',') || !COMPACT_YEARS.contains(&fraction.value)
            }
            _ => false,
        };
        (!is_decimal && written.can_have_other_words()).then_some(written)
    }

    fn take_all(&mut self, value: &str) -> Option<()> {
        // Croatian puts a dot after the year, and after the day if there is one.
        let has_dot_after = |digits: usize| {
            value
                .split('.')
                .rev()
                .skip(1)
                .any(|part| part.bytes().rev().take_while(u8::is_ascii_digit).count() == digits)
        };
        let has_no_day = || value.bytes().filter(u8::is_ascii_digit).count() == 4;
        let is_croatian = || has_dot_after(4) && (has_dot_after(1) || has_dot_after(2) || has_no_day());

        let mut rest = value;
        let mut last_word = "";
        while let Some(start) = rest.find(char::is_alphanumeric) {
            let gap = &rest[..start];
            self.has_dots |= gap.contains('.') && self.clock.is_none() && !self.has_day();
            rest = &rest[start..];

            if let Some(number) = Number::take(&mut rest) {
                // The fourth number of `10.11.12.13.14` is no hour.
                let follows_date = self.has_day() && gap != ".";
                let is_iso_hour = follows_date && last_word == "t";
                if number.digits <= 2 && (is_iso_hour || Clock::continues(rest, follows_date)) {
                    let half = words::half_of_day(last_word).filter(|_| last_word != "am" || self.has_day());
                    self.clock = Some(Clock::take(number, half, follows_date, &mut rest)?);
                } else {
                    self.add_number(number, last_word)?;
                }
                last_word = "";
            } else {
                let after = rest.trim_start_matches(words::is_letter);
                last_word = rest.get(..rest.len() - after.len()).filter(|word| !word.is_empty())?;
                rest = after;
                self.add_word(last_word, last_word.len() > 2 && is_croatian())?;
            }
        }
        Some(())
    }

    /// Whether it has a year, a month and a day so far.
    fn has_day(&self) -> bool {
        matches!((self.unit, self.numbers.len()), (Unit::Unnamed, 3) | (Unit::Month(_), 2))
    }

    fn add_number(&mut self, number: Number, last_word: &str) -> Option<()> {
        if words::announces_month(last_word) {
            self.unit = Unit::Month(number.small().filter(|month| (1..=12).contains(month))?);
        } else if self.has_day() && !last_word.is_empty() && number.digits != 4 && self.has_full_year() {
            // `Edition 2` is no part of the date. A second year would make it a range.
            self.other_words += &format!("{} ", number.value);
        } else {
            self.numbers.push(number);
        }
        Some(())
    }

    fn add_word(&mut self, word: &str, is_croatian: bool) -> Option<()> {
        if !self.has_day() {
            let unit = match word {
                "q" => Some(Unit::Quarter),
                "w" => Some(Unit::Week),
                _ => words::month(word, is_croatian).map(Unit::Month),
            };
            if let Some(unit) = unit {
                self.unit = unit;
                self.is_number_first = !self.numbers.is_empty();
                return Some(());
            }
        }

        // After a time, it is the name of a zone.
        let is_understood = self.clock.is_some()
            || words::is_filler(word)
            || words::announces_month(word)
            || self.has_day() && words::half_of_day(word).is_some()
            || !self.numbers.is_empty() && words::is_joint(word);
        if is_understood {
            return Some(());
        }

        let is_leading = self.numbers.is_empty();
        if !is_leading && !self.has_day() || is_leading && words::is_qualifier(word) {
            return None;
        }
        self.leading_words += usize::from(is_leading);
        self.has_name |=
            !words::is_weekday(word) && (is_leading || word.chars().count() > SHORT_WORD_LETTERS);
        self.other_words.extend([word, " "]);
        Some(())
    }

    fn has_full_year(&self) -> bool {
        self.numbers.iter().any(|number| number.digits == 4)
    }

    pub fn has_short_year(&self) -> bool {
        !self.numbers.is_empty() && self.numbers.iter().all(|number| number.digits <= 2)
    }

    /// Unknown words are accepted only around what is surely a date: not in `1.2.10 beta` or `Invoice 12-03-2023`.
    fn can_have_other_words(&self) -> bool {
        if self.other_words.is_empty() {
            return true;
        }
        let may_lead =
            self.leading_words <= LEADING_WORDS_MAX && (self.unit != Unit::Unnamed || !self.has_name);
        self.has_day()
            && self.other_words.len() <= OTHER_WORDS_BYTES_MAX
            && (self.has_full_year() || self.clock.is_some())
            && (self.leading_words == 0 || may_lead)
    }

    /// `interval` is what it has been read as.
    pub fn into_date(self, interval: Interval, century: Century) -> exact::Date {
        let year = super::day_of(interval.start).map_or(0, Date::year);
        let doubt = match (self.unit, &self.numbers[..]) {
            (Unit::Month(_), [only]) if self.is_number_first && only.value <= 31 => Some(Doubt::MayBeDay),
            _ if BUDDHIST_YEARS.contains(&year) || self.has_short_year() && century.doubts(year) => {
                Some(Doubt::Century)
            }
            _ => None,
        };
        exact::Date {
            interval,
            nanos: self.clock.and_then(|clock| clock.nanos),
            offset: self.clock.and_then(|clock| clock.offset),
            begins_name: self.has_name && self.unit == Unit::Unnamed && self.clock.is_none(),
            words: self.other_words,
            doubt,
        }
    }

    /// Whether it names a month, as `October 17` does without being a date.
    pub fn has_month(&self) -> bool {
        matches!(self.unit, Unit::Month(_))
    }

    /// Whether it could be the days or seconds since an epoch, or a date such as `202310` or `2023-290`. These may as well be amounts or ids.
    pub fn is_serial(&self) -> bool {
        self.serial().is_some()
    }

    /// The unit that its digits show, if it is a Unix time.
    pub fn time_unit(&self) -> Option<TimeUnit> {
        self.timestamp.filter(|it| compact_time(*it).is_none())?.own_unit()
    }

    /// Reads a plain number in a column of Unix times. A bound such as `202310` or `20231017` keeps its meaning there.
    pub fn unix_time(&self, unit: TimeUnit) -> Option<Interval> {
        let timestamp = self.timestamp?;
        let is_compact = match timestamp.digits {
            6 | 8 => self.interval(DateOrder::YearFirst, Century::LAST).is_some(),
            12 if unit == TimeUnit::MILLISECONDS => false,
            _ => compact_time(timestamp).is_some(),
        };
        timestamp.second(timestamp.own_unit().unwrap_or(unit)).filter(|_| !is_compact)
    }

    fn serial(&self) -> Option<Interval> {
        if let Some(timestamp) = self.timestamp.filter(|it| it.digits >= RECENT_DIGITS_MIN) {
            return compact_time(timestamp).or_else(|| timestamp.second(timestamp.own_unit()?));
        }
        if self.is_ordinal
            && let (Unit::Unnamed, [year, Number { digits: 3, value }]) = (self.unit, &self.numbers[..])
        {
            return Some(Interval::of_days(
                Date::from_ordinal_date(year.value as i32, *value as u16).ok()?,
                1,
            ));
        }

        let (Unit::Unnamed, [Number { value, digits }] | [Number { value, digits: digits @ 5 }, _]) =
            (self.unit, &self.numbers[..])
        else {
            return None;
        };
        match digits {
            5 if SERIAL_DAYS.contains(value) => {
                let epoch = Date::from_calendar_date(1899, Month::December, 30).ok()?;
                Some(Interval::of_days(epoch.checked_add(Duration::days(*value))?, 1))
            }
            6 if COMPACT_YEARS.contains(&(value / 100)) => {
                Interval::of_months((value / 100) as i32, (value % 100) as u8, 1)
            }
            _ => None,
        }
    }

    /// Whether it is like `2.0.11` or `2.1.3`, which no date is.
    pub fn is_version(&self) -> bool {
        let (Unit::Unnamed, [first, middle, last]) = (self.unit, &self.numbers[..]) else { return false };
        self.has_dots && first.digits <= 2 && last.digits <= 2 && (middle.value == 0 || last.digits == 1)
    }

    /// Whether it could be a season or a school year, such as `2011-12`.
    pub fn is_pair_of_years(&self) -> bool {
        let (Unit::Unnamed, [Number { value: first, digits: 4 }, next]) = (self.unit, &self.numbers[..])
        else {
            return false;
        };
        next.digits == 2 && next.value == (first + 1) % 100
    }

    pub fn interval(&self, order: DateOrder, century: Century) -> Option<Interval> {
        if let Some(date) = self.serial() {
            return Some(date);
        }

        let date = self.date(order, century)?;
        let Some(Clock { seconds, .. }) = self.clock else { return Some(date) };
        Some(Interval { start: date.start + seconds.start, end: date.start + seconds.end })
    }

    fn date(&self, order: DateOrder, century: Century) -> Option<Interval> {
        let year_of = |number| year_of(number, century);
        let first = *self.numbers.first()?;
        let last = *self.numbers.last()?;
        let is_year_first = first.digits == 4 || order == DateOrder::YearFirst && last.digits != 4;
        let (year, other) = if is_year_first { (first, last) } else { (last, first) };

        match (self.unit, &self.numbers[..]) {
            (Unit::Unnamed, [Number { digits: 4, .. }]) => Interval::of_months(year_of(year)?, 1, 12),
            (Unit::Unnamed, [Number { digits: 8, value }]) if COMPACT_YEARS.contains(&(value / 10_000)) => {
                day(Some((value / 10_000) as i32), Some((value / 100 % 100) as u8), Some((value % 100) as u8))
            }
            (Unit::Unnamed, [_, _]) if year.digits == 4 => {
                Interval::of_months(year_of(year)?, other.small()?, 1)
            }
            // Databases and genealogists write zeros for what they do not know.
            (Unit::Unnamed, [Number { digits: 4, value: 1.. }, month, Number { digits: 2, value: 0 }]) => {
                match month.small()? {
                    0 => Interval::of_months(year_of(year)?, 1, 12),
                    month => Interval::of_months(year_of(year)?, month, 1),
                }
            }
            (Unit::Unnamed, [_, middle, _]) if is_year_first || order == DateOrder::DayFirst => {
                day(year_of(year), middle.small(), other.small())
            }
            (Unit::Unnamed, [_, middle, _]) if order == DateOrder::MonthFirst => {
                day(year_of(year), other.small(), middle.small())
            }
            // `October 17` is a day without its year.
            (Unit::Month(_), [only]) if self.is_spaced && only.value <= 31 => None,
            // Excel writes May 2020 as `May-20` or `20-May`.
            (Unit::Month(month), [_]) => Interval::of_months(year_of(year)?, month, 1),
            (Unit::Month(month), [_, _]) => day(year_of(year), Some(month), other.small()),
            (Unit::Quarter, [_, _]) if year.digits == 4 && (1..=4).contains(&other.value) => {
                Interval::of_months(year_of(year)?, other.small()? * 3 - 2, 3)
            }
            (Unit::Week, [Number { digits: 4, .. }, week, Number { digits: 1, value: day @ 1..=7 }]) => {
                let weekday = Weekday::Sunday.nth_next(*day as u8);
                Some(Interval::of_days(
                    Date::from_iso_week_date(year_of(year)?, week.small()?, weekday).ok()?,
                    1,
                ))
            }
            (Unit::Week, [_, _]) if year.digits == 4 => Some(Interval::of_days(
                Date::from_iso_week_date(year_of(year)?, other.small()?, Weekday::Monday).ok()?,
                7,
            )),
            _ => None,
        }
    }
}
