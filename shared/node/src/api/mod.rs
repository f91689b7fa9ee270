//! A node's interface to local clients (HTTP, the command line, the page): requests, replies and events.

mod happening;
pub mod stream;
mod table_listing;
pub(crate) mod trouble;
mod view;

pub use happening::{Happening, What};
pub use table_listing::{ListedTable, TableListing};
pub use trouble::{Trouble, TroubleCode};
pub use view::{
    BlockedView, ClusterView, IncompleteView, MemberView, Problem, ProblemCode, QuorumView, RoleView,
    TermStart,
};

use crate::identities::Identities;
use crate::state_machine::{
    Action, Author, BlockRef, Document, Job, JobKind, JobOptions, Key, KeyChange, KeyEvent, MemberPolicy,
    Origin, Retention, TextFields, Version,
};
use crate::wire::peer::{JobProgress, OwnView, Ticket};
use base::ids::{DocumentId, Hash, JobId, NodeId, UploadId};
use base::time::Duration;
use bytes::Bytes;
use raft::Index;
use rows::RowSet;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A client request. Each gets exactly one reply, which is [`ErrorCode::Timeout`] if it takes too long.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Request {
    /// Starts an upload. A client can choose the `document` id to make it idempotent: repeating the upload returns the
    /// first result, and a different text under the same id fails with [`ErrorCode::Reused`].
    OpenUpload {
        name: String,
        retention: Retention,
        document: Option<DocumentId>,
    },
    /// The next chunk, as cut by `words::Chunker`; `position` counts from 0. Answered once enough members have stored it
    /// durably, which gives back-pressure to a client that keeps at most `limits::UPLOAD_WINDOW_CHUNKS` in flight.
    UploadChunk {
        upload: UploadId,
        position: u32,
        hash: Hash,
        bytes: Bytes,
    },
    /// Keep-alive for an upload whose next chunk is still arriving.
    KeepUpload {
        upload: UploadId,
    },
    /// Commits the document. Once answered, it survives the failure of any minority.
    FinishUpload {
        upload: UploadId,
        origin: Option<Origin>,
    },
    AbortUpload {
        upload: UploadId,
    },
    ListDocuments,
    GetDocument {
        document: DocumentId,
    },
    /// Deletes a text, and the results that were counted from it.
    DeleteDocument {
        document: DocumentId,
    },
    /// Reads and verifies a block, from the local store or from another member.
    ReadBlock {
        block: BlockRef,
    },
    /// Starts a job. A client can choose the `job` id to make this idempotent.
    SubmitJob {
        job: Option<JobId>,
        documents: Vec<DocumentId>,
        options: JobOptions,
        kind: JobKind,
        /// The rows of its tables that it does not count.
        left_out: Vec<RowSet>,
    },
    ListJobs,
    GetJob {
        job: JobId,
    },
    /// Answered when the job has finished, failed or been cancelled.
    AwaitJob {
        job: JobId,
    },
    CancelJob {
        job: JobId,
    },
    /// Answered with [`Reply::Key`].
    GetKey {
        key: Key,
        consistency: Consistency,
    },
    /// Answered with [`Reply::Keys`].
    ListKeys {
        query: KeyQuery,
        consistency: Consistency,
    },
    /// Applied exactly once, unless the outcome is reported as unknown. A failed condition gives [`Reply::KeyConflict`].
    ChangeKey {
        change: KeyChange,
    },
    /// Waits for changes to keys with `prefix`, after version `after` or from now on. A future version is an
    /// [`ErrorCode::Conflict`]. To continue, repeat the request with the `next` of [`Reply::KeyEvents`]; a client that
    /// falls too far behind gets [`Reply::KeyEventsMissed`].
    WatchKeys {
        prefix: String,
        after: Option<Version>,
    },
    Cluster,
    /// Transfers leadership, by default to the best other voter. Answered once that voter leads.
    Transfer {
        to: Option<NodeId>,
    },
    RemoveMember {
        node: NodeId,
    },
    /// Releases a member from quarantine, so that it gets tasks again.
    Pardon {
        node: NodeId,
    },
    /// A request on behalf of an HTTP client, which texts, jobs and the timeline record as the author.
    For {
        client: Author,
        request: Box<Request>,
    },
    /// Prepares a graceful shutdown. Answered once another member leads, or if none can. Unless the node `returns`
    /// shortly, this also waits until the cluster no longer needs its vote.
    Leave {
        returns: bool,
    },
    /// Answered with [`Reply::State`].
    TakeState,
    /// Lists the fields and the identities of one text or of all. Answered with [`Reply::Fields`].
    ListFields {
        document: Option<DocumentId>,
    },
    /// Sets these fields and keeps all others. An empty value removes a field.
    SetFields {
        texts: BTreeMap<DocumentId, TextFields>,
    },
    /// Asks each connected member for its view of the cluster. Answered with [`Reply::Answers`].
    AskMembers,
    /// Deletes a job that has ended, with its result.
    ForgetJob {
        job: JobId,
    },
    /// Sets whether a member votes or is blocked. `None` lets the leader decide again.
    SetPolicy {
        node: NodeId,
        policy: Option<MemberPolicy>,
    },
    /// Records an action in the log, with its author's name, for the timeline.
    Report {
        action: Action,
    },
    /// See [`Command::DeleteTexts`](crate::state_machine::Command::DeleteTexts).
    DeleteTexts {
        ids: Vec<DocumentId>,
        rows: Vec<RowSet>,
        keeps_results: bool,
    },
    /// Changes a text's name, or a word list's title. It keeps its id, fields and results.
    RenameDocument {
        document: DocumentId,
        name: String,
    },
    /// Reads an entry of this node's own log, committed or not. Answered with [`Reply::Entry`].
    ReadEntry {
        index: Index,
    },
    /// While `held`, this node proposes no client's change as the leader. A relay asks this while too few relays keep the room.
    HoldWrites {
        held: bool,
    },
    /// From the driver: it runs [server tasks](crate::compute::server).
    AcceptServerTasks,
    /// From the driver: see [`ServerTask::run`](crate::compute::server::ServerTask::run).
    ServerTaskDone {
        ticket: Ticket,
        outcome: Bytes,
    },
    /// See [`Survey::request`](crate::compute::server::Survey::request). Answered with [`Reply::Findings`], or with
    /// [`Reply::Done`] if servers cannot do it all. The client then reads the blocks itself.
    Survey {
        order: Bytes,
    },
    /// While its link is `metered`, this node fetches no working copies.
    SetMetered {
        metered: bool,
    },
    /// Answered with [`Reply::TextsVersion`]. Like the lists of texts, it reflects every acknowledged change.
    GetTextsVersion,
    /// Says which text an open upload replaces, and which fields it has. [`Request::FinishUpload`] then makes all that one change, and
    /// is answered with [`Reply::Placed`] or [`Reply::InDoubt`].
    DescribeUpload {
        upload: UploadId,
        details: Box<catalogue::Upload>,
        rights: catalogue::Rights,
    },
    /// Answered with [`Reply::Edited`].
    Edit {
        edit: Box<catalogue::Edit>,
        rights: catalogue::Rights,
    },
    /// Answered with [`Reply::Catalogue`].
    ReadCatalogue {
        query: catalogue::Query,
    },
    /// Answered with [`Reply::Texts`].
    ListTexts,
    /// Answered with [`Reply::Documents`]. An upload saves an answer, and [`Request::DeleteTexts`] deletes it.
    ListSavedAnswers,
}

impl Request {
    /// Whether the request needs the identities of texts, or changes texts.
    pub(crate) fn is_about_texts(&self) -> bool {
        matches!(
            self,
            Request::OpenUpload { .. }
                | Request::ListDocuments
                | Request::GetDocument { .. }
                | Request::GetTextsVersion
                | Request::ListTexts
                | Request::ListSavedAnswers
                | Request::ListFields { .. }
                | Request::ReadCatalogue { .. }
                | Request::SetFields { .. }
                | Request::RenameDocument { .. }
                | Request::Edit { .. }
                | Request::DeleteDocument { .. }
                | Request::DeleteTexts { .. }
                | Request::SubmitJob { .. }
        )
    }

    /// Whether the request modifies the cluster, so that its outcome is unknown without a reply.
    pub fn is_change(&self) -> bool {
        match self {
            Request::For { request, .. } => request.is_change(),
            Request::FinishUpload { .. }
            | Request::DeleteDocument { .. }
            | Request::DeleteTexts { .. }
            | Request::SubmitJob { .. }
            | Request::CancelJob { .. }
            | Request::ChangeKey { .. }
            | Request::Transfer { .. }
            | Request::RemoveMember { .. }
            | Request::Pardon { .. }
            | Request::SetPolicy { .. }
            | Request::SetFields { .. }
            | Request::RenameDocument { .. }
            | Request::ForgetJob { .. }
            | Request::Edit { .. }
            | Request::Report { .. } => true,
            Request::OpenUpload { .. }
            | Request::UploadChunk { .. }
            | Request::KeepUpload { .. }
            | Request::AbortUpload { .. }
            | Request::ListDocuments
            | Request::GetDocument { .. }
            | Request::ReadBlock { .. }
            | Request::ListJobs
            | Request::GetJob { .. }
            | Request::AwaitJob { .. }
            | Request::GetKey { .. }
            | Request::ListKeys { .. }
            | Request::WatchKeys { .. }
            | Request::Cluster
            | Request::Leave { .. }
            | Request::TakeState
            | Request::ListFields { .. }
            | Request::ReadEntry { .. }
            | Request::HoldWrites { .. }
            | Request::AcceptServerTasks
            | Request::ServerTaskDone { .. }
            | Request::Survey { .. }
            | Request::SetMetered { .. }
            | Request::GetTextsVersion
            | Request::DescribeUpload { .. }
            | Request::ReadCatalogue { .. }
            | Request::ListTexts
            | Request::ListSavedAnswers
            | Request::AskMembers => false,
        }
    }
}

/// The consistency level of a read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(default = Consistency::default))]
pub enum Consistency {
    /// Sees every change that was acknowledged before the read began.
    #[default]
    Linearizable,
    /// Reads this node's own copy immediately, even without a quorum.
    Stale,
}

/// A page of keys: those that begin with `prefix` and come after `after`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyQuery {
    pub prefix: String,
    pub after: Option<Key>,
    /// Up to [`base::limits::KEYS_PAGE_MAX`].
    pub limit: u32,
    /// Whether to include the values.
    pub values: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyView {
    pub key: Key,
    pub version: Version,
    pub bytes: u64,
    /// The remaining time to live, by the estimated cluster time. `None`: the key never expires.
    pub ttl: Option<Duration>,
    pub value: Option<Bytes>,
    /// The opaque flags that a memcached client stored with the value.
    pub flags: u32,
    /// The author of the value.
    pub by: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Reply {
    Done,
    UploadOpened {
        upload: UploadId,
    },
    Document(Box<Document>),
    Documents(Vec<Document>),
    Block(Bytes),
    Job(Box<Job>),
    Jobs(Vec<Job>),
    Cluster(Box<ClusterView>),
    Key(Box<KeyView>),
    /// `next`: the cursor for the next page, if any. `version`: watch from here to see every later change.
    Keys {
        keys: Vec<KeyView>,
        next: Option<Key>,
        version: Version,
    },
    KeyPut {
        version: Version,
        created: bool,
    },
    /// The condition failed and nothing was changed. `current` is the key's version, if it exists.
    KeyConflict {
        current: Option<Version>,
    },
    KeyEvents {
        events: Vec<KeyEvent>,
        next: Version,
    },
    /// The requested changes are no longer in the history: list the keys, and watch from that version.
    KeyEventsMissed {
        version: Version,
    },
    /// The key's value after an increment or decrement.
    KeyCounted {
        number: u64,
    },
    Fields(BTreeMap<DocumentId, TextFields>, Identities),
    /// A snapshot of the replicated state at index `applied`.
    State {
        applied: Index,
        snapshot: Bytes,
    },
    /// The views of the members that answered in time.
    Answers(Vec<MemberAnswer>),
    /// A [`raft::Entry`] in postcard, so that only its readers need its decoder. Empty if the log lacks it.
    Entry(Bytes),
    /// What each task of a survey has found, in any order. Each chunk was in exactly one of them.
    Findings(Vec<Bytes>),
    /// Grows whenever a text or its fields change. It is valid only on this node, and until that restarts.
    TextsVersion(u64),
    /// The text that stands for an upload. It is an older one if the room had the text already.
    Placed {
        document: Box<Document>,
        fields: TextFields,
        report: Box<catalogue::Report>,
    },
    /// An upload was not committed, because it may be a version of a stored text. It stays open.
    InDoubt(catalogue::identity::Doubt),
    Edited(Box<catalogue::Report>),
    Catalogue(catalogue::Answer),
    /// All texts and their fields at one moment. Two separate lists could each have one half of a replacement.
    Texts {
        /// See [`Reply::TextsVersion`].
        version: u64,
        documents: Vec<Document>,
        fields: BTreeMap<DocumentId, TextFields>,
        identities: Identities,
        /// An encoded [`TableListing`].
        tables: Bytes,
    },
}

/// How a member sees the cluster, and how long its answer took.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MemberAnswer {
    pub node: NodeId,
    pub after: Duration,
    pub view: OwnView,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct RequestError {
    pub code: ErrorCode,
    pub message: String,
    /// A suggested remedy.
    pub hint: String,
}

impl RequestError {
    /// The error for a request that was pending when the node stopped. A change may still be committed.
    pub fn stopped(is_change: bool, message: impl Into<String>, hint: impl Into<String>) -> RequestError {
        let (code, fate) = match is_change {
            true => (ErrorCode::UnknownOutcome, "; the change may have happened"),
            false => (ErrorCode::NotReady, ""),
        };
        RequestError { code, message: format!("{}{fate}", message.into()), hint: hint.into() }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ErrorCode {
    /// There is no leader, or it cannot reach a majority.
    NoQuorum,
    /// This node is not part of a cluster yet.
    NotReady,
    NotFound,
    Conflict,
    BadRequest,
    TooLarge,
    /// A limit on pending work has been reached.
    Busy,
    StorageFull,
    /// The client-chosen id was already used by a different request.
    Reused,
    /// Not answered in time. It may still happen.
    Timeout,
    /// The request was interrupted, for example by a leader change. It may still take effect.
    UnknownOutcome,
    Internal,
    /// The link with which this node joined does not allow it.
    NotPermitted,
}

/// A notification for the clients that watch this node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Event {
    /// The cluster view changed. Sent at most a few times per second.
    Cluster(Box<ClusterView>),
    /// The progress of running jobs.
    Progress(Vec<JobProgress>),
    /// A job was submitted or has ended, or its result was deleted.
    Job(Box<Job>),
    /// A text was added or renamed.
    DocumentAdded(Box<Document>),
    DocumentRemoved(DocumentId),
    /// A timeline entry.
    Happened(Happening),
    /// This node cannot continue, for example after a disk failure. The driver must report this and stop it.
    Fatal(String),
    /// The complete new metadata of these texts.
    Fields(BTreeMap<DocumentId, TextFields>),
    /// A finished job was deleted.
    JobForgotten(JobId),
    /// The new identities of these texts. It precedes [`Event::Fields`].
    Identities(Identities),
}

#[cfg(test)]
mod tests {
    use super::*;
    use base::time::Time;

    #[test]
    fn a_timeline_event_round_trips_and_shows_its_kind_in_json() {
        let node = NodeId::from_bytes(*b"0123456789");
        let what = What::LeaderLost { node, name: "Quiet Heron".to_owned(), term: 7 };
        let event = Event::Happened(Happening { at: Time::from_millis(5), what: what.clone() });
        let bytes = postcard::to_vec(&event).unwrap();
        assert_eq!(postcard::from_bytes(&bytes), Ok(event));
        let json = serde_json::to_value(&what).unwrap();
        assert_eq!(json["leader_lost"]["term"], 7);
    }
}
