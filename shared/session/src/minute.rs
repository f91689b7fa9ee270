//! UTC times with minute precision, for the expiry of invitations.

use base::time::{Duration, Time};
use serde::{Deserialize, Serialize};
use std::fmt;
use time::{Date, UtcDateTime};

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

    /// Accepts only the canonical form, as written by `Display`.
    pub fn from_text(text: &str) -> Option<Minute> {
        let two_digits = |at: usize| text.get(at..at + 2)?.parse::<u8>().ok();
        let year = text.get(..4)?.parse().ok()?;
        let date = Date::from_calendar_date(year, two_digits(4)?.try_into().ok()?, two_digits(6)?).ok()?;
        let time = date.with_hms(two_digits(9)?, two_digits(11)?, 0).ok()?.as_utc();

        let found = Minute(u32::try_from(time.unix_timestamp() / 60).ok()?);
        (found.to_string() == text).then_some(found)
    }

    /// Formats as `2027-01-31 18:00 UTC`.
    pub fn in_words(self) -> String {
        let (year, month, day, hour, minute) = self.parts();
        format!("{year}-{month:02}-{day:02} {hour:02}:{minute:02} UTC")
    }

    /// The year, month, day, hour and minute.
    fn parts(self) -> (i32, u8, u8, u8, u8) {
        // A peer can send a minute after the end of the calendar.
        let time = UtcDateTime::from_unix_timestamp(i64::from(self.0) * 60).unwrap_or(UtcDateTime::MAX);
        (time.year(), time.month().into(), time.day(), time.hour(), time.minute())
    }
}

impl fmt::Display for Minute {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (year, month, day, hour, minute) = self.parts();
        write!(f, "{year:04}{month:02}{day:02}T{hour:02}{minute:02}Z")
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
        assert_eq!(Minute(u32::MAX).in_words(), "9999-12-31 23:59 UTC");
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
    }

    #[test]
    fn an_end_is_never_earlier_than_it_was_asked_for() {
        let time = Time::from_millis(60_001);
        assert_eq!(Minute::from_time(time), Some(Minute(2)));
        assert_eq!(Minute::from_time(Time::from_millis(60_000)), Some(Minute(1)));
        assert_eq!(Minute::from_time(Time::from_micros(u64::MAX)), None);
    }
}
