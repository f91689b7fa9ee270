//! How rich the words of stored texts are.

use super::access::Access;
use super::error::{ApiError, ApiResult};
use super::query::{self, Query};
use super::search::{About, answer};
use crate::api::{VarietyList, VarietyView};
use crate::service::Varieties;
use axum::Json;
use axum::response::{IntoResponse as _, Response};
use base::limits;
use measures::Window;
use serde::Deserialize;
use utoipa::IntoParams;

#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Parameters {
    /// Words of the blocks and windows by which texts of different lengths are compared
    ///
    /// With a view-only link always 1,000: from many short windows a text could be put together
    #[param(minimum = 1, maximum = 100_000, default = 1000)]
    #[serde(default = "window_default")]
    window: u64,
}

impl query::Parameters for Parameters {
    const NAMES: &'static [&'static str] = &["window"];
}

fn window_default() -> u64 {
    1000
}

/// Show how rich the words of texts are
///
/// How many differ, how many come once, and how steeply frequencies fall.
#[utoipa::path(
    get, path = "/variety", tag = "questions", operation_id = "show_variety",
    params(About, Parameters),
    responses(
        (status = 200, body = VarietyList),
        (status = 413, description = "`too_large`: too many different words; the hint says what helps"),
    ),
)]
pub async fn variety(
    access: Access,
    Query((About { documents, mode }, Parameters { window })): Query<(About, Parameters)>,
) -> ApiResult<Response> {
    access.check_passages(window != window_default())?;
    access.check_mode(mode)?;
    let max = limits::VARIETY_WINDOW_MAX;
    let window = Window::new(window).filter(|window| window.words() <= max).ok_or_else(|| {
        ApiError::bad_request(format!("window={window} is not within 1 to {max}"))
            .hint("leave it out, and it has 1,000 words")
    })?;
    let texts = access.node.choose_texts(&documents).await?;
    Ok(answer(async move {
        let Varieties { texts: found, together } = access.node.variety(&texts, mode, window).await?;
        let views = texts.into_iter().zip(found).map(|(text, (spectrum, variety))| {
            VarietyView::new(text.id.to_string(), text.name, &spectrum, &variety)
        });
        Ok(Json(VarietyList::new(mode, window, views.collect(), &together)).into_response())
    })
    .await)
}
