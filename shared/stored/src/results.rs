//! The result of a job, or why it cannot be read.

use crate::{ServiceResult, request_error};
use node::api::{ErrorCode, RequestError};
use node::state_machine::{DeletedResult, Deletion, Job, JobResult, JobState};
use words::DecodeError;

/// Blocks are verified by their hashes, so this would be a bug in the writer.
pub fn damaged(error: DecodeError) -> RequestError {
    let message = format!("the table of the result cannot be read: {error}");
    request_error(ErrorCode::Internal, message, "count the documents again")
}

pub fn deleted_result(deleted: &DeletedResult) -> RequestError {
    let (why, hint) = match deleted.why {
        Deletion::WithText(_) => ("with one of its texts", "add the text again, and count it"),
        Deletion::ForSpace => ("because members needed the space", "count the documents again"),
    };
    request_error(ErrorCode::NotFound, format!("the result was deleted {why}"), hint)
}

/// The result of a job, or why it has none.
pub fn result_of(job: &Job) -> ServiceResult<&JobResult> {
    let (code, message, hint) = match &job.state {
        JobState::Done(result) => return Ok(result),
        JobState::Running => {
            (ErrorCode::Conflict, "the job is still running", "GET jobs/ID/events reports when it is done")
        }
        JobState::Failed { .. } | JobState::Cancelled { .. } => {
            (ErrorCode::NotFound, "the job ended without a result", "count the documents again")
        }
        JobState::Deleted(deleted) => return Err(deleted_result(deleted)),
    };
    Err(request_error(code, message, hint))
}
