//! Typed wrappers for a node's simple requests: members, texts, jobs, and the replicated state.

use super::{ServiceResult, unpack};
use crate::driver::NodeHandle;
use base::ids::{DocumentId, JobId, NodeId};
use bytes::Bytes;
use node::api::{ClusterView, ErrorCode, MemberAnswer, Reply, Request};
use node::state_machine::{Action, BlockRef, Document, Job, JobKind, JobOptions, MemberPolicy};
use raft::Index;

impl NodeHandle {
    pub async fn cluster(&self) -> ServiceResult<ClusterView> {
        unpack!(self.request(Request::Cluster).await?, Reply::Cluster(view) => *view)
    }

    /// How each member that answers in time sees the cluster.
    pub async fn ask_members(&self) -> ServiceResult<Vec<MemberAnswer>> {
        unpack!(self.request(Request::AskMembers).await?, Reply::Answers(answers) => answers)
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

    pub async fn documents(&self) -> ServiceResult<Vec<Document>> {
        unpack!(self.request(Request::ListDocuments).await?, Reply::Documents(documents) => documents)
    }

    /// A text or a table, but no row.
    pub async fn document(&self, document: DocumentId) -> ServiceResult<Document> {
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
        unpack!(self.request(Request::ReadBlock { block }).await?, Reply::Block(bytes) => bytes)
    }

    /// `job`: the id to use instead of a random one.
    pub async fn submit_job(
        &self,
        job: Option<JobId>,
        documents: Vec<DocumentId>,
        options: JobOptions,
        kind: JobKind,
    ) -> ServiceResult<Job> {
        expect_job(self.request(Request::SubmitJob { job, documents, options, kind }).await?)
    }

    pub async fn jobs(&self) -> ServiceResult<Vec<Job>> {
        unpack!(self.request(Request::ListJobs).await?, Reply::Jobs(jobs) => jobs)
    }

    pub async fn job(&self, job: JobId) -> ServiceResult<Job> {
        expect_job(self.request(Request::GetJob { job }).await?)
    }

    /// Waits until the job has ended, successfully or not.
    pub async fn await_job(&self, job: JobId) -> ServiceResult<Job> {
        expect_job(self.request(Request::AwaitJob { job }).await?)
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

fn expect_job(reply: Reply) -> ServiceResult<Job> {
    unpack!(reply, Reply::Job(job) => *job)
}
