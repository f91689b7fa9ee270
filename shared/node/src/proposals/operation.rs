//! The life cycle of one write or read: its stages, retries and final result.

use crate::api::{KeyQuery, RequestError};
use crate::context::Env;
use crate::contract::RequestId;
use crate::errors;
use crate::state_machine::{
    Author, Call, Command, Key, KeyChange, Outcome, Rejection, TextFields, Uploaded, Version,
};
use crate::wire::peer::ForwardError;
use base::codec;
use base::ids::{DocumentId, JobId, NodeId};
use base::limits;
use base::time::{Duration, Time};
use bytes::Bytes;
use raft::Index;
use std::collections::BTreeMap;

/// A read, to be served once the local state has reached its read index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Query {
    Documents,
    Document(DocumentId),
    Jobs,
    Job(JobId),
    EndOfJob(JobId),
    Key(Key),
    Keys(KeyQuery),
    Watch {
        prefix: String,
        after: Version,
    },
    State,
    /// The fields of one text, or of all.
    Fields(Option<DocumentId>),
    TextsVersion,
    /// All texts with their fields.
    Texts,
    SavedAnswers,
    /// For [`Edits`](crate::edits::Edits), which reads the state itself.
    Catalogue,
}

/// Bounds of the exponential back-off after a refusal.
const BACK_OFF_MIN: Duration = Duration::from_millis(20);
const BACK_OFF_MAX: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Operation {
    pub kind: OperationKind,
    pub stage: Stage,
    /// How often it was sent to a leader.
    pub attempts: u32,
    pub refusals: u32,
    /// Since when it has been rejected as busy.
    pub busy_since: Option<Time>,
    pub expires_at: Time,
    /// Its key in the timer queue.
    pub due: Time,
    /// Its share of the bytes in flight to the leader.
    pub forwarded: usize,
}

#[derive(Debug)]
pub(super) enum OperationKind {
    Write {
        command: Command,
        request: Option<RequestId>,
        /// The author, if it is an HTTP client rather than a member.
        client: Option<Author>,
    },
    Read {
        request: RequestId,
        question: Query,
    },
    /// A change within a session. The first attempt assigns `place`, and all retries reuse it.
    Call {
        request: RequestId,
        change: Change,
        sequence: Option<Call>,
        client: Option<Author>,
    },
    /// Opens a session for calls.
    Open,
}

/// A change that is not idempotent and therefore needs a session.
#[derive(Clone, Debug)]
pub(crate) enum Change {
    Key(KeyChange),
    Fields(BTreeMap<DocumentId, TextFields>),
    Name(DocumentId, String),
    Commit(Option<Box<Uploaded>>, Box<catalogue::Commit>),
}

impl Change {
    pub fn command(self, call: Call) -> Command {
        match self {
            Change::Key(change) => Command::ChangeKey { call, change },
            Change::Fields(texts) => Command::SetFields { call, texts },
            Change::Name(id, name) => Command::RenameDocument { call, id, name },
            Change::Commit(uploaded, commit) => Command::Commit { call, uploaded, commit },
        }
    }
}

#[derive(Debug)]
pub(super) enum Stage {
    Waiting {
        retry_at: Time,
    },
    /// `again_at` is `None` if this node is the leader, since local requests cannot get lost.
    Asked {
        leader: NodeId,
        again_at: Option<Time>,
    },
    Decided {
        index: Index,
        outcome: Option<Outcome>,
    },
}

#[derive(Debug)]
pub(crate) enum Finished {
    Write { command: Command, request: RequestId, result: Result<(), RequestError> },
    Read { request: RequestId, question: Query, result: Result<(), RequestError> },
    Call { request: RequestId, result: Result<Outcome, RequestError> },
}

impl Finished {
    pub fn request(&self) -> RequestId {
        let (Finished::Write { request, .. }
        | Finished::Read { request, .. }
        | Finished::Call { request, .. }) = self;
        *request
    }
}

impl Operation {
    pub fn new(kind: OperationKind, env: &Env) -> Operation {
        let expires_at = env.now + env.config.request_timeout;
        Operation {
            kind,
            stage: Stage::Waiting { retry_at: env.now },
            attempts: 0,
            refusals: 0,
            busy_since: None,
            expires_at,
            due: env.now,
            forwarded: 0,
        }
    }

    pub fn request(&self) -> Option<RequestId> {
        match &self.kind {
            OperationKind::Write { request, .. } => *request,
            OperationKind::Read { request, .. } | OperationKind::Call { request, .. } => Some(*request),
            OperationKind::Open => None,
        }
    }

    pub fn is_for_members(&self) -> bool {
        match &self.kind {
            OperationKind::Write { command, .. } => command.is_for_members(),
            OperationKind::Read { .. } | OperationKind::Call { .. } | OperationKind::Open => true,
        }
    }

    /// The leader to send it to. Until this node's state is converted, only the conversion itself is sent. Texts wait for their level.
    pub fn leader(&self, env: &Env) -> Option<NodeId> {
        let converts = matches!(&self.kind, OperationKind::Write { command, .. } if command.converts());
        let is_served =
            if self.is_about_texts() { env.machine.serves_texts() } else { env.machine.is_converted() };
        env.leader.filter(|_| converts || is_served)
    }

    fn is_about_texts(&self) -> bool {
        match &self.kind {
            OperationKind::Read { question, .. } => matches!(
                question,
                Query::Documents
                    | Query::Document(_)
                    | Query::Fields(_)
                    | Query::TextsVersion
                    | Query::Texts
                    | Query::Catalogue
            ),
            OperationKind::Write { command, .. } => command.deletes_text(),
            OperationKind::Call { change, .. } => !matches!(change, Change::Key(_)),
            OperationKind::Open => false,
        }
    }

    pub fn next_due(&self, env: &Env) -> Time {
        let next = match self.stage {
            Stage::Waiting { retry_at } if self.leader(env).is_some() => retry_at,
            Stage::Asked { again_at: Some(again_at), .. } => again_at,
            // Woken by a new leader, the end of the conversion, an opened session or an applied entry.
            _ => self.expires_at,
        };
        next.min(self.expires_at)
    }

    /// Whether this is a client's write whose outcome is still unknown.
    pub fn is_undecided_change(&self) -> bool {
        let is_change =
            matches!(self.kind, OperationKind::Write { request: Some(_), .. } | OperationKind::Call { .. });
        is_change && !matches!(self.stage, Stage::Decided { .. })
    }

    /// The payload size, for memory accounting.
    pub fn bytes(&self) -> usize {
        match &self.kind {
            OperationKind::Call { change: Change::Key(change), .. } => {
                change.operation.value().map_or(0, Bytes::len)
            }
            OperationKind::Call { change: Change::Fields(texts), .. } => codec::encoded_bytes(texts),
            _ => 0,
        }
    }

    /// Whether it is in flight to another member.
    pub fn is_forwarded(&self) -> bool {
        matches!(self.stage, Stage::Asked { again_at: Some(_), .. })
    }

    /// Whether it should be sent to the leader now.
    pub fn is_due(&self, now: Time) -> bool {
        match self.stage {
            Stage::Waiting { retry_at } => retry_at <= now,
            Stage::Asked { again_at, .. } => again_at.is_some_and(|again_at| again_at <= now),
            Stage::Decided { .. } => false,
        }
    }

    /// Grows with each attempt if much data is in flight: on a slow link the previous one may still be arriving.
    pub fn answer_timeout(&self, ask_again_after: Duration, on_the_way: usize) -> Duration {
        let is_much = on_the_way + self.bytes() > limits::FORWARDED_BYTES_MAX / 16;
        let doublings = if is_much { self.attempts.saturating_sub(1).min(2) } else { 0 };
        ask_again_after.saturating_mul(1 << doublings)
    }

    pub fn refused(&mut self, error: ForwardError, now: Time) {
        match error {
            ForwardError::Busy => drop(self.busy_since.get_or_insert(now)),
            ForwardError::NotLeader { .. } | ForwardError::Unknown => self.busy_since = None,
        }
        self.back_off(now);
    }

    pub fn back_off(&mut self, now: Time) {
        let wait = BACK_OFF_MIN.saturating_mul(1 << self.refusals.min(10)).min(BACK_OFF_MAX);
        self.refusals += 1;
        self.stage = Stage::Waiting { retry_at: now + wait };
    }

    /// The index that must be applied locally before replying. Most calls need none, as their outcome is the reply.
    pub fn needs(&self) -> Option<Index> {
        match (&self.stage, &self.kind) {
            (Stage::Decided { index, .. }, OperationKind::Call { change: Change::Commit(..), .. }) => {
                Some(*index)
            }
            (Stage::Decided { .. }, OperationKind::Call { .. } | OperationKind::Open) => Some(Index::ZERO),
            (Stage::Decided { index, .. }, _) => Some(*index),
            _ => None,
        }
    }

    pub fn has_ended(&self, applied: Index, now: Time) -> bool {
        self.needs().is_some_and(|index| index <= applied) || self.expires_at <= now
    }

    /// Returns `None` if no client is waiting.
    pub fn finish(self, env: &Env, applied: Index) -> Option<Finished> {
        let is_here = self.needs().is_some_and(|index| index <= applied);
        let attempts = self.attempts;
        let decision = match self.stage {
            Stage::Decided { outcome, .. } if is_here => Some(outcome),
            _ => None,
        };
        let timed_out = || errors::write_timed_out(env, attempts > 0);
        match self.kind {
            OperationKind::Write { command, request, .. } => {
                let result = match decision.flatten() {
                    Some(outcome) => settle(&command, outcome, attempts),
                    None => Err(timed_out()),
                };
                Some(Finished::Write { command, request: request?, result })
            }
            OperationKind::Read { request, question } => {
                let result = match decision {
                    Some(_) => Ok(()),
                    None => Err(errors::read_timed_out(env)),
                };
                Some(Finished::Read { request, question, result })
            }
            OperationKind::Call { request, .. } => {
                Some(Finished::Call { request, result: decision.flatten().ok_or_else(timed_out) })
            }
            OperationKind::Open => None,
        }
    }
}

/// Converts an outcome to a result. After a retry, "not found" may mean that the first attempt succeeded.
fn settle(command: &Command, outcome: Outcome, attempts: u32) -> Result<(), RequestError> {
    match (outcome, command) {
        (
            Outcome::Rejected(Rejection::NoDocument(_)),
            Command::DeleteDocument { .. } | Command::DeleteDocumentOnly { .. } | Command::DeleteTexts { .. },
        )
        | (Outcome::Rejected(Rejection::NoJob(_)), Command::ForgetJob { .. })
        | (Outcome::Rejected(Rejection::NotQuarantined(_)), Command::Pardon { .. })
            if attempts > 1 =>
        {
            Ok(())
        }
        (Outcome::Rejected(rejection), _) => Err(errors::rejected(rejection)),
        (Outcome::Done | Outcome::Opened(_) | Outcome::Put { .. } | Outcome::Counted { .. }, _) => Ok(()),
    }
}
