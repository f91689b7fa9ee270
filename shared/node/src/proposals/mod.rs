//! This node's writes and linearizable reads, which are forwarded to the current leader.
//!
//! An operation is retried until it is answered or times out. Retries are safe even after an unknown outcome: a command
//! either carries the id of what it creates, or a session sequence number, so a duplicate has no effect.
//!
//! Operations are indexed by deadline and log index, so an input touches only those that it affects.

pub(super) mod at_leader;
mod operation;
mod session;
#[cfg(test)]
mod tests;

pub(super) use operation::{Change, Finished, Query};

use super::config::Mutation;
use super::consensus::Consensus;
use super::context::{Acting, Env, Submission};
use super::contract::{RequestId, Ticket};
use crate::state_machine::{Command, Outcome, Rejection};
use crate::wire::peer::{Ask, ForwardError, Verdict};
use at_leader::{LeaderRequests, Requester};
use base::codec;
use base::ids::NodeId;
use base::limits;
use base::time::Time;
use operation::{Operation, OperationKind, Stage};
use raft::Index;
use session::OwnSession;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Default)]
pub(super) struct Proposals {
    open: BTreeMap<Ticket, Operation>,
    by_request: BTreeMap<RequestId, Ticket>,
    /// The timer queue.
    due: BTreeSet<(Time, Ticket)>,
    /// Operations that are decided but not yet applied locally.
    applying: BTreeSet<(Index, Ticket)>,
    session: OwnSession,
    /// The payload size of all open operations.
    bytes: usize,
    /// The payload bytes in flight to the leader.
    forwarded: usize,
    /// Operations held back until `forwarded` falls below its limit.
    held: BTreeSet<Ticket>,
    /// The number of writes since startup that timed out or were abandoned while undecided.
    pub failed: u64,
}

impl Proposals {
    pub fn len(&self) -> usize {
        self.open.len()
    }

    /// The number of undecided client writes.
    pub fn pending(&self) -> usize {
        self.open.values().filter(|operation| operation.is_undecided_change()).count()
    }

    /// Since when the leader has been rejecting an operation as busy.
    pub fn busy_since(&self) -> Option<Time> {
        let waiting = self.open.values().filter(|operation| matches!(operation.stage, Stage::Waiting { .. }));
        waiting.filter_map(|operation| operation.busy_since).min()
    }

    /// Whether the open operations have reached their memory limit.
    pub fn is_full(&self) -> bool {
        self.bytes >= limits::REQUESTS_BYTES_MAX
    }

    pub fn write(&mut self, env: &mut Acting<'_>, submission: Submission) {
        let Submission { command, request } = submission;
        let client = request.and_then(|id| env.clients.get(&id).cloned());
        self.open(env, OperationKind::Write { command, request, client });
    }

    pub fn read(&mut self, env: &mut Acting<'_>, request: RequestId, question: Query) {
        self.open(env, OperationKind::Read { request, question });
    }

    /// Starts a change that a session deduplicates across retries.
    pub fn call(&mut self, env: &mut Acting<'_>, request: RequestId, change: Change) {
        let client = env.clients.get(&request).cloned();
        self.open(env, OperationKind::Call { request, change, sequence: None, client });
    }

    fn open(&mut self, env: &mut Acting<'_>, kind: OperationKind) {
        let ticket = env.ticket();
        let operation = Operation::new(kind, env);
        self.bytes += operation.bytes();
        if let Some(request) = operation.request() {
            self.by_request.insert(request, ticket);
        }
        self.due.insert((operation.due, ticket));
        self.open.insert(ticket, operation);
    }

    fn close(&mut self, ticket: Ticket) -> Option<Operation> {
        let operation = self.open.remove(&ticket)?;
        self.failed += u64::from(operation.is_undecided_change());
        self.bytes -= operation.bytes();
        self.forwarded -= operation.forwarded;
        self.held.remove(&ticket);
        self.due.remove(&(operation.due, ticket));
        if let Some(index) = operation.needs() {
            self.applying.remove(&(index, ticket));
        }
        if let Some(request) = operation.request() {
            self.by_request.remove(&request);
        }
        if let OperationKind::Call { sequence: Some(sequence), .. } = operation.kind {
            self.session.answered(sequence);
        }
        Some(operation)
    }

    /// Drops a request whose client has left. A command in flight may still be applied.
    pub fn abandon(&mut self, id: RequestId) {
        if let Some(ticket) = self.by_request.get(&id).copied() {
            self.close(ticket);
        }
    }

    /// Brings forward the timeout of a request's operation.
    pub fn expire_at(&mut self, request: RequestId, at: Time) {
        let Some(ticket) = self.by_request.get(&request).copied() else { return };
        let Some(operation) = self.open.get_mut(&ticket) else { return };
        operation.expires_at = operation.expires_at.min(at);
        if at < operation.due {
            reschedule(&mut self.due, ticket, operation, at);
        }
    }

    /// Lets the commands that add texts time out now.
    pub fn give_up_texts(&mut self, now: Time) {
        for (ticket, operation) in &mut self.open {
            if let OperationKind::Write {
                command: Command::AddDocument { .. } | Command::AddText { .. },
                ..
            } = operation.kind
            {
                operation.expires_at = now;
                reschedule(&mut self.due, *ticket, operation, now);
            }
        }
    }

    /// Resends pending operations to the new leader.
    pub fn leader_changed(&mut self, env: &Env) {
        let leads = env.leader == Some(env.me);
        // Drop leader-only commands: the new leader would reject them, and issues its own.
        let outdated = self.open.iter().filter(|(_, operation)| !operation.is_for_members() && !leads);
        let outdated: Vec<Ticket> = outdated.map(|(ticket, _)| *ticket).collect();
        for ticket in outdated {
            self.close(ticket);
        }
        self.ask_again_unless(env.now, |leader| Some(leader) == env.leader);
    }

    pub fn peer_left(&mut self, peer: NodeId, now: Time) {
        self.ask_again_unless(now, |leader| leader != peer);
    }

    pub fn disconnected(&mut self, env: &Env) {
        self.session.leave();
        self.ask_again_unless(env.now, |leader| leader == env.me);
    }

    /// Resends what was sent without a connection, and so was lost.
    pub fn connected(&mut self, env: &Env) {
        self.ask_again_unless(env.now, |leader| leader == env.me);
    }

    /// Sends the operations that have waited for the conversion.
    pub fn converted(&mut self, now: Time) {
        self.ask_again_unless(now, |_| true);
    }

    fn ask_again_unless(&mut self, now: Time, still_good: impl Fn(NodeId) -> bool) {
        for (ticket, operation) in &mut self.open {
            if matches!(operation.stage, Stage::Asked { leader, .. } if !still_good(leader)) {
                operation.stage = Stage::Waiting { retry_at: now };
            }
            if matches!(operation.stage, Stage::Waiting { .. }) {
                reschedule(&mut self.due, *ticket, operation, now);
            }
        }
    }

    /// Handles a verdict, but only from the leader that was asked last.
    pub fn receive_verdict(&mut self, from: NodeId, ticket: Ticket, verdict: Verdict, now: Time) {
        let Some(operation) = self.open.get_mut(&ticket) else { return };
        if !matches!(operation.stage, Stage::Asked { leader, .. } if leader == from) {
            return;
        }
        match (verdict, &mut operation.kind) {
            (
                Verdict::Applied { index, outcome },
                OperationKind::Write { .. } | OperationKind::Call { .. } | OperationKind::Open,
            ) => {
                if let (
                    Outcome::Rejected(Rejection::NoSession | Rejection::OutOfSequence),
                    OperationKind::Call { sequence: Some(sequence), .. },
                ) = (&outcome, &operation.kind)
                {
                    // A duplicate may have been applied before the session expired, so do not retry in a new one.
                    self.session.expired(*sequence);
                }
                operation.stage = Stage::Decided { index, outcome: Some(outcome) };
            }
            (Verdict::ReadAt { index }, OperationKind::Read { .. }) => {
                operation.stage = Stage::Decided { index, outcome: None };
            }
            (Verdict::Failed(ForwardError::Unknown), _) => operation.stage = Stage::Waiting { retry_at: now },
            // Ignore a verdict of the wrong kind.
            (Verdict::Applied { .. } | Verdict::ReadAt { .. }, _) => return,
            (Verdict::Failed(error), _) => operation.refused(error, now),
        }
        reschedule(&mut self.due, ticket, operation, now);
    }

    /// Sends due operations to the leader, and returns those that have ended.
    pub fn advance(
        &mut self,
        env: &mut Acting<'_>,
        consensus: &mut Consensus,
        leader_requests: &mut LeaderRequests,
        applied: Index,
    ) -> Vec<Finished> {
        let mut finished = Vec::new();
        while let Some(ticket) = self.next_due(env.now) {
            let Some(mut operation) = self.open.remove(&ticket) else { continue };
            self.forwarded -= std::mem::take(&mut operation.forwarded);
            self.dispatch(ticket, &mut operation, env, consensus, leader_requests);
            if operation.is_forwarded() {
                operation.forwarded = operation.bytes();
                self.forwarded += operation.forwarded;
            }
            let has_ended = operation.has_ended(applied, env.now);
            if !has_ended && let Some(index) = operation.needs() {
                self.applying.insert((index, ticket));
            }
            operation.due = operation.next_due(env);
            if !has_ended {
                self.due.insert((operation.due, ticket));
            }
            self.open.insert(ticket, operation);
            if has_ended && let Some(operation) = self.close(ticket) {
                self.session_opened(&operation, env.now);
                finished.extend(operation.finish(env, applied));
            }
            if self.session.begin_to_open() {
                self.open(env, OperationKind::Open);
            }
        }
        finished
    }

    fn next_due(&mut self, now: Time) -> Option<Ticket> {
        if self.forwarded < limits::FORWARDED_BYTES_MAX
            && let Some(ticket) = self.held.pop_first()
            && let Some(operation) = self.open.get_mut(&ticket)
        {
            operation.stage = Stage::Waiting { retry_at: now };
            reschedule(&mut self.due, ticket, operation, now);
        }
        let (_, ticket) = self.due.first().copied().filter(|(at, _)| *at <= now)?;
        self.due.pop_first();
        Some(ticket)
    }

    /// Wakes the calls that wait for a session, whether or not opening it succeeded.
    fn session_opened(&mut self, operation: &Operation, now: Time) {
        if !matches!(operation.kind, OperationKind::Open) {
            return;
        }
        let session = match operation.stage {
            Stage::Decided { outcome: Some(Outcome::Opened(session)), .. } => Some(session),
            _ => None,
        };
        for ticket in self.session.opened(session, now) {
            if let Some(operation) = self.open.get_mut(&ticket) {
                operation.stage = Stage::Waiting { retry_at: now };
                reschedule(&mut self.due, ticket, operation, now);
            }
        }
    }

    fn dispatch(
        &mut self,
        ticket: Ticket,
        operation: &mut Operation,
        env: &mut Acting<'_>,
        consensus: &mut Consensus,
        leader_requests: &mut LeaderRequests,
    ) {
        let now = env.now;
        // Never send an operation that has expired, for example during a suspension.
        let is_wanted = operation.is_due(now) && operation.expires_at > now;
        let Some(leader) = operation.leader(env).filter(|_| is_wanted) else { return };
        let is_full = leader != env.me && self.forwarded >= limits::FORWARDED_BYTES_MAX;
        if is_full && operation.bytes() > 0 {
            self.held.insert(ticket);
            operation.stage = Stage::Waiting { retry_at: operation.expires_at };
            return;
        }
        let proofs = operation.request().and_then(|request| env.proofs.get(&request));
        let apply = |command| match proofs {
            Some(proofs) => Ask::ApplyProven(command, proofs.clone()),
            None => Ask::Apply(command),
        };
        let ask = match &mut operation.kind {
            OperationKind::Write { command, client, .. } => apply(command.clone().sent_by(client.as_ref())),
            OperationKind::Read { .. } => Ask::ReadIndex,
            OperationKind::Open => Ask::Apply(Command::OpenSession),
            OperationKind::Call { change, sequence, client, .. } => {
                if sequence.is_none() && self.session.is_full() {
                    operation.back_off(now);
                    return;
                }
                if env.config.broken(Mutation::RetryIsAnotherCall) {
                    *sequence = None;
                }
                *sequence =
                    sequence.or_else(|| self.session.next_call(ticket, &env.machine.state().sessions, now));
                let Some(sequence) = *sequence else {
                    // Parked until a session is open.
                    operation.stage = Stage::Waiting { retry_at: operation.expires_at };
                    return;
                };
                apply(change.clone().command(sequence).sent_by(client.as_ref()))
            }
        };
        operation.attempts += 1;
        if leader != env.me {
            let again_at = Some(now + operation.answer_timeout(env.config.ask_again_after, self.forwarded));
            env.forwarding().ask(leader, ticket, ask);
            operation.stage = Stage::Asked { leader, again_at };
            return;
        }
        let requester = Requester { node: env.me, ticket };
        match leader_requests.take(env, consensus, requester, ask) {
            Ok(()) => operation.stage = Stage::Asked { leader, again_at: None },
            Err(error) => {
                operation.attempts -= 1;
                operation.refused(error, now);
            }
        }
    }

    /// Wakes the operations that wait for an index up to `applied`.
    pub fn applied(&mut self, now: Time, applied: Index) {
        while let Some((_, ticket)) = self.applying.first().copied().filter(|(index, _)| *index <= applied) {
            self.applying.pop_first();
            if let Some(operation) = self.open.get_mut(&ticket) {
                reschedule(&mut self.due, ticket, operation, now);
            }
        }
    }

    pub fn deadline(&self) -> Option<Time> {
        self.due.first().map(|(at, _)| *at)
    }
}

fn reschedule(due: &mut BTreeSet<(Time, Ticket)>, ticket: Ticket, operation: &mut Operation, now: Time) {
    due.remove(&(operation.due, ticket));
    due.insert((now, ticket));
    operation.due = now;
}

/// Whether a command exceeds the size limit of a log entry.
pub(super) fn is_too_large(command: &Command) -> bool {
    codec::encoded_bytes(command) + STAMP_BYTES_MAX > limits::COMMAND_BYTES_MAX
}

/// Version byte, time, member and client in front of a command.
const STAMP_BYTES_MAX: usize = 64 + limits::MEMBER_NAME_BYTES_MAX;
