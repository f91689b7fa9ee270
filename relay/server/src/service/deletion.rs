//! Carries out the deletions that [`stored::deletion`] resolves.

use super::{ServiceResult, unpack};
use crate::driver::NodeHandle;
use crate::long_work;
use api::Deleted;
use base::ids::DocumentId;
use base::limits;
use catalogue::{Answer, BATCH_MAX, Edit, Query, Rights};
use futures_util::{StreamExt as _, stream};
use node::api::{ErrorCode, RequestError};
use node::sources::TABLE;
use node::state_machine::Document;
use stored::deletion::Plan;
use stored::tables::delete_rows;

impl NodeHandle {
    /// Deletes the selected texts and rows with their earlier versions. Nothing is deleted unless `may_delete` allows all of them.
    pub(crate) async fn delete_selected<E: From<RequestError>>(
        &self,
        selections: &[String],
        keeps_results: bool,
        may_delete: impl Fn(&Document) -> Result<(), E>,
    ) -> Result<Deleted, E> {
        let catalogue = self.catalogue().await?;
        let Plan { earlier, current, in_blocks, changed, report } =
            long_work::run(|| catalogue.deletion(selections))?;
        changed.iter().try_for_each(may_delete)?;

        // The list of texts lacks those in the trash.
        let mut trashed = self.other_versions(current.clone()).await?;
        trashed.retain(|id| catalogue.any_text(*id).is_none());
        for batch in trashed.chunks(BATCH_MAX) {
            self.edit(Edit::Erase(batch.to_vec()), Rights::All).await?;
        }

        self.delete_each(earlier, keeps_results).await?;
        for (table, rows) in in_blocks {
            long_work::run_async(delete_rows(self, &self.columns(), table, &rows, keeps_results)).await?;
        }
        self.delete_each(current, keeps_results).await?;
        Ok(report)
    }

    /// Like [`NodeHandle::delete_selected`]. Clients delete many texts in a row, so one without versions does not list the whole room.
    pub(crate) async fn delete_by_id<E: From<RequestError>>(
        &self,
        id: DocumentId,
        keeps_results: bool,
        may_delete: impl Fn(&Document) -> Result<(), E>,
    ) -> Result<(), E> {
        let text = self.any_text(id).await?;
        let is_alone = self.document(id).await.is_ok_and(|text| !text.is_table())
            && !self.fields_of(id).await?.contains_key(TABLE)
            && self.other_versions(vec![id]).await?.is_empty();
        if !is_alone {
            return self.delete_selected(&[id.to_string()], keeps_results, may_delete).await.map(drop);
        }

        may_delete(&text)?;
        Ok(self.delete_one(id, keeps_results).await?)
    }

    async fn other_versions(&self, texts: Vec<DocumentId>) -> ServiceResult<Vec<DocumentId>> {
        unpack!(self.read_catalogue(Query::OtherVersions(texts)).await?, Answer::Texts(versions) => versions)
    }

    /// A text that somebody else has just deleted is no failure.
    pub(super) async fn delete_each(&self, texts: Vec<DocumentId>, keeps_results: bool) -> ServiceResult<()> {
        let deletions = stream::iter(texts).map(|text| self.delete_one(text, keeps_results));
        let outcomes: Vec<ServiceResult<()>> =
            deletions.buffer_unordered(limits::SMALL_TEXTS_MAX).collect().await;
        outcomes
            .into_iter()
            .filter_map(Result::err)
            .find(|error| error.code != ErrorCode::NotFound)
            .map_or(Ok(()), Err)
    }

    async fn delete_one(&self, text: DocumentId, keeps_results: bool) -> ServiceResult<()> {
        if keeps_results { self.delete_document_only(text).await } else { self.delete_document(text).await }
    }
}
