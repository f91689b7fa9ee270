//! Questions about words in stored texts.

use super::access::Access;
use super::error::{ApiError, ApiResult};
use super::hiding::Hiding;
use super::keep_alive;
use super::query::{self, Query};
use crate::api::{CollocateList, CollocateSort, LineList, LineView, SpreadList, SpreadView};
use crate::service::{FoundLines, Stored};
use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use base::ids::DocumentId;
use base::limits;
use data_encoding::HEXLOWER;
use node::state_machine::Document;
use search::{ConcordanceRequest, QueryError, Sort, SortKey, Span};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use utoipa::{IntoParams, ToSchema};
use words::{Mode, as_counted};

/// What every question is about.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct About {
    /// Ids or names of texts, with commas between them, or what is said about them: `author=Jane Austen & year<1815`. By default all
    #[param(pattern = r"\S")]
    #[serde(default, deserialize_with = "some")]
    pub documents: String,
    /// What a word is
    #[param(inline)]
    #[serde(default)]
    pub mode: Mode,
}

/// A program whose list is empty by mistake must not get an answer about all.
fn some<'de, D: Deserializer<'de>>(which: D) -> Result<String, D::Error> {
    let which = String::deserialize(which)?;
    match which.trim().is_empty() {
        true => Err(D::Error::custom("it names none. Without it all are meant")),
        false => Ok(which),
    }
}

impl query::Parameters for About {
    const NAMES: &'static [&'static str] = &["documents", "mode"];
}

#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct FindParameters {
    /// A word or several. `*` stands for any letters, `?` for one, and `*` alone for a word; `|` between two finds either
    #[param(max_length = 512, example = "the * sea")]
    phrase: String,
    /// Words to each side that are shown
    #[param(maximum = 50, default = 8)]
    #[serde(default = "width_default")]
    width: usize,
    #[param(inline)]
    #[serde(default)]
    sort: SortView,
    /// Hits of a page, 1 to 1,000; by default 50
    #[param(minimum = 1)]
    limit: Option<u64>,
    /// Of the page before
    #[param(pattern = "^[a-z2-7]+-[0-9]+-[lr]?[0-9a-f]*$")]
    cursor: Option<String>,
}

/// By the texts, or by the words to the left or right.
#[derive(Clone, Copy, Debug, Default, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum SortView {
    #[default]
    Text,
    Left,
    Right,
}

impl query::Parameters for FindParameters {
    const NAMES: &'static [&'static str] = &["phrase", "width", "sort", "limit", "cursor"];
}

fn width_default() -> usize {
    8
}

/// Find a word or phrase, with the text around it
#[utoipa::path(
    get, path = "/find", tag = "questions", operation_id = "find_phrase",
    params(About, FindParameters),
    responses((status = 200, body = LineList)),
)]
pub async fn find(
    access: Access,
    Query((about, parameters)): Query<(About, FindParameters)>,
) -> ApiResult<Response> {
    let About { documents, mode } = about;
    let FindParameters { phrase, width, sort, limit, cursor } = parameters;
    let query = read(mode, &phrase)?;
    check_window("width", width)?;
    let limit = limit.unwrap_or(limits::LINES_PAGE_DEFAULT);
    check_limit(limit, limits::LINES_PAGE_MAX)?;
    let (texts, said) = access.node.list_texts(&documents, Stored::Once).await?;
    let sort = match sort {
        SortView::Text => Sort::Text,
        SortView::Left => Sort::Left,
        SortView::Right => Sort::Right,
    };
    let after = cursor.map(|cursor| place(&cursor, &texts, sort)).transpose()?;
    // One more than the page holds tells whether there is another.
    let wanted = ConcordanceRequest { sort, width, limit: limit as usize + 1, after };
    Ok(answer(async move {
        let FoundLines { hits, mut lines } = access.node.find_lines(&texts, query, wanted).await?;
        let has_more = lines.len() as u64 > limit;
        lines.truncate(limit as usize);
        let cursor = lines.last().filter(|_| has_more).map(|(place, _)| shown(place, &texts, sort));
        let view = |(place, line): (SortKey, _)| {
            let text = &texts[place.text];
            let fields = said.get(&text.id).cloned().unwrap_or_default();
            LineView { fields, ..LineView::new(text.id.to_string(), text.name.clone(), place.at, line) }
        };
        let lines = lines.into_iter().map(view).collect();
        Ok(Json(LineList { phrase, mode, hits, lines, cursor }).into_response())
    })
    .await)
}

#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct CollocateParameters {
    /// A word or phrase, as for `find`
    #[param(max_length = 512, example = "sea")]
    word: String,
    /// Words to the left that are looked at
    #[param(maximum = 50, default = 5)]
    #[serde(default = "window_default")]
    left: usize,
    /// Words to the right
    #[param(maximum = 50, default = 5)]
    #[serde(default = "window_default")]
    right: usize,
    /// Leave out words that stand there less often
    #[param(default = 3)]
    #[serde(default = "min_default")]
    min: u64,
    #[param(inline)]
    #[serde(default)]
    sort: CollocateSort,
    /// Words in the answer, 1 to 10,000; by default 50
    #[param(minimum = 1)]
    limit: Option<u64>,
    /// Only this word
    explain: Option<String>,
}

impl query::Parameters for CollocateParameters {
    const NAMES: &'static [&'static str] = &["word", "left", "right", "min", "sort", "limit", "explain"];
}

fn window_default() -> usize {
    5
}

fn min_default() -> u64 {
    3
}

/// Show the words that stand beside another
#[utoipa::path(
    get, path = "/collocates", tag = "questions", operation_id = "show_collocates",
    params(About, Hiding, CollocateParameters),
    responses(
        (status = 200, body = CollocateList),
        (status = 413, description = "`too_large`: too many different words; the hint says what helps"),
    ),
)]
pub async fn collocates(
    access: Access,
    Query((about, hiding, parameters)): Query<(About, Hiding, CollocateParameters)>,
) -> ApiResult<Response> {
    let About { documents, mode } = about;
    let CollocateParameters { word, left, right, min, sort, limit, explain } = parameters;
    let query = read(mode, &word)?;
    check_window("left", left)?;
    check_window("right", right)?;
    let limit = limit.unwrap_or(limits::LINES_PAGE_DEFAULT);
    check_limit(limit, limits::WORDS_PAGE_MAX)?;
    let texts = access.node.choose_texts(&documents).await?;
    let (window, hidden) = (Span { left, right }, hiding.read(mode)?);
    Ok(answer(async move {
        let mut beside = access.node.beside(&texts, query, window, min).await?;
        let explained = explain.map(|word| as_counted(mode, &word));
        beside.words.retain(|(word, ..)| match &explained {
            Some(explained) => word == explained,
            None => !hidden.hides(word),
        });
        let list = CollocateList::new((word, mode, window), &beside, sort, limit as usize);
        Ok(Json(list).into_response())
    })
    .await)
}

#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct DispersionParameters {
    /// A word or phrase, as for `find`
    #[param(max_length = 512, example = "sea")]
    phrase: String,
    /// Tell as well how often it comes in each group of texts of which this field says the same
    #[param(example = "year")]
    by: Option<String>,
}

impl query::Parameters for DispersionParameters {
    const NAMES: &'static [&'static str] = &["phrase", "by"];
}

/// Show where in the texts a word or phrase is, and how evenly
#[utoipa::path(
    get, path = "/dispersion", tag = "questions", operation_id = "show_dispersion",
    params(About, DispersionParameters),
    responses((status = 200, body = SpreadList)),
)]
pub async fn dispersion(
    access: Access,
    Query((about, parameters)): Query<(About, DispersionParameters)>,
) -> ApiResult<Response> {
    let About { documents, mode } = about;
    let DispersionParameters { phrase, by } = parameters;
    let query = read(mode, &phrase)?;
    access.check_passages(query.words() > 1)?;
    access.check_mode(mode)?;
    let texts = access.node.choose_texts(&documents).await?;
    let by = match by {
        Some(field) => Some((access.node.values_of(&field, &texts).await?, field)),
        None => None,
    };
    Ok(answer(async move {
        let found = access.node.spread(&texts, query).await?;
        let view = |(text, (marks, words)): (&Document, _)| {
            let view = SpreadView::new(text.id.to_string(), text.name.clone(), text.bytes, words, &marks);
            // With the places of all words, the text could be put together.
            if access.may_count() { view } else { SpreadView { places: Vec::new(), ..view } }
        };
        let list = SpreadList::new(phrase, mode, texts.iter().zip(found).map(view).collect());
        let list = match by {
            Some((values, field)) => list.by(field, values),
            None => list,
        };
        Ok(Json(list).into_response())
    })
    .await)
}

/// There is no body to wait for.
pub async fn answer(work: impl Future<Output = ApiResult<Response>> + Send + 'static) -> Response {
    keep_alive::answer(StatusCode::OK, |reading| {
        drop(reading);
        work
    })
    .await
}

fn read(mode: Mode, phrase: &str) -> ApiResult<search::Query> {
    search::Query::new(mode, phrase).map_err(|error| {
        ApiError::bad_request(error.to_string()).hint(match error {
            QueryError::NoWord => {
                "write a word or several; * stands for any letters, ? for one, and | between two finds either"
            }
            QueryError::TooLong { .. } => "search for a shorter phrase",
        })
    })
}

fn check_window(name: &str, words: usize) -> ApiResult<()> {
    let max = limits::WINDOW_WORDS_MAX;
    match words <= max {
        true => Ok(()),
        false => Err(ApiError::bad_request(format!("{name}={words} is not within 0 to {max}"))
            .hint("choose a number between them")),
    }
}

pub fn check_limit(limit: u64, max: u64) -> ApiResult<()> {
    match (1..=max).contains(&limit) {
        true => Ok(()),
        false => Err(ApiError::bad_request(format!("limit={limit} is not within 1 to {max}"))
            .hint("choose a number between them; some answers go on behind their cursor")),
    }
}

/// Stands in a cursor before the words by which lines are sorted.
fn order(sort: Sort) -> &'static str {
    match sort {
        Sort::Text => "",
        Sort::Left => "l",
        Sort::Right => "r",
    }
}

fn shown(place: &SortKey, texts: &[Document], sort: Sort) -> String {
    format!("{}-{}-{}{}", texts[place.text].id, place.at, order(sort), HEXLOWER.encode(&place.words))
}

fn place(cursor: &str, texts: &[Document], sort: Sort) -> ApiResult<SortKey> {
    let mut parts = cursor.splitn(3, '-');
    let mut next = || parts.next().unwrap_or_default();
    let (id, at, words) = (next().parse::<DocumentId>(), next().parse(), next());
    let (sorted, words) = words.split_at(words.len() - words.trim_start_matches(['l', 'r']).len());
    let words = HEXLOWER.decode(words.as_bytes());
    let (Ok(id), Ok(at), Ok(words)) = (id, at, words) else {
        return Err(ApiError::bad_request("the cursor is none that was given out")
            .hint("use the cursor of the page before"));
    };
    if sorted != order(sort) {
        return Err(ApiError::bad_request("the cursor is of lines in another order")
            .hint("begin anew, without the cursor, or keep sort as it was"));
    }
    let text = texts.iter().position(|text| text.id == id).ok_or_else(|| {
        ApiError::not_found("the text at which the page before ended is not among these any more")
            .hint("begin anew, without the cursor")
    })?;
    Ok(SortKey { words, text, at })
}
