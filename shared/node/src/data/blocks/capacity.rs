//! Space accounting for the block store. The quota covers texts and results; partials are evicted on demand.

use base::limits;
use base::time::{Duration, Time};

/// Bounds of the exponential back-off after the store was full or failed.
const DELAY_MIN: Duration = Duration::from_secs(5);
const DELAY_MAX: Duration = Duration::from_secs(120);

#[derive(Debug, Default)]
pub(super) struct Capacity {
    bytes_max: u64,
    /// Writes in flight.
    pending_bytes: u64,
    closed_until: Option<Time>,
    delay: Duration,
    /// It was closed because the disk is full, not because it failed.
    is_full: bool,
    /// The size of a table that did not fit, and until when a retry is expected.
    refused: Option<(u64, Time)>,
}

/// A table that did not fit is computed again within this time.
const RETRIED_WITHIN: Duration = Duration::from_secs(30);

/// When less than 1/16 of the store is free, results are evicted until 1/8 is. New texts then find space, and the alert
/// for full stores fires only for those that are full of texts.
const SPARE_SHARE_MIN: u64 = 16;
const SPARE_SHARE: u64 = 8;

impl Capacity {
    pub fn new(bytes_max: u64) -> Capacity {
        Capacity { bytes_max, delay: DELAY_MIN, ..Capacity::default() }
    }

    /// The bytes that must be freed before `more_bytes` fit.
    pub fn shortfall(&self, held_bytes: u64, more_bytes: u64) -> u64 {
        (held_bytes + self.pending_bytes).saturating_add(more_bytes).saturating_sub(self.bytes_max)
    }

    pub fn is_closed(&self) -> bool {
        self.closed_until.is_some()
    }

    /// Whether it is closed for a reason that freeing space does not remove.
    pub fn has_failed(&self) -> bool {
        self.is_closed() && !self.is_full
    }

    pub fn begin_write(&mut self, bytes: u64) {
        self.pending_bytes += bytes;
    }

    /// Called whether or not the write succeeded.
    pub fn end_write(&mut self, bytes: u64) {
        self.pending_bytes -= bytes;
    }

    /// Suspends writes, because the disk is full or has failed.
    pub fn close(&mut self, now: Time, is_full: bool) {
        self.is_full = is_full;
        if !self.is_closed() {
            self.closed_until = Some(now + self.delay);
            self.delay = (self.delay * 2).min(DELAY_MAX);
        }
    }

    /// Records that a table of this size did not fit.
    pub fn refuse(&mut self, bytes: u64, now: Time) {
        self.refused = Some((bytes, now + RETRIED_WITHIN));
    }

    /// Resumes writes after a deletion or a successful write.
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

    /// The free space, given the size of all texts and results. `None`: no known limit.
    pub fn bytes(&self, content_bytes: u64) -> Option<u64> {
        match self.bytes_max {
            _ if self.is_closed() => Some(0),
            limits::UNBOUNDED => None,
            max => Some(max.saturating_sub(content_bytes + self.pending_bytes)),
        }
    }

    /// Bytes that deleting results should free.
    pub fn bytes_to_free(&self, content_bytes: u64) -> u64 {
        let Some(bytes) = self.bytes(content_bytes).filter(|_| !self.has_failed()) else {
            return 0;
        };
        // Without a quota, the content of a full disk approximates its size.
        let all = if self.bytes_max == limits::UNBOUNDED { content_bytes } else { self.bytes_max };
        let chunk = limits::CHUNK_BYTES_MAX as u64;
        let refused = self.refused.map_or(0, |(bytes, _)| bytes);
        if bytes >= (all / SPARE_SHARE_MIN).max(chunk).max(refused) {
            return 0;
        }
        (all / SPARE_SHARE).max(2 * chunk).max(refused) - bytes
    }
}
