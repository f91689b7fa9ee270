//! Has the cluster count the texts of a question. Concurrent questions about the same texts share one job.

use crate::cluster::unexpected_reply;
use crate::tables::Listing;
use crate::{Catalogue, Cluster, Selected, ServiceResult, request_error, result_of};
use base::ids::{DocumentId, JobId};
use corpus::storage::Standing;
use node::api::{ErrorCode, Reply, Request, RequestError};
use node::state_machine::{Job, JobKind, JobOptions, JobState};
use rows::RowSet;
use std::collections::BTreeSet;
use std::sync::Arc;
use words::Mode;

/// The length of the summary of a count that a question starts, the same as the page requests.
const TOP: u32 = 50;

/// That of a count that a user has asked for, as `jobs show` prints it. The state keeps it with each job.
const COUNT_TOP: u32 = 10;

/// The phrases of more text than this do not fit into the memory of a question.
const PHRASES_BYTES_MAX: u64 = 128 << 20;

/// Who makes the word list of some texts.
#[derive(Clone, Debug)]
pub enum Progress {
    /// That is not decided, and many questions never need one.
    Open,
    /// The question waits for a job. Its host has to [`start`] one, and to [`settle`] this when it has ended.
    Wanted(Purpose),
    Done(Arc<Job>),
    /// The question counts them itself.
    Here,
}

impl Progress {
    pub fn job(&self) -> Option<&Arc<Job>> {
        if let Progress::Done(job) = self { Some(job) } else { None }
    }
}

/// What a job is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// Any count of the same texts will do.
    Question,
    /// A user has asked for a count, and may have chosen its id in order to follow it.
    Count { job: Option<JobId>, verify: u8 },
}

impl Selected {
    pub fn kind(&self) -> JobKind {
        JobKind::of_sequence(self.length).unwrap_or_default()
    }

    /// Counting rows is faster than starting a job for them, as long as their list fits into memory.
    pub fn prefers_job(&self) -> bool {
        if !self.has_rows() {
            return !self.documents.is_empty();
        }
        self.length > 1 && self.tables.rows.bytes(&self.rows) > PHRASES_BYTES_MAX
    }

    /// Whether deleted rows of their tables wait to be erased. A job would hold that up.
    pub fn has_untidy_table(&self) -> bool {
        self.table_positions().any(|table| self.tables.stored[table].listed.has_edits())
    }

    /// The newest finished count of exactly these texts.
    pub fn newest_count(&self, jobs: Vec<Job>) -> Option<Arc<Job>> {
        self.newest_job(jobs, &[self.mode], |job| result_of(job).is_ok()).map(Arc::new)
    }

    /// The newest job of exactly these texts, in one of these modes, that `is_wanted`.
    pub fn newest_job(&self, mut jobs: Vec<Job>, modes: &[Mode], is_wanted: fn(&Job) -> bool) -> Option<Job> {
        let mut texts: Vec<_> = self.documents.iter().collect();
        texts.extend(self.table_positions().map(|table| &self.tables.stored[table].text));
        jobs.retain(|job| {
            let has_same_rules = modes.contains(&job.options.mode) && job.kind == self.kind();
            has_same_rules && job.documents.len() == texts.len() && job.is_whole() && is_wanted(job)
        });
        if jobs.is_empty() || self.left_out().is_none_or(|rows| !rows.is_empty()) || self.has_untidy_table() {
            return None;
        }

        let has_texts = |job: &Job| {
            let counted: BTreeSet<&DocumentId> = job.documents.iter().collect();
            texts.iter().all(|text| counted.contains(&text.id) && job.has_read(text))
        };
        jobs.into_iter().filter(has_texts).max_by_key(|job| (job.submitted_at, job.id))
    }

    /// The rows that a job of their tables must not count. `None` if an earlier version is selected, which no such job counts.
    fn left_out(&self) -> Option<Vec<RowSet>> {
        let list = &self.tables.rows;
        let mut sets = Vec::new();
        for table in self.table_positions() {
            let source = &list.tables()[table].table;
            let mut others = Vec::new();
            for (slot, row) in list.slots_of_table(table).zip(source.rows()) {
                let is_counted = source.retirement(row).is_none();
                if self.rows[slot] && (!is_counted || list.standings()[slot] == Standing::Gone) {
                    return None;
                }
                if is_counted && !self.rows[slot] {
                    others.push(source.id_of(row));
                }
            }
            sets.extend((!others.is_empty()).then(|| RowSet::new(source.id, &others)));
        }
        Some(sets)
    }
}

/// Finds or submits a job that counts exactly these texts. `None` if there can be none, because their tables are changing.
///
/// The texts were selected from `catalogue`, and `jobs` are those that the client sees.
pub async fn start<C: Cluster>(
    cluster: &C,
    catalogue: &Catalogue,
    jobs: Vec<Job>,
    texts: &Selected,
    purpose: Purpose,
) -> ServiceResult<Option<JobId>> {
    let is_usable = |job: &Job| matches!(job.state, JobState::Running | JobState::Done(_));
    let known =
        if purpose == Purpose::Question { texts.newest_job(jobs, &[texts.mode], is_usable) } else { None };
    let job = match known {
        Some(job) => job.id,
        None => match submit(cluster, catalogue, texts, purpose).await {
            Ok(Some(job)) => job,
            Err(error) if error.code != ErrorCode::NotFound => return Err(error),
            Ok(None) | Err(_) => return Ok(None),
        },
    };

    // A table keeps its id when it changes, and it cannot change while a job is running.
    if !texts.has_rows() || !have_tables_changed(cluster, texts).await? {
        return Ok(Some(job));
    }
    if purpose != Purpose::Question {
        cluster.send(Request::CancelJob { job }).await?;
    }
    Ok(None)
}

async fn submit<C: Cluster>(
    cluster: &C,
    catalogue: &Catalogue,
    texts: &Selected,
    purpose: Purpose,
) -> ServiceResult<Option<JobId>> {
    let Some(left_out) = texts.left_out().filter(|_| !texts.has_untidy_table()) else { return Ok(None) };
    let mut ids: Vec<DocumentId> = texts.documents.iter().map(|text| text.id).collect();
    ids.extend(texts.table_positions().map(|table| texts.tables.stored[table].text.id));
    let documents = catalogue.stored_ids(&ids);

    let submit = async |job: Option<JobId>, top: u32, verify: u8| {
        let options = JobOptions { mode: texts.mode, top, verify };
        let request = Request::SubmitJob {
            job,
            documents: documents.clone(),
            options,
            kind: texts.kind(),
            left_out: left_out.clone(),
        };
        let Reply::Job(job) = cluster.send(request).await? else { return Err(unexpected_reply()) };
        Ok(job)
    };
    if let Purpose::Count { job, verify } = purpose {
        return Ok(Some(submit(job, COUNT_TOP, verify).await?.id));
    }

    if left_out.is_empty() {
        let common = Job::common_id(&documents.iter().copied().collect(), texts.mode, texts.kind());
        match submit(Some(common), TOP, 1).await {
            Ok(job) if job.state == JobState::Running => return Ok(Some(common)),
            // An earlier one has failed, is damaged, had the texts in another order, or was counted by a cluster that did not know the mode.
            Ok(_) | Err(RequestError { code: ErrorCode::Reused, .. }) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(Some(submit(None, TOP, 1).await?.id))
}

/// Whether any text of the room has changed since these were selected.
pub async fn has_room_changed<C: Cluster>(cluster: &C, texts: &Selected) -> ServiceResult<bool> {
    Ok(cluster.send(Request::GetTextsVersion).await? != Reply::TextsVersion(texts.version))
}

async fn have_tables_changed<C: Cluster>(cluster: &C, texts: &Selected) -> ServiceResult<bool> {
    if !has_room_changed(cluster, texts).await? {
        return Ok(false);
    }
    let now = Listing::read(cluster).await?.tables.tables;
    Ok(texts.table_positions().any(|table| !now.contains(&texts.tables.stored[table].listed)))
}

/// Takes the outcome of a wanted count, which is `None` if there was no job. If a deletion has taken it away, the question counts its
/// own snapshot.
pub async fn settle<C: Cluster>(cluster: &C, texts: &mut Selected, job: Option<Job>) -> ServiceResult<()> {
    if let Some(job) = job {
        let Err(error) = result_of(&job) else {
            // A cluster that does not know the mode yet counts in another.
            texts.mode = job.options.mode;
            texts.count = Progress::Done(Arc::new(job));
            return Ok(());
        };
        if !has_room_changed(cluster, texts).await? {
            return Err(error);
        }
    }

    if matches!(texts.count, Progress::Wanted(Purpose::Count { verify: 2.., .. })) {
        let message = "no job could verify this count, because its texts have changed or include an earlier version of a row";
        return Err(request_error(
            ErrorCode::Conflict,
            message,
            "count again, or leave out the option verify",
        ));
    }
    texts.count = Progress::Here;
    Ok(())
}
