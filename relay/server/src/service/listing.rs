//! A copy of the list of texts that requests share. In a large room, making one costs more than most questions.

use super::row_tables::RowTableCache;
use super::snapshots::Continuations;
use super::{ServiceResult, unpack};
use crate::driver::NodeHandle;
use crate::long_work;
use api::DocumentView;
use node::api::{Reply, Request};
use node::sight::Sight;
use node::state_machine::Document;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use stored::Catalogue;
use stored::tables::ColumnCache;
use stored::views::described;
use tokio::time::Instant;

/// A room that nobody queries should not hold its list twice, nor the columns of its tables.
const KEPT_FOR: Duration = Duration::from_secs(60);

#[derive(Debug, Default)]
pub struct CatalogueCache {
    catalogue: Mutex<Option<Arc<Catalogue>>>,
    columns: Arc<ColumnCache>,
    /// `None` if nothing is kept.
    used_at: Mutex<Option<Instant>>,
    /// Requests that arrive together read the columns once.
    reading: tokio::sync::Mutex<()>,
    pub continuations: Arc<Continuations>,
    pub(super) row_tables: RowTableCache,
}

impl CatalogueCache {
    fn get(&self, version: u64) -> Option<Arc<Catalogue>> {
        let catalogue = self.catalogue.lock().clone();
        catalogue.filter(|catalogue| catalogue.version == version && catalogue.tables.unreadable.is_empty())
    }

    /// Keeps what it has for another while.
    fn touch(self: &Arc<Self>) {
        if self.used_at.lock().replace(Instant::now()).is_some() {
            return;
        }

        let cache = Arc::downgrade(self);
        tokio::spawn(async move {
            let mut deadline = Instant::now() + KEPT_FOR;
            loop {
                tokio::time::sleep_until(deadline).await;
                let Some(cache) = cache.upgrade() else { return };
                let mut used_at = cache.used_at.lock();
                deadline = used_at.map_or(deadline, |at| at + KEPT_FOR);
                if deadline <= Instant::now() {
                    *used_at = None;
                    *cache.catalogue.lock() = None;
                    return cache.columns.clear();
                }
            }
        });
    }
}

impl NodeHandle {
    /// The room as the client sees it. It has every change that was acknowledged before the call.
    pub(crate) async fn catalogue(&self) -> ServiceResult<Arc<Catalogue>> {
        let whole = self.whole_catalogue().await?;
        Ok(match self.sight() {
            Sight::Manager => whole,
            sight => long_work::run(|| whole.seen_with(sight)),
        })
    }

    /// A text with its fields.
    pub(crate) async fn described(&self, text: &Document) -> ServiceResult<DocumentView> {
        if self.sight() != Sight::Manager {
            let catalogue = self.catalogue().await?;
            return Ok(described(text, &catalogue.fields, &catalogue.identities));
        }

        // Nothing is hidden from a manager, so the other texts need not be listed.
        let reply = self.request(Request::ListFields { document: Some(text.id) }).await?;
        unpack!(reply, Reply::Fields(fields, identities) => described(text, &fields, &identities))
    }

    pub(super) async fn whole_catalogue(&self) -> ServiceResult<Arc<Catalogue>> {
        let cache = &self.catalogue_cache;
        let version = self.texts_version().await?;
        cache.touch();
        if let Some(catalogue) = cache.get(version) {
            return Ok(catalogue);
        }

        let _reading = cache.reading.lock().await;
        if let Some(catalogue) = cache.get(version) {
            return Ok(catalogue);
        }
        let catalogue = Arc::new(long_work::run_async(Catalogue::read(self, &cache.columns)).await?);
        *cache.catalogue.lock() = Some(catalogue.clone());
        cache.touch();
        Ok(catalogue)
    }

    pub(super) fn columns(&self) -> Arc<ColumnCache> {
        self.catalogue_cache.touch();
        self.catalogue_cache.columns.clone()
    }

    pub(super) async fn texts_version(&self) -> ServiceResult<u64> {
        unpack!(self.request(Request::GetTextsVersion).await?, Reply::TextsVersion(version) => version)
    }
}
