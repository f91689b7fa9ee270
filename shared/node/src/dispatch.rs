//! Hands each client request to the component that answers it.

use super::api::{Reply, Request, RequestError};
use super::context::Details;
use super::contract::{Ready, RequestId};
use super::data::UploadRequest;
use super::edits::{Ended, Wish};
use super::observe::diagnosis::awaiting_upgrade;
use super::proposals::{Change, Query};
use super::{Node, errors, permissions, requests};
use crate::compute::server::ServerTask;
use crate::state_machine::{Command, Rejection, check_name};
use base::limits;
use base::time::Duration;
use catalogue::Rights;
use raft::Index;

/// A normal election takes far less.
const ELECTION_TIME_MAX: Duration = Duration::from_secs(1);

impl Node {
    /// Returns the new [server tasks](crate::compute::server), for a driver that has accepted them.
    pub fn take_server_tasks(&mut self) -> Vec<ServerTask> {
        self.data.take_server_tasks()
    }

    pub(super) fn request(&mut self, id: RequestId, request: Request, ready: &mut Ready) {
        let waiting = self.proposals.len()
            + self.requests.waiting()
            + self.membership_requests.len()
            + self.inquiries.len();
        let is_admitted = waiting < limits::REQUESTS_WAITING_MAX
            || matches!(request, Request::HoldWrites { .. } | Request::ServerTaskDone { .. });
        let begun =
            if is_admitted { self.begin(id, request, ready) } else { Err(errors::too_many_waiting()) };
        ready.replies.extend(begun.err().map(|error| (id, Err(error))));
    }

    /// Unless this fails, a component has replied or will reply.
    #[expect(clippy::too_many_lines, reason = "one flat match, so that no request can be forgotten")]
    fn begin(&mut self, id: RequestId, request: Request, ready: &mut Ready) -> Result<(), RequestError> {
        if let Some(trouble) = awaiting_upgrade(&self.env).filter(|_| request.is_about_texts()) {
            return Err(errors::awaiting_upgrade(&trouble));
        }

        let (env, proposals) = (&mut self.env.acting(), &mut self.proposals);
        match request {
            Request::For { client, request } => {
                self.env.clients.insert(id, client);
                self.begin(id, *request, ready)?;
            }

            Request::ListDocuments => proposals.read(env, id, Query::Documents),
            Request::GetDocument { document } => proposals.read(env, id, Query::Document(document)),
            Request::GetTextsVersion => proposals.read(env, id, Query::TextsVersion),
            Request::ListTexts => proposals.read(env, id, Query::Texts),
            Request::ListSavedAnswers => proposals.read(env, id, Query::SavedAnswers),
            Request::ListJobs => proposals.read(env, id, Query::Jobs),
            Request::GetJob { job } => proposals.read(env, id, Query::Job(job)),
            Request::AwaitJob { job } => proposals.read(env, id, Query::EndOfJob(job)),
            Request::TakeState => proposals.read(env, id, Query::State),
            Request::ListFields { document } => proposals.read(env, id, Query::Fields(document)),
            Request::GetKey { key, consistency } => {
                self.requests.read(env, proposals, id, Query::Key(key), consistency, ready)?;
            }
            Request::ListKeys { query, consistency } => {
                self.requests.read(env, proposals, id, Query::Keys(query), consistency, ready)?;
            }
            Request::WatchKeys { prefix, after } => {
                self.requests.watch(env, proposals, id, prefix, after, ready)?
            }

            Request::ChangeKey { change } => requests::change_key(env, proposals, id, change)?,
            Request::SetFields { texts } => {
                requests::change_texts(env, proposals, id, Change::Fields(requests::spelt(env, texts)))?
            }
            Request::Edit { edit, rights } => self.edit(id, Wish::Edit(*edit), rights, ready),
            Request::ReadCatalogue { query } => self.edit(id, Wish::Query(query), Rights::All, ready),
            Request::RenameDocument { document, name } => {
                check_name(&name).map_err(|reason| errors::rejected(Rejection::Invalid(reason)))?;
                requests::change_texts(env, proposals, id, Change::Name(document, name))?;
            }
            Request::DeleteDocument { document } => {
                requests::submit(env, proposals, id, Command::DeleteDocument { id: document })?
            }
            Request::DeleteTexts { mut ids, rows, keeps_results } => {
                requests::sabotage_deletion(env, proposals, &mut ids, keeps_results);
                requests::submit(env, proposals, id, Command::DeleteTexts { ids, rows, keeps_results })?
            }
            Request::SubmitJob { job, documents, options, kind, left_out } => {
                let command = requests::job_command(env, job, (documents, left_out), options, kind)?;
                requests::submit(env, proposals, id, command)?;
            }
            Request::CancelJob { job } => {
                requests::submit(env, proposals, id, Command::CancelJob { id: job })?
            }
            Request::ForgetJob { job } => {
                requests::submit(env, proposals, id, Command::ForgetJob { id: job })?
            }
            Request::Pardon { node } => requests::submit(env, proposals, id, Command::Pardon { node })?,
            Request::SetPolicy { node, policy } => {
                requests::check_policy(env, node, policy)?;
                requests::submit(env, proposals, id, Command::SetPolicy { node, policy })?;
            }
            Request::Report { action } => requests::submit(env, proposals, id, Command::Report { action })?,

            Request::Cluster => ready.replies.push((id, Ok(Reply::Cluster(Box::new(self.cluster_view()))))),
            Request::ReadEntry { index } => {
                let entries = self.consensus.raft.entries_after(Index::new(index.get().saturating_sub(1)));
                let mut bytes = Vec::new();
                if let Some(entry) = entries.first().filter(|entry| entry.index == index) {
                    base::codec::append(&mut bytes, entry);
                }
                ready.replies.push((id, Ok(Reply::Entry(bytes.into()))));
            }
            Request::AskMembers => {
                let own = self.own_view();
                self.inquiries.ask(&mut self.env.acting(), id, own, ready);
            }
            Request::Transfer { .. } | Request::RemoveMember { .. } if !permissions::manages(env, env.me) => {
                return Err(errors::rejected(Rejection::NotPermitted));
            }
            Request::Transfer { to } => self.membership_requests.transfer(env, id, to)?,
            Request::RemoveMember { node } => self.membership_requests.remove(env, id, node)?,
            Request::HoldWrites { held } => {
                self.env.holds_writes = held;
                ready.replies.push((id, Ok(Reply::Done)));
            }
            Request::Leave { returns } => {
                self.leaving(true);
                self.env.leaving_for_good = !returns;
                self.membership_requests.leave(&self.env, id, returns, ready);
            }

            Request::AcceptServerTasks => {
                self.data.accept_server_tasks();
                ready.replies.push((id, Ok(Reply::Done)));
            }
            Request::ServerTaskDone { ticket, outcome } => {
                self.data.server_task_done(&mut env.context(ready), ticket, &outcome);
                ready.replies.push((id, Ok(Reply::Done)));
            }
            Request::SetMetered { metered } => {
                self.data.set_metered(metered);
                ready.replies.push((id, Ok(Reply::Done)));
            }
            Request::Survey { order } => self.data.survey(&mut env.context(ready), id, &order),
            Request::ReadBlock { block } => self.data.read_block(&mut env.context(ready), id, block),
            Request::OpenUpload { name, retention, document } => {
                self.lasting_lack_of_majority().map_or(Ok(()), Err)?;
                self.upload(id, UploadRequest::Open { name, retention, document }, ready);
            }
            Request::UploadChunk { upload, position, hash, bytes } => {
                self.upload(id, UploadRequest::Chunk { upload, position, hash, bytes }, ready);
            }
            Request::DescribeUpload { upload, details, rights } => {
                self.upload(
                    id,
                    UploadRequest::Describe { upload, details: Details { upload: details, rights } },
                    ready,
                );
            }
            Request::KeepUpload { upload } => self.upload(id, UploadRequest::Keep(upload), ready),
            Request::FinishUpload { upload, origin } => {
                self.upload(id, UploadRequest::Finish { upload, origin }, ready);
            }
            Request::AbortUpload { upload } => self.upload(id, UploadRequest::Abort(upload), ready),
        }
        Ok(())
    }

    pub(super) fn edit(&mut self, id: RequestId, wish: Wish, rights: Rights, ready: &mut Ready) {
        let ended = self.edits.begin(&mut self.env.acting(), &mut self.proposals, id, wish, rights);
        self.edit_ended(ended, ready);
    }

    pub(super) fn edit_ended(&mut self, ended: Option<Ended>, ready: &mut Ready) {
        let Some(Ended { request, result, upload }) = ended else { return };
        // If the room had its text already, nothing else ends the upload.
        let is_placed = result.as_ref().is_ok_and(|reply| !matches!(reply, Reply::InDoubt(_)));
        if let Some(document) = upload.filter(|_| is_placed) {
            self.data.upload_ended(&mut self.env.context(ready), document);
        }
        ready.replies.push((request, result));
    }

    fn upload(&mut self, id: RequestId, request: UploadRequest, ready: &mut Ready) {
        self.data.upload(&mut self.env.context(ready), id, request);
    }

    /// It makes new uploads fail at once. Those that have begun wait for the members.
    fn lasting_lack_of_majority(&self) -> Option<RequestError> {
        if self.env.leader.is_some() {
            return None;
        }
        let since = self.consensus.raft.status().campaign?.since;
        let is_lasting = self.env.now.since(since) >= self.env.config.timeout_scale().of(ELECTION_TIME_MAX);
        errors::no_majority(&self.diagnosis()?).filter(|_| is_lasting)
    }

    pub(super) fn abandoned(&mut self, id: RequestId) {
        self.env.forget_request(id);
        self.proposals.abandon(id);
        self.requests.abandon(id);
        self.edits.abandon(id);
        self.membership_requests.abandon(id);
        self.inquiries.abandon(id);
        self.data.abandoned(id);
    }
}
