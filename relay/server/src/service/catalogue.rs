//! A copy of the list of texts that requests share. In a large room, making one costs more than most questions.

use super::chosen::AllFields;
use super::{ServiceResult, unpack};
use crate::driver::NodeHandle;
use futures_util::future::try_join;
use node::api::{Reply, Request};
use node::sources::Sources;
use node::state_machine::Document;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;

/// A room that nobody queries should not hold its list twice.
const KEPT_FOR: Duration = Duration::from_secs(60);

/// All texts of a room, sorted by id, and their fields.
#[derive(Debug)]
pub struct Catalogue {
    version: u64,
    pub texts: Vec<Document>,
    pub fields: Arc<AllFields>,
}

impl Catalogue {
    pub fn sources(&self) -> Sources<'_> {
        Sources::new(&self.texts, &self.fields)
    }
}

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
    /// Has every change that was acknowledged before the call.
    pub(crate) async fn catalogue(&self) -> ServiceResult<Arc<Catalogue>> {
        // The version is read first. If the lists turn out newer, it will never be current again.
        let version = self.texts_version().await?;
        if let Some(catalogue) = self.catalogue_cache.get(version) {
            return Ok(catalogue);
        }

        let (texts, fields) = try_join(self.documents(), self.fields()).await?;
        let catalogue = Arc::new(Catalogue { version, texts, fields: Arc::new(fields) });
        self.catalogue_cache.keep(catalogue.clone());
        Ok(catalogue)
    }

    async fn texts_version(&self) -> ServiceResult<u64> {
        unpack!(self.request(Request::GetTextsVersion).await?, Reply::TextsVersion(version) => version)
    }
}
