//! The route that compares two counts.

use super::access::Access;
use super::asked::{Asked, parameters, respond};
use super::error::{ApiError, ApiResult};
use super::inquiry::{self, Inquiry};
use super::jobs::check_top;
use super::query::Query;
use crate::budget::Queue;
use crate::service::{Admitted, Blocking, ServiceResult, Snapshot};
use axum::Json;
use axum::response::{IntoResponse as _, Response};
use questions::Ask;
use questions::keywords::{Compare, Compared};
use serde::Deserialize;
use stored::sides::{Other, Side};
use stored::{Source as _, StoredList, Wanted};
use utoipa::IntoParams;
use utoipa::openapi::path::{Parameter, ParameterIn};

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Sides {
    /// The target corpus: ids, names or conditions, separated by commas, or the id of a finished job, whose word rules then apply
    a: String,
    /// The reference corpus, in the same form. By default the other texts that have the fields by which `a` is selected, or those
    /// without a hit of `mentioning` if `a` is all texts
    #[serde(default)]
    b: String,
    /// Number of words for each side
    #[param(maximum = 100_000, default = top)]
    #[serde(default = "top")]
    top: u32,
    /// Instead of `b`: the id or name of a stored text with a word and its frequency in each row
    reference_list: Option<String>,
}

fn top() -> u32 {
    50
}

struct AllParameters;

impl IntoParams for AllParameters {
    fn into_params(_: impl Fn() -> Option<ParameterIn>) -> Vec<Parameter> {
        let own = [Compare::into_params(|| None), Sides::into_params(|| None)].concat();
        parameters::<Compare>(&["stop_words", "without", "a", "b", "mode", "top", "keep_negations"], own)
    }
}

/// Find words that are unusually frequent in some texts compared with others (keyness)
///
/// Texts that have not been counted together are counted first. The answer may also have `forms`, `warnings` and `work`, as for `words`.
#[utoipa::path(
    get, path = "/compare", tag = "counts", operation_id = "compare",
    params(AllParameters),
    responses(
        (status = 200, body = Compared),
        (status = 409, description = "`conflict`: a job is still running, or a count is needed and the link is view-only; `job_cancelled`"),
        (status = 422, description = "`job_failed`"),
    ),
)]
pub async fn compare(access: Access, Asked(ask): Asked<Compare>, Query(sides): Query<Sides>) -> Response {
    respond(answer(access, ask, sides)).await
}

async fn answer(access: Access, mut ask: Ask<Compare>, sides: Sides) -> ApiResult<Response> {
    ask.limit = Some(sides.top.into());
    ask.view_only = !access.may_read();
    let mode = access.node.word_rules(ask.common.mode).await?;
    ask.common.mode = Some(mode);
    let analysis = &ask.analysed.analysis;

    // Report mistakes before anything is counted.
    check_top(sides.top)?;
    access.check_analysis(sides.reference_list.is_some() || analysis.reveals_order())?;
    access.check_mentioning(ask.common.mentioning.as_deref())?;
    access.check_passages(mode.needs_spaces())?;
    ask.common.check_selection(mode)?;
    analysis.check(mode)?;
    if let Some(which) = &analysis.lemmas {
        access.node.word_list(which).await?;
    }
    let list = match &sides.reference_list {
        None => None,
        Some(which) if sides.b.is_empty() => Some(access.node.word_list(which).await?),
        Some(_) => {
            return Err(
                ApiError::bad_request("there are two references").hint("leave out b or reference_list")
            );
        }
    };

    let wanted = Wanted { which: sides.a, ..Wanted::new(&ask.common, analysis.length()) };
    let comparing = Comparing { ask, wanted, other: sides.b, list };
    let admitted = Admitted::wait(access.node.clone(), Queue::Questions).await;
    inquiry::answer(access, Box::new(comparing), admitted).await
}

struct Comparing {
    ask: Ask<Compare>,
    wanted: Wanted,
    other: String,
    list: Option<StoredList>,
}

impl Inquiry for Comparing {
    type Texts = Side;

    fn select(&self, cluster: &Blocking) -> ServiceResult<Snapshot<Side>> {
        let other = Other::new(&self.other, self.list.is_some());
        cluster
            .snapshot(|catalogue, find_job| catalogue.sides(&self.wanted, other, find_job, cluster.budget()))
    }

    fn respond(&mut self, cluster: &Blocking, sides: &mut [Side]) -> ServiceResult<Option<Response>> {
        cluster.load_lemmas(&mut self.ask)?;
        let list = match &self.list {
            Some(list) => Some((list.name().to_owned(), cluster.read_list(list)?)),
            None => None,
        };
        Ok(stored::compare(cluster, sides, &self.ask, list)?.map(|answer| Json(answer).into_response()))
    }
}
