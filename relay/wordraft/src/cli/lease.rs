//! A lock as a key that expires: its holder renews it, and knows until when nobody else can have it.

use super::client::Client;
use super::failure::{Failure, Kind};
use super::{kv, parts};
use node::state_machine::{Key, Version};
use reqwest::{Method, RequestBuilder, StatusCode, header};
use server::api::{KeyChanged, key_path};
use server::person;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// Between two attempts while the cluster is unavailable.
const PAUSE: Duration = Duration::from_millis(200);

pub struct Lease {
    client: Client,
    key: Key,
    /// Unique, so that a write whose answer was lost can be recognised.
    value: String,
    ttl: Duration,
}

/// The latest acknowledged write of the key.
#[derive(Clone, Copy, Debug)]
pub struct Held {
    pub version: Version,
    /// When its request was sent. The cluster counts the time to live from later on.
    pub since: Instant,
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

impl Lease {
    pub fn new(client: Client, key: Key, ttl: Duration) -> Lease {
        let value = format!(
            "{} on {}, process {} ({})",
            person::name(),
            wordraft_relay::os::host_name(),
            std::process::id(),
            parts::name()
        );
        Lease { client, key, value, ttl }
    }

    /// A holder renews this often, and gives each request as much time.
    pub fn interval(&self) -> Duration {
        self.ttl / 6
    }

    /// Waits until the lock is ours, and calls `waiting` with each other holder.
    pub async fn acquire(&self, mut waiting: impl FnMut(&str)) -> Result<Held, Failure> {
        let mut is_known = false;
        let mut seen = Version::ZERO;
        loop {
            let attempt = async {
                let holder = self.holder().await?;
                is_known = true;
                match holder {
                    Holder::Nobody => self.in_time(self.write(None)).await,
                    Holder::Us(version) => self.in_time(self.write(Some(version))).await,
                    Holder::Other(version, name) => {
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
                Err(failure) if failure.is_temporary() && (is_known || failure.api_code().is_some()) => {
                    sleep(PAUSE).await
                }
                Err(failure) => return Err(failure),
            }
        }
    }

    /// Tries until it succeeds, or the lock is gone. The caller stops waiting before the key can expire.
    pub async fn renew(&self, held: Held) -> Result<Held, Failure> {
        let mut version = held.version;
        loop {
            let attempt = async {
                if let Some(held) = self.write(Some(version)).await? {
                    return Ok(Some(held));
                }
                // An earlier attempt may have succeeded without our knowing.
                let Holder::Us(current) = self.holder().await? else {
                    return Err(Failure::conflict("its key was deleted or overwritten"));
                };
                version = current;
                Ok(None)
            };
            match self.in_time(attempt).await {
                Ok(Some(held)) => return Ok(held),
                Ok(None) => {}
                Err(failure) if failure.is_temporary() => sleep(PAUSE).await,
                Err(failure) => return Err(failure),
            }
        }
    }

    /// Deletes the key if it is ours. If that fails, it expires.
    pub async fn release(&self) {
        let release = async {
            let Holder::Us(version) = self.holder().await? else { return Ok(()) };
            self.client.send(only_if(self.request(Method::DELETE), Some(version))).await.map(drop)
        };
        if let Err(failure) = self.in_time(release).await {
            tracing::debug!("the lock was not released: {failure}");
        }
    }

    async fn in_time<T>(&self, request: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
        timeout(self.interval(), request).await.unwrap_or_else(|_| {
            self.client.distrust_relay();
            Err(Failure::new(Kind::TimedOut, "the relay did not answer in time"))
        })
    }

    async fn holder(&self) -> Result<Holder, Failure> {
        let mut response = match self.client.send(self.request(Method::GET)).await {
            Err(failure) if failure.api_code() == Some("not_found") => return Ok(Holder::Nobody),
            response => response?,
        };
        let version = kv::number(&response, header::ETAG).map(Version::new).unwrap_or_default();
        let mut value = Vec::new();
        while let Some(piece) = self.client.piece(&mut response).await? {
            value.extend_from_slice(&piece);
        }
        let name = || {
            String::from_utf8_lossy(&value).split(" (").next().unwrap_or_default().chars().take(100).collect()
        };
        Ok(if value == self.value.as_bytes() { Holder::Us(version) } else { Holder::Other(version, name()) })
    }

    /// `None` if the key does not have the expected version.
    async fn write(&self, expected: Option<Version>) -> Result<Option<Held>, Failure> {
        let request = only_if(self.request(Method::PUT), expected).body(self.value.clone());
        let since = Instant::now();
        let response =
            self.client.exchange(request.query(&[("ttl", format!("{}ms", self.ttl.as_millis()))])).await?;
        if response.status() == StatusCode::PRECONDITION_FAILED {
            return Ok(None);
        }
        let KeyChanged { version, .. } =
            self.client.read(self.client.checked(response).await?, Duration::MAX).await?;
        Ok(Some(Held { version, since }))
    }

    /// Waits for a change of the key, or for some seconds. Returns the version to wait from next time.
    async fn next_change(&self, after: Version) -> Result<Version, Failure> {
        let request = self.client.request(Method::GET, "keys/changes");
        let request = request.query(&[("prefix", self.key.to_string()), ("after", after.to_string())]);
        Ok(self.client.fetch::<Position>(request).await?.version)
    }

    fn request(&self, method: Method) -> RequestBuilder {
        self.client.request(method, &key_path(&self.key))
    }
}

/// `None`: only if the key does not exist.
pub fn only_if(request: RequestBuilder, expected: Option<Version>) -> RequestBuilder {
    match expected {
        None => request.header(header::IF_NONE_MATCH, "*"),
        Some(version) => request.header(header::IF_MATCH, format!("\"{version}\"")),
    }
}
