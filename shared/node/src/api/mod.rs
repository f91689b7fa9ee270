//! What a local client (HTTP, the command line, the page) can ask of a node, and what a node tells on its own.

mod happening;
pub mod stream;
pub mod trouble;
mod view;

pub use happening::{Happening, What};
pub use trouble::{Trouble, TroubleCode};
pub use view::{
    BlockedView, ClusterView, IncompleteView, MemberView, Problem, ProblemCode, QuorumView, RoleView,
};

use crate::state_machine::{
    Action, Author, BlockRef, Document, Job, JobKind, JobOptions, Key, KeyChange, KeyEvent, MemberPolicy,
    Origin, Retention, TextFields, Version,
};
use crate::wire::peer::{JobProgress, OwnView};
use base::ids::{DocumentId, Hash, JobId, NodeId, UploadId};
use base::time::Duration;
use bytes::Bytes;
use raft::Index;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Answered once each, whatever happens; a request that cannot be answered in time ends in [`ErrorCode::Timeout`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Request {
    /// Starts to take a text in. `document`: its id, chosen by a client that will choose the same for the same text again, and
    /// then gets what was made the first time; another text under the same id is [`ErrorCode::Reused`].
    OpenUpload {
        name: String,
        retention: Retention,
        document: Option<DocumentId>,
    },
    /// The next piece of the text, cut by `words::Chunker`; `position` counts from 0. Answered when enough members
    /// hold it durably, so a client that keeps at most `limits::UPLOAD_WINDOW_CHUNKS` unanswered is slowed to the cluster's pace.
    UploadChunk {
        upload: UploadId,
        position: u32,
        hash: Hash,
        bytes: Bytes,
    },
    /// More of the text is on its way, though not a whole chunk yet: the upload is not idle.
    KeepUpload {
        upload: UploadId,
    },
    /// Commits the document. From the answer on it survives any minority of failures.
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
    DeleteDocument {
        document: DocumentId,
    },
    /// A block from this node's store or another member's, verified.
    ReadBlock {
        block: BlockRef,
    },
    /// `job` is for this what `document` is for an upload.
    SubmitJob {
        job: Option<JobId>,
        documents: Vec<DocumentId>,
        options: JobOptions,
        kind: JobKind,
    },
    ListJobs,
    GetJob {
        job: JobId,
    },
    /// Answered when the job has ended, in whatever way.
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
    /// Happens once, or is told to have an unknown outcome. A condition that does not hold is answered with
    /// [`Reply::KeyConflict`].
    ChangeKey {
        change: KeyChange,
    },
    /// Answered when something happened to keys that begin with `prefix`: after the change `after`, or from now on. A change that has
    /// not happened is a [`ErrorCode::Conflict`]. To watch on, ask again after [`Reply::KeyEvents`]' `next`; who waits too long
    /// before that has missed something, and is told so.
    WatchKeys {
        prefix: String,
        after: Option<Version>,
    },
    Cluster,
    /// Answered when there is a new leader. `None`: the best other voter.
    Transfer {
        to: Option<NodeId>,
    },
    RemoveMember {
        node: NodeId,
    },
    /// A member that counted wrong gets tasks again.
    Pardon {
        node: NodeId,
    },
    /// What a client of this node's HTTP interface asks for. Texts, jobs and the time line name it.
    For {
        client: Author,
        request: Box<Request>,
    },
    /// This node is about to stop. Answered when nobody waits for it: when another member leads, or none else could. Unless it
    /// `returns` in a moment, the cluster can do without its vote then, too.
    Leave {
        returns: bool,
    },
    /// Answered with [`Reply::State`].
    TakeState,
    /// What people have said about one text or all, answered with [`Reply::Fields`].
    ListFields {
        document: Option<DocumentId>,
    },
    /// Changes these fields, and no others. An empty value takes one away.
    SetFields {
        texts: BTreeMap<DocumentId, TextFields>,
    },
    /// How each member that is connected sees the cluster, answered with [`Reply::Answers`].
    AskMembers,
    /// Deletes a job that has ended, with its result.
    ForgetJob {
        job: JobId,
    },
    /// Whether a member votes, or is kept out. `None`: the leader decides again whether it votes.
    SetPolicy {
        node: NodeId,
        policy: Option<MemberPolicy>,
    },
    /// Records an action in the log, with its author's name, for the timeline.
    Report {
        action: Action,
    },
}

impl Request {
    /// Whether the cluster is not what it was once this is done. Without an answer it may happen or not.
    pub fn is_change(&self) -> bool {
        if let Request::For { request, .. } = self {
            return request.is_change();
        }
        matches!(
            self,
            Request::FinishUpload { .. }
                | Request::DeleteDocument { .. }
                | Request::SubmitJob { .. }
                | Request::CancelJob { .. }
                | Request::ChangeKey { .. }
                | Request::Transfer { .. }
                | Request::RemoveMember { .. }
                | Request::Pardon { .. }
                | Request::SetPolicy { .. }
                | Request::SetFields { .. }
                | Request::ForgetJob { .. }
                | Request::Report { .. }
        )
    }
}

/// What a read has to see.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(default = Consistency::default))]
pub enum Consistency {
    /// Every change that was acknowledged before the read began.
    #[default]
    Linearizable,
    /// What this node has, at once and without a quorum.
    Stale,
}

/// A page of keys: those that begin with `prefix` and come after `after`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyQuery {
    pub prefix: String,
    pub after: Option<Key>,
    /// Up to [`base::limits::KEYS_PAGE_MAX`].
    pub limit: u32,
    /// Whether their values are wanted.
    pub values: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyView {
    pub key: Key,
    pub version: Version,
    pub bytes: u64,
    /// How long it stays, by the latest stamp in the log and what has passed since; `None`: for good.
    pub ttl: Option<Duration>,
    pub value: Option<Bytes>,
    /// What a client of memcached has put beside it.
    pub flags: u32,
    /// Who put the value there.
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
    /// `next`: there are more, after this one. `version`: a watch after it misses nothing that is not in here.
    Keys {
        keys: Vec<KeyView>,
        next: Option<Key>,
        version: Version,
    },
    KeyPut {
        version: Version,
        created: bool,
    },
    /// The condition did not hold, and nothing was changed: the version that the key has, if it is there.
    KeyConflict {
        current: Option<Version>,
    },
    KeyEvents {
        events: Vec<KeyEvent>,
        next: Version,
    },
    /// What happened is not known any more: list the keys, and watch on from there.
    KeyEventsMissed {
        version: Version,
    },
    /// The key has this number now.
    KeyCounted {
        number: u64,
    },
    Fields(BTreeMap<DocumentId, TextFields>),
    /// The whole replicated state after the entry `applied`, as snapshots have it.
    State {
        applied: Index,
        snapshot: Bytes,
    },
    /// Of the members that answered in time.
    Answers(Vec<MemberAnswer>),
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
    /// What to do about it.
    pub hint: String,
}

impl RequestError {
    /// For whoever waits for a node that answers no more. A change may be on its way to the leader, or in the log.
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
    /// A named limit of waiting work is reached.
    Busy,
    StorageFull,
    /// The id that the request chose belongs to something that another request made.
    Reused,
    /// Not answered in time. It may still happen.
    Timeout,
    /// Leadership changed under way. It may still happen.
    UnknownOutcome,
    Internal,
    /// The link with which this node joined does not allow it.
    NotPermitted,
}

/// What happens, told to whoever watches this node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Event {
    /// The whole picture, when something in it changed, at most a few times a second.
    Cluster(Box<ClusterView>),
    /// Running jobs.
    Progress(Vec<JobProgress>),
    /// A job was submitted or has ended, or its result was deleted.
    Job(Box<Job>),
    DocumentAdded(Box<Document>),
    DocumentRemoved(DocumentId),
    /// Something for the time line.
    Happened(Happening),
    /// This node cannot go on (its disk failed): the driver stops it, loudly.
    Fatal(String),
    /// All that is said about these texts from now on.
    Fields(BTreeMap<DocumentId, TextFields>),
    /// It has ended, and nothing is known of it any more.
    JobForgotten(JobId),
}

#[cfg(test)]
mod tests {
    use super::*;
    use base::time::Time;

    #[test]
    fn what_happened_reads_back_from_bytes_and_shows_its_kind_in_json() {
        let node = NodeId::from_bytes(*b"0123456789");
        let what = What::LeaderLost { node, name: "Quiet Heron".to_owned(), term: 7 };
        let event = Event::Happened(Happening { at: Time::from_millis(5), what: what.clone() });
        let bytes = postcard::to_stdvec(&event).unwrap();
        assert_eq!(postcard::from_bytes(&bytes), Ok(event));
        let json = serde_json::to_value(&what).unwrap();
        assert_eq!(json["leader_lost"]["term"], 7);
    }
    #[test]
    fn error_codes_keep_their_numbers() {
        // As members of 603609b send and read them.
        for (code, number) in [(ErrorCode::Reused, 8), (ErrorCode::Timeout, 9), (ErrorCode::Internal, 11)] {
            assert_eq!(postcard::to_stdvec(&code), Ok(vec![number]), "{code:?}");
        }
    }
}
