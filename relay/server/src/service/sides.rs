//! Finds or starts the counts that questions need. Concurrent questions about the same texts share one job.

use super::catalogue::Catalogue;
use super::chosen::{Stored, choose_within};
use super::table::result_of;
use super::{Blocking, ServiceResult, request_error};
use crate::budget::Queue;
use crate::driver::NodeHandle;
use base::ids::{DocumentId, JobId};
use futures_util::future::try_join;
use node::api::{ErrorCode, RequestError};
use node::state_machine::{Document, Job, JobKind, JobOptions, JobState, mode_at};
use questions::selection::has_condition;
use std::collections::BTreeSet;
use std::sync::Arc;
use words::Mode;

/// The length of the summary of such a count, the same as the page requests.
const TOP: u32 = 50;

struct Side {
    name: String,
    counted: Counted,
}

enum Counted {
    Job(Arc<Job>),
    /// Sorted by name. That is usually their order on disk too, so a count reads them sequentially.
    Texts(Vec<DocumentId>),
}

impl NodeHandle {
    /// The counts of what `a` and `b` name: texts, or a job by its id. Without a name, `b` is all other texts. Missing counts are
    /// made now, if the client `may_count`.
    pub async fn pair(
        &self,
        a: &str,
        b: &str,
        mode: Mode,
        may_count: bool,
    ) -> ServiceResult<[(String, Arc<Job>); 2]> {
        let [a, b] = [a, b].map(str::to_owned);
        let select = move |cluster: Blocking| {
            let (catalogue, jobs) =
                cluster.wait(try_join(cluster.node.catalogue(), cluster.node.jobs()))??;
            ServiceResult::Ok((sides(&cluster, &catalogue, &jobs, &a, &b)?, jobs))
        };
        let (sides, jobs) = Blocking::run(self.clone(), Queue::Questions, select).await?;
        let mode = self.mode_in_use(mode).await?;

        // Texts are counted as the job on the other side was.
        let mut rules = sides.iter().filter_map(|side| match &side.counted {
            Counted::Job(job) => Some((job.options.mode, job.kind)),
            Counted::Texts(_) => None,
        });
        let (mode, kind) = rules.next().unwrap_or((mode, JobKind::Words));
        if let Some((other, _)) = rules.find(|other| (other.0.current(), other.1) != (mode.current(), kind)) {
            let message = match other.current() == mode.current() {
                true => "one count is of words, and the other of phrases".to_owned(),
                false => format!("one count is in the mode {mode}, and the other in {other}"),
            };
            return Err(refusal(message, "count the texts of one of them again"));
        }
        let [name_a, name_b] = sides.each_ref().map(|side| side.name.clone());
        let [a, b] = sides.map(|side| self.finished(side.counted, &jobs, (mode, kind), may_count));
        let (a, b) = try_join(a, b).await?;
        if a.options.mode.former() != b.options.mode.former()
            && a.options.mode.current() == b.options.mode.current()
        {
            let message = "only one count has the earlier word rules of protocol level 3";
            return Err(refusal(message, "count the texts of the older one again"));
        }
        Ok([(name_a, a), (name_b, b)])
    }

    /// The mode with its earlier rules, as long as the cluster counts with those. Searches then agree with word lists.
    pub(super) async fn mode_in_use(&self, wanted: Mode) -> ServiceResult<Mode> {
        let counted = mode_at(self.cluster().await?.level, wanted);
        Ok(if counted.is_words() { counted } else { wanted })
    }

    /// The count of exactly these texts. If there is none, it is made now, provided that the client `may_count`.
    pub async fn count_together(
        &self,
        texts: &[Document],
        mode: Mode,
        may_count: bool,
    ) -> ServiceResult<Arc<Job>> {
        let texts = Counted::Texts(texts.iter().map(|text| text.id).collect());
        self.finished(texts, &self.jobs().await?, (mode, JobKind::Words), may_count).await
    }

    async fn finished(
        &self,
        counted: Counted,
        jobs: &[Job],
        rules: (Mode, JobKind),
        may_count: bool,
    ) -> ServiceResult<Arc<Job>> {
        let documents = match counted {
            Counted::Job(job) => return Ok(job),
            Counted::Texts(documents) => documents,
        };
        let set = documents.iter().copied().collect();
        // A view-only link cannot count again, so it keeps the counts from before an upgrade.
        let mut modes = vec![rules.0];
        if !may_count {
            modes.push(rules.0.former());
            modes.extend(rules.0.legacy());
        }
        let newest = |is_so: fn(&JobState) -> bool| {
            let known = jobs.iter().filter(|job| is_so(&job.state));
            let known = known.filter(|job| modes.iter().any(|mode| is_count_of(job, &set, (*mode, rules.1))));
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
            None => self.submit_common_job(Job::common_id(&set, rules.0, rules.1), documents, rules).await?,
        };
        self.await_job(id).await.map(Arc::new)
    }

    async fn submit_common_job(
        &self,
        common: JobId,
        documents: Vec<DocumentId>,
        (mode, kind): (Mode, JobKind),
    ) -> ServiceResult<JobId> {
        let options = JobOptions { mode, top: TOP, verify: 1 };
        match self.submit_job(Some(common), documents.clone(), options, kind).await {
            Ok(job) if matches!(job.state, JobState::Running | JobState::Done(_)) => Ok(common),
            // An earlier one failed, had the texts in another order, or was counted by a cluster that did not know the mode.
            Ok(_) | Err(RequestError { code: ErrorCode::Reused, .. }) => {
                self.submit_job(None, documents, options, kind).await.map(|job| job.id)
            }
            Err(error) => Err(error),
        }
    }
}

/// Whether it counts each of these texts once, and no other.
pub(super) fn is_count_of(job: &Job, documents: &BTreeSet<DocumentId>, rules: (Mode, JobKind)) -> bool {
    (job.options.mode, job.kind) == rules
        && job.documents.len() == documents.len()
        && job.documents.iter().copied().collect::<BTreeSet<_>>() == *documents
}

fn sides(
    cluster: &Blocking,
    catalogue: &Catalogue,
    jobs: &[Job],
    a: &str,
    b: &str,
) -> ServiceResult<[Side; 2]> {
    if a.trim().is_empty() {
        return Err(refusal("there is nothing to compare", "name texts, or a finished count"));
    }
    let a = side(cluster, catalogue, jobs, a)?;
    if !b.trim().is_empty() {
        return Ok([a, side(cluster, catalogue, jobs, b)?]);
    }
    let mut named: BTreeSet<DocumentId> = match &a.counted {
        Counted::Job(job) => job.documents.iter().copied().collect(),
        Counted::Texts(documents) => documents.iter().copied().collect(),
    };
    named.extend(catalogue.sources().copies_of(&named).into_keys());
    let others = choose(cluster, catalogue, "")?;
    let others: Vec<&Document> = others.iter().filter(|document| !named.contains(&document.id)).collect();
    let name = match others.as_slice() {
        [] => return Err(refusal("there are no other texts", "add one to compare with")),
        [one] => one.name.clone(),
        several => format!("{} other texts", several.len()),
    };
    let others = others.iter().map(|document| document.id).collect();
    Ok([a, Side { name, counted: Counted::Texts(others) }])
}

fn side(cluster: &Blocking, catalogue: &Catalogue, jobs: &[Job], named: &str) -> ServiceResult<Side> {
    let id = named.trim().parse::<JobId>().ok();
    if let Some(job) = id.and_then(|id| jobs.iter().find(|job| job.id == id)) {
        result_of(job)?;
        let first = catalogue.texts.iter().find(|document| job.documents.first() == Some(&document.id));
        let first = first.map_or("a text that was deleted", |document| &document.name);
        let name = and_more(first, job.documents.len());
        return Ok(Side { name, counted: Counted::Job(Arc::new(job.clone())) });
    }
    let texts = choose(cluster, catalogue, named)?;
    let first = texts.first().ok_or_else(|| refusal("there are no texts", "add some"))?;
    let name =
        if has_condition(named) { named.trim().to_owned() } else { and_more(&first.name, texts.len()) };
    Ok(Side { name, counted: Counted::Texts(texts.iter().map(|text| text.id).collect()) })
}

fn choose(cluster: &Blocking, catalogue: &Catalogue, which: &str) -> ServiceResult<Vec<Document>> {
    Ok(choose_within(&catalogue.texts, &catalogue.fields, which, Stored::Once, &|| cluster.checkpoint())?
        .texts)
}

/// `novel.txt and 2 more`.
fn and_more(first: &str, count: usize) -> String {
    if count > 1 { format!("{first} and {} more", count - 1) } else { first.to_owned() }
}

fn refusal(message: impl Into<String>, hint: &str) -> RequestError {
    request_error(ErrorCode::BadRequest, message, hint)
}
