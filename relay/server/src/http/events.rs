//! Streams a node's events: as server-sent events for programs, and in a binary format for view-only pages.

use super::access::{Access, Id};
use super::description::Binary;
use super::error::ApiResult;
use super::event_schemas::{ClusterEvent, Forgotten, JobEvent, Removed};
use super::query::NoParameters;
use super::{Shared, cluster};
use crate::api::view;
use crate::driver::NodeHandle;
use crate::service::SeenEvents;
use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::header;
use axum::response::sse::{self, KeepAlive, Sse};
use axum::response::{IntoResponse as _, Response};
use base::ids::{JobId, RelayId};
use futures_util::{Stream, StreamExt as _, stream};
use node::api::{Event, stream as frames};
use node::state_machine::{BlockRef, Document, Job, JobState};
use node::wire::host::RELAYS_HEADER;
use relay::broker::RelayState;
use rooms::Judgement;
use serde::Serialize;
use std::collections::VecDeque;
use std::convert::Infallible;
use std::hash::{BuildHasher as _, RandomState};
use std::mem::{Discriminant, discriminant};
use std::sync::Arc;
use std::sync::LazyLock;
use std::time::Duration;
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::RecvError;
use tokio::time::{Instant, Interval, MissedTickBehavior, interval, timeout_at};

const LOG: &str = "relay::http::events";

type SseItem = Result<sse::Event, Infallible>;

/// Follow a job
///
/// Sends `job` (`JobView`) first, then `progress` (`ProgressView`) while the job runs. Sends `job` again when the
/// members it waits for change, and when it ends. The stream then closes. It closes early if this node loses its leader.
#[utoipa::path(
    get, path = "/jobs/{job}/events", tag = "counts", operation_id = "follow_job",
    params(("job" = JobId, Path, description = "The job's id")),
    responses((status = 200, body = JobEvent, content_type = "text/event-stream")),
)]
pub async fn of_job(
    access: Access,
    Id(job): Id<JobId>,
    _: NoParameters,
) -> ApiResult<Sse<impl Stream<Item = SseItem>>> {
    // Subscribes before reading the job, so that its end cannot be missed.
    let events = access.node.events();
    let found = access.node.job(job).await?;
    let waiting_for = access.node.cluster().await?.waiting_for(&found);
    let watch = JobWatch { node: access.node, events, job: found, waiting_for };
    let first = stream::iter([watch.job_event()]);
    Ok(Sse::new(first.chain(stream::unfold(watch, JobWatch::next))).keep_alive(KeepAlive::default()))
}

struct JobWatch {
    node: NodeHandle,
    events: Receiver<Event>,
    job: Job,
    waiting_for: Vec<String>,
}

impl JobWatch {
    async fn next(mut self) -> Option<(SseItem, JobWatch)> {
        if self.job.state != JobState::Running {
            return None;
        }
        loop {
            let next = tokio::select! {
                biased;
                next = next_event(&self.node, &mut self.events) => next,
                // The job may end without this node. The client reconnects, perhaps to another relay.
                _ = self.node.cut_off() => return None,
            };
            match next {
                Ok(Event::Job(job)) if job.id == self.job.id => {
                    self.job = self.node.as_seen(*job).await.ok()?;
                    return Some((self.job_event(), self));
                }
                Ok(Event::Cluster(view)) => {
                    let waiting_for = view.waiting_for(&self.job);
                    if waiting_for != self.waiting_for {
                        self.waiting_for = waiting_for;
                        return Some((self.job_event(), self));
                    }
                }
                Ok(Event::Progress(all)) => {
                    if let Some(progress) = all.iter().find(|progress| progress.job == self.job.id) {
                        return Some((Ok(event("progress", &view::progress(progress))), self));
                    }
                }
                Ok(_) => {}
                // The job may have ended in one of the missed events.
                Err(RecvError::Lagged(_)) => {
                    self.job = self.node.job(self.job.id).await.ok()?;
                    return Some((self.job_event(), self));
                }
                Err(RecvError::Closed) => return None,
            }
        }
    }

    fn job_event(&self) -> SseItem {
        let mut view = view::job(&self.job);
        if self.job.state == JobState::Running {
            view.waiting_for.clone_from(&self.waiting_for);
        }
        Ok(event("job", &view))
    }
}

/// Follow the cluster's events
///
/// The events are `cluster` (`ClusterView`, first and on every change), `progress` (a list of `ProgressView`), `job`
/// (`JobView`), `forgotten`, `document` (`DocumentView`), `removed`, `fields` (by text id), and `happened` (`Happened`,
/// for a timeline). The stream stays open: use `curl -N` to see events as they arrive.
#[utoipa::path(
    get, path = "/cluster/events", tag = "cluster", operation_id = "follow_cluster",
    responses((status = 200, body = ClusterEvent, content_type = "text/event-stream")),
)]
pub async fn of_cluster(
    access: Access,
    State(state): State<Shared>,
    _: NoParameters,
) -> ApiResult<Sse<impl Stream<Item = SseItem>>> {
    let events = access.node.events();
    let first = access.node.cluster().await?;
    let mut check = interval(RELAY_CHECK_INTERVAL);
    check.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let seen = SeenEvents::of_changes(access.node.clone()).await;
    let unsent = VecDeque::new();
    let mut watch =
        ClusterWatch { access, state, events, seen, unsent, check, relays: Vec::new(), rooms: None };
    let first = stream::iter([Ok(watch.cluster_event(first).await)]);
    Ok(Sse::new(first.chain(stream::unfold(watch, ClusterWatch::next))).keep_alive(KeepAlive::default()))
}

/// Nodes know nothing of relays, so no event reports that one has come or gone.
const RELAY_CHECK_INTERVAL: Duration = Duration::from_secs(1);

struct ClusterWatch {
    access: Access,
    state: Shared,
    events: Receiver<Event>,
    seen: SeenEvents,
    unsent: VecDeque<Event>,
    check: Interval,
    /// The relays in the latest `cluster` event, with their states and numbers of members.
    relays: Vec<(RelayId, Discriminant<RelayState>, usize)>,
    /// The state of the kept rooms at that time.
    rooms: Option<Arc<Judgement>>,
}

impl ClusterWatch {
    async fn next(mut self) -> Option<(SseItem, ClusterWatch)> {
        loop {
            while let Some(event) = self.unsent.pop_front() {
                if let Event::Cluster(view) = event {
                    return Some((Ok(self.cluster_event(*view).await), self));
                }
                if let Some(item) = to_sse(event) {
                    return Some((Ok(item), self));
                }
            }

            let view = tokio::select! {
                event = next_event(&self.access.node, &mut self.events) => match event {
                    Ok(event) => {
                        self.unsent.extend(self.seen.translate(event, &self.events).await);
                        None
                    }
                    // A fresh view of the cluster replaces the missed events.
                    Err(RecvError::Lagged(_)) => {
                        self.seen.note_lag();
                        self.access.node.cluster().await.ok()
                    }
                    Err(RecvError::Closed) => return None,
                },
                _ = self.check.tick() => match self.current_relays() == self.relays && self.current_rooms() == self.rooms {
                    true => None,
                    false => self.access.node.cluster().await.ok(),
                },
            };
            if let Some(view) = view {
                return Some((Ok(self.cluster_event(view).await), self));
            }
        }
    }

    async fn cluster_event(&mut self, view: node::api::ClusterView) -> sse::Event {
        self.relays = self.current_relays();
        self.rooms = self.current_rooms();
        event("cluster", &cluster::complete(view, &self.access, &self.state).await)
    }

    fn current_rooms(&self) -> Option<Arc<Judgement>> {
        self.state
            .rooms
            .as_ref()
            .filter(|_| self.access.room == self.state.room)
            .map(|rooms| rooms.judgement())
    }

    fn current_relays(&self) -> Vec<(RelayId, Discriminant<RelayState>, usize)> {
        let relays = self.state.hub.iter().flat_map(|hub| hub.mesh_status(&self.access.room).relays);
        relays.map(|relay| (relay.relay, discriminant(&relay.state), relay.members)).collect()
    }
}

/// The next event, or `Closed` once the node has stopped. The channel itself stays open while any handle exists.
pub async fn next_event(node: &NodeHandle, events: &mut Receiver<Event>) -> Result<Event, RecvError> {
    tokio::select! {
        // Delivers the remaining events first.
        biased;
        event = events.recv() => event,
        _ = node.ended() => Err(RecvError::Closed),
    }
}

fn to_sse(happened: Event) -> Option<sse::Event> {
    match happened {
        Event::Progress(jobs) => {
            Some(event("progress", &jobs.iter().map(view::progress).collect::<Vec<_>>()))
        }
        Event::Job(job) => Some(event("job", &view::job(&job))),
        Event::DocumentAdded(document) => Some(event("document", &view::document(&document))),
        Event::DocumentRemoved(id) => Some(event("removed", &Removed { document: id })),
        Event::JobForgotten(id) => Some(event("forgotten", &Forgotten { job: id })),
        Event::Fields(texts) => Some(event("fields", &texts)),
        Event::Happened(happening) => Some(event("happened", &happening)),
        Event::Cluster(_) | Event::Identities(_) | Event::Fatal(_) => None,
    }
}

pub fn event(name: &str, data: &impl Serialize) -> sse::Event {
    let named = sse::Event::default().event(name);
    match serde_json::to_string(data) {
        Ok(json) => named.data(json),
        Err(error) => {
            tracing::error!(target: LOG, %error, name, "an event cannot be written as JSON");
            named.data("null")
        }
    }
}

/// The page treats a longer silence as a lost connection.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(5);

/// The content type of the endless stream for view-only pages.
pub const PAGE_STREAM_TYPE: &str = "application/x-wordraft-events";

/// Stream the data of a view-only page
///
/// The format is internal to the page, and may change. Programs should use `/cluster/events`.
#[utoipa::path(
    get, path = "/cluster/live", tag = "cluster", operation_id = "watch_page",
    responses((status = 200, body = Binary, content_type = "application/x-wordraft-events")),
)]
pub async fn of_page(access: Access, State(state): State<Shared>, _: NoParameters) -> ApiResult<Response> {
    let node = access.node;
    // Subscribes before reading the state, so that no event is missed. Duplicates are harmless.
    let events = node.events();
    let (seen, mut state_now) = SeenEvents::of_state(node.clone()).await?;
    // The page takes the texts and jobs at the start for its lists.
    state_now.sort_by_key(|event| !matches!(event, Event::DocumentAdded(_) | Event::Job(_)));
    state_now.push(Event::Cluster(Box::new(node.cluster().await?)));

    let watch = PageWatch { node, events, seen, unsent: state_now.into() };
    let pieces = stream::unfold(watch, PageWatch::next).map(Ok::<_, Infallible>);
    let relays =
        [(RELAYS_HEADER, state.hub.as_ref().map(|hub| hub.addresses().join(" ")).unwrap_or_default())];
    Ok(([(header::CONTENT_TYPE, PAGE_STREAM_TYPE)], relays, Body::from_stream(pieces)).into_response())
}

struct PageWatch {
    node: NodeHandle,
    events: Receiver<Event>,
    seen: SeenEvents,
    unsent: VecDeque<Event>,
}

impl PageWatch {
    /// Ends when the node stops or the page lags behind. The page then reconnects.
    async fn next(mut self) -> Option<(Bytes, PageWatch)> {
        let deadline = Instant::now() + KEEP_ALIVE_INTERVAL;
        while self.unsent.is_empty() && Instant::now() < deadline {
            match timeout_at(deadline, next_event(&self.node, &mut self.events)).await {
                Ok(Err(_) | Ok(Event::Fatal(_))) => return None,
                Ok(Ok(event)) => self.unsent = self.seen.translate(event, &self.events).await,
                Err(_) => break,
            }
        }
        Some((frame(self.unsent.pop_front()), self))
    }
}

/// Stands for a text's blocks, of which there may be many thousands, so that the page can tell when a text has changed.
/// It is keyed, because a plain hash would confirm a guess at the text.
fn digest_of(blocks: &[BlockRef]) -> BlockRef {
    static KEY: LazyLock<RandomState> = LazyLock::new(RandomState::new);
    let digest = KEY.hash_one(Vec::from_iter(blocks.iter().map(|block| block.hash)));
    BlockRef { hash: base::ids::Hash::of(&digest.to_le_bytes()), bytes: 0 }
}

fn frame(event: Option<Event>) -> Bytes {
    let event = event.map(|event| match event {
        Event::DocumentAdded(document) if !document.is_table() => Event::DocumentAdded(Box::new(Document {
            blocks: vec![digest_of(&document.blocks)],
            ..*document
        })),
        event => event,
    });
    frames::write(event.as_ref()).into()
}
