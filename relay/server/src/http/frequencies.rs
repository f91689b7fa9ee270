//! The word list of chosen texts.

use super::access::Access;
use super::error::{ApiError, ApiResult};
use super::hiding::Hiding;
use super::query::{self, Query};
use super::search::{About, answer, check_limit};
use crate::api::FrequencyList;
use crate::service::{Found, Frequencies, Order, Place, Selection, result_of};
use axum::Json;
use axum::response::{IntoResponse as _, Response};
use base::ids::JobId;
use base::limits;
use serde::Deserialize;
use std::sync::Arc;
use utoipa::IntoParams;
use words::prefix_as_counted;

#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Parameters {
    /// Only words that begin so, in any case
    #[serde(default)]
    prefix: String,
    /// Only words that come so often at least
    #[serde(default)]
    min: u64,
    #[param(inline)]
    #[serde(default)]
    order: Order,
    /// Words of a page, 1 to 100,000; by default 100. Texts are looked through for each page
    #[param(minimum = 1)]
    limit: Option<u64>,
    /// Of the page before. It goes on with the same count, whatever `documents` and `mode` say now
    #[param(pattern = "^[a-z2-7]{16}-[0-9]+-[0-9]+$")]
    cursor: Option<String>,
}

impl query::Parameters for Parameters {
    const NAMES: &'static [&'static str] = &["prefix", "min", "order", "limit", "cursor"];
}

/// List the words of texts: how often each comes, in how many of them, and how evenly
///
/// Texts that nobody has counted together are counted first.
#[utoipa::path(
    get, path = "/words", tag = "questions", operation_id = "list_words",
    params(About, Hiding, Parameters),
    responses(
        (status = 200, body = FrequencyList),
        (status = 409, description = "`conflict`: the count was cancelled, or nobody has counted these texts, and the link is view-only"),
    ),
)]
pub async fn words(
    access: Access,
    Query((about, hiding, parameters)): Query<(About, Hiding, Parameters)>,
) -> ApiResult<Response> {
    let About { documents, mode } = about;
    let Parameters { prefix, min, order, limit, cursor } = parameters;
    let limit = limit.unwrap_or(limits::WORDS_PAGE_DEFAULT);
    check_limit(limit, limits::REPORT_TOP_MAX.into())?;
    hiding.read(mode)?;
    let (job, after) = cursor.as_deref().map(place).transpose()?.unzip();
    let texts = if job.is_none() { access.node.choose_texts(&documents).await? } else { Vec::new() };
    if job.is_none() && texts.is_empty() {
        return Ok(Json(FrequencyList::new(Frequencies::new(mode, 0, Vec::new()), None)).into_response());
    }
    Ok(answer(async move {
        let node = &access.node;
        let job = match job {
            Some(job) => Arc::new(node.job(job).await?),
            None => node.count_together(&texts, mode, access.may_count()).await?,
        };
        access.check_table(&job)?;
        // A cluster that does not know the mode yet counts in another.
        let (result, mode) = (result_of(&job)?, job.options.mode);
        let prefix = prefix_as_counted(mode, &prefix);
        let selection = Selection { prefix, min, order, after, only: None, hidden: hiding.read(mode)? };
        let (found, last) = node.find_page(result, &selection, limit).await?;
        let cursor = last.map(|last| format!("{}-{last}", job.id));
        let shown = found.into_iter().map(|Found { word, place }| (word, place.count)).collect();
        let words = node.look_up(&job, Frequencies::new(mode, result.summary.totals.total, shown)).await?;
        Ok(Json(FrequencyList::new(words, cursor)).into_response())
    })
    .await)
}

fn place(cursor: &str) -> ApiResult<(JobId, Place)> {
    let parts = cursor.split_once('-').and_then(|(job, place)| Some((job.parse().ok()?, place)));
    let (job, place) = parts.ok_or_else(|| {
        ApiError::bad_request("the cursor is none that was given out")
            .hint("use the cursor of the page before")
    })?;
    Ok((job, place.parse()?))
}
