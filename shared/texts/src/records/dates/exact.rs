//! All that a date's spelling says, for comparing it with another.

use super::clock::Number;
use super::parse::Written;
use super::{DAY_SECONDS, Interval, Spelling};

/// A date with what an [`Interval`] leaves out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Date {
    /// In whole seconds, and without a zone.
    pub interval: Interval,
    /// The fraction of its second.
    pub nanos: Option<i64>,
    /// Seconds ahead of UTC.
    pub offset: Option<i64>,
    /// The words around it that were not understood, such as an edition.
    pub words: String,
    /// Whether it only begins a name, as in `2023-10-17 Minutes`.
    pub begins_name: bool,
    /// Why its year may be wrong.
    pub doubt: Option<Doubt>,
}

/// Why the year of a date may be wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// Excel writes both 14 November and November 2014 as `14-Nov`.
    MayBeDay,
    /// Two digits may mean the present as well as the last century, or four give a year of Thailand's calendar.
    Century,
}

impl From<Interval> for Date {
    fn from(interval: Interval) -> Date {
        Date { interval, nanos: None, offset: None, words: String::new(), begins_name: false, doubt: None }
    }
}

impl Date {
    /// Like [`Spelling::read`].
    pub fn read(value: &str, spelling: Spelling) -> Option<Date> {
        let written = Written::of(value)?;
        let interval = spelling.interval(&written)?;
        Some(written.into_date(interval, spelling.century))
    }

    /// Reads a bound in ISO 8601 that is no real time, such as `2023-06-31`, `0000-00-00` or `2023-06-01T24:00:00`.
    ///
    /// Scripts write these for the end or start of any month. The result has no length, and is where the bound sorts as a string.
    pub fn nearest(bound: &str) -> Option<Date> {
        let mut rest = bound;
        let year = Number::take(&mut rest).filter(|year| year.digits == 4)?.value as i32;
        let mut next = |signs: &[char]| {
            rest = rest.strip_prefix(signs)?;
            Number::take(&mut rest)?.small()
        };
        let at = |second: i64| Some(Interval { start: second, end: second }.into());

        let whole_year = Interval::of_months(year, 1, 12)?;
        let month = match next(&['-'])? {
            0 => return at(whole_year.start),
            13.. => return at(whole_year.end),
            month => Interval::of_months(year, month, 1)?,
        };

        let start = month.start + (i64::from(next(&['-'])?) - 1) * DAY_SECONDS;
        if !(month.start..month.end).contains(&start) {
            return at(start.clamp(month.start, month.end));
        }

        let mut period = Interval { start, end: start + DAY_SECONDS };
        for (signs, length) in [(&['T', ' '][..], 3600), (&[':'], 60), (&[':'], 1)] {
            let Some(number) = next(signs) else { break };
            let start = period.start + i64::from(number) * length;
            if start >= period.end {
                return at(period.end);
            }
            period = Interval { start, end: start + length };
        }
        // An hour without minutes is the only real time that is not read as a date.
        at(period.start).filter(|_| period.end - period.start == 3600 && rest.is_empty())
    }
}
