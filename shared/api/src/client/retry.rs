//! Repeats requests while the relay restarts, or while its cluster has no leader.

use super::{Client, Transport};
use crate::{Cause, Error, code};
use base::time::{Duration, Time};

const RETRY_DELAY: Duration = Duration::from_secs(1);
const WAITING_FOR_CLUSTER: &str = "waiting for the cluster to be ready";

/// Longer than a new cluster takes to agree on its protocol level.
const LEVEL_TIMEOUT: Duration = Duration::from_secs(20);
const LEVEL_DELAY: Duration = Duration::from_millis(500);

impl<T: Transport> Client<T> {
    /// Repeats an idempotent request until it succeeds or fails for good, and tells `waiting` what it waits for. Unless the work
    /// `has_begun`, a cluster that cannot serve at all is not waited for: the link is probably wrong.
    pub async fn retry<R>(
        &self,
        has_begun: bool,
        waiting: &dyn Fn(Option<&str>),
        mut request: impl AsyncFnMut() -> Result<R, Error>,
    ) -> Result<R, Error> {
        let (transport, time_max) = (&self.0.transport, self.0.timeouts.retry);
        let (mut failing_since, mut refusals) = (None, 0);
        let mut not_ready_since = None;
        loop {
            let error = match request().await {
                Err(error) if self.moves_for_secret(&error, &mut refusals) => continue,
                Err(error) if self.may_become_ready(&error, &mut not_ready_since) => {
                    waiting(Some(WAITING_FOR_CLUSTER));
                    transport.sleep(RETRY_DELAY).await;
                    continue;
                }
                Err(error) if error.is_temporary() => error,
                answer => {
                    waiting(None);
                    return answer;
                }
            };
            let was_served = error.is_timeout() || error.cause == Cause::Interrupted || error.is(code::BUSY);
            let is_first = failing_since.is_none();
            if is_first && !has_begun && !was_served && !self.0.hosts.choose(transport).await.1 {
                return Err(error);
            }
            if transport.now().since(*failing_since.get_or_insert(transport.now())) >= time_max {
                let message =
                    format!("{}; it has been like this for {} s", error.message, time_max.as_secs());
                return Err(Error { message, ..error });
            }
            waiting(Some(match error.cause {
                Cause::Relay(_) => WAITING_FOR_CLUSTER,
                _ => "waiting for the relay to return",
            }));
            transport.sleep(RETRY_DELAY).await;
        }
    }

    /// Repeats a request while a new cluster is about to reach the protocol level that it needs.
    pub async fn when_ready<R, F: Future<Output = Result<R, Error>>>(
        &self,
        request: impl Fn() -> F,
    ) -> Result<R, Error> {
        let mut not_ready_since = None;
        loop {
            match request().await {
                Err(error) if self.may_become_ready(&error, &mut not_ready_since) => {}
                answer => return answer,
            }
            self.0.transport.sleep(LEVEL_DELAY).await;
        }
    }

    /// Counts from the first refusal, since a long upload may learn of the level only at its end.
    fn may_become_ready(&self, error: &Error, since: &mut Option<Time>) -> bool {
        let now = self.0.transport.now();
        error.is(code::NOT_READY) && now.since(*since.get_or_insert(now)) < LEVEL_TIMEOUT
    }
}
