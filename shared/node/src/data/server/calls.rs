//! Calls between servers. One may take long, so the callee keeps saying that it is working, and silence is a failure.

use super::declined;
use crate::compute::server::excerpts::ExcerptOrder;
use crate::compute::server::{Survey, TextRun, encode};
use crate::context::Context;
use crate::contract::{BlockName, Ticket};
use crate::wire::peer::{TaskFailure, TaskMessage};
use base::ids::NodeId;
use base::limits;
use base::time::{Duration, Time};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

const WORKING_INTERVAL: Duration = Duration::from_millis(400);
const SILENCE_MAX: Duration = Duration::from_secs(2);

/// A server that does not notice that its disk hangs would be working for ever.
const CALL_TIME_MAX: Duration = Duration::from_secs(30);

/// A large call or answer gets the time that it takes at this many bytes per second.
const SLOWEST_LINK: u64 = 256 << 10;

/// Smaller answers are not announced.
const ANNOUNCED_BYTES_MIN: usize = 64 << 10;

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Call {
    Excerpt(ExcerptOrder),
    Attest(Vec<BlockName>, Vec<Vec<u8>>),
    Survey(Survey, Vec<TextRun>),
    /// To the leader: which servers should survey these runs?
    Locate {
        survey: Survey,
        runs: Vec<TextRun>,
        avoided: Vec<NodeId>,
    },
    /// Nobody waits for the earlier call with this ticket.
    Cancel,
}

pub(super) type Answer = Result<Bytes, TaskFailure>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Caller {
    pub node: NodeId,
    pub ticket: Ticket,
}

#[derive(Debug)]
struct Made {
    callee: NodeId,
    at: Time,
    /// When it is given up.
    until: Time,
}

#[derive(Debug, Default)]
pub(crate) struct Calls {
    made: BTreeMap<Ticket, Made>,
    answers: Vec<(Ticket, Answer)>,
    accepted: BTreeSet<Caller>,
    working_at: Option<Time>,
    pub outbox: Vec<(NodeId, TaskMessage)>,
}

impl Calls {
    /// Each call gets exactly one answer from [`Calls::take_answers`], unless it is forgotten.
    pub(super) fn make(&mut self, context: &mut Context<'_>, to: NodeId, call: &Call) -> Ticket {
        let ticket = context.tickets.next();
        let call = encode(call);
        if call.len() > limits::CALL_BYTES_MAX {
            self.answers.push((ticket, Err(TaskFailure::Impossible("the call is too large".to_owned()))));
            return ticket;
        }
        self.made
            .insert(ticket, Made { callee: to, at: context.now, until: timeout(context, call.len() as u64) });
        self.outbox.push((to, TaskMessage::Call { ticket, call }));
        ticket
    }

    /// Stops waiting for an answer. The callee learns of it when it next says that it is working.
    pub(super) fn forget(&mut self, ticket: Ticket) {
        self.made.remove(&ticket);
    }

    pub(super) fn accept(&mut self, caller: Caller, now: Time) {
        self.accepted.insert(caller);
        self.working_at.get_or_insert(now + WORKING_INTERVAL);
    }

    pub(super) fn answer(&mut self, caller: Caller, result: Answer) {
        let Caller { node, ticket } = caller;
        self.accepted.remove(&caller);
        if let Ok(answer) = &result
            && answer.len() >= ANNOUNCED_BYTES_MIN
        {
            self.outbox.push((node, TaskMessage::Working { ticket, answer_bytes: answer.len() as u32 }));
        }
        self.outbox.push((node, TaskMessage::Returned { ticket, result }));
    }

    /// The callee is still working, or is sending an answer of this size.
    pub(super) fn prolong(&mut self, context: &Context<'_>, from: NodeId, ticket: Ticket, answer_bytes: u32) {
        // The callee repeats its message until it stops, so a cancellation may be lost.
        if !self.made.contains_key(&ticket) {
            self.outbox.push((from, TaskMessage::Call { ticket, call: encode(&Call::Cancel) }));
        }

        if let Some(made) = self.made.get_mut(&ticket)
            && made.callee == from
            && context.now.since(made.at) < context.config.timeout_scale().of(CALL_TIME_MAX)
        {
            made.until = made.until.max(timeout(context, answer_bytes.into()));
        }
    }

    pub(super) fn returned(&mut self, from: NodeId, ticket: Ticket, answer: Answer) {
        if self.made.get(&ticket).is_some_and(|made| made.callee == from) {
            self.made.remove(&ticket);
            self.answers.push((ticket, answer));
        }
    }

    /// Also ends the calls to members that are silent or gone, or whose disks have stalled.
    pub(super) fn take_answers(&mut self, context: &Context<'_>) -> Vec<(Ticket, Answer)> {
        if self.working_at.is_some_and(|at| at <= context.now) {
            self.working_at = (!self.accepted.is_empty()).then(|| context.now + WORKING_INTERVAL);
            for &Caller { node, ticket } in &self.accepted {
                self.outbox.push((node, TaskMessage::Working { ticket, answer_bytes: 0 }));
            }
        }

        let is_lost = |_: &Ticket, made: &mut Made| {
            made.until <= context.now
                || !context.is_online(made.callee)
                || context.stalled.contains(&made.callee)
        };
        self.answers.extend(self.made.extract_if(.., is_lost).map(|(ticket, _)| (ticket, Err(declined()))));
        std::mem::take(&mut self.answers)
    }

    pub fn deadline(&self) -> Option<Time> {
        self.made.values().map(|made| made.until).chain(self.working_at).min()
    }
}

fn timeout(context: &Context<'_>, bytes: u64) -> Time {
    let transfer = Duration::from_millis(bytes.min(limits::CALL_BYTES_MAX as u64) * 1000 / SLOWEST_LINK);
    context.now + context.config.timeout_scale().of(SILENCE_MAX) + transfer
}
