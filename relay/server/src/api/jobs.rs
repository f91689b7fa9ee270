//! The JSON types for jobs: requests, progress and results.

use base::ids::{DocumentId, JobId, NodeId};
use base::time::Time;
use node::state_machine::{DeletedResult, Deletion, Job, JobState};
use node::wire::peer::{JobProgress, Stage, WorkerProgress};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use words::{CountReport, Mode, ReportWord, Totals};

/// A counting job. Times are in microseconds since the Unix epoch.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct JobView {
    pub id: JobId,
    pub state: StateView,
    pub mode: Mode,
    /// The n-gram length, if more than 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sequence: Option<u8>,
    pub documents: Vec<DocumentId>,
    pub submitted_at: Time,
    /// The name of the member that submitted it, at that time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub submitted_by: Option<String>,
    /// How many members count each part, if more than 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verify: Option<u8>,
    /// Why it failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub figures: Option<Figures>,
    /// Present if the result has been deleted. `state` is still `done`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deleted: Option<DeletedView>,
    /// The names of offline members that hold parts of its texts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waiting_for: Vec<String>,
    /// The report. Included only when a single job is requested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub result: Option<CountReport>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum StateView {
    Running,
    Done,
    Cancelled,
    Failed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DeletedView {
    pub at: Time,
    pub why: WhyDeleted,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum WhyDeleted {
    /// One of its texts was deleted.
    TextDeleted,
    /// Members needed the space.
    SpaceNeeded,
}

impl WhyDeleted {
    /// `its result was deleted …`.
    pub fn in_words(self) -> &'static str {
        match self {
            WhyDeleted::TextDeleted => "with one of its texts",
            WhyDeleted::SpaceNeeded => "because space was needed",
        }
    }
}

impl From<&DeletedResult> for DeletedView {
    fn from(deleted: &DeletedResult) -> DeletedView {
        let why = match deleted.why {
            Deletion::WithText(_) => WhyDeleted::TextDeleted,
            Deletion::ForSpace => WhyDeleted::SpaceNeeded,
        };
        DeletedView { at: deleted.at, why }
    }
}

/// The totals of a finished job.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Figures {
    pub bytes: u64,
    pub total: u64,
    pub unique: u64,
    pub seconds: f64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct JobList {
    pub jobs: Vec<JobView>,
}

impl From<&Job> for JobView {
    fn from(job: &Job) -> JobView {
        let (state, reason, figures) = match &job.state {
            JobState::Running => (StateView::Running, None, None),
            JobState::Cancelled { .. } => (StateView::Cancelled, None, None),
            JobState::Failed { reason, .. } => (StateView::Failed, Some(reason.clone()), None),
            JobState::Done(result) => {
                (StateView::Done, None, Some(Figures::new(&result.summary.totals, result.micros)))
            }
            // Older clients know no separate state for deleted results.
            JobState::Deleted(result) => {
                (StateView::Done, None, Some(Figures::new(&result.totals, result.micros)))
            }
        };
        let deleted = match &job.state {
            JobState::Deleted(result) => Some(result.into()),
            _ => None,
        };
        JobView {
            id: job.id,
            state,
            mode: job.options.mode,
            sequence: job.kind.sequence(),
            documents: job.documents.clone(),
            submitted_at: job.submitted_at,
            submitted_by: job.by.as_ref().map(|by| by.name.clone()),
            verify: job.options.verified(),
            reason,
            figures,
            deleted,
            waiting_for: Vec::new(),
            result: None,
        }
    }
}

impl Figures {
    fn new(&Totals { bytes, total, unique, .. }: &Totals, micros: u64) -> Figures {
        Figures { bytes, total, unique, seconds: micros as f64 / 1e6 }
    }
}

/// The body of `POST jobs`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Submission {
    #[schema(min_items = 1, max_items = 10_000)]
    pub documents: Vec<DocumentId>,
    #[serde(flatten)]
    pub options: Options,
}

/// The response to `POST jobs`.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
pub struct Submitted {
    pub id: JobId,
}

/// How to count: fields of `POST jobs`, parameters of `POST count`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Options {
    /// The word rules. Earlier releases do not support the default, `words`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub mode: Mode,
    #[schema(maximum = 100_000, default = 10)]
    #[serde(default = "top_default")]
    pub top: u32,
    #[schema(minimum = 1, maximum = 9, default = 1)]
    #[serde(default = "verify_default")]
    pub verify: u8,
    /// The n-gram length: 3 counts phrases of three words.
    #[schema(minimum = 1, maximum = 5, default = 1)]
    #[serde(default = "sequence_default", skip_serializing_if = "is_one")]
    pub sequence: u8,
}

pub fn top_default() -> u32 {
    10
}

fn is_default(mode: &Mode) -> bool {
    *mode == Mode::default()
}

pub fn verify_default() -> u8 {
    1
}

pub fn sequence_default() -> u8 {
    1
}

fn is_one(sequence: &u8) -> bool {
    *sequence == 1
}

/// The progress of a running job, sent as the event `progress`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProgressView {
    pub job: JobId,
    pub stage: Stage,
    pub tasks: u32,
    pub tasks_done: u32,
    pub bytes: u64,
    pub bytes_done: u64,
    /// The combined throughput since the first worker started; 0 until a task is done.
    pub bytes_per_second: u64,
    /// The estimated time left at this rate.
    pub seconds_left: Option<u32>,
    /// Tasks reassigned from members that disconnected.
    pub reassigned: u32,
    /// How many more members are needed to verify each part.
    pub lacking: u32,
    pub workers: Vec<WorkerView>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WorkerView {
    pub node: NodeId,
    pub running: u32,
    pub tasks_done: u32,
    pub bytes_done: u64,
    pub bytes_per_second: u64,
}

impl From<&JobProgress> for ProgressView {
    fn from(progress: &JobProgress) -> ProgressView {
        ProgressView {
            job: progress.job,
            stage: progress.stage,
            tasks: progress.tasks,
            tasks_done: progress.tasks_done,
            bytes: progress.bytes,
            bytes_done: progress.bytes_done,
            bytes_per_second: progress.bytes_per_second,
            seconds_left: progress.seconds_left,
            reassigned: progress.reassigned,
            lacking: progress.lacking,
            workers: progress.workers.iter().map(WorkerView::from).collect(),
        }
    }
}

impl From<&WorkerProgress> for WorkerView {
    fn from(worker: &WorkerProgress) -> WorkerView {
        let &WorkerProgress { node, running, tasks_done, bytes_done, bytes_per_second } = worker;
        WorkerView { node, running, tasks_done, bytes_done, bytes_per_second }
    }
}

/// A page of a word list. Use `cursor` to get the next page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct WordList {
    pub words: Vec<ReportWord>,
    pub cursor: Option<String>,
}

/// The languages that have a stop word list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StopWordLists {
    pub languages: Vec<StopWordList>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StopWordList {
    pub name: String,
    /// The number of words in the list.
    pub words: u64,
    /// How many of the given words are in the list. Only if words were given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub matches: Option<u64>,
}
