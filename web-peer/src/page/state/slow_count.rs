//! A count of generated words that the leader slows down, so that people can watch it.
//!
//! Its text is stored for a day only, so questions about the room's own texts leave it out.

use super::controller::{Controller, counting, describe};
use super::model::Model;
use crate::page::browser::saving::blob_of;
use base::ids::{DocumentId, JobId};
use bridge::{Attachment, UploadOptions, UploadProgress};
use gloo_timers::future::TimeoutFuture;
use node::state_machine::{Document, Job, Retention};
use std::rc::Rc;
use words::Mode;
use words::sample::{Sample, SampleOptions};
use yew::Callback;

/// A text has at most 16 tasks, of at least 1 MiB each.
pub const TEXT_MEBIBYTES: usize = (TEXT_BYTES >> 20) as usize;
pub const TEXT_BYTES: u64 = Document::SAMPLE_BYTES;
const TEXT_NAME: &str = "Generated words";

pub fn newest(model: &Model) -> Option<&Rc<Job>> {
    model.jobs.values().filter(|job| job.is_slow()).max_by_key(|job| job.submitted_at)
}

/// The text of the latest slow count, if it has not expired.
pub fn stored_text(model: &Model) -> Option<DocumentId> {
    newest(model)?.documents.first().copied().filter(|text| model.documents.contains_key(text))
}

/// Unless it is `known`. `on_stored` gets the bytes so far.
pub async fn store_text(
    controller: &Controller,
    known: Option<DocumentId>,
    on_stored: Callback<u64>,
) -> Result<DocumentId, String> {
    if let Some(text) = known {
        on_stored.emit(TEXT_BYTES);
        return Ok(text);
    }

    let client = controller.client().ok_or("This page is not a member of the cluster.")?;
    let text = blob_of(&generate().await).ok_or("The browser has no memory for the text.")?;
    let options = UploadOptions {
        id: None,
        name: TEXT_NAME.to_owned(),
        retention: Retention::Transient,
        origin: None,
        details: None,
    };
    let on_progress = move |progress: UploadProgress| on_stored.emit(progress.bytes_stored);
    let uploaded = client.upload(Attachment::Blob(text), options, on_progress).await;
    let placed = uploaded.map_err(|error| describe(&error))?.map_err(|_| "the text was not stored")?;
    Ok(placed.document.id)
}

pub async fn submit(controller: &Controller, text: DocumentId) -> Result<JobId, String> {
    let id = Job::slow_id(((js_sys::Math::random() * f64::from(u32::MAX)) as u32).to_le_bytes());
    controller.change(counting(Some(id), vec![text], Mode::default())).await?;
    Ok(id)
}

/// The same text as that of `wordraft sample`. The page stays responsive meanwhile.
async fn generate() -> Vec<u8> {
    let mut sample = Sample::new(SampleOptions { bytes: TEXT_BYTES, ..SampleOptions::default() });
    let mut text = Vec::with_capacity(TEXT_BYTES as usize);
    for mebibytes in 1..=TEXT_MEBIBYTES {
        TimeoutFuture::new(0).await;
        sample.fill(&mut text, mebibytes << 20);
    }
    text
}
