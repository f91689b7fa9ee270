//! `POST count`: uploads a file, counts it and returns the report, all in one request.

use super::access::Access;
use super::body::{check_announced, text};
use super::description::Binary;
use super::documents::{TakenAs, named, read_options, unnamed};
use super::error::{ApiError, ApiResult};
use super::idempotency::IdempotencyKey;
use super::keep_alive;
use super::query::Query;
use crate::api::{CountedFile, Options, view};
use crate::driver::NodeHandle;
use crate::service::{NewFile, report, result_of};
use api::code;
use axum::Json;
use axum::body::{Body, Bytes};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use base::ids::JobId;
use catalogue::Rights;
use futures_util::Stream;
use node::api::{ErrorCode, RequestError};
use node::state_machine::{JobState, Retention};
use serde::Deserialize;
use uploads::Placing;
use utoipa::IntoParams;
use words::Mode;

/// [`Options`], and how the body is to be read.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Parameters {
    /// The rules for splitting text into words. By default those of the room
    #[param(inline, value_type = Mode, required = false)]
    mode: Option<Mode>,
    /// How many of the most frequent words to report
    #[param(maximum = 100_000, default = 10)]
    #[serde(default = "crate::api::top_default")]
    top: u32,
    /// How many members count each part; their results must agree
    #[param(minimum = 1, maximum = 9, default = 1)]
    #[serde(default = "crate::api::verify_default")]
    verify: u8,
    /// The n-gram length: 3 counts phrases of three words
    #[param(minimum = 1, maximum = 5, default = 1)]
    #[serde(default = "crate::api::sequence_default")]
    sequence: u8,
    /// The file name. Its extension helps to detect the format
    #[param(max_length = 1024)]
    #[serde(default = "unnamed")]
    name: String,
    /// The character encoding, such as `windows-1251`. Detected by default
    encoding: Option<String>,
    /// Read only this column of a table
    column: Option<String>,
    /// Read only this sheet of a workbook, by name or number
    sheet: Option<String>,
    /// `plain`: use the bytes unchanged, without detecting format or encoding. `transcript` or `prose`: leave out the speakers' labels,
    /// or keep them, whatever is detected
    #[param(value_type = Option<TakenAs>, inline)]
    r#as: Option<String>,
}

/// Count the words of a file
///
/// Returns the report when the count is done. The texts are kept for a day. Disconnecting cancels the count, unless the
/// request has an `Idempotency-Key`.
#[utoipa::path(
    post, path = "/count", tag = "counts", operation_id = "count",
    params(Parameters, IdempotencyKey),
    request_body(
        content = inline(Binary), content_type = "application/octet-stream",
        description = "The file", example = json!("one two two"),
    ),
    responses(
        (status = 200, body = CountedFile),
        (status = 202, body = CountedFile, description = "Sent instead of 200 through a proxy, if the count takes longer than 15 s"),
        (status = 408, description = "`timeout`: the text stopped arriving"),
        (status = 409, description = "`job_cancelled`: the job was cancelled; `conflict`: fewer members than `verify`"),
        (status = 413, description = "`too_large`, or `unreadable_file`"),
        (status = 415, description = "`unreadable_file`: the hint says what to do"),
        (status = 422, description = "`job_failed`; `key_reused`: the `Idempotency-Key` was used for a different request"),
        (status = 507, description = "`storage_full`"),
    ),
)]
pub async fn count(
    access: Access,
    Query(parameters): Query<Parameters>,
    key: IdempotencyKey,
    headers: HeaderMap,
    body: Body,
) -> Response {
    let is_proxied = access.is_proxied;
    let count = |reading| async move {
        check_announced(&headers, Some(&parameters.name))?;
        let _permit = access.admit_upload().await?;
        Ok(Json(counted(&access.uploader(), parameters, key, text(body, reading)).await?).into_response())
    };
    keep_alive::answer_change(is_proxied, count).await
}

async fn counted(
    node: &NodeHandle,
    parameters: Parameters,
    key: IdempotencyKey,
    text: impl Stream<Item = ApiResult<Bytes>>,
) -> ApiResult<CountedFile> {
    let Parameters { mode, top, verify, sequence, name, encoding, column, sheet, r#as: taken_as } =
        parameters;
    let (job_options, kind) = super::jobs::job_options(node, Options { mode, top, verify, sequence }).await?;
    let name = named(name)?;
    let retention = Retention::Transient;
    let id = |number| key.document("count", number);
    let (documents, refused) = match read_options(encoding.as_deref(), column, sheet, taken_as.as_deref())? {
        Some(options) => {
            let file = NewFile::new(name, retention, Placing::new(Rights::Own(None)));
            let taken = node.store_file(file, options, id, text).await?;
            (taken.texts.iter().map(|text| text.document.id).collect(), view::refused_files(&taken))
        }
        None => (vec![node.store_document(name, retention, id(0), text).await?.id], Vec::new()),
    };
    let submitted = node.submit_job(key.job("count"), documents, job_options, kind).await?;
    // A client with an idempotency key may return for the result.
    let mut awaited = AwaitedJob { node, job: submitted.id, ended: key.is_given() };
    let found = node.await_job(submitted.id).await;
    // So may a client that gets the job's id in an error.
    awaited.ended |= found.as_ref().map_or_else(is_down, |_| true);
    let job = found.map_err(|error| still_there(submitted.id, error))?;
    if let Some(error) = unfinished(&job.state) {
        return Err(error);
    }

    let report = report(node, &job, result_of(&job)?, top).await;
    report.map(|report| CountedFile { report, refused }).map_err(|error| still_there(job.id, error))
}

/// The error for a job that has failed or was cancelled.
pub fn unfinished(state: &JobState) -> Option<ApiError> {
    match state {
        JobState::Failed { reason, .. } => {
            let error = ApiError::new(StatusCode::UNPROCESSABLE_ENTITY, "job_failed", reason.clone());
            Some(error.hint("GET documents shows the texts that are stored, and any that have lost parts"))
        }
        JobState::Cancelled { .. } => Some(
            ApiError::new(StatusCode::CONFLICT, "job_cancelled", "the job was cancelled")
                .hint("count it again"),
        ),
        JobState::Running | JobState::Done(_) | JobState::Deleted(_) => None,
    }
}

fn is_down(error: &RequestError) -> bool {
    matches!(error.code, ErrorCode::NoQuorum | ErrorCode::NotReady)
}

/// The text and job are committed, so the error must not claim that nothing has changed.
fn still_there(job: JobId, error: RequestError) -> ApiError {
    if !is_down(&error) {
        return error.into();
    }
    let message = format!("job {job} was submitted, but its outcome is not known yet");
    ApiError::new(StatusCode::GATEWAY_TIMEOUT, code::UNKNOWN_OUTCOME, message)
        .hint(format!("ask for jobs/{job} later"))
}

/// Cancels the job if the only client that knows of it disconnects.
struct AwaitedJob<'a> {
    node: &'a NodeHandle,
    job: JobId,
    ended: bool,
}

impl Drop for AwaitedJob<'_> {
    fn drop(&mut self) {
        if !self.ended {
            let (node, job) = (self.node.clone(), self.job);
            tokio::spawn(async move {
                // If this fails, the job runs to completion.
                let _cancelled = node.cancel_job(job).await;
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_outcome_names_the_submitted_job() {
        let job = JobId::from_bytes([1; 10]);
        let told = |code| {
            let error = RequestError { code, message: "why".to_owned(), hint: String::new() };
            still_there(job, error)
        };
        for code in [ErrorCode::NoQuorum, ErrorCode::NotReady] {
            let error = told(code);
            assert_eq!(error.code(), "unknown_outcome");
            let response = axum::response::IntoResponse::into_response(error.clone());
            assert_eq!(response.status(), StatusCode::GATEWAY_TIMEOUT);
            assert!(response.headers().get("retry-after").is_none(), "sent again it would count again");
            assert!(format!("{error:?}").contains(&job.to_string()));
        }
        assert_eq!(told(ErrorCode::Busy).code(), "busy");
    }
}
