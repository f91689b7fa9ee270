//! The JSON types for jobs: requests, progress and results.

use base::ids::{DocumentId, JobId, NodeId};
use base::time::Time;
use serde::{Deserialize, Serialize};
use words::{CountReport, Mode, ReportWord};

/// A counting job. Times are in microseconds since the Unix epoch.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct JobView {
    /// The job's id.
    pub id: JobId,
    /// Whether the job is running, or how it ended.
    pub state: StateView,
    /// The word rules.
    pub mode: Mode,
    /// The n-gram length, if more than 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sequence: Option<u8>,
    /// The ids of the texts that it counts.
    pub documents: Vec<DocumentId>,
    /// When the job was submitted.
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
    /// The totals. Present once the job is done.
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
    /// Whether the job is slowed down, so that people can watch it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub slow: bool,
}

/// The state of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum StateView {
    Running,
    Done,
    Cancelled,
    Failed,
}

/// When and why a job's result was deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct DeletedView {
    /// When the result was deleted.
    pub at: Time,
    /// Why the result was deleted.
    pub why: WhyDeleted,
}

/// `text_deleted`: one of the job's texts was deleted. `space_needed`: members needed the disk space.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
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

/// The totals of a finished job.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Figures {
    /// The total size of the texts.
    pub bytes: u64,
    /// The number of words (tokens), or of n-grams.
    pub total: u64,
    /// The number of distinct words (types), or of distinct n-grams.
    pub unique: u64,
    /// How long the count took.
    pub seconds: f64,
}

/// The jobs of a room.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct JobList {
    /// The running and finished jobs, without their reports.
    pub jobs: Vec<JobView>,
}

/// The body of `POST jobs`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Submission {
    /// The ids of the texts to count together.
    #[cfg_attr(feature = "schema", schema(min_items = 1, max_items = 10_000))]
    pub documents: Vec<DocumentId>,
    #[serde(flatten)]
    pub options: Options,
}

/// The response to `POST jobs`.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Submitted {
    /// The id of the new job.
    pub id: JobId,
}

/// How to count: fields of `POST jobs`, parameters of `POST count`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Options {
    /// The word rules. By default those of the room.
    #[cfg_attr(feature = "schema", schema(value_type = Mode, required = false))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<Mode>,
    /// How many of the most frequent words the report lists.
    #[cfg_attr(feature = "schema", schema(maximum = 100_000, default = 10))]
    #[serde(default = "top_default")]
    pub top: u32,
    /// How many members must count each part and agree. 1 means no verification.
    #[cfg_attr(feature = "schema", schema(minimum = 1, maximum = 9, default = 1))]
    #[serde(default = "verify_default")]
    pub verify: u8,
    /// The n-gram length: 3 counts phrases of three words.
    #[cfg_attr(feature = "schema", schema(minimum = 1, maximum = 5, default = 1))]
    #[serde(default = "sequence_default", skip_serializing_if = "is_one")]
    pub sequence: u8,
}

/// The word rules of a room: the body of `PUT word-rules`, and the response of that route.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct WordRules {
    /// The rules of each count and question that names none.
    pub mode: Mode,
}

pub fn top_default() -> u32 {
    10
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
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ProgressView {
    /// The job's id.
    pub job: JobId,
    /// The stage that the job has reached.
    pub stage: Stage,
    /// The total number of tasks.
    pub tasks: u32,
    /// The number of completed tasks.
    pub tasks_done: u32,
    /// The total size of the texts.
    pub bytes: u64,
    /// The number of bytes counted so far.
    pub bytes_done: u64,
    /// The combined throughput since the first worker started; 0 until a task is done.
    pub bytes_per_second: u64,
    /// The estimated time left at this rate.
    pub seconds_left: Option<u32>,
    /// Tasks reassigned from members that disconnected.
    pub reassigned: u32,
    /// How many more members are needed to verify each part.
    pub lacking: u32,
    /// The members that work on the job.
    pub workers: Vec<WorkerView>,
}

/// One member's share of a running job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct WorkerView {
    /// The member's id.
    pub node: NodeId,
    /// The number of tasks that it is running.
    pub running: u32,
    /// The number of tasks that it has completed.
    pub tasks_done: u32,
    /// The number of bytes that it has counted.
    pub bytes_done: u64,
    /// Its throughput in this job.
    pub bytes_per_second: u64,
}

/// The stage of a running job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum Stage {
    Waiting,
    Counting,
    Reducing,
    Committing,
}

/// A page of a word list. Use `cursor` to get the next page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct WordList {
    /// The words of this page.
    pub words: Vec<ReportWord>,
    /// Pass it as `cursor` to get the next page; `null` on the last page.
    pub cursor: Option<String>,
}

/// The languages that have a stop word list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct StopWordLists {
    /// One entry for each built-in list.
    pub languages: Vec<StopWordList>,
}

/// A built-in list of stop words.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct StopWordList {
    /// The list's language, as accepted by the parameter `stop_words`.
    pub name: String,
    /// The number of words in the list.
    pub words: u64,
    /// How many of the given words are in the list. Only if words were given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub matches: Option<u64>,
    /// How many of those are in no list with more matches. This tells a second language from a related one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub own_matches: Option<u64>,
}
