//! Chooses among the hosts of a link: the first that is ready, and then the same one for as long as it answers.

use super::transport::{Body, Outgoing, Transport, timeout};
use base::time::{Duration, Time};
use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::future::join;
use futures_util::stream::FuturesUnordered;
use http::{HeaderMap, Method, StatusCode};
use parking_lot::Mutex;
use session::host::is_loopback;

/// How long a host has to answer before the next one is asked, too.
const HEAD_START: Duration = Duration::from_millis(250);

/// The same for the host in use, which may have half of an upload. It is also how long its last answer vouches for it.
const TRUST_TIME: Duration = Duration::from_secs(1);

const PROBE_TIME_MAX: Duration = Duration::from_secs(3);

/// A host is left if it misses this many probes in a row while another answers them. They are this far apart, and may take as long.
const MISSED_PROBES_MAX: usize = 3;
const LIVENESS_INTERVAL: Duration = Duration::from_millis(1500);

pub(super) struct Hosts {
    /// Never empty.
    pub origins: Vec<String>,
    choice: Mutex<Choice>,
}

#[derive(Clone, Copy, Default)]
struct Choice {
    index: usize,
    standing: Standing,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Standing {
    /// It has not been tried, or has failed.
    #[default]
    Unknown,
    /// When it last served a request.
    Served(Time),
    /// Any other host that is ready is preferred.
    Suspect,
}

/// Whether all these origins are on this machine.
pub fn are_loopback(origins: &[String]) -> bool {
    origins.iter().filter_map(|origin| origin.split_once("://")).all(|(_, host)| is_loopback(host))
}

/// `None` if the host does not answer in time.
async fn probe(transport: &impl Transport, url: String, time: Duration) -> Option<StatusCode> {
    let request =
        Outgoing { method: Method::GET, url, headers: HeaderMap::new(), body: Body::Whole(Bytes::new()) };
    Some(timeout(transport, time, transport.send(request)).await?.ok()?.0)
}

impl Hosts {
    pub fn new(origins: Vec<String>) -> Hosts {
        Hosts { origins, choice: Mutex::default() }
    }

    pub fn current(&self) -> &str {
        &self.origins[self.choice.lock().index]
    }

    /// Records that a host has served a request, or has failed to. Another request may have moved on meanwhile.
    pub fn note(&self, origin: &str, served_at: Option<Time>) {
        let mut choice = self.choice.lock();
        if self.origins[choice.index] == origin {
            choice.standing = served_at.map_or(Standing::Unknown, Standing::Served);
        }
    }

    /// Prefers another host for the next request. One that was cut off still calls itself ready for some seconds.
    pub fn suspect_current(&self) {
        self.choice.lock().standing = Standing::Suspect;
    }

    /// Returns when `origin` keeps failing the probe at this path, while another host passes it. Race it against whatever waits for
    /// `origin`: no timeout could tell a hung relay from a long count or a slow line.
    pub async fn until_failing(&self, transport: &impl Transport, origin: &str, path: &str) {
        if self.origins.len() == 1 {
            return std::future::pending().await;
        }
        let passes = |origin: &str| {
            let answer = probe(transport, format!("{origin}/{path}"), LIVENESS_INTERVAL);
            async { answer.await.is_some_and(|status| !status.is_server_error()) }
        };
        transport.sleep(LIVENESS_INTERVAL).await;
        let mut missed = 0;
        while missed < MISSED_PROBES_MAX {
            let fails_alone = async {
                let others = self.origins.iter().filter(|other| *other != origin);
                let others: FuturesUnordered<_> = others.map(|other| passes(other)).collect();
                !passes(origin).await && others.any(std::future::ready).await
            };
            let (is_missed, ()) = join(fails_alone, transport.sleep(LIVENESS_INTERVAL)).await;
            missed = if is_missed { missed + 1 } else { 0 };
        }
    }

    /// The host for the next request, and whether it is known to be ready. If none is, one that answers at all, since it can say why.
    pub async fn choose(&self, transport: &impl Transport) -> (&str, bool) {
        let Choice { index, standing } = *self.choice.lock();
        let is_in_use = matches!(standing, Standing::Served(_));
        let is_trusted = matches!(standing, Standing::Served(at) if transport.now().since(at) < TRUST_TIME);
        let count = self.origins.len();
        if count == 1 || is_trusted {
            return (&self.origins[index], is_trusted);
        }
        let first = index + usize::from(standing == Standing::Suspect);
        let mut untried = (first..first + count).map(|host| host % count);
        let ask = |host: usize| {
            let answer = probe(transport, format!("{}/readyz", self.origins[host]), PROBE_TIME_MAX);
            async move { (host, answer.await) }
        };
        let (mut probes, mut alive) = (FuturesUnordered::new(), None);
        let mut head_start = if is_in_use { TRUST_TIME } else { HEAD_START };
        let (chosen, is_ready) = loop {
            probes.extend(untried.next().map(&ask));
            match timeout(transport, head_start, probes.next()).await {
                Some(Some((host, Some(status)))) if status.is_success() || host == index && is_in_use => {
                    break (host, status.is_success());
                }
                Some(Some((host, status))) => alive = alive.or(status.map(|_| host)),
                // If no probe gets through, the hosts take turns.
                Some(None) => break (alive.unwrap_or((index + usize::from(!is_in_use)) % count), false),
                None => head_start = HEAD_START,
            }
        };
        let mut choice = self.choice.lock();
        if choice.index != chosen {
            *choice = Choice { index: chosen, standing: Standing::Unknown };
        }
        (&self.origins[chosen], is_ready)
    }
}
