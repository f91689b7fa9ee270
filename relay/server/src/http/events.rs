//! Streams a node's events: as server-sent events for programs, and in a binary format for view-only pages.

use super::access::{Access, Id};
use super::error::ApiResult;
use super::first_release::Sender;
use super::query::NoParameters;
use crate::api::{ClusterView, DocumentView, Happened, JobView, ProgressView, StateView};
use crate::driver::NodeHandle;
use axum::response::sse::{self, KeepAlive, Sse};
use base::ids::JobId;
use futures_util::Stream;
use node::api::Event;
use node::state_machine::Job;
use serde::Serialize;
use std::convert::Infallible;
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::RecvError;

const LOG: &str = "relay::http::events";

type Told = Result<sse::Event, Infallible>;

/// Follow a job
///
/// Sends `job` (`JobView`) first, then `progress` (`ProgressView`) while the job runs. Sends `job` again when the
/// members it waits for change, and when it ends. The stream then closes.
#[utoipa::path(
    get, path = "/jobs/{job}/events", tag = "counts", operation_id = "follow_job",
    params(("job" = JobId, Path)),
    responses((status = 200, body = String, content_type = "text/event-stream")),
)]
pub async fn of_job(
    access: Access,
    sender: Sender,
    Id(job): Id<JobId>,
    _: NoParameters,
) -> ApiResult<Sse<impl Stream<Item = Told>>> {
    // Subscribes before reading the job, so that its end cannot be missed.
    let events = access.node.events();
    let found = access.node.job(job).await?;
    let waiting_for = access.node.cluster().await?.waiting_for(&found);
    let watch =
        JobWatch { node: access.node, sender, events, job: found, waiting_for, is_told: false, ended: false };
    Ok(Sse::new(futures_util::stream::unfold(watch, JobWatch::next)).keep_alive(KeepAlive::default()))
}

struct JobWatch {
    node: NodeHandle,
    sender: Sender,
    events: Receiver<Event>,
    job: Job,
    waiting_for: Vec<String>,
    is_told: bool,
    ended: bool,
}

impl JobWatch {
    async fn next(mut self) -> Option<(Told, JobWatch)> {
        if self.ended {
            return None;
        }
        if !self.is_told {
            return Some(self.tell_job());
        }
        loop {
            match next_event(&self.node, &mut self.events).await {
                Ok(Event::Job(job)) if job.id == self.job.id => {
                    self.job = *job;
                    return Some(self.tell_job());
                }
                Ok(Event::Cluster(view)) => {
                    let waiting_for = view.waiting_for(&self.job);
                    if waiting_for != self.waiting_for {
                        self.waiting_for = waiting_for;
                        return Some(self.tell_job());
                    }
                }
                Ok(Event::Progress(all)) => {
                    if let Some(progress) = all.iter().find(|progress| progress.job == self.job.id) {
                        return Some((Ok(event("progress", &ProgressView::from(progress))), self));
                    }
                }
                Ok(_) => {}
                // The job may have ended in one of the missed events.
                Err(RecvError::Lagged(_)) => {
                    self.job = self.node.job(self.job.id).await.ok()?;
                    return Some(self.tell_job());
                }
                Err(RecvError::Closed) => return None,
            }
        }
    }

    fn tell_job(mut self) -> (Told, JobWatch) {
        let mut view = self.sender.view(&self.job);
        (self.is_told, self.ended) = (true, view.state != StateView::Running);
        if !self.ended {
            view.waiting_for.clone_from(&self.waiting_for);
        }
        (Ok(event("job", &view)), self)
    }
}

/// Follow the cluster's events
///
/// The events are `cluster` (`ClusterView`, first and on every change), `progress` (a list of `ProgressView`), `job`
/// (`JobView`), `forgotten`, `document` (`DocumentView`), `removed`, `fields` (by text id), and `happened` (`Happened`,
/// for a timeline). The stream stays open: use `curl -N` to see events as they arrive.
#[utoipa::path(
    get, path = "/cluster/events", tag = "cluster", operation_id = "follow_cluster",
    responses((status = 200, body = String, content_type = "text/event-stream")),
)]
pub async fn of_cluster(access: Access, _: NoParameters) -> ApiResult<Sse<impl Stream<Item = Told>>> {
    let events = access.node.events();
    let first = Some(Event::Cluster(Box::new(access.node.cluster().await?)));
    let stream =
        futures_util::stream::unfold((access.node, events, first), |(node, mut events, first)| async move {
            let mut next = first;
            loop {
                if let Some(told) = next.take().and_then(shown) {
                    return Some((Ok(told), (node, events, None)));
                }
                next = match next_event(&node, &mut events).await {
                    Ok(event) => Some(event),
                    // A fresh view of the cluster replaces the missed events.
                    Err(RecvError::Lagged(_)) => {
                        node.cluster().await.ok().map(|view| Event::Cluster(Box::new(view)))
                    }
                    Err(RecvError::Closed) => return None,
                };
            }
        });
    Ok(Sse::new(stream).keep_alive(KeepAlive::default()))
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

fn shown(happened: Event) -> Option<sse::Event> {
    match happened {
        Event::Cluster(view) => Some(event("cluster", &ClusterView::from(*view))),
        Event::Progress(jobs) => {
            Some(event("progress", &jobs.iter().map(ProgressView::from).collect::<Vec<_>>()))
        }
        Event::Job(job) => Some(event("job", &JobView::from(&*job))),
        Event::DocumentAdded(document) => Some(event("document", &DocumentView::from(&*document))),
        Event::DocumentRemoved(id) => Some(event("removed", &serde_json::json!({"document": id}))),
        Event::JobForgotten(id) => Some(event("forgotten", &serde_json::json!({"job": id}))),
        Event::Fields(texts) => Some(event("fields", &texts)),
        Event::Happened(happening) => Some(event("happened", &Happened::from(happening))),
        Event::Fatal(_) => None,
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
