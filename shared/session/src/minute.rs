//! UTC times with minute precision, for the expiry of invitations.
//!
//! Only two conversions are needed, between day numbers and dates. A calendar crate such as jiff would save about 30 lines,
//! but every cold build would have to compile it both natively and for Wasm.

use base::time::{Duration, Time};
use serde::{Deserialize, Serialize};
use std::fmt;

const MINUTE: Duration = Duration::from_secs(60);
const MINUTES_PER_DAY: u32 = 24 * 60;

/// Minutes since the Unix epoch. The text form is URL-safe: `20270131T1800Z`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Minute(u32);

impl Minute {
    /// The last minute of the year 9999.
    pub const LAST: Minute = Minute(2_932_897 * MINUTES_PER_DAY - 1);

    /// Rounds up to a whole minute.
    pub fn from_time(time: Time) -> Option<Minute> {
        let minutes = time.as_micros().div_ceil(MINUTE.as_micros() as u64);
        u32::try_from(minutes).ok().map(Minute).filter(|minute| *minute <= Minute::LAST)
    }

    pub fn time(self) -> Time {
        Time::ZERO + MINUTE * self.0
    }

    /// Returns `None` for an invalid date or time.
    pub fn new(year: u32, month: u32, day: u32, hour: u32, minute: u32) -> Option<Minute> {
        let is_possible =
            (1970..=9999).contains(&year) && (1..=12).contains(&month) && (1..=31).contains(&day);
        if !is_possible || hour >= 24 || minute >= 60 {
            return None;
        }
        let found = Minute(days_until(year, month, day) * MINUTES_PER_DAY + hour * 60 + minute);
        (found.date() == (year, month, day)).then_some(found)
    }

    /// Accepts only the canonical form, as written by `Display`.
    pub fn from_text(text: &str) -> Option<Minute> {
        let digits = |from: usize, to: usize| text.get(from..to)?.parse().ok();
        let found =
            Minute::new(digits(0, 4)?, digits(4, 6)?, digits(6, 8)?, digits(9, 11)?, digits(11, 13)?)?;
        (found.to_string() == text).then_some(found)
    }

    /// Formats as `2027-01-31 18:00 UTC`.
    pub fn in_words(self) -> String {
        let ((year, month, day), minutes) = (self.date(), self.0 % MINUTES_PER_DAY);
        format!("{year}-{month:02}-{day:02} {:02}:{:02} UTC", minutes / 60, minutes % 60)
    }

    /// Year, month and day. Years are taken to begin in March, so that a leap day is the last of its year.
    fn date(self) -> (u32, u32, u32) {
        let days = self.0 / MINUTES_PER_DAY + DAYS_TO_1970;
        let (era, day_of_era) = (days / DAYS_PER_ERA, days % DAYS_PER_ERA);
        let leap_days = day_of_era / 1_460 + day_of_era / (DAYS_PER_ERA - 1);
        let year_of_era = (day_of_era + day_of_era / 36_524 - leap_days) / 365;
        let day_of_year = day_of_era - days_of_years(year_of_era);
        let month = (5 * day_of_year + 2) / 153;
        let day = day_of_year - days_of_months(month) + 1;
        let (years, month) = if month < 10 { (0, month + 3) } else { (1, month - 9) };
        (era * 400 + year_of_era + years, month, day)
    }
}

/// Days from 1 March of the year 0 to the Unix epoch.
const DAYS_TO_1970: u32 = 719_468;

/// After 400 years the calendar repeats itself.
const DAYS_PER_ERA: u32 = 146_097;

fn days_of_years(years: u32) -> u32 {
    years * 365 + years / 4 - years / 100
}

/// Returns the number of days in the first `months` months, starting with March.
fn days_of_months(months: u32) -> u32 {
    (153 * months + 2) / 5
}

/// Returns the days since the Unix epoch.
fn days_until(year: u32, month: u32, day: u32) -> u32 {
    let (year, month) = if month > 2 { (year, month - 3) } else { (year - 1, month + 9) };
    let days = year / 400 * DAYS_PER_ERA + days_of_years(year % 400) + days_of_months(month);
    days + day - 1 - DAYS_TO_1970
}

impl fmt::Display for Minute {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ((year, month, day), minutes) = (self.date(), self.0 % MINUTES_PER_DAY);
        write!(f, "{year:04}{month:02}{day:02}T{:02}{:02}Z", minutes / 60, minutes % 60)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn minutes_are_those_of_the_calendar() {
        // date -u -d '2027-01-31 18:00' +%s
        for (text, seconds) in [
            ("19700101T0000Z", 0),
            ("20000229T2359Z", 951_868_740),
            ("20270131T1800Z", 1_801_418_400),
            ("21000301T0000Z", 4_107_542_400),
            ("99991231T2359Z", 253_402_300_740),
        ] {
            let minute = Minute::from_text(text).expect(text);
            assert_eq!(
                (minute.time(), minute.to_string().as_str()),
                (Time::from_millis(seconds * 1000), text)
            );
        }
        assert_eq!(Minute::from_text("99991231T2359Z"), Some(Minute::LAST));
        assert_eq!(Minute::from_text("20270131T1800Z").unwrap().in_words(), "2027-01-31 18:00 UTC");
    }

    #[test]
    fn every_day_of_eight_centuries_reads_back() {
        let mut before = None;
        for day in 0..293_000 {
            let minute = Minute(day * MINUTES_PER_DAY + day % MINUTES_PER_DAY);
            let text = minute.to_string();
            assert_eq!(Minute::from_text(&text), Some(minute), "{text}");
            assert!(before < Some(text.clone()), "{text}");
            before = Some(text);
        }
    }

    #[test]
    fn impossible_dates_are_rejected() {
        for text in [
            "",
            "20270229T0000Z",
            "21000229T0000Z",
            "20271301T0000Z",
            "20270100T0000Z",
            "20270101T2400Z",
            "20270101T0060Z",
            "20270101T0000",
            "2027+101T0000Z",
            "20270101t0000Z",
            "00000101T0000Z",
            "19691231T2359Z",
            "2027010\u{e9}T000Z",
        ] {
            assert_eq!(Minute::from_text(text), None, "{text}");
        }
        assert_eq!(Minute::new(u32::MAX, u32::MAX, u32::MAX, u32::MAX, u32::MAX), None);
    }

    #[test]
    fn an_end_is_never_earlier_than_it_was_asked_for() {
        let time = Time::from_millis(60_001);
        assert_eq!(Minute::from_time(time), Some(Minute(2)));
        assert_eq!(Minute::from_time(Time::from_millis(60_000)), Some(Minute(1)));
        assert_eq!(Minute::from_time(Time::from_micros(u64::MAX)), None);
    }
}
