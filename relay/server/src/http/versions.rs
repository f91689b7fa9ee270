//! The route that replaces and restores versions of texts.

use super::access::Access;
use super::body::Buffered;
use super::error::ApiResult;
use super::query::NoParameters;
use api::{CurrentVersions, OtherVersions};
use axum::Json;
use node::api::ErrorCode;
use stored::chosen::refusal;

/// Make texts the current versions of their sources
///
/// A new text takes the place and the fields of the others that have its name, table and author. An earlier version is restored.
#[utoipa::path(
    patch, path = "/versions", tag = "texts", operation_id = "make_current",
    request_body = CurrentVersions,
    responses((status = 200, body = OtherVersions)),
)]
pub async fn make_current(
    access: Access,
    _: NoParameters,
    Buffered(body): Buffered<Json<CurrentVersions>>,
) -> ApiResult<Json<OtherVersions>> {
    let hint = r#"send {"documents":["ID"]} with Content-Type: application/json"#;
    let Json(CurrentVersions { documents }) = body.map_err(|error| error.hint(hint))?;

    // Nothing is changed unless all of them can be.
    let listed = access.node.catalogue().await?;
    for id in &documents {
        let text = listed
            .any_text(*id)
            .ok_or_else(|| refusal(ErrorCode::NotFound, format!("there is no text with the id {id}")))?;
        access.check_own(text.by.as_ref())?;
    }
    Ok(Json(access.node.make_current(documents.into_iter().collect(), access.rights()).await?))
}
