//! Splits a date into its numbers, the name of its month and its time, whatever stands between them.

use super::{DateOrder, Interval};
use std::ops::RangeInclusive;
use time::{Date, Duration, Month, Weekday};

/// JavaScript writes the name of the time zone in full.
const BYTES_MAX: usize = 80;

/// In English, German, French, Spanish, Italian, Portuguese, Dutch, Russian, Polish and Turkish. Three letters are enough.
const MONTHS: [&str; 12] = [
    "january jänner janvier enero gennaio janeiro januari января январь stycznia ocak",
    "february février fevrier febrero febbraio fevereiro februari февраля февраль lutego şubat",
    "march märz mrz mars marzo março maart mrt марта marca mart",
    "aprile avril abril апреля апрель kwietnia nisan",
    "mayo maio maggio mei мая май maja mayıs",
    "june junio juin giugno junho июня июнь czerwca haziran",
    "july julio juillet luglio julho июля июль lipca temmuz",
    "augustus août aout agosto августа sierpnia ağustos",
    "september septembre septiembre settembre setembro сентября сентябрь września eylül",
    "october oktober octobre octubre ottobre outubro октября октябрь października ekim",
    "november novembre noviembre novembro ноября ноябрь listopada kasım",
    "december dezember décembre decembre diciembre dicembre dezembro декабря декабрь grudnia aralık",
];

/// Words that say nothing about the date. They can be shortened too.
const FILLERS: &str = "monday tuesday wednesday thursday friday saturday sunday montag dienstag mittwoch donnerstag freitag samstag \
    sonntag lundi mardi mercredi jeudi vendredi samedi dimanche lunes martes miércoles jueves viernes sábado domingo \
    the st nd rd of at um à er de le года 年 月 日 년 월 일";

/// Eight digits in other years are more likely an id.
const COMPACT_YEARS: RangeInclusive<i64> = 1500..=2100;
/// Spreadsheets count the days since 30 December 1899. These are the years 1927 to 2119.
const SERIAL_DAYS: RangeInclusive<i64> = 10_000..=80_000;
/// As in POSIX, `68` is 2068 and `69` is 1969.
const FIRST_SHORT_YEAR: i64 = 1969;

#[derive(Clone, Copy)]
struct Number {
    value: i64,
    digits: usize,
}

impl Number {
    fn year(self) -> Option<i32> {
        match self.digits {
            2 => Some((FIRST_SHORT_YEAR + (self.value - FIRST_SHORT_YEAR).rem_euclid(100)) as i32),
            4 => Some(self.value as i32),
            _ => None,
        }
    }

    fn small(self) -> Option<u8> {
        (self.digits <= 2).then_some(self.value as u8)
    }
}

/// What a word says about the numbers.
#[derive(Clone, Copy, Default)]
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
    /// From midnight.
    time: Option<Interval>,
    pub has_dots: bool,
    /// Whether there is nothing but letters, digits and spaces.
    is_spaced: bool,
}

fn take_number(rest: &mut &str) -> Option<Number> {
    let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
    let value = rest[..digits].parse().ok()?;
    *rest = &rest[digits..];
    Some(Number { value, digits })
}

/// Judges what follows a number.
fn is_time(rest: &str) -> bool {
    rest.starts_with(':') || ["am", "pm"].contains(&rest.trim())
}

/// Takes what follows the hour, up to and including an offset such as `+02:00`.
fn take_time(hour: Number, rest: &mut &str) -> Option<Interval> {
    let mut length = 3600;
    let mut within_hour = 0;
    while length > 1
        && let Some(after) = rest.strip_prefix(':')
    {
        *rest = after;
        length /= 60;
        within_hour += length * i64::from(take_number(rest)?.small().filter(|value| *value < 60)?);
    }
    *rest = rest.trim_start_matches(|sign: char| sign == '.' || sign.is_ascii_digit()).trim_start();

    let mut hour = i64::from(hour.small().filter(|hour| *hour < 24)?);
    for (name, first_hour) in [("am", 0), ("a.m", 0), ("pm", 12), ("p.m", 12)] {
        if rest.starts_with(name) {
            hour = hour % 12 + first_hour;
        }
    }
    if let Some(offset) =
        rest.trim_start_matches(|it: char| it.is_alphabetic() || it == ' ').strip_prefix(['+', '-'])
    {
        *rest = offset.trim_start_matches(|sign: char| sign == ':' || sign.is_ascii_digit());
    }
    let start = hour * 3600 + within_hour;
    Some(Interval { start, end: start + length })
}

fn day(year: Option<i32>, month: Option<u8>, day: Option<u8>) -> Option<Interval> {
    let date = Date::from_calendar_date(year?, Month::try_from(month?).ok()?, day?).ok()?;
    Some(Interval::of_days(date, 1))
}

impl Written {
    pub fn of(value: &str) -> Option<Written> {
        // Amazon writes `Reviewed in Canada on October 17, 2023`.
        let value =
            value.strip_prefix("Reviewed in ").and_then(|it| it.split_once(" on ")).map_or(value, |it| it.1);
        if value.len() > BYTES_MAX
            || value.starts_with(['-', '<', '>'])
            || !value.bytes().any(|byte| byte.is_ascii_digit())
        {
            return None;
        }

        let lower = value.to_lowercase();
        let mut rest = lower.as_str();
        let is_spaced = value.chars().all(|sign| sign.is_alphanumeric() || sign == ' ');
        let mut written = Written { is_spaced, ..Written::default() };
        while let Some(start) = rest.find(char::is_alphanumeric) {
            written.has_dots |= rest[..start].contains('.') && written.time.is_none();
            rest = &rest[start..];
            match take_number(&mut rest) {
                Some(hour) if is_time(rest) && hour.digits <= 2 => {
                    written.time = Some(take_time(hour, &mut rest)?)
                }
                Some(number) => written.numbers.push(number),
                None => {
                    let after = rest.trim_start_matches(char::is_alphabetic);
                    written.add_word(&rest[..rest.len() - after.len()])?;
                    rest = after;
                }
            }
        }

        // `1200,10` and `1200.10` are prices.
        let is_decimal = value.contains(['.', ','])
            && matches!((written.unit, &written.numbers[..]), (Unit::Unnamed, [whole, _]) if whole.digits != 2 && !written.is_serial());
        (!is_decimal).then_some(written)
    }

    fn add_word(&mut self, word: &str) -> Option<()> {
        let is_in = |names: &str| names.split(' ').any(|name| name.starts_with(word));
        let month = MONTHS.iter().position(|names| word.chars().count() >= 3 && is_in(names));
        match (word, month) {
            ("", _) => return None,
            ("q", _) => self.unit = Unit::Quarter,
            ("w", _) => self.unit = Unit::Week,
            (_, Some(month)) => self.unit = Unit::Month(month as u8 + 1),
            // After a time, it is the name of a zone.
            _ if self.time.is_some() || is_in(FILLERS) => {}
            _ => return None,
        }
        Some(())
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
        Some(
            self.time
                .map_or(date, |time| Interval { start: date.start + time.start, end: date.start + time.end }),
        )
    }

    fn date(&self, order: DateOrder) -> Option<Interval> {
        let first = *self.numbers.first()?;
        let last = *self.numbers.last()?;
        let is_year_first = first.digits == 4 || order == DateOrder::YearFirst && last.digits != 4;
        let (year, other) = if is_year_first { (first, last) } else { (last, first) };

        match (self.unit, &self.numbers[..]) {
            (Unit::Unnamed, [Number { digits: 4, .. }]) => Interval::of_months(year.year()?, 1, 12),
            (Unit::Unnamed, [Number { digits: 8, value }]) if COMPACT_YEARS.contains(&(value / 10_000)) => {
                day(Some((value / 10_000) as i32), Some((value / 100 % 100) as u8), Some((value % 100) as u8))
            }
            (Unit::Unnamed, [_, _]) if year.digits == 4 => {
                Interval::of_months(year.year()?, other.small()?, 1)
            }
            (Unit::Unnamed, [_, middle, _]) if is_year_first || order == DateOrder::DayFirst => {
                day(year.year(), middle.small(), other.small())
            }
            (Unit::Unnamed, [_, middle, _]) if order == DateOrder::MonthFirst => {
                day(year.year(), other.small(), middle.small())
            }
            // `October 17` is a day without its year.
            (Unit::Month(_), [only]) if self.is_spaced && only.value <= 31 => None,
            // Excel writes May 2020 as `May-20` or `20-May`.
            (Unit::Month(month), [_]) => Interval::of_months(year.year()?, month, 1),
            (Unit::Month(month), [_, _]) => day(year.year(), Some(month), other.small()),
            (Unit::Quarter, [_, _]) if year.digits == 4 && (1..=4).contains(&other.value) => {
                Interval::of_months(year.year()?, other.small()? * 3 - 2, 3)
            }
            (Unit::Week, [_, _]) if year.digits == 4 => Some(Interval::of_days(
                Date::from_iso_week_date(year.year()?, other.small()?, Weekday::Monday).ok()?,
                7,
            )),
            _ => None,
        }
    }
}
