//! A copy of the list of texts that requests share. In a large room, making one costs more than most questions.

use super::{ServiceResult, unpack};
use crate::driver::NodeHandle;
use base::ids::DocumentId;
use node::api::{Reply, Request};
use node::state_machine::{Document, TextFields};
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use stored::Catalogue;
use stored::chosen::{AllFields, Stored};

/// A room that nobody queries should not hold its list twice.
const KEPT_FOR: Duration = Duration::from_secs(60);

#[derive(Debug, Default)]
pub struct CatalogueCache(Mutex<Option<Arc<Catalogue>>>);

impl CatalogueCache {
    fn get(&self, version: u64) -> Option<Arc<Catalogue>> {
        self.0.lock().clone().filter(|catalogue| catalogue.version == version)
    }

    fn keep(self: &Arc<Self>, catalogue: Arc<Catalogue>) {
        let replaced = self.0.lock().replace(catalogue);
        if replaced.is_some() {
            return;
        }

        let cache = Arc::downgrade(self);
        tokio::spawn(async move {
            tokio::time::sleep(KEPT_FOR).await;
            if let Some(cache) = cache.upgrade() {
                *cache.0.lock() = None;
            }
        });
    }
}

impl NodeHandle {
    /// The fields of all texts.
    pub async fn fields(&self) -> ServiceResult<AllFields> {
        self.list_fields(None).await
    }

    pub async fn fields_of(&self, document: DocumentId) -> ServiceResult<TextFields> {
        Ok(self.list_fields(Some(document)).await?.remove(&document).unwrap_or_default())
    }

    async fn list_fields(&self, document: Option<DocumentId>) -> ServiceResult<AllFields> {
        unpack!(self.request(Request::ListFields { document }).await?, Reply::Fields(fields) => fields)
    }

    /// The texts that `which` selects, sorted by name. Commas separate ids, names, and conditions such as
    /// `author=Jane Austen & year<1815`. `*` selects all texts. An empty string selects the permanent ones, or else the temporary ones.
    /// Also returns the fields of all texts.
    pub async fn list_texts(&self, which: &str, stored: Stored) -> ServiceResult<(Vec<Document>, AllFields)> {
        let catalogue = self.catalogue().await?;
        Ok((catalogue.choose(which, stored)?.texts, AllFields::clone(&catalogue.fields)))
    }

    /// Has every change that was acknowledged before the call.
    pub(crate) async fn catalogue(&self) -> ServiceResult<Arc<Catalogue>> {
        if let Some(catalogue) = self.catalogue_cache.get(self.texts_version().await?) {
            return Ok(catalogue);
        }

        let reply = self.request(Request::ListTexts).await?;
        let catalogue = Arc::new(unpack!(reply, Reply::Texts { version, documents, fields } => {
            Catalogue { version, texts: documents, fields: Arc::new(fields) }
        })?);
        self.catalogue_cache.keep(catalogue.clone());
        Ok(catalogue)
    }

    pub(super) async fn texts_version(&self) -> ServiceResult<u64> {
        unpack!(self.request(Request::GetTextsVersion).await?, Reply::TextsVersion(version) => version)
    }
}
