//! Resumable uploads: a file is sent in several requests, to fit the limits of proxies and to survive server restarts.

mod open;
mod spool;
mod upload;

#[cfg(test)]
pub use super::body::FILE_BYTES_MAX as BYTES_MAX;
pub use open::OpenUploads;

use super::access::{Access, Id};
use super::body::{check_announced, text};
use super::description::Binary;
use super::documents::{self, AddParameters};
use super::error::ApiResult;
use super::idempotency::IdempotencyKey;
use super::query::{NoParameters, Query};
use super::{Shared, keep_alive};
use crate::api::{AddedFile, Received};
use axum::Json;
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use tokio::sync::oneshot;
use upload::{File, Part};

const NAME: &str = "A name that the client chooses for the upload, ideally a random UUID";

/// Upload a file in parts
///
/// Choose a name for the upload, ideally a random UUID, and send the parts in order, each with a `Content-Range`. It is
/// safe to resend a part. The first part's parameters apply, and the last part gets the response of `POST documents`.
/// An upload survives server restarts, and expires after ten minutes without a new part.
#[utoipa::path(
    put, path = "/uploads/{upload}", tag = "texts", operation_id = "upload_part",
    params(
        ("upload" = String, Path, description = NAME, max_length = 255, pattern = r#"^[!#-\[\]-~]+$"#),
        ("Content-Range" = Option<String>, Header, pattern = r"^bytes ([0-9]{1,18}-[0-9]{1,18}|\*)/([0-9]{1,18}|\*)$",
         example = "bytes 0-49999999/120000000",
         description = "`*` stands for a length that is not known yet. Without it, the body is the whole file"),
        AddParameters,
    ),
    request_body(
        content = inline(Binary), content_type = "application/octet-stream",
        description = "These bytes of the file", example = json!("one two two"),
    ),
    responses(
        (status = 201, body = AddedFile, headers(("Location", description = "The document's URL"))),
        (status = 202, body = Received, description = "More parts are expected. Through a proxy, also sent while the file is being stored, followed by the body of `POST documents`"),
        (status = 404, description = "`not_found`: the upload is unknown or has expired; start over"),
        (status = 408, description = "`timeout`: the text stopped arriving"),
        (status = 409, description = "`conflict`: bytes are missing before this part, or the part is being sent again"),
        (status = 413, description = "`too_large`, or `unreadable_file`"),
        (status = 415, description = "`unreadable_file`: the hint says what to do"),
        (status = 422, description = "`key_reused`: another file was sent under this name"),
        (status = 507, description = "`storage_full`"),
    ),
)]
pub async fn put(
    access: Access,
    State(state): State<Shared>,
    Id(name): Id<String>,
    Query(parameters): Query<AddParameters>,
    part: Part,
    headers: HeaderMap,
    body: Body,
) -> ApiResult<Response> {
    check_announced(&headers, None)?;
    let (node, key) = (access.uploader(), IdempotencyKey::new("the name of an upload", &name)?);
    let uploads = state.uploads.of(access.room.clone());
    // The task that stores an open upload has its permit already.
    let permit = if part.first > 0 && uploads.is_open(&name) { None } else { access.admit_upload().await? };
    let rights = access.rights();
    let store = move |parameters: AddParameters, file: File| async move {
        let _permit = permit;
        documents::store(&node, parameters.check(rights)?, &key, "uploads", file.into_stream()).await
    };
    let upload = if part.first == 0 {
        parameters.clone().check(rights)?;
        uploads.begin(&name, parameters, store)?
    } else {
        uploads.resume(&name, store).await?
    };
    let (reading, _nobody_waits) = oneshot::channel();
    let received = upload.take(&part, text(body, reading)).await?;
    if !part.is_last() {
        return Ok((StatusCode::ACCEPTED, Json(Received { received })).into_response());
    }
    let is_proxied = access.is_proxied;
    let outcome =
        |_read| async move { upload.outcome().await.map(|added| documents::created(&access, added)) };
    Ok(keep_alive::answer_change(is_proxied, outcome).await)
}

/// Show the progress of an upload
#[utoipa::path(
    get, path = "/uploads/{upload}", tag = "texts", operation_id = "show_upload",
    params(("upload" = String, Path, description = NAME, max_length = 255, pattern = r#"^[!#-\[\]-~]+$"#)),
    responses((status = 200, body = Received)),
)]
pub async fn show(
    access: Access,
    State(state): State<Shared>,
    Id(name): Id<String>,
    _: NoParameters,
) -> ApiResult<Json<Received>> {
    Ok(Json(Received { received: state.uploads.of(access.room).received(&name).await? }))
}
