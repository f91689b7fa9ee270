//! Free space of this node's store. Its limit is for texts and results: partials are deleted on demand, or when their job ends.

use base::limits;
use base::time::{Duration, Time};

/// A store that was full, or failed, is tried again after so long; every time it is full again, after twice as long.
const DELAY_MIN: Duration = Duration::from_secs(5);
const DELAY_MAX: Duration = Duration::from_secs(120);

#[derive(Debug)]
pub(super) struct Room {
    bytes_max: u64,
    /// On their way to the disk.
    coming_bytes: u64,
    closed_until: Option<Time>,
    delay: Duration,
    /// It was closed because the disk is full, not because it failed.
    is_full: bool,
    /// A table that did not fit, which may be tried again until then.
    refused: Option<(u64, Time)>,
}

/// A table that did not fit is computed again within this time.
const RETRIED_WITHIN: Duration = Duration::from_secs(30);

/// Shares of a store. Below the first, results make way until there is the second: texts that come find space, and the alert
/// about full stores waits for those that are full of texts.
const SPARE_SHARE_MIN: u64 = 16;
const SPARE_SHARE: u64 = 8;

impl Room {
    pub fn new(bytes_max: u64) -> Room {
        Room {
            bytes_max,
            coming_bytes: 0,
            closed_until: None,
            delay: DELAY_MIN,
            is_full: false,
            refused: None,
        }
    }

    /// Bytes that have to go before so many more can come, where so many are held.
    pub fn lacks(&self, held_bytes: u64, more_bytes: u64) -> u64 {
        (held_bytes + self.coming_bytes).saturating_add(more_bytes).saturating_sub(self.bytes_max)
    }

    pub fn is_closed(&self) -> bool {
        self.closed_until.is_some()
    }

    pub fn coming(&mut self, bytes: u64) {
        self.coming_bytes += bytes;
    }

    /// The disk took them, or it did not.
    pub fn came(&mut self, bytes: u64) {
        self.coming_bytes -= bytes;
    }

    /// The disk takes nothing for now: it is full, or it failed.
    pub fn close(&mut self, now: Time, is_full: bool) {
        self.is_full = is_full;
        if !self.is_closed() {
            self.closed_until = Some(now + self.delay);
            self.delay = (self.delay * 2).min(DELAY_MAX);
        }
    }

    /// So many bytes did not fit together.
    pub fn refuse(&mut self, bytes: u64, now: Time) {
        self.refused = Some((bytes, now + RETRIED_WITHIN));
    }

    /// Something was deleted, or written.
    pub fn open(&mut self) {
        (self.closed_until, self.delay) = (None, DELAY_MIN);
    }

    pub fn tick(&mut self, now: Time) {
        self.closed_until.take_if(|until| *until <= now);
        self.refused.take_if(|(_, until)| *until <= now);
    }

    pub fn deadline(&self) -> Option<Time> {
        self.closed_until
    }

    /// With so many bytes of texts and results. `None`: there is no bound that this node knows of.
    pub fn bytes(&self, content_bytes: u64) -> Option<u64> {
        match self.bytes_max {
            _ if self.is_closed() => Some(0),
            limits::UNBOUNDED => None,
            max => Some(max.saturating_sub(content_bytes + self.coming_bytes)),
        }
    }

    /// Bytes that deleting results should free.
    pub fn wanted(&self, content_bytes: u64) -> u64 {
        let Some(bytes) = self.bytes(content_bytes).filter(|_| !self.is_closed() || self.is_full) else {
            return 0;
        };
        // A full disk does not say how large it is.
        let all = if self.bytes_max == limits::UNBOUNDED { content_bytes } else { self.bytes_max };
        let chunk = limits::CHUNK_BYTES_MAX as u64;
        let refused = self.refused.map_or(0, |(bytes, _)| bytes);
        if bytes >= (all / SPARE_SHARE_MIN).max(chunk).max(refused) {
            return 0;
        }
        (all / SPARE_SHARE).max(2 * chunk).max(refused) - bytes
    }
}
