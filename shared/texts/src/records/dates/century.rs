//! The century of years with two digits. It is never guessed to be one that puts them into the future.

use std::ops::Range;

/// The year of this release. The core has no clock, and all members must read a date alike, so each release raises it.
const THIS_YEAR: i32 = 2027;
/// A release may be in use for this many years.
const DECADE: i32 = 10;

/// The hundred years in which those with two digits lie.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Century {
    first: i32,
}

impl Century {
    pub const LAST: Century = Century { first: THIS_YEAR - 99 };

    /// The last digits of these years may mean the present by the time that they are read.
    const DOUBTFUL: Range<i32> = Century::LAST.first..Century::LAST.first + DECADE;

    pub fn year(self, digits: i32) -> i32 {
        self.first + (digits - self.first).rem_euclid(100)
    }

    /// Whether this year may well be a hundred years too early.
    pub fn doubts(self, year: i32) -> bool {
        self == Century::LAST && Century::DOUBTFUL.contains(&year)
    }
}

/// A bit for each year with two digits that a field has.
#[derive(Clone, Copy, Debug, Default)]
pub struct ShortYears(u128);

impl ShortYears {
    pub fn add(&mut self, year: i32) {
        self.0 |= 1 << year.rem_euclid(100);
    }

    pub fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Letters from `20` to `45` stay together, although a single `20` is 2020.
    pub fn century(self) -> Century {
        let has = |year: i32| self.0 >> year.rem_euclid(100) & 1 == 1;
        let mut later = Century::DOUBTFUL.end..Century::DOUBTFUL.end + DECADE;
        if !Century::DOUBTFUL.clone().any(has) || !later.any(has) {
            return Century::LAST;
        }

        let mut first = Century::LAST.first;
        while let Some(earlier) = (first - DECADE..first).find(|year| has(*year)) {
            // The years have no gap that shows where they begin.
            if earlier / 100 < first / 100 {
                return Century::LAST;
            }
            first = earlier;
        }
        Century { first }
    }
}
