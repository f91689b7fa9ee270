//! Unix times. The digits of a recent one show its unit, and those near or before 1970 have the unit of their column.

use super::Interval;

/// With fewer digits, a number may be a year.
const DIGITS_MIN: usize = 5;
/// Seconds have this many digits from 1973 on.
pub const RECENT_DIGITS_MIN: usize = 9;

/// The digits of a time that stand for the fraction of a second: 0, 3, 6 or 9.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeUnit(usize);

impl TimeUnit {
    pub const ALL: [TimeUnit; 4] = [TimeUnit(0), TimeUnit(3), TimeUnit(6), TimeUnit(9)];
    pub const MILLISECONDS: TimeUnit = TimeUnit(3);
}

#[derive(Clone, Copy)]
pub struct Timestamp {
    pub value: i64,
    pub digits: usize,
}

impl Timestamp {
    /// pandas writes `1705320000000.0` and `1.70532e+18` if another row has no time.
    pub fn of(value: &str) -> Option<Timestamp> {
        let is_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
        let (whole, fraction) = value.split_once(['.', ',']).unwrap_or((value, ""));
        let mut number: i64 = whole.parse().ok().filter(|_| !whole.starts_with(['+', '0']))?;
        if !is_digits(fraction) {
            let is_scientific = fraction.contains("e+") || fraction.contains("E+");
            let float = value.parse().ok().filter(|it: &f64| is_scientific && it.abs() < i64::MAX as f64)?;
            number = float as i64;
        }

        let digits = number.unsigned_abs().checked_ilog10()? as usize + 1;
        (digits >= DIGITS_MIN).then_some(Timestamp { value: number, digits })
    }

    /// The unit with which it lies between 1973 and 2286.
    pub fn own_unit(self) -> Option<TimeUnit> {
        let fits = |unit: &TimeUnit| matches!(self.digits.checked_sub(unit.0), Some(9 | 10));
        TimeUnit::ALL.into_iter().find(fits).filter(|_| self.value > 0)
    }

    pub fn second(self, unit: TimeUnit) -> Option<Interval> {
        let start = Interval::of_months(1970, 1, 1)?
            .start
            .checked_add(self.value.div_euclid(10i64.pow(unit.0 as u32)))?;
        super::day_of(start).filter(|day| day.year() > 0).map(|_| Interval { start, end: start + 1 })
    }
}
