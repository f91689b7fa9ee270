//! The kinds of jobs, and their life cycle from submission to deletion.

use super::apply::{Change, StateMachine};
use super::command::Rejection;
use super::kind::JobKind;
use super::state::{Author, DeletedResult, Deletion, Job, JobOptions, JobState};
use crate::program::Level;
use base::ids::{DocumentId, JobId};
use base::limits;
use base::time::Time;

impl StateMachine {
    pub(super) fn running_job_of(&self, document: DocumentId) -> Option<JobId> {
        let counts_it = |job: &&Job| job.state == JobState::Running && job.documents.contains(&document);
        self.state.jobs.values().find(counts_it).map(|job| job.id)
    }

    pub(super) fn submit_job(
        &mut self,
        (at, by): (Time, Option<Author>),
        id: JobId,
        documents: Vec<DocumentId>,
        options: JobOptions,
        kind: JobKind,
        changes: &mut Vec<Change>,
    ) -> Result<(), Rejection> {
        let options = JobOptions { top: options.top.min(limits::SUMMARY_TOP_MAX as u32), ..options };
        if let Some(known) = self.state.jobs.get(&id) {
            if known.documents != documents || known.options != options || known.kind != kind {
                return Err(Rejection::OtherRequest);
            }
            // A deleted result is counted again for a client that repeats its request.
            if !matches!(known.state, JobState::Deleted(_)) {
                return Ok(());
            }
        }
        if !(1..=limits::VERIFY_MAX).contains(&options.verify) {
            return Err(Rejection::Invalid(format!(
                "1 to {} members can count each part of a text",
                limits::VERIFY_MAX
            )));
        }
        if documents.is_empty() || documents.len() > limits::JOB_DOCUMENTS_MAX {
            return Err(Rejection::Invalid(format!(
                "a job counts 1 to {} documents",
                limits::JOB_DOCUMENTS_MAX
            )));
        }
        if let Some(&missing) = documents.iter().find(|id| !self.state.documents.contains_key(id)) {
            return Err(Rejection::NoDocument(missing));
        }
        let running = self.state.jobs.values().filter(|job| job.state == JobState::Running).count();
        if running >= limits::JOBS_RUNNING_MAX {
            return Err(Rejection::TooManyJobs { jobs_max: limits::JOBS_RUNNING_MAX as u32 });
        }
        self.forget_oldest_jobs(changes)?;
        self.check_room()?;
        let job = Job { id, documents, options, submitted_at: at, state: JobState::Running, kind, by };
        self.sums.count_in(job.print());
        if let Some(before) = self.state.jobs.insert(id, job) {
            self.sums.count_out(before.print());
        }
        changes.push(Change::JobSubmitted(id));
        Ok(())
    }

    /// Evicts finished jobs until a new one fits.
    fn forget_oldest_jobs(&mut self, changes: &mut Vec<Change>) -> Result<(), Rejection> {
        let is_full = |jobs, bytes| jobs >= limits::JOBS_MAX || bytes > limits::STATE_BYTES_MAX;
        let (mut jobs, mut bytes) = (self.state.jobs.len(), self.sums.bytes);
        if !is_full(jobs, bytes) {
            return Ok(());
        }
        let mut ended: Vec<&Job> =
            self.state.jobs.values().filter(|job| job.state != JobState::Running).collect();
        ended.sort_by_key(|job| (job.submitted_at, job.id));
        let mut oldest = Vec::new();
        for job in ended {
            if !is_full(jobs, bytes) {
                break;
            }
            (jobs, bytes) = (jobs - 1, bytes - job.print().bytes);
            oldest.push(job.id);
        }
        // At lower levels, members evict the jobs and then reject the new one anyway.
        if bytes > limits::STATE_BYTES_MAX && self.state.programs.level() >= Level::SEQUENCES {
            return Err(Rejection::StateFull { bytes_max: limits::STATE_BYTES_MAX });
        }
        oldest.into_iter().for_each(|id| self.remove_job(id, changes));
        Ok(())
    }

    fn remove_job(&mut self, id: JobId, changes: &mut Vec<Change>) {
        if let Some(job) = self.state.jobs.remove(&id) {
            self.sums.count_out(job.print());
            changes.push(Change::JobForgotten(id));
        }
    }

    pub(super) fn forget_job(&mut self, id: JobId, changes: &mut Vec<Change>) -> Result<(), Rejection> {
        match self.state.jobs.get(&id).map(|job| &job.state) {
            None => return Err(Rejection::NoJob(id)),
            Some(JobState::Running) => return Err(Rejection::JobRunning(id)),
            Some(_) => self.remove_job(id, changes),
        }
        Ok(())
    }

    /// A job ends only once: a second leader's result or a late cancellation is ignored.
    pub(super) fn end_job(
        &mut self,
        id: JobId,
        end: JobState,
        changes: &mut Vec<Change>,
    ) -> Result<(), Rejection> {
        let job = self.state.jobs.get_mut(&id).ok_or(Rejection::NoJob(id))?;
        if job.state != JobState::Running {
            return Ok(());
        }
        let before = job.print();
        job.state = end;
        let after = job.print();
        self.sums.count_out(before);
        self.sums.count_in(after);
        changes.push(Change::JobEnded(id));
        Ok(())
    }

    /// A client has deleted this text. Results that were counted from it reveal its words, so they are deleted, too.
    pub(super) fn delete_results_of(&mut self, at: Time, document: DocumentId, changes: &mut Vec<Change>) {
        if self.state.programs.level() < Level::RETENTION {
            return;
        }
        let counted = self.state.jobs.values().filter(|job| job.documents.contains(&document));
        for id in counted.map(|job| job.id).collect::<Vec<_>>() {
            self.delete_result(at, id, Deletion::WithText(document), changes);
        }
    }

    /// Its totals stay, so that lists can show what was deleted.
    pub(super) fn delete_result(&mut self, at: Time, id: JobId, why: Deletion, changes: &mut Vec<Change>) {
        let Some(job) = self.state.jobs.get_mut(&id) else { return };
        let JobState::Done(result) = &job.state else { return };
        let deleted = DeletedResult { at, why, totals: result.summary.totals, micros: result.micros };
        let before = job.print();
        job.state = JobState::Deleted(deleted);
        let after = job.print();
        self.sums.count_out(before);
        self.sums.count_in(after);
        changes.push(Change::ResultDeleted(id));
    }
}
