//! A lock as a key that expires: its holder renews it, and knows until when nobody else can have it.
//!
//! The key lives for six intervals. One passes before the renewal, three are for retries, one is for the work to stop, and the last
//! covers clocks that run at different rates.

use super::{Client, Request, Transport, race};
use crate::{Cause, Error, KeyChanged, code};
use base::key::{Key, Version};
use base::time::{Duration, Time};
use http::header::ETAG;
use http::{Method, StatusCode};
use parking_lot::Mutex;
use std::cell::Cell;

/// With less, an ordinary election would lose the lock.
const TTL_MIN: Duration = Duration::from_secs(3);

/// Between two attempts while the cluster is unavailable.
const PAUSE: Duration = Duration::from_millis(200);

/// Timers stand still while the machine is suspended, so a holder reads the clock this often.
const SLEEP_MAX: Duration = Duration::from_secs(1);

pub struct Lease<T> {
    client: Client<T>,
    key: Key,
    /// Unique, so that a write whose answer was lost can be recognised.
    value: String,
    ttl: Duration,
    /// `None` before the lock is acquired.
    held: Mutex<Option<Held>>,
}

/// The latest acknowledged write of the key.
#[derive(Clone, Copy)]
struct Held {
    version: Version,
    /// When its request was sent. The cluster counts the time to live from later on.
    since: Time,
}

#[derive(serde::Deserialize)]
struct Position {
    version: Version,
}

/// Who has the key.
enum Holder {
    Nobody,
    Us(Version),
    Other(Version, String),
}

impl<T: Transport> Lease<T> {
    /// `holder` describes this program to those who wait.
    pub fn new(client: Client<T>, key: Key, holder: &str, ttl: Duration) -> Result<Lease<T>, Error> {
        if ttl < TTL_MIN {
            return Err(Error::invalid(format!("a lock's ttl is at least {} s", TTL_MIN.as_secs()), ""));
        }
        let value = format!("{holder} ({})", client.unique_name());
        Ok(Lease { client, key, value, ttl, held: Mutex::default() })
    }

    /// Waits until the lock is ours, and returns its fencing token. `waiting` gets each other holder. Call [`Lease::release`] even
    /// after an error, since a write may have succeeded.
    pub async fn acquire(
        &self,
        time_max: Option<Duration>,
        waiting: impl FnMut(&str),
    ) -> Result<Version, Error> {
        let has_to_wait = Cell::new(false);
        let too_late = async {
            self.client.0.transport.sleep(time_max.unwrap_or(Duration::MAX)).await;
            // However short the time, a free lock is taken.
            while !has_to_wait.get() {
                self.client.0.transport.sleep(PAUSE).await;
            }
            let message = format!("the lock {} was not free in time", self.key);
            Err(Error::new(code::TIMEOUT, message, "its key's value names the holder"))
        };
        let held = race(self.take(&has_to_wait, waiting), too_late).await?;
        *self.held.lock() = Some(held);
        Ok(held.version)
    }

    /// Renews the lock, and returns only if it is lost. The work must then stop within [`Lease::time_left`].
    pub async fn keep(&self) -> Error {
        let why = loop {
            let Some(held) = *self.held.lock() else { break "it was not acquired".to_owned() };
            while !self.until_interval(1).is_zero() {
                self.client.0.transport.sleep(self.until_interval(1).min(SLEEP_MAX)).await;
            }
            match self.client.timeout(self.until_interval(4), self.renew(held.version)).await {
                Some(Ok(renewed)) => *self.held.lock() = Some(renewed),
                Some(Err(error)) => break error.message,
                None => break "it could not be renewed in time".to_owned(),
            }
        };
        self.lost(&why)
    }

    /// Fails if the lock may have expired, as after this process was suspended.
    pub fn check(&self) -> Result<(), Error> {
        if self.time_left().is_zero() { Err(self.lost("it was not renewed in time")) } else { Ok(()) }
    }

    /// For how long the lock cannot expire.
    pub fn time_left(&self) -> Duration {
        self.until_interval(5)
    }

    /// Deletes the key if it is ours. If that fails, it expires.
    pub async fn release(&self) {
        let release = async {
            let Holder::Us(version) = self.holder().await? else { return Ok(()) };
            let request = Request::for_key(Method::DELETE, &self.key).only_if(Some(version));
            self.client.send(request).await.map(drop)
        };
        let _expires = self.in_time(release).await;
    }

    fn lost(&self, why: &str) -> Error {
        let hint = "check the cluster's status; a longer ttl survives longer outages";
        Error::new(code::CONFLICT, format!("the lock was lost: {why}"), hint)
    }

    /// The time between two renewals.
    pub fn interval(&self) -> Duration {
        self.ttl / 6
    }

    fn until_interval(&self, number: u32) -> Duration {
        let end = self.held.lock().map(|held| held.since + number * self.interval());
        end.unwrap_or_default().since(self.client.0.transport.now())
    }

    async fn take(&self, has_to_wait: &Cell<bool>, mut waiting: impl FnMut(&str)) -> Result<Held, Error> {
        let (mut has_answered, mut seen) = (false, Version::ZERO);
        loop {
            let attempt = async {
                let holder = self.holder().await?;
                has_answered = true;
                match holder {
                    Holder::Nobody => self.in_time(self.write(None)).await,
                    Holder::Us(version) => self.in_time(self.write(Some(version))).await,
                    Holder::Other(version, name) => {
                        has_to_wait.set(true);
                        waiting(&name);
                        seen = self.next_change(seen.max(version)).await?;
                        Ok(None)
                    }
                }
            };
            match attempt.await {
                Ok(Some(held)) => return Ok(held),
                Ok(None) => {}
                // If no relay has ever answered, the link is probably wrong.
                Err(error)
                    if error.is_temporary() && (has_answered || matches!(error.cause, Cause::Relay(_))) =>
                {
                    self.client.0.transport.sleep(PAUSE).await;
                }
                Err(error) => return Err(error),
            }
            has_to_wait.set(true);
        }
    }

    /// Tries until it succeeds, or the lock is gone.
    async fn renew(&self, mut version: Version) -> Result<Held, Error> {
        loop {
            let attempt = async {
                if let Some(held) = self.write(Some(version)).await? {
                    return Ok(Some(held));
                }
                // An earlier attempt may have succeeded without our knowing.
                let Holder::Us(current) = self.holder().await? else {
                    return Err(Error::new(code::CONFLICT, "its key was deleted or overwritten", ""));
                };
                version = current;
                Ok(None)
            };
            match self.in_time(attempt).await {
                Ok(Some(held)) => return Ok(held),
                Ok(None) => {}
                Err(error) if error.is_temporary() => self.client.0.transport.sleep(PAUSE).await,
                Err(error) => return Err(error),
            }
        }
    }

    /// Gives a request one interval, so that there is time to try another relay. A day-long lock need not wait hours for that.
    async fn in_time<R>(&self, request: impl Future<Output = Result<R, Error>>) -> Result<R, Error> {
        let time_max = self.interval().min(self.client.0.timeouts.answer);
        self.client.timeout(time_max, request).await.unwrap_or_else(|| {
            self.client.0.hosts.suspect_current();
            Err(Error::without_answer(Cause::Unanswered, "the relay did not answer in time", ""))
        })
    }

    async fn holder(&self) -> Result<Holder, Error> {
        let request = Request::for_key(Method::GET, &self.key).urgent();
        let (response, value) = match self.client.download(request).await {
            Err(error) if error.is(code::NOT_FOUND) => return Ok(Holder::Nobody),
            found => found?,
        };
        let version = Version::new(response.number(ETAG).unwrap_or_default());
        let name = || {
            String::from_utf8_lossy(&value).split(" (").next().unwrap_or_default().chars().take(100).collect()
        };
        Ok(if value == self.value.as_bytes() { Holder::Us(version) } else { Holder::Other(version, name()) })
    }

    /// `None` if the key does not have the expected version.
    async fn write(&self, expected: Option<Version>) -> Result<Option<Held>, Error> {
        let request =
            Request::for_key(Method::PUT, &self.key).urgent().only_if(expected).body(self.value.clone());
        let since = self.client.0.transport.now();
        match self.client.fetch(request.query(&[("ttl", format!("{}ms", self.ttl.as_millis()))])).await {
            Ok(KeyChanged { version, .. }) => Ok(Some(Held { version, since })),
            Err(error) if error.status() == Some(StatusCode::PRECONDITION_FAILED) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Waits for a change of the key, or for some seconds. Returns the version to wait from next time.
    async fn next_change(&self, after: Version) -> Result<Version, Error> {
        let request = Request::get("keys/changes").query(&[("prefix", &self.key)]).query(&[("after", after)]);
        Ok(self.client.fetch::<Position>(request).await?.version)
    }
}
