//! The appends that are on their way to one follower (§10.2.2).

use super::config::Config;
use super::mutation::Mutation;
use super::retransmission::{CHEAP_BYTES, RetransmissionTimer};
use super::types::Index;
use base::time::Time;
use std::collections::VecDeque;

#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Window {
    appends: VecDeque<SentAppend>,
    bytes: usize,
    /// Runs while sending all of them again would not be cheap.
    pub timer: Option<RetransmissionTimer>,
}

#[derive(Clone, Copy, Debug, Hash)]
struct SentAppend {
    previous: Index,
    last: Index,
    bytes: usize,
    is_rejected: bool,
}

impl Window {
    /// Whether the next append has to wait. After a rejected one, it would only be rejected too.
    pub fn is_closed(&self, config: &Config) -> bool {
        self.appends.len() >= config.max_inflight_messages
            || self.bytes >= config.max_inflight_bytes
            || self.appends.iter().any(|append| append.is_rejected)
    }

    pub fn add(&mut self, previous: Index, last: Index, bytes: usize, now: Time) {
        self.appends.push_back(SentAppend { previous, last, bytes, is_rejected: false });
        self.bytes += bytes;
        if self.bytes > CHEAP_BYTES && self.timer.is_none() {
            self.timer = Some(RetransmissionTimer::new(now));
        }
    }

    pub fn free_to(&mut self, matched: Index, now: Time) {
        while let Some(append) = self.appends.front().filter(|append| append.last <= matched) {
            self.bytes -= append.bytes;
            self.appends.pop_front();
            self.timer.iter_mut().for_each(|timer| timer.measure(now));
        }
        if self.bytes <= CHEAP_BYTES {
            self.timer = None;
        }
    }

    /// Notes that the append after `previous` has arrived before those that it follows.
    pub fn reject(&mut self, previous: Index, now: Time) {
        let Some(position) = self.appends.iter().position(|append| append.previous == previous) else {
            return;
        };
        self.appends[position].is_rejected = true;

        // The timer is for the oldest append without a response.
        let was_oldest = self.appends.iter().take(position).all(|append| append.is_rejected);
        if was_oldest && let Some(timer) = &mut self.timer {
            timer.restart(now);
        }
    }

    /// Whether only rejected appends are left, so that nothing is on its way any more.
    pub fn is_spent(&self) -> bool {
        !self.appends.is_empty() && self.appends.iter().all(|append| append.is_rejected)
    }

    /// Whether it is better to wait for these appends than to send them again.
    pub fn is_worth_waiting_for(&self, config: &Config, now: Time) -> bool {
        let timer = self.timer.as_ref().filter(|_| !config.broken(Mutation::SendsAgainAtOnce));
        let Some(timer) = timer else { return false };
        let oldest = self.appends.iter().find(|append| !append.is_rejected);
        oldest.is_some_and(|oldest| !timer.has_expired(Some(oldest.bytes), config.heartbeat_interval, now))
    }
}
