//! Writes the numbers and dates of spreadsheets in one notation, regardless of the file's locale.

use std::collections::BTreeMap;
use time::Date;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Format {
    #[default]
    Number,
    Date,
    /// Elapsed time, which may exceed 24 hours.
    Duration,
}

/// Number formats by cell style index. Dates are stored as serial day numbers, so only the format identifies them.
#[derive(Default)]
pub struct Formats {
    /// The formats that the workbook defines, by ID.
    custom: BTreeMap<u32, Format>,
    formats: Vec<Format>,
    /// Days to add to a serial date: 1462 in the 1904 date system, 0 in the 1900 system.
    epoch_offset: f64,
}

impl Formats {
    pub fn use_1904_dates(&mut self) {
        self.epoch_offset = 1462.0;
    }

    pub fn define(&mut self, id: u32, code: &str) {
        self.custom.insert(id, custom_format(code));
    }

    /// Adds the next cell style, which has the number format `id`.
    pub fn add_style(&mut self, id: u32) {
        self.formats.push(self.custom.get(&id).copied().unwrap_or(builtin_format(id)));
    }

    /// Formats a numeric cell's value, given the cell's style index.
    pub fn display(&self, stored: &str, format: usize) -> String {
        let format = self.formats.get(format).copied().unwrap_or_default();
        match stored.trim().parse::<f64>() {
            Ok(days) if format != Format::Number && (0.0..DAYS_MAX).contains(&days) => {
                date_time(days, self.epoch_offset, format).unwrap_or_else(|| number(stored))
            }
            // Less than a day is a negative time, which the 1904 system allows.
            Ok(days) if format == Format::Date && (DAYS_MIN..=-1.0).contains(&days) => {
                early_date_time(days + self.epoch_offset).unwrap_or_else(|| number(stored))
            }
            _ => number(stored),
        }
    }
}

/// Rounds to 15 significant digits as Excel does: 0.1 + 0.2 is stored as 0.30000000000000004. Integers stay exact.
pub fn number(stored: &str) -> String {
    match stored.trim().parse::<f64>() {
        Ok(number) if !number.is_finite() => "#NUM!".to_owned(),
        Ok(number) if stored.contains(['.', 'e', 'E']) => {
            let number = format!("{number:.14e}").parse().unwrap_or(number);
            let is_short = number == 0.0 || (1e-5..1e15).contains(&number.abs());
            if is_short { number.to_string() } else { format!("{number:E}") }
        }
        _ => stored.to_owned(),
    }
}

pub fn boolean(is_true: bool) -> &'static str {
    if is_true { "TRUE" } else { "FALSE" }
}

/// Formats an ISO 8601 date, such as `2024-02-29T12:00:00`.
pub fn iso_date(stored: &str) -> String {
    let (date, time) = stored.split_once('T').unwrap_or((stored, ""));
    match time.get(..8).map_or(time, |time| time.strip_suffix(":00").unwrap_or(time)) {
        "" | "00:00" => date.to_owned(),
        time => format!("{date} {time}"),
    }
}

/// Formats an ISO 8601 duration, such as `PT36H00M00S`.
pub fn iso_duration(stored: &str) -> Option<String> {
    let (hours, rest) = stored.strip_prefix("PT")?.strip_suffix('S')?.split_once('H')?;
    let (minutes, seconds) = rest.split_once('M')?;
    let [hours, minutes, seconds] = [hours, minutes, seconds].map(|part| part.parse::<f64>().ok());
    date_time(hours? / 24.0 + minutes? / 1440.0 + seconds? / 86_400.0, 0.0, Format::Duration)
}

/// The serial date of the first day of the year 1.
const DAYS_MIN: f64 = -693_593.0;

/// The first serial date after the year 9999.
const DAYS_MAX: f64 = 2_958_466.0;

/// Classifies a built-in format. IDs 27 to 36 and 50 to 58 are East Asian dates.
fn builtin_format(number: u32) -> Format {
    match number {
        46 => Format::Duration,
        14..=22 | 27..=36 | 45 | 47 | 50..=58 => Format::Date,
        _ => Format::Number,
    }
}

/// Classifies a custom format code, such as `[$-407]d. mmm yyyy;@` or `0.00 "days"`.
fn custom_format(code: &str) -> Format {
    let mut letters = code.chars();
    while let Some(letter) = letters.next() {
        match letter.to_ascii_lowercase() {
            ';' => break,
            '"' => drop(letters.by_ref().find(|letter| *letter == '"')),
            '\\' | '_' | '*' => drop(letters.next()),
            '[' => {
                let inside: String = letters.by_ref().take_while(|letter| *letter != ']').collect();
                if inside.chars().all(|letter| matches!(letter, 'h' | 'H' | 'm' | 'M' | 's' | 'S')) {
                    return Format::Duration;
                }
            }
            'd' | 'm' | 'y' | 'h' | 's' => return Format::Date,
            _ => {}
        }
    }
    Format::Number
}

/// Returns `None` for a date after the year 9999.
fn date_time(days: f64, epoch_offset: f64, format: Format) -> Option<String> {
    let seconds = (days * 86_400.0).round() as u64;
    let (mut day, mut hour) = (seconds / 86_400, seconds / 3600);
    let has_date = format == Format::Date && day > 0;
    if has_date {
        day += epoch_offset as u64;
        hour %= 24;
    }
    let time = match (seconds % 3600 / 60, seconds % 60) {
        (0, 0) if has_date && hour == 0 => return date(day),
        (minute, 0) => format!("{hour:02}:{minute:02}"),
        (minute, second) => format!("{hour:02}:{minute:02}:{second:02}"),
    };
    Some(if has_date { format!("{} {time}", date(day)?) } else { time })
}

/// Formats a negative serial date. Excel has none, and the programs that write them count from 1899-12-30 without a false leap day.
fn early_date_time(days: f64) -> Option<String> {
    let seconds = (days * 86_400.0).round() as i64;
    let date = calendar_date(i32::try_from(seconds.div_euclid(86_400)).ok()? - 1)?;
    match seconds.rem_euclid(86_400) {
        0 => Some(date),
        time => Some(format!("{date} {}", date_time(time as f64 / 86_400.0, 0.0, Format::Date)?)),
    }
}

/// Formats a serial date. Day 1 is 1900-01-01, and 1900 is a leap year: Excel keeps that bug from Lotus 1-2-3.
fn date(day: u64) -> Option<String> {
    const FALSE_LEAP_DAY: u64 = 60;
    if day == FALSE_LEAP_DAY {
        return Some("1900-02-29".to_owned());
    }
    calendar_date(i32::try_from(day - u64::from(day > FALSE_LEAP_DAY)).ok()?)
}

/// Formats the date that is this many days after 1899-12-31.
fn calendar_date(days: i32) -> Option<String> {
    /// The Julian day of 1899-12-31.
    const DAY_ZERO: i32 = 2_415_020;
    let (year, month, day) = Date::from_julian_day(DAY_ZERO.checked_add(days)?).ok()?.to_calendar_date();
    Some(format!("{year:04}-{:02}-{day:02}", u8::from(month)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_shown_as_their_cells_have_them() {
        let formats =
            Formats { formats: vec![Format::Number, Format::Date, Format::Duration], ..Formats::default() };
        for (stored, format, expected) in [
            ("12", 0, "12"),
            ("1.0", 0, "1"),
            ("0.30000000000000004", 0, "0.3"),
            ("1.5E+20", 0, "1.5E20"),
            ("59", 1, "1900-02-28"),
            ("60", 1, "1900-02-29"),
            ("61", 1, "1900-03-01"),
            ("44197", 1, "2021-01-01"),
            ("45351.5", 1, "2024-02-29 12:00"),
            ("2958465", 1, "9999-12-31"),
            ("0.42372685185185183", 1, "10:10:10"),
            ("1.5", 2, "36:00"),
            ("NaN", 0, "#NUM!"),
            ("-1", 1, "1899-12-29"),
            ("-17606", 1, "1851-10-17"),
            ("-17605.75", 1, "1851-10-17 06:00"),
            ("-693593", 1, "0001-01-01"),
            ("-693594", 1, "-693594"),
            ("-2", 2, "-2"),
            ("#N/A", 1, "#N/A"),
        ] {
            assert_eq!(formats.display(stored, format), expected, "{stored}");
        }
        let formats = Formats { epoch_offset: 1462.0, ..formats };
        assert_eq!(formats.display("42735", 1), "2021-01-01");
        assert_eq!(formats.display("-1", 1), "1903-12-31");
        assert_eq!(formats.display("2958465", 1), "2958465");
    }

    #[test]
    fn a_format_is_a_date_by_its_letters() {
        for (code, expected) in [
            ("General", Format::Number),
            ("#,##0.00 \"days\"", Format::Number),
            ("[Red]0;[Blue]-0", Format::Number),
            ("[$-407]d\\. mmm yyyy;@", Format::Date),
            ("HH:MM", Format::Date),
            ("[h]:mm", Format::Duration),
        ] {
            assert_eq!(custom_format(code), expected, "{code}");
        }
    }
}
