//! One operation: what it wants, how far it is, and what its end means to whoever asked.

use crate::api::{KeyQuery, RequestError};
use crate::context::Env;
use crate::contract::RequestId;
use crate::errors;
use crate::state_machine::{Author, Call, Command, Key, KeyChange, Outcome, Rejection, TextFields, Version};
use crate::wire::peer::ForwardError;
use base::codec;
use base::ids::{DocumentId, JobId, NodeId};
use base::limits;
use base::time::{Duration, Time};
use bytes::Bytes;
use raft::Index;
use std::collections::BTreeMap;

/// What a read wants to know, once the state here is as new as the question.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Question {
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
    /// Of one text, or of all.
    Fields(Option<DocumentId>),
}

/// A leader that is busy is asked again after this, then after twice as long, and so on.
const BACK_OFF_MIN: Duration = Duration::from_millis(20);
const BACK_OFF_MAX: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Operation {
    pub what: What,
    pub stage: Stage,
    /// How often it was handed to a leader.
    pub attempts: u32,
    pub refusals: u32,
    /// Since when leaders have had no room for it.
    pub turned_away_since: Option<Time>,
    pub expires_at: Time,
    /// When it is looked at next.
    pub due: Time,
    /// What of its bytes counts as being on the way to the leader.
    pub forwarded: usize,
}

#[derive(Debug)]
pub(super) enum What {
    Write {
        command: Command,
        request: Option<RequestId>,
        /// For whom, where it is not for a member.
        client: Option<Author>,
    },
    Read {
        request: RequestId,
        question: Question,
    },
    /// Has a place from the first attempt on, and every further one names the same.
    Call {
        request: RequestId,
        change: Change,
        place: Option<Call>,
        client: Option<Author>,
    },
    /// Opens a session for calls.
    Open,
}

/// What is to be applied once, however often it is sent.
#[derive(Clone, Debug)]
pub(crate) enum Change {
    Key(KeyChange),
    Fields(BTreeMap<DocumentId, TextFields>),
}

impl Change {
    pub fn command(self, call: Call) -> Command {
        match self {
            Change::Key(change) => Command::ChangeKey { call, change },
            Change::Fields(texts) => Command::SetFields { call, texts },
        }
    }
}

#[derive(Debug)]
pub(super) enum Stage {
    Waiting {
        retry_at: Time,
    },
    /// `None`: with this node's own `LeaderRequests`, which is sure to answer.
    Asked {
        leader: NodeId,
        again_at: Option<Time>,
    },
    /// Decided at `index`.
    Decided {
        index: Index,
        outcome: Option<Outcome>,
    },
}

/// An operation that has come to its end.
#[derive(Debug)]
pub(crate) enum Finished {
    Write { command: Command, request: RequestId, result: Result<(), RequestError> },
    Read { request: RequestId, question: Question, result: Result<(), RequestError> },
    Call { request: RequestId, result: Result<Outcome, RequestError> },
}

impl Operation {
    pub fn new(what: What, env: &Env) -> Operation {
        let expires_at = env.now + env.config.request_timeout;
        Operation {
            what,
            stage: Stage::Waiting { retry_at: env.now },
            attempts: 0,
            refusals: 0,
            turned_away_since: None,
            expires_at,
            due: env.now,
            forwarded: 0,
        }
    }

    pub fn request(&self) -> Option<RequestId> {
        match &self.what {
            What::Write { request, .. } => *request,
            What::Read { request, .. } | What::Call { request, .. } => Some(*request),
            What::Open => None,
        }
    }

    pub fn is_for_members(&self) -> bool {
        match &self.what {
            What::Write { command, .. } => command.is_for_members(),
            What::Read { .. } | What::Call { .. } | What::Open => true,
        }
    }

    pub fn next_due(&self, env: &Env) -> Time {
        let next = match self.stage {
            Stage::Waiting { retry_at } if env.leader.is_some() => retry_at,
            Stage::Asked { again_at: Some(again_at), .. } => again_at,
            // A new leader, the session or the state will call.
            _ => self.expires_at,
        };
        next.min(self.expires_at)
    }

    /// Somebody wants something written, and nobody here knows yet whether it is.
    pub fn is_undecided_change(&self) -> bool {
        let is_change = matches!(self.what, What::Write { request: Some(_), .. } | What::Call { .. });
        is_change && !matches!(self.stage, Stage::Decided { .. })
    }

    /// What it keeps in memory beyond the size of a request.
    pub fn bytes(&self) -> usize {
        match &self.what {
            What::Call { change: Change::Key(change), .. } => change.operation.value().map_or(0, Bytes::len),
            What::Call { change: Change::Fields(texts), .. } => codec::encoded_bytes(texts),
            _ => 0,
        }
    }

    /// Whether another member has been asked, which may have to be asked again.
    pub fn is_forwarded(&self) -> bool {
        matches!(self.stage, Stage::Asked { again_at: Some(_), .. })
    }

    /// Whether it is to be handed to a leader now.
    pub fn is_due(&self, now: Time) -> bool {
        match self.stage {
            Stage::Waiting { retry_at } => retry_at <= now,
            Stage::Asked { again_at, .. } => again_at.is_some_and(|again_at| again_at <= now),
            Stage::Decided { .. } => false,
        }
    }

    /// Where much is on its way each attempt is given more time: on a slow link the one before may still be coming.
    pub fn answer_timeout(&self, ask_again_after: Duration, on_the_way: usize) -> Duration {
        let is_much = on_the_way + self.bytes() > limits::FORWARDED_BYTES_MAX / 16;
        let doublings = if is_much { self.attempts.saturating_sub(1).min(2) } else { 0 };
        ask_again_after.saturating_mul(1 << doublings)
    }

    pub fn refused(&mut self, error: ForwardError, now: Time) {
        match error {
            ForwardError::Busy => drop(self.turned_away_since.get_or_insert(now)),
            ForwardError::NotLeader { .. } | ForwardError::Unknown => self.turned_away_since = None,
        }
        self.back_off(now);
    }

    pub fn back_off(&mut self, now: Time) {
        let wait = BACK_OFF_MIN.saturating_mul(1 << self.refusals.min(10)).min(BACK_OFF_MAX);
        self.refusals += 1;
        self.stage = Stage::Waiting { retry_at: now + wait };
    }

    /// The outcome of a call says all; what else is asked for is read from this node's own state, which has to get there.
    pub fn needs(&self) -> Option<Index> {
        match (&self.stage, &self.what) {
            (Stage::Decided { .. }, What::Call { .. } | What::Open) => Some(Index::ZERO),
            (Stage::Decided { index, .. }, _) => Some(*index),
            _ => None,
        }
    }

    pub fn has_ended(&self, applied: Index, now: Time) -> bool {
        self.needs().is_some_and(|index| index <= applied) || self.expires_at <= now
    }

    /// `None`: nobody waits for it.
    pub fn finish(self, env: &Env, applied: Index) -> Option<Finished> {
        let is_here = self.needs().is_some_and(|index| index <= applied);
        let attempts = self.attempts;
        let decision = match self.stage {
            Stage::Decided { outcome, .. } if is_here => Some(outcome),
            _ => None,
        };
        let out_of_time = || errors::write_out_of_time(env, attempts > 0);
        match self.what {
            What::Write { command, request, .. } => {
                let result = match decision.flatten() {
                    Some(outcome) => settle(&command, outcome, attempts),
                    None => Err(out_of_time()),
                };
                Some(Finished::Write { command, request: request?, result })
            }
            What::Read { request, question } => {
                let result = match decision {
                    Some(_) => Ok(()),
                    None => Err(errors::read_out_of_time(env)),
                };
                Some(Finished::Read { request, question, result })
            }
            What::Call { request, .. } => {
                Some(Finished::Call { request, result: decision.flatten().ok_or_else(out_of_time) })
            }
            What::Open => None,
        }
    }
}

/// What a second attempt finds may be the work of the first.
fn settle(command: &Command, outcome: Outcome, attempts: u32) -> Result<(), RequestError> {
    match (outcome, command) {
        (Outcome::Rejected(Rejection::NoDocument(_)), Command::DeleteDocument { .. })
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
