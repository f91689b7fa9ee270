//! Routes for the word rules of a room, which each count and question uses unless it names others.

use super::access::Access;
use super::body::{Buffered, json};
use super::error::ApiResult;
use super::query::NoParameters;
use api::WordRules;
use axum::Json;
use axum::body::Bytes;
use catalogue::{Edit, Rights};

/// Show the word rules of the room
#[utoipa::path(
    get, path = "/word-rules", tag = "counts", operation_id = "show_word_rules",
    responses((status = 200, body = WordRules)),
)]
pub async fn show(access: Access, _: NoParameters) -> ApiResult<Json<WordRules>> {
    Ok(Json(WordRules { mode: access.node.word_rules(None).await? }))
}

/// Set the word rules of the room
///
/// Each count and question without `mode` then uses them. Finished counts keep their own.
#[utoipa::path(
    put, path = "/word-rules", tag = "counts", operation_id = "set_word_rules",
    request_body(content = WordRules, example = json!({"mode": "words"})),
    responses((status = 200, body = WordRules)),
)]
pub async fn set(
    access: Access,
    _: NoParameters,
    Buffered(body): Buffered<Bytes>,
) -> ApiResult<Json<WordRules>> {
    let rules: WordRules = json(body, r#"send {"mode":"words,elision"}"#)?;
    access.node.edit(Edit::SetWordRules(rules.mode), Rights::All).await?;
    Ok(Json(rules))
}
