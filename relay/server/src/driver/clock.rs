//! A node's clock: the wall-clock time at startup plus monotonic time, corrected after the machine was suspended.

use base::limits;
use base::time::{Duration, Time};
use relay::os;
use std::time::Instant;

#[derive(Clone, Copy, Debug)]
pub(super) struct Clock {
    started_at: Time,
    started: Instant,
    last_reading: Reading,
}

/// A simultaneous reading of both clocks.
#[derive(Clone, Copy, Debug)]
struct Reading {
    /// Time since an arbitrary origin, including time spent suspended.
    with_sleep: Duration,
    monotonic: Instant,
}

impl Clock {
    pub fn start() -> Clock {
        let reading = Reading::now();
        Clock { started_at: os::now(), started: reading.monotonic, last_reading: reading }
    }

    pub fn now(&self) -> Time {
        self.started_at + self.started.elapsed()
    }

    pub fn instant_of(&self, time: Time) -> tokio::time::Instant {
        (self.started + time.since(self.started_at)).into()
    }

    /// Whether the machine or the process was suspended since the last call. The caller has since waited for `wait` at most. The
    /// rest of the time counts in full, because a process can also be stopped while it works.
    pub fn was_suspended(&mut self, wait: Duration) -> bool {
        self.compare(Reading::now(), wait)
    }

    fn compare(&mut self, reading: Reading, wait: Duration) -> bool {
        let monotonic = reading.monotonic.saturating_duration_since(self.last_reading.monotonic);
        let with_sleep = reading.with_sleep.saturating_sub(self.last_reading.with_sleep);
        self.last_reading = reading;
        // On most systems, the monotonic clock stops during a suspension.
        let slept = with_sleep.saturating_sub(monotonic);
        let has_slept = slept >= limits::SUSPENSION_MIN;
        if has_slept {
            self.started_at = self.started_at + slept;
        }
        has_slept || monotonic >= wait + limits::SUSPENSION_MIN
    }
}

impl Reading {
    fn now() -> Reading {
        Reading { with_sleep: local::time_with_sleep(), monotonic: Instant::now() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn a_machine_that_slept_has_missed_that_time() {
        let mut clock = Clock::start();
        let (before, reading) = (clock.now(), clock.last_reading);
        let wait = 7200 * SECOND;
        let after = |with_sleep: u32, monotonic: u32| Reading {
            with_sleep: reading.with_sleep + with_sleep * SECOND,
            monotonic: reading.monotonic + monotonic * SECOND,
        };
        assert!(!clock.compare(after(10, 10), wait));
        assert!(!clock.compare(after(12, 11), wait), "clocks are set, too");
        assert!(!clock.compare(after(5, 12), wait), "back as well");
        assert!(clock.now() < before + 10 * SECOND);
        assert!(clock.compare(after(3605, 12), wait));
        assert!(clock.now() >= before + 3600 * SECOND);
        assert!(!clock.compare(after(3606, 13), wait), "once");
    }

    #[test]
    fn a_process_that_takes_far_longer_than_its_wait_was_stopped() {
        let mut clock = Clock::start();
        let reading = clock.last_reading;
        let after = |seconds: u32| Reading {
            with_sleep: reading.with_sleep + seconds * SECOND,
            monotonic: reading.monotonic + seconds * SECOND,
        };
        assert!(!clock.compare(after(2), SECOND));
        assert!(clock.compare(after(5), SECOND));
        assert!(clock.compare(after(7), Duration::ZERO), "while it was working");
        assert!(!clock.compare(after(8), Duration::ZERO), "once");
    }
}
