//! The languages that have stop words, and which of them a text is in.

use super::access::Access;
use super::query::Query;
use crate::api::StopWordLists;
use crate::service::{stop_list, stop_lists};
use axum::Json;
use serde::Deserialize;
use utoipa::IntoParams;

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Sample {
    /// Lower-case words, separated by spaces. For a text's most frequent words, the list with most matches names its language
    #[param(example = "the of sea")]
    words: Option<String>,
}

/// List the languages that have stop words
#[utoipa::path(
    get, path = "/stop-words", tag = "questions", operation_id = "list_stop_words", params(Sample),
    responses((status = 200, body = StopWordLists)),
)]
pub async fn stop_words(_: Access, Query(sample): Query<Sample>) -> Json<StopWordLists> {
    Json(stored::stop_word_lists(sample.words.as_deref(), stop_lists(), stop_list))
}
