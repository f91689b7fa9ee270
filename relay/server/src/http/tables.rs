//! Routes that show large tables without listing all their rows.

use super::access::Access;
use super::error::{ApiError, ApiResult};
use super::query::Query;
use crate::budget::Queue;
use crate::service::Blocking;
use api::{DocumentList, TableSummary};
use axum::Json;
use base::ids::DocumentId;
use serde::Deserialize;
use stored::browsing::Browsing;
use stored::{Catalogue, Selected, ServiceResult};
use utoipa::IntoParams;
use words::Mode;

const PAGE_ROWS: usize = 100;

#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub struct SummaryParameters {
    /// Select texts by id, name or fields (`rating=1 & year<2020`). Separate several with commas
    documents: String,
    /// List the values of this field, or of all fields with `*`
    field: String,
    /// Only the texts that have this word or phrase, as for a question
    mentioning: Option<String>,
    /// The word rules of that search; by default those of the room
    #[param(value_type = Option<String>, example = "words")]
    mode: Option<Mode>,
}

#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub struct RowParameters {
    /// Select texts by id, name or fields (`rating=1 & year<2020`). Separate several with commas
    documents: String,
    /// List only the rows of tables that have this in their name, or as the value of a field. The id of a row lists it with its earlier versions
    search: String,
    /// Sort by this field, and not by name
    sort: String,
    /// Begin with the highest value of that field
    descending: bool,
    /// Begin after the text with this id
    after: Option<DocumentId>,
    /// Skip this many rows
    #[param(minimum = 0, maximum = 4294967295u32)]
    offset: Option<u32>,
    /// The number of rows on the page
    #[param(default = 100, minimum = 0, maximum = 1000)]
    limit: Option<u32>,
    /// Only the texts that have this word or phrase, as for a question
    mentioning: Option<String>,
    /// The word rules of that search; by default those of the room
    #[param(value_type = Option<String>, example = "words")]
    mode: Option<Mode>,
}

/// A pass over millions of rows must not hold up other requests.
async fn read<T: Send + 'static>(
    access: &Access,
    which: String,
    mentioning: Option<String>,
    mode: Option<Mode>,
    read: impl FnOnce(&Catalogue, Selected) -> ServiceResult<T> + Send + 'static,
) -> ApiResult<Json<T>> {
    access.check_mentioning(mentioning.as_deref())?;
    let Some(search) = mentioning else {
        let catalogue = access.node.catalogue().await?;
        let work = move || read(&catalogue, catalogue.browsed(&which, Mode::default())?);
        let outcome = tokio::task::spawn_blocking(work).await;
        return Ok(Json(outcome.map_err(|_| ApiError::defect("reading the tables has failed"))??));
    };

    let mode = access.node.word_rules(mode).await?;
    let work = move |cluster: Blocking| {
        let mut snapshot = cluster.snapshot(|catalogue, _| Ok(vec![catalogue.browsed(&which, mode)?]))?;
        let mut texts = snapshot.texts.remove(0);
        texts.keep_mentioning(&cluster.with_node(&snapshot.node), &search, true)?;
        read(&snapshot.catalogue, texts)
    };
    Ok(Json(Blocking::run(access.node.clone(), Queue::Questions, work).await?))
}

/// Summarise the selected rows of tables
///
/// It has the number of rows in each table, and the values of their fields. Texts are selected as for a question.
#[utoipa::path(
    get, path = "/tables", tag = "texts", operation_id = "summarise_tables",
    params(SummaryParameters),
    responses((status = 200, body = TableSummary)),
)]
pub async fn summary(
    access: Access,
    Query(parameters): Query<SummaryParameters>,
) -> ApiResult<Json<TableSummary>> {
    let SummaryParameters { documents, field, mentioning, mode } = parameters;
    read(&access, documents, mentioning, mode, move |catalogue, texts| Ok(catalogue.summarise(texts, &field)))
        .await
}

/// Sort, search and page through the selected texts
///
/// Texts are selected as for a question, and each row of a table is one.
#[utoipa::path(
    get, path = "/rows", tag = "texts", operation_id = "list_rows",
    params(RowParameters),
    responses((status = 200, body = DocumentList)),
)]
pub async fn rows(access: Access, Query(parameters): Query<RowParameters>) -> ApiResult<Json<DocumentList>> {
    let RowParameters { documents, search, sort, descending, after, offset, limit, mentioning, mode } =
        parameters;
    let offset = offset.unwrap_or(0) as usize;
    let limit = limit.map_or(PAGE_ROWS, |limit| limit as usize);
    read(&access, documents, mentioning, mode, move |catalogue, texts| {
        catalogue.browse(texts, Browsing { search: &search, sort: &sort, descending, after, offset, limit })
    })
    .await
}
