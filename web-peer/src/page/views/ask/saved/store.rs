//! Saved answers are stored in the room as JSON, so they are replicated and backed up. They hold no passage of a text, only where it is.

use crate::page::browser::address::is_for_manager;
use crate::page::browser::saving::blob_of;
use crate::page::state::controller::{Controller, deleting, describe};
use crate::page::widgets::export::Quotation;
use base::ids::DocumentId;
use base::limits::SAVED_ANSWER_TEXTS_MAX;
use base::time::Time;
use bridge::files::OwnedSheet;
use bridge::{Attachment, UploadOptions};
use catalogue::{Fields, Placement, Upload};
use node::api::{Reply, Request};
use node::state_machine::{Document, Retention};
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Saved {
    pub summary: Summary,
    pub figures: Figures,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Summary {
    pub title: String,
    pub saved_at: Time,
    pub by: String,
    /// The question and its settings, as in the page's address.
    pub query: String,
    /// The selection that had the texts below.
    pub selection: String,
    pub texts: usize,
    pub fingerprint: String,
    /// Whether any link to the room shows it to those who know its id.
    #[serde(default)]
    pub is_shared: bool,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Figures {
    pub citation: String,
    pub commands: Vec<String>,
    /// Titles, and SVG.
    pub pictures: Vec<[String; 2]>,
    pub tables: Vec<(String, OwnedSheet)>,
    pub quotations: Vec<Quotation>,
    /// The selected texts with their names. An id names one version of a text.
    pub versions: Vec<(DocumentId, String)>,
    /// What was too large.
    pub left_out: Vec<String>,
}

/// An id that cannot be guessed.
pub fn new_id() -> DocumentId {
    let mut bytes = [0; 10];
    let crypto =
        web_sys::window().and_then(|it| it.crypto().ok()).expect("every browser has it, even without TLS");
    crypto.get_random_values_with_u8_array(&mut bytes).expect("these are few bytes");
    DocumentId::from_bytes(bytes)
}

pub(super) async fn ask(controller: &Controller, request: Request) -> Result<Reply, String> {
    let reply = controller.ask(request).await.ok_or("this page is not a member of the cluster")?;
    reply.map_err(|error| describe(&error))
}

/// The answers that the page's link sees, the latest first. It `sees` a text or a table by its id.
pub async fn list(
    controller: &Controller,
    sees: &dyn Fn(DocumentId) -> bool,
) -> Result<Vec<Document>, String> {
    let Reply::Documents(mut answers) = ask(controller, Request::ListSavedAnswers).await? else {
        return Ok(Vec::new());
    };
    answers.retain(|answer| is_for_manager() || answer.is_answer_about(sees));
    answers.sort_unstable_by_key(|answer| Reverse(answer.added_at));
    Ok(answers)
}

pub async fn read(controller: &Controller, answer: &Document) -> Result<Saved, String> {
    let mut json = Vec::new();
    for &block in &answer.blocks {
        if let Reply::Block(bytes) = ask(controller, Request::ReadBlock { block }).await? {
            json.extend_from_slice(&bytes);
        }
    }
    parsed(&json).ok_or_else(|| "its figures cannot be read".to_owned())
}

/// Reads through a string, so that the page needs no second JSON parser for bytes.
pub(super) fn parsed<T: serde::de::DeserializeOwned>(json: &[u8]) -> Option<T> {
    serde_json::from_str(str::from_utf8(json).ok()?).ok()
}

pub async fn save(controller: &Controller, id: DocumentId, saved: &Saved) -> Result<(), String> {
    let json = serde_json::to_string(saved).map_err(|error| error.to_string())?;
    let content = blob_of(json.as_bytes()).ok_or("the browser has no memory for it")?;

    let mut texts: Vec<DocumentId> = saved.figures.versions.iter().map(|(text, _)| *text).collect();
    if texts.len() > SAVED_ANSWER_TEXTS_MAX {
        texts.clear();
    }
    let options = UploadOptions {
        id: Some(id),
        // Every member's log has the name, so it must not be the title.
        name: "saved answer".to_owned(),
        retention: Retention::Keep,
        origin: None,
        details: Some(Box::new(Upload::new(Placement::SavedAnswer { texts }, Fields::new()))),
    };

    let client = controller.client().ok_or("this page is not a member of the cluster")?;
    let Err(error) = client.upload(Attachment::Blob(content), options, |_| {}).await else { return Ok(()) };

    // An earlier attempt may have saved it, or this one before its reply was lost.
    let is_saved = list(controller, &|_| true).await?.iter().any(|answer| answer.id == id);
    if is_saved { Ok(()) } else { Err(describe(&error)) }
}

pub async fn delete(controller: &Controller, id: DocumentId) -> Result<(), String> {
    ask(controller, deleting(vec![id])).await.map(drop)
}
