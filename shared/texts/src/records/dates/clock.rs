//! The time of day in a date.

use super::Interval;
use super::words::{half_of_day, is_letter};

#[derive(Clone, Copy)]
pub struct Number {
    pub value: i64,
    pub digits: usize,
}

impl Number {
    pub fn take(rest: &mut &str) -> Option<Number> {
        let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
        let value = rest[..digits].parse().ok()?;
        *rest = &rest[digits..];
        Some(Number { value, digits })
    }

    pub fn small(self) -> Option<u8> {
        (self.digits <= 2).then_some(self.value as u8)
    }
}

#[derive(Clone, Copy)]
pub struct Clock {
    /// From midnight.
    pub seconds: Interval,
    pub nanos: Option<i64>,
    /// Seconds ahead of UTC.
    pub offset: Option<i64>,
}

/// The text after the sign that stands before minutes or seconds. `9.05` and `9 h 05` are times only after a date.
fn after_separator(rest: &str, follows_date: bool) -> Option<&str> {
    if let Some(after) = rest.strip_prefix(':') {
        return Some(after);
    }
    let unit = || rest.trim_start().strip_prefix('h').or(rest.trim_start().strip_prefix("min"));
    let after = rest.strip_prefix('.').or_else(|| unit().map(str::trim_start))?;
    (follows_date && after.bytes().take_while(u8::is_ascii_digit).count() == 2).then_some(after)
}

/// Reads `pm`, `p.m.` and `p. m.`, or a word such as `下午`.
fn half_at_start(rest: &str) -> Option<i64> {
    let mut words = rest.split(|sign| !is_letter(sign));
    let first = words.next().filter(|word| !word.is_empty())?;
    half_of_day(first).or_else(|| half_of_day(&[first, words.find(|word| !word.is_empty())?].concat()))
}

impl Clock {
    /// Judges what follows a number.
    pub fn continues(rest: &str, follows_date: bool) -> bool {
        after_separator(rest, follows_date).is_some() || ["am", "pm"].contains(&rest.trim())
    }

    /// Takes what follows the hour, up to and including an offset such as `+02:00`. `half` is what a word before the hour has said.
    pub fn take(hour: Number, half: Option<i64>, follows_date: bool, rest: &mut &str) -> Option<Clock> {
        let has_colons = rest.starts_with(':');
        let mut length = 3600;
        let mut within_hour = 0;
        while length > 1
            && let Some(after) = after_separator(rest, follows_date && !has_colons)
        {
            *rest = after;
            length /= 60;
            within_hour += length * i64::from(Number::take(rest)?.small().filter(|value| *value < 60)?);
        }

        let mut nanos = None;
        if let Some(fraction) = rest.strip_prefix('.').or(rest.strip_prefix(',').filter(|_| length == 1)) {
            *rest = fraction.trim_start_matches(|digit: char| digit.is_ascii_digit());
            let digits = &fraction[..fraction.len() - rest.len()];
            nanos = format!("{digits:0<9.9}").parse().ok().filter(|_| !digits.is_empty());
        }
        *rest = rest.trim_start();

        let hour = i64::from(hour.small().filter(|hour| *hour < 24)?);
        let half = half_at_start(rest).or(half).filter(|_| hour <= 12);
        let start = half.map_or(hour, |first| first + hour % 12) * 3600 + within_hour;
        Some(Clock { seconds: Interval { start, end: start + length }, nanos, offset: take_offset(rest) })
    }
}

/// Reads `Z`, `UTC`, `+02`, `+0200` and `GMT+02:00`. Other names of zones are ambiguous.
fn take_offset(rest: &mut &str) -> Option<i64> {
    let signed = rest.trim_start_matches(|letter: char| letter.is_alphabetic() || letter == ' ');
    let Some(unsigned) = signed.strip_prefix(['+', '-']) else {
        let mut names = rest[..rest.len() - signed.len()].split(' ');
        return names.any(|name| matches!(name, "z" | "utc" | "gmt")).then_some(0);
    };

    *rest = unsigned.trim_start_matches(|sign: char| sign == ':' || sign.is_ascii_digit());
    let digits = unsigned[..unsigned.len() - rest.len()].replace(':', "");
    let number = i64::from(digits.parse::<u16>().ok()?);
    let minutes = if digits.len() <= 2 { number * 60 } else { number / 100 * 60 + number % 100 };
    Some(if signed.starts_with('-') { -60 * minutes } else { 60 * minutes })
}
