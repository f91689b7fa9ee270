//! The route that deletes a selection of texts.

use super::access::Access;
use super::body::Buffered;
use super::error::ApiResult;
use super::query::NoParameters;
use api::{Deleted, Deletion};
use axum::Json;
use node::state_machine::Document;

/// Delete the selected texts
///
/// Their earlier versions go too, also from the trash. `=` matches a value as it is written. If a selection is blank, lacks a value, or has
/// a name that several sources share, nothing is deleted.
#[utoipa::path(
    post, path = "/deletions", tag = "texts", operation_id = "delete_documents",
    request_body = Deletion,
    responses(
        (status = 200, body = Deleted),
    ),
)]
pub async fn delete(
    access: Access,
    _: NoParameters,
    Buffered(body): Buffered<Json<Deletion>>,
) -> ApiResult<Json<Deleted>> {
    let hint = r#"send {"documents":["year<1815"]} with Content-Type: application/json"#;
    let Json(Deletion { documents, keep_results }) = body.map_err(|error| error.hint(hint))?;
    let may_delete = |text: &Document| access.check_own(text.by.as_ref());
    Ok(Json(access.node.delete_selected(&documents, keep_results, may_delete).await?))
}
