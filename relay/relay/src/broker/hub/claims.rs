//! Rooms that servers of an earlier cluster are waiting for. While its majority may still return, a new cluster must
//! not store anything there: it would keep the room, and lock them out.

use base::ids::RoomName;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// A waiting server retries within this time.
const ASKS_AGAIN_WITHIN: Duration = Duration::from_secs(5);

/// After this time the earlier cluster counts as lost, and the new one may store data.
const KEPT_FOR: Duration = Duration::from_secs(5 * 60);

#[derive(Debug, Default)]
pub struct Claims(Mutex<BTreeMap<RoomName, Claim>>);

#[derive(Clone, Copy, Debug)]
struct Claim {
    first: Instant,
    last: Instant,
}

impl Claims {
    pub fn ask(&self, room: &RoomName) {
        let now = Instant::now();
        let mut claims = self.0.lock();
        claims.retain(|_, claim| claim.last.elapsed() < ASKS_AGAIN_WITHIN);
        claims.entry(room.clone()).or_insert(Claim { first: now, last: now }).last = now;
    }

    pub fn is_claimed(&self, room: &RoomName) -> bool {
        let claim = self.0.lock().get(room).copied();
        claim.is_some_and(|Claim { first, last }| {
            last.elapsed() < ASKS_AGAIN_WITHIN && first.elapsed() < KEPT_FOR
        })
    }
}
