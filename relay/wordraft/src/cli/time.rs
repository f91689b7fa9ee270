//! Parses expiry times, and formats times relative to now.

use api::Ttl;
use base::time::{Duration, Time};
use node::wire::minute::Minute;
use time::OffsetDateTime;
use time::macros::format_description;
use wordraft_relay::os::now;

/// `7d`, `2027-01-31T18:00Z`, or with another offset from UTC and with seconds, as `date -Is` writes it.
pub fn parse(text: &str) -> Result<Minute, String> {
    parse_at(text, now())
}

fn parse_at(text: &str, now: Time) -> Result<Minute, String> {
    let wrong = || format!("\"{text}\" is not a time. Examples: 12h, 7d, 2027-01-31T18:00Z");
    // Require a unit: a bare number could be a year.
    let length = text.ends_with(|last: char| last.is_ascii_lowercase()).then(|| text.parse::<Ttl>().ok());
    let time = match length.flatten() {
        Some(Ttl(length)) => Some(now + length),
        None => time(text),
    };
    let end = time.and_then(Minute::from_time).ok_or_else(wrong)?;
    if end.time() <= now { Err(format!("{} is in the past", end.in_words())) } else { Ok(end) }
}

/// Parses a date and a time with an offset from UTC, and drops the seconds.
fn time(text: &str) -> Option<Time> {
    let format = format_description!(
        version = 2,
        "[year]-[month]-[day][first [T][ ]][hour]:[minute][optional [:[second]]][offset_hour sign:mandatory]:[offset_minute]"
    );
    let time = OffsetDateTime::parse(&text.replace('Z', "+00:00"), format).ok()?;
    let minutes = u64::try_from(time.unix_timestamp() / 60).ok()?;
    Some(Time::ZERO + Duration::from_secs(minutes * 60))
}

pub fn ago(at: Time) -> String {
    format!("{} ago", length(now().since(at)))
}

pub fn until(at: Time) -> String {
    length(at.since(now()))
}

fn length(duration: Duration) -> String {
    let seconds = duration.as_secs();
    match seconds {
        0..=119 => format!("{seconds} s"),
        120..=7_199 => format!("{} min", seconds / 60),
        7_200..=172_799 => format!("{} h", seconds / 3_600),
        _ => format!("{} days", seconds / 86_400),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &str, expected: Option<&str>) {
        let now = Minute::from_text("20270101T1200Z").unwrap().time();
        let found = parse_at(text, now).ok().map(|end| end.to_string());
        assert_eq!(found.as_deref(), expected, "{text}");
    }

    #[test]
    fn ends_are_lengths_or_times() {
        check("90m", Some("20270101T1330Z"));
        check("7d", Some("20270108T1200Z"));
        check("1s", Some("20270101T1201Z"));
        check("2027-01-31T18:00Z", Some("20270131T1800Z"));
        check("2027-01-31 18:00:59Z", Some("20270131T1800Z"));
        check("2027-01-31T18:00:00+01:00", Some("20270131T1700Z"));
        check("2027-01-31T18:00-05:30", Some("20270131T2330Z"));
    }

    #[test]
    fn ambiguous_or_past_times_are_refused() {
        for text in [
            "",
            "2027",
            "7",
            "7y",
            "-1d",
            "0d",
            "2027-01-31",
            "2027-01-31T18:00",
            "2027-02-29T18:00Z",
            "31.01.2027",
            "2027-01-31T18Z",
            "2027-01-31T18:00+1",
            "2027-01-01T12:00Z",
            "2026-12-31T12:00Z",
            "99999999999999d",
            "+027-01-31T18:00Z",
        ] {
            check(text, None);
        }
    }

    #[test]
    fn durations_use_a_fitting_unit() {
        for (seconds, text) in
            [(0, "0 s"), (119, "119 s"), (120, "2 min"), (7_200, "2 h"), (200_000, "2 days")]
        {
            assert_eq!(length(Duration::from_secs(seconds)), text);
        }
    }
}
