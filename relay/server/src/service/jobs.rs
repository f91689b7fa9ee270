//! Typed wrappers for a node's requests about counting jobs.

use super::{ServiceResult, unexpected_reply};
use crate::driver::NodeHandle;
use base::ids::{DocumentId, JobId};
use node::api::{Reply, Request};
use node::state_machine::{Job, JobKind, JobOptions};

impl NodeHandle {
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
        match self.request(Request::ListJobs).await? {
            Reply::Jobs(jobs) => Ok(jobs),
            _ => Err(unexpected_reply()),
        }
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
}

fn expect_job(reply: Reply) -> ServiceResult<Job> {
    match reply {
        Reply::Job(job) => Ok(*job),
        _ => Err(unexpected_reply()),
    }
}
