//! Chooses among the hosts of a link: the first that is ready, and then the same one for as long as it answers.

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use parking_lot::Mutex;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long a host has to answer before the next one is asked, too.
const HEAD_START: Duration = Duration::from_millis(250);

/// The same for the host in use, which may have half of an upload. It is also how long its last answer vouches for it.
const TRUST_TIME: Duration = Duration::from_secs(1);

const PROBE_TIME_MAX: Duration = Duration::from_secs(3);

/// A host hangs if it misses this many probes in a row while another answers them. They are this far apart, and may take as long.
const MISSED_PROBES_MAX: usize = 3;
const LIVENESS_INTERVAL: Duration = Duration::from_millis(1500);

#[derive(Debug)]
pub struct Hosts {
    /// Never empty.
    origins: Vec<String>,
    choice: Mutex<Choice>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Choice {
    index: usize,
    /// When it last answered. `None` at first, and after a failure.
    answered: Option<Instant>,
}

impl Hosts {
    pub fn new(origins: Vec<String>) -> Hosts {
        Hosts { origins, choice: Mutex::default() }
    }

    pub fn are_several(&self) -> bool {
        self.origins.len() > 1
    }

    pub fn current(&self) -> &str {
        &self.origins[self.choice.lock().index]
    }

    /// Records whether the current host has served a request.
    pub fn note(&self, has_served: bool) {
        self.choice.lock().answered = has_served.then(Instant::now);
    }

    /// Returns when `origin` hangs, or is out of reach, while another host is not. Race it against whatever waits for `origin`:
    /// no timeout could tell a hung relay from a long count or a slow line.
    pub async fn until_hung(&self, http: &reqwest::Client, origin: &str) {
        let answers = async |origin: &str| {
            http.get(format!("{origin}/livez"))
                .timeout(LIVENESS_INTERVAL)
                .send()
                .await
                .is_ok_and(|answer| !answer.status().is_server_error())
        };
        let mut missed = 0;
        while missed < MISSED_PROBES_MAX {
            if missed == 0 {
                sleep(if self.are_several() { LIVENESS_INTERVAL } else { Duration::MAX }).await;
            }
            let next = Instant::now() + LIVENESS_INTERVAL;
            let others = self.origins.iter().filter(|other| *other != origin);
            let others: FuturesUnordered<_> = others.map(|other| answers(other)).collect();
            missed =
                if !answers(origin).await && others.any(std::future::ready).await { missed + 1 } else { 0 };
            tokio::time::sleep_until(next).await;
        }
        self.note(false);
    }

    /// The host for the next request. If none is ready, one that answers at all, since it can say why.
    pub async fn choose(&self, http: &reqwest::Client) -> &str {
        let Choice { index, answered } = *self.choice.lock();
        if !self.are_several() || answered.is_some_and(|at| at.elapsed() < TRUST_TIME) {
            return &self.origins[index];
        }
        let probe = async |index: usize| {
            let request = http.get(format!("{}/readyz", self.origins[index])).timeout(PROBE_TIME_MAX);
            (index, request.send().await.ok().map(|answer| answer.status().is_success()))
        };
        let mut untried = (0..self.origins.len()).map(|step| (index + step) % self.origins.len());
        let (mut probes, mut chosen) = (FuturesUnordered::new(), None);
        let mut head_start = if answered.is_some() { TRUST_TIME } else { HEAD_START };
        loop {
            probes.extend(untried.next().map(&probe));
            tokio::select! {
                probed = probes.next() => match probed {
                    Some((host, Some(is_ready))) if is_ready || host == index && answered.is_some() => {
                        chosen = Some(host);
                        break;
                    }
                    Some((host, Some(_))) => drop(chosen.get_or_insert(host)),
                    Some((_, None)) => {}
                    None => break,
                },
                () = sleep(head_start) => head_start = HEAD_START,
            }
        }
        let index = chosen.unwrap_or(index);
        self.choice.lock().index = index;
        &self.origins[index]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::http::StatusCode;
    use tokio::net::TcpListener;

    /// A host that answers `/readyz` with this status, or accepts connections and hangs.
    async fn host(status: Option<StatusCode>) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let origin = format!("http://{}", listener.local_addr().unwrap());
        let answer = async move || match status {
            Some(status) => status,
            None => std::future::pending().await,
        };
        tokio::spawn(async move { axum::serve(listener, axum::Router::new().fallback(answer)).await });
        origin
    }

    #[tokio::test]
    async fn a_ready_host_is_preferred_to_one_that_is_dead_hangs_or_has_no_quorum() {
        let _installed = rustls::crypto::ring::default_provider().install_default();
        let http = reqwest::Client::builder().no_proxy().tls_certs_only([]).build().unwrap();
        let dead = format!("http://127.0.0.1:{}", testkit::reserve_port());
        let (hung, unready) = (host(None).await, host(Some(StatusCode::SERVICE_UNAVAILABLE)).await);
        let ready = host(Some(StatusCode::OK)).await;
        let hosts = Hosts::new(vec![dead.clone(), hung, unready.clone(), ready.clone()]);
        assert_eq!(hosts.choose(&http).await, ready);
        assert_eq!(Hosts::new(vec![dead, unready.clone()]).choose(&http).await, unready);
    }
}
