//! Routes to submit, list, show and cancel counting jobs.

use super::access::{Access, Id};
use super::body::Buffered;
use super::error::{ApiError, ApiResult};
use super::idempotency::IdempotencyKey;
use super::query::{NoParameters, Query};
use crate::api::view;
use crate::api::{JobList, JobView, Options, Submission, Submitted};
use crate::driver::NodeHandle;
use crate::service::report;
use axum::Json;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use base::ids::JobId;
use base::limits;
use node::state_machine::{Job, JobKind, JobOptions, JobState};
use node::wire::invitation::Permission;
use serde::Deserialize;
use utoipa::IntoParams;
use words::NgramLength;

/// Validates the options, and fills in the word rules of the room.
pub async fn job_options(
    node: &NodeHandle,
    Options { mode, top, verify, sequence }: Options,
) -> ApiResult<(JobOptions, JobKind)> {
    if !(1..=limits::VERIFY_MAX).contains(&verify) {
        let max = limits::VERIFY_MAX;
        return Err(ApiError::bad_request(format!("verify={verify}: choose 1 to {max} members"))
            .hint("leave verify out, and every part is counted by one member"));
    }
    check_top(top)?;
    let kind = JobKind::of_sequence(sequence).ok_or_else(|| {
        let max = NgramLength::MAX;
        ApiError::bad_request(format!("sequence={sequence}: phrases (n-grams) can have 1 to {max} words"))
            .hint("omit sequence to count single words")
    })?;
    let mode = node.word_rules(mode).await?;
    Ok((JobOptions { mode, top: top.min(limits::SUMMARY_TOP_MAX as u32), verify }, kind))
}

pub fn check_top(top: u32) -> ApiResult<()> {
    if top > limits::REPORT_TOP_MAX {
        let max = limits::REPORT_TOP_MAX;
        return Err(ApiError::bad_request(format!("a report shows at most {max} words"))
            .hint("GET jobs/ID/words?format=csv gives the whole table"));
    }
    Ok(())
}

#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct ShowParameters {
    /// How many of the most frequent words to report
    #[param(maximum = 100_000, default = 10)]
    #[serde(default = "crate::api::top_default")]
    top: u32,
}

/// List the jobs
#[utoipa::path(
    get, path = "/jobs", tag = "counts", operation_id = "list_jobs",
    responses((status = 200, body = JobList)),
)]
pub async fn list(access: Access, _: NoParameters) -> ApiResult<Json<JobList>> {
    let (jobs, cluster) = (access.node.jobs().await?, access.node.cluster().await?);
    let view = |job: &Job| JobView { waiting_for: cluster.waiting_for(job), ..view::job(job) };
    Ok(Json(JobList { jobs: jobs.iter().map(view).collect() }))
}

/// Count stored texts
#[utoipa::path(
    post, path = "/jobs", tag = "counts", operation_id = "submit_job",
    params(IdempotencyKey),
    request_body = Submission,
    responses(
        (status = 202, body = Submitted, headers(("Location", description = "The job's URL"))),
        (status = 409, description = "`conflict`: fewer members than `verify`"),
        (status = 413, description = "`too_large`"),
        (status = 422, description = "`key_reused`: the `Idempotency-Key` was sent with other documents or options"),
    ),
)]
pub async fn submit(
    access: Access,
    _: NoParameters,
    key: IdempotencyKey,
    Buffered(body): Buffered<Json<Submission>>,
) -> ApiResult<Response> {
    let hint = r#"send {"documents":["ID"],"mode":"words","top":10} with Content-Type: application/json"#;
    let Json(submission) = body.map_err(|error| error.hint(hint))?;
    let (options, kind) = job_options(&access.node, submission.options).await?;
    let job = access.node.submit_job(key.job("jobs"), submission.documents, options, kind).await?;
    let location = format!("{}/jobs/{}", access.base, job.id);
    let submitted = Json(Submitted { id: job.id });
    Ok((StatusCode::ACCEPTED, [(header::LOCATION, location)], submitted).into_response())
}

/// Show a job, with its report when it is done
#[utoipa::path(
    get, path = "/jobs/{job}", tag = "counts", operation_id = "show_job",
    params(("job" = JobId, Path, description = "The job's id"), ShowParameters),
    responses((status = 200, body = JobView)),
)]
pub async fn show(
    access: Access,
    Id(job): Id<JobId>,
    Query(parameters): Query<ShowParameters>,
) -> ApiResult<Json<JobView>> {
    check_top(parameters.top)?;
    let job = access.node.job(job).await?;
    let waiting_for = access.node.cluster().await?.waiting_for(&job);
    let mut view = JobView { waiting_for, ..view::job(&job) };
    if let JobState::Done(result) = &job.state {
        let top = if access.check_table(&job).is_ok() { parameters.top } else { 0 };
        view.result = Some(report(&access.node, &job, result, top).await?);
    }
    Ok(Json(view))
}

#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct EndParameters {
    /// Delete a job that has ended, with its result
    #[param(default = false)]
    #[serde(default)]
    forget: bool,
}

/// Cancel or delete a job
///
/// A job that has already ended keeps its result, unless `forget` is `true`.
#[utoipa::path(
    delete, path = "/jobs/{job}", tag = "counts", operation_id = "cancel_job",
    params(("job" = JobId, Path, description = "The job's id"), EndParameters),
    responses(
        (status = 204, description = "The job has stopped, or was deleted"),
        (status = 409, description = "`conflict`: a running job cannot be deleted"),
    ),
)]
pub async fn cancel(
    access: Access,
    Id(job): Id<JobId>,
    Query(EndParameters { forget }): Query<EndParameters>,
) -> ApiResult<StatusCode> {
    if access.permission != Permission::Manage {
        access.check_own(access.node.job(job).await?.by.as_ref())?;
    }
    match forget {
        true => access.node.forget_job(job).await?,
        false => access.node.cancel_job(job).await?,
    }
    Ok(StatusCode::NO_CONTENT)
}
