//! The errors of uploads, with messages and hints for users.

use crate::api::{ErrorCode, RequestError};
use crate::errors::failure;
use base::ids::UploadId;
use base::limits;

pub(super) fn name_too_long() -> RequestError {
    let max = limits::DOCUMENT_NAME_BYTES_MAX;
    failure(ErrorCode::TooLarge, format!("a document's name has at most {max} bytes"), "shorten the name")
}

pub(super) fn too_many_uploads() -> RequestError {
    let max = limits::UPLOADS_MAX;
    failure(
        ErrorCode::Busy,
        format!("this node accepts at most {max} texts at a time"),
        "try again in a moment, or use another node",
    )
}

pub(super) fn busy() -> RequestError {
    failure(
        ErrorCode::Busy,
        "too many chunks are waiting to be stored on this node",
        "try again in a moment, or use another node",
    )
}

pub(super) fn no_member() -> RequestError {
    failure(
        ErrorCode::NotReady,
        "this node is not a member of the cluster yet",
        "try again in a moment: it joins as soon as a leader sees it",
    )
}

pub(super) fn no_upload(upload: UploadId) -> RequestError {
    failure(
        ErrorCode::NotFound,
        format!("there is no upload {upload} on this node"),
        "an upload ends after two minutes without data, or when its node stops: start again",
    )
}

pub(super) fn chunk_size(bytes: usize) -> RequestError {
    let max = limits::CHUNK_BYTES_MAX;
    let message = format!("a chunk has 1 to {max} bytes, this one {bytes}");
    failure(ErrorCode::TooLarge, message, "cut the text into smaller chunks")
}

pub(super) fn too_many_chunks() -> RequestError {
    let max = limits::DOCUMENT_CHUNKS_MAX;
    failure(
        ErrorCode::TooLarge,
        format!("a document has at most {max} chunks"),
        "split the text into several documents and count them in one job",
    )
}

pub(super) fn too_many_short_chunks() -> RequestError {
    failure(ErrorCode::TooLarge, "the upload has too many short chunks", "send it again in larger chunks")
}

pub(super) fn other_chunk(position: u32) -> RequestError {
    let message = format!("chunk {position} was sent before with other bytes");
    failure(ErrorCode::Conflict, message, "start a new upload")
}

pub(super) fn out_of_window(position: u32) -> RequestError {
    let max = limits::UPLOAD_WINDOW_CHUNKS;
    let message = format!("chunk {position} comes too early, or after the upload was finished");
    failure(ErrorCode::Conflict, message, format!("keep at most {max} chunks unanswered"))
}

pub(super) fn chunk_missing(position: u32) -> RequestError {
    let message = format!("chunk {position} is not stored yet");
    failure(ErrorCode::Conflict, message, "send it and wait for its answer, then finish")
}

pub(super) fn chunk_lost(position: usize) -> RequestError {
    let message = format!("all members that held chunk {position} are offline");
    failure(ErrorCode::NotReady, message, "wait for them to come back, or send the text again")
}

pub(super) fn wrong_hash(position: u32) -> RequestError {
    let message = format!("the bytes of chunk {position} do not have the hash that came with them");
    failure(ErrorCode::BadRequest, message, "send the chunk again with its BLAKE3 hash")
}

pub(super) fn full() -> RequestError {
    failure(
        ErrorCode::StorageFull,
        "too few members have disk space for the text, or can write it",
        "delete documents, empty the trash, free disk space, or raise --store-max on the voters; `wordraft status` shows which members are full",
    )
}

pub(super) fn no_holders(has_leader: bool) -> RequestError {
    failure(
        if has_leader { ErrorCode::Timeout } else { ErrorCode::NoQuorum },
        "too few members answered to store a chunk durably",
        "send the chunk again when more members are online",
    )
}

pub(super) fn aborted() -> RequestError {
    failure(ErrorCode::Conflict, "the upload was aborted", "start a new one")
}

pub(super) fn name_taken() -> RequestError {
    let message = "another member has added a document under the id of this upload";
    failure(ErrorCode::Conflict, message, "start a new upload")
}

pub(super) fn idle() -> RequestError {
    failure(ErrorCode::Timeout, "the upload took too long", "start again, and send the chunks without pauses")
}
