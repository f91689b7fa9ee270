//! The schemas of server-sent events. Each variant is one event: its name as `event`, and its parsed JSON as `data`.

use crate::api::{ClusterView, DocumentView, Happened, JobView, KeyEventView, ProgressView};
use base::ids::{DocumentId, JobId};
use node::state_machine::Version;
use serde::Serialize;
use std::collections::BTreeMap;
use utoipa::ToSchema;

/// A server-sent event of a job, with its `data` parsed as JSON.
#[derive(Serialize, ToSchema)]
#[serde(tag = "event", rename_all = "snake_case")]
#[expect(dead_code, reason = "only used for the OpenAPI schema")]
pub enum JobEvent {
    /// Sent first, when the members that the job waits for change, and when it ends.
    Job {
        /// The job, without its report.
        data: Box<JobView>,
    },
    /// Sent repeatedly while the job runs.
    Progress {
        /// The job's progress.
        data: ProgressView,
    },
}

/// A server-sent event of the cluster, with its `data` parsed as JSON.
#[derive(Serialize, ToSchema)]
#[serde(tag = "event", rename_all = "snake_case")]
#[expect(dead_code, reason = "only used for the OpenAPI schema")]
pub enum ClusterEvent {
    /// Sent first, and whenever the cluster changes.
    Cluster {
        /// The cluster as this node sees it.
        data: ClusterView,
    },
    /// Sent repeatedly while jobs run.
    Progress {
        /// The progress of each running job.
        data: Vec<ProgressView>,
    },
    /// A job was submitted or has ended, or its result was deleted.
    Job {
        /// The job, without its report.
        data: Box<JobView>,
    },
    /// A job was removed from the list of jobs.
    Forgotten {
        /// Identifies the job.
        data: Forgotten,
    },
    /// A text was stored.
    Document {
        /// The text, without its fields.
        data: DocumentView,
    },
    /// A text was deleted, or expired.
    Removed {
        /// Identifies the text.
        data: Removed,
    },
    /// Fields of texts were set.
    Fields {
        /// All fields of each affected text, by the text's id.
        data: BTreeMap<String, BTreeMap<String, String>>,
    },
    /// An entry for a timeline.
    Happened {
        /// What happened, and when.
        data: Happened,
    },
}

/// A server-sent event of a watch, with its `data` parsed as JSON. Except for `cut`, the event's id is its version.
#[derive(Serialize, ToSchema)]
#[serde(tag = "event", rename_all = "snake_case")]
#[expect(dead_code, reason = "only used for the OpenAPI schema")]
pub enum KeyEvent {
    /// Sent first: the watch has started.
    Watching {
        /// Where the watch starts.
        data: WatchPosition,
    },
    /// A key was set.
    Put {
        /// The key, with its value if `values` was requested.
        data: KeyEventView,
    },
    /// A key was deleted.
    Delete {
        /// The deleted key.
        data: KeyEventView,
    },
    /// A key's time to live ran out.
    Expire {
        /// The expired key.
        data: KeyEventView,
    },
    /// Some changes are no longer available. List the keys again.
    Missed {
        /// Where the watch continues.
        data: WatchPosition,
    },
    /// Sent last, if the server ends the stream.
    Cut {
        /// Why, and where to resume.
        data: WatchEnd,
    },
}

/// The data of the event `forgotten`.
#[derive(Serialize, ToSchema)]
pub struct Forgotten {
    /// The job's id.
    pub job: JobId,
}

/// The data of the event `removed`.
#[derive(Serialize, ToSchema)]
pub struct Removed {
    /// The text's id.
    pub document: DocumentId,
}

/// A position in the history of keys.
#[derive(Serialize, ToSchema)]
pub struct WatchPosition {
    /// The watch reports changes after this version.
    pub version: Version,
}

/// The data of the event `cut`.
#[derive(Serialize, ToSchema)]
pub struct WatchEnd {
    /// Resume the watch after this version.
    pub version: Version,
    /// Such as `too_slow`, `no_quorum`, `stopping`, `link_expired`, `link_revoked` or `busy`. Later releases may add others.
    pub reason: String,
}
