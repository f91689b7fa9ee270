//! Reads the answers that the page has saved.

use super::{ServiceResult, if_found, unpack};
use crate::driver::NodeHandle;
use crate::long_work;
use api::SharedAnswer;
use base::ids::DocumentId;
use node::api::{Reply, Request};
use node::sight::Sight;
use node::state_machine::{Body, Document};
use serde::Deserialize;
use std::sync::Arc;

/// The parts of the page's JSON that a link needs.
#[derive(Deserialize)]
struct Saved {
    summary: Summary,
    figures: Figures,
}

#[derive(Deserialize)]
struct Summary {
    title: String,
    selection: String,
    fingerprint: String,
    is_shared: bool,
}

#[derive(Deserialize)]
struct Figures {
    pictures: Vec<[String; 2]>,
    tables: Vec<serde_json::Value>,
}

impl NodeHandle {
    /// `None` unless a manager has shared the answer, readers see all its texts, and its rows are as they were.
    pub(crate) async fn shared_answer(&self, id: DocumentId) -> ServiceResult<Option<SharedAnswer>> {
        let answers = unpack!(self.request(Request::ListSavedAnswers).await?, Reply::Documents(all) => all)?;
        let Some(answer @ Document { body: Body::SavedAnswer { texts }, .. }) =
            answers.iter().find(|answer| answer.id == id)
        else {
            return Ok(None);
        };

        // An answer that does not name its texts may be about any.
        let whole = self.whole_catalogue().await?;
        let seen = long_work::run(|| whole.clone().seen_with(Sight::Reader));
        let is_all_seen = texts.is_empty() && Arc::ptr_eq(&seen, &whole);
        if !is_all_seen && !answer.is_answer_about(&|text| seen.text_or_table(text).is_some()) {
            return Ok(None);
        }

        let Some(Saved { summary, figures }) = self.read_answer(answer).await? else { return Ok(None) };
        let Summary { title, selection, fingerprint, is_shared: true } = summary else { return Ok(None) };

        // A table keeps its id when rows are deleted or replaced.
        let has_table = texts.iter().any(|id| seen.tables.position(*id).is_some());
        let has_same_rows = || seen.fingerprint_within(&selection, texts).is_ok_and(|now| now == fingerprint);
        let is_current = !has_table || long_work::run(has_same_rows);
        Ok(is_current.then_some(SharedAnswer { title, pictures: figures.pictures, tables: figures.tables }))
    }

    /// `None` if it was deleted meanwhile.
    async fn read_answer(&self, answer: &Document) -> ServiceResult<Option<Saved>> {
        let mut json = Vec::new();
        for &block in &answer.blocks {
            let Some(bytes) = if_found(self.read_block(block).await)? else { return Ok(None) };
            json.extend_from_slice(&bytes);
        }
        Ok(serde_json::from_slice(&json).ok())
    }
}
