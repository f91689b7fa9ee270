//! The limit on guessing join codes. `docs/rooms.md` states the odds.

use crate::fair_share::{FairShare, network_of};
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep_until};

/// All relays together check one code in this time.
const TURN: Duration = Duration::from_millis(10);

/// Each holds a connection.
const WAITING_MAX: usize = 512;

/// Makes every attempt wait for its turn, right or wrong. Addresses take turns, and none is locked out: a whole class may share one with the
/// client that guesses.
#[derive(Debug)]
pub struct Turns {
    waiting: FairShare,
    /// Tokio's mutexes are first come, first served.
    queues: parking_lot::Mutex<HashMap<IpAddr, Weak<Mutex<()>>>>,
    next: Mutex<Instant>,
}

impl Turns {
    pub fn new() -> Turns {
        Turns {
            waiting: FairShare::new(WAITING_MAX),
            queues: Default::default(),
            next: Instant::now().into(),
        }
    }

    /// `None` if too many are waiting. Each of the `relays` takes its share of the rate, so the limit holds while they are cut off, too.
    pub async fn wait(&self, from: IpAddr, relays: usize) -> Option<()> {
        let mut share = self.waiting.take(from, 1)?;
        let queue = {
            let mut queues = self.queues.lock();
            queues.retain(|_, queue| queue.strong_count() > 0);
            let known = queues.entry(network_of(from)).or_default();
            let queue = known.upgrade().unwrap_or_default();
            *known = Arc::downgrade(&queue);
            queue
        };
        let turn = async {
            let _first_of_its_address = queue.lock().await;
            let mut next = self.next.lock().await;
            sleep_until(*next).await;
            *next = Instant::now() + TURN * relays.max(1) as u32;
        };
        tokio::select! {
            () = turn => Some(()),
            () = share.evicted() => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::{StreamExt as _, stream::FuturesUnordered};

    #[tokio::test]
    async fn another_address_passes_a_full_queue_and_turns_are_spaced() {
        let turns = &Turns::new();
        let started = Instant::now();
        let wait = async |host: u8| turns.wait([10, 0, 0, host].into(), 3).await.map(|()| host);
        let all: FuturesUnordered<_> = std::iter::repeat_n(1, 2 * WAITING_MAX).chain([2]).map(wait).collect();
        let first: Vec<u8> = all.filter_map(std::future::ready).take(30).collect().await;
        assert!(first.contains(&2) && started.elapsed() >= 29 * 3 * TURN, "{first:?}");
    }
}
