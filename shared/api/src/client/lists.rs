//! Reads lists of texts of any length.

use super::{Client, Request, Transport};
use crate::{DocumentList, Error};
use base::limits;

impl<T: Transport> Client<T> {
    /// All pages of a request to `GET documents`.
    pub async fn list_all(&self, request: Request) -> Result<DocumentList, Error> {
        let page =
            |offset: usize| request.clone().query(&[("offset", offset), ("limit", limits::DOCUMENTS_MAX)]);
        let mut list: DocumentList = self.fetch(page(0)).await?;
        while list.total.is_some_and(|total| total > list.documents.len() as u64) {
            let more: DocumentList = self.fetch(page(list.documents.len())).await?;
            if more.total != list.total || more.documents.is_empty() {
                return Err(Error::new(
                    crate::code::CONFLICT,
                    "the texts have changed while they were listed",
                    "try again",
                ));
            }
            list.documents.extend(more.documents);
        }
        Ok(DocumentList { total: None, ..list })
    }
}
