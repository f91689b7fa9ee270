//! Timestamps. The core never reads a clock: the driver passes the time with every input, which makes runs repeatable.

use serde::{Deserialize, Serialize};
use std::ops::{Add, Sub};
pub use std::time::Duration;

/// A timestamp in microseconds since the Unix epoch.
///
/// A node reads the wall clock at startup and adds the time elapsed on a monotonic clock, so its timestamps never
/// decrease. Clocks may differ between nodes. Their timestamps are compared only for display and expiry, and expiry
/// uses only timestamps that a leader wrote to the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Time(u64);

impl Time {
    /// The Unix epoch.
    pub const ZERO: Time = Time(0);

    /// Creates a timestamp from microseconds since the epoch.
    pub const fn from_micros(micros: u64) -> Time {
        Time(micros)
    }

    /// Creates a timestamp from milliseconds since the epoch, saturating on overflow.
    pub const fn from_millis(millis: u64) -> Time {
        Time(millis.saturating_mul(1000))
    }

    /// Returns the microseconds since the epoch.
    pub const fn as_micros(self) -> u64 {
        self.0
    }

    /// Returns the whole milliseconds since the epoch.
    pub const fn as_millis(self) -> u64 {
        self.0 / 1000
    }

    /// How long ago `earlier` was; zero if it is later than `self`.
    pub const fn since(self, earlier: Time) -> Duration {
        Duration::from_micros(self.0.saturating_sub(earlier.0))
    }
}

impl Add<Duration> for Time {
    type Output = Time;

    fn add(self, duration: Duration) -> Time {
        Time(self.0.saturating_add(u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)))
    }
}

impl Sub<Time> for Time {
    type Output = Duration;

    fn sub(self, earlier: Time) -> Duration {
        self.since(earlier)
    }
}

/// A factor for the timeouts after which silence counts as a failure. Slow or busy machines need more than the default of 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeoutScale(u32);

impl TimeoutScale {
    /// With more, clients and proxies would give up before an election has ended.
    pub const MAX: u32 = 10;

    /// `None` unless the factor is from 1 to [`TimeoutScale::MAX`].
    pub fn new(factor: u32) -> Option<TimeoutScale> {
        (1..=TimeoutScale::MAX).contains(&factor).then_some(TimeoutScale(factor))
    }

    /// Scales a default timeout.
    pub fn of(self, timeout: Duration) -> Duration {
        timeout.saturating_mul(self.0)
    }
}

impl Default for TimeoutScale {
    fn default() -> TimeoutScale {
        TimeoutScale(1)
    }
}
