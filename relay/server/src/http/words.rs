//! The word list of a finished job, as pages of JSON or as a stream of CSV.

use super::access::{Access, Id};
use super::asked::{Asked, parameters};
use super::documents::attachment;
use super::error::{ApiError, ApiResult};
use super::query::Query;
use crate::api::WordList;
use crate::budget::{self, Queue};
use crate::driver::NodeHandle;
use crate::service::{Blocking, StoredTable, result_of};
use axum::Json;
use axum::body::{Body, Bytes};
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use base::ids::JobId;
use base::limits;
use corpus::{Count, Paced};
use node::state_machine::Job;
use questions::word_list::{Order, Selected, Selection};
use questions::{Answered, Ask, Listing};
use serde::Deserialize;
use std::io;
use std::sync::Arc;
use stored::Source as _;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};
use utoipa::openapi::path::{Parameter, ParameterIn};
use utoipa::{IntoParams, ToSchema};
use words::{CSV_HEADER, ReportWord, prefix_as_counted, put_csv_line};

#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Parameters {
    /// Only words with this prefix, in upper or lower case
    #[serde(default)]
    prefix: String,
    /// Minimum frequency
    #[serde(default)]
    min: u64,
    /// Sort by frequency, highest first, alphabetically, or by the words' bytes
    #[param(inline)]
    #[serde(default)]
    order: Order,
    /// Words per page, 1 to 10,000; by default 100. CSV has no maximum, and by default all words
    limit: Option<u64>,
    /// The cursor of the previous page
    #[param(pattern = "^[0-9]+-[0-9]+$")]
    cursor: Option<String>,
    /// JSON in pages, or CSV
    #[param(inline)]
    #[serde(default)]
    format: Format,
    /// `true`: leave all words as they are. By default, CSV has a `'` before words that a spreadsheet would run as a formula, such as
    /// `=1+1` and `@bob`, but not before numbers such as `-5`. JSON is always raw
    #[param(default = false)]
    #[serde(default)]
    raw: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum Format {
    #[default]
    Json,
    Csv,
}

struct AllParameters;

impl IntoParams for AllParameters {
    fn into_params(_: impl Fn() -> Option<ParameterIn>) -> Vec<Parameter> {
        parameters::<Listing>(&["stop_words", "without"], Parameters::into_params(|| None))
    }
}

/// Read the words of a finished job
///
/// JSON may also have `warnings`, as for `words`.
#[utoipa::path(
    get, path = "/jobs/{job}/words", tag = "counts", operation_id = "read_words",
    params(("job" = JobId, Path, description = "The job's id"), AllParameters),
    responses(
        (status = 200, content((WordList = "application/json"), (String = "text/csv"))),
        (status = 409, description = "`conflict`: the job is still running"),
    ),
)]
pub async fn words(
    access: Access,
    Id(job): Id<JobId>,
    Asked(mut ask): Asked<Listing>,
    Query(parameters): Query<Parameters>,
) -> ApiResult<Response> {
    let Parameters { prefix, min, order, limit, cursor, format, raw } = parameters;
    let after = cursor.map(|cursor| cursor.parse()).transpose()?;
    let job = Arc::new(access.node.job(job).await?);
    access.check_table(&job)?;
    access.check_analysis(ask.analysed.analysis.reveals_order())?;
    result_of(&job)?;

    let mode = job.options.mode;
    ask.common.mode = Some(mode);
    let prefix = prefix_as_counted(mode, &prefix);
    let selection = Selection { prefix, min, order, after, only: None, hidden: ask.hidden(mode) };
    let rows = Rows { node: access.node, job, ask, selection };
    if format == Format::Csv {
        // Once the stream has begun, it cannot say why it fails.
        if rows.ask.groups_forms() {
            rows.first(1).await?;
        }
        let is_for_people = !raw;
        return Ok(csv(rows, limit.unwrap_or(u64::MAX), is_for_people));
    }

    let limit = limit.unwrap_or(limits::WORDS_PAGE_DEFAULT);
    if !(1..=limits::WORDS_PAGE_MAX).contains(&limit) {
        let max = limits::WORDS_PAGE_MAX;
        return Err(ApiError::bad_request(format!("limit={limit} is not within 1 to {max}"))
            .hint("follow the cursor from page to page, or use format=csv"));
    }
    let (found, last) = rows.first(limit).await?;
    let cursor = last.map(|last| last.to_string());
    let words = found.iter().map(|(word, rank)| ReportWord::new(word, rank.count)).collect();
    Ok(Json(Answered::plain(WordList { words, cursor }, rows.ask.option_warnings())).into_response())
}

/// The words of a job that a request wants.
#[derive(Clone)]
struct Rows {
    node: NodeHandle,
    job: Arc<Job>,
    ask: Ask<Listing>,
    selection: Selection,
}

impl Rows {
    async fn first(&self, limit: u64) -> ApiResult<Selected> {
        // A plain page costs no more than reading the table, so it needs no thread.
        let result = result_of(&self.job)?;
        let is_collated = self.is_collated(result.summary.totals.unique);
        if !is_collated && !self.ask.groups_forms() && !self.selection.hidden.has_patterns() {
            return Ok(StoredTable::new(&self.node, result).select(&self.selection, limit).await?);
        }

        let mut rows = self.clone();
        let select = move |cluster: Blocking| {
            let count = cluster.result(&rows.job)?;
            if !rows.ask.groups_forms() {
                return Ok(rows.first_of(&Paced::new(&count, cluster.budget()), limit)?);
            }

            cluster.load_lemmas(&mut rows.ask)?;
            let (groups, hidden) = rows.ask.grouped(&count, Some(cluster.budget()))?;
            rows.selection.hidden = hidden;
            Ok(rows.first_of(&Paced::new(&groups, cluster.budget()), limit)?)
        };
        Blocking::run(self.node.clone(), Queue::Listings, select).await
    }

    fn first_of(&self, count: &dyn Count, limit: u64) -> Result<Selected, corpus::Error> {
        if self.is_collated(count.totals().unique) {
            self.selection.collated(count, limit as usize)
        } else {
            self.selection.uncollated(count, limit as usize)
        }
    }

    /// Words of equal frequency stay in byte order, as in the job's stored summary.
    fn is_collated(&self, different_words: u64) -> bool {
        self.selection.order != Order::Count && self.selection.order.is_collated(different_words)
    }
}

/// Pieces of CSV that wait for a slow reader.
const PIECES_WAITING: usize = 4;

/// Bytes of a piece of CSV.
const PIECE_BYTES: usize = 64 << 10;

fn csv(rows: Rows, limit: u64, is_for_people: bool) -> Response {
    let (pieces, mut waiting) = mpsc::channel(PIECES_WAITING);
    let name = attachment(&format!("words-{}.csv", rows.job.id));
    tokio::spawn(async move {
        let written = tokio::select! {
            written = write_csv(rows, limit, is_for_people, &pieces) => written,
            () = pieces.closed() => return,
        };
        if let Err(error) = written {
            // The status has been sent, so only a broken stream can signal the error.
            let _reader_is_there = pieces.send(Err(io::Error::other(error.code()))).await;
        }
    });
    let body = Body::from_stream(futures_util::stream::poll_fn(move |context| waiting.poll_recv(context)));
    let kind = HeaderValue::from_static("text/csv; charset=utf-8; header=present");
    ([(header::CONTENT_TYPE, kind), (header::CONTENT_DISPOSITION, name)], body).into_response()
}

/// Whether a word is a signed number, such as `-5` or `+1,000.5`. A spreadsheet runs nothing for it.
fn is_number(word: &[u8]) -> bool {
    let [b'+' | b'-', digits @ ..] = word else { return false };
    digits
        .split(|byte| b".,".contains(byte))
        .all(|group| !group.is_empty() && group.iter().all(u8::is_ascii_digit))
}

/// Words that are in memory at a time. A test has several batches.
const BATCH_WORDS: u64 = if cfg!(test) { 2 } else { limits::CSV_BATCH_WORDS as u64 };

/// Sorts in bounded memory, one batch at a time.
async fn write_csv(
    mut rows: Rows,
    mut left: u64,
    is_for_people: bool,
    pieces: &mpsc::Sender<io::Result<Bytes>>,
) -> ApiResult<()> {
    let words = left.min(result_of(&rows.job)?.summary.totals.unique);
    let is_large = words > limits::SMALL_DOWNLOAD_WORDS_MAX;

    // A reader can pause for ever, as a pager does. Meanwhile, its download holds neither a batch nor a permit.
    let mut piece = CSV_HEADER.to_vec();
    while pieces.send(Ok(std::mem::take(&mut piece).into())).await.is_ok() && left > 0 {
        let _permit =
            if is_large { Some(budget::PROCESS.admit_download(rows.node.room()).await) } else { None };
        let (found, next) = rows.first(left.min(BATCH_WORDS)).await?;
        if next.is_none() {
            left = found.len() as u64;
        }

        let deadline = Instant::now() + limits::DOWNLOAD_TURN;
        for (word, rank) in &found {
            if piece.len() >= PIECE_BYTES {
                let Ok(Ok(slot)) = timeout_at(deadline, pieces.reserve()).await else { break };
                slot.send(Ok(std::mem::take(&mut piece).into()));
            }

            let is_escaped = is_for_people && !is_number(word);
            let word = if is_escaped { tables::escape_formulas(word.into()) } else { word.into() };
            put_csv_line(&mut piece, &word, rank.count);
            rows.selection.after = Some(*rank);
            left -= 1;
        }
    }
    Ok(())
}
