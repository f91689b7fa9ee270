//! A process-wide memory budget for buffered requests. Memory is reserved only once data actually arrives.

use crate::fair_share::{FairShare, Share};
use base::limits;
use std::future::{Future, pending};
use std::io;
use std::net::IpAddr;
use std::sync::LazyLock;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// A request waits for memory, since others from the same address are likely to finish soon.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);
const WAIT_MAX: Duration = Duration::from_secs(10);

static BUDGET: LazyLock<FairShare> = LazyLock::new(|| FairShare::new(limits::UNFINISHED_BYTES_MAX));

/// The memory reservation of a request that is still arriving.
#[derive(Debug)]
pub struct Reservation {
    from: IpAddr,
    /// The announced length, or else the largest possible one.
    bytes_max: usize,
    share: Option<Share>,
}

impl Reservation {
    pub fn new(from: IpAddr, bytes_max: usize) -> Reservation {
        Reservation { from, bytes_max, share: None }
    }

    /// Awaits `bytes`, failing on a timeout or eviction. `arrived`: the length received so far.
    pub async fn next<T>(&mut self, arrived: usize, bytes: impl Future<Output = T>) -> io::Result<T> {
        if self.share.is_none() && arrived >= limits::UNFINISHED_BYTES_FREE {
            self.share = Some(self.take().await?);
        }
        let evicted = async {
            match &mut self.share {
                Some(share) => share.evicted().await,
                None => pending().await,
            }
        };
        tokio::select! {
            biased;
            bytes = timeout(limits::UNFINISHED_IDLE_MAX, bytes) => {
                bytes.map_err(|_| io::Error::new(io::ErrorKind::TimedOut, "the rest of the request did not arrive"))
            }
            () = evicted => Err(no_memory()),
        }
    }

    /// Reserves the full length at once, because partial reservations could deadlock.
    async fn take(&self) -> io::Result<Share> {
        let taken = async {
            loop {
                match BUDGET.take(self.from, self.bytes_max) {
                    Some(share) => return share,
                    None => sleep(RETRY_INTERVAL).await,
                }
            }
        };
        timeout(WAIT_MAX, taken).await.map_err(|_| no_memory())
    }
}

fn no_memory() -> io::Error {
    io::Error::new(io::ErrorKind::OutOfMemory, "too many large requests arrive at the same time")
}
