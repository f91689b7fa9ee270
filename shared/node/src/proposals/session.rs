//! This node's client session, which deduplicates retries. It is opened on demand, and replaced when it expires.
//!
//! A call whose session has expired has an unknown outcome, since a duplicate may have been applied earlier. An idle
//! session is therefore abandoned long before the state machine expires it.

use crate::contract::Ticket;
use crate::state_machine::{Call, Sequence, SessionId, Sessions};
use base::limits;
use base::time::Time;
use std::collections::BTreeSet;

#[derive(Debug, Default)]
pub(super) struct OwnSession {
    state: State,
    next: Sequence,
    used_at: Time,
    /// Unanswered calls.
    open: BTreeSet<Sequence>,
    /// Operations that wait for a session.
    waiting: Vec<Ticket>,
}

#[derive(Debug, Default)]
enum State {
    #[default]
    None,
    Opening,
    Open(SessionId),
}

impl OwnSession {
    /// Assigns the next sequence number. Without a session, queues `ticket` and returns `None`.
    pub fn next_call(&mut self, ticket: Ticket, sessions: &Sessions, now: Time) -> Option<Call> {
        let has_ended = matches!(self.state, State::Open(session) if sessions.has_ended(session));
        if has_ended || now.since(self.used_at) >= limits::SESSION_IDLE_MAX / 2 {
            self.leave();
        }
        let State::Open(session) = self.state else {
            self.waiting.push(ticket);
            return None;
        };
        self.used_at = now;
        let sequence = self.next;
        self.next = sequence.next();
        self.open.insert(sequence);
        let lowest_open = self.open.first().copied().unwrap_or(sequence);
        Some(Call { session, sequence, lowest_open })
    }

    /// Returns whether the caller must open a session now.
    pub fn begin_to_open(&mut self) -> bool {
        let wanted = matches!(self.state, State::None) && !self.waiting.is_empty();
        if wanted {
            self.state = State::Opening;
        }
        wanted
    }

    /// Records the result of opening a session, and returns the operations to wake.
    pub fn opened(&mut self, session: Option<SessionId>, now: Time) -> Vec<Ticket> {
        self.state = session.map_or(State::None, State::Open);
        self.used_at = now;
        self.next = Sequence::default();
        self.open.clear();
        std::mem::take(&mut self.waiting)
    }

    /// Whether the window of sequence numbers after the oldest unanswered call is exhausted.
    pub fn is_full(&self) -> bool {
        let is_far = |first: &Sequence| self.next.get() - first.get() >= limits::SESSION_ANSWERS_MAX as u64;
        matches!(self.state, State::Open(_)) && self.open.first().is_some_and(is_far)
    }

    pub fn answered(&mut self, call: Call) {
        if self.is_current(call) {
            self.open.remove(&call.sequence);
        }
    }

    pub fn expired(&mut self, call: Call) {
        if self.is_current(call) {
            self.leave();
        }
    }

    /// Makes the next call open a new session. Calls in flight keep their session and sequence number.
    pub fn leave(&mut self) {
        if matches!(self.state, State::Open(_)) {
            self.state = State::None;
            self.open.clear();
        }
    }

    fn is_current(&self, call: Call) -> bool {
        matches!(self.state, State::Open(session) if session == call.session)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state_machine::{Command, Outcome, Stamped, StateMachine};
    use base::ids::NodeId;
    use base::time::Duration;

    const ME: NodeId = NodeId::from_bytes([1; 10]);

    const START: Time = Time::from_millis(1);

    fn opened() -> OwnSession {
        let mut session = OwnSession::default();
        assert!(take(&mut session, START).is_none() && session.begin_to_open());
        session.opened(Some(SessionId::FIRST), START);
        session
    }

    fn take(session: &mut OwnSession, now: Time) -> Option<Call> {
        session.next_call(Ticket(0), &Sessions::default(), now)
    }

    #[test]
    fn a_full_session_that_is_gone_makes_way_for_another() {
        let mut session = opened();
        let calls: Vec<Call> = (0..limits::SESSION_ANSWERS_MAX)
            .map(|_| take(&mut session, START).expect("there is a session"))
            .collect();
        assert!(session.is_full());
        session.expired(calls[0]);
        assert!(!session.is_full(), "or nobody would ever ask for another");
        assert!(take(&mut session, START).is_none() && session.begin_to_open());
    }

    #[test]
    fn a_session_is_replaced_long_before_it_expires() {
        let mut session = opened();
        let almost = limits::SESSION_IDLE_MAX / 2 - Duration::from_millis(1);
        assert!(take(&mut session, START + almost).is_some());
        assert!(take(&mut session, START + almost * 2).is_some());
        let late = START + almost * 2 + limits::SESSION_IDLE_MAX / 2;
        assert!(take(&mut session, late).is_none() && session.begin_to_open());
    }

    #[test]
    fn a_session_that_the_own_state_has_seen_end_is_left() {
        let mut state = StateMachine::default();
        let mut apply = |at, command| state.apply(Stamped { at, by: ME, command }, &mut Vec::new());
        let Outcome::Opened(id) = apply(START, Command::OpenSession) else { panic!("a session") };
        let mut session = OwnSession::default();
        assert!(take(&mut session, START).is_none() && session.begin_to_open());
        session.opened(Some(id), START);
        let end = START + limits::SESSION_IDLE_MAX;
        apply(end, Command::ExpireKeys);
        let sessions = &state.state().sessions;
        assert!(session.next_call(Ticket(0), sessions, START).is_none() && session.begin_to_open());
        session.opened(Some(id.next()), START);
        assert!(session.next_call(Ticket(0), sessions, START).is_some(), "not seen to begin yet");
    }
}
