//! The commands in the Raft log, and their outcomes.

use super::fields::TextFields;
use super::jobs::JobKind;
use super::key::{KeyChange, Version};
use super::policies::MemberPolicy;
use super::sessions::{Call, SessionId};
use super::state::{Author, JobOptions, JobResult, MemberRecord, Origin, Retention};
use crate::block::BlockRef;
use crate::program::{Level, Program};
use crate::state_machine::Uploaded;
use base::ids::{DocumentId, JobId, NodeId};
use base::time::Time;
use rows::RowSet;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A command with the time and sender that the leader stamped on it. These timestamps are the state's only clock, and a
/// member cannot forge the sender.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Stamped {
    /// When the leader proposed it.
    pub at: Time,
    /// The member that sent it to the leader, or the leader itself.
    pub by: NodeId,
    pub command: Command,
}

/// Commands are idempotent: each either carries the id of what it creates, or belongs to a session.
///
/// Add new commands at the end, and give them a [level](Command::level).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Command {
    AddDocument {
        id: DocumentId,
        name: String,
        blocks: Vec<BlockRef>,
        retention: Retention,
    },
    DeleteDocument {
        id: DocumentId,
    },
    SubmitJob {
        id: JobId,
        documents: Vec<DocumentId>,
        options: JobOptions,
    },
    CancelJob {
        id: JobId,
    },
    FinishJob {
        id: JobId,
        result: Box<JobResult>,
    },
    FailJob {
        id: JobId,
        reason: String,
    },
    SetMember {
        node: NodeId,
        record: MemberRecord,
    },
    /// Removes a member's record, and releases it from quarantine.
    ForgetMember {
        node: NodeId,
    },
    /// This member was outvoted in a verified task of this job.
    Quarantine {
        node: NodeId,
        job: JobId,
    },
    Pardon {
        node: NodeId,
    },
    /// Deletes the documents that have expired by the command's timestamp, and those whose time in the trash is over.
    Expire,
    /// Opens a session for the sender. A duplicate opens a second one, which stays unused.
    OpenSession,
    ChangeKey {
        call: Call,
        change: KeyChange,
    },
    /// Deletes expired sessions, and up to [`base::limits::EXPIRED_KEYS_MAX`] expired keys.
    ExpireKeys,
    /// Enough members support this level.
    RaiseLevel {
        level: Level,
    },
    SetProgram {
        node: NodeId,
        program: Program,
    },
    /// A document whose text was read from a file.
    AddText {
        id: DocumentId,
        name: String,
        blocks: Vec<BlockRef>,
        retention: Retention,
        origin: Origin,
    },
    /// Submits a job other than a word count: see [`JobKind::submit`].
    SubmitJobOf {
        id: JobId,
        documents: Vec<DocumentId>,
        options: JobOptions,
        kind: JobKind,
    },
    /// Sets the given fields and keeps all others. An empty value removes a field.
    SetFields {
        call: Call,
        texts: BTreeMap<DocumentId, TextFields>,
    },
    /// Deletes results to free disk space.
    DeleteResults {
        jobs: Vec<JobId>,
    },
    /// Removes a finished job and its result.
    ForgetJob {
        id: JobId,
    },
    /// A command that a member proposes on behalf of an HTTP client.
    For {
        client: Author,
        command: Box<Command>,
    },
    /// `None`: the leader decides again whether the member votes.
    SetPolicy {
        node: NodeId,
        policy: Option<MemberPolicy>,
    },
    /// Announces a user's action to all members, without changing the state.
    Report {
        action: Action,
    },
    /// Like [`Command::DeleteDocument`], but the results that were counted from the document stay.
    DeleteDocumentOnly {
        id: DocumentId,
    },
    /// It belongs to a session, so that a late duplicate cannot undo a later one. For a word list, `name` is the new title.
    RenameDocument {
        call: Call,
        id: DocumentId,
        name: String,
    },
    /// Changes the catalogue in one step, and adds an uploaded text with it.
    Commit {
        call: Call,
        uploaded: Option<Box<Uploaded>>,
        commit: Box<catalogue::Commit>,
    },
    /// Enters further texts of an earlier level in the catalogue. `after` only tells the commands apart.
    Convert {
        after: Option<DocumentId>,
    },
    /// Erases texts to free disk space, if they are in the trash or are earlier versions in a project.
    Evict {
        texts: Vec<DocumentId>,
    },
    /// Deletes all these texts, tables and rows in their order, or none. A current text takes its versions in the trash with it. What no
    /// longer exists is skipped.
    DeleteTexts {
        ids: Vec<DocumentId>,
        /// Further rows, which are too many to be listed.
        rows: Vec<RowSet>,
        keeps_results: bool,
    },
    /// A job that counts some tables in part.
    SubmitJobOnRows {
        id: JobId,
        documents: Vec<DocumentId>,
        options: JobOptions,
        kind: JobKind,
        left_out: Vec<RowSet>,
    },
}

/// A user's action that no other command records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
    TransferLeadership {
        to: NodeId,
    },
    /// The number of injected faults that are now active.
    SetFaults {
        faults: u32,
    },
}

impl Command {
    /// Attributes the command to an HTTP client, if there is one.
    pub fn sent_by(self, client: Option<&Author>) -> Command {
        match client {
            Some(client) => Command::For { client: client.clone(), command: Box::new(self) },
            None => self,
        }
    }

    /// Whether it stores user data.
    pub fn stores(&self) -> bool {
        match self {
            Command::For { command, .. } => command.stores(),
            Command::AddDocument { .. }
            | Command::AddText { .. }
            | Command::SubmitJob { .. }
            | Command::SubmitJobOf { .. }
            | Command::SubmitJobOnRows { .. }
            | Command::RenameDocument { .. }
            | Command::SetFields { .. }
            | Command::Commit { .. }
            | Command::ChangeKey { .. } => true,
            Command::DeleteDocument { .. }
            | Command::Convert { .. }
            | Command::Evict { .. }
            | Command::CancelJob { .. }
            | Command::FinishJob { .. }
            | Command::FailJob { .. }
            | Command::SetMember { .. }
            | Command::ForgetMember { .. }
            | Command::Quarantine { .. }
            | Command::Pardon { .. }
            | Command::Expire
            | Command::OpenSession
            | Command::ExpireKeys
            | Command::RaiseLevel { .. }
            | Command::SetProgram { .. }
            | Command::DeleteResults { .. }
            | Command::ForgetJob { .. }
            | Command::SetPolicy { .. }
            | Command::Report { .. }
            | Command::DeleteTexts { .. }
            | Command::DeleteDocumentOnly { .. } => false,
        }
    }

    /// Whether any member may propose it. The other commands state facts that only the leader knows.
    pub fn is_for_members(&self) -> bool {
        match self {
            Command::AddDocument { .. }
            | Command::AddText { .. }
            | Command::DeleteDocument { .. }
            | Command::DeleteDocumentOnly { .. }
            | Command::DeleteTexts { .. }
            | Command::SubmitJob { .. }
            | Command::SubmitJobOf { .. }
            | Command::SubmitJobOnRows { .. }
            | Command::RenameDocument { .. }
            | Command::SetFields { .. }
            | Command::CancelJob { .. }
            | Command::ForgetJob { .. }
            | Command::Pardon { .. }
            | Command::SetPolicy { .. }
            | Command::Report { .. }
            | Command::OpenSession
            | Command::Commit { .. }
            | Command::Evict { .. }
            | Command::ChangeKey { .. } => true,
            Command::For { command, .. } => command.is_for_members(),
            Command::FinishJob { .. }
            | Command::FailJob { .. }
            | Command::SetMember { .. }
            | Command::ForgetMember { .. }
            | Command::Quarantine { .. }
            | Command::Expire
            | Command::ExpireKeys
            | Command::RaiseLevel { .. }
            | Command::SetProgram { .. }
            | Command::Convert { .. }
            | Command::DeleteResults { .. } => false,
        }
    }

    /// The blocks that it makes part of the state.
    pub(crate) fn blocks(&self) -> &[BlockRef] {
        match self {
            Command::For { command, .. } => command.blocks(),
            Command::AddDocument { blocks, .. } | Command::AddText { blocks, .. } => blocks,
            Command::FinishJob { result, .. } => &result.table,
            Command::Commit { uploaded, .. } => uploaded.as_deref().map_or(&[], Uploaded::blocks),
            Command::DeleteDocument { .. }
            | Command::DeleteDocumentOnly { .. }
            | Command::DeleteTexts { .. }
            | Command::SubmitJob { .. }
            | Command::SubmitJobOf { .. }
            | Command::SubmitJobOnRows { .. }
            | Command::CancelJob { .. }
            | Command::FailJob { .. }
            | Command::ForgetJob { .. }
            | Command::DeleteResults { .. }
            | Command::SetMember { .. }
            | Command::ForgetMember { .. }
            | Command::Quarantine { .. }
            | Command::Pardon { .. }
            | Command::Expire
            | Command::OpenSession
            | Command::ChangeKey { .. }
            | Command::ExpireKeys
            | Command::RaiseLevel { .. }
            | Command::SetProgram { .. }
            | Command::SetFields { .. }
            | Command::SetPolicy { .. }
            | Command::Report { .. }
            | Command::RenameDocument { .. }
            | Command::Convert { .. }
            | Command::Evict { .. } => &[],
        }
    }

    pub(crate) fn deletes_text(&self) -> bool {
        match self {
            Command::For { command, .. } => command.deletes_text(),
            command => matches!(
                command,
                Command::DeleteDocument { .. }
                    | Command::DeleteDocumentOnly { .. }
                    | Command::DeleteTexts { .. }
            ),
        }
    }

    pub(crate) fn forgets_job(&self) -> bool {
        match self {
            Command::For { command, .. } => command.forgets_job(),
            command => matches!(command, Command::ForgetJob { .. }),
        }
    }

    /// Whether it may delete a user's words: a text, a result, a name, a field's value or a key's.
    pub(crate) fn deletes(&self) -> bool {
        match self {
            Command::For { command, .. } => command.deletes(),
            Command::ChangeKey { .. }
            | Command::ExpireKeys
            | Command::DeleteDocument { .. }
            | Command::DeleteDocumentOnly { .. }
            | Command::DeleteTexts { .. }
            | Command::Expire
            | Command::DeleteResults { .. }
            | Command::RenameDocument { .. }
            | Command::SetFields { .. }
            | Command::Commit { .. }
            | Command::Evict { .. }
            | Command::ForgetJob { .. } => true,
            Command::AddDocument { .. }
            | Command::AddText { .. }
            | Command::SubmitJob { .. }
            | Command::SubmitJobOf { .. }
            | Command::SubmitJobOnRows { .. }
            | Command::Convert { .. }
            | Command::CancelJob { .. }
            | Command::Pardon { .. }
            | Command::SetPolicy { .. }
            | Command::Report { .. }
            | Command::OpenSession
            | Command::FinishJob { .. }
            | Command::FailJob { .. }
            | Command::SetMember { .. }
            | Command::ForgetMember { .. }
            | Command::Quarantine { .. }
            | Command::RaiseLevel { .. }
            | Command::SetProgram { .. } => false,
        }
    }
}

/// The result of a command, returned to its proposer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Outcome {
    Done,
    Opened(SessionId),
    /// The key's new version, and whether the key was created.
    Put {
        version: Version,
        created: bool,
    },
    Rejected(Rejection),
    /// The value after an increment or decrement.
    Counted {
        number: u64,
        version: Version,
    },
}

/// Why a command changed nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Rejection {
    #[error("there is no document {0}")]
    NoDocument(DocumentId),
    #[error("there is no job {0}")]
    NoJob(JobId),
    #[error("this key was already used for a different request")]
    OtherRequest,
    #[error("job {job} is still counting document {document}: cancel the job first")]
    DocumentInUse { document: DocumentId, job: JobId },
    #[error("the cluster has reached its limit of {documents_max} documents: delete some first")]
    TooManyDocuments { documents_max: u32 },
    #[error("the cluster has reached its limit of {jobs_max} running jobs")]
    TooManyJobs { jobs_max: u32 },
    #[error("the cluster's state (documents, jobs and keys) has reached its limit of {bytes_max} bytes")]
    StateFull { bytes_max: u64 },
    #[error("{0}")]
    Invalid(String),
    #[error("{0} is not in quarantine")]
    NotQuarantined(NodeId),
    #[error("a member in quarantine cannot grant a pardon")]
    OwnPardon,
    #[error("there is no such key")]
    NoKey,
    #[error("{}", conflict(*current))]
    KeyConflict { current: Option<Version> },
    #[error("the cluster has reached its limit of {keys_max} keys")]
    TooManyKeys { keys_max: u32 },
    #[error("a value has at most {bytes_max} bytes")]
    ValueTooLarge { bytes_max: u32 },
    /// The session has expired, was evicted, or belongs to another member.
    #[error("the session has expired")]
    NoSession,
    /// The client has abandoned this call, or the call is too far ahead of the oldest open one.
    #[error("the session does not expect this request")]
    OutOfSequence,
    #[error("the key's value is not a number")]
    NotANumber,
    #[error("job {0} is still running")]
    JobRunning(JobId),
    #[error("this link is for contributing: it changes and deletes only what it has added")]
    NotPermitted,
    #[error("the member that was asked cannot block itself")]
    OwnBlock,
}

fn conflict(current: Option<Version>) -> String {
    match current {
        Some(version) => format!("the key has version {version}"),
        None => "there is no such key".to_owned(),
    }
}
