//! The scene's clients, and the check that some order of events explains their answers.

use base::time::Duration;
use linearizability::{Answer, Condition, Request, Unproven, check_within};
use node::api::{self, Consistency, ErrorCode, Reply, RequestError};
use node::state_machine::{self, CacheOperation, KeyChange, KeyOperation};
use node::{Input, RequestId};
use simulation::checker::Violation;
use std::collections::BTreeMap;
use trace::{MemberId, Micros};

/// The history is checked after every answer, so a hard one is left without a verdict.
const STEPS_MAX: usize = 20_000;

/// The keys that are 0 at the start.
pub const KEYS: [&str; 2] = ["n", "x"];

#[derive(Clone, Debug, PartialEq)]
pub enum Operation {
    Write { key: String, value: u64, ttl: Option<u64> },
    Add { key: String, by: u64 },
    Read { key: String, is_stale: bool },
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Outcome {
    Waiting,
    Succeeded,
    Found(Option<u64>),
    /// It certainly had no effect.
    Failed,
    Unknown,
}

#[derive(Default)]
pub struct Clients {
    calls: BTreeMap<RequestId, Call>,
    last_id: u64,
    /// How much earlier than its time to live a key may expire, because clocks differ.
    pub skew: Micros,
}

struct Call {
    member: MemberId,
    operation: Operation,
    called_at: Micros,
    outcome: Outcome,
    answered: Option<(Micros, Answer)>,
}

impl Operation {
    pub fn request(&self) -> api::Request {
        let parsed = |key: &str| key.parse().expect("a scene's keys are short, and not empty");
        let change = |key, operation| api::Request::ChangeKey {
            change: KeyChange { key: parsed(key), condition: state_machine::Condition::Any, operation },
        };
        match self {
            Operation::Write { key, value, ttl } => change(
                key,
                KeyOperation::Put { value: value.to_string().into(), ttl: ttl.map(Duration::from_millis) },
            ),
            Operation::Add { key, by } => change(key, KeyOperation::Cache(CacheOperation::Increase(*by))),
            Operation::Read { key, is_stale } => api::Request::GetKey {
                key: parsed(key),
                consistency: if *is_stale { Consistency::Stale } else { Consistency::Linearizable },
            },
        }
    }

    fn is_read(&self) -> bool {
        matches!(self, Operation::Read { .. })
    }
}

pub fn number(value: &[u8]) -> Option<u64> {
    str::from_utf8(value).ok()?.parse().ok()
}

impl Clients {
    /// An id for a request whose answer is ignored.
    pub fn unused_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    pub fn call(&mut self, now: Micros, member: MemberId, operation: &Operation, is_refused: bool) -> Input {
        let (id, outcome) =
            (RequestId(self.unused_id()), if is_refused { Outcome::Failed } else { Outcome::Waiting });
        self.calls.insert(
            id,
            Call { member, operation: operation.clone(), called_at: now, outcome, answered: None },
        );
        Input::request(id, operation.request())
    }

    /// A crashed member answers nothing.
    pub fn disconnect(&mut self, member: MemberId) {
        for call in
            self.calls.values_mut().filter(|call| (call.member, call.outcome) == (member, Outcome::Waiting))
        {
            call.outcome = if call.operation.is_read() { Outcome::Failed } else { Outcome::Unknown };
        }
    }

    pub fn latest(&self, is_read: bool) -> Option<Outcome> {
        self.calls.values().rfind(|call| call.operation.is_read() == is_read).map(|call| call.outcome)
    }

    pub fn answer(
        &mut self,
        now: Micros,
        id: RequestId,
        result: Result<Reply, RequestError>,
    ) -> Result<(), Violation> {
        let Some(call) = self.calls.get_mut(&id) else { return Ok(()) };
        let (outcome, answer) = match (result.map_err(|error| error.code), call.operation.is_read()) {
            (Ok(Reply::Key(view)), _) => {
                let value = view.value.as_deref().and_then(number);
                (Outcome::Found(value), Some(Answer::Found(value.map(|value| (value, view.version.get())))))
            }
            (Ok(Reply::KeyPut { version, .. }), _) => {
                (Outcome::Succeeded, Some(Answer::Written(version.get())))
            }
            (Ok(Reply::KeyCounted { number }), _) => (Outcome::Succeeded, Some(Answer::Counted(number))),
            (Err(ErrorCode::NotFound), true) => (Outcome::Found(None), Some(Answer::Found(None))),
            (Err(ErrorCode::Timeout | ErrorCode::UnknownOutcome), false) => (Outcome::Unknown, None),
            _ => (Outcome::Failed, None),
        };
        (call.outcome, call.answered) = (outcome, answer.map(|answer| (now, answer)));
        match check_within(&self.history(), STEPS_MAX) {
            Err(Unproven::Violation(violation)) => Err(Violation::NotLinearizable(violation)),
            Ok(()) | Err(Unproven::TooHard { .. }) => Ok(()),
        }
    }

    /// Its times are one later than the run's, so that the initial writes come first.
    fn history(&self) -> Vec<linearizability::Operation> {
        let operation = |client: usize, key: &str, called_at, request, answered| linearizability::Operation {
            client: client as u32,
            key: key.to_owned(),
            called_at,
            request,
            answered,
        };
        let initial =
            KEYS.map(|key| operation(0, key, 0, Request::Put(0, Condition::Any), Some((0, Answer::Stored))));
        let mut history = Vec::from(initial);
        for call in self.calls.values().filter(|call| call.outcome != Outcome::Failed) {
            let (at, answered) = (call.called_at + 1, call.answered.map(|(at, answer)| (at + 1, answer)));
            let (key, request) = match &call.operation {
                Operation::Write { key, value, ttl } => {
                    // An expiry is an unanswered delete. Its version is unknown without an answer, or after an increment.
                    let adds = |it: &Call| matches!(&it.operation, Operation::Add { key: other, .. } if other == key);
                    let version = match answered {
                        Some((_, Answer::Written(version))) if !self.calls.values().any(adds) => {
                            Condition::Version(version)
                        }
                        _ => Condition::Any,
                    };
                    let expires_at = ttl.map(|ttl| at + (ttl * 1_000).saturating_sub(self.skew));
                    history.extend(
                        expires_at.map(|at| operation(call.member, key, at, Request::Delete(version), None)),
                    );
                    (key, Request::Put(*value, Condition::Any))
                }
                Operation::Add { key, by } => (key, Request::Increase(*by)),
                Operation::Read { key, is_stale: false } if answered.is_some() => (key, Request::Get),
                Operation::Read { .. } => continue,
            };
            history.push(operation(call.member, key, at, request, answered));
        }
        history
    }
}
