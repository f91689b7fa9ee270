//! Streams a node's events: as server-sent events for programs, and in a binary format for view-only pages.

use super::access::{Access, Id, without_passages};
use super::description::Binary;
use super::error::ApiResult;
use super::event_schemas::{ClusterEvent, Forgotten, JobEvent, Removed};
use super::query::NoParameters;
use super::row_events::RowEvents;
use super::{Shared, cluster};
use crate::api::view;
use crate::driver::NodeHandle;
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
use tokio::time::{Interval, MissedTickBehavior, interval, timeout};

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
                    self.job = *job;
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
    let rows = RowEvents::new(access.node.clone(), access.may_read()).await;
    let unsent = VecDeque::new();
    let mut watch =
        ClusterWatch { access, state, events, rows, unsent, check, relays: Vec::new(), rooms: None };
    let first = stream::iter([Ok(watch.cluster_event(first).await)]);
    Ok(Sse::new(first.chain(stream::unfold(watch, ClusterWatch::next))).keep_alive(KeepAlive::default()))
}

/// Nodes know nothing of relays, so no event reports that one has come or gone.
const RELAY_CHECK_INTERVAL: Duration = Duration::from_secs(1);

struct ClusterWatch {
    access: Access,
    state: Shared,
    events: Receiver<Event>,
    rows: RowEvents,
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
                if let Some(item) = to_sse(event) {
                    return Some((Ok(item), self));
                }
            }

            let view = tokio::select! {
                event = next_event(&self.access.node, &mut self.events) => match event {
                    Ok(Event::Cluster(view)) => Some(*view),
                    Ok(event) => {
                        self.unsent = self.rows.translate(event).await.into();
                        None
                    }
                    // A fresh view of the cluster replaces the missed events.
                    Err(RecvError::Lagged(_)) => self.access.node.cluster().await.ok(),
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
    let shows_passages = access.may_read();
    let node = access.node;
    // Subscribes before reading the state, so that no event is missed. Duplicates are harmless.
    let events = node.events();
    let documents = node.documents().await?.into_iter().map(|it| Event::DocumentAdded(Box::new(it)));
    let jobs = node.jobs().await?.into_iter().map(|job| Event::Job(Box::new(job)));
    let (fields, identities) = node.descriptions(None).await?;
    let cluster = Event::Cluster(Box::new(node.cluster().await?));
    let first: Vec<Event> = documents
        .chain(jobs)
        .chain([Event::Identities(identities), Event::Fields(fields), cluster])
        .collect();
    let first = stream::iter(first).map(move |event| frame(Some(event), shows_passages));
    let pieces =
        first.chain(stream::unfold((node, events, shows_passages), next_frame)).map(Ok::<_, Infallible>);
    let relays =
        [(RELAYS_HEADER, state.hub.as_ref().map(|hub| hub.addresses().join(" ")).unwrap_or_default())];
    Ok(([(header::CONTENT_TYPE, PAGE_STREAM_TYPE)], relays, Body::from_stream(pieces)).into_response())
}

/// A node, its events, and whether the client may see passages.
type Watched = (NodeHandle, Receiver<Event>, bool);

/// Ends when the node stops or the page lags behind. The page then reconnects.
async fn next_frame((node, mut events, shows_passages): Watched) -> Option<(Bytes, Watched)> {
    let event = match timeout(KEEP_ALIVE_INTERVAL, next_event(&node, &mut events)).await {
        Ok(Err(_) | Ok(Event::Fatal(_))) => return None,
        Ok(Ok(event)) => Some(event),
        Err(_) => None,
    };
    Some((frame(event, shows_passages), (node, events, shows_passages)))
}

/// Stands for a text's blocks, of which there may be many thousands, so that the page can tell when a text has changed.
/// It is keyed, because a plain hash would confirm a guess at the text.
fn digest_of(blocks: &[BlockRef]) -> BlockRef {
    static KEY: LazyLock<RandomState> = LazyLock::new(RandomState::new);
    let digest = KEY.hash_one(Vec::from_iter(blocks.iter().map(|block| block.hash)));
    BlockRef { hash: base::ids::Hash::of(&digest.to_le_bytes()), bytes: 0 }
}

fn frame(event: Option<Event>, shows_passages: bool) -> Bytes {
    let event = event.map(|event| match event {
        Event::DocumentAdded(document) if !document.is_table() => Event::DocumentAdded(Box::new(Document {
            blocks: vec![digest_of(&document.blocks)],
            ..*document
        })),
        Event::Job(job) if !shows_passages => Event::Job(Box::new(without_passages(*job))),
        event => event,
    });
    frames::write(event.as_ref()).into()
}
