//! Routes of the key-value store. Versions are entity tags, so conditional requests provide compare-and-set.

mod conditions;
mod frames;
pub mod watch;

use super::Shared;
use super::access::{Access, Id};
use super::body::Buffered;
use super::description::Binary;
use super::error::{ApiError, ApiResult};
use super::event_schemas::KeyEvent;
use super::query::{NoParameters, Query};
use crate::api::view;
use crate::api::{KeyChanged, KeyList, Ttl, url_part};
use crate::service::{KeyConflict, KeyPage, KeyPut};
use api::code;
use axum::Json;
use axum::body::{Body, Bytes};
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use base::limits;
use conditions::{Read, tag};
use node::api::{Consistency, KeyQuery};
use node::state_machine::{Key, Version};
use serde::Deserialize;
use utoipa::IntoParams;

/// Seconds until the key expires.
pub const TTL_HEADER: HeaderName = HeaderName::from_static("wordraft-ttl");

/// Who set the value, percent-encoded.
pub const CHANGED_BY_HEADER: HeaderName = HeaderName::from_static("wordraft-changed-by");

const KEY: &str = "UTF-8, up to 512 bytes, percent-encoded; slashes too";
const IF_MATCH: &str = "A version, such as `\"17\"`: only if the key has it. `*`: only if the key exists";
const LAST_EVENT: &str = "The id of the last event received, to resume a watch";
const NO_SUCH_VERSION: &str = "`conflict`: the version to resume from does not exist";
const CONDITION: &str = "`conflict`: the condition does not hold";

/// A key from the rest of the path: percent-encoded UTF-8, which may contain slashes.
pub struct KeyInPath(Key);

impl FromRequestParts<Shared> for KeyInPath {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &Shared) -> ApiResult<KeyInPath> {
        let Id(text) = Id::<String>::from_request_parts(parts, state).await?;
        text.parse().map(KeyInPath).map_err(|error| {
            ApiError::bad_request(format!("{error}")).hint("choose a key of 1 to 512 bytes of UTF-8")
        })
    }
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct ReadParameters {
    /// `linearizable` sees every acknowledged change. `stale` reads this node's own copy, even without a quorum
    #[param(inline)]
    #[serde(default)]
    consistency: Consistency,
}

/// Read a key
#[utoipa::path(
    get, path = "/kv/{*key}", tag = "keys", operation_id = "read_key",
    params(
        ("key" = Key, Path, description = KEY),
        ReadParameters,
        (
            "If-Match" = Option<String>, Header, nullable = false, pattern = r#"^(\*|(W/)?"[^"]*"(, *(W/)?"[^"]*")*)$"#,
            description = "Only if the key has one of these versions, such as `\"17\"`",
        ),
        (
            "If-None-Match" = Option<String>, Header, nullable = false, pattern = r#"^(\*|(W/)?"[^"]*"(, *(W/)?"[^"]*")*)$"#,
            description = "Only if the key has none of these versions",
        ),
    ),
    responses(
        (
            status = 200, body = inline(Binary), content_type = "application/octet-stream", description = "The value",
            headers(
                ("ETag", description = "The key's version"),
                ("wordraft-ttl" = u64, description = "Seconds until the key expires, if it has a time to live"),
                ("wordraft-changed-by", description = "Who set the value, percent-encoded"),
            ),
        ),
        (
            status = 304, description = "The key still has the version in `If-None-Match`",
            headers(("ETag", description = "The key's version")),
        ),
        (status = 412, description = CONDITION, headers(("ETag", description = "The key's version"))),
    ),
)]
pub async fn get(
    access: Access,
    KeyInPath(key): KeyInPath,
    Query(ReadParameters { consistency }): Query<ReadParameters>,
    headers: HeaderMap,
) -> ApiResult<Response> {
    let view = access.node.key(key, consistency).await?;
    let mut found = HeaderMap::new();
    found.insert(header::ETAG, tag(view.version));
    if let Some(ttl) = view.ttl {
        found.insert(TTL_HEADER, HeaderValue::from(Ttl(ttl).seconds()));
    }
    let changed_by = view.by.and_then(|by| HeaderValue::from_str(&url_part(&by)).ok());
    found.extend(changed_by.map(|by| (CHANGED_BY_HEADER, by)));
    match conditions::of_read(&headers, view.version)? {
        Read::Whole => {}
        Read::NotModified => return Ok((StatusCode::NOT_MODIFIED, found).into_response()),
        Read::Failed => return Err(precondition_failed(KeyConflict { current: Some(view.version) })),
    }
    found.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/octet-stream"));
    Ok((found, Body::from(view.value.unwrap_or_default())).into_response())
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct PutParameters {
    /// Time to live: seconds, or a number with `ms`, `s`, `m`, `h` or `d`. By default the key never expires
    #[param(value_type = Option<String>, pattern = "^0*[1-9][0-9]{0,8}(ms|s|m|h|d)?$")]
    ttl: Option<Ttl>,
}

/// Set a key
#[utoipa::path(
    put, path = "/kv/{*key}", tag = "keys", operation_id = "put_key",
    params(
        ("key" = Key, Path, description = KEY),
        PutParameters,
        (
            "If-Match" = Option<String>, Header, nullable = false, pattern = r#"^(\*|"[^"]*")$"#,
            description = IF_MATCH,
        ),
        (
            "If-None-Match" = Option<String>, Header, nullable = false, pattern = r"^\*$",
            description = "`*`: only if the key does not exist",
        ),
    ),
    request_body(
        content = inline(Binary), content_type = "application/octet-stream",
        description = "The value", example = json!("one two two"),
    ),
    responses(
        (
            status = 200, body = KeyChanged, description = "The key was updated",
            headers(("ETag", description = "The key's version")),
        ),
        (
            status = 201, body = KeyChanged, description = "The key was created",
            headers(("ETag", description = "The key's version")),
        ),
        (status = 409, description = "`conflict`: the limit on keys is reached"),
        (status = 412, description = CONDITION, headers(("ETag", description = "The key's version"))),
        (status = 413, description = "`too_large`: the value"),
    ),
)]
pub async fn put(
    access: Access,
    KeyInPath(key): KeyInPath,
    Query(PutParameters { ttl }): Query<PutParameters>,
    headers: HeaderMap,
    Buffered(body): Buffered<Bytes>,
) -> ApiResult<Response> {
    let condition = conditions::of_change(&headers)?;
    let hint = || format!("a value has at most {} bytes", limits::VALUE_BYTES_MAX);
    let value = body.map_err(|error| error.hint(hint()))?;
    let put = access.node.put_key(key.clone(), condition, value, ttl.map(|Ttl(ttl)| ttl)).await?;
    let KeyPut { version, created } = put.map_err(precondition_failed)?;
    let status = if created { StatusCode::CREATED } else { StatusCode::OK };
    Ok((status, [(header::ETAG, tag(version))], Json(KeyChanged { key, version })).into_response())
}

/// Delete a key
#[utoipa::path(
    delete, path = "/kv/{*key}", tag = "keys", operation_id = "delete_key",
    params(
        ("key" = Key, Path, description = KEY),
        (
            "If-Match" = Option<String>, Header, nullable = false, pattern = r#"^(\*|"[^"]*")$"#,
            description = IF_MATCH,
        ),
    ),
    responses(
        (status = 204, description = "Deleted"),
        (status = 412, description = CONDITION, headers(("ETag", description = "The key's version"))),
    ),
)]
pub async fn remove(
    access: Access,
    KeyInPath(key): KeyInPath,
    _: NoParameters,
    headers: HeaderMap,
) -> ApiResult<StatusCode> {
    let deleted = access.node.delete_key(key, conditions::of_change(&headers)?).await?;
    deleted.map_err(precondition_failed)?;
    Ok(StatusCode::NO_CONTENT)
}

/// The `ETag` has the current version, for the client's next attempt.
fn precondition_failed(KeyConflict { current }: KeyConflict) -> ApiError {
    let message = match current {
        Some(version) => format!("the key has version {version}: the condition does not hold"),
        None => "there is no such key: the condition does not hold".to_owned(),
    };
    let error = ApiError::new(StatusCode::PRECONDITION_FAILED, code::CONFLICT, message)
        .hint("read the key again, and change what it holds now");
    match current {
        Some(version) => error.header(header::ETAG, tag(version)),
        None => error,
    }
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct ListParameters {
    /// Only keys with this prefix
    #[serde(default)]
    prefix: String,
    /// Keys per page; 100 by default
    #[param(minimum = 1, maximum = 1000)]
    limit: Option<u32>,
    /// The `cursor` of the previous page
    cursor: Option<Key>,
    /// Include the values
    #[serde(default)]
    values: bool,
    /// `linearizable` sees every acknowledged change. `stale` reads this node's own copy, even without a quorum
    #[param(inline)]
    consistency: Option<Consistency>,
    /// Respond as `GET keys/events` does, instead of listing the keys. The stream stays open without a leader, unless
    /// `consistency=linearizable` is given
    #[serde(default)]
    watch: bool,
    /// With `watch`: report changes after this version. `Last-Event-ID` takes precedence
    after: Option<Version>,
}

/// List keys
///
/// With `watch=true`, this route streams events instead. Generated clients should use `GET keys/events` or
/// `GET keys/changes` for that.
#[utoipa::path(
    get, path = "/kv", tag = "keys", operation_id = "list_keys",
    params(
        ListParameters,
        (
            "Last-Event-ID" = Option<String>, Header, nullable = false,
            description = LAST_EVENT,
        ),
    ),
    responses(
        (status = 200, content((KeyList = "application/json"), (KeyEvent = "text/event-stream"))),
        (status = 409, description = NO_SUCH_VERSION),
    ),
)]
pub async fn list(
    access: Access,
    Query(parameters): Query<ListParameters>,
    headers: HeaderMap,
) -> ApiResult<Response> {
    let ListParameters { prefix, limit, cursor, values, consistency, watch, after } = parameters;
    let limit = limit.unwrap_or(limits::KEYS_PAGE_DEFAULT);
    if limit == 0 || limit as usize > limits::KEYS_PAGE_MAX {
        let message = format!("a page has 1 to {} keys", limits::KEYS_PAGE_MAX);
        return Err(ApiError::bad_request(message).hint("use the cursor to get the next page"));
    }
    check_prefix(&prefix)?;
    // Only a watch that names its consistency ends without a leader. A client with one relay has no other to move to.
    let (needs_leader, consistency) = (consistency.is_some(), consistency.unwrap_or_default());
    if watch {
        let after = last_event(&headers)?.or(after);
        let route = watch::Route::List { needs_leader };
        return watch::stream(access.node, prefix, values, consistency, after, route).await;
    }
    let query = KeyQuery { prefix, after: cursor, limit, values };
    let KeyPage { keys, next, version } = access.node.keys(query, consistency).await?;
    let keys = keys.into_iter().map(view::key_row).collect();
    Ok(Json(KeyList { keys, cursor: next, version }).into_response())
}

fn check_prefix(prefix: &str) -> ApiResult<()> {
    if prefix.len() > limits::KEY_BYTES_MAX {
        let message = format!("no key has this prefix: keys have at most {} bytes", limits::KEY_BYTES_MAX);
        return Err(ApiError::bad_request(message).hint("choose a shorter prefix"));
    }
    Ok(())
}

fn last_event(headers: &HeaderMap) -> ApiResult<Option<Version>> {
    let Some(id) = headers.get("last-event-id") else { return Ok(None) };
    let version = id.to_str().ok().and_then(|id| id.parse().ok());
    version.map(Some).ok_or_else(|| {
        ApiError::bad_request("this Last-Event-ID is not the id of a key event")
            .hint("leave it out, and list the keys")
    })
}
