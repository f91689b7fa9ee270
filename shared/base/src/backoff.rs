//! Exponential backoff for reconnecting, with jitter so that nodes do not all retry at once.

use crate::limits;
use crate::rng::Rng;
use crate::time::Duration;

/// A delay that doubles from [`limits::RECONNECT_PAUSE_MIN`] up to [`limits::RECONNECT_PAUSE_MAX`].
#[derive(Debug)]
pub struct Backoff {
    rng: Rng,
    pause: Duration,
}

impl Backoff {
    /// Starts at the minimum delay. `rng` supplies the jitter.
    pub fn new(rng: Rng) -> Backoff {
        Backoff { rng, pause: limits::RECONNECT_PAUSE_MIN }
    }

    /// Resets the delay to the minimum. Call it after a successful attempt.
    pub fn restart(&mut self) {
        self.pause = limits::RECONNECT_PAUSE_MIN;
    }

    /// Returns how long to wait, between 50% and 100% of the current delay, and doubles the delay.
    pub fn pause(&mut self) -> Duration {
        let pause = self.rng.between(self.pause / 2, self.pause);
        self.pause = (self.pause * 2).min(limits::RECONNECT_PAUSE_MAX);
        pause
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delays_grow_to_the_limit_and_reset_after_a_success() {
        let mut backoff = Backoff::new(Rng::new([1; 32]));
        let pauses: Vec<Duration> = (0..12).map(|_| backoff.pause()).collect();
        assert!(pauses[0] >= limits::RECONNECT_PAUSE_MIN / 2 && pauses[0] <= limits::RECONNECT_PAUSE_MIN);
        assert!(pauses[11] >= limits::RECONNECT_PAUSE_MAX / 2);
        assert!(pauses.iter().all(|pause| *pause <= limits::RECONNECT_PAUSE_MAX));
        backoff.restart();
        assert!(backoff.pause() <= limits::RECONNECT_PAUSE_MIN);
    }

    #[test]
    fn two_nodes_do_not_retry_in_lockstep() {
        assert_ne!(Backoff::new(Rng::new([1; 32])).pause(), Backoff::new(Rng::new([2; 32])).pause());
    }
}
