//! Which words are typical of texts beside others.

use super::access::Access;
use super::error::{ApiError, ApiResult};
use super::hiding::Hiding;
use super::jobs::check_top;
use super::keep_alive;
use super::query::{self, Query};
use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use measures::{ComparisonReport, ExplainedWord};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use words::Mode;

#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Parameters {
    /// Names or ids of texts, with commas between them, or the id of a finished job
    a: String,
    /// The same for what they are compared with; by default all other texts
    #[serde(default)]
    b: String,
    /// What a word is. A job that is named has its own
    #[param(inline)]
    #[serde(default)]
    mode: Mode,
    /// Leave out words that come less often than this in both
    #[param(default = 2)]
    #[serde(default = "min_default")]
    min: u64,
    /// Words of each side
    #[param(maximum = 100_000, default = 50)]
    #[serde(default = "top_default")]
    top: u32,
    /// Show only how the figures of this word are computed
    explain: Option<String>,
}

impl query::Parameters for Parameters {
    const NAMES: &'static [&'static str] = &["a", "b", "mode", "min", "top", "explain"];
}

fn min_default() -> u64 {
    2
}

fn top_default() -> u32 {
    50
}

/// What is typical of both sides, or one word with its formulas.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
pub enum Compared {
    Words(ComparisonReport),
    Word(ExplainedWord),
}

/// Find the words that are typical of texts beside others
///
/// Two finished counts are compared at once. Texts that nobody has counted together are counted first.
#[utoipa::path(
    get, path = "/compare", tag = "counts", operation_id = "compare",
    params(Hiding, Parameters),
    responses(
        (status = 200, body = Compared),
        (status = 409, description = "`conflict`: a job still runs, or nobody has counted these texts, and the link is view-only"),
    ),
)]
pub async fn compare(access: Access, Query((hiding, parameters)): Query<(Hiding, Parameters)>) -> Response {
    let compare = |reading| async move {
        // There is no body.
        drop(reading);
        compared(&access, &hiding, &parameters).await.map(|compared| Json(compared).into_response())
    };
    keep_alive::answer(StatusCode::OK, compare).await
}

async fn compared(access: &Access, hiding: &Hiding, parameters: &Parameters) -> ApiResult<Compared> {
    let Parameters { a, b, mode, min, top, explain } = parameters;
    check_top(*top)?;
    // What is wrong is said before anything is counted.
    hiding.read(*mode)?;
    let node = &access.node;
    let pair = node.pair(a, b, *mode, access.may_count()).await?;
    pair.jobs.iter().try_for_each(|job| access.check_table(job))?;
    match explain {
        Some(word) => node.explain(&pair, word).await.map(Compared::Word).map_err(ApiError::from),
        None => {
            let hidden = hiding.read(pair.mode())?;
            Ok(Compared::Words(node.compare(&pair, *min, *top as usize, &hidden).await?))
        }
    }
}
