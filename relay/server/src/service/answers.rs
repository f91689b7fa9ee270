//! Reads the answers that the page has saved as keys.

use super::{ServiceResult, if_found};
use crate::driver::NodeHandle;
use crate::long_work;
use api::{SAVED_FIGURES, SAVED_SUMMARIES, SharedAnswer};
use base::ids::DocumentId;
use node::api::Consistency;
use node::sight::Sight;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::sync::Arc;

#[derive(Deserialize)]
struct Summary {
    title: String,
    /// The number of its texts.
    texts: usize,
    selection: String,
    fingerprint: String,
    #[serde(default)]
    is_shared: bool,
}

#[derive(Deserialize)]
struct Figures {
    pictures: Vec<[String; 2]>,
    tables: Vec<serde_json::Value>,
    /// The ids and names of its texts. It is empty if they were too many.
    versions: Vec<(DocumentId, String)>,
}

impl NodeHandle {
    /// `None` unless a manager has shared the answer, readers see all its texts, and its rows are as they were.
    pub(crate) async fn shared_answer(&self, id: &str) -> ServiceResult<Option<SharedAnswer>> {
        let Some(Summary { title, texts, selection, fingerprint, is_shared: true }) =
            self.saved(SAVED_SUMMARIES, id).await?
        else {
            return Ok(None);
        };
        let Some(Figures { pictures, tables, versions }) = self.saved(SAVED_FIGURES, id).await? else {
            return Ok(None);
        };

        let whole = self.whole_catalogue().await?;
        let seen = long_work::run(|| whole.clone().seen_with(Sight::Reader));
        let are_seen = if versions.is_empty() && texts > 0 {
            Arc::ptr_eq(&seen, &whole)
        } else {
            versions.iter().all(|(text, _)| seen.text_or_table(*text).is_some())
        };

        // A table keeps its id when rows are deleted or replaced.
        let ids: Vec<DocumentId> = versions.iter().map(|(text, _)| *text).collect();
        let has_table = ids.iter().any(|id| seen.tables.position(*id).is_some());
        let has_same_rows = || seen.fingerprint_within(&selection, &ids).is_ok_and(|now| now == fingerprint);
        let is_current = are_seen && (!has_table || long_work::run(has_same_rows));
        Ok(is_current.then_some(SharedAnswer { title, pictures, tables }))
    }

    async fn saved<T: DeserializeOwned>(&self, prefix: &str, id: &str) -> ServiceResult<Option<T>> {
        let Ok(key) = format!("{prefix}{id}").parse() else { return Ok(None) };
        let view = if_found(self.any_key(key, Consistency::Linearizable).await)?;
        Ok(view.and_then(|view| serde_json::from_slice(&view.value?).ok()))
    }
}
