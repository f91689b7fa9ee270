//! Reads stored texts again, as transcripts or as prose. The room has their labels, so their files are not needed.

use super::adding::Files;
use super::controller::Controller;
use super::model::Model;
use crate::page::browser::address::RoomAddress;
use crate::page::browser::http;
use crate::page::browser::reading::{InputFile, Replaces};
use base::ids::DocumentId;
use bridge::files::Choice;
use js_sys::Uint8Array;
use node::state_machine::Document;
use texts::Genre;
use wasm_bindgen_futures::JsFuture;
use words::Mode;

/// Each with the label of its button.
pub const GENRES: [(Genre, &str); 2] =
    [(Genre::Transcript, "Read as transcript"), (Genre::Prose, "Read as prose")];

pub fn reading_as(genre: Genre) -> Choice {
    Choice { genre: Some(genre.as_str().to_owned()), ..Choice::default() }
}

/// Only their table, their folder or their pupil replaces the others.
pub fn may_reread(model: &Model, id: DocumentId) -> bool {
    let has_owner = model.identities.table(id).is_some()
        || model.identities.hand_in(id).is_some()
        || model.is_in_project(id);
    !has_owner && model.documents.get(&id).is_some_and(|text| !text.is_table())
}

async fn with_labels(text: &Document) -> Result<Vec<u8>, String> {
    let path = format!("documents/{}/content?start=0&end={}&labels=true", text.id, u64::MAX);
    let answer = http::send(&RoomAddress::here()?, "GET", &path, None).await?;
    let content = async { JsFuture::from(answer.array_buffer()?).await }.await;
    Ok(Uint8Array::new(&content.map_err(|_| "the download failed")?).to_vec())
}

impl Controller {
    /// The texts stay as earlier versions of what is read.
    pub fn reread(&self, model: &Model, ids: &[DocumentId], genre: Genre, mode: Mode) {
        let mut texts = Vec::new();
        let mut fields = Vec::new();
        for id in ids.iter().filter(|id| may_reread(model, **id)) {
            texts.push(model.documents[id].clone());
            fields.push(model.fields.get(id).cloned().unwrap_or_default());
        }
        let choice = serde_json::to_string(&reading_as(genre)).ok();

        self.spawn(async move |controller| {
            let mut files = Vec::new();
            for text in texts {
                let content = match with_labels(&text).await {
                    Ok(content) => content,
                    Err(why) => {
                        return controller.report(format!("{} cannot be read again: {why}.", text.name));
                    }
                };
                files.push(InputFile {
                    encoding: Some("UTF-8".to_owned()),
                    choice: choice.clone(),
                    title: Some(text.name.clone()),
                    replaces: Some(Replaces::Text(text.id)),
                    ..InputFile::of(&format!("{}.txt", text.id), &content)
                });
            }
            controller.add(Files::Made(files, fields), mode).await;
        });
    }
}
