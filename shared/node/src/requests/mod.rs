//! Turns client requests into proposals and reads, and builds the replies from the replicated state.

pub(super) mod keys;
mod listings;

use super::api::{Consistency, Reply, RequestError};
use super::config::Mutation;
use super::context::{Acting, Context, Env, Submission};
use super::contract::{Ready, RequestId};
use super::errors;
use super::proposals::{self, Finished, Proposals, Query, is_too_large};
use crate::data::secrecy;
use crate::identities::Identities;
use crate::permissions::manages;
use crate::state_machine::{
    Call, Change, Command, JobKind, JobOptions, JobState, KeyChange, MemberPolicy, Rejection, State,
    TextFields, Version,
};
use crate::wire::session::Eligibility;
use base::collections::map_of;
use base::ids::{DocumentId, JobId, NodeId};
use base::limits;
use base::time::Time;
use bytes::Bytes;
use keys::Watches;
use listings::{Descriptions, Listing, Listings};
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

    pub fn read(
        &mut self,
        env: &mut Acting<'_>,
        proposals: &mut Proposals,
        id: RequestId,
        query: Query,
        consistency: Consistency,
        ready: &mut Ready,
    ) -> Result<(), RequestError> {
        if consistency == Consistency::Linearizable {
            proposals.read(env, id, query);
            return Ok(());
        }
        let mut context = env.context(ready);
        keys::is_known_here(&context).map(|()| self.answer(&mut context, id, query))
    }

    pub fn watch(
        &mut self,
        env: &mut Acting<'_>,
        proposals: &mut Proposals,
        id: RequestId,
        prefix: String,
        after: Option<Version>,
        ready: &mut Ready,
    ) -> Result<(), RequestError> {
        // Either this node lags behind, or there is no such change.
        if let Some(after) = after.filter(|after| *after > env.machine.state().keys.version()) {
            proposals.read(env, id, Query::Watch { prefix, after });
            return Ok(());
        }
        let mut context = env.context(ready);
        keys::is_known_here(&context).map(|()| self.watches.watch(&mut context, id, prefix, after))
    }

    pub fn finished(&mut self, context: &mut Context<'_>, finished: Finished) {
        match finished {
            Finished::Write { command, request, result } => {
                let reply = result.and_then(|()| outcome_of(&command, context));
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
            Query::Texts => {
                return self.listings.begin(
                    context,
                    request,
                    Listing::Texts([].into(), Descriptions::default()),
                );
            }
            Query::Fields(None) => {
                return self.listings.begin(context, request, Listing::Fields(Descriptions::default()));
            }
            Query::Fields(Some(id)) => {
                let fields = state.fields.all().get(&id).map(|fields| (id, fields.clone()));
                let identity = context.machine.identities().get(&id).map(|identity| (id, identity.clone()));
                Ok(Reply::Fields(map_of(fields), Identities(map_of(identity))))
            }
            Query::TextsVersion => Ok(Reply::TextsVersion(self.listings.texts_version)),
            Query::SavedAnswers => Ok(Reply::Documents(context.machine.saved_answers().cloned().collect())),
            Query::Catalogue => Ok(Reply::Done),
            Query::Jobs => return self.listings.begin(context, request, Listing::Jobs([].into())),
            Query::Document(id) => document(state, id),
            Query::Job(id) => job(state, id),
            Query::EndOfJob(id) => {
                if state.jobs.get(&id).is_some_and(|job| job.state == JobState::Running) {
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
        self.listings.applied(context.machine, changes);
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

/// Checks that the command fits in a log entry.
fn check_size(command: &Command) -> Result<(), RequestError> {
    if is_too_large(command) { Err(errors::command_too_large()) } else { Ok(()) }
}

type Begun = Result<(), RequestError>;

pub(super) fn submit(
    env: &mut Acting<'_>,
    proposals: &mut Proposals,
    id: RequestId,
    command: Command,
) -> Begun {
    check_size(&command)?;
    proposals.write(env, Submission { command, request: Some(id) });
    Ok(())
}

/// With [`Mutation::DeletesOneByOne`], proposes a command of its own for each id but the last.
pub(super) fn sabotage_deletion(
    env: &mut Acting<'_>,
    proposals: &mut Proposals,
    ids: &mut Vec<DocumentId>,
    keeps_results: bool,
) {
    if !env.config.broken(Mutation::DeletesOneByOne) {
        return;
    }
    for id in ids.drain(..ids.len().saturating_sub(1)) {
        let command = Command::DeleteTexts { ids: vec![id], rows: Vec::new(), keeps_results };
        proposals.write(env, Submission { command, request: None });
    }
}

pub(super) fn change_key(
    env: &mut Acting<'_>,
    proposals: &mut Proposals,
    id: RequestId,
    change: KeyChange,
) -> Begun {
    if proposals.is_full() {
        return Err(errors::too_much_waiting());
    }
    keys::check(&change)?;
    proposals.call(env, id, proposals::Change::Key(change));
    Ok(())
}

pub(super) fn change_texts(
    env: &mut Acting<'_>,
    proposals: &mut Proposals,
    id: RequestId,
    change: proposals::Change,
) -> Begun {
    check_size(&change.clone().command(Call::default()))?;
    proposals.call(env, id, change);
    Ok(())
}

/// The names of fields keep their existing spelling: `Year` becomes `year` if other texts have that.
pub(super) fn spelt(
    env: &Env,
    mut texts: BTreeMap<DocumentId, TextFields>,
) -> BTreeMap<DocumentId, TextFields> {
    for fields in texts.values_mut() {
        for (name, value) in std::mem::take(fields) {
            fields.insert(env.machine.indexes().spelling(&name).map_or(name, str::to_owned), value);
        }
    }
    texts
}

pub(super) fn check_policy(env: &Env, node: NodeId, policy: Option<MemberPolicy>) -> Begun {
    let is_invited = env.profile_of(node).is_some_and(|profile| profile.eligibility == Eligibility::Never);
    if is_invited && policy == Some(MemberPolicy::Voter) {
        return Err(errors::invited_do_not_vote());
    }
    Ok(())
}

pub(super) fn job_command(
    env: &mut Acting<'_>,
    job: Option<JobId>,
    (documents, left_out): (Vec<DocumentId>, Vec<rows::RowSet>),
    options: JobOptions,
    kind: JobKind,
) -> Result<Command, RequestError> {
    can_be_verified(env, job, &documents, options)?;
    let id = job.unwrap_or_else(|| JobId::random(env.rng()));
    if left_out.is_empty() {
        return Ok(kind.submit(id, documents, options));
    }
    Ok(Command::SubmitJobOnRows { id, documents, options, kind, left_out })
}

/// Rejects a job that needs more members than are online, as it might wait forever. Once accepted, it does wait.
fn can_be_verified(
    env: &Env,
    job: Option<JobId>,
    texts: &[DocumentId],
    options: JobOptions,
) -> Result<(), RequestError> {
    let state = env.machine.state();
    let is_known = job.is_some_and(|job| state.jobs.contains_key(&job));
    if options.verify <= 1 || options.verify > limits::VERIFY_MAX || is_known || env.leader.is_none() {
        return Ok(());
    }

    // This node may not have applied a text yet. The leader then decides whether it exists.
    let is_hidden = |id: &DocumentId| {
        env.machine.text_or_table(*id).is_some_and(|text| !secrecy::is_shared(&env.machine, text))
    };
    let is_private = texts.iter().any(is_hidden);
    let may_count = |node: NodeId| !is_private || manages(env, node) || env.membership.is_voter(node);
    let members = env.membership.members();
    let here = members.iter().filter(|node| env.is_online(**node) && may_count(**node));
    let (out, trusted): (Vec<NodeId>, Vec<NodeId>) =
        here.partition(|node| state.quarantined.contains(**node));
    // Quarantined members count as outvoted, so a trusted majority is enough.
    let wanted = usize::from(options.verify);
    let is_enough = out.len() + trusted.len() >= wanted && trusted.len() > wanted / 2;
    if is_enough { Ok(()) } else { Err(errors::too_few_to_verify(wanted, trusted.len())) }
}

fn outcome_of(command: &Command, context: &Context<'_>) -> Result<Reply, RequestError> {
    let state = context.state;
    match command {
        Command::AddDocument { id, .. } | Command::AddText { id, .. } => document(state, *id),
        Command::SubmitJob { id, .. }
        | Command::SubmitJobOf { id, .. }
        | Command::SubmitJobOnRows { id, .. } => {
            if is_of_former_texts(state, *id) && !context.config.broken(Mutation::CountsFollowIds) {
                return Err(errors::rejected(Rejection::OtherRequest));
            }
            job(state, *id)
        }
        Command::CancelJob { id } => job(state, *id),
        _ => Ok(Reply::Done),
    }
}

fn is_of_former_texts(state: &State, job: JobId) -> bool {
    let Some(job) = state.jobs.get(&job).filter(|job| job.state != JobState::Running) else { return false };
    job.documents.iter().filter_map(|id| state.documents.get(id)).any(|text| !job.has_read(text))
}

fn document(state: &State, id: DocumentId) -> Result<Reply, RequestError> {
    let document = state.documents.get(&id).ok_or_else(|| errors::rejected(Rejection::NoDocument(id)))?;
    Ok(Reply::Document(Box::new(document.clone())))
}

fn job(state: &State, id: JobId) -> Result<Reply, RequestError> {
    let job = state.jobs.get(&id).ok_or_else(|| errors::rejected(Rejection::NoJob(id)))?;
    Ok(Reply::Job(Box::new(job.clone().shown(state))))
}
