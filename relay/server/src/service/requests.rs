//! Typed wrappers for a node's simple requests: members, texts, jobs, and the replicated state.

use super::{ServiceResult, request_error, unpack};
use crate::driver::NodeHandle;
use crate::long_work;
use base::ids::{DocumentId, JobId, NodeId};
use bytes::Bytes;
use node::api::{ClusterView, ErrorCode, MemberAnswer, Reply, Request, RequestError};
use node::sight::Sight;
use node::state_machine::{Action, BlockRef, Document, Job, JobKind, JobOptions, JobState, MemberPolicy};
use raft::Index;
use std::sync::Arc;
use stored::Catalogue;
use stored::chosen::refusal;

impl NodeHandle {
    pub async fn cluster(&self) -> ServiceResult<ClusterView> {
        unpack!(self.request(Request::Cluster).await?, Reply::Cluster(view) => self.sight().cluster(*view))
    }

    /// How each member that answers in time sees the cluster.
    pub async fn ask_members(&self) -> ServiceResult<Vec<MemberAnswer>> {
        let mut answers = unpack!(self.request(Request::AskMembers).await?, Reply::Answers(all) => all)?;

        // A member's trouble names the texts that are damaged.
        if self.sight() != Sight::Manager && !self.cluster().await?.incomplete.is_empty() {
            answers.iter_mut().for_each(|answer| answer.view.trouble.clear());
        }
        Ok(answers)
    }

    /// Returns when there is a new leader. `None`: the best other voter.
    pub async fn transfer_leadership(&self, to: Option<NodeId>) -> ServiceResult<()> {
        self.request(Request::Transfer { to }).await.map(drop)
    }

    pub async fn remove_member(&self, node: NodeId) -> ServiceResult<()> {
        self.request(Request::RemoveMember { node }).await.map(drop)
    }

    /// Records the action in the log, with its author's name.
    pub async fn report(&self, action: Action) -> ServiceResult<()> {
        self.request(Request::Report { action }).await.map(drop)
    }

    /// `None`: the leader decides again whether the member votes.
    pub async fn set_policy(&self, node: NodeId, policy: Option<MemberPolicy>) -> ServiceResult<()> {
        self.request(Request::SetPolicy { node, policy }).await.map(drop)
    }

    /// Ends the quarantine of a member that returned a wrong count.
    pub async fn pardon(&self, node: NodeId) -> ServiceResult<()> {
        self.request(Request::Pardon { node }).await.map(drop)
    }

    /// A text or a table, but no row.
    pub async fn document(&self, document: DocumentId) -> ServiceResult<Document> {
        if self.sight() != Sight::Manager {
            return self.catalogue().await?.text_or_table(document).cloned().ok_or_else(|| no_text(document));
        }
        unpack!(self.request(Request::GetDocument { document }).await?, Reply::Document(document) => *document)
    }

    /// A text, a table or a row. The block of a row cannot be read.
    pub(crate) async fn any_text(&self, id: DocumentId) -> ServiceResult<Document> {
        match self.document(id).await {
            Err(error) if error.code == ErrorCode::NotFound => {
                self.catalogue().await?.any_text(id).ok_or(error)
            }
            found => found,
        }
    }

    pub async fn rename_document(&self, document: DocumentId, name: &str) -> ServiceResult<()> {
        self.request(Request::RenameDocument { document, name: name.to_owned() }).await.map(drop)
    }

    /// A block of a text or of a table, verified.
    pub async fn read_block(&self, block: BlockRef) -> ServiceResult<Bytes> {
        let held = || self.hold.as_ref()?.get(block);
        if let Some(bytes) = held() {
            return Ok(bytes);
        }
        match self.request(Request::ReadBlock { block }).await {
            Ok(reply) => unpack!(reply, Reply::Block(bytes) => bytes),
            Err(error) => held().ok_or(error),
        }
    }

    /// `job`: the id to use instead of a random one.
    pub async fn submit_job(
        &self,
        job: Option<JobId>,
        documents: Vec<DocumentId>,
        options: JobOptions,
        kind: JobKind,
    ) -> ServiceResult<Job> {
        let documents = self.stored_ids(documents).await?;
        self.seen_job(
            self.request(Request::SubmitJob { job, documents, options, kind, left_out: Vec::new() }).await?,
        )
        .await
    }

    /// The stored texts that the client means by these ids. Fails if it does not see one of them.
    pub(super) async fn stored_ids(&self, texts: Vec<DocumentId>) -> ServiceResult<Vec<DocumentId>> {
        if self.sight() == Sight::Manager {
            return Ok(texts);
        }
        let catalogue = self.catalogue().await?;
        let is_seen = |id| catalogue.text_or_table(id).is_some() || catalogue.tables.rows.find(id).is_some();
        match texts.iter().find(|id| !is_seen(**id)) {
            Some(hidden) => Err(no_text(*hidden)),
            None => Ok(catalogue.stored_ids(&texts)),
        }
    }

    pub async fn jobs(&self) -> ServiceResult<Vec<Job>> {
        if self.sight() == Sight::Manager {
            return self.all_jobs().await;
        }
        Ok(self.catalogue_and_jobs().await?.1)
    }

    pub(super) async fn catalogue_and_jobs(&self) -> ServiceResult<(Arc<Catalogue>, Vec<Job>)> {
        // The texts are read last, so that those of a new job are among them.
        let jobs = self.all_jobs().await?;
        let catalogue = self.catalogue().await?;
        let seen = jobs.into_iter().filter_map(|job| catalogue.job(job, self.sight()));
        let seen = long_work::run(|| seen.collect());
        Ok((catalogue, seen))
    }

    pub(super) async fn all_jobs(&self) -> ServiceResult<Vec<Job>> {
        unpack!(self.request(Request::ListJobs).await?, Reply::Jobs(jobs) => jobs)
    }

    pub async fn job(&self, job: JobId) -> ServiceResult<Job> {
        self.seen_job(self.request(Request::GetJob { job }).await?).await
    }

    /// Waits until the job has ended, successfully or not.
    pub async fn await_job(&self, job: JobId) -> ServiceResult<Job> {
        self.seen_job(self.request(Request::AwaitJob { job }).await?).await
    }

    async fn seen_job(&self, reply: Reply) -> ServiceResult<Job> {
        self.as_seen(unpack!(reply, Reply::Job(job) => *job)?).await
    }

    /// A job as the client sees it. Fails if it does not.
    pub(crate) async fn as_seen(&self, job: Job) -> ServiceResult<Job> {
        if self.sight() == Sight::Manager {
            return Ok(job);
        }
        let unknown = format!("there is no job {}", job.id);
        let seen = self.catalogue().await?.job(job, self.sight());
        seen.ok_or_else(|| request_error(ErrorCode::NotFound, unknown, "list the jobs to see their ids"))
    }

    /// Counts that questions have started can be made again, so the oldest make way before they could push out the members' jobs.
    pub(crate) async fn limit_implicit_counts(&self) -> ServiceResult<()> {
        let mut jobs = self.all_jobs().await?;
        jobs.retain(|job| job.is_common() && job.state != JobState::Running && !job.shows_passages());
        jobs.sort_by_key(|job| std::cmp::Reverse(job.submitted_at));
        for job in jobs.iter().skip(base::limits::JOBS_MAX / 4) {
            let _forgotten_by_another = self.forget_job(job.id).await;
        }
        Ok(())
    }

    /// Deletes a finished job and its result.
    pub async fn forget_job(&self, job: JobId) -> ServiceResult<()> {
        self.request(Request::ForgetJob { job }).await.map(drop)
    }

    pub async fn cancel_job(&self, job: JobId) -> ServiceResult<()> {
        self.request(Request::CancelJob { job }).await.map(drop)
    }

    /// A linearizable snapshot of the state, and the index of its last applied entry.
    pub async fn take_state(&self) -> ServiceResult<(Index, Bytes)> {
        unpack!(self.request(Request::TakeState).await?, Reply::State { applied, snapshot } => (applied, snapshot))
    }
}

/// A hidden text is reported like one that never existed.
fn no_text(id: DocumentId) -> RequestError {
    refusal(ErrorCode::NotFound, format!("there is no text with the id {id}"))
}
