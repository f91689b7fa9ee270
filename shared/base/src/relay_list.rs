//! Chooses the relay that a member connects to next, and when.

use crate::backoff::Backoff;
use crate::limits;
use crate::rng::Rng;
use crate::time::Duration;

/// How long a relay has to answer in the first round, if there are others to try.
const FIRST_TIMEOUT: Duration = Duration::from_millis(500);

/// The addresses of a room's relays. When a connection ends, the others are tried at once, in random order. After each full round, the
/// member pauses.
#[derive(Debug)]
pub struct RelayList {
    /// The addresses in the link.
    given: Vec<String>,
    /// The addresses that a relay has reported.
    learned: Vec<String>,
    current: String,
    /// The rest of this round, the next one last.
    untried: Vec<String>,
    /// The most hopeful failure in this round.
    best: Failure,
    timeout: Duration,
    backoff: Backoff,
    rng: Rng,
}

/// How an attempt or a connection ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Failure {
    /// The relay did not answer, or the connection broke.
    Unreachable,
    /// The relay refused, and would do so again.
    Final,
    /// The relay refused for now.
    Temporary,
}

impl RelayList {
    /// Starts with `first`, followed by `others` in their order.
    pub fn new(first: String, others: Vec<String>, mut rng: Rng) -> RelayList {
        RelayList {
            untried: others.iter().rev().cloned().collect(),
            given: others.into_iter().chain([first.clone()]).collect(),
            learned: Vec::new(),
            current: first,
            best: Failure::Unreachable,
            timeout: FIRST_TIMEOUT,
            backoff: Backoff::new(rng.fork()),
            rng,
        }
    }

    /// The address to connect to.
    pub fn current(&self) -> &str {
        &self.current
    }

    /// All addresses except the current one.
    pub fn others(&self) -> Vec<String> {
        let all = crate::collections::set_of(self.given.iter().chain(&self.learned).cloned());
        all.into_iter().filter(|address| *address != self.current).collect()
    }

    /// How long to wait for the relay's first message.
    pub fn timeout(&self) -> Duration {
        if self.others().is_empty() { limits::HANDSHAKE_TIME_MAX } else { self.timeout }
    }

    /// Replaces the addresses that a relay has reported.
    pub fn learn(&mut self, mut addresses: Vec<String>) {
        addresses.truncate(limits::RELAYS_MAX);
        self.learned = addresses;
        self.start_round();
    }

    /// The current relay has admitted the member.
    pub fn connected(&mut self) {
        self.timeout = FIRST_TIMEOUT;
        self.backoff.restart();
        self.start_round();
    }

    /// Moves on to the next relay, and returns how long to wait before connecting to it. `None`: every relay that has answered in this
    /// round has refused for good.
    pub fn failed(&mut self, failure: Failure) -> Option<Duration> {
        self.best = self.best.max(failure);
        if let Some(next) = self.untried.pop() {
            self.current = next;
            return Some(Duration::ZERO);
        }
        if self.best == Failure::Final {
            return None;
        }
        self.timeout = (self.timeout * 2).min(limits::HANDSHAKE_TIME_MAX);
        self.start_round();
        Some(self.backoff.pause())
    }

    fn start_round(&mut self) {
        self.best = Failure::Unreachable;
        self.untried = self.others();
        for last in (1..self.untried.len()).rev() {
            self.untried.swap(last, self.rng.below(last as u64 + 1) as usize);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn list(others: &[&str], seed: u64) -> RelayList {
        RelayList::new(
            "a".to_owned(),
            others.iter().map(|it| (*it).to_owned()).collect(),
            Rng::from_u64(seed),
        )
    }

    #[test]
    fn a_single_relay_is_retried_after_a_pause() {
        let mut relays = list(&[], 1);
        assert_eq!(relays.timeout(), limits::HANDSHAKE_TIME_MAX);
        assert!(relays.failed(Failure::Unreachable) > Some(Duration::ZERO));
        assert_eq!(relays.current(), "a");
        assert_eq!(relays.failed(Failure::Final), None);
    }

    #[test]
    fn the_links_hosts_are_tried_in_order_and_each_round_waits_longer() {
        let mut relays = list(&["c", "b"], 1);
        for next in ["c", "b"] {
            assert_eq!(relays.failed(Failure::Unreachable), Some(Duration::ZERO));
            assert_eq!((relays.current(), relays.timeout()), (next, FIRST_TIMEOUT));
        }
        assert!(relays.failed(Failure::Unreachable) > Some(Duration::ZERO));
        assert_eq!(relays.timeout(), 2 * FIRST_TIMEOUT);
        relays.connected();
        assert_eq!(relays.timeout(), FIRST_TIMEOUT);
    }

    #[test]
    fn the_members_of_a_lost_relay_spread_over_the_others() {
        let next = |seed| {
            let mut relays = list(&[], seed);
            relays.connected();
            relays.learn(["a", "b", "c"].map(str::to_owned).into());
            assert_eq!(relays.failed(Failure::Unreachable), Some(Duration::ZERO));
            relays.current().to_owned()
        };
        assert_eq!((0..20).map(next).collect::<BTreeSet<_>>(), ["b", "c"].map(str::to_owned).into());
    }

    #[test]
    fn a_refusal_is_final_only_if_no_relay_gives_hope() {
        use Failure::*;
        let gives_up = |round: [Failure; 3]| {
            let mut relays = list(&["b", "c"], 1);
            round.map(|failure| relays.failed(failure).is_none())
        };
        assert_eq!(gives_up([Final, Unreachable, Final]), [false, false, true]);
        assert_eq!(gives_up([Final, Unreachable, Unreachable]), [false, false, true]);
        assert_eq!(gives_up([Final, Temporary, Final]), [false; 3]);
        assert_eq!(gives_up([Unreachable; 3]), [false; 3]);
    }
}
