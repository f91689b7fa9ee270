//! Counts: what is asked for, how far it is, and what came out.

use base::ids::{DocumentId, JobId, NodeId};
use base::time::Time;
use node::state_machine::{DeletedResult, Deletion, Job, JobState};
use node::wire::peer::{JobProgress, Stage, WorkerProgress};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use words::{CountReport, Mode, ReportWord, Totals};

/// A job as JSON shows it. Times are microseconds since 1970.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct JobView {
    pub id: JobId,
    pub state: StateView,
    pub mode: Mode,
    /// Words of each entry, where it is more than one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sequence: Option<u8>,
    pub documents: Vec<DocumentId>,
    pub submitted_at: Time,
    /// The member that asked for it, as it was called then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub submitted_by: Option<String>,
    /// Members that count each part, where it is more than one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verify: Option<u8>,
    /// Why it failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub figures: Option<Figures>,
    /// What became of the result, where it is not there any more. `state` is still `done`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deleted: Option<DeletedView>,
    /// Members that are away and have parts of its texts, by name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waiting_for: Vec<String>,
    /// Only where one job is asked for.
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

/// A finished job at a glance.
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
            // Earlier programs know no other state for it.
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

/// The answer to it.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
pub struct Submitted {
    pub id: JobId,
}

/// How to count: fields of `POST jobs`, parameters of `POST count`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Options {
    /// Earlier releases do not know the one that is meant when none is named.
    #[serde(default, skip_serializing_if = "is_default")]
    pub mode: Mode,
    #[schema(maximum = 100_000, default = 10)]
    #[serde(default = "top_default")]
    pub top: u32,
    #[schema(minimum = 1, maximum = 9, default = 1)]
    #[serde(default = "verify_default")]
    pub verify: u8,
    /// Words of each entry: with 3, how often which three words follow each other.
    #[schema(minimum = 1, maximum = 5, default = 1)]
    #[serde(default = "sequence_default", skip_serializing_if = "is_one")]
    pub sequence: u8,
}

/// Words in a report when nobody asks for another number.
pub fn top_default() -> u32 {
    10
}

fn is_default(mode: &Mode) -> bool {
    *mode == Mode::default()
}

/// Members that count each part when nobody asks for more.
pub fn verify_default() -> u8 {
    1
}

/// Words by themselves are counted when nobody asks for more.
pub fn sequence_default() -> u8 {
    1
}

fn is_one(sequence: &u8) -> bool {
    *sequence == 1
}

/// How far a running job is: the event `progress`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProgressView {
    pub job: JobId,
    pub stage: Stage,
    pub tasks: u32,
    pub tasks_done: u32,
    pub bytes: u64,
    pub bytes_done: u64,
    /// Of all workers, since the first of them began; 0 before any is done.
    pub bytes_per_second: u64,
    /// Until all is counted, at this rate.
    pub seconds_left: Option<u32>,
    /// Tasks taken back from members that went away.
    pub reassigned: u32,
    /// Members that are missing so that enough can agree on the count of each part.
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

/// A page of a table. `cursor` leads to the next one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct WordList {
    pub words: Vec<ReportWord>,
    pub cursor: Option<String>,
}

/// Languages that there are stop words for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StopWordLists {
    pub languages: Vec<StopWordList>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StopWordList {
    pub name: String,
    /// How many there are.
    pub words: u64,
}
