//! Splits a date into its numbers, the name of its month and its time, whatever stands between them.

use super::clock::{Clock, Number};
use super::exact::{self, Doubt};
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
/// As in POSIX, `68` is 2068 and `69` is 1969.
const FIRST_SHORT_YEAR: i64 = 1969;
/// Few texts are about these years, so two digits more likely mean the last century.
const FUTURE_YEARS: RangeInclusive<i32> = 2040..=2068;
/// The years 1857 to 2157 in Thailand's calendar.
const BUDDHIST_YEARS: RangeInclusive<i32> = 2400..=2700;

fn year_of(number: Number) -> Option<i32> {
    match number.digits {
        2 => Some((FIRST_SHORT_YEAR + (number.value - FIRST_SHORT_YEAR).rem_euclid(100)) as i32),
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
    unit: Unit,
    clock: Option<Clock>,
    /// Whether dots separate its numbers, as they do where the day comes first.
    pub has_dots: bool,
    /// Whether there is nothing but letters, digits and spaces.
    is_spaced: bool,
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

impl Written {
    pub fn of(value: &str) -> Option<Written> {
        // Amazon writes `Reviewed in Canada on October 17, 2023`.
        let value =
            value.strip_prefix("Reviewed in ").and_then(|it| it.split_once(" on ")).map_or(value, |it| it.1);
        if value.len() > BYTES_MAX || value.starts_with(['-', '<', '>']) || !value.contains(char::is_numeric)
        {
            return None;
        }

        let mut lower = value.to_lowercase();
        if !lower.is_ascii() {
            lower = lower.chars().map(words::in_ascii_digits).collect();
        }
        let is_spaced = value.chars().all(|sign| sign.is_alphanumeric() || sign == ' ');
        let mut written = Written { is_spaced, ..Written::default() };
        written.take_all(&lower)?;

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

        // `1200,10` and `1200.10` are prices.
        let is_decimal = value.contains(['.', ','])
            && matches!((written.unit, &written.numbers[..]), (Unit::Unnamed, [whole, _]) if whole.digits != 2 && !written.is_serial());
        (!is_decimal && written.can_have_other_words()).then_some(written)
    }

    fn take_all(&mut self, value: &str) -> Option<()> {
        // Croatian puts a dot after the day and after the year.
        let has_dot_after = |digits: usize| {
            value
                .split('.')
                .rev()
                .skip(1)
                .any(|part| part.bytes().rev().take_while(u8::is_ascii_digit).count() == digits)
        };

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
                self.add_word(
                    last_word,
                    last_word.len() > 2 && has_dot_after(4) && (has_dot_after(1) || has_dot_after(2)),
                )?;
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
    pub fn into_date(self, interval: Interval) -> exact::Date {
        let year = super::day_of(interval.start).map_or(0, Date::year);
        let has_short_year = !self.has_full_year() && self.numbers.iter().all(|number| number.digits <= 2);
        let doubt = match (self.unit, &self.numbers[..]) {
            (Unit::Month(_), [only]) if self.is_number_first && only.value <= 31 => Some(Doubt::MayBeDay),
            _ if BUDDHIST_YEARS.contains(&year) || has_short_year && FUTURE_YEARS.contains(&year) => {
                Some(Doubt::Future)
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

    /// Whether it could be the days or seconds since an epoch, or a month such as `202310`. These may as well be amounts or ids.
    pub fn is_serial(&self) -> bool {
        self.serial().is_some()
    }

    fn serial(&self) -> Option<Interval> {
        let (Unit::Unnamed, [Number { value, digits }] | [Number { value, digits: digits @ (5 | 10) }, _]) =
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
            10 | 13 => {
                let seconds = if *digits == 13 { value / 1000 } else { *value };
                let start = Interval::of_months(1970, 1, 1)?.start + seconds;
                Some(Interval { start, end: start + 1 })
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

    pub fn interval(&self, order: DateOrder) -> Option<Interval> {
        if let Some(date) = self.serial() {
            return Some(date);
        }

        let date = self.date(order)?;
        let Some(Clock { seconds, .. }) = self.clock else { return Some(date) };
        Some(Interval { start: date.start + seconds.start, end: date.start + seconds.end })
    }

    fn date(&self, order: DateOrder) -> Option<Interval> {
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
            (Unit::Week, [_, _]) if year.digits == 4 => Some(Interval::of_days(
                Date::from_iso_week_date(year_of(year)?, other.small()?, Weekday::Monday).ok()?,
                7,
            )),
            _ => None,
        }
    }
}
