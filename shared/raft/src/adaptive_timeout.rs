//! Exponential backoff of the election timeout on slow links.
//!
//! If a round trip takes longer than the election timeout, candidates give up before their votes arrive and no leader
//! lasts. A member therefore doubles its timeout when a late message shows that it gave up too early. Silence alone
//! does not count, so failover on a fast network stays fast.

use super::config::Config;
use super::types::Term;
use base::time::{Duration, Time};

/// How long after the last doubling the timeout returns to its configured value.
const BACKOFF_DURATION: Duration = Duration::from_secs(10 * 60);

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct AdaptiveTimeout {
    doublings: u8,
    until: Time,
    /// The term of the last doubling.
    doubled_in: Term,
    /// The last term whose leader timed out here without being reported as disconnected.
    pub leader_timed_out_in: Term,
}

impl AdaptiveTimeout {
    /// The minimum election timeout, including any backoff.
    pub fn get(&self, config: &Config, now: Time) -> Duration {
        config.election_timeout * (1 << self.doublings_at(now))
    }

    /// Doubles the timeout, at most once per term, since late messages arrive in bursts.
    pub fn back_off(&mut self, config: &Config, now: Time, term: Term) {
        if self.doubled_in != term {
            self.doublings = (self.doublings_at(now) + 1).min(config.timeout_doublings_max);
            self.until = now + BACKOFF_DURATION;
            self.doubled_in = term;
        }
    }

    fn doublings_at(&self, now: Time) -> u8 {
        if now < self.until { self.doublings } else { 0 }
    }
}
