//! Numbers as a spreadsheet shows them: dates are stored as numbers of days, and only their format tells.

use super::WHAT;
use crate::package::Package;
use crate::refusal::Refusal;
use crate::xml::{self, XmlEvent};
use std::collections::BTreeMap;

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
    formats: Vec<Format>,
    /// Days to add to a serial date: 1462 in the 1904 date system, 0 in the 1900 system.
    days_before: f64,
}

impl Formats {
    pub fn read(package: &mut Package) -> Result<Formats, Refusal> {
        let mut formats = Formats::default();
        if let Some(source) = package.open("xl/workbook.xml")? {
            xml::for_each(WHAT, source, |event| {
                if let XmlEvent::Begin(element) = event
                    && element.attribute("date1904").is_some_and(|is| matches!(&*is, "1" | "true"))
                {
                    formats.days_before = 1462.0;
                }
                Ok(true)
            })?;
        }
        let Some(source) = package.open("xl/styles.xml")? else { return Ok(formats) };
        let mut own: BTreeMap<u32, Format> = BTreeMap::new();
        xml::for_each(WHAT, source, |event| {
            let XmlEvent::Begin(element) = event else { return Ok(true) };
            let number =
                || element.attribute("numFmtId").and_then(|number| number.parse().ok()).unwrap_or_default();
            match element.name() {
                "numFmt" => {
                    let code = element.attribute("formatCode").unwrap_or_default();
                    own.insert(number(), by_code(&code.replace("&quot;", "\"")));
                }
                "xf" => formats.formats.push(own.get(&number()).copied().unwrap_or(by_number(number()))),
                // These contain formats too, but cells do not refer to them.
                "cellStyleXfs" | "dxfs" => return Ok(false),
                _ => {}
            }
            Ok(true)
        })?;
        Ok(formats)
    }

    /// Formats a numeric cell's value, given the cell's style index.
    pub fn shown(&self, stored: &str, format: usize) -> String {
        let format = self.formats.get(format).copied().unwrap_or_default();
        match stored.trim().parse::<f64>() {
            Ok(days) if format != Format::Number && (0.0..DAYS_MAX).contains(&days) => {
                moment(days, self.days_before, format)
            }
            // Round to 15 significant digits as Excel does: 0.1 + 0.2 is stored as 0.30000000000000004.
            Ok(number) if stored.contains(['.', 'e', 'E']) => {
                let number = format!("{number:.14e}").parse().unwrap_or(number);
                let is_short = number == 0.0 || (1e-5..1e15).contains(&number.abs());
                if is_short { number.to_string() } else { format!("{number:E}") }
            }
            _ => stored.to_owned(),
        }
    }
}

/// The first serial date after the year 9999.
const DAYS_MAX: f64 = 2_958_466.0;

/// Classifies a built-in format. IDs 27 to 36 and 50 to 58 are East Asian dates.
fn by_number(number: u32) -> Format {
    match number {
        46 => Format::Duration,
        14..=22 | 27..=36 | 45 | 47 | 50..=58 => Format::Date,
        _ => Format::Number,
    }
}

/// Classifies a custom format code, such as `[$-407]d. mmm yyyy;@` or `0.00 "days"`.
fn by_code(code: &str) -> Format {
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

fn moment(days: f64, days_before: f64, format: Format) -> String {
    let seconds = (days * 86_400.0).round() as u64;
    let (mut day, mut hour) = (seconds / 86_400, seconds / 3600);
    let has_date = format == Format::Date && day > 0;
    if has_date {
        day += days_before as u64;
        hour %= 24;
    }
    let time = match (seconds % 3600 / 60, seconds % 60) {
        (0, 0) if has_date && hour == 0 => return date(day),
        (minute, 0) => format!("{hour:02}:{minute:02}"),
        (minute, second) => format!("{hour:02}:{minute:02}:{second:02}"),
    };
    if has_date { format!("{} {time}", date(day)) } else { time }
}

/// Formats a serial date. Day 1 is 1900-01-01, and 1900 is a leap year: Excel keeps that bug from Lotus 1-2-3.
fn date(day: u64) -> String {
    let (mut year, mut day) = (1900, day.saturating_sub(1));
    let is_leap = |year: u64| {
        year.is_multiple_of(4) && (!year.is_multiple_of(100) || year.is_multiple_of(400) || year == 1900)
    };
    while day >= 365 + u64::from(is_leap(year)) {
        day -= 365 + u64::from(is_leap(year));
        year += 1;
    }
    let mut month = 1;
    for length in [31, 28 + u64::from(is_leap(year)), 31, 30, 31, 30, 31, 31, 30, 31, 30] {
        if day < length {
            break;
        }
        day -= length;
        month += 1;
    }
    format!("{year}-{month:02}-{:02}", day + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_shown_as_their_cells_have_them() {
        let formats =
            Formats { formats: vec![Format::Number, Format::Date, Format::Duration], days_before: 0.0 };
        for (stored, format, expected) in [
            ("12", 0, "12"),
            ("1.0", 0, "1"),
            ("0.30000000000000004", 0, "0.3"),
            ("1.5E+20", 0, "1.5E20"),
            ("59", 1, "1900-02-28"),
            ("61", 1, "1900-03-01"),
            ("44197", 1, "2021-01-01"),
            ("45351.5", 1, "2024-02-29 12:00"),
            ("2958465", 1, "9999-12-31"),
            ("0.42372685185185183", 1, "10:10:10"),
            ("1.5", 2, "36:00"),
            ("-1", 1, "-1"),
            ("#N/A", 1, "#N/A"),
        ] {
            assert_eq!(formats.shown(stored, format), expected, "{stored}");
        }
        let formats = Formats { days_before: 1462.0, ..formats };
        assert_eq!(formats.shown("42735", 1), "2021-01-01");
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
            assert_eq!(by_code(code), expected, "{code}");
        }
    }
}
