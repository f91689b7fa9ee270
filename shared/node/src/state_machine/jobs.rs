//! The kinds of jobs, and their life cycle from submission to deletion.

use super::apply::{Change, StateMachine};
use super::command::{Command, Rejection};
use super::state::{Author, DeletedResult, Deletion, Job, JobOptions, JobState, LeftOut};
use crate::sorting;
use base::collections::set_of;
use base::ids::{DocumentId, Hash, JobId};
use base::limits;
use base::time::{Duration, Time};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::ops::RangeInclusive;
use words::{Mode, NgramLength};

const SLOW_PREFIX: &[u8; 6] = b"slowly";

/// A job lists its texts and their totals. If it has more than this many, that list is most of its size.
const SHORT_LIST_MAX: usize = 100;

/// The size of all [expendable](Job::is_expendable) jobs. Every erasure writes them to disk again, and every new member receives them.
const EXPENDABLE_BYTES_MAX: u64 = 16 << 20;

/// This many of the latest finished jobs are never forgotten for their size, because their results may still be in use.
const RECENT_JOBS: usize = 4;

/// What a job counts. Add new kinds at the end, and give their commands a [level](Command::level).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum JobKind {
    #[default]
    Words,
    /// N-grams of this length.
    Sequences(NgramLength),
}

impl JobKind {
    /// Returns the kind for an n-gram length, where 1 means words, or `None` if the length is unsupported.
    pub fn of_sequence(words: u8) -> Option<JobKind> {
        if words == 1 { Some(JobKind::Words) } else { NgramLength::new(words).map(JobKind::Sequences) }
    }

    /// Returns the n-gram length, or `None` for single words.
    pub fn sequence(self) -> Option<u8> {
        match self {
            JobKind::Words => None,
            JobKind::Sequences(length) => Some(length.get()),
        }
    }

    /// Builds the command that submits the job.
    pub fn submit(self, id: JobId, documents: Vec<DocumentId>, options: JobOptions) -> Command {
        match self {
            JobKind::Words => Command::SubmitJob { id, documents, options },
            kind => Command::SubmitJobOf { id, documents, options, kind },
        }
    }
}

impl Job {
    /// A job of whole texts, as it is submitted.
    pub(super) fn new(
        (submitted_at, by): (Time, Option<Author>),
        id: JobId,
        documents: Vec<DocumentId>,
        options: JobOptions,
        kind: JobKind,
    ) -> Job {
        let options = JobOptions { top: options.top.min(limits::SUMMARY_TOP_MAX as u32), ..options };
        Job {
            id,
            documents,
            options,
            submitted_at,
            state: JobState::Running,
            kind,
            by,
            left_out: LeftOut::Nothing,
        }
    }

    /// Derives the id of a count that a question needs, so that identical requests share one job.
    pub fn common_id(documents: &BTreeSet<DocumentId>, mode: Mode, kind: JobKind) -> JobId {
        Job::common_id_of(&mut documents.iter(), mode, kind)
    }

    fn common_id_of(sorted: &mut dyn Iterator<Item = &DocumentId>, mode: Mode, kind: JobKind) -> JobId {
        // All revisions of the rules have the same name.
        let revision = if mode.legacy() == Some(mode) {
            ""
        } else if mode.former() == mode {
            " 2"
        } else {
            " 3"
        };

        let mut key = format!("compared {mode}{revision} {kind:?} ");
        for (at, id) in sorted.enumerate() {
            let _cannot_fail = write!(key, "{}{id}", if at == 0 { "" } else { " " });
        }
        let hash = Hash::of(key.as_bytes());
        JobId::from_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
    }

    /// Whether the job was started implicitly, by a question.
    pub fn is_common(&self) -> bool {
        let documents = set_of(self.documents.iter().copied());
        self.id == Job::common_id(&documents, self.options.mode, self.kind)
    }

    /// Makes the id of a job that the leader slows down, so that people can watch it.
    pub fn slow_id(random: [u8; 4]) -> JobId {
        let bytes = [SLOW_PREFIX.as_slice(), &random].concat();
        JobId::from_bytes(std::array::from_fn(|at| bytes[at]))
    }

    /// Whether the job has a [`Job::slow_id`].
    pub fn is_slow(&self) -> bool {
        self.id.as_bytes().starts_with(SLOW_PREFIX)
    }

    /// Whether it has ended, and has no result that a client has asked for. Such a result is promised for longer.
    pub(super) fn is_expendable(&self, sorted_texts: &[DocumentId]) -> bool {
        match self.state {
            JobState::Running => false,
            JobState::Done(_) => {
                self.id == Job::common_id_of(&mut sorted_texts.iter(), self.options.mode, self.kind)
            }
            JobState::Cancelled { .. } | JobState::Failed { .. } | JobState::Deleted(_) => true,
        }
    }

    fn has_long_list(&self) -> bool {
        self.documents.len() > SHORT_LIST_MAX
    }

    fn ended_at(&self) -> Time {
        match &self.state {
            JobState::Done(result) => self.submitted_at + Duration::from_micros(result.micros),
            JobState::Deleted(deleted) => self.submitted_at + Duration::from_micros(deleted.micros),
            JobState::Cancelled { at } | JobState::Failed { at, .. } => *at,
            JobState::Running => self.submitted_at,
        }
    }

    /// When it ended without a result, or lost it.
    fn without_result_since(&self) -> Option<Time> {
        match &self.state {
            JobState::Running | JobState::Done(_) => None,
            JobState::Cancelled { at }
            | JobState::Failed { at, .. }
            | JobState::Deleted(DeletedResult { at, .. }) => Some(*at),
        }
    }
}

impl StateMachine {
    pub(super) fn running_job_of(&self, document: DocumentId) -> Option<JobId> {
        self.running_job_in(self.ids_of(document))
    }

    pub(super) fn running_job_in(&self, ids: RangeInclusive<DocumentId>) -> Option<JobId> {
        self.indexes.jobs_of(ids).find(|id| self.state.jobs[id].state == JobState::Running)
    }

    /// Cancels the jobs that read a text, a row or a table, so that it can be deleted.
    pub(super) fn cancel_jobs_of(&mut self, at: Time, document: DocumentId, changes: &mut Vec<Change>) {
        let table = self.state.catalogue.table_of_row(document);
        while let Some(job) = self.running_job_of(document).or_else(|| self.running_job_in(table?..=table?)) {
            self.set_job_state(job, JobState::Cancelled { at });
            changes.push(Change::JobEnded(job));
        }
    }

    pub(super) fn submit_job(&mut self, job: Job, changes: &mut Vec<Change>) -> Result<(), Rejection> {
        let Job { id, ref documents, options, kind, .. } = job;
        if let Some(known) = self.state.jobs.get(&id) {
            let has_same_rows = known.left_out == job.left_out || known.left_out == job.left_out.at_end();
            if known.documents != *documents
                || known.options != options
                || known.kind != kind
                || !has_same_rows
            {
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
        let documents_max = self.rules().job_documents_max;
        if documents.is_empty() || documents.len() > documents_max {
            return Err(Rejection::Invalid(format!("a job counts 1 to {documents_max} documents")));
        }
        if let Some(&missing) = documents.iter().find(|id| self.text_or_table(**id).is_none()) {
            return Err(Rejection::NoDocument(missing));
        }
        let running = self.state.jobs.values().filter(|job| job.state == JobState::Running).count();
        if running >= limits::JOBS_RUNNING_MAX {
            return Err(Rejection::TooManyJobs { jobs_max: limits::JOBS_RUNNING_MAX as u32 });
        }
        self.forget_oldest_jobs(changes)?;
        self.sums.check_room()?;

        if self.limits_old_counts() {
            self.forget_outdated_counts(kind, options.mode, changes);
            self.limit_expendable_jobs(changes);
        }
        self.insert_job(job);
        changes.push(Change::JobSubmitted(id));
        Ok(())
    }

    /// Forgets the counts of many texts that questions have started, if no question will use them again.
    ///
    /// This waits for the next job, so that a question which is still reading the last count but one can finish.
    fn forget_outdated_counts(&mut self, kind: JobKind, mode: Mode, changes: &mut Vec<Change>) {
        let jobs = || self.state.jobs.values();
        let is_alike = |job: &Job| {
            matches!(job.state, JobState::Done(_)) && (job.kind, job.options.mode) == (kind, mode)
        };
        let newest = jobs().filter(|job| is_alike(job)).max_by_key(|job| job.submitted_at);
        let last_submission = jobs().map(|job| job.submitted_at).max();

        let mut outdated = Vec::new();
        for job in jobs().filter(|job| job.has_long_list()) {
            // `is_common` takes time, so a job without a result is examined only once.
            let has_no_result = job.without_result_since() >= last_submission;
            let is_replaced = is_alike(job) && newest.is_some_and(|newest| self.continues(newest, job));
            if (has_no_result || is_replaced) && job.is_common() {
                outdated.push(job.id);
            }
        }
        outdated.into_iter().for_each(|id| self.remove_job(id, changes));
    }

    /// Whether `later` has the texts of `earlier`, and otherwise only new ones. A count of a part of the room is thus not replaced
    /// by one of the whole room, which a comparison needs at the same time.
    fn continues(&self, later: &Job, earlier: &Job) -> bool {
        if later.documents.len() <= earlier.documents.len() {
            return false;
        }

        let mut counted = self.indexes.inputs_of(earlier.id).iter().peekable();
        for id in self.indexes.inputs_of(later.id) {
            let is_new = || self.text_or_table(*id).is_some_and(|text| text.added_at >= earlier.submitted_at);
            if counted.next_if_eq(&id).is_none() && !is_new() {
                return false;
            }
        }
        counted.peek().is_none()
    }

    /// Forgets expendable jobs until they are within their limit.
    fn limit_expendable_jobs(&mut self, changes: &mut Vec<Change>) {
        let mut bytes: u64 = self.indexes.expendable_jobs.values().sum();
        if bytes <= EXPENDABLE_BYTES_MAX {
            return;
        }

        for id in self.least_needed_jobs() {
            if bytes > EXPENDABLE_BYTES_MAX
                && let Some(freed) = self.indexes.expendable_jobs.get(&id)
            {
                bytes -= freed;
                self.remove_job(id, changes);
            }
        }
    }

    /// Forgets finished jobs while the state is full, so that they never keep out a text, a key or a lock.
    pub(super) fn make_room_by_forgetting_jobs(&mut self, changes: &mut Vec<Change>) {
        if self.sums.check_room().is_ok() || !self.limits_old_counts() {
            return;
        }

        for id in self.least_needed_jobs() {
            if self.sums.check_room().is_err() {
                self.remove_job(id, changes);
            }
        }
    }

    fn limits_old_counts(&self) -> bool {
        self.rules().limits_finished_jobs && !self.keeps_old_counts
    }

    /// The finished jobs but the latest. Expendable ones come first, and within either kind those of many texts.
    fn least_needed_jobs(&self) -> Vec<JobId> {
        let mut ended = self.ended_jobs();
        // A long count may have begun before all others, and ended just now.
        for _ in 0..RECENT_JOBS {
            if let Some(latest) = (0..ended.len()).max_by_key(|at| ended[*at].ended_at()) {
                ended.remove(latest);
            }
        }

        let mut ranks: [Vec<JobId>; 5] = Default::default();
        for job in ended {
            let is_expendable = self.indexes.expendable_jobs.contains_key(&job.id);
            let rank = match (is_expendable, job.has_long_list()) {
                (true, true) if job.without_result_since().is_some() => 0,
                (true, true) => 1,
                (true, false) => 2,
                (false, true) => 3,
                (false, false) => 4,
            };
            ranks[rank].push(job.id);
        }
        ranks.concat()
    }

    /// The oldest first.
    fn ended_jobs(&self) -> Vec<&Job> {
        let mut ended: Vec<&Job> =
            self.state.jobs.values().filter(|job| job.state != JobState::Running).collect();
        sorting::sort_by_key(&mut ended, |job| (job.submitted_at, job.id));
        ended
    }

    /// Evicts finished jobs until a new one fits.
    fn forget_oldest_jobs(&mut self, changes: &mut Vec<Change>) -> Result<(), Rejection> {
        let bytes_max = self.rules().state_bytes_max;
        let is_full = |jobs, bytes| jobs >= limits::JOBS_MAX || bytes > bytes_max;
        let (mut jobs, mut bytes) = (self.state.jobs.len(), self.sums.bytes);
        if !is_full(jobs, bytes) {
            return Ok(());
        }
        let mut oldest = Vec::new();
        for job in self.ended_jobs() {
            if !is_full(jobs, bytes) {
                break;
            }
            (jobs, bytes) = (jobs - 1, bytes - job.fingerprint().bytes);
            oldest.push(job.id);
        }
        if bytes > bytes_max && self.rules().evicts_only_if_job_fits {
            return Err(Rejection::StateFull { bytes_max });
        }
        oldest.into_iter().for_each(|id| self.remove_job(id, changes));
        Ok(())
    }

    fn remove_job(&mut self, id: JobId, changes: &mut Vec<Change>) {
        if self.take_job(id).is_some() {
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
        if self.state.jobs.get(&id).ok_or(Rejection::NoJob(id))?.state == JobState::Running {
            self.set_job_state(id, end);
            changes.push(Change::JobEnded(id));
        }
        Ok(())
    }

    /// A client has deleted one of these texts. Results that were counted from it reveal its words, so they are deleted, too.
    pub(super) fn delete_results_of(
        &mut self,
        at: Time,
        ids: RangeInclusive<DocumentId>,
        changes: &mut Vec<Change>,
    ) {
        if !self.rules().deletes_results {
            return;
        }
        for id in self.indexes.jobs_of(ids.clone()).collect::<Vec<_>>() {
            let counted = self.state.jobs[&id].documents.iter().find(|text| ids.contains(text));
            let document = *counted.unwrap_or(ids.start());
            self.delete_result(at, id, Deletion::WithText(document), changes);
        }
    }

    /// Its totals stay, so that lists can show what was deleted.
    pub(super) fn delete_result(&mut self, at: Time, id: JobId, why: Deletion, changes: &mut Vec<Change>) {
        let Some(job) = self.state.jobs.get(&id) else { return };
        let JobState::Done(result) = &job.state else { return };
        let deleted = DeletedResult { at, why, totals: result.summary.totals, micros: result.micros };
        self.set_job_state(id, JobState::Deleted(deleted));
        changes.push(Change::ResultDeleted(id));
    }
}
