//! Compares times as exactly as a condition's bound is written. An [`Interval`] has whole seconds and no zone.

use texts::dates::Interval;

const NANOS: i128 = 1_000_000_000;

/// In nanoseconds. The end is not part of it.
#[derive(Clone, Copy)]
pub(super) struct Span {
    pub start: i128,
    pub end: i128,
}

/// What follows the minutes or seconds of a time.
#[derive(Default)]
struct Detail {
    nanos: Option<i128>,
    /// Seconds ahead of UTC.
    offset: Option<i128>,
}

impl Span {
    pub fn of(interval: Interval) -> Span {
        Span { start: i128::from(interval.start) * NANOS, end: i128::from(interval.end) * NANOS }
    }

    /// A value and a bound, each as it was read and as it is written. Zones count only if both have one.
    pub fn as_exact_as_bound(value: (Interval, &str), bound: (Interval, &str)) -> [Span; 2] {
        let details = [value.1, bound.1].map(|written| Detail::of(written).unwrap_or_default());
        let is_exact = details[1].nanos.is_some() || details[1].offset.is_some();
        let have_zones = details.iter().all(|detail| detail.offset.is_some());

        let span = |interval: Interval, detail: &Detail| {
            let Span { mut start, mut end } = Span::of(interval);
            if is_exact && end - start == NANOS {
                start += detail.nanos.unwrap_or(0);
                end = start + 1;
            }
            let offset = detail.offset.filter(|_| have_zones).unwrap_or(0) * NANOS;
            Span { start: start - offset, end: end - offset }
        };
        [span(value.0, &details[0]), span(bound.0, &details[1])]
    }
}

impl Detail {
    fn of(written: &str) -> Option<Detail> {
        let (_, time) = written.split_once(':')?;
        let mut rest = time.trim_start_matches(|letter: char| letter.is_ascii_digit() || letter == ':');

        let mut nanos = None;
        if let Some(fraction) = rest.strip_prefix(['.', ',']) {
            rest = fraction.trim_start_matches(|letter: char| letter.is_ascii_digit());
            nanos = format!("{:0<9.9}", &fraction[..fraction.len() - rest.len()]).parse().ok();
        }
        Some(Detail { nanos, offset: offset_of(rest.trim()) })
    }
}

/// Reads `Z`, `UTC`, `+02`, `+0200` and `+02:00`.
fn offset_of(zone: &str) -> Option<i128> {
    if ["Z", "UTC", "GMT"].iter().any(|name| zone.eq_ignore_ascii_case(name)) {
        return Some(0);
    }

    let digits = zone.strip_prefix(['+', '-'])?.replace(':', "");
    let (hours, minutes) = digits.split_at_checked(2)?;
    let minutes = if minutes.is_empty() { 0 } else { minutes.parse::<u8>().ok()? };
    let seconds = 3600 * i128::from(hours.parse::<u8>().ok()?) + 60 * i128::from(minutes);
    Some(if zone.starts_with('-') { -seconds } else { seconds })
}
