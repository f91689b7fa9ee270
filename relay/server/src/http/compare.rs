//! The route that compares two counts.

use super::access::Access;
use super::asked::{Asked, parameters, respond};
use super::error::{ApiError, ApiResult};
use super::jobs::check_top;
use super::query::Query;
use crate::budget::Queue;
use crate::service::{Attempts, Blocking, Pair, Selected, StoredCorpus, StoredCount};
use api::code;
use axum::response::Response;
use questions::keywords::{Compare, Compared, Reference};
use questions::{Answered, Ask, in_memory};
use serde::Deserialize;
use stored::StoredList;
use stored::sides::{Counted, Side};
use utoipa::IntoParams;
use utoipa::openapi::path::{Parameter, ParameterIn};
use words::{Mode, Table};

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Sides {
    /// The target corpus: ids, names or conditions, separated by commas, or the id of a finished job, whose word rules then apply
    a: String,
    /// The reference corpus, in the same form. By default the other texts that have the fields by which `a` is selected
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
/// Texts that have not been counted together are counted first. The answer may also have `forms` and `warnings`, as for `words`.
#[utoipa::path(
    get, path = "/compare", tag = "counts", operation_id = "compare",
    params(AllParameters),
    responses(
        (status = 200, body = Compared),
        (status = 409, description = "`conflict`: a job is still running, or a count is needed and the link is view-only"),
    ),
)]
pub async fn compare(access: Access, Asked(ask): Asked<Compare>, Query(sides): Query<Sides>) -> Response {
    let work = async move {
        let mut attempts = Attempts::begin(&access.node).await?;
        loop {
            match answer(&access, ask.clone(), &sides).await {
                Err(error) if error.code() == code::NOT_FOUND && attempts.is_worth_another().await => {}
                outcome => return outcome,
            }
        }
    };
    respond(work).await
}

async fn answer(access: &Access, mut ask: Ask<Compare>, sides: &Sides) -> ApiResult<Answered<Compared>> {
    ask.limit = Some(sides.top.into());
    ask.view_only = !access.may_read();
    let mode = access.node.word_rules(ask.common.mode).await?;
    ask.common.mode = Some(mode);
    let analysis = &ask.analysed.analysis;

    // Report mistakes before anything is counted.
    check_top(sides.top)?;
    access.check_analysis(sides.reference_list.is_some() || analysis.reveals_order())?;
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

    // With a list, only one side needs a count.
    let b = if list.is_some() { &sides.a } else { &sides.b };
    let may_count = access.may_count(mode).await;
    let (pair, warnings) = access.node.pair([&sides.a, b], mode, may_count).await?;
    let mut answer = compare_pair(access, ask, pair, list).await?;
    answer.warn(warnings);
    Ok(answer)
}

async fn compare_pair(
    access: &Access,
    mut ask: Ask<Compare>,
    pair: Pair,
    list: Option<StoredList>,
) -> ApiResult<Answered<Compared>> {
    let [(name, target), (other_name, other)] = match pair {
        Pair::Jobs(jobs) => jobs,
        Pair::Uncounted(sides, mode) => {
            access.check_passages(mode.needs_spaces())?;
            let compare = move |cluster: Blocking| compare_with_rows(&cluster, ask, sides, mode, list);
            return Blocking::run(access.node.clone(), Queue::Questions, compare).await;
        }
    };
    if list.is_some() && target.kind.sequence().is_some() {
        let message = "a reference list has single words, and this count has phrases";
        return Err(ApiError::bad_request(message).hint("compare two counts"));
    }
    access.check_table(&target)?;
    access.check_table(&other)?;

    let compare = move |cluster: Blocking| {
        cluster.load_lemmas(&mut ask)?;
        let reference = match list {
            Some(list) => (list.name().to_owned(), Reference::List(cluster.read_list(&list)?)),
            None => (other_name, Reference::Count(StoredCount::new(&cluster, other)?)),
        };
        Ok(ask.compare((name, StoredCount::new(&cluster, target)?), reference, Some(cluster.budget()))?)
    };
    Blocking::run(access.node.clone(), Queue::Questions, compare).await
}

fn compare_with_rows(
    cluster: &Blocking,
    mut ask: Ask<Compare>,
    [target, other]: [Side; 2],
    mode: Mode,
    list: Option<StoredList>,
) -> ApiResult<Answered<Compared>> {
    let count = |side: Counted| -> ApiResult<Table> {
        let texts = match side {
            Counted::Job(job) => return Ok(in_memory(&StoredCount::new(cluster, job)?, cluster.budget())?),
            Counted::Texts(texts) => Selected::of(texts, mode),
            Counted::Rows(texts) => Selected { mode, ..*texts },
        };
        Ok(StoredCorpus::new(cluster.clone(), texts).answer(StoredCorpus::count)?)
    };

    cluster.load_lemmas(&mut ask)?;
    let reference = match list {
        Some(list) => (list.name().to_owned(), Reference::List(cluster.read_list(&list)?)),
        None => (other.name, Reference::Count(count(other.counted)?)),
    };
    Ok(ask.compare((target.name, count(target.counted)?), reference, Some(cluster.budget()))?)
}
