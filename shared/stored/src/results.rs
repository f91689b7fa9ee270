//! The result of a job, or why it cannot be read.

use crate::{ServiceResult, request_error};
use bytes::Bytes;
use node::api::{ErrorCode, RequestError};
use node::state_machine::{BlockRef, DeletedResult, Deletion, Job, JobResult, JobState};
use words::{DecodeError, Table};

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

/// Reads the whole result of a job into memory.
pub fn table_of(job: &Job, read: impl Fn(BlockRef) -> ServiceResult<Bytes>) -> ServiceResult<Table> {
    let mut words = Vec::new();
    for part in result_of(job)?.parts_from(b"", 0) {
        let mut reader = part.reader();
        for &block in part.blocks {
            reader.push(&read(block)?);
            while let Some(entry) = reader.next_entry().map_err(damaged)? {
                words.push((entry.word.to_vec(), entry.count));
            }
        }
    }
    Ok(Table::of_counts(job.options.mode, words))
}
