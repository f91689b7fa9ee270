//! Exponential backoff of the election timeout on slow links and busy machines.
//!
//! If a round trip takes longer than the election timeout, candidates give up before their votes arrive and no leader
//! lasts. A member therefore doubles its timeout when a late message shows that it gave up too early. Silence alone
//! does not count, so failover on a fast network stays fast.
//!
//! A busy machine delays messages too. A member that was itself kept from running knows for how long, so it raises its
//! timeout before it blames the others for their silence.

use super::config::Config;
use super::types::Term;
use base::time::{Duration, Time};

/// How long after the last doubling the timeout returns to its configured value.
const BACKOFF_DURATION: Duration = Duration::from_secs(10 * 60);

/// The same after a stall. It can be short, because the next stall raises the timeout again before it does harm.
const STALL_BACKOFF_DURATION: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct AdaptiveTimeout {
    /// See [`Raft::set_election_timeout_floor`](super::Raft::set_election_timeout_floor).
    pub floor: Duration,
    doublings: u8,
    until: Time,
    /// The timeout that outlasts the longest recent stall.
    after_stall: Duration,
    after_stall_until: Time,
    /// The term of the last doubling.
    doubled_in: Term,
    /// The last term whose leader timed out here without being reported as disconnected.
    pub leader_timed_out_in: Term,
}

impl AdaptiveTimeout {
    /// The minimum election timeout, including any backoff.
    pub fn get(&self, config: &Config, now: Time) -> Duration {
        let doubled = (config.election_timeout * (1 << self.doublings_at(now))).max(self.floor);
        if now < self.after_stall_until { doubled.max(self.after_stall) } else { doubled }
    }

    /// Doubles the timeout, at most once per term, since late messages arrive in bursts.
    pub fn back_off(&mut self, config: &Config, now: Time, term: Term) {
        if self.doubled_in != term {
            self.doublings = (self.doublings_at(now) + 1).min(config.timeout_doublings_max);
            self.until = now + BACKOFF_DURATION;
            self.doubled_in = term;
        }
    }

    /// Raises the timeout to twice the length of a stall, but no further than doublings could.
    pub fn outlast(&mut self, config: &Config, now: Time, stall: Duration) {
        let longest =
            config.election_timeout.saturating_mul(2_u32.saturating_pow(config.timeout_doublings_max.into()));
        let timeout = stall.saturating_mul(2).min(longest);
        if timeout >= self.after_stall || now >= self.after_stall_until {
            self.after_stall = timeout;
            self.after_stall_until = now + STALL_BACKOFF_DURATION;
        }
    }

    fn doublings_at(&self, now: Time) -> u8 {
        if now < self.until { self.doublings } else { 0 }
    }
}
