//! Commands as they stand in the log, and what applying one comes to.

use super::fields::TextFields;
use super::key::{KeyChange, Version};
use super::kind::JobKind;
use super::policies::MemberPolicy;
use super::sessions::{Call, SessionId};
use super::state::{Author, JobOptions, JobResult, MemberRecord, Origin, Retention};
use crate::block::BlockRef;
use crate::program::{Level, Program};
use base::ids::{DocumentId, JobId, NodeId};
use base::time::Time;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use words::Mode;

/// A command with what its leader knows of it. The time is the only clock that the state has, and nobody brings a command in
/// the name of another.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Stamped {
    /// When the leader proposed it.
    pub at: Time,
    /// The member that the leader has it from, itself included.
    pub by: NodeId,
    pub command: Command,
}

/// A second copy of the same command changes nothing: either the command names what it makes, or it belongs to a session.
///
/// New commands are added at the end, with the level that they need.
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
    /// It is out of quarantine, too.
    ForgetMember {
        node: NodeId,
    },
    /// This member was outvoted when several counted a part of this job.
    Quarantine {
        node: NodeId,
        job: JobId,
    },
    Pardon {
        node: NodeId,
    },
    /// Documents whose time is over at the command's stamp go.
    Expire,
    /// For the member that brings it. A second copy opens another session, which nobody uses.
    OpenSession,
    ChangeKey {
        call: Call,
        change: KeyChange,
    },
    /// Keys and sessions whose time is over at the command's stamp go: at most [`base::limits::EXPIRED_KEYS_MAX`] keys.
    ExpireKeys,
    /// Every member speaks this level now.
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
    /// A job that counts something else than words: see [`JobKind::submit`].
    SubmitJobOf {
        id: JobId,
        documents: Vec<DocumentId>,
        options: JobOptions,
        kind: JobKind,
    },
    /// Changes these fields of these texts, and no others. An empty value takes a field away.
    SetFields {
        call: Call,
        texts: BTreeMap<DocumentId, TextFields>,
    },
    /// Members need the space of these results.
    DeleteResults {
        jobs: Vec<JobId>,
    },
    /// A job that has ended, with its result.
    ForgetJob {
        id: JobId,
    },
    /// What a member brings for a client of its HTTP interface.
    For {
        client: Author,
        command: Box<Command>,
    },
    /// `None`: the leader decides again whether the member votes.
    SetPolicy {
        node: NodeId,
        policy: Option<MemberPolicy>,
    },
    /// Changes no state: it tells all members who did something.
    Report {
        action: Action,
    },
}

/// A user's action that no other command records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
    TransferLeadership {
        to: NodeId,
    },
    /// So many faults are in force now; none heals all.
    SetFaults {
        faults: u32,
    },
}

impl Command {
    /// What a program has to speak to read it.
    pub fn level(&self) -> Level {
        match self {
            Command::RaiseLevel { level } => *level,
            Command::AddText { origin: Origin { characters: Some(_), .. }, .. } => Level::RETENTION,
            Command::SetProgram { .. } | Command::AddText { .. } => Level::PROGRAMS,
            Command::SubmitJob { options, .. } => level_of(options.mode),
            Command::SubmitJobOf { kind, .. } => kind.level(),
            Command::SetFields { .. } => Level::SEQUENCES,
            Command::DeleteResults { .. }
            | Command::ForgetJob { .. }
            | Command::SetPolicy { .. }
            | Command::Report { .. } => Level::RETENTION,
            Command::ChangeKey { change, .. } => change.level(),
            Command::For { command, .. } => command.level().max(Level::RETENTION),
            _ => Level::FIRST,
        }
    }

    /// In the name of a client of a member's HTTP interface, if there is one and the cluster's level has names for them.
    pub fn sent_by(self, client: Option<&Author>, level: Level) -> Command {
        match client.filter(|_| level >= Level::RETENTION) {
            Some(client) => Command::For { client: client.clone(), command: Box::new(self) },
            None => self,
        }
    }

    /// Whether it leaves something behind that people would miss.
    pub fn stores(&self) -> bool {
        let command = match self {
            Command::For { command, .. } => command,
            command => command,
        };
        matches!(
            command,
            Command::AddDocument { .. }
                | Command::AddText { .. }
                | Command::SubmitJob { .. }
                | Command::SubmitJobOf { .. }
                | Command::SetFields { .. }
                | Command::ChangeKey { .. }
        )
    }

    /// Whether any member may bring it. All others are the leader's own: what they say, only it can know.
    pub fn is_for_members(&self) -> bool {
        match self {
            Command::AddDocument { .. }
            | Command::AddText { .. }
            | Command::DeleteDocument { .. }
            | Command::SubmitJob { .. }
            | Command::SubmitJobOf { .. }
            | Command::SetFields { .. }
            | Command::CancelJob { .. }
            | Command::ForgetJob { .. }
            | Command::Pardon { .. }
            | Command::SetPolicy { .. }
            | Command::Report { .. }
            | Command::OpenSession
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
            | Command::DeleteResults { .. } => false,
        }
    }
}

/// What a program has to speak to count in this mode.
const fn level_of(mode: Mode) -> Level {
    match mode {
        Mode::Unicode | Mode::Whitespace | Mode::Ascii => Level::FIRST,
        Mode::Words => Level::PROGRAMS,
        Mode::WordsWith(_) => Level::SEQUENCES,
    }
}

/// The mode in which a cluster of this level counts when it is asked for this one. What somebody chose by its options stays.
pub fn mode_at(level: Level, wanted: Mode) -> Mode {
    if wanted == Mode::default() && level_of(wanted) > level { Mode::Unicode } else { wanted }
}

/// What a command did, told to whoever proposed it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Outcome {
    Done,
    Opened(SessionId),
    /// The key has this version now. `created`: it was not there before.
    Put {
        version: Version,
        created: bool,
    },
    Rejected(Rejection),
    /// The key has this number now.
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
    #[error("this was asked for before, with other contents")]
    OtherRequest,
    #[error("job {job} still counts document {document}: cancel the job first")]
    DocumentInUse { document: DocumentId, job: JobId },
    #[error("the cluster holds {documents_max} documents, its limit: delete some first")]
    TooManyDocuments { documents_max: u32 },
    #[error("the cluster counts {jobs_max} jobs at a time, its limit")]
    TooManyJobs { jobs_max: u32 },
    #[error(
        "what the cluster remembers of its documents, jobs and keys has reached {bytes_max} bytes, its limit"
    )]
    StateFull { bytes_max: u64 },
    #[error("{0}")]
    Invalid(String),
    #[error("{0} is not in quarantine")]
    NotQuarantined(NodeId),
    #[error("a member that is in quarantine cannot pardon anybody")]
    OwnPardon,
    #[error("there is no such key")]
    NoKey,
    #[error("{}", conflict(*current))]
    KeyConflict { current: Option<Version> },
    #[error("the cluster holds {keys_max} keys, its limit")]
    TooManyKeys { keys_max: u32 },
    #[error("a value has at most {bytes_max} bytes")]
    ValueTooLarge { bytes_max: u32 },
    /// It has expired, or had to make room, or is another member's.
    #[error("the session is not there any more")]
    NoSession,
    /// Its client has given this call up, or is too far ahead of calls that it has not.
    #[error("the call does not belong to those that its session waits for")]
    OutOfSequence,
    #[error("what the key holds is no number")]
    NotANumber,
    #[error("job {0} still runs")]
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
