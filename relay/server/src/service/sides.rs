//! Finds or starts the counts that questions need. Concurrent questions about the same texts share one job.

use super::{Blocking, ServiceResult, request_error};
use crate::budget::Queue;
use crate::driver::NodeHandle;
use base::ids::{DocumentId, JobId};
use futures_util::future::try_join;
use node::api::{ErrorCode, RequestError};
use node::state_machine::{Document, Job, JobKind, JobOptions, JobState};
use std::sync::Arc;
use std::time::Duration;
use stored::sides::{Counted, Side, TOP, common_rules, is_count_of, refusal, sides, warnings_of};
use words::Mode;

const DELETION_TIME: Duration = Duration::from_millis(250);

/// The two sides of a comparison, each with its name.
pub(crate) enum Pair {
    Jobs([(String, Arc<Job>); 2]),
    /// With rows on either side, the asker counts the words itself.
    Uncounted([Side; 2], Mode),
}

impl NodeHandle {
    /// The counts of what `a` and `b` name: texts, or a job by its id. Without a name, `b` is the other texts. Missing counts are
    /// made now, if the client `may_count`. Also returns the warnings about the selections.
    pub(crate) async fn pair(
        &self,
        [a, b]: [&str; 2],
        mode: Mode,
        may_count: bool,
    ) -> ServiceResult<(Pair, Vec<String>)> {
        let [a, b] = [a, b].map(str::to_owned);
        let select = move |cluster: Blocking| {
            let (catalogue, jobs) = cluster.wait(cluster.node.catalogue_and_jobs())??;
            ServiceResult::Ok((sides(&catalogue, &jobs, &a, &b, &|| cluster.checkpoint())?, jobs))
        };
        let (sides, mut jobs) = Blocking::run(self.clone(), Queue::Questions, select).await?;
        jobs.retain(|job| !self.damaged_results.contains(job.id));

        let warnings = warnings_of(&sides);
        let (mode, kind) = common_rules(&sides, mode)?;
        if kind == JobKind::Words && sides.iter().any(|side| matches!(side.counted, Counted::Rows(_))) {
            return Ok((Pair::Uncounted(sides, mode), warnings));
        }
        let [name_a, name_b] = sides.each_ref().map(|side| side.name.clone());
        let [a, b] = sides.map(|side| self.finished(side.counted, &jobs, (mode, kind), may_count));
        let (a, b) = try_join(a, b).await?;
        if a.options.mode.former() != b.options.mode.former()
            && a.options.mode.current() == b.options.mode.current()
        {
            let message = "the word rules have changed between the two counts";
            return Err(refusal(message, "count the texts of the older one again"));
        }
        Ok((Pair::Jobs([(name_a, a), (name_b, b)]), warnings))
    }

    /// The count of exactly these texts. If there is none, it is made now, provided that the client `may_count`.
    pub async fn count_together(
        &self,
        texts: &[Document],
        mode: Mode,
        may_count: bool,
    ) -> ServiceResult<Arc<Job>> {
        let texts = Counted::Texts(texts.to_vec());
        self.finished(texts, &self.intact_jobs().await?, (mode, JobKind::Words), may_count).await
    }

    async fn finished(
        &self,
        counted: Counted,
        jobs: &[Job],
        rules: (Mode, JobKind),
        may_count: bool,
    ) -> ServiceResult<Arc<Job>> {
        let texts = match counted {
            Counted::Job(job) => return Ok(job),
            Counted::Texts(texts) => texts,
            Counted::Rows(texts) => texts.for_job().ok_or_else(|| {
                refusal("these rows are too many for one count", "select fewer, or whole tables")
            })?,
        };
        let documents: Vec<DocumentId> = texts.iter().map(|text| text.id).collect();

        // A view-only link cannot count again, so it keeps the counts from before an upgrade.
        let mut modes = vec![rules.0];
        if !may_count {
            modes.push(rules.0.former());
            modes.extend(rules.0.legacy());
        }
        let newest = |is_so: fn(&JobState) -> bool| {
            let known = jobs.iter().filter(|job| is_so(&job.state));
            let known =
                known.filter(|job| modes.iter().any(|mode| is_count_of(job, &texts, (*mode, rules.1))));
            known.max_by_key(|job| (job.submitted_at, job.id))
        };
        if let Some(done) = newest(|state| matches!(state, JobState::Done(_))) {
            return Ok(Arc::new(done.clone()));
        }
        let id = match newest(|state| *state == JobState::Running) {
            Some(running) => running.id,
            None if !may_count => {
                let message = "these texts have not been counted together yet";
                let hint = "this link is view-only: ask a member to count these texts";
                return Err(request_error(ErrorCode::Conflict, message, hint));
            }
            None => self.submit_common_job(documents, rules).await?,
        };

        let job = self.await_job(id).await?;
        if matches!(job.state, JobState::Cancelled { .. }) {
            // A deletion cancels the counts of its text first. A question that starts again must not get in its way.
            tokio::time::sleep(self.timeout_scale.of(DELETION_TIME)).await;
        }
        Ok(Arc::new(job))
    }

    async fn submit_common_job(
        &self,
        documents: Vec<DocumentId>,
        (mode, kind): (Mode, JobKind),
    ) -> ServiceResult<JobId> {
        let stored = self.stored_ids(documents.clone()).await?;
        let common = Job::common_id(&stored.into_iter().collect(), mode, kind);
        let options = JobOptions { mode, top: TOP, verify: 1 };
        match self.submit_job(Some(common), documents.clone(), options, kind).await {
            Ok(job) if job.state == JobState::Running => Ok(common),
            Ok(job) if matches!(job.state, JobState::Done(_)) && !self.damaged_results.contains(common) => {
                Ok(common)
            }
            // An earlier one failed, is damaged, had the texts in another order, or was counted by a cluster that did not know the mode.
            Ok(_) | Err(RequestError { code: ErrorCode::Reused, .. }) => {
                self.submit_job(None, documents, options, kind).await.map(|job| job.id)
            }
            Err(error) => Err(error),
        }
    }
}
