//! Replaces and restores versions of texts.

use super::{Client, Method, Request, Transport};
use crate::{CurrentVersions, DocumentView, Error, OtherVersions};
use base::ids::DocumentId;

/// A larger table has a request to itself.
const TEXTS_PER_REQUEST: usize = 10_000;

impl<T: Transport> Client<T> {
    /// Lets these texts take the place of their other versions.
    pub async fn make_current(&self, mut texts: Vec<&DocumentView>) -> Result<OtherVersions, Error> {
        // A table is replaced as a whole, so its rows must not be divided.
        texts.sort_by_key(|text| &text.table);
        let mut batches: Vec<Vec<DocumentId>> = Vec::new();
        for source in texts.chunk_by(|one, next| one.table.is_some() && one.table == next.table) {
            let ids = source.iter().map(|text| text.id);
            match batches.last_mut() {
                Some(batch) if batch.len() + source.len() <= TEXTS_PER_REQUEST => batch.extend(ids),
                _ => batches.push(ids.collect()),
            }
        }

        let mut all = OtherVersions::default();
        for documents in batches {
            let request = Request::new(Method::PATCH, "versions").json(&CurrentVersions { documents });
            let OtherVersions { replaced, kept } = self.fetch(request).await?;
            all.replaced.extend(replaced);
            all.kept.extend(kept);
        }
        Ok(all)
    }
}
