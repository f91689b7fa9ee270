//! Decides when entries or a chunk of a snapshot count as lost.
//!
//! On a slow link, a transport may let short messages overtake long ones, so that heartbeats arrive in time. A follower that
//! lacks something may then just be waiting for it, and sending it again would slow the link down further. So the leader
//! waits for as long as a very slow link would take. It waits less once a heartbeat is lost, because then the data may be, too.

use super::message::Round;
use base::time::{Duration, Time};

/// Sending this much twice costs less than waiting would.
pub(super) const CHEAP_BYTES: usize = 8 << 10;

/// 64 kbit/s.
const SLOWEST_BYTES_PER_SECOND: u64 = 8_000;

/// How many times the timeout may double.
const DOUBLINGS_MAX: u32 = 6;

/// A follower that is silent for longer is suspended or gone, not behind a slow link.
pub(super) const RESPONSE_TIME_MAX: Duration = Duration::from_secs(30);

#[derive(Clone, Debug, Hash)]
pub(super) struct RetransmissionTimer {
    /// When the follower last responded to data, or data was sent again.
    moved_at: Time,
    /// The longest response time so far, excluding retransmissions.
    slowest: Duration,
    /// The number of retransmissions since the last response time was measured.
    retransmissions: u32,
    heartbeats: Heartbeats,
}

/// The fate of the heartbeats that were sent after the data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Heartbeats {
    NoneSent,
    AnsweredBefore(Round),
    SomeLost,
}

impl RetransmissionTimer {
    pub fn new(now: Time) -> RetransmissionTimer {
        RetransmissionTimer {
            moved_at: now,
            slowest: Duration::ZERO,
            retransmissions: 0,
            heartbeats: Heartbeats::NoneSent,
        }
    }

    /// The follower has responded to data that was sent once.
    pub fn measure(&mut self, now: Time) {
        self.slowest = now.since(self.moved_at).max(self.slowest).min(RESPONSE_TIME_MAX);
        self.retransmissions = 0;
        self.moved_at = now;
    }

    /// Restarts without a measurement, since it is unknown which copy of the data a response is for.
    pub fn restart(&mut self, now: Time) {
        self.moved_at = now;
    }

    pub fn retransmit(&mut self, now: Time) {
        self.retransmissions += 1;
        self.heartbeats = Heartbeats::NoneSent;
        self.moved_at = now;
    }

    pub fn heartbeat_sent(&mut self, round: Round) {
        if self.heartbeats == Heartbeats::NoneSent {
            self.heartbeats = Heartbeats::AnsweredBefore(round);
        }
    }

    pub fn heartbeat_answered(&mut self, round: Round) {
        let Heartbeats::AnsweredBefore(expected) = self.heartbeats else { return };
        if round == expected {
            self.heartbeats = Heartbeats::AnsweredBefore(Round(round.0 + 1));
        } else if round > expected {
            self.heartbeats = Heartbeats::SomeLost;
        }
    }

    /// Whether the oldest unanswered message counts as lost. `bytes` is its size, or `None` if all data in flight is cheap.
    pub fn has_expired(&self, bytes: Option<usize>, heartbeat_interval: Duration, now: Time) -> bool {
        let mut timeout = (heartbeat_interval * 2).max(self.slowest * 3);
        if let Some(bytes) = bytes
            && self.heartbeats != Heartbeats::SomeLost
        {
            // Short messages share the link.
            let bytes = (bytes + CHEAP_BYTES) as u64;
            timeout = timeout.max(Duration::from_millis(bytes * 1000 / SLOWEST_BYTES_PER_SECOND));
        }
        now.since(self.moved_at) >= timeout.saturating_mul(1 << self.retransmissions.min(DOUBLINGS_MAX))
    }
}
