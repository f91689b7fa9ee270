//! Compares times as exactly as a condition's bound is written.

use texts::Date;

const NANOS: i128 = 1_000_000_000;

/// In nanoseconds. The end is not part of it.
#[derive(Clone, Copy)]
pub(super) struct Span {
    pub start: i128,
    pub end: i128,
}

impl Span {
    /// Those of a value and of a bound. Zones count only if both have one.
    pub fn as_exact_as_bound(value: &Date, bound: &Date) -> [Span; 2] {
        let is_exact = bound.nanos.is_some() || bound.offset.is_some();
        let have_zones = value.offset.is_some() && bound.offset.is_some();

        [value, bound].map(|date| {
            let offset = date.offset.filter(|_| have_zones).unwrap_or(0);
            let mut start = i128::from(date.interval.start - offset) * NANOS;
            let mut end = i128::from(date.interval.end - offset) * NANOS;
            if is_exact && end - start == NANOS {
                start += i128::from(date.nanos.unwrap_or(0));
                end = start + 1;
            }
            Span { start, end }
        })
    }
}
