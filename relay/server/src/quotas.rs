//! The process-wide limits on what clients can hold for a long time. Each leaves a reserve, so that probes and managers get through.

use crate::fair_share::{FairShare, Share};
use crate::http::{ApiError, ApiResult};
use base::ids::NodeId;
use base::limits;
use parking_lot::Mutex;
use std::net::IpAddr;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::{Notify, Semaphore};
use tokio::time::{Instant, timeout_at};

const LOG: &str = "relay::server::quotas";

/// Counts how often a limit has been reached.
pub struct Reached(AtomicU64);

pub static CONNECTIONS: Reached = Reached(AtomicU64::new(0));
pub static WATCHES: Reached = Reached(AtomicU64::new(0));
pub static UPLOADS: Reached = Reached(AtomicU64::new(0));

impl Reached {
    pub fn record(&self, what: &str) {
        self.0.fetch_add(1, Ordering::Relaxed);
        tracing::warn!(target: LOG, what, "a limit is reached");
    }

    pub fn count(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

/// Admits an event stream or a long poll. At the limit, the address with the most gives up its oldest, or is refused.
pub fn watch(from: IpAddr) -> ApiResult<Share> {
    static ALL: LazyLock<FairShare> = LazyLock::new(|| FairShare::new(limits::WATCHES_MAX));
    ALL.take(from, 1).ok_or_else(too_many_watches)
}

pub fn too_many_watches() -> ApiError {
    let message = format!("this server has {} watches, and the most from your address", limits::WATCHES_MAX);
    WATCHES.record("watches");
    ApiError::busy(message)
        .hint("close some, watch a shorter prefix instead of many keys, or ask another relay")
}

/// A client that has proven its key, or else its address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Contributor {
    Client(NodeId),
    Address(IpAddr),
}

/// The unfinished uploads of contributors.
#[derive(Debug)]
pub struct Uploads {
    running: Mutex<Vec<Contributor>>,
    waiting: Semaphore,
    ended: Notify,
}

pub static CONTRIBUTED: Uploads = Uploads::new();

/// Each waiting upload holds a connection.
const UPLOADS_WAITING_MAX: usize = 512;
/// Well below the minute after which proxies give up.
const UPLOAD_WAIT_MAX: Duration = Duration::from_secs(30);
/// If no upload ends for this long, those in progress are large or have stalled.
const UPLOAD_STANDSTILL_MAX: Duration = Duration::from_secs(5);

/// Hold it until the upload has ended.
#[derive(Debug)]
pub struct UploadPermit<'a>(&'a Uploads, Contributor);

impl Uploads {
    const fn new() -> Uploads {
        Uploads {
            running: Mutex::new(Vec::new()),
            waiting: Semaphore::const_new(UPLOADS_WAITING_MAX),
            ended: Notify::const_new(),
        }
    }

    /// Waits for a place as long as other uploads keep ending, since scripts often send many small files at once.
    pub async fn admit(&self, contributor: Contributor) -> ApiResult<UploadPermit<'_>> {
        let place_in_queue = self.waiting.try_acquire();
        let latest = Instant::now() + UPLOAD_WAIT_MAX;
        loop {
            // Created first, so that no end is missed.
            let ended = self.ended.notified();
            let refusal = match self.try_admit(contributor) {
                Ok(permit) => return Ok(permit),
                Err(refusal) => refusal,
            };

            let deadline = latest.min(Instant::now() + UPLOAD_STANDSTILL_MAX);
            if place_in_queue.is_err() || timeout_at(deadline, ended).await.is_err() {
                UPLOADS.record("uploads");
                return Err(ApiError::busy(refusal).hint("try again when some have ended"));
            }
        }
    }

    fn try_admit(&self, contributor: Contributor) -> Result<UploadPermit<'_>, String> {
        let mut all = self.running.lock();
        let own = all.iter().filter(|other| **other == contributor).count();
        if own >= limits::UPLOADS_PER_CONTRIBUTOR_MAX {
            return Err(format!("you have {own} unfinished uploads"));
        }
        if all.len() >= limits::CONTRIBUTED_UPLOADS_MAX {
            return Err(format!("contributors have {} unfinished uploads", all.len()));
        }

        all.push(contributor);
        Ok(UploadPermit(self, contributor))
    }
}

impl Drop for UploadPermit<'_> {
    fn drop(&mut self) {
        let mut all = self.0.running.lock();
        if let Some(position) = all.iter().position(|other| *other == self.1) {
            all.swap_remove(position);
        }
        self.0.ended.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::FutureExt as _;

    fn contributor(number: u8) -> Contributor {
        Contributor::Client(NodeId::from_bytes([number; 10]))
    }

    fn all_places(uploads: &Uploads, number: u8) -> Vec<UploadPermit<'_>> {
        std::iter::from_fn(|| uploads.try_admit(contributor(number)).ok()).collect()
    }

    #[test]
    fn contributors_are_limited_singly_and_together() {
        let uploads = Uploads::new();
        let [first, second, third, fourth] = [1, 2, 3, 4].map(|number| all_places(&uploads, number));
        assert_eq!([first.len(), second.len(), third.len(), fourth.len()], [16, 16, 16, 0]);
        drop(first);
        assert_eq!(all_places(&uploads, 4).len(), 16);
    }

    #[tokio::test]
    async fn a_limited_number_of_uploads_wait_for_a_place() {
        let uploads = Uploads::new();
        let running = all_places(&uploads, 1);
        let mut waiting = Vec::new();
        for _ in 0..UPLOADS_WAITING_MAX {
            let mut upload = Box::pin(uploads.admit(contributor(1)));
            assert!(upload.as_mut().now_or_never().is_none());
            waiting.push(upload);
        }
        assert!(matches!(uploads.admit(contributor(1)).now_or_never(), Some(Err(_))));
        assert!(uploads.admit(contributor(2)).await.is_ok(), "a free place needs no queue");

        drop(running);
        for upload in waiting {
            assert!(upload.await.is_ok());
        }
    }
}
