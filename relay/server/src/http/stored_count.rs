//! `GET count`: counts a selection of stored texts in one state of the room.

use super::access::Access;
use super::asked::{Asked, parameters, respond};
use super::error::ApiResult;
use super::inquiry::{self, Inquiry, PageParameters, Paged};
use super::jobs::job_options;
use super::query::Query;
use crate::api::Options;
use crate::budget::Queue;
use crate::service::{Admitted, Blocking, Selected, ServiceResult, Snapshot, complete_report};
use axum::response::Response;
use base::ids::JobId;
use base::limits;
use questions::counting::CountPage;
use questions::word_list::parse_cursor;
use questions::{Answered, Ask, Counting, check_range};
use serde::Deserialize;
use stored::Wanted;
use stored::counts::Purpose;
use utoipa::IntoParams;
use utoipa::openapi::path::{Parameter, ParameterIn};

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Parameters {
    /// How many of the most frequent words to report
    #[param(maximum = 500_000, default = 10)]
    #[serde(default = "crate::api::top_default")]
    top: u32,
    /// How many members count each part; their results must agree
    #[param(minimum = 1, maximum = 9, default = 1)]
    #[serde(default = "crate::api::verify_default")]
    verify: u8,
    /// The id that the job is to have, so that you can follow or cancel it. By default a random one
    job: Option<JobId>,
}

struct AllParameters;

impl IntoParams for AllParameters {
    fn into_params(_: impl Fn() -> Option<ParameterIn>) -> Vec<Parameter> {
        let mut own = [Counting::into_params(|| None), Parameters::into_params(|| None)].concat();
        own.extend(PageParameters::into_params(|| None).into_iter().filter(|it| it.name != "limit"));
        parameters::<Counting>(&["documents", "mode"], own)
    }
}

/// Count stored texts, and wait for the report
///
/// A job counts them. If a deletion ends that, the server counts the texts as they were, and `job` is `null`. The answer may also have
/// `warnings`, as for `words`.
#[utoipa::path(
    get, path = "/count", tag = "counts", operation_id = "count_stored",
    params(AllParameters),
    responses(
        (status = 200, body = CountPage),
        (status = 409, description = "`job_cancelled`; `conflict`: the count cannot be verified"),
        (status = 413, description = "`too_large`"),
        (status = 422, description = "`job_failed`; `key_reused`: another count has the id `job`"),
    ),
)]
pub async fn count(
    access: Access,
    Asked(mut ask): Asked<Counting>,
    Query(Parameters { top, verify, job }): Query<Parameters>,
    Query(page): Query<PageParameters>,
) -> ApiResult<Response> {
    let length = ask.analysed.question.length;
    check_range("top", top as usize, 0..=limits::CSV_BATCH_WORDS)?;
    let options = Options { mode: ask.common.mode, top: 0, verify, sequence: length };
    let mode = job_options(&access.node, options).await?.0.mode;
    ask.common.check_selection(mode)?;
    ask.analysed.analysis.check(mode)?;

    ask.common.mode = Some(mode);
    ask.limit = Some(top.into());
    ask.cursor.clone_from(&page.cursor);
    let continued = ask.cursor.as_deref().map(parse_cursor).transpose()?.map(|(key, _)| key);
    let paged = Paged::new(&access, Wanted::new(&ask.common, length), continued, &page)?;

    let counting = CountingTexts { ask, paged, job, verify };
    let work = async move {
        let admitted = Admitted::wait(access.node.clone(), Queue::Questions).await;
        inquiry::answer(access, Box::new(counting), admitted).await
    };
    Ok(respond(work).await)
}

struct CountingTexts {
    ask: Ask<Counting>,
    paged: Paged,
    job: Option<JobId>,
    verify: u8,
}

impl Inquiry for CountingTexts {
    type Texts = Selected;

    fn select(&self, cluster: &Blocking) -> ServiceResult<Snapshot> {
        self.paged.select(cluster)
    }

    fn respond(&mut self, cluster: &Blocking, texts: &mut [Selected]) -> ServiceResult<Option<Response>> {
        let texts = &mut texts[0];
        // A second attempt needs another job.
        if matches!(texts.count, stored::counts::Progress::Here) {
            self.job = None;
        }
        cluster.load_lemmas(&mut self.ask)?;
        let purpose = Purpose::Count { job: self.job, verify: self.verify };
        let Some(mut page) = stored::count(cluster, texts, &self.ask, purpose)? else { return Ok(None) };

        if self.ask.cursor.is_none() {
            page.report = cluster.wait(complete_report(&cluster.node, page.report, texts))??;
        }
        let has_next_page = page.cursor.is_some();
        let warnings = [self.ask.option_warnings(), texts.warnings.clone()].concat();
        Ok(Some(self.paged.respond(&Answered::plain(page, warnings), has_next_page)))
    }

    fn end(&self, snapshot: Snapshot) {
        self.paged.end(snapshot);
    }
}
