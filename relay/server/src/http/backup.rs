//! The whole cluster as one file.

use super::access::Access;
use super::description::Binary;
use super::error::ApiResult;
use super::query::{self, Query};
use crate::backup::{Backup, collect};
use axum::body::Body;
use axum::http::{HeaderMap, HeaderName, HeaderValue, header};
use axum::response::{IntoResponse as _, Response};
use futures_util::StreamExt as _;
use serde::Deserialize;
use std::convert::Infallible;
use utoipa::IntoParams;

/// The estimated size of a backup.
pub const BYTES_HEADER: HeaderName = HeaderName::from_static("wordraft-bytes");

#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Parameters {
    /// Skip data that no member has, and list it in the manifest, instead of failing
    #[param(default = false)]
    #[serde(default)]
    incomplete: bool,
}

impl query::Parameters for Parameters {
    const NAMES: &'static [&'static str] = &["incomplete"];
}

/// Download a backup of the cluster
///
/// If the backup cannot be finished, the file ends with the reason, and `wordraft restore` rejects it.
#[utoipa::path(
    get, path = "/backup", tag = "cluster", operation_id = "take_backup",
    params(Parameters),
    responses((
        status = 200, body = Binary, content_type = "application/octet-stream",
        headers(("wordraft-bytes" = u64, description = "About how many bytes are to come")),
    )),
)]
pub async fn take(access: Access, Query(parameters): Query<Parameters>) -> ApiResult<Response> {
    let Backup { bytes, pieces } = collect(access.node, parameters.incomplete).await?;
    let mut headers = HeaderMap::new();
    headers.insert(BYTES_HEADER, HeaderValue::from(bytes));
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/octet-stream"));
    headers.insert(
        header::CONTENT_DISPOSITION,
        HeaderValue::from_static("attachment; filename=\"wordraft.backup\""),
    );
    Ok((headers, Body::from_stream(pieces.map(Ok::<_, Infallible>))).into_response())
}
