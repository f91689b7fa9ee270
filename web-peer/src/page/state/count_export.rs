//! Exports a job's table, reading it block by block to keep Wasm memory small.

use super::controller::Controller;
use crate::page::browser::reading::Files;
use bridge::Attachment;
use bridge::failure::request_error;
use bridge::files::{FromFiles, TextsOfJob, ToFiles};
use node::api::{ErrorCode, Reply, Request, RequestError};
use node::state_machine::{Job, JobResult, JobState};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use tables::Format;
use web_sys::{Blob, BlobPropertyBag};
use words::{CSV_HEADER, Entry, SummaryBuilder, put_csv_line};

/// Bytes buffered per frequency before they move into a blob.
const LINES_BYTES: usize = 64 << 10;

/// Visits the words in byte order.
async fn for_each(
    controller: &Controller,
    result: &JobResult,
    mut visit: impl FnMut(Entry<'_>) -> Result<(), RequestError>,
) -> Result<(), RequestError> {
    for part in result.parts_from(b"", 0) {
        let mut reader = part.reader();
        for &block in part.blocks {
            let Some(Reply::Block(bytes)) = controller.ask(Request::ReadBlock { block }).await.transpose()?
            else {
                break;
            };
            reader.push(&bytes);
            while let Some(entry) = reader.next_entry().map_err(broken_table)? {
                visit(entry)?;
            }
        }
        if !reader.is_drained() {
            return Err(broken_table("a part of it is missing"));
        }
    }
    Ok(())
}

/// The whole table of a job that is done, as a file of this form.
pub async fn file(
    controller: &Controller,
    form: Format,
    job: &Job,
    texts: TextsOfJob,
) -> Result<Blob, RequestError> {
    let JobState::Done(result) = &job.state else { return Err(broken_table("it is not there yet")) };
    // The summary of a private count lacks its words.
    let mut summary = SummaryBuilder::new(result.summary.top.len());
    let rows = csv(controller, result, &mut summary).await?;
    let result = JobResult { summary: summary.finish(result.summary.totals), ..JobResult::clone(result) };
    let job = Job { state: JobState::Done(Box::new(result)), ..job.clone() };

    let mut files = Files::start(&controller.build_notice()).await.map_err(broken_table)?;
    files.ask(&ToFiles::Write { form, job: Box::new(job), texts }, &rows);
    match files.hear().await {
        Some((FromFiles::Table, Attachment::Blob(file))) => Ok(file),
        _ => Err(broken_table("it is too large for this browser")),
    }
}

/// Sorted by descending frequency, then by word. Tables are stored by word, so a bucket sort is enough. `summary` is given each entry.
async fn csv(
    controller: &Controller,
    result: &JobResult,
    summary: &mut SummaryBuilder,
) -> Result<Blob, RequestError> {
    let mut by_count: BTreeMap<Reverse<u64>, Lines> = BTreeMap::new();
    for_each(controller, result, |entry| {
        summary.add(entry);
        by_count.entry(Reverse(entry.count)).or_default().put(entry.word, entry.count)
    })
    .await?;
    let parts = js_sys::Array::of1(&js_sys::Uint8Array::from(CSV_HEADER));
    for lines in by_count.values() {
        for piece in &lines.pieces {
            parts.push(piece);
        }
        parts.push(&js_sys::Uint8Array::from(lines.waiting.as_slice()));
    }
    blob(&parts)
}

/// The CSV lines of one frequency. Full buffers become blobs, which the browser can move to disk.
#[derive(Default)]
struct Lines {
    pieces: Vec<Blob>,
    waiting: Vec<u8>,
}

impl Lines {
    fn put(&mut self, word: &[u8], count: u64) -> Result<(), RequestError> {
        put_csv_line(&mut self.waiting, word, count);
        if self.waiting.len() >= LINES_BYTES {
            let piece = js_sys::Array::of1(&js_sys::Uint8Array::from(self.waiting.as_slice()));
            self.pieces.push(blob(&piece)?);
            self.waiting.clear();
        }
        Ok(())
    }
}

fn blob(parts: &js_sys::Array) -> Result<Blob, RequestError> {
    let options = BlobPropertyBag::new();
    options.set_type("text/csv;charset=utf-8");
    Blob::new_with_u8_array_sequence_and_options(parts, &options)
        .map_err(|_| broken_table("the browser has no space for the file"))
}

fn broken_table(error: impl std::fmt::Display) -> RequestError {
    let message = format!("the table of this result cannot be read: {error}");
    request_error(ErrorCode::Internal, &message, "count the text again")
}
