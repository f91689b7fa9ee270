//! Turns client requests into proposals and reads, and builds the replies from the replicated state.

pub(super) mod keys;
mod listings;

use super::api::{Consistency, ErrorCode, Reply, Request, RequestError};
use super::config::Mutation;
use super::context::{Context, Env, Submission};
use super::contract::{Ready, RequestId};
use super::errors;
use super::proposals::{self, Finished, Proposals, Query, is_too_large};
use crate::program::Level;
use crate::state_machine::{Call, Change, Command, Job, JobOptions, JobState, MemberPolicy, State, mode_at};
use crate::wire::session::Eligibility;
use base::ids::{DocumentId, JobId, NodeId};
use base::limits;
use base::time::Time;
use bytes::Bytes;
use keys::Watches;
use listings::{Listing, Listings};
use raft::Index;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(super) struct Requests {
    /// Requests that wait for a job to end.
    awaiting: BTreeMap<RequestId, JobId>,
    watches: Watches,
    listings: Listings,
    /// Requests for the whole state, and whether the snapshot in progress is recent enough for each.
    snapshots: BTreeMap<RequestId, bool>,
}

impl Requests {
    pub fn waiting(&self) -> usize {
        self.awaiting.len() + self.watches.len() + self.listings.len() + self.snapshots.len()
    }

    pub fn advance(&mut self, context: &mut Context<'_>) {
        self.listings.advance(context);
    }

    pub fn deadline(&self) -> Option<Time> {
        self.listings.deadline()
    }

    pub fn wants_snapshot(&self) -> bool {
        !self.snapshots.is_empty()
    }

    pub fn snapshot_begun(&mut self) {
        self.snapshots.values_mut().for_each(|is_recent| *is_recent = true);
    }

    pub fn snapshot_encoded(&mut self, applied: Index, snapshot: &Bytes, ready: &mut Ready) {
        for (request, _) in self.snapshots.extract_if(.., |_, is_recent| *is_recent) {
            ready.replies.push((request, Ok(Reply::State { applied, snapshot: snapshot.clone() })));
        }
    }

    /// Starts a request that concerns the replicated state. Returns any other request unhandled.
    #[expect(clippy::too_many_lines, reason = "one flat match over the requests")]
    pub fn take(
        &mut self,
        env: &mut Env,
        proposals: &mut Proposals,
        id: RequestId,
        request: Request,
        ready: &mut Ready,
    ) -> Option<Request> {
        match request {
            Request::ListDocuments => proposals.read(env, id, Query::Documents),
            Request::GetDocument { document } => proposals.read(env, id, Query::Document(document)),
            Request::ListJobs => proposals.read(env, id, Query::Jobs),
            Request::GetJob { job } => proposals.read(env, id, Query::Job(job)),
            Request::AwaitJob { job } => proposals.read(env, id, Query::EndOfJob(job)),
            Request::TakeState => proposals.read(env, id, Query::State),
            Request::ListFields { document } => proposals.read(env, id, Query::Fields(document)),
            Request::SetFields { texts } => {
                let change = proposals::Change::Fields(texts);
                match can_be_submitted(env, &change.clone().command(Call::default())) {
                    Ok(()) => proposals.call(env, id, change),
                    Err(error) => ready.replies.push((id, Err(error))),
                }
            }
            Request::DeleteDocument { document } => {
                let command = Command::DeleteDocument { id: document };
                submit(env, proposals, id, command, ready);
            }
            Request::DeleteDocumentOnly { document } => {
                // At the earlier levels, no deletion affects results. Only an earlier program keeps the cluster at one of them
                // until the command is applied.
                let is_held_back = env.machine.state().programs.level() < Level::RETENTION
                    && errors::unsupported_level(env, Level::RETENTION).code == ErrorCode::Conflict;
                let command = match is_held_back {
                    true => Command::DeleteDocument { id: document },
                    false => Command::DeleteDocumentOnly { id: document },
                };
                submit(env, proposals, id, command, ready);
            }
            Request::SubmitJob { job, options, .. }
                if let Err(error) = can_be_verified(env, job, options) =>
            {
                ready.replies.push((id, Err(error)));
            }
            Request::SubmitJob { job, documents, options, kind } => {
                let job = job.unwrap_or_else(|| JobId::random(&mut env.rng));
                let level = env.machine.state().programs.level();
                let options = JobOptions { mode: mode_at(level, options.mode), ..options };
                submit(env, proposals, id, kind.submit(job, documents, options), ready);
            }
            Request::CancelJob { job } => {
                submit(env, proposals, id, Command::CancelJob { id: job }, ready);
            }
            Request::ForgetJob { job } => submit(env, proposals, id, Command::ForgetJob { id: job }, ready),
            Request::Pardon { node } => submit(env, proposals, id, Command::Pardon { node }, ready),
            Request::SetPolicy { node, policy: Some(MemberPolicy::Voter) }
                if env.profile_of(node).is_some_and(|profile| profile.eligibility == Eligibility::Never) =>
            {
                ready.replies.push((id, Err(errors::invited_do_not_vote())));
            }
            Request::SetPolicy { node, policy } => {
                submit(env, proposals, id, Command::SetPolicy { node, policy }, ready);
            }
            Request::Report { action } => {
                submit(env, proposals, id, Command::Report { action }, ready);
            }
            Request::GetKey { key, consistency } => {
                self.ask(env, proposals, id, Query::Key(key), consistency, ready);
            }
            Request::ListKeys { query, consistency } => {
                self.ask(env, proposals, id, Query::Keys(query), consistency, ready);
            }
            Request::ChangeKey { .. } if proposals.is_full() => {
                ready.replies.push((id, Err(errors::too_much_waiting())));
            }
            Request::ChangeKey { change } => match keys::check(env.machine.state(), &change) {
                Ok(()) => proposals.call(env, id, proposals::Change::Key(change)),
                Err(error) => ready.replies.push((id, Err(error))),
            },
            // Either this node lags behind, or there is no such change.
            Request::WatchKeys { prefix, after: Some(after) }
                if after > env.machine.state().keys.version() =>
            {
                proposals.read(env, id, Query::Watch { prefix, after });
            }
            Request::WatchKeys { prefix, after } => {
                let mut context = env.context(ready);
                match keys::is_known_here(&context) {
                    Ok(()) => self.watches.watch(&mut context, id, prefix, after),
                    Err(error) => context.reply(id, Err(error)),
                }
            }
            other => return Some(other),
        }
        None
    }

    fn ask(
        &mut self,
        env: &mut Env,
        proposals: &mut Proposals,
        id: RequestId,
        question: Query,
        consistency: Consistency,
        ready: &mut Ready,
    ) {
        if consistency == Consistency::Linearizable {
            proposals.read(env, id, question);
            return;
        }
        let mut context = env.context(ready);
        match keys::is_known_here(&context) {
            Ok(()) => self.answer(&mut context, id, question),
            Err(error) => context.reply(id, Err(error)),
        }
    }

    pub fn finished(&mut self, context: &mut Context<'_>, finished: Finished) {
        match finished {
            Finished::Write { command, request, result } => {
                let reply = result.and_then(|()| outcome_of(&command, context.state));
                context.reply(request, reply);
            }
            Finished::Call { request, result } => {
                context.reply(request, result.and_then(keys::changed));
            }
            Finished::Read { request, question, result } => match result {
                Ok(()) => self.answer(context, request, question),
                Err(error) => context.reply(request, Err(error)),
            },
        }
    }

    fn answer(&mut self, context: &mut Context<'_>, request: RequestId, question: Query) {
        let state = context.state;
        let reply = match question {
            Query::Documents => return self.listings.begin(context, request, Listing::Documents([].into())),
            Query::Fields(None) => return self.listings.begin(context, request, Listing::Fields([].into())),
            Query::Fields(Some(id)) => {
                let fields = state.fields.all().get(&id).map(|fields| (id, fields.clone()));
                Ok(Reply::Fields(fields.into_iter().collect()))
            }
            Query::Jobs => return self.listings.begin(context, request, Listing::Jobs([].into())),
            Query::Document(id) => document(state, id),
            Query::Job(id) => job(state, id),
            Query::EndOfJob(id) => {
                if state.jobs.get(&id).is_some_and(is_running) {
                    self.awaiting.insert(request, id);
                    return;
                }
                job(state, id)
            }
            Query::Key(key) => keys::get(context, &key, reading_time(context)),
            Query::Keys(query) => Ok(keys::list(context, &query)),
            Query::State => {
                self.snapshots.insert(request, false);
                return;
            }
            Query::Watch { prefix, after } => {
                self.watches.watch(context, request, prefix, Some(after));
                return;
            }
        };
        context.reply(request, reply);
    }

    /// Answers the watches and job waiters that these changes affect.
    pub fn applied(&mut self, context: &mut Context<'_>, changes: &[Change]) {
        self.watches.applied(context, changes);
        self.listings.applied(context.state, changes);
        for change in changes {
            let Change::JobEnded(ended) = change else { continue };
            let waiting = self.awaiting.extract_if(.., |_, job| job == ended);
            for (request, _) in waiting {
                context.reply(request, job(context.state, *ended));
            }
        }
    }

    /// Handles an installed snapshot. `changes` is its difference from the previous state.
    pub fn restored(&mut self, context: &mut Context<'_>, changes: &[Change]) {
        self.watches.restored(context);
        self.listings.restart();
        self.applied(context, changes);
    }

    pub fn abandon(&mut self, id: RequestId) {
        self.awaiting.remove(&id);
        self.watches.abandon(id);
        self.listings.abandon(id);
        self.snapshots.remove(&id);
    }
}

/// The time against which a read checks expiry: the log's, except in mutation tests.
fn reading_time(context: &Context<'_>) -> Time {
    if context.config.broken(Mutation::OwnClockExpiresKeys) { context.now } else { context.state.now }
}

/// Checks that all members support the command and that it fits in a log entry.
fn can_be_submitted(env: &Env, command: &Command) -> Result<(), RequestError> {
    if command.level() > env.machine.state().programs.level() {
        return Err(errors::unsupported_level(env, command.level()));
    }
    if is_too_large(command) { Err(errors::command_too_large()) } else { Ok(()) }
}

pub(super) fn submit(
    env: &mut Env,
    proposals: &mut Proposals,
    id: RequestId,
    command: Command,
    ready: &mut Ready,
) {
    match can_be_submitted(env, &command) {
        Ok(()) => proposals.write(env, Submission { command, request: Some(id) }),
        Err(error) => ready.replies.push((id, Err(error))),
    }
}

/// Rejects a job that needs more members than are online, as it might wait forever. Once accepted, it does wait.
fn can_be_verified(env: &Env, job: Option<JobId>, options: JobOptions) -> Result<(), RequestError> {
    let state = env.machine.state();
    let is_known = job.is_some_and(|job| state.jobs.contains_key(&job));
    if options.verify <= 1 || options.verify > limits::VERIFY_MAX || is_known || env.leader.is_none() {
        return Ok(());
    }
    let members = env.membership.members();
    let here = members.iter().filter(|node| env.is_online(**node));
    let (out, trusted): (Vec<NodeId>, Vec<NodeId>) =
        here.partition(|node| state.quarantined.contains(**node));
    // Quarantined members count as outvoted, so a trusted majority is enough.
    let wanted = usize::from(options.verify);
    let is_enough = out.len() + trusted.len() >= wanted && trusted.len() > wanted / 2;
    if is_enough { Ok(()) } else { Err(errors::too_few_to_verify(wanted, trusted.len())) }
}

pub(super) fn is_running(job: &Job) -> bool {
    job.state == JobState::Running
}

fn outcome_of(command: &Command, state: &State) -> Result<Reply, RequestError> {
    match command {
        Command::AddDocument { id, .. } | Command::AddText { id, .. } => document(state, *id),
        Command::SubmitJob { id, .. } | Command::SubmitJobOf { id, .. } | Command::CancelJob { id } => {
            job(state, *id)
        }
        _ => Ok(Reply::Done),
    }
}

fn document(state: &State, id: DocumentId) -> Result<Reply, RequestError> {
    let document = state.documents.get(&id).ok_or_else(|| errors::no_document(id))?;
    Ok(Reply::Document(Box::new(document.clone())))
}

fn job(state: &State, id: JobId) -> Result<Reply, RequestError> {
    let job = state.jobs.get(&id).ok_or_else(|| errors::no_job(id))?;
    Ok(Reply::Job(Box::new(job.clone())))
}
