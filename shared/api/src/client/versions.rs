//! Changes stored texts: their fields, and which version counts.

use super::{Client, Method, Request, Transport};
use crate::{CurrentVersions, Described, DescribedText, Description, DocumentView, Error, OtherVersions};
use base::ids::DocumentId;

/// A larger table has a request to itself.
const TEXTS_PER_REQUEST: usize = 10_000;

/// The size of one request for fields, half of the API's limit. The server goes over all texts for each, so there should be few.
const REQUEST_BYTES: usize = 1 << 20;

impl<T: Transport> Client<T> {
    /// Sets fields.
    pub async fn describe(&self, texts: &[DescribedText]) -> Result<Described, Error> {
        let mut bytes = 0;
        let fits = |text: &DescribedText, _: &DescribedText| {
            bytes += serde_json::to_vec(text).map_or(0, |json| json.len());
            bytes = if bytes < REQUEST_BYTES { bytes } else { 0 };
            bytes > 0
        };

        let mut all = Described { described: 0 };
        for texts in texts.chunk_by(fits) {
            let request =
                Request::new(Method::PATCH, "documents").json(&Description { texts: texts.to_vec() });
            all.described += self.fetch::<Described>(request).await?.described;
        }
        Ok(all)
    }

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
            all.append(self.fetch(request).await?);
        }
        Ok(all)
    }
}
