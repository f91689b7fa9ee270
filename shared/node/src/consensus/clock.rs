//! Cluster time: defined by the timestamps in the log, and extrapolated between them.

use base::time::{Duration, Time};

/// A clock that is monotonic across leader changes. A leader whose own clock is behind continues from the last timestamp
/// at its own rate; a leader whose clock is ahead moves cluster time forward.
#[derive(Debug, Default)]
pub(crate) struct ClusterClock {
    /// The latest applied timestamp, and the local time at which it was applied.
    stamp: Time,
    applied_at: Time,
    /// The offset of cluster time from the local clock.
    ahead: Duration,
}

impl ClusterClock {
    /// Observes an applied timestamp. A leader sees its own after a delay, which must not set its clock back.
    pub fn applied(&mut self, stamp: Time, now: Time, leads: bool) {
        if stamp <= self.stamp {
            return;
        }
        let ahead = stamp.since(now);
        self.ahead = if leads { ahead.max(self.ahead) } else { ahead };
        (self.stamp, self.applied_at) = (stamp, now);
    }

    /// The timestamp for a command that this node proposes as leader.
    pub fn stamp(&self, now: Time) -> Time {
        now + self.ahead
    }

    /// Converts cluster time to this leader's local time.
    pub fn own(&self, time: Time, now: Time) -> Time {
        now + time.since(self.stamp(now))
    }

    /// Estimates the leader's time, regardless of local clock skew.
    pub fn estimate(&self, now: Time) -> Time {
        self.stamp + now.since(self.applied_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: u64) -> Time {
        Time::from_millis(seconds * 1_000)
    }

    #[test]
    fn time_continues_after_a_leader_whose_clock_was_ahead() {
        let mut clock = ClusterClock::default();
        assert_eq!(clock.stamp(at(9)), at(9), "its own clock, where nothing was stamped");
        clock.applied(at(1_000), at(10), false);
        assert_eq!((clock.stamp(at(10)), clock.stamp(at(15))), (at(1_000), at(1_005)));
        assert_eq!(clock.own(at(1_020), at(15)), at(30));
        assert_eq!(clock.own(at(900), at(15)), at(15), "over already");
        clock.applied(at(1_005), at(18), true);
        assert_eq!(clock.stamp(at(18)), at(1_008), "its own stamp, committed late");
        clock.applied(at(1_100), at(20), true);
        assert_eq!(clock.stamp(at(20)), at(1_100), "what the leader before had left in the log");
    }

    #[test]
    fn a_clock_that_is_ahead_brings_time_forward_and_shows_the_leaders() {
        let mut clock = ClusterClock::default();
        clock.applied(at(100), at(500), false);
        assert_eq!((clock.stamp(at(501)), clock.estimate(at(501))), (at(501), at(101)));
        clock.applied(at(100), at(505), false);
        assert_eq!(clock.estimate(at(505)), at(105), "no newer stamp");
    }
}
