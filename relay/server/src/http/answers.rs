//! The route that shows a shared answer to a link that could not ask its question.

use super::access::{Access, Id};
use super::error::{ApiError, ApiResult};
use super::query::NoParameters;
use api::SharedAnswer;
use axum::Json;
use base::ids::DocumentId;

/// Show a saved answer that was shared
///
/// It has its figures, but neither its quotations nor the list of its texts. It is shown for as long as a read-only link sees all those
/// texts.
#[utoipa::path(
    get, path = "/answers/{answer}", tag = "questions", operation_id = "show_shared_answer",
    params(("answer" = DocumentId, Path, description = "The id in the answer's link")),
    responses((status = 200, body = SharedAnswer)),
)]
pub async fn show(access: Access, Id(id): Id<DocumentId>, _: NoParameters) -> ApiResult<Json<SharedAnswer>> {
    let hidden = || {
        ApiError::not_found("this answer was deleted, or some of its texts are private or have changed")
            .hint("ask the person who shared it")
    };
    access.node.shared_answer(id).await?.map(Json).ok_or_else(hidden)
}
