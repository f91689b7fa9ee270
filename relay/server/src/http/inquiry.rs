//! Takes a request about stored texts from its snapshot to its response, and waits for counts in between.

use super::access::Access;
use super::count::unfinished;
use super::error::{ApiError, ApiResult};
use crate::budget::Queue;
use crate::service::{Admitted, Attempts, Blocking, Selected, Snapshot, SnapshotName};
use axum::Json;
use axum::response::{IntoResponse as _, Response};
use base::ids::JobId;
use futures_util::future::try_join_all;
use node::api::{ErrorCode, RequestError};
use serde::{Deserialize, Serialize};
use stored::counts::{self, Progress};
use stored::{Catalogue, ServiceResult, Source as _, Wanted};
use utoipa::IntoParams;

/// What a text costs in a question, with its name, fields and figures.
const TEXT_BYTES: usize = 1 << 10;
/// The same for a row of a table, which has only its figures.
const ROW_BYTES: usize = 32;

const SNAPSHOT_NAME_BYTES_MAX: usize = 128;

/// The steps of a request that block.
pub trait Inquiry: Send + 'static {
    /// One selection, or a side of a comparison.
    type Texts: AsMut<Selected> + Send + 'static;

    fn select(&self, cluster: &Blocking) -> ServiceResult<Snapshot<Self::Texts>>;

    /// `None` if some of the texts are wanted to be counted first.
    fn respond(&mut self, cluster: &Blocking, texts: &mut [Self::Texts]) -> ServiceResult<Option<Response>>;

    /// Takes the snapshot after the response.
    fn end(&self, _snapshot: Snapshot<Self::Texts>) {}
}

pub type Boxed<T> = Box<dyn Inquiry<Texts = T>>;

struct Running<T> {
    inquiry: Boxed<T>,
    snapshot: Option<Snapshot<T>>,
}

impl<T: AsMut<Selected> + Send + 'static> Running<T> {
    fn step(&mut self, cluster: &Blocking, access: &Access) -> ApiResult<ServiceResult<Option<Response>>> {
        let snapshot = self.snapshot.take().map_or_else(|| self.inquiry.select(cluster), Ok)?;
        let snapshot = self.snapshot.insert(snapshot);

        let mut bytes = 0;
        for texts in snapshot.texts.iter_mut().map(AsMut::as_mut) {
            texts.count.job().map_or(Ok(()), |job| access.check_table(job))?;
            bytes += texts.documents.len() * TEXT_BYTES + texts.rows.len() * ROW_BYTES;
        }
        cluster.reserve(bytes)?;
        Ok(self.inquiry.respond(&cluster.with_node(&snapshot.node), &mut snapshot.texts))
    }
}

/// Answers a request that has left its queue.
pub async fn answer<T: AsMut<Selected> + Send + 'static>(
    access: Access,
    inquiry: Boxed<T>,
    mut admitted: Admitted,
) -> ApiResult<Response> {
    let node = access.node.clone();
    let mut attempts = Attempts::begin(&node).await?;
    let mut running = Running { inquiry, snapshot: None };
    let mut may_tidy = true;
    loop {
        let own_access = access.clone();
        let step = move |cluster| {
            let outcome = running.step(&cluster, &own_access)?;
            Ok::<_, ApiError>((running, outcome))
        };
        let outcome;
        (running, outcome) = admitted.run(step).await?;
        let Some(mut snapshot) = running.snapshot.take() else {
            return Err(ApiError::defect("a question has no texts"));
        };

        // A count can take long, so the question has given back its budget.
        match outcome {
            Ok(Some(response)) => {
                running.inquiry.end(snapshot);
                return Ok(response);
            }
            Ok(None) if may_tidy && waits_for_erasure(&mut snapshot) => {
                may_tidy = false;
                let _counted_without_job = node.erase_deleted_rows().await;
            }
            Ok(None) => {
                provide_counts(&access, &mut snapshot).await?;
                running.snapshot = Some(snapshot);
            }
            Err(error) if may_be_lost(&error, &mut snapshot) => attempts.retry_after(error).await?,
            Err(error) => return Err(error.into()),
        }
        admitted = Admitted::wait(node.clone(), Queue::Questions).await;
    }
}

fn waits_for_erasure<T: AsMut<Selected>>(snapshot: &mut Snapshot<T>) -> bool {
    let mut all = snapshot.texts.iter_mut().map(AsMut::as_mut);
    all.any(|texts| matches!(texts.count, Progress::Wanted(_)) && texts.has_untidy_table())
}

/// Whether a deletion can explain an error: a block is gone, or the job that a long word list needs.
fn may_be_lost<T: AsMut<Selected>>(error: &RequestError, snapshot: &mut Snapshot<T>) -> bool {
    let has_lost_job = snapshot.texts.iter_mut().any(|texts| matches!(texts.as_mut().count, Progress::Here));
    error.code == ErrorCode::NotFound || error.code == ErrorCode::TooLarge && has_lost_job
}

async fn provide_counts<T: AsMut<Selected>>(access: &Access, snapshot: &mut Snapshot<T>) -> ApiResult<()> {
    let Snapshot { catalogue, texts, .. } = snapshot;
    try_join_all(texts.iter_mut().map(|texts| provide_count(access, catalogue, texts.as_mut())))
        .await
        .map(drop)
}

async fn provide_count(access: &Access, catalogue: &Catalogue, texts: &mut Selected) -> ApiResult<()> {
    let Progress::Wanted(purpose) = texts.count else { return Ok(()) };
    let may_count = access.may_count(texts.mode).await;
    let job = access.node.count_for(purpose, catalogue, texts, may_count).await?;

    let refusal = job.as_ref().and_then(|job| unfinished(&job.state));
    counts::settle(&access.node, texts, job).await.map_err(|error| refusal.unwrap_or(error.into()))
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct PageParameters {
    #[param(minimum = 1)]
    pub limit: Option<u64>,
    /// The cursor of the previous page
    pub cursor: Option<String>,
    /// A name of your choice. Pages that have the same one are about the same texts, even if some are deleted meanwhile, as long as
    /// each is asked for within 20 s of the one before
    #[param(max_length = 128)]
    pub snapshot: Option<String>,
}

/// The one selection of a request, whose answer may have several pages.
pub struct Paged {
    pub wanted: Wanted,
    /// The key in the request's cursor.
    continued: Option<JobId>,
    is_first_page: bool,
    snapshot: Option<SnapshotName>,
    has_next_page: bool,
}

impl Paged {
    pub fn new(
        access: &Access,
        wanted: Wanted,
        continued: Option<JobId>,
        page: &PageParameters,
    ) -> ApiResult<Paged> {
        access.check_mentioning(wanted.mentioning.as_deref())?;
        if page.snapshot.as_ref().is_some_and(|name| name.len() > SNAPSHOT_NAME_BYTES_MAX) {
            return Err(
                ApiError::bad_request("the name of the snapshot is too long").hint("use at most 128 bytes")
            );
        }

        let name = |given| SnapshotName { given, sight: access.node.sight(), wanted: wanted.clone() };
        let snapshot = page.snapshot.clone().map(name);
        Ok(Paged { wanted, continued, is_first_page: page.cursor.is_none(), snapshot, has_next_page: false })
    }

    pub fn select(&self, cluster: &Blocking) -> ServiceResult<Snapshot> {
        let continuations = &cluster.node.catalogue_cache.continuations;
        let name = self.snapshot.as_ref().filter(|_| !self.is_first_page);
        if let Some(mut snapshot) = name.and_then(|name| continuations.take(name)) {
            snapshot.texts.iter_mut().for_each(Selected::continue_answer);
            return Ok(snapshot);
        }

        // Another relay knows only this request's own selection.
        let known = self.continued.and_then(|key| continuations.selection(key, cluster.node.sight()));
        let wanted =
            known.map_or(self.wanted.clone(), |known| Wanted { labels: self.wanted.labels, ..known });
        cluster.snapshot(|catalogue, find_job| {
            Ok(vec![catalogue.select(&wanted, self.continued, find_job, cluster.budget())?])
        })
    }

    pub fn respond(&mut self, answer: &impl Serialize, has_next_page: bool) -> Response {
        self.has_next_page = has_next_page;
        Json(answer).into_response()
    }

    pub fn end(&self, snapshot: Snapshot) {
        if !self.has_next_page {
            return;
        }
        let continuations = snapshot.node.catalogue_cache.continuations.clone();
        if self.is_first_page {
            continuations.note_selection(snapshot.texts[0].key(), snapshot.node.sight(), self.wanted.clone());
        }
        if let Some(name) = &self.snapshot {
            continuations.keep(name.clone(), snapshot);
        }
    }
}
