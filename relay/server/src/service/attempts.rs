//! A question starts again if it has lost a text that its [hold](super::hold) could not keep, or a stored result that it needs.

use super::ServiceResult;
use crate::driver::NodeHandle;
use base::ids::JobId;
use node::api::RequestError;
use node::sight::Sight;
use node::state_machine::Job;
use parking_lot::Mutex;
use std::collections::BTreeSet;

/// Where texts are deleted faster than they can be read, a question fails in the end.
const ATTEMPTS_MAX: u32 = 3;

/// The jobs of whose results a block could not be read. Questions count their texts again.
#[derive(Debug, Default)]
pub struct DamagedResults(Mutex<BTreeSet<JobId>>);

impl DamagedResults {
    pub(super) fn insert(&self, job: JobId) {
        self.0.lock().insert(job);
    }
}

/// What the outcome of a question depends on.
#[derive(PartialEq)]
struct Basis {
    texts_version: u64,
    damaged: BTreeSet<JobId>,
}

pub(crate) struct Attempts {
    node: NodeHandle,
    basis: Basis,
    made: u32,
}

impl Attempts {
    pub async fn begin(node: &NodeHandle) -> ServiceResult<Attempts> {
        Ok(Attempts { node: node.clone(), basis: node.basis().await?, made: 1 })
    }

    /// Takes an error after which another attempt may end differently. Fails if it would not, or if there have been enough.
    pub async fn retry_after(&mut self, error: RequestError) -> ServiceResult<()> {
        let Ok(basis) = self.node.basis().await else { return Err(error) };
        if std::mem::replace(&mut self.basis, basis) == self.basis {
            return Err(error);
        }

        self.made += 1;
        if self.made <= ATTEMPTS_MAX {
            return Ok(());
        }
        let message =
            format!("{}, and the texts have changed during each of {ATTEMPTS_MAX} attempts", error.message);
        Err(RequestError { message, ..error })
    }
}

impl NodeHandle {
    async fn basis(&self) -> ServiceResult<Basis> {
        let texts_version = self.texts_version().await?;
        Ok(Basis { texts_version, damaged: self.damaged_results.0.lock().clone() })
    }

    /// The jobs whose results a question may reuse.
    pub(super) async fn intact_jobs(&self) -> ServiceResult<Vec<Job>> {
        let mut jobs = self.jobs().await?;
        let mut damaged = self.damaged_results.0.lock();
        // Only a manager can tell that a job no longer exists.
        if self.sight() == Sight::Manager {
            damaged.retain(|id| jobs.iter().any(|job| job.id == *id && stored::result_of(job).is_ok()));
        }
        jobs.retain(|job| !damaged.contains(&job.id));
        Ok(jobs)
    }
}
