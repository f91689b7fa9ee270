//! What a member does in addition if its driver runs [server tasks](crate::compute::server): it calls other servers for excerpts and
//! findings, and answers their calls.
//!
//! Nothing depends on a call's success. A merge falls back to whole partials, and a question to reading the text.

mod calls;
mod locating;
mod merges;
mod surveys;

use super::LeaderState;
use super::blocks::Blocks;
use super::worker::{Shortcut, Worker};
use crate::compute::server::{Outcome, Output, ServerTask, Work, decode, encode};
use crate::context::Context;
use crate::contract::{ComputeError, Ticket};
use crate::wire::peer::{TaskFailure, TaskMessage};
use base::ids::NodeId;
use base::limits;
use base::time::{Duration, Time};
use bytes::Bytes;
use calls::{Call, Caller, Calls};
use merges::{Merges, Step};
use std::collections::BTreeMap;
use surveys::Surveys;

/// A pruning of the shelves waits this long for a moment without tasks. Then new tasks wait for it, and after as long again, the
/// calls that are still running are cancelled.
const PRUNING_WAIT_MAX: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(super) struct Server {
    pub calls: Calls,
    pub surveys: Surveys,
    merges: Merges,
    /// The tasks that the driver has yet to take.
    pub tasks: Vec<ServerTask>,
    /// The tasks that are not yet for the driver, because a pruning may have to come first.
    held: Vec<ServerTask>,
    /// Also those that are held or not taken yet, but no pruning.
    running: BTreeMap<Ticket, Running>,
    pruning: Option<Ticket>,
}

#[derive(Debug)]
struct Running {
    since: Time,
    /// `None` for a task of this member's worker.
    caller: Option<Caller>,
    is_cancelled: bool,
}

impl Server {
    pub fn message(
        &mut self,
        context: &mut Context<'_>,
        leading: Option<&mut LeaderState>,
        from: NodeId,
        message: TaskMessage,
    ) {
        match message {
            TaskMessage::Call { ticket, call } => {
                self.called(context, leading, Caller { node: from, ticket }, &call)
            }
            TaskMessage::Working { ticket, answer_bytes } => {
                self.calls.prolong(context, from, ticket, answer_bytes)
            }
            TaskMessage::Returned { ticket, result } => self.calls.returned(from, ticket, result),
            TaskMessage::Assign { .. }
            | TaskMessage::AssignWithShortcuts { .. }
            | TaskMessage::AssignRows { .. }
            | TaskMessage::Cancel { .. }
            | TaskMessage::Finished { .. }
            | TaskMessage::FinishedProven { .. }
            | TaskMessage::Failed { .. }
            | TaskMessage::Layout { .. } => {}
        }
    }

    fn called(
        &mut self,
        context: &mut Context<'_>,
        leading: Option<&mut LeaderState>,
        caller: Caller,
        call: &Bytes,
    ) {
        let call = if context.is_own_server(caller.node) { decode(call) } else { None };
        let work = match call {
            Some(Call::Cancel) => return self.cancel(context, |_, other| other == caller),
            _ if self.running.len() >= 2 * limits::WORKER_TASKS_MAX => None,
            Some(Call::Excerpt(order)) => Some(Work::Excerpt(order)),
            Some(Call::Attest(partials, words)) => Some(Work::Attest(partials, words)),
            Some(Call::Survey(survey, runs)) => {
                let runs: Option<Vec<_>> = runs.iter().map(|run| run.resolve(context.machine)).collect();
                runs.map(|runs| Work::Survey(survey, runs))
            }
            Some(Call::Locate { survey, runs, avoided }) => {
                let tasks =
                    leading.and_then(|leading| locating::locate(context, leading, &survey, &runs, &avoided));
                return self.calls.answer(caller, tasks.map(|tasks| encode(&tasks)).ok_or_else(declined));
            }
            None => None,
        };
        let Some(work) = work else { return self.calls.answer(caller, Err(declined())) };
        self.calls.accept(caller, context.now);
        self.start(context.tickets.next(), work, Some(caller), context.now);
    }

    fn start(&mut self, ticket: Ticket, work: Work, caller: Option<Caller>, now: Time) {
        self.running.insert(ticket, Running { since: now, caller, is_cancelled: false });
        self.held.push(ServerTask { ticket, work });
    }

    /// Passes a pruning to the driver as soon as that has no other task, and else the tasks that are held.
    fn release_tasks(&mut self, context: &mut Context<'_>, blocks: &mut Blocks) {
        let shelves = &mut blocks.gc.shelves;
        let is_idle = self.running.len() == self.held.len() && self.pruning.is_none();
        if is_idle && let Some(pruning) = shelves.begin() {
            let ticket = context.tickets.next();
            self.pruning = Some(ticket);
            self.tasks.push(ServerTask { ticket, work: Work::Prune(pruning) });
        }

        let waited = shelves.waiting_since().map_or(Duration::ZERO, |at| context.now.since(at));
        if waited >= 2 * PRUNING_WAIT_MAX {
            self.cancel(context, |_, _| true);
        }
        if self.pruning.is_none() && waited < PRUNING_WAIT_MAX {
            self.tasks.append(&mut self.held);
        }
    }

    /// The pool still answers for each of these tasks. It does not know those that are held, so their callers have to repeat their wish.
    fn cancel(&mut self, context: &mut Context<'_>, has_left: impl Fn(&Context<'_>, Caller) -> bool) {
        for (ticket, running) in &mut self.running {
            let is_unwanted = running.caller.is_some_and(|caller| has_left(context, caller));
            if is_unwanted && !running.is_cancelled && self.held.iter().all(|held| held.ticket != *ticket) {
                running.is_cancelled = true;
                context.cancel(*ticket);
            }
        }
    }

    /// The pool has answered.
    pub fn done(
        &mut self,
        context: &mut Context<'_>,
        blocks: &mut Blocks,
        worker: &mut Worker,
        ticket: Ticket,
        outcome: &Bytes,
    ) {
        // The replay of a recording takes no tasks.
        self.tasks.retain(|task| task.ticket != ticket);
        let outcome: Option<Outcome> = decode(outcome);
        if self.pruning.take_if(|pruning| *pruning == ticket).is_some() {
            return match outcome {
                Some(Outcome { result: Ok(Output::Pruned(digests)), tables }) => {
                    blocks.pruned(context, Some(digests), tables)
                }
                _ => blocks.pruned(context, None, Vec::new()),
            };
        }

        let Some(Running { since, caller, .. }) = self.running.remove(&ticket) else { return };
        let Some(Outcome { result, tables }) = outcome else { return };

        match (caller, result) {
            (Some(caller), Ok(Output::Answer(answer))) => self.calls.answer(caller, Ok(answer)),
            (Some(caller), Err(ComputeError::Impossible(reason))) => {
                self.calls.answer(caller, Err(TaskFailure::Impossible(reason)))
            }
            (Some(caller), other) => {
                if let Err(ComputeError::InputMissing(name)) = other {
                    blocks.lost(context, name);
                }
                self.calls.answer(caller, Err(declined()));
            }
            (None, Ok(Output::Doubtful(words))) => {
                self.merges.ask_about(context, &mut self.calls, ticket, &words)
            }
            (None, Ok(Output::Task(output))) => {
                self.merges.end(ticket);
                worker.computed(context, blocks, ticket, Ok(output));
            }
            (None, Err(error)) if !self.merges.has(ticket) => {
                worker.computed(context, blocks, ticket, Err(error))
            }
            // The fault may be in an excerpt.
            (None, _) => self.merges.give_up(ticket),
        }
        blocks.used_tables(context, tables, since);
    }

    /// Passes the worker's new tasks and the answers to calls on. Returns whether there were any.
    pub fn advance(&mut self, context: &mut Context<'_>, blocks: &mut Blocks, worker: &mut Worker) -> bool {
        self.cancel(context, |context, caller| !context.is_online(caller.node));

        let shortcuts = worker.take_shortcuts();
        let answers = self.calls.take_answers(context);
        let mut is_active = !shortcuts.is_empty() || !answers.is_empty();

        for Shortcut { task, holders } in shortcuts {
            if task.function.key().is_some() {
                self.start(task.ticket, Work::Count(task), None, context.now);
            } else if holders.is_empty() {
                context.compute(task);
            } else {
                self.merges.begin(context, &mut self.calls, task, holders);
            }
        }
        for (ticket, result) in answers {
            self.merges.answered(ticket, &result);
            self.surveys.answered(context, &mut self.calls, ticket, &result);
        }

        for (ticket, step) in self.merges.take_steps() {
            is_active = true;
            match step {
                Step::Run(work) => self.start(ticket, work, None, context.now),
                Step::GiveUp => worker.shortcut_failed(context, blocks, ticket),
            }
        }
        self.release_tasks(context, blocks);
        blocks.gc.tasks_since = self.running.values().map(|running| running.since).min();
        is_active
    }
}

pub(super) fn declined() -> TaskFailure {
    TaskFailure::Unable(String::new())
}
