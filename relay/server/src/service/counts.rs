//! Waits for the counts that questions want.

use super::{ServiceResult, if_found, request_error};
use crate::driver::NodeHandle;
use node::api::ErrorCode;
use node::state_machine::{Job, JobState};
use stored::counts::{self, Purpose};
use stored::{Catalogue, Selected};

impl NodeHandle {
    /// Has some texts of `catalogue` counted, and returns the job once it has ended. A client that may not count gets only the jobs that
    /// there are.
    pub(crate) async fn count_for(
        &self,
        purpose: Purpose,
        catalogue: &Catalogue,
        texts: &Selected,
        may_count: bool,
    ) -> ServiceResult<Option<Job>> {
        let jobs = self.intact_jobs().await?;
        let job = if may_count {
            counts::start(self, catalogue, jobs, texts, purpose).await?
        } else {
            Some(known_job(texts, jobs)?.id)
        };

        match job {
            Some(job) => if_found(self.await_job(job).await),
            None => Ok(None),
        }
    }
}

/// A view-only link cannot count again, so it keeps the counts from before an upgrade.
fn known_job(texts: &Selected, jobs: Vec<Job>) -> ServiceResult<Job> {
    let modes: Vec<_> = [texts.mode, texts.mode.former()].into_iter().chain(texts.mode.legacy()).collect();
    let job =
        texts.newest_job(jobs, &modes, |job| matches!(job.state, JobState::Running | JobState::Done(_)));
    job.ok_or_else(|| {
        let message = "these texts have not been counted together yet";
        request_error(
            ErrorCode::Conflict,
            message,
            "this link is view-only: ask a member to count these texts",
        )
    })
}
