//! A node's events, as the client of its handle may see them.

use super::ServiceResult;
use crate::driver::NodeHandle;
use crate::long_work;
use base::ids::{DocumentId, JobId};
use node::api::{Event, Happening, What};
use node::sight::Sight;
use node::state_machine::{Job, JobState};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use stored::Catalogue;
use tokio::sync::broadcast::Receiver;
use tokio::time::{Instant, sleep_until, timeout};

/// Reading the texts needs a leader, and a stream must continue without one.
const READ_TIMEOUT: Duration = Duration::from_secs(3);

/// A stream pauses for this many times as long as it has read, so that it does not slow a large upload down.
const PAUSE_FACTOR: u32 = 3;

/// The texts and jobs that a client knows of.
#[derive(Default)]
struct Known {
    catalogue: Arc<Catalogue>,
    jobs: BTreeMap<JobId, Job>,
}

impl Known {
    async fn read(node: &NodeHandle) -> ServiceResult<Known> {
        let (catalogue, jobs) = node.catalogue_and_jobs().await?;
        Ok(Known { catalogue, jobs: jobs.into_iter().map(|job| (job.id, job)).collect() })
    }

    fn events_since(&self, before: &Known) -> Vec<Event> {
        let mut events = Vec::new();
        if !Arc::ptr_eq(&self.catalogue, &before.catalogue) {
            events = long_work::run(|| self.catalogue.events_since(&before.catalogue));
        }

        let former = before.jobs.keys().filter(|id| !self.jobs.contains_key(id));
        events.extend(former.copied().map(Event::JobForgotten));
        let changed = self.jobs.values().filter(|job| before.jobs.get(&job.id) != Some(job));
        events.extend(changed.map(|job| Event::Job(Box::new(job.clone()))));
        events
    }
}

/// Translates the events of one stream.
pub(crate) struct SeenEvents {
    node: NodeHandle,
    known: Known,
    /// The texts that the client has lost last. The timeline reports their deletion only afterwards.
    removed: BTreeSet<DocumentId>,
    /// Whether the last attempt to read the room has failed.
    is_stale: bool,
    /// The number of waiting events that are older than the last read, and so need no other.
    covered: usize,
    pauses_until: Instant,
}

impl SeenEvents {
    /// For a client that is sent only what changes from now on.
    pub async fn of_changes(node: NodeHandle) -> SeenEvents {
        let mut events = SeenEvents::new(node);
        if events.node.sight() != Sight::Manager {
            events.read().await;
        }
        events
    }

    /// For a client that knows nothing yet. Also returns the events that tell it the present state.
    pub async fn of_state(node: NodeHandle) -> ServiceResult<(SeenEvents, Vec<Event>)> {
        let mut events = SeenEvents::new(node);
        let known = Known::read(&events.node).await?;
        let state = known.events_since(&Known::default());
        if events.node.sight() != Sight::Manager {
            events.known = known;
        }
        Ok((events, state))
    }

    fn new(node: NodeHandle) -> SeenEvents {
        SeenEvents {
            node,
            known: Known::default(),
            removed: BTreeSet::new(),
            is_stale: false,
            covered: 0,
            pauses_until: Instant::now(),
        }
    }

    /// Call it when events were dropped.
    pub fn note_lag(&mut self) {
        self.covered = 0;
        self.is_stale = true;
    }

    /// What the client is sent in place of an event. Every event of `later` must be translated too.
    pub async fn translate(&mut self, event: Event, later: &Receiver<Event>) -> VecDeque<Event> {
        let sight = self.node.sight();
        if sight == Sight::Manager {
            return [event].into();
        }

        let is_covered = self.covered > 0;
        self.covered = self.covered.saturating_sub(1);
        match event {
            Event::DocumentAdded(_)
            | Event::DocumentRemoved(_)
            | Event::Fields(_)
            | Event::Identities(_)
            | Event::Job(_)
            | Event::JobForgotten(_) => {
                if is_covered {
                    VecDeque::new()
                } else {
                    self.catch_up(later).await
                }
            }
            Event::Cluster(view) => {
                let can_catch_up = self.is_stale && view.quorum.healthy;
                let mut events = if can_catch_up { self.catch_up(later).await } else { VecDeque::new() };
                events.push_back(Event::Cluster(Box::new(sight.cluster(*view))));
                events
            }
            Event::Progress(mut jobs) => {
                jobs.retain(|progress| self.known.jobs.contains_key(&progress.job));
                [Event::Progress(jobs)].into()
            }
            Event::Happened(happening) => self.seen(happening).map(Event::Happened).into_iter().collect(),
            Event::Fatal(_) => [event].into(),
        }
    }

    async fn catch_up(&mut self, later: &Receiver<Event>) -> VecDeque<Event> {
        sleep_until(self.pauses_until).await;
        self.covered = later.len();

        let begun = Instant::now();
        let events = self.read().await;
        self.pauses_until = Instant::now() + (begun.elapsed() * PAUSE_FACTOR).min(READ_TIMEOUT);
        events
    }

    /// Reads the room again, and returns what has changed for the client.
    async fn read(&mut self) -> VecDeque<Event> {
        let read = timeout(self.node.timeout_scale.of(READ_TIMEOUT), Known::read(&self.node)).await;
        let Ok(Ok(known)) = read else {
            self.is_stale = true;
            return VecDeque::new();
        };

        self.is_stale = false;
        let events = known.events_since(&self.known);
        self.known = known;

        let removed = |event: &Event| if let Event::DocumentRemoved(id) = event { Some(*id) } else { None };
        let removed: BTreeSet<DocumentId> = events.iter().filter_map(removed).collect();
        if !removed.is_empty() {
            self.removed = removed;
        }
        events.into()
    }

    /// An entry of the timeline, unless it is about a text or a job that the client does not see.
    fn seen(&self, mut happening: Happening) -> Option<Happening> {
        let Known { catalogue, jobs } = &self.known;
        if let What::DocumentAdded { document, name, .. } = &mut happening.what {
            name.clone_from(&catalogue.text_or_table(*document)?.name);
        }
        if let What::DocumentRemoved { document, .. } = &happening.what {
            self.removed.get(document)?;
        }

        let Some(job) = happening.what.job() else { return Some(happening) };
        let state = &jobs.get(&job)?.state;
        if let What::JobFailed { reason, .. } = &mut happening.what {
            let JobState::Failed { reason: seen, .. } = state else { return None };
            reason.clone_from(seen);
        }
        Some(happening)
    }
}
