//! The word list of a finished job, as pages of JSON or as a stream of CSV.

use super::access::{Access, Id};
use super::ask::Hiding;
use super::documents::attachment;
use super::error::{ApiError, ApiResult};
use super::first_release::Sender;
use super::query::Query;
use crate::api::WordList;
use crate::driver::NodeHandle;
use crate::service::{Blocking, StoredCount, StoredTable, result_of};
use axum::Json;
use axum::body::{Body, Bytes};
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use base::ids::JobId;
use base::limits;
use node::state_machine::Job;
use questions::Paced;
use questions::word_list::{Order, Selected, Selection};
use serde::Deserialize;
use std::io;
use std::sync::Arc;
use tokio::sync::mpsc;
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
    /// `=1+1` and `@bob`, but not before numbers such as `-5`. JSON is always raw, and so is CSV for requests whose `User-Agent` is
    /// missing or starts with `wordraft/`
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

/// Read the words of a finished job
#[utoipa::path(
    get, path = "/jobs/{job}/words", tag = "counts", operation_id = "read_words",
    params(("job" = JobId, Path, description = "The job's id"), Hiding, Parameters),
    responses(
        (status = 200, content((WordList = "application/json"), (String = "text/csv"))),
        (status = 409, description = "`conflict`: the job is still running"),
    ),
)]
pub async fn words(
    access: Access,
    sender: Sender,
    Id(job): Id<JobId>,
    Query(hiding): Query<Hiding>,
    Query(parameters): Query<Parameters>,
) -> ApiResult<Response> {
    let Parameters { prefix, min, order, limit, cursor, format, raw } = parameters;
    let after = cursor.map(|cursor| cursor.parse()).transpose()?;
    let job = Arc::new(access.node.job(job).await?);
    access.check_table(&job)?;
    let hidden = hiding.read(job.options.mode)?;
    let prefix = prefix_as_counted(job.options.mode, &prefix);
    let selection = Selection { prefix, min, order, after, only: None, hidden };
    result_of(&job)?;
    let is_for_people = !raw && !sender.is_command;
    if format == Format::Csv {
        return Ok(csv(access.node, job, selection, limit.unwrap_or(u64::MAX), is_for_people));
    }
    let limit = limit.unwrap_or(limits::WORDS_PAGE_DEFAULT);
    if !(1..=limits::WORDS_PAGE_MAX).contains(&limit) {
        let max = limits::WORDS_PAGE_MAX;
        return Err(ApiError::bad_request(format!("limit={limit} is not within 1 to {max}"))
            .hint("follow the cursor from page to page, or use format=csv"));
    }
    let (found, last) = select(&access.node, &job, &selection, limit).await?;
    let cursor = last.map(|last| last.to_string());
    let words = found.iter().map(|(word, rank)| ReportWord::new(word, rank.count)).collect();
    Ok(Json(WordList { words, cursor }).into_response())
}

/// Words of equal frequency stay in byte order, as in the job's stored summary.
async fn select(node: &NodeHandle, job: &Arc<Job>, selection: &Selection, limit: u64) -> ApiResult<Selected> {
    let result = result_of(job)?;
    let is_collated =
        selection.order != Order::Count && selection.order.is_collated(result.summary.totals.unique);
    // A plain page costs no more than reading the table, so it does not queue behind the room's searches.
    if !is_collated && !selection.hidden.has_patterns() {
        return Ok(StoredTable::new(node, result).select(selection, limit).await?);
    }

    let job = job.clone();
    let selection = selection.clone();
    let select = move |cluster: Blocking| {
        let count = StoredCount::new(&cluster, job)?;
        let count = Paced::new(&count, cluster.budget());
        if is_collated {
            selection.collated(&count, limit as usize)
        } else {
            selection.uncollated(&count, limit as usize)
        }
    };
    Ok(Blocking::run(node.clone(), select).await?)
}

/// Pieces of CSV that wait for a slow reader.
const PIECES_WAITING: usize = 4;

/// Bytes of a piece of CSV.
const PIECE_BYTES: usize = 64 << 10;

fn csv(node: NodeHandle, job: Arc<Job>, selection: Selection, limit: u64, is_for_people: bool) -> Response {
    let (pieces, mut waiting) = mpsc::channel(PIECES_WAITING);
    let name = attachment(&format!("words-{}.csv", job.id));
    tokio::spawn(async move {
        let written = tokio::select! {
            written = write_csv(&node, &job, selection, limit, is_for_people, &pieces) => written,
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
    node: &NodeHandle,
    job: &Arc<Job>,
    mut selection: Selection,
    mut left: u64,
    is_for_people: bool,
    pieces: &mpsc::Sender<io::Result<Bytes>>,
) -> ApiResult<()> {
    let mut piece = CSV_HEADER.to_vec();
    loop {
        let batch = left.min(BATCH_WORDS);
        let (found, last) = select(node, job, &selection, batch).await?;
        for (word, rank) in &found {
            let is_escaped = is_for_people && !is_number(word);
            let word = if is_escaped { tables::escape_formulas(word.into()) } else { word.into() };
            put_csv_line(&mut piece, &word, rank.count);
            if piece.len() >= PIECE_BYTES && pieces.send(Ok(std::mem::take(&mut piece).into())).await.is_err()
            {
                return Ok(());
            }
        }
        left -= found.len() as u64;
        if left == 0 || last.is_none() {
            break;
        }
        selection.after = last;
    }
    let _reader_is_there = pieces.send(Ok(piece.into())).await;
    Ok(())
}
