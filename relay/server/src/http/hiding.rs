//! Words that tables leave out.

use super::access::Access;
use super::error::{ApiError, ApiResult};
use super::query::{self, NoParameters};
use crate::api::{StopWordList, StopWordLists};
use crate::service::{Hidden, stop_lists};
use axum::Json;
use serde::Deserialize;
use utoipa::IntoParams;
use words::Mode;

/// What is hidden still counts: no figure changes.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Hiding {
    /// Hide the stop words of these languages, with commas between them. `GET stop-words` lists them
    #[param(example = "english")]
    #[serde(default)]
    stop_words: String,
    /// Hide these words. Commas part them, or line ends if there are any. A phrase is hidden if it begins or ends with one
    #[param(example = "ship,boat")]
    #[serde(default)]
    without: String,
}

impl query::Parameters for Hiding {
    const NAMES: &'static [&'static str] = &["stop_words", "without"];
}

impl Hiding {
    pub fn read(&self, mode: Mode) -> ApiResult<Hidden> {
        let mut hidden = Hidden::default();
        for language in self.stop_words.split(',').filter(|language| !language.trim().is_empty()) {
            if !hidden.add_language(mode, language) {
                return Err(ApiError::bad_request(format!("there is no list of stop words for \"{language}\""))
                    .hint("GET stop-words names the languages that there are lists for; `without` takes your own words"));
            }
        }
        let end = if self.without.contains('\n') { '\n' } else { ',' };
        self.without.split(end).for_each(|word| hidden.add(mode, word.as_bytes()));
        Ok(hidden)
    }
}

/// List the languages that there are stop words for
#[utoipa::path(
    get, path = "/stop-words", tag = "questions", operation_id = "list_stop_words",
    responses((status = 200, body = StopWordLists)),
)]
pub async fn stop_words(_: Access, _: NoParameters) -> Json<StopWordLists> {
    let list = |(name, words): (&str, usize)| StopWordList { name: name.to_owned(), words: words as u64 };
    Json(StopWordLists { languages: stop_lists().map(list).collect() })
}
