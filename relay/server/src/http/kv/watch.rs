//! Reports changes of keys, as server-sent events or by long polling. An event's id is its version, so a client can
//! resume after it.

use super::frames;
use super::{LAST_EVENT, NO_SUCH_VERSION, check_prefix, last_event};
use crate::api::KeyChangeList;
use crate::api::view;
use crate::driver::NodeHandle;
use crate::http::access::{Access, validity};
use crate::http::error::{ApiError, ApiResult};
use crate::http::event_schemas::KeyEvent;
use crate::http::query::Query;
use crate::http::{LinkEnd, Shared};
use crate::quotas;
use crate::service::KeyChanges;
use axum::Json;
use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use base::limits;
use base::time::Duration;
use futures_util::{FutureExt as _, StreamExt as _, stream};
use node::api::{Consistency, KeyQuery};
use node::state_machine::Version;
use parking_lot::Mutex;
use serde::Deserialize;
use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use tokio::sync::mpsc;
use tokio::time::sleep;
use utoipa::IntoParams;

/// The longest silence of a stream.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(15);

const WAIT_SECONDS_DEFAULT: u64 = 10;
/// Well below the minute after which proxies give up.
const WAIT_SECONDS_MAX: u64 = 30;

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct WatchParameters {
    /// Only keys with this prefix
    #[serde(default)]
    prefix: String,
    /// Include the new values
    #[serde(default)]
    values: bool,
    /// Report changes after this version, such as that of a list of keys. By default, the current version
    after: Option<Version>,
    /// `stale` follows this node's own copy, even without a quorum. By default, a watch ends when the node has no leader
    #[param(inline)]
    #[serde(default)]
    consistency: Consistency,
}

/// Watch keys
///
/// Sends `watching` first, then `put`, `delete` and `expire`, and `cut` if the server ends the stream.
/// The stream stays open: use `curl -N` to see events as
/// they arrive. Clients that cannot read a stream can use `GET keys/changes`.
#[utoipa::path(
    get, path = "/keys/events", tag = "keys", operation_id = "watch_keys",
    params(
        WatchParameters,
        ("Last-Event-ID" = Option<String>, Header, nullable = false, description = LAST_EVENT),
    ),
    responses(
        (status = 200, body = KeyEvent, content_type = "text/event-stream"),
        (status = 409, description = NO_SUCH_VERSION),
    ),
)]
pub async fn events(
    access: Access,
    Query(WatchParameters { prefix, values, after, consistency }): Query<WatchParameters>,
    headers: HeaderMap,
) -> ApiResult<Response> {
    check_prefix(&prefix)?;
    stream(access.node, prefix, values, consistency, last_event(&headers)?.or(after), Route::Events).await
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct PollParameters {
    /// Seconds to wait for a change; 10 by default
    #[param(minimum = 1, maximum = 30)]
    wait: Option<u64>,
}

/// Wait for changes of keys
///
/// Responds as soon as there are changes, or with an empty list after `wait` seconds (long polling). To continue, pass
/// the response's `version` as `after`.
#[utoipa::path(
    get, path = "/keys/changes", tag = "keys", operation_id = "poll_keys",
    params(WatchParameters, PollParameters),
    responses((status = 200, body = KeyChangeList), (status = 409, description = NO_SUCH_VERSION)),
)]
pub async fn changes(
    access: Access,
    Query(WatchParameters { prefix, values, after, consistency }): Query<WatchParameters>,
    Query(PollParameters { wait }): Query<PollParameters>,
    State(state): State<Shared>,
    headers: HeaderMap,
) -> ApiResult<Json<KeyChangeList>> {
    check_prefix(&prefix)?;
    let wait = wait.unwrap_or(WAIT_SECONDS_DEFAULT);
    if !(1..=WAIT_SECONDS_MAX).contains(&wait) {
        let message = format!("a request can wait for 1 to {WAIT_SECONDS_MAX} seconds");
        return Err(ApiError::bad_request(message).hint("repeat the request to wait longer"));
    }
    let mut share = quotas::watch(access.from)?;
    let version = start(&access.node, consistency, after).await?;
    let link = validity(&headers).filter(|_| state.token.is_some());
    let changes = tokio::select! {
        // Changes that are made after the client's link has ended must not reach it.
        biased;
        end = LinkEnd::wait_for(link, state.revoked_links()) => return Err(end.into()),
        changes = next_changes(&access.node, &prefix, version, consistency, Duration::from_secs(wait)) => changes?,
        () = share.evicted() => return Err(quotas::too_many_watches()),
    };
    Ok(Json(match changes {
        KeyChanges::Known { events, next } => {
            let changes = events.into_iter().map(|event| view::key_change(event, values)).collect();
            KeyChangeList { changes, version: next, missed: false }
        }
        KeyChanges::Missed { version } => KeyChangeList { changes: Vec::new(), version, missed: true },
    }))
}

/// Waits for changes. If there are none in time, the position still moves past those of other keys: it would otherwise leave
/// the history, and be reported as `missed`.
async fn next_changes(
    node: &NodeHandle,
    prefix: &str,
    after: Version,
    consistency: Consistency,
    wait: Duration,
) -> ApiResult<KeyChanges> {
    let none_in_time = async {
        sleep(wait).await;
        version_now(node, Consistency::Stale).await
    };
    let mut changes = pin!(node.watch_keys(prefix.to_owned(), after));
    let version = tokio::select! {
        biased;
        changes = &mut changes => return Ok(changes?),
        error = node.cut_off(), if consistency == Consistency::Linearizable => return Err(error.into()),
        version = none_in_time => version?,
    };
    // The node answers in order, so any change up to that version has been reported by now, if only since the last poll.
    match tokio::task::unconstrained(changes).now_or_never() {
        Some(changes) => Ok(changes?),
        None => Ok(KeyChanges::Known { events: Vec::new(), next: version.max(after) }),
    }
}

/// The version after which a watch reports changes.
async fn start(node: &NodeHandle, consistency: Consistency, after: Option<Version>) -> ApiResult<Version> {
    let Some(after) = after else { return version_now(node, consistency).await };
    tokio::select! {
        biased;
        error = node.cut_off(), if consistency == Consistency::Linearizable => Err(error.into()),
        known = known(node, after) => known,
    }
}

/// The route by which a watch was requested.
#[derive(Clone, Copy, PartialEq)]
pub enum Route {
    Events,
    /// `kv?watch=true`. The packages resume it by themselves, and pass each event on to programs that expect `cut` only if they
    /// are too slow. Unless it `needs_leader`, only its first version is as consistent as requested.
    List {
        needs_leader: bool,
    },
}

/// The version of the last event that a client was given. With it, the listener can say why it ends a stream.
#[derive(Clone)]
pub struct Delivered(Arc<Mutex<Version>>);

impl Delivered {
    pub fn last_event(&self, reason: &str) -> Bytes {
        frames::cut(*self.0.lock(), reason)
    }
}

/// Starts a stream of [`KeyEvent`].
pub async fn stream(
    node: NodeHandle,
    prefix: String,
    values: bool,
    consistency: Consistency,
    after: Option<Version>,
    route: Route,
) -> ApiResult<Response> {
    let needs_leader = route != Route::List { needs_leader: false };
    let later = if needs_leader { consistency } else { Consistency::Stale };
    let after = start(&node, if after.is_some() { later } else { consistency }, after).await?;
    let consistency = later;
    // Back-pressure: one event is buffered here, and the rest of its page in the feeding task.
    let (reader, events) = mpsc::channel(1);
    let stall_max = limits::WATCH_STALL_MAX;
    tokio::spawn(
        Watch { node, prefix, values, consistency, after, sent: after, stall_max, reader }.feed(route),
    );

    let headers = [(header::CONTENT_TYPE, "text/event-stream"), (header::CACHE_CONTROL, "no-cache")];
    let delivered = Delivered(Arc::new(Mutex::new(after)));
    let mut response = (headers, as_body(events, delivered.clone())).into_response();
    if route == Route::Events {
        response.extensions_mut().insert(delivered);
    }
    Ok(response)
}

fn as_body(mut events: mpsc::Receiver<(Version, Bytes)>, delivered: Delivered) -> Body {
    let deliver = move |(version, frame)| {
        *delivered.0.lock() = version;
        Ok::<Bytes, Infallible>(frame)
    };
    Body::from_stream(stream::poll_fn(move |context| events.poll_recv(context)).map(deliver))
}

/// Validates the version to resume from, asking the leader if this node lags. A version that does not exist comes from
/// an earlier cluster in this room.
async fn known(node: &NodeHandle, after: Version) -> ApiResult<Version> {
    let mut latest = version_now(node, Consistency::Stale).await?;
    if after > latest {
        latest = version_now(node, Consistency::Linearizable).await?;
    }
    if after <= latest {
        return Ok(after);
    }
    let message = format!("there is no change {after} of keys here: the latest is {latest}");
    Err(ApiError::conflict(message).hint("list the keys, and watch from the version of the list"))
}

/// The current version. If the read is linearizable, a watch sees every write acknowledged after it began.
async fn version_now(node: &NodeHandle, consistency: Consistency) -> ApiResult<Version> {
    let query = KeyQuery { limit: 1, ..KeyQuery::default() };
    Ok(node.keys(query, consistency).await?.version)
}

struct Watch {
    node: NodeHandle,
    prefix: String,
    values: bool,
    consistency: Consistency,
    /// The version to poll from.
    after: Version,
    /// The last version sent to the client.
    sent: Version,
    stall_max: Duration,
    reader: mpsc::Sender<(Version, Bytes)>,
}

/// Why a stream ends.
#[derive(Debug, PartialEq)]
enum End {
    Disconnected,
    TooSlow,
    /// The node has stopped, is overloaded, or has no leader, as this error code says.
    NoAnswer(&'static str),
}

impl Watch {
    async fn feed(mut self, route: Route) {
        let Err(end) = self.follow().await;
        self.finish(end, route).await;
    }

    async fn follow(&mut self) -> Result<Infallible, End> {
        self.send(self.after, frames::position("watching", self.after)).await?;
        loop {
            let changes =
                next_changes(&self.node, &self.prefix, self.after, self.consistency, KEEP_ALIVE_INTERVAL);
            let changes = tokio::select! {
                changes = changes => changes.map_err(|error| End::NoAnswer(error.code()))?,
                () = self.reader.closed() => return Err(End::Disconnected),
            };
            match changes {
                KeyChanges::Known { events, next } => {
                    if events.is_empty() {
                        self.send(next, frames::keep_alive((next != self.sent).then_some(next))).await?;
                    }
                    for event in events {
                        self.send(event.version, frames::change(event, self.values).ok_or(End::TooSlow)?)
                            .await?;
                    }
                    self.after = next;
                }
                KeyChanges::Missed { version } => {
                    self.send(version, frames::position("missed", version)).await?;
                    self.after = version;
                }
            }
        }
    }

    /// Sends an event. Times out if the client stalls, because the pending events hold memory.
    async fn send(&mut self, version: Version, frame: Bytes) -> Result<(), End> {
        let sent = tokio::time::timeout(self.stall_max, self.reader.send((version, frame))).await;
        sent.map_err(|_| End::TooSlow)?.map_err(|_| End::Disconnected)?;
        self.sent = version;
        Ok(())
    }

    /// If the client does not read this either, the listener closes its connection.
    async fn finish(self, end: End, route: Route) {
        let reason = match end {
            End::TooSlow => "too_slow",
            End::NoAnswer(code) if route == Route::Events => code,
            End::NoAnswer(_) | End::Disconnected => return,
        };
        let _disconnected = self.reader.send((self.sent, frames::cut(self.sent, reason))).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use node::api::Reply;
    use node::state_machine::{KeyEvent, KeyHappened};
    use tokio::sync::broadcast;

    #[tokio::test]
    async fn a_stalled_watcher_is_cut_off_and_told_where_to_resume() {
        let node = NodeHandle::mock(broadcast::channel(1).0, |_| {
            let put = KeyHappened::Put { value: vec![b'v'; 1000].into(), expires_at: None };
            let event = |n| KeyEvent {
                key: "k".parse().unwrap(),
                version: Version::new(n),
                happened: put.clone(),
                by: None,
            };
            Ok(Reply::KeyEvents { events: (8..100).map(event).collect(), next: Version::new(100) })
        });
        let (reader, events) = mpsc::channel(1);
        let after = Version::new(7);
        let (prefix, values, stall_max) = (String::new(), true, Duration::ZERO);
        let mut watch = Watch {
            node,
            prefix,
            values,
            consistency: Consistency::Linearizable,
            after,
            sent: after,
            stall_max,
            reader,
        };
        assert_eq!(watch.follow().await, Err(End::TooSlow));
        let body = as_body(events, Delivered(Arc::new(Mutex::new(after))));
        let ((), read) =
            tokio::join!(watch.finish(End::TooSlow, Route::Events), axum::body::to_bytes(body, 1 << 20));
        let expected = "event: watching\ndata: {\"version\":7}\nid: 7\n\nevent: cut\ndata: {\"version\":7,\"reason\":\"too_slow\"}\n\n";
        assert_eq!(read.unwrap(), expected);
    }
}
