//! The sequential specification: a versioned register with conditional writes.

/// An operation on a key. Violations are easier to read if each value is written only once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Request {
    Get,
    Put(u64, Condition),
    Delete(Condition),
    /// Adds to the value.
    Increase(u64),
}

/// The precondition of a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition {
    Any,
    Absent,
    Version(u64),
}

/// The response to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The value and its version, if the key exists.
    Found(Option<(u64, u64)>),
    /// The version that the put made.
    Written(u64),
    /// Like `Written`, from a store that does not report versions.
    Stored,
    /// The value after an increment.
    Counted(u64),
    Deleted,
    /// The condition failed. Contains the current version, if the key exists.
    Conflict(Option<u64>),
    /// Like `Conflict` on an existing key, from a store that does not report versions.
    Exists,
    /// There was nothing to delete, or to add to.
    NoKey,
}

/// The state of a key. Versions only increase. The version of an unanswered write is unknown until it is observed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    value: Option<(u64, Option<u64>)>,
    /// The highest version that was seen.
    seen: u64,
    /// The last operation is unanswered, and is linearized here only if the next one observes it.
    owes_a_witness: bool,
}

impl State {
    /// The next state, or `None` if this answer is impossible here. An unanswered operation is assumed to take effect.
    pub(crate) fn after(&self, request: Request, answer: Option<Answer>) -> Option<State> {
        // Prune: an unanswered write that is blindly overwritten is equivalent to one that never happened.
        if self.owes_a_witness && is_blind(request, answer) {
            return None;
        }
        let state = State { owes_a_witness: answer.is_none(), ..*self };
        match (request, answer) {
            (Request::Get, Some(Answer::Found(found))) => state.seen_as(found),
            (Request::Get, _) => None,
            (Request::Put(value, condition), Some(Answer::Written(version))) => {
                let state = state.meets(condition)?;
                (version > state.seen).then_some(State {
                    value: Some((value, Some(version))),
                    seen: version,
                    ..state
                })
            }
            (Request::Put(value, condition), Some(Answer::Stored) | None) => {
                Some(State { value: Some((value, None)), ..state.meets(condition)? })
            }
            (Request::Delete(condition), Some(Answer::Deleted) | None) => {
                let state = state.meets(condition)?;
                state.value?;
                Some(State { value: None, ..state })
            }
            (Request::Delete(condition), Some(Answer::NoKey)) => {
                state.meets(condition).filter(|state| state.value.is_none())
            }
            (Request::Put(_, condition) | Request::Delete(condition), Some(Answer::Conflict(current))) => {
                state.has_version(current).filter(|_| !condition.holds(current))
            }
            (Request::Put(_, condition), Some(Answer::Exists)) => {
                let (_, version) = state.value?;
                (version.is_none() || !condition.holds(version)).then_some(state)
            }
            (Request::Increase(by), Some(Answer::Counted(_)) | None) => {
                let value = state.value?.0.wrapping_add(by);
                let is_so = answer.is_none_or(|answer| answer == Answer::Counted(value));
                is_so.then_some(State { value: Some((value, None)), ..state })
            }
            (Request::Increase(_), Some(Answer::NoKey)) => state.has_version(None),
            _ => None,
        }
    }

    fn seen_as(self, found: Option<(u64, u64)>) -> Option<State> {
        if self.value.map(|(value, _)| value) != found.map(|(value, _)| value) {
            return None;
        }
        self.has_version(found.map(|(_, version)| version))
    }

    /// The state, if its version is or can be `seen`.
    fn has_version(self, seen: Option<u64>) -> Option<State> {
        match (self.value, seen) {
            (None, None) => Some(self),
            (Some((_, Some(version))), Some(seen)) => (version == seen).then_some(self),
            (Some((value, None)), Some(seen)) => {
                (seen > self.seen).then_some(State { value: Some((value, Some(seen))), seen, ..self })
            }
            _ => None,
        }
    }

    fn meets(self, condition: Condition) -> Option<State> {
        match condition {
            Condition::Any => Some(self),
            Condition::Absent => self.has_version(None),
            Condition::Version(version) => self.has_version(Some(version)),
        }
    }

    pub(crate) fn value(&self) -> Option<(u64, Option<u64>)> {
        self.value
    }
}

impl Condition {
    fn holds(self, current: Option<u64>) -> bool {
        match self {
            Condition::Any => true,
            Condition::Absent => current.is_none(),
            Condition::Version(version) => current == Some(version),
        }
    }
}

/// Whether the effect and the answer are independent of the previous state.
fn is_blind(request: Request, answer: Option<Answer>) -> bool {
    matches!(
        (request, answer),
        (Request::Put(_, Condition::Any), Some(Answer::Written(_) | Answer::Stored) | None)
            | (Request::Delete(Condition::Any), None)
    )
}
