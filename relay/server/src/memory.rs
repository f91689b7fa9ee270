//! Memory for requests that are read as a whole: it is allocated as their bytes arrive, and all ports of a process share one limit.

use crate::fair_share::{FairShare, Share};
use base::limits;
use std::future::{Future, pending};
use std::io;
use std::net::IpAddr;
use std::sync::LazyLock;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Requests wait for memory of others from the same address, which are about to be complete.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);
const WAIT_MAX: Duration = Duration::from_secs(10);

static UNFINISHED: LazyLock<FairShare> = LazyLock::new(|| FairShare::new(limits::UNFINISHED_BYTES_MAX));

/// A request of which a part is still missing.
#[derive(Debug)]
pub struct Unfinished {
    from: IpAddr,
    /// What is announced, or may come.
    bytes_max: usize,
    share: Option<Share>,
}

impl Unfinished {
    pub fn new(from: IpAddr, bytes_max: usize) -> Unfinished {
        Unfinished { from, bytes_max, share: None }
    }

    /// Waits for the next bytes of it. `arrived`: the bytes before.
    pub async fn next<T>(&mut self, arrived: usize, bytes: impl Future<Output = T>) -> io::Result<T> {
        if self.share.is_none() && arrived >= limits::UNFINISHED_BYTES_FREE {
            self.share = Some(self.take().await?);
        }
        let is_needed = async {
            match &mut self.share {
                Some(share) => share.is_needed().await,
                None => pending().await,
            }
        };
        tokio::select! {
            biased;
            bytes = timeout(limits::UNFINISHED_IDLE_MAX, bytes) => {
                bytes.map_err(|_| io::Error::new(io::ErrorKind::TimedOut, "the rest of the request did not arrive"))
            }
            () = is_needed => Err(no_memory()),
        }
    }

    /// All that it may need: requests that wait for each other would never be complete.
    async fn take(&self) -> io::Result<Share> {
        let taken = async {
            loop {
                match UNFINISHED.take(self.from, self.bytes_max) {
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
