//! The process-wide limits on what clients can hold for a long time. Each leaves a reserve, so that probes and managers get through.

use crate::fair_share::{FairShare, Share};
use crate::http::{ApiError, ApiResult};
use base::ids::NodeId;
use base::limits;
use parking_lot::Mutex;
use std::net::IpAddr;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};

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
pub struct Uploads(Mutex<Vec<Contributor>>);

pub static CONTRIBUTED: Uploads = Uploads(Mutex::new(Vec::new()));

/// Hold it until the upload has ended.
#[derive(Debug)]
pub struct UploadPermit<'a>(&'a Uploads, Contributor);

impl Uploads {
    pub fn admit(&self, contributor: Contributor) -> ApiResult<UploadPermit<'_>> {
        let mut all = self.0.lock();
        let own = all.iter().filter(|other| **other == contributor).count();
        let message = if own >= limits::UPLOADS_PER_CONTRIBUTOR_MAX {
            format!("you have {own} unfinished uploads")
        } else if all.len() >= limits::CONTRIBUTED_UPLOADS_MAX {
            format!("contributors have {} unfinished uploads", all.len())
        } else {
            all.push(contributor);
            return Ok(UploadPermit(self, contributor));
        };
        UPLOADS.record("uploads");
        Err(ApiError::busy(message).hint("try again when some have ended"))
    }
}

impl Drop for UploadPermit<'_> {
    fn drop(&mut self) {
        let mut all = self.0.0.lock();
        if let Some(position) = all.iter().position(|other| *other == self.1) {
            all.swap_remove(position);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contributors_are_limited_singly_and_together() {
        let uploads = Uploads(Mutex::default());
        let all_of = |number| {
            let contributor = Contributor::Client(NodeId::from_bytes([number; 10]));
            std::iter::from_fn(|| uploads.admit(contributor).ok()).collect::<Vec<_>>()
        };
        let [first, second, third, fourth] = [1, 2, 3, 4].map(all_of);
        assert_eq!([first.len(), second.len(), third.len(), fourth.len()], [16, 16, 16, 0]);
        drop(first);
        assert_eq!(all_of(4).len(), 16);
    }
}
